/** Fetches the gate bundle: the keys, void tickets, ticket types, doors and passes that the gate needs offline. */
import { request } from '../api.js';
import { now } from './clock.js';

export const DAY_MS = 86_400_000;

/** @param {string} text */
export const fromHex = (text) => Uint8Array.from(text.match(/../g) ?? [], (hex) => parseInt(hex, 16));

/**
 * The bundle's own signature is not checked: its key would come from the same response.
 * @param {string} venue
 * @param {string} day The current service day.
 * @param {import('./types.js').Bundle} [previous] Supplies the passes of museums that the server cannot reach now.
 * @returns {Promise<import('./types.js').Bundle>}
 */
export async function fetchBundle(venue, day, previous) {
  const shifted = (/** @type {number} */ days) => new Date(Date.parse(day) + days * DAY_MS).toISOString().slice(0, 10);
  const path = `/v1/venues/${venue}/gate-bundle?from=${shifted(-1)}&to=${shifted(2)}&passes=true`;
  /** @type {import('./types.js').BundleResponse} */
  const { text, ...details } = await request('GET', path);
  const bundle = { ...details, venueNumber: -1, fetchedAt: now(), keys: new Map(), voided: new Set() };
  for (const line of text.split('\n')) {
    const [kind, first, ...rest] = line.split(' ');
    if (kind === 'venue') bundle.venueNumber = Number(rest[0]);
    if (kind === 'void') for (const number of rest) bundle.voided.add(`${first}/${number}`);
    if (kind === 'key') bundle.keys.set(Number(first), fromHex(rest[0] ?? ''));
  }
  const { passes } = bundle;
  const kept = previous?.passes?.issuers?.filter(({ number }) => passes?.missing?.includes(number));
  if (passes && kept) passes.issuers = [...(passes.issuers ?? []), ...kept];
  return bundle;
}
