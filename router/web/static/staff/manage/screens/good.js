/** The editor of something that is sold without a slot: an item, a pass, a donation or a gift card. */
import { html } from '../../view.js';
import { read } from '../client.js';
import { Editor, freeId } from '../editor.js';
import { VENUE, localName, museum } from '../museum.js';
import { Resource } from '../page.js';
import { nothing } from '../parts.js';
import { passFields } from '../pass.js';
import { datesField } from '../schedule.js';
import { t, text } from '../words.js';

/** @typedef {import('../types.js').Part} Part */

const AMOUNTS = ['min_amount', 'max_amount', 'suggested'];
const OF_PASSES = ['venues', 'products', 'days', 'valid_from', 'use_within_days', 'entries', 'pax', 'id_required'];

/**
 * The keys that a good cannot have, because of its kind or its fixed price.
 * @param {Part} good
 */
const foreignKeys = ({ kind = 'item', price }) => [
  ...(kind === 'item' || price !== undefined ? AMOUNTS : []),
  ...(kind === 'pass' ? [] : OF_PASSES),
  kind === 'gift_card' ? 'tax_basis_points' : 'valid_months',
];

/**
 * @param {Part} good
 * @param {Editor} editor
 */
function fields(good, editor) {
  const keys = ['price', ...AMOUNTS, 'tax_basis_points', 'valid_months', 'max_quantity', 'description', 'online'];
  return editor.fields(
    good,
    ['name', !editor.base && 'kind', ...keys.filter((key) => !foreignKeys(good).includes(key))],
    {
      name: { required: true },
      kind: { choices: ['item', 'pass', 'donation', 'gift_card'] },
      price: (good.kind ?? 'item') === 'item' ? { required: true } : { hint: 'priceHint' },
      min_amount: { required: good.kind === 'pass' },
    },
  );
}

/**
 * @param {Part} good
 * @param {Editor} editor
 * @param {Part} [today] The good as it is on sale today.
 */
const stockSection = (good, editor, today) =>
  editor.section(
    'stockAndDates',
    ['stock', 'stock_per_day', 'dates'],
    [
      editor.fields(good, ['stock', 'stock_per_day'], {
        stock_per_day: { check: () => good.stock !== undefined && text('oneStock') },
      }),
      today?.left !== undefined && html`<p>${t('stockToday', { taken: today.taken, left: today.left })}</p>`,
      datesField(editor, good, 'dates'),
      nothing('goodDatesHint'),
    ],
  );

/** @param {Part} good */
function finish(good) {
  for (const key of foreignKeys(good)) delete good[key];
  good.id ??= freeId(good.name ?? '', museum.catalogue.goods ?? [], 'good');
  return good;
}

/** @param {import('../types.js').Given} parameters */
export function open({ id }) {
  /** @type {Resource<{ goods: Part[] }>} */
  const onSale = new Resource(() => read(`${VENUE}/goods?day=today`));
  const ofPass = passFields();
  return new Editor({
    list: 'goods',
    title: (good) => (good ? localName(good) : (id ?? text('newGood'))),
    pick: ({ goods }) => goods?.find((good) => good.id === id),
    fresh: id ? undefined : { kind: 'item' },
    remove: 'removeGood',
    fields: (good, editor) => [
      fields(good, editor),
      good.kind === 'pass' && ofPass(good, editor),
      stockSection(
        good,
        editor,
        onSale.data?.goods.find((other) => other.id === id),
      ),
      editor.translations(good, ['name', 'description']),
    ],
    finish,
  });
}
