/** The editor of one product: its slots, tickets and prices, and its price rules. Without `id` it makes a new one. */
import { html, isolated } from '../../view.js';
import { Editor, freeId } from '../editor.js';
import { summary } from '../fields.js';
import { WEEKDAYS, localName, museum } from '../museum.js';
import { nothing } from '../parts.js';
import { channelsSection, doorsSection, feesSection, questionsSection, releaseSection } from '../product-rules.js';
import { datesField, timesList } from '../schedule.js';
import { termsSection } from '../terms.js';
import { money, nameOfUnit, t, text, word } from '../words.js';

/** @typedef {import('../types.js').Part} Part */

const KINDS = ['timed', 'day', 'guided', 'group'];
const UNIT_TYPES = ['ADULT', 'YOUTH', 'CHILD', 'INFANT', 'FAMILY', 'SENIOR', 'STUDENT', 'MILITARY', 'OTHER'];
const OF_SLOTS = ['slot_minutes', 'capacity_per_slot', 'visit_minutes'];
const OF_TOURS = ['min_to_run', 'cutoff_minutes', 'guides'];
const FURTHER = [
  'description',
  'tax_basis_points',
  'book_ahead_days',
  'on_sale',
  'last_entry_before_close_minutes',
  'early_entry_minutes',
  'late_entry_minutes',
  'entry_closes_minutes_before',
  'hold_minutes',
  'min_units_per_booking',
  'max_units_per_booking',
  're_entry',
  'private',
];

/** @param {string} kind */
const keysOfKind = (kind) =>
  kind === 'day' ? ['capacity_per_day'] : [...OF_SLOTS, ...(kind === 'guided' ? OF_TOURS : [])];

/**
 * The lowest and highest price that the rules could add up to, within the unit's floor and ceiling.
 * @param {Part} unit
 * @param {Part[]} rules
 */
function priceSpan({ id, price, min_price: floor = 0, max_price: ceiling = Infinity }, rules) {
  const own = rules.filter((rule) => rule.units?.includes(id) ?? true);
  const isFree = own.some(
    (rule) => rule.prices?.[id] === 0 || (rule.basis_points === -10_000 && (rule.dates || rule.units)),
  );
  const [low = '', high = ''] = [Math.min, Math.max].map((pick) => {
    const base = pick(price, ...own.map((rule) => rule.prices?.[id] ?? price));
    const points = own.reduce((sum, rule) => sum + pick(0, rule.basis_points ?? 0), 10_000);
    const bounded = Math.min(ceiling, Math.max(floor, Math.round((base * points) / 10_000)));
    return money(isFree && pick === Math.min ? 0 : bounded);
  });
  return t('priceSpan', { low, high });
}

/**
 * @param {Part} unit
 * @param {Editor} editor
 */
function unitRow(unit, editor) {
  /** @type {{ units: Part[], price_rules?: Part[] }} */
  const { units, price_rules: rules = [] } = /** @type {any} */ (editor.form.values);
  const name = nameOfUnit(unit) || word('unit', unit.type);
  const others = units.filter((other) => other !== unit && other.id).map((other) => [other.id, nameOfUnit(other)]);
  const price = editor.form.field(unit, 'price', { label: isolated(name), kind: 'money', required: true });
  const keys = [
    'name',
    'type',
    'min_price',
    'max_price',
    'min_age',
    'max_age',
    'pax',
    'max_pax',
    'max_quantity',
    'suggested_price',
    'description',
  ];
  const ratios = (unit.max_per ??= {});
  const ratio = (/** @type {string[]} */ [id = '', name = '']) =>
    editor.form.field(ratios, id, { kind: 'ratio', label: t('allowedFor', { name }) });
  // A limit for a removed unit keeps its field, so that the manager can empty it.
  const removed = Object.keys(ratios)
    .filter((id) => !units.some((other) => other.id === id))
    .map((id) => [id, id]);
  const companions = [nothing('companionsHint'), html`<div class="fields">${[...others, ...removed].map(ratio)}</div>`];
  return html`<li class="unit" key=${unit}>
    ${price}
    ${rules.some((rule) => (rule.basis_points && unit.price > 0) || rule.prices?.[unit.id] >= 0) && html`<p class="faint">${priceSpan(unit, rules)}</p>`}
    <details>
      <summary><span>${t('moreAbout', { name })}</span></summary>
      ${editor.fields(unit, [...keys, others.length > 0 && 'accompanied_by', 'id_required', 'channels'], {
        max_pax: { min: unit.pax ?? 1 },
        suggested_price: { min: unit.price },
        name: { required: !unit.id && unit.type === 'OTHER' },
        type: { kind: 'select', options: UNIT_TYPES.map((type) => [type, word('unit', type)]) },
        accompanied_by: { options: others },
      })}
      ${units.length + removed.length > 1 && editor.section('field_max_per', ['max_per'], companions, unit)}
      ${editor.translations(unit, ['name'])}
      ${units.length > 1 && editor.removeButton('units', unit, 'removeUnit')}
    </details>
  </li>`;
}

/**
 * @param {Part} rule
 * @param {Editor} editor
 */
function ruleRow(rule, editor) {
  const times = editor.form.values.kind === 'day' ? [] : ['from', 'to'];
  const conditions = [
    'min_days_ahead',
    'max_days_ahead',
    'days',
    ...times,
    'first_day',
    'last_day',
    'min_sold_basis_points',
    'min_quantity',
    'channels',
  ];
  /** @type {Part[]} */
  const units = editor.form.values.units.filter((/** @type {Part} */ unit) => unit.id);
  const options = units.map((unit) => [unit.id, nameOfUnit(unit)]);
  const prices = (rule.prices ??= {});
  const setsPrices = Object.values(prices).some((price) => price !== undefined);
  const change = !setsPrices || rule.basis_points !== undefined || rule.units;
  const price = (/** @type {string[]} */ [id = '', name = '']) =>
    editor.form.field(prices, id, { kind: 'money', label: t('priceInstead', { name }) });
  return html`<li key=${rule}><details>
    <summary>${isolated(summary(rule) || text('newRule'))}</summary>
    ${editor.fields(rule, ['name', change && 'basis_points', change && units.length > 1 && 'units'], {
      basis_points: { required: !setsPrices },
      units: { kind: 'many', options, label: text('onlyForUnits') },
    })}
    ${(setsPrices || rule.basis_points === undefined) && html`<div class="fields">${options.map(price)}</div>`}
    ${editor.fields(rule, conditions, { days: { fallback: WEEKDAYS } })}
    ${datesField(editor, rule, 'dates')}
    ${editor.translations(rule, ['name'])}
    ${editor.removeButton('price_rules', rule, 'removeRule')}
  </details></li>`;
}

/**
 * @param {Part} product
 * @param {Editor} editor
 */
function fields(product, editor) {
  /** @type {Part[]} */
  const rules = product.price_rules ?? [];
  const further = FURTHER.filter(
    (key) => product.kind !== 'day' || !/^(last_entry|entry_closes)/.test(key) || key in product,
  );
  const times = [
    nothing('ownTimesHint'),
    datesField(editor, product, 'dates'),
    datesField(editor, product, 'closed', false, text('notOnDates')),
    !product.starts?.length && timesList(editor, 'opening'),
    !product.opening?.length && product.kind !== 'day' && timesList(editor, 'starts'),
  ];
  return html`
    ${editor.fields(product, ['name', !editor.base && 'kind', ...keysOfKind(product.kind)], {
      name: { required: true },
      kind: { kind: 'select', options: KINDS.map((kind) => [kind, word('kind', kind)]) },
    })}
    <details>
      <summary>${text('moreSettings')}</summary>
      ${editor.fields(product, further, { tax_basis_points: { hint: 'taxHint' } })}
    </details>
    ${editor.section('ownTimes', ['dates', 'closed', 'opening', 'starts'], times)}
    ${editor.translations(product, ['name', 'description'])}
    <h2>${t('pricesIn', { currency: museum.catalogue.currency })}</h2>
    <ul class="rows">${product.units.map((/** @type {Part} */ unit) => unitRow(unit, editor))}</ul>
    ${editor.addButton('units', { type: 'OTHER' }, 'name', 'addUnit')}
    <h2>${text('field_price_rules')}</h2>
    ${nothing('rulesHint')}
    ${rules.length > 0 && html`<ul class="rows">${rules.map((rule) => ruleRow(rule, editor))}</ul>`}
    ${editor.addButton('price_rules', {}, 'name', 'addRule')}
    <h2>${text('furtherRules')}</h2>
    ${channelsSection(editor)} ${releaseSection(editor)} ${feesSection(editor)}
    ${termsSection(editor, museum.catalogue)} ${questionsSection(editor)} ${doorsSection(editor)}`;
}

/**
 * Gives ids to the new rows of a list. Rows of the same id are the same fee, question or door in all products of a
 * museum, so a row shares its id only with those of the same name.
 * @param {Part} product
 * @param {string} list
 */
function giveIds(product, list) {
  /** @type {Part[][]} */
  const [rows, stored] = [product[list] ?? [], museum.catalogue.products.flatMap((other) => other[list] ?? [])];
  const nameOf = (/** @type {Part} */ row) => row.name ?? row.label ?? '';
  for (const row of rows) {
    const twin = stored.find((other) => nameOf(other) === nameOf(row) && !rows.some(({ id }) => id === other.id));
    row.id ??= twin?.id ?? freeId(nameOf(row), [...rows, ...stored], list.slice(0, -1)) + (row.idSuffix ?? '');
    delete row.idSuffix;
  }
}

/**
 * Gives ids to what is new, and leaves out what the product's kind does not have.
 * @param {Part} product
 */
function finish(product) {
  const kept = keysOfKind(product.kind);
  if (!product.id) {
    for (const key of [...OF_SLOTS, ...OF_TOURS, 'capacity_per_day']) if (!kept.includes(key)) delete product[key];
    product.id = freeId(product.name ?? '', museum.catalogue.products, 'product');
  }
  /** @type {Part[]} */
  const units = product.units;
  for (const unit of units) {
    unit.id ??= freeId(unit.name ?? unit.type, units, unit.type.toLowerCase());
    // If nobody is left to accompany this unit, the API must refuse, rather than sell it alone.
    const left = unit.accompanied_by?.filter((/** @type {string} */ id) => units.some((other) => other.id === id));
    if (left?.length > 0) unit.accompanied_by = left;
  }
  const exists = (/** @type {string} */ id) => units.some((unit) => unit.id === id);
  for (const rule of product.price_rules ?? []) {
    for (const id of Object.keys(rule.prices ?? {})) if (!exists(id)) delete rule.prices[id];
    // As above: a rule that is left without units must not apply to all.
    if (rule.units?.some(exists)) rule.units = rule.units.filter(exists);
  }
  for (const { max_per: ratios = {} } of units) {
    // As above: the last limit must not vanish unnoticed.
    const ids = Object.keys(ratios);
    if (ids.some(exists)) for (const id of ids) if (!exists(id)) delete ratios[id];
  }
  for (const list of ['fees', 'questions', 'doors']) giveIds(product, list);
  for (const question of product.questions ?? []) {
    if (question.kind === 'choice') continue;
    for (const texts of [question, ...Object.values(question.translations ?? {})]) delete texts.options;
  }
  for (const list of ['price_rules', 'opening', 'starts', 'release', 'fees', 'questions', 'doors'])
    if (product[list]?.length === 0) delete product[list];
  return product;
}

/** @param {import('../types.js').Given} parameters */
export const open = ({ id }) =>
  new Editor({
    list: 'products',
    title: (product) => (product ? localName(product) : (id ?? text('newProduct'))),
    pick: ({ products }) => products.find((product) => product.id === id),
    fresh: id ? undefined : { kind: 'timed', slot_minutes: 30, visit_minutes: 90, units: [{ type: 'ADULT' }] },
    remove: 'removeProduct',
    fields,
    finish,
  });
