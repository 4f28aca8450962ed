/** What the cart needs only at some museums: group prices, stock, fees, carers and kept places. */
import { html } from '../view.js';
import { lineName, priceOf, unitOf } from './cart.js';
import { isForCounter, isLimited, productOf, slotOf } from './catalogue.js';
import { get } from './server.js';
import { saved, state, update, venuePath } from './state.js';
import { filled, venueTime } from './words.js';

/**
 * The path of the prices for the cart's people, if the product has group prices.
 * @param {string} [id]
 */
function groupPath(id = '') {
  const [product, slot] = [productOf(id), slotOf(id)];
  if (!slot || !product?.price_rules?.some((rule) => rule.min_quantity)) return '';
  const units = product.units.flatMap((unit) =>
    quantityOf(id, unit.id) ? `${unit.id}:${quantityOf(id, unit.id)}` : [],
  );
  return units.length > 0 ? `${venuePath}/availability?from=${slot.day}&product=${id}&units=${units}` : '';
}

/** The path of the goods on the day of the cart's first visit, if some have a stock or dates. */
function goodsPath() {
  const [day = 'today'] = saved.cart.lines.flatMap(({ product = '' }) => slotOf(product)?.day ?? []).sort();
  return state.goods.some(isLimited) ? `${venuePath}/goods?day=${day}` : '';
}

/** @type {string[]} The quotes that are loaded or under way. */
let requested = [];

/** Loads the quotes that the cart needs. A failure is harmless, because the hold has the binding price. */
export function loadQuotes(again = false) {
  const before = again ? [] : requested;
  requested = [goodsPath(), ...state.products.map(({ id }) => groupPath(id))].filter(Boolean);
  for (const path of requested.filter((path) => !before.includes(path))) {
    const keep = (/** @type {any} */ quote) =>
      update({ quotes: Object.fromEntries(requested.map((one) => [one, one === path ? quote : state.quotes[one]])) });
    get(path).then(keep, () => {});
  }
}

/** The goods, with their stock once that is loaded. */
export const goodsOfDay = () => state.quotes[goodsPath()]?.goods ?? state.goods;

/**
 * The price of a unit in the cart's slot, for the cart's people, once that is loaded.
 * @param {{ product?: string, unit?: string }} line
 */
export function groupPrice({ product = '', unit }) {
  const slot = slotOf(product);
  const quoted = state.quotes[groupPath(product)]?.slots?.find(({ id }) => id === slot?.id);
  return quoted?.prices?.find((price) => price.unit === unit);
}

/** @type {(product: string | undefined, unit: string | undefined) => number} The cart's tickets of a unit. */
const quantityOf = (product, unit) =>
  saved.cart.lines.reduce((sum, line) => sum + (line.product === product && line.unit === unit ? line.quantity : 0), 0);

/** The fees that the hold will have. A fee for the order counts once, also if several products have it. */
export function cartFees() {
  /** @type {Map<string, { name: string, total: number }>} */
  const fees = new Map();
  for (const line of saved.cart.lines) {
    for (const fee of productOf(line.product)?.fees ?? []) {
      if (!isForCounter(fee) || (priceOf(line) === 0 && !fee.also_free)) continue;
      const [key, { amount }] = [`${fee.per} ${fee.id}`, fee.amount];
      const before = fees.get(key)?.total ?? 0;
      fees.set(key, {
        name: fee.name,
        total: fee.per === 'order' ? Math.max(before, amount) : before + amount * line.quantity,
      });
    }
  }
  return [...fees.values()];
}

/** Says so if the cart has more carers or teachers than its other tickets allow. */
export function tooManyCompanions() {
  for (const line of saved.cart.lines) {
    const ratios = Object.entries(unitOf(line)?.max_per ?? {});
    // Ratios such as a third are not exact.
    const n = Math.floor(ratios.reduce((sum, [unit, ratio]) => sum + ratio * quantityOf(line.product, unit), 1e-9));
    if (ratios.length > 0 && quantityOf(line.product, line.unit) > n)
      return filled('tooManyCompanions', { name: lineName(line), n });
  }
  return undefined;
}

/** Explains why the counter has more places than visitors see online. */
export function placesNote() {
  const [n, release] = [productOf(state.tab)?.keep?.counter, slotOf(state.tab)?.on_sale_at];
  return (
    (n || release) &&
    html`<p class="faint">${n && filled('keptPlaces', { n })} ${release && filled('unreleased', { time: venueTime(release, 'both') })}</p>`
  );
}
