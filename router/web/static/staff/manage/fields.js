/** The fields of a catalogue file: their labels, which are the texts `field_...`, and their kinds and limits. */
import { termsInWords } from '../office/terms.js';
import { KINDS } from './kinds.js';
import { CHANNELS, localName } from './museum.js';
import { listOf, money, nameOfUnit, percent, text, weekdayName, word } from './words.js';

/** @typedef {import('./types.js').Part} Part */

/** @type {Record<string, Omit<import('./types.js').Field, 'label'>>} */
const FIELDS = {
  description: { kind: 'long' },
  address: { kind: 'long' },
  footer: { kind: 'long' },
  building_capacity: { kind: 'whole', required: true, min: 1 },
  tax_basis_points: { kind: 'taxRate', max: 10_000 },
  checkout_minutes: { kind: 'whole', min: 1 },
  void_minutes: { kind: 'whole' },
  exits_scanned: { kind: 'check', fallback: false },
  days: { kind: 'days' },
  from: { kind: 'time' },
  to: { kind: 'time' },
  at: { kind: 'times', required: true, hint: 'startsHint' },
  dates: { kind: 'dates' },
  closed: { kind: 'dates' },

  slot_minutes: { kind: 'whole', required: true, min: 1 },
  visit_minutes: { kind: 'whole', required: true, min: 1 },
  capacity_per_slot: { kind: 'whole', required: true },
  capacity_per_day: { kind: 'whole', required: true },
  min_to_run: { kind: 'whole' },
  cutoff_minutes: { kind: 'whole' },
  guides: { kind: 'whole' },
  book_ahead_days: { kind: 'whole', min: 1, max: 366 },
  on_sale: { kind: 'moment' },
  last_entry_before_close_minutes: { kind: 'whole' },
  early_entry_minutes: { kind: 'whole' },
  late_entry_minutes: { kind: 'whole' },
  entry_closes_minutes_before: { kind: 'whole', hint: 'entryClosesHint' },
  private: { kind: 'check', fallback: false },
  hold_minutes: { kind: 'whole', min: 1 },
  min_units_per_booking: { kind: 'whole', min: 1 },
  max_units_per_booking: { kind: 'whole', min: 1 },
  re_entry: { kind: 'check', fallback: false },

  channels: { kind: 'many' },
  min_notice_hours: { kind: 'whole', hint: 'noticeHint' },
  monthly: { kind: 'whole', required: true, min: 1, max: 31 },
  weekly: { kind: 'select' },
  months_ahead: { kind: 'whole', required: true, max: 11 },
  weeks_ahead: { kind: 'whole', required: true, max: 51, hint: 'weeksAheadHint' },
  days_ahead: { kind: 'whole', required: true, max: 364, hint: 'daysAheadHint' },
  share_basis_points: { kind: 'percent', min: 1, max: 10_000, hint: 'shareHint' },
  amount: { kind: 'money', required: true, min: 1 },
  per: { choices: ['ticket', 'order'] },
  also_free: { kind: 'check', fallback: false },
  until_hours_before: { kind: 'whole', required: true },
  fee: { kind: 'money' },
  fee_basis_points: { kind: 'percent', max: 10_000 },
  names: { choices: ['', 'buyer', 'each'] },
  options: { kind: 'lines' },
  required: { kind: 'check', fallback: false },
  show_at_gate: { kind: 'check', fallback: false },
  valid: { choices: ['slot', 'day'] },

  price: { kind: 'money' },
  min_price: { kind: 'money' },
  max_price: { kind: 'money' },
  min_age: { kind: 'whole' },
  max_age: { kind: 'whole' },
  pax: { kind: 'whole', min: 1 },
  max_pax: { kind: 'whole', min: 1, hint: 'maxPaxHint' },
  max_per: { kind: 'ratio' },
  suggested_price: { kind: 'money', hint: 'suggestedPriceHint' },
  max_quantity: { kind: 'whole', min: 1 },
  accompanied_by: { kind: 'many' },
  id_required: { kind: 'check', fallback: false },

  basis_points: { kind: 'percent', required: true, min: -10_000, hint: 'ruleHint' },
  min_quantity: { kind: 'whole', min: 2 },
  min_days_ahead: { kind: 'whole' },
  max_days_ahead: { kind: 'whole' },
  min_sold_basis_points: { kind: 'percent', max: 10_000 },
  first_day: { kind: 'date' },
  last_day: { kind: 'date' },

  min_amount: { kind: 'money' },
  max_amount: { kind: 'money' },
  suggested: { kind: 'amounts' },
  online: { kind: 'check', fallback: true },
  valid_months: { kind: 'whole', min: 1 },
  stock: { kind: 'whole', hint: 'stockHint' },
  stock_per_day: { kind: 'whole' },
  venues: { kind: 'many' },
  products: { kind: 'many' },
  use_within_days: { kind: 'whole', min: 1, fallback: 365 },
  valid_from: { choices: ['first_scan', 'sale'], fallback: 'first_scan' },
  entries: { choices: ['once_per_venue', 'once_per_day'], fallback: 'once_per_venue' },
  payment_days: { kind: 'whole', max: 366 },
  certified_till: { kind: 'check', fallback: false },
};

/**
 * @param {string} key
 * @returns {import('./types.js').Field}
 */
export const fieldOf = (key) => ({
  label: word('field', key),
  ...FIELDS[key],
  ...(key === 'channels' && { hint: 'channelsHint', options: CHANNELS.map((one) => [one, word('channel', one)]) }),
});

/**
 * The name of a key in a list of changes.
 * @param {string} key
 * @param {unknown} parent The key of the object that has it.
 * @param {unknown} value
 */
export function labelOf(key, parent, value) {
  if (parent === 'keep') return word('channel', key);
  // `days` are weekdays, except in a pass.
  return key === 'days' && typeof value === 'number' ? text('passDays') : word('field', key);
}

/**
 * A price rule's change and conditions, or another row of a list, in one line.
 * @param {Part} row
 */
export function summary({ name, translations, basis_points: change, prices = {}, days, from, to, ...conditions }) {
  const set = Object.entries(prices).filter(([, price]) => price !== undefined);
  const others = Object.entries(conditions).filter(([, value]) => value !== undefined);
  const parts = [
    `${localName({ name, translations })} ${change === undefined ? '' : percent(change, true)}`.trim(),
    listOf(set.map(([unit, price]) => `${unit} ${money(price)}`)),
    days && showValue('days', days),
    (from || to) && `${from ?? '00:00'}–${to ?? '24:00'}`,
    ...others.map(([key, value]) => `${word('field', key)}: ${showValue(key, value)}`),
  ];
  return parts.filter(Boolean).join(' · ');
}

/**
 * @param {string} key
 * @param {any} value
 * @returns {string}
 */
export function showValue(key, value) {
  /** @type {import('./types.js').Kind} */
  const { show } = KINDS[FIELDS[key]?.kind ?? 'text'];
  value ??= FIELDS[key]?.fallback;
  if (value === undefined) return text('notSet');
  if (key === 'type') return word('unit', value);
  if (key === 'kind' || FIELDS[key]?.choices) return word(key, value);
  if (key === 'channels') return listOf([value].flat().map((one) => word('channel', one)));
  if (key === 'refund' || key === 'change') return termsInWords(value, money);
  if (key === 'weekly') return weekdayName(value);
  // A pass has a number of days, and a batch a single time.
  if ((key === 'days' || key === 'at') && !Array.isArray(value)) return String(value);
  if (show) return show(value);
  if (Array.isArray(value)) return listOf(value.map((item) => showValue('', item))) || text('notSet');
  if (typeof value !== 'object') return String(value);
  if (value.amount) return summary({ ...value, id: undefined });
  return value.id ? nameOfUnit(value) : summary(value);
}
