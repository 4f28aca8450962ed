/**
 * The lines that only some printed tickets have: doors, the close of entry, and the validity of a pass.
 * @import { Pass, PassDetails, Ticket } from './types.js'
 */
import { locale } from '../texts.js';
import { html, isolated } from '../view.js';
import { productOf } from './catalogue.js';
import { get } from './server.js';
import { state, venueId } from './state.js';
import { filled, readSlot, text, venueTime } from './words.js';

/** @param {string} slot */
function entryLines(slot) {
  const { product, start, isAllDay } = readSlot(slot);
  const { doors = [], entry_closes_minutes_before: minutes } = product ?? {};
  return [
    ...doors.map(({ name, valid }) => [
      isolated(name),
      ': ',
      isAllDay || valid === 'day' ? text('allDay') : venueTime(start),
    ]),
    minutes !== undefined && filled('entryCloses', { time: venueTime(start - minutes * 60_000) }),
  ];
}

/** @param {Pass} pass */
function dayLines({ days, entries, use_by: useBy, last_day: last }) {
  const day = new Date(last ?? useBy).toLocaleDateString(locale, { dateStyle: 'medium', timeZone: 'UTC' });
  return [
    filled(last ? 'validThrough' : 'firstEntryBy', { day }),
    !last && filled('passDays', { n: days }),
    text(entries === 'once_per_day' ? 'oncePerDay' : 'oncePerMuseum'),
  ];
}

/**
 * A museum whose name cannot be read has only its id, so that the pass is printed anyway.
 * @param {string[]} ids
 */
async function museumNames(ids) {
  if (ids.every((id) => id === venueId)) return [state.venue.name];
  /** @type {{ data: { id: string, name: string }[] }} */
  const { data } = await get(`/v1/venues?network=${state.venue.network}&limit=200`).catch(() => ({ data: [] }));
  return ids.map((id) => data.find((venue) => venue.id === id)?.name ?? id);
}

/**
 * Where and whom a pass admits, as it was sold.
 * @param {string} ticket
 */
async function limitLines(ticket) {
  /** @type {PassDetails} */
  const { venues, limits } = await get(`/v1/tickets/${ticket}`);
  const products = limits.products.map((id) => productOf(id)?.name ?? id);
  return [
    filled('validAt', { names: (await museumNames(venues.map(({ venue }) => venue))).join(', ') }),
    products.length > 0 && filled('onlyFor', { names: products.join(', ') }),
    limits.pax > 1 && filled('peopleRange', { from: 1, to: limits.pax }),
    limits.id_required && text('bringProof'),
  ];
}

/**
 * The paragraphs for each ticket of a sale.
 * @param {Ticket[]} tickets
 */
export async function rulesOf(tickets) {
  /** @type {Map<string, unknown[]>} */
  const limits = new Map();
  for (const { id, pass } of tickets) if (pass && !limits.has(pass.good)) limits.set(pass.good, await limitLines(id));
  return tickets.map(({ slot = '', pass }) => {
    const lines = pass ? [...dayLines(pass), ...(limits.get(pass.good) ?? [])] : entryLines(slot);
    return lines.map((line) => line && html`<p>${line}</p>`);
  });
}
