/** Texts, numbers, money and times in the browser's language. Times are always those of the museum. */
import { formatAmount, formatMoney } from '../office/money.js';
import * as shared from '../texts.js';
import { isolated } from '../view.js';
import { WEEKDAYS, localName, museum, productOf } from './museum.js';

/** @typedef {import('./types.js').TextKey} TextKey */

export const { text } = /** @type {import('../types.js').PageTexts<TextKey>} */ (/** @type {unknown} */ (shared));

/**
 * A text with its placeholders filled, for a template. `{n}` selects the plural form.
 * @param {TextKey} key
 * @param {Record<string, string | number>} values
 */
export function t(key, values) {
  const fill = (/** @type {string | number} */ value = '') =>
    typeof value === 'number' ? count(value) : isolated(value);
  const parts = text(key, Number(values.n)).split(/[{}]/);
  return parts.map((part, index) => (index % 2 === 0 ? part : fill(values[part])));
}

/**
 * The text for a value of the API, or the value itself if a later release has added it.
 * @param {string} group
 * @param {string} value
 */
export function word(group, value) {
  try {
    return text(/** @type {TextKey} */ (`${group}_${value}`));
  } catch {
    return value;
  }
}

/** @param {number} value */
export const count = (value) => value.toLocaleString(shared.locale);

/**
 * @param {number} basisPoints
 * @param {boolean} [signed]
 */
export const percent = (basisPoints, signed) =>
  (basisPoints / 10_000).toLocaleString(shared.locale, {
    style: 'percent',
    maximumFractionDigits: 4,
    signDisplay: signed ? 'exceptZero' : 'auto',
  });

/**
 * With the currency's sign.
 * @param {number | import('../types.js').Money} value
 */
export const money = (value) =>
  formatMoney(typeof value === 'number' ? { amount: value, currency: museum.catalogue.currency } : value);

/**
 * Without the currency's sign, for a column that names it.
 * @param {number} [minor]
 */
export const amount = (minor = 0) => formatAmount(minor, museum.catalogue.currency);

/** @satisfies {Record<string, Intl.DateTimeFormatOptions>} */
const STYLES = {
  time: { hour: '2-digit', minute: '2-digit' },
  short: { weekday: 'short', day: 'numeric', month: 'short' },
  long: { weekday: 'long', day: 'numeric', month: 'long' },
  date: { day: 'numeric', month: 'short', year: 'numeric' },
  month: { month: 'long', year: 'numeric' },
  monthName: { month: 'long' },
  dayOfYear: { day: 'numeric', month: 'long' },
  weekday: { weekday: 'short' },
  letter: { weekday: 'narrow' },
  both: { weekday: 'short', day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' },
  now: { weekday: 'long', day: 'numeric', month: 'long', hour: '2-digit', minute: '2-digit' },
  full: { day: 'numeric', month: 'short', year: 'numeric', hour: '2-digit', minute: '2-digit' },
};

/** @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/**
 * @param {string} at A moment, or a day such as `2027-01-15`.
 * @param {keyof typeof STYLES} style
 */
export function when(at, style) {
  const timeZone = at.length === 10 ? 'UTC' : museum.catalogue.time_zone;
  const format =
    formats.get(style + timeZone) ??
    new Intl.DateTimeFormat(shared.locale, { ...STYLES[style], calendar: 'gregory', hourCycle: 'h23', timeZone });
  formats.set(style + timeZone, format);
  return Number.isNaN(Date.parse(at)) ? at : format.format(new Date(at));
}

/**
 * @param {string} slot A slot's id, which ends with its start.
 * @param {keyof typeof STYLES} [style]
 */
export const slotTime = (slot, style = 'both') => when(slot.split('@')[1] ?? '', style);

/**
 * The first of January 2024 was a Monday.
 * @param {string} weekday
 */
export const weekdayName = (weekday) => when(`2024-01-0${WEEKDAYS.indexOf(weekday) + 1}`, 'weekday');

/** @param {string[]} items */
export const listOf = (items) => items.join({ ar: '، ', ja: '、' }[shared.language] ?? ', ');

/** @param {import('./types.js').Part} unit */
export const nameOfUnit = (unit) =>
  unit.name || !unit.type || unit.type === 'OTHER' ? localName(unit) : word('unit', unit.type);

/**
 * @param {string} product A product's id, or that of one of its slots.
 * @param {string} id
 */
export const unitName = (product, id) => nameOfUnit(productOf(product)?.units.find((unit) => unit.id === id) ?? { id });

/**
 * The name of a booking fee, or of a fee of the terms, whose id is `terms:refund` or `terms:change`.
 * @param {string} id
 * @param {string} [name] For a fee that the catalogue no longer has.
 * @param {import('./types.js').Part[]} [products] Those of a sale. Others may have another name for the same id.
 */
export function feeName(id, name, products = museum.catalogue.products) {
  if (id.startsWith('terms:')) return word('fee', id.slice('terms:'.length));
  return localName(products.flatMap(({ fees = [] }) => fees).find((fee) => fee.id === id) ?? { id, name });
}
