/**
 * The gate's products and door, and what they mean for a ticket; as in `admission/doors.rs`.
 * @import { Bundle, Checkpoint, Claims, Door } from './types.js'
 */
import { DAY_MS } from './bundle.js';
import { localTime } from './clock.js';

/**
 * The doors of a product. The first is its entrance.
 * @param {Bundle | undefined} bundle
 * @param {string | undefined} product
 */
export const doorsOf = (bundle, product) => bundle?.doors?.filter((door) => door.product === product) ?? [];

/**
 * The id, unless the door is an entrance.
 * @param {string | undefined} id
 * @param {Bundle | undefined} bundle
 */
export const innerDoor = (id, bundle) =>
  bundle?.doors?.find((door) => door.id === id && doorsOf(bundle, door.product)[0] !== door)?.id;

/**
 * @param {Checkpoint} checkpoint
 * @param {string} product
 * @param {Bundle | undefined} bundle
 */
export function admitsProduct({ products, door }, product, bundle) {
  if (products && !products.includes(product)) return false;
  if (!door) return true;
  const own = doorsOf(bundle, product);
  if (own.length > 0) return own.some(({ id }) => id === door);
  return Boolean(products) || !innerDoor(door, bundle);
}

/**
 * The time in which a door admits a ticket.
 * @param {Claims} claims
 * @param {Door | undefined} door
 * @param {Bundle | undefined} bundle
 */
export function windowAt({ from, until }, door, bundle) {
  if (door?.valid !== 'day') return { from, until };
  const start = from + door.early_entry_minutes * 60_000;
  const midnight = start - (localTime(start, bundle?.time_zone) % DAY_MS);
  return { from: Math.min(from, midnight), until: Math.max(until, midnight + DAY_MS - 1) };
}

/**
 * Names by id. A chosen id that the catalogue has lost stays in the list, so that the menu can remove it.
 * @param {Checkpoint} checkpoint
 * @param {Bundle | undefined} bundle
 */
export function namesOf({ products: chosen = [], door }, bundle) {
  const products = new Map(bundle?.units?.map((unit) => [unit.product, unit.product_name]));
  const doors = new Map(bundle?.doors?.map(({ id, name }) => [id, name]));
  for (const id of chosen) if (!products.has(id)) products.set(id, id);
  if (door && !doors.has(door)) doors.set(door, door);
  return { products, doors };
}
