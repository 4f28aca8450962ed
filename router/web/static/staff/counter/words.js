/**
 * The counter's texts, and names, times and amounts as the venue has them.
 * @import { Item, TextKey, Unit } from './types.js'
 */
import { formatAmount } from '../office/money.js';
import * as shared from '../texts.js';
import { html, isolated } from '../view.js';
import { state } from './state.js';

export const { text, filled } = /** @type {import('../types.js').PageTexts<TextKey>} */ (
  /** @type {unknown} */ (shared)
);

/** @param {number} minorUnits */
export const amount = (minorUnits) => formatAmount(minorUnits, state.venue.currency);

/** @param {number} minorUnits */
export const money = (minorUnits) => ({ amount: minorUnits, currency: state.venue.currency });

/**
 * @param {string | number} at
 * @param {Parameters<typeof shared.formatTime>[1]} [style]
 */
export const venueTime = (at, style = 'time') =>
  shared.formatTime(new Date(at).getTime(), style, state.venue.time_zone);

/**
 * With the year, for paper.
 * @param {string | number} at
 * @param {Intl.DateTimeFormatOptions} [options]
 */
export const fullDate = (at, options = { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23' }) =>
  new Date(at).toLocaleString(shared.locale, { ...options, timeZone: state.venue.time_zone });

/**
 * The venue's date, such as `2027-01-09`.
 * @param {number} at
 */
export const dayOf = (at) => new Date(at).toLocaleDateString('sv', { timeZone: state.venue.time_zone });

/**
 * The product and start of a slot's id.
 * @param {string} slotId
 */
export function readSlot(slotId) {
  const [id, start] = slotId.split('@');
  const product = state.products.find((known) => known.id === id);
  return { product, name: product?.name ?? id, start: Date.parse(start), isAllDay: product?.kind === 'day' };
}

/**
 * For example "General admission, 9 Jan, 14:15".
 * @param {string} slotId
 */
export function visitName(slotId) {
  const { name, start, isAllDay } = readSlot(slotId);
  return html`${isolated(name)} <span class="when">${venueTime(start, isAllDay ? 'day' : 'both')}</span>`;
}

const UNIT_TYPES = /** @type {const} */ ([
  'adult',
  'youth',
  'child',
  'infant',
  'family',
  'senior',
  'student',
  'military',
]);

/** @param {Unit} unit */
export function unitName({ id, name, type }) {
  const key = UNIT_TYPES.find((known) => known === type.toLowerCase());
  return name ?? (key ? text(key) : id);
}

/** @type {(name: string, pax?: number) => string} For example "Family (5 people)". */
export const withPersons = (name, pax) =>
  pax ? `${name} (${text('people', pax).replace('{n}', shared.formatNumber(pax))})` : name;

/** @param {Partial<Item>} item */
export function itemName({ slot, unit = '', good, fee, name, pax }) {
  if (fee?.startsWith('terms:')) return text(fee === 'terms:refund' ? 'refundFee' : 'changeFee');
  const known = slot && readSlot(slot).product?.units.find(({ id }) => id === unit);
  return known ? withPersons(unitName(known), pax) : (state.goods.find(({ id }) => id === good)?.name ?? name ?? unit);
}

/**
 * A text for an attribute, which cannot have elements.
 * @param {TextKey} key
 * @param {string} name
 */
export const labelFor = (key, name) => text(key).replace('{name}', () => name);
