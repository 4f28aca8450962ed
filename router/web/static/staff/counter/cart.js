/**
 * What the visitor wants, before anything is held.
 * @import { CartLine, Slot } from './types.js'
 */
import { productOf, slotOf } from './catalogue.js';
import { modules } from './server.js';
import { save, saved, state } from './state.js';
import { money, unitName, withPersons } from './words.js';

/** Guards against a slip of the finger. The server knows the real limits. */
export const MAX_QUANTITY = 999;

/** @param {CartLine} line */
export const unitOf = ({ product, unit }) => productOf(product)?.units.find(({ id }) => id === unit);

/** @param {CartLine} line */
export const goodOf = ({ good }) => state.goods.find(({ id }) => id === good);

/** @param {CartLine} line */
export function lineName(line) {
  const unit = unitOf(line);
  return unit ? withPersons(unitName(unit), line.pax) : (goodOf(line)?.name ?? line.unit ?? line.good ?? '');
}

/**
 * The price of one, in the line's slot.
 * @param {Omit<CartLine, 'quantity'>} line
 */
export function priceOf(line) {
  const inSlot = slotOf(line.product ?? '')?.prices?.find(({ unit }) => unit === line.unit);
  const one = { ...line, quantity: 1 };
  return line.amount ?? (modules.rules?.groupPrice(line) ?? inSlot ?? unitOf(one) ?? goodOf(one))?.price?.amount ?? 0;
}

export const cartFees = () => modules.rules?.cartFees() ?? [];

export const cartTotal = () =>
  saved.cart.lines.reduce((sum, line) => sum + priceOf(line) * line.quantity, 0) +
  cartFees().reduce((sum, { total }) => sum + total, 0);

/** One for each person and each pass. */
export const cartTickets = () =>
  saved.cart.lines.reduce((sum, line) => sum + (goodOf(line)?.kind === 'pass' ? line.quantity : 0), cartPeople());

export const cartPeople = () =>
  saved.cart.lines.reduce((sum, line) => sum + (line.pax ?? unitOf(line)?.pax ?? 0) * line.quantity, 0);

/** @param {CartLine} line */
export const keyOf = ({ product, unit, claim, good, amount, pax }) =>
  [product, unit, claim, good, amount, pax].join('/');

/**
 * Adds, changes or, with 0, removes a line.
 * @param {CartLine} line
 * @param {number} wanted
 */
export function setQuantity(line, wanted) {
  const limit = line.claim ? 1 : ((unitOf(line) ?? goodOf(line))?.max_quantity ?? MAX_QUANTITY);
  const lines = [...saved.cart.lines];
  const index = lines.findIndex((other) => keyOf(other) === keyOf(line));
  lines[index < 0 ? lines.length : index] = { ...line, quantity: Math.min(wanted, limit) };
  const slots = { ...saved.cart.slots };
  if (line.product && !slots[line.product]?.chosen) {
    // The slot is kept from now on, so that the visitor does not get a later one unnoticed if it fills up.
    const slot = slotOf(line.product);
    const hasPeople = lines.some(({ product, quantity }) => product === line.product && quantity > 0);
    slots[line.product] = hasPeople && slot ? { id: slot.id, day: slot.day } : undefined;
  }
  state.problem = undefined;
  save({ cart: { lines: lines.filter(({ quantity }) => quantity > 0), slots } });
}

/** @param {CartLine} line */
export function add(line) {
  const before = saved.cart.lines.find((other) => keyOf(other) === keyOf(line));
  setQuantity(line, (before?.quantity ?? 0) + 1);
}

/** @param {Slot & { day: string }} slot */
export function chooseSlot({ product, id, day }) {
  state.problem = undefined;
  save({ cart: { ...saved.cart, slots: { ...saved.cart.slots, [product]: { id, day, chosen: true } } } });
}

/** The cart as the body of a hold or an order; nothing if a product has no slot. */
export function cartRequest() {
  const all = saved.cart.lines.map((line) => ({
    ...line,
    amount: line.amount === undefined ? undefined : money(line.amount),
  }));
  const lines = all.flatMap(({ product, unit, quantity, claim, pax, amount }) =>
    product ? { slot: slotOf(product)?.id, unit, quantity, claim, pax, amount } : [],
  );
  const goods = all.flatMap(({ good, quantity, amount }) => (good ? { good, quantity, amount } : []));
  if (lines.some(({ slot }) => !slot)) return undefined;
  return { ...(lines.length > 0 && { lines }), ...(goods.length > 0 && { goods }) };
}
