/**
 * Reads bookings and orders alike. The counter sells with a booking, and with an order if a code is involved.
 * @import { Purchase, Sold, TaxDocument } from './types.js'
 */
import { get, refusalOf } from './server.js';
import { state, venuePath } from './state.js';
import { readSlot } from './words.js';

/** @param {Sold} sold */
export const pathOf = ({ id, legs }) => `/v1/${legs ? 'orders' : 'bookings'}/${id}`;

/**
 * All lines and goods, each with the number that cancels it.
 * @param {Omit<Sold, 'id'>} sold
 */
export const itemsOf = ({ lines, legs, goods = [], status }) =>
  [...(lines ?? legs?.flatMap(({ items }) => items ?? []) ?? []), ...goods].map((item, index) => ({
    ...item,
    line: item.line ?? index,
    cancelled: item.cancelled || status === 'cancelled',
  }));

/** @param {Sold} sold */
export const remainingOf = (sold) => itemsOf(sold).filter(({ cancelled }) => !cancelled);

/** @param {Sold} sold */
export function feesOf(sold) {
  const known = itemsOf(sold).flatMap(({ slot = '' }) => readSlot(slot).product?.fees ?? []);
  return (sold.fees ?? [])
    .filter(({ cancelled }) => !cancelled)
    .map((item) => ({ ...item, name: known.find(({ id }) => id === item.fee)?.name ?? item.name }));
}

/**
 * What the visitor pays for, after any refunds. Fees have no numbers, and go back with their tickets.
 * @param {Sold} sold
 */
export const billOf = (sold) => [...remainingOf(sold), ...feesOf(sold)];

/**
 * Whether a product of the sale asks for names or answers.
 * @param {Sold} sold
 */
export const hasQuestions = (sold) =>
  state.products.some(
    ({ id, names, questions }) =>
      (names || questions) && remainingOf(sold).some(({ slot }) => slot?.startsWith(`${id}@`)),
  );

/** @param {{ total: import('../types.js').Money }[]} items */
export const sumOf = (items) => items.reduce((sum, { total }) => sum + total.amount, 0);

/**
 * What the visitor still has to pay for a hold.
 * @param {Sold} sold
 */
export const dueOf = ({ due, total }) => (due ?? total).amount;

/**
 * What counters have kept of a sale in cash, before rounding, and by card. Refunds use up the cash first.
 * @param {Purchase} purchase
 */
export function paidAtCounter(purchase) {
  const { method, cardPart, counter_payment: payment } = purchase;
  const paid = payment ? payment.amount.amount - (payment.returned?.amount ?? 0) : method ? sumOf(billOf(purchase)) : 0;
  const card =
    (payment?.method ?? method) === 'card' ? paid : Math.min(paid, payment?.card_amount?.amount ?? cardPart ?? 0);
  return { cash: paid - card, card };
}

/**
 * What the visitor owes for a sale; negative if the museum owes a refund. Nothing if the cluster keeps no such list.
 * @param {Sold} sold
 */
export async function balanceOf({ reference }) {
  try {
    /** @type {{ data: { kind: string, amount: import('../types.js').Money }[] }} */
    const { data } = await get(`${venuePath}/owed?booking=${reference}`);
    return data.reduce((sum, { kind, amount }) => sum + (kind === 'refund' ? -1 : 1) * amount.amount, 0);
  } catch (error) {
    if (refusalOf(error)?.code !== 'nodes_behind') throw error;
    return undefined;
  }
}

/** @param {Sold} sold */
export const isSold = ({ status }) => ['confirmed', 'redeemed', 'done'].includes(status);

/**
 * @param {Purchase} purchase
 * @returns {Promise<Purchase>}
 */
export const reload = async (purchase) => ({
  .../** @type {Sold} */ (await get(pathOf(purchase))),
  method: purchase.method,
  tendered: purchase.tendered,
  cardPart: purchase.cardPart,
});

/**
 * The invoices and credit notes, oldest first. Only a venue with a seller issues them.
 * @param {Sold} sold
 */
export async function documentsOf(sold) {
  if (!state.venue.seller) return [];
  /** @type {{ documents: TaxDocument[] }} */
  const { documents } = await get(`${pathOf(sold)}/documents`);
  return documents;
}
