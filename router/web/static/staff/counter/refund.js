/**
 * Undo of the last sale, and the refund of any lines of a booking or an order. The cashier pays out only after the
 * server has cancelled the lines, and the amount stays on the screen until the cashier has.
 * @import { Item, Purchase, Refund, Sold } from './types.js'
 */
import { html } from '../view.js';
import { refreshSlots } from './catalogue.js';
import { inCoins, openDrawer, paymentBy } from './drawer.js';
import { bigAmount, decision, handOver, heading, icon, itemLists, termsOf, totalLine } from './parts.js';
import {
  balanceOf,
  documentsOf,
  feesOf,
  itemsOf,
  paidAtCounter,
  pathOf,
  reload,
  remainingOf,
  sumOf,
} from './purchase.js';
import { bill, foot, head, printPaper, roundingRow, row } from './receipt.js';
import { begin, explain, finish, handlers, isFromEarlierSession, now, showFailure, using } from './server.js';
import { save, saved, show, state, update } from './state.js';
import { amount, filled, money, text, venueTime } from './words.js';

/** @param {{ purchase: Purchase, lines?: number[], isUndo?: boolean }} refund Without `lines`, all that remain. */
export function startRefund({ purchase, lines = remainingOf(purchase).map(({ line }) => line), isUndo }) {
  if (lines.length === 0) return update({ problem: text('alreadyRefunded') });
  state.problem = undefined;
  save({ refund: { purchase, lines, isUndo } });
}

/** @param {Sold} sold */
const bookingFees = (sold) => feesOf(sold).filter(({ fee }) => !fee?.startsWith('terms:'));

/**
 * Only the server knows which fees belong to a part of the tickets, so those are added after the refund.
 * @param {Refund} refund
 * @returns {Item[]}
 */
function refundedItems({ purchase, lines, items }) {
  const isWhole = itemsOf(purchase).every(({ slot, line }) => !slot || lines.includes(line));
  return (
    items ?? [
      ...itemsOf(purchase).filter(({ line }) => lines.includes(line)),
      ...(isWhole ? bookingFees(purchase) : []),
    ]
  );
}

/**
 * The lines and fees that a refund has returned. A manager may have refunded a part of a line since it was read.
 * @param {Refund} refund
 * @param {Sold} after
 */
function returnedItems({ purchase, lines }, after) {
  const keyOf = (/** @type {Item} */ { fee, venue, total, quantity }) => [fee, venue, total.amount / quantity].join();
  const left = feesOf(after);
  const fees = feesOf(purchase).flatMap((fee) => {
    const index = left.findIndex((other) => keyOf(other) === keyOf(fee));
    if (index < 0) return fee;
    const [kept] = left.splice(index, 1);
    const [total, tax] = [fee.total.amount - kept.total.amount, fee.tax.amount - kept.tax.amount].map(money);
    return total.amount === 0 ? [] : { ...fee, quantity: fee.quantity - kept.quantity, total, tax };
  });
  return [...itemsOf(after.legs ? purchase : after).filter(({ line }) => lines.includes(line)), ...fees];
}

/** @param {Purchase} purchase */
const isSplit = ({ cardPart, counter_payment: payment }) => Boolean(cardPart || payment?.card_amount);

/**
 * A request with `payment` refunds everything in that way. Without it, the cash leaves the drawer that took it, and the
 * rest goes back to the card.
 * @param {Refund} refund
 */
async function sendRefund(refund) {
  const { lines } = refund;
  const hasFees = bookingFees(refund.purchase).length > 0;
  // The returned fees are the difference to this state, so it must be recent.
  const purchase = hasFees ? await reload(refund.purchase) : refund.purchase;
  const method = hasFees || sumOf(refundedItems(refund)) > 0 ? purchase.method : undefined;
  if (method === 'cash' && !openDrawer()) return update({ problem: text('openDrawerFirst') });
  const mayStayOwed = !purchase.method || isSplit(purchase);
  const balance = mayStayOwed && !purchase.legs ? await balanceOf(purchase) : undefined;
  if (saved.refund !== refund) return;
  const payment = method && balance === undefined && !isSplit(purchase) ? paymentBy(method) : undefined;
  // The lines are always named: if another counter has refunded one meanwhile, the request is refused.
  begin('refund', `${pathOf(purchase)}/cancel`, { lines, payment }, { refund: { ...refund, purchase, balance } });
}

/**
 * How much goes back in each way, before cash is rounded. An order divides its refunds itself.
 * @param {Refund} refund
 * @param {Sold} after
 */
async function returnedBy(refund, after) {
  const { purchase: before, balance } = refund;
  const growth = (/** @type {(sold: Sold) => ({ amount: number } | undefined)[] | undefined} */ amounts) =>
    [after, before]
      .map((sold) => (amounts(sold) ?? []).reduce((sum, money) => sum + (money?.amount ?? 0), 0))
      .reduce((a, b) => a - b);
  // What no counter has paid now is owed, as far as it does not offset an unpaid amount.
  const left = balance === undefined ? 0 : ((await balanceOf(after)) ?? 0);
  const notPaid = balance === undefined ? growth((sold) => [sold.counter_payment?.owed]) : balance - left;
  const owed = balance === undefined ? notPaid : Math.max(0, Math.min(notPaid, -left));
  const all = after.legs ? growth((sold) => [sold.counter_payment?.returned]) : sumOf(refundedItems(refund));
  const inCash = Math.min(all, paidAtCounter(before).cash);
  const handed = before.method ? all - Math.max(0, notPaid) : 0;
  // An order owes only cash, because a terminal refuses nothing. A booking refunds by card only after all its cash.
  const cash = after.legs ? Math.max(0, inCash - notPaid) : Math.min(inCash, handed);
  return {
    cash,
    card: Math.max(0, handed - cash),
    owed,
    giftCard: growth((sold) => sold.gift_cards?.map(({ returned }) => returned)),
    online: growth((sold) => sold.refunds?.map((entry) => entry.amount)),
  };
}

/** @param {Sold} after */
async function complete(after) {
  const { last } = saved;
  const refund = saved.refund && { ...saved.refund, items: returnedItems(saved.refund, after) };
  finish({
    refund: refund && { ...refund, returned: await returnedBy(refund, after) },
    last: last?.id === after.id ? undefined : last,
  });
  void refreshSlots();
}

handlers.refund = {
  done: complete,
  async refused(problem, pending) {
    const { refund } = saved;
    if (refund && isFromEarlierSession(pending)) {
      const current = await reload(refund.purchase);
      if (!remainingOf(current).some(({ line }) => refund.lines.includes(line))) return complete(current);
    }
    // The other reason for this code is a drawer that is short of cash.
    const breaksRule = problem.code === 'quantity_out_of_range' && !/drawer/.test(problem.detail);
    state.problem =
      problem.code === 'slot_in_past' ? text('tooLate') : breaksRule ? text('restNotAllowed') : explain(problem);
    finish();
  },
};

/** @param {Refund} refund */
const panel = (refund) =>
  html`<section class="sale" aria-label=${text('refund')}>
    <div class="lines" tabindex="0">${itemLists(refundedItems(refund))}</div>
    <div class="checkout">${totalLine(text('refund'), sumOf(refundedItems(refund)))}</div>
  </section>`;

/** @param {Refund} refund */
function questionScreen(refund) {
  const { purchase, isUndo } = refund;
  const items = refundedItems(refund);
  const soldAt = Date.parse(purchase.confirmed_at ?? purchase.created_at);
  const hasTickets = items.some(({ slot }) => slot);
  const hasPasses = purchase.tickets?.some(({ pass }) => pass && items.some(({ good }) => good === pass.good));
  const hasMoreFees = hasTickets && bookingFees(purchase).length > 0 && !items.some(({ fee }) => fee);
  const starts = items.flatMap(({ slot }) => (slot ? Date.parse(slot.split('@')[1]) : []));
  const until = Math.max(soldAt + state.venue.void_minutes * 60_000, Math.min(...starts));
  const keep = () => {
    state.problem = undefined;
    save({ refund: undefined });
  };
  const title = isUndo
    ? filled('undoQuestion', { time: venueTime(soldAt) })
    : filled('refundQuestion', { reference: purchase.reference });
  const label = html`<span>${filled('refundAmount', { amount: amount(sumOf(items)) })}</span>`;
  return html`
    <div class="work">
      ${heading(title)}
      <div class="result">${bigAmount(sumOf(items))}</div>
      <ul class="steps">
        ${!isUndo && termsOf(purchase, items, ['refund']).map((terms) => html`<li>${icon('warning')}<span><b>${terms}</b> ${text('staffNotBound')}</span></li>`)}
        ${hasMoreFees && html`<li>${icon('diamond')}<span>${text('feesGoBack')}</span></li>`}
        <li>${icon('tick')}<span>${text('payOutAfter')}</span></li>
        ${isSplit(purchase) && html`<li>${icon('warning')}<span>${text('sameDrawer')}</span></li>`}
        ${(hasTickets || hasPasses) && html`<li>${icon('stop')}<span>${text('takeTickets')}</span></li>`}
        ${hasTickets && html`<li>${icon('diamond')}<span>${filled('possibleUntil', { time: venueTime(until, 'both') })}</span></li>`}
      </ul>
      ${decision(text('keepSale'), keep, label, () => sendRefund(refund).catch(showFailure))}
    </div>
    ${panel(refund)}`;
}

/** @param {Refund} refund */
const printRefund = (refund) =>
  printPaper(async () => {
    const { purchase, returned } = refund;
    const items = refundedItems(refund);
    const notes = (await documentsOf(purchase)).filter(({ kind }) => kind === 'credit_note');
    const documents = sumOf(items) > 0 ? notes.slice(-1) : [];
    const cash = returned?.cash ?? 0;
    const ways = /** @type {const} */ (['card', 'giftCard', 'online', 'owed']);
    return html`
      ${head(now(), documents)}
      <h2>${text('refund')}</h2>
      <table>
        <tbody>
          ${bill(items, documents, -1)} ${roundingRow(-cash)} ${cash > 0 && row(text('cash'), -inCoins(cash))}
          ${ways.map((way) => (returned?.[way] ? row(text(way), -returned[way]) : undefined))}
        </tbody>
      </table>
      ${foot(purchase, documents)}`;
  });

/** The ways in which the cashier hands out nothing. */
const OTHER_WAYS = /** @type {const} */ ([
  ['giftCard', 'backToGiftCard'],
  ['online', 'backOnline'],
  ['owed', 'stillOwed'],
]);

/** @param {Refund} refund */
export function refundScreen(refund) {
  const { purchase, returned } = refund;
  if (!returned) return questionScreen(refund);
  const ways = OTHER_WAYS.filter(([way]) => returned[way] > 0);
  const leave = () => {
    show('sell');
    save({ refund: undefined });
  };
  const settle = () => using('debt', ({ settleRefund }) => settleRefund(purchase));
  return html`
    <div class="work">
      ${heading(text('refunded'))} ${handOver('cash', returned.cash)} ${handOver('card', returned.card)}
      ${ways.map(([way, label]) => html`<div class="result"><h3>${text(label)}</h3>${bigAmount(returned[way])}</div>`)}
      ${!Object.values(returned).some(Boolean) && html`<p class="parts">${text('nothingToGive')}</p>`}
      <div class="decide">
        <button onClick=${() => printRefund(refund)}>${text('printRefund')}</button>
        ${returned.owed > 0 && html`<button class="main" onClick=${settle}>${text('payOutRest')}</button>`}
        <button class=${returned.owed > 0 ? '' : 'main'} onClick=${leave}>${text('done')}</button>
      </div>
    </div>
    ${panel(refund)}`;
}
