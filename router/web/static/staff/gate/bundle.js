/** Fetches the gate bundle: the keys, void tickets and ticket types that the gate needs offline. */
import { request } from '../api.js';
import { now } from './clock.js';

export const DAY_MS = 86_400_000;

/**
 * The bundle's own signature is not checked: its key would come from the same response.
 * @param {string} venue
 * @param {string} day The current service day.
 * @returns {Promise<import('./types.js').Bundle>}
 */
export async function fetchBundle(venue, day) {
  const shifted = (/** @type {number} */ days) => new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);
  const path = `/v1/venues/${venue}/gate-bundle?from=${shifted(-1)}&to=${shifted(2)}`;
  /** @type {import('./types.js').BundleResponse} */
  const { text, ...details } = await request('GET', path);
  const bundle = { ...details, venueNumber: -1, fetchedAt: now(), keys: new Map(), voided: new Set() };
  for (const line of text.split('\n')) {
    const [kind, first, ...rest] = line.split(' ');
    if (kind === 'venue') bundle.venueNumber = Number(rest[0]);
    if (kind === 'void') for (const number of rest) bundle.voided.add(`${first}/${number}`);
    if (kind === 'key') {
      const key = Uint8Array.from(rest[0]?.match(/../g) ?? [], (hex) => parseInt(hex, 16));
      bundle.keys.set(Number(first), key);
    }
  }
  return bundle;
}
