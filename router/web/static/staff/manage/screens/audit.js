/** The audit log in words, newest first. `cursor` is the number of the first line that is shown. */
import { html, isolated } from '../../view.js';
import { read } from '../client.js';
import { labelOf, showValue } from '../fields.js';
import { VENUE, localName, museum, productName, validDay } from '../museum.js';
import { Resource, address } from '../page.js';
import { pager } from '../paging.js';
import { heading, icon, nothing, show, table } from '../parts.js';
import { money, slotTime, t, text, unitName, when, word } from '../words.js';

const PAGE_SIZE = 50;

/**
 * One change of an edit of the catalogue, such as `products/general/units/adult/price: 1400 -> 1500`.
 * @param {string} change
 */
function edit(change) {
  const [, path = '', what = ''] = /^([\w/-]+): (.*)$/s.exec(change) ?? [];
  if (!path) return isolated(change);
  const steps = path.split('/');
  const names = steps.map((step, at) => {
    if (steps[at - 1] === 'products') return productName(step);
    if (steps[at - 1] === 'units') return unitName(steps[1] ?? '', step);
    if (steps[at - 1] === 'goods')
      return localName(museum.catalogue.goods?.find(({ id }) => id === step) ?? { id: step });
    return validDay(step)
      ? when(step, 'date')
      : /^(products|units|goods)$/.test(step)
        ? ''
        : labelOf(step, steps[at - 1], parseInt(what) || what);
  });
  const name = names.filter(Boolean).join(' · ');
  // The log cuts long lists, and half a list of objects says nothing to a manager.
  if (what.split(' -> ').some((value) => /^\[?\{.*\.\.\.$/s.test(value))) {
    const verb = what.startsWith('none') ? 'added' : what.endsWith('none') ? 'removed' : 'changed';
    return isolated(`${name}: ${word('edit', verb)}`);
  }
  const [before, after] = what.split(' -> ').map((value) => {
    try {
      return showValue(steps.at(-1) ?? '', value === 'none' ? undefined : JSON.parse(value));
    } catch {
      return value;
    }
  });
  if (before === undefined || after === undefined) return isolated(`${name}: ${word('edit', what)}`);
  return t('valueChanged', { what: name, before, after });
}

/** @type {Record<string, import('../types.js').TextKey>} */
const VOUCHER_WORDS = {
  amount: 'value',
  balance: 'balance',
  blocked: 'status_blocked',
  unblocked: 'status_active',
  disabled: 'switchedOff',
  enabled: 'status_active',
  expiry: 'validUntil',
  validity: 'validUntil',
  limit: 'limit',
};

/** @param {string} changes Such as ` blocked balance -500`. */
const voucherChanges = (changes) =>
  changes.replace(/ ([a-z]+)(?: ([+-]?)(\d+))?/g, (all, name, sign, minor) => {
    const key = VOUCHER_WORDS[name];
    return key ? ` · ${text(key)}${minor ? ` ${sign}${money(Number(minor))}` : ''}` : all;
  });

/**
 * The API's short description, with names and dates in place of ids.
 * @param {import('../types.js').AuditLine} line
 */
function subject({ operation, about }) {
  if (operation === 'edit_catalogue')
    return about.split(/; (?=[\w/-]+: )/).map((change) => html`<p>${edit(change)}</p>`);
  const [, card, changes = ''] = /^card (\d+)(.*)$/.exec(about) ?? [];
  if (card) {
    const link = html`<a href=${address('gift-cards', { number: card })}>${t('giftCardTitle', { number: card })}</a>`;
    return [link, isolated(voucherChanges(changes))];
  }
  if (operation === 'move_cash') {
    const [drawer, minor = '', ...note] = about.split(' ');
    const moved = `${minor[0]}${money(Math.abs(Number(minor)))}`;
    return html`${drawer} · <bdi>${moved}</bdi>${note.length > 0 && [' · ', isolated(note.join(' '))]}`;
  }
  if (operation === 'settle_owed') {
    // A refused settlement has no amount. For cash, the way is the drawer's id.
    const [, reference = '', minor, way = ''] = /^(\S+)(?: (\d+))? (.*)$/.exec(about) ?? [];
    const how = way === 'card' ? text('paid_card') : word('by', way.replace(' ', '_'));
    const link = html`<a href=${address('booking', { reference })}><bdi>${reference}</bdi></a>`;
    return [link, minor && [' · ', isolated(money(Number(minor)))], ' · ', isolated(how)];
  }
  if (operation === 'refund_tickets' || operation === 'move_tickets') {
    const [, reference = '', rest = ''] = /^([\w-]*)(.*)$/s.exec(about) ?? [];
    return html`<a href=${address('booking', { reference })}><bdi>${reference}</bdi></a> ${isolated(rest)}`;
  }
  if (operation === 'change_promo_code') return isolated(voucherChanges(about));
  const [, reference] = /^([A-Z0-9]+-[A-Z0-9]{4}-[A-Z0-9]+)(#\d+| lines .*)?$/.exec(about) ?? [];
  if (reference) return html`<a href=${address('booking', { reference })}><bdi>${about}</bdi></a>`;
  return isolated(
    about
      .replace(/ capacity (\d+)$/, ` · ${text('places')}: $1`)
      .replace(/ (closed|open)$/, (_, state) => ` · ${text(state)}`)
      .replace(/ (?:float|counted) (\d+)$/, (_, minor) => ` · ${money(Number(minor))}`)
      .replace(/: (\d+) bookings, \d+ holds$/, ` · ${text('bookings')}: $1`)
      .replace(/^\d{4}-\d\d-\d\d/, (day) => when(day, 'date'))
      .replace(/^[\w-]+@\S+/, (slot) => `${productName(slot)}, ${slotTime(slot)}`),
  );
}

/** @param {import('../types.js').AuditLine} line */
const row = (line) => [
  when(line.at, 'full'),
  html`${isolated(line.actor.name)} <span class="faint">${word('role', line.actor.role)}</span>`,
  [
    word('did', line.operation),
    line.refused && html` <span class="bad">${icon('bad')} ${t('wasRefused', { code: line.refused })}</span>`,
  ],
  subject(line),
  html`<bdi class="faint">${line.actor.address}</bdi>`,
];

/** @param {import('../types.js').Given} parameters */
export function open(parameters) {
  /** @type {Resource<{ lines: import('../types.js').AuditLine[], next: number }>} */
  const found = new Resource(async () => {
    const newest = parseInt(parameters.cursor ?? '') || (await read(`${VENUE}/audit?limit=1`)).last;
    const next = Math.max(0, newest - PAGE_SIZE);
    const { data } = await read(`${VENUE}/audit?after=${next}&limit=${Math.max(1, newest - next)}`);
    return { lines: data.reverse(), next };
  });
  const labels = [text('time'), text('who'), text('what'), text('details'), text('from')];
  const view = () => html`
    ${heading(text('auditLog'))}
    <section class="panel">
      ${show(found, ({ lines, next }) => [
        lines.length > 0 ? table(labels, lines.map(row), { className: 'stack' }) : nothing('nothingInPeriod'),
        pager('audit', parameters, next || undefined),
      ])}
    </section>`;
  return { view };
}
