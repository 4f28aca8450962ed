/** The museum that the page manages: its catalogue as last read, the names in it, and its calendar days. */
import { language } from '../texts.js';
import { now, send } from './client.js';

/** @typedef {import('./types.js').Part} Part */

export const venue = document.body.dataset.venue ?? '';
export const VENUE = `/v1/venues/${venue}`;
export const ADMIN = `/v1/admin/venues/${venue}`;
export const WEEKDAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
export const CHANNELS = ['web', 'counter', 'kiosk', 'phone', 'reseller'];
const DAY_MS = 86_400_000;

/** `main.js` fills this before it opens a screen. */
export const museum = /** @type {import('./types.js').Museum} */ ({});

/** Reads the catalogue, and returns it with the entity tag that an edit has to send. */
export async function readCatalogue() {
  let tag = '';
  // A proxy that compresses the response marks the tag as weak.
  const onHeaders = (/** @type {Headers} */ headers) => (tag = (headers.get('ETag') ?? '').replace(/^W\//, ''));
  museum.catalogue = await send('GET', `${ADMIN}/catalogue`, { onHeaders });
  return { catalogue: museum.catalogue, tag };
}

/**
 * All museums or products of this museum's network.
 * @param {'venues' | 'products'} list
 * @returns {Promise<Part[]>}
 */
export async function listOfNetwork(list) {
  const { network } = await send('GET', VENUE);
  const parameters = new URLSearchParams({ network, limit: '200' });
  for (const all = []; ;) {
    const page = await send('GET', `/v1/${list}?${parameters}`);
    all.push(...page.data);
    if (!page.has_more) return all;
    parameters.set('cursor', page.next_cursor);
  }
}

/**
 * @param {Part} part
 * @returns {string}
 */
export const localName = (part) => part.translations?.[language]?.name ?? part.name ?? part.label ?? part.id ?? '';

/** @param {string} id A product's id, or that of one of its slots. */
export const productOf = (id) => museum.catalogue.products.find((product) => product.id === id.split('@')[0]);

/** @param {string} id As for `productOf`. A product that was removed has only its id. */
export const productName = (id) => localName(productOf(id) ?? { id: id.split('@')[0] });

/**
 * The museum's date and time at a moment, such as `2027-01-15 10:00:00`.
 * @param {number} at
 */
const localTime = (at) => new Date(at).toLocaleString('sv-SE', { timeZone: museum.catalogue.time_zone });

/** @param {number} at */
export const dayAt = (at) => localTime(at).slice(0, 10);

export const today = () => dayAt(now());

/**
 * @param {string} day
 * @param {number} days
 */
export const addDays = (day, days) => new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);

/**
 * The first day of the month that is `months` after that of `day`.
 * @param {string} day
 * @param {number} months
 */
export function monthStart(day, months = 0) {
  const date = new Date(`${day.slice(0, 7)}-01`);
  return new Date(date.setUTCMonth(date.getUTCMonth() + months)).toISOString().slice(0, 10);
}

/**
 * 0 for Monday.
 * @param {string} day
 */
export const weekdayOf = (day) => (new Date(day).getUTCDay() + 6) % 7;

/**
 * A day from an address, if it is one.
 * @param {string} [day]
 */
export const validDay = (day = '') =>
  /^2\d{3}-\d\d-\d\d$/.test(day) && Date.parse(day) && addDays(day, 0) === day ? day : undefined;

/**
 * The day that ends at a moment, or contains it.
 * @param {string} [at]
 */
export const lastDayBefore = (at) => at && dayAt(Date.parse(at) - 1);

/**
 * The moment at which a day ends at the museum.
 * @param {string} day
 */
export function endOfDay(day) {
  const wanted = Date.parse(day) + DAY_MS - 1000;
  const correct = (/** @type {number} */ at) => at + wanted - Date.parse(`${localTime(at).replace(' ', 'T')}Z`);
  // Twice, because the first guess may lie on the other side of a change of the clocks.
  return new Date(correct(correct(wanted)) + 1000).toISOString().replace('.000', '');
}
