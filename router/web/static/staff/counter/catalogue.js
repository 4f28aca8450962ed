/**
 * What the venue sells: products, goods, and the slots with their free places and prices.
 * @import { Good, Product, Slot, Venue } from './types.js'
 */
import { hasStatus } from '../api.js';
import { get, loadModule, modules, now } from './server.js';
import { saved, state, update, venuePath } from './state.js';
import { dayOf } from './words.js';

/** For this long after midnight, slots of the previous service day may still be running. */
const NIGHT_MS = 6 * 3_600_000;

/** @param {{ channels?: string[] }} part A product, a unit or a fee. */
export const isForCounter = ({ channels }) => channels?.includes('counter') ?? true;

/** The products that the counter sells. The others are needed for the names in bookings. */
export const offered = () =>
  state.products.filter((product) => isForCounter(product) && product.units.some(isForCounter));

/** @param {string} [id] */
export const productOf = (id) => state.products.find((product) => product.id === id);

/** The first product that has a free time today. */
export const firstTab = () => (offered().find(({ id }) => slotsOf(id).some(isOnSale)) ?? offered()[0])?.id ?? '';

/** @param {Good} good */
export const isLimited = (good) => (good.stock ?? good.stock_per_day ?? good.dates) !== undefined;

/** @param {Product} product */
const hasRules = ({ fees, keep, release, price_rules: rules, units }) =>
  fees || keep || release || rules?.some((rule) => rule.min_quantity) || units.some((unit) => unit.max_per);

export async function loadCatalogue() {
  /** @type {[Venue, { products: Product[] }, { goods: Good[] }]} */
  const [venue, { products }, { goods }] = await Promise.all([
    get(venuePath),
    get(`${venuePath}/products`),
    // During an upgrade, a router of the previous release has no goods.
    get(`${venuePath}/goods`).catch((error) => (hasStatus(error, 404) ? { goods: [] } : Promise.reject(error))),
  ]);
  if (products.some(({ names, questions }) => names || questions)) await loadModule('answers-screen');
  if (products.some(hasRules) || goods.some(isLimited)) await loadModule('rules');
  const keepsGoods = state.goods.length > 0 && goods.length > 0;
  Object.assign(state, { venue, products, goods });
  if (!(state.tab ? offered().some(({ id }) => id === state.tab) : keepsGoods)) state.tab = firstTab();
}

const runningDays = () => [...new Set([dayOf(now() - NIGHT_MS), dayOf(now())])];

/** @param {string} day */
export async function loadDay(day) {
  /** @type {{ slots: Slot[] }} */
  const { slots } = await get(`${venuePath}/availability?from=${day}`);
  update({ days: { ...state.days, [day]: slots } });
}

/** Loads the slots of today and of the cart. The result tells whether the counter is online. */
export async function refreshSlots() {
  const days = new Set([...runningDays(), ...Object.values(saved.cart.slots).flatMap((slot) => slot?.day ?? [])]);
  try {
    await Promise.all([...days].map(loadDay));
    modules.rules?.loadQuotes(true);
    const kept = Object.entries(state.days).filter(([day]) => days.has(day) || day === state.typed.day);
    update({ isOffline: false, days: Object.fromEntries(kept) });
  } catch (error) {
    update({ isOffline: hasStatus(error, 0, 502, 503, 504) });
  }
}

/** @param {Slot} slot */
function soldUntil(slot) {
  const minutes = productOf(slot.product)?.entry_closes_minutes_before;
  return minutes === undefined ? Date.parse(slot.ends_at) : Date.parse(slot.starts_at) - minutes * 60_000;
}

/**
 * A product's slots that are still sold, each with its service day.
 * @param {string} product
 * @param {string[]} [days]
 */
export const slotsOf = (product, days = runningDays()) =>
  days.flatMap((day) =>
    (state.days[day] ?? [])
      .filter((slot) => slot.product === product && soldUntil(slot) > now())
      .map((slot) => ({ ...slot, day })),
  );

/** @param {{ status: string }} slot */
export const isOnSale = ({ status }) => status === 'available' || status === 'limited';

/**
 * The slot that the cart has for a product, or else today's first with free places.
 * @param {string} product
 */
export function slotOf(product) {
  const kept = saved.cart.slots[product];
  const slot = kept && slotsOf(product, [kept.day]).find(({ id }) => id === kept.id);
  return slot ?? (kept?.chosen ? undefined : slotsOf(product).find(isOnSale));
}
