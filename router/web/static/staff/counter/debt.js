/**
 * Settles what is open for a sale: a refund that the museum owes, an amount that the visitor owes, or the difference of
 * an exchange. The cashier pays out only after the server has recorded it. Money is taken before, as for a sale,
 * because a card may be declined.
 * @import { Debt, Method, Purchase, Sold } from './types.js'
 * @import { Money } from '../types.js'
 */
import { html } from '../view.js';
import { inCoins, openDrawer, paymentBy } from './drawer.js';
import { bigAmount, decision, handOver, heading, icon, totalLine } from './parts.js';
import { cardForm, cashForm, roundingLine } from './pay-screens.js';
import { balanceOf, pathOf, reload } from './purchase.js';
import { foot, head, printPaper, printSale, roundingRow, row } from './receipt.js';
import { begin, explain, finish, handlers, isFromEarlierSession, now } from './server.js';
import { save, saved, show, state, update, venuePath } from './state.js';
import { amount, filled, money, text } from './words.js';

/** @param {Debt} [debt] */
function showDebt(debt) {
  show('sell');
  save({ debt, refund: undefined });
}

/**
 * What is open for a sale, each with a button that settles it.
 * @param {Purchase} purchase
 * @param {number} balance
 */
export function debtNotes(purchase, balance) {
  const { exchange } = purchase;
  /** @type {Debt[]} */
  const debts = [
    { purchase, due: balance },
    { purchase, due: exchange?.status === 'unpaid' ? exchange.due.amount : 0, isExchange: true },
  ];
  return debts.map(
    (debt) =>
      debt.due !== 0 &&
      html`<div class="debt">
        <h3>${text(titleOf(debt))} <span dir="ltr">${amount(Math.abs(debt.due))}</span></h3>
        <button class="main" onClick=${() => showDebt(debt)}>${text(debt.due < 0 ? 'payOut' : 'takePayment')}</button>
      </div>`,
  );
}

/**
 * Continues a refund of which a part is still owed.
 * @param {Purchase} purchase
 */
export async function settleRefund(purchase) {
  const { refund } = saved;
  const due = await balanceOf(purchase);
  if (saved.refund !== refund) return;
  if (due && due < 0) showDebt({ purchase, due });
  else update({ problem: text(due === undefined ? 'needsUpgrade' : 'nothingOwed') });
}

/** @param {Debt} debt */
const titleOf = ({ due, isExchange }) => (isExchange ? 'exchangeUnpaid' : due < 0 ? 'museumOwes' : 'visitorOwes');

/**
 * @param {Debt} debt
 * @param {Method} method
 */
function record(debt, method) {
  const { purchase, due, isExchange } = debt;
  const [payment, changed] = [paymentBy(method), { debt: { ...debt, method } }];
  if (isExchange) return begin('exchange', `${pathOf(purchase)}/confirm`, { payment }, changed);
  begin(
    'settle',
    `${venuePath}/owed/${purchase.reference}/settle`,
    { ...payment, amount: money(Math.abs(due)) },
    changed,
  );
}

/**
 * @param {number} recorded Negative for a refund.
 * @param {Sold} [sold] The order with its new tickets.
 */
function complete(recorded, sold) {
  const { debt, last } = saved;
  state.typed = {};
  finish({
    debt: debt && { ...debt, recorded, purchase: sold ?? debt.purchase },
    last: last?.id === sold?.id ? undefined : last,
  });
  if (sold) void printSale(sold, {});
}

/**
 * Money that the cashier has taken must go back. A refund can be tried in the other way, unless its amount is outdated.
 * @param {import('../types.js').Problem} problem
 */
function fail(problem) {
  const { debt } = saved;
  const isOutdated = ['nothing_owed', 'invalid_amount', 'order_state'].includes(problem.code);
  state.problem = isOutdated ? text('nothingOwed') : explain(problem);
  if (debt?.method && debt.due > 0) finish({ debt: undefined, owed: { amount: debt.due, method: debt.method } });
  else finish({ debt: debt && !isOutdated ? { ...debt, method: undefined } : undefined });
}

handlers.settle = {
  done: (/** @type {{ kind: string, amount: Money }} */ settled) =>
    complete((settled.kind === 'refund' ? -1 : 1) * settled.amount.amount),
  refused: (problem, pending) =>
    saved.debt && problem.code === 'nothing_owed' && isFromEarlierSession(pending)
      ? complete(saved.debt.due)
      : fail(problem),
};

/**
 * What a counter has recorded since the order was opened. The buyer may have chosen other places meanwhile.
 * @param {Sold} sold
 */
const takenSince = (sold) =>
  (sold.counter_payment?.amount.amount ?? 0) - (saved.debt?.purchase.counter_payment?.amount.amount ?? 0);

handlers.exchange = {
  done: (/** @type {Sold} */ sold) =>
    sold.exchange?.status === 'failed' ? fail({ code: 'order_state', detail: '' }) : complete(takenSince(sold), sold),
  refused: fail,
  async recover() {
    const current = saved.debt && (await reload(saved.debt.purchase));
    return current && takenSince(current) > 0 ? current : undefined;
  },
};

/** @param {Debt} debt */
const printDebt = ({ purchase, method = 'card', recorded = 0 }) =>
  printPaper(
    () => html`
      ${head(now(), [])}
      <h2>${text(recorded < 0 ? 'refund' : 'payment')}</h2>
      <table>
        <tbody>
          ${row(state.venue.currency, recorded, 'sum')} ${method === 'cash' && roundingRow(recorded)}
          ${row(text(method), method === 'cash' ? inCoins(recorded) : recorded)}
        </tbody>
      </table>
      ${foot(purchase, [])}`,
  );

/** @param {Debt} debt */
function waysScreen(debt) {
  const choose = (/** @type {Method} */ way) => {
    if (way === 'cash' && !openDrawer()) update({ problem: text('openDrawerFirst') });
    else if (debt.due < 0) record(debt, way);
    else showDebt({ ...debt, method: way });
  };
  const { method, isSplit } = debt.purchase;
  const paidBy = isSplit ? `${text('card')} + ${text('cash')}` : method && text(method);
  return html`<div class="work">
    ${heading(text(titleOf(debt)))}
    <div class="result">${bigAmount(Math.abs(debt.due))}</div>
    ${debt.due < 0 && paidBy && html`<p class="parts">${text('payment')}: ${paidBy}</p>`}
    ${debt.due < 0 && html`<ul class="steps"><li>${icon('warning')}<span>${text('handOutAfter')}</span></li></ul>`}
    <div class="pay">
      <button onClick=${() => choose('cash')}>${text('cash')}</button>
      <button onClick=${() => choose('card')}>${text('card')}</button>
    </div>
    ${decision(text('back'), showDebt)}
  </div>`;
}

/**
 * @param {Debt} debt
 * @param {Method} method
 */
function takeScreen(debt, method) {
  const back = () => showDebt({ ...debt, method: undefined, tendered: undefined });
  const label = (/** @type {'paid' | 'approved'} */ word) => `${text(word)} ${text('recordIt')}`;
  if (method === 'card')
    return cardForm(
      debt.due,
      decision(text('declined'), back, label('approved'), () => record(debt, method)),
    );
  const onPick = (/** @type {number} */ tendered) => save({ debt: { ...debt, tendered } });
  const onPaid = (/** @type {number} */ tendered) => record({ ...debt, tendered }, method);
  return cashForm(debt.due, { picked: debt.tendered, onPick, onPaid }, decision(text('back'), back, label('paid')));
}

/**
 * Shows what the cashier has taken and what was recorded as one amount: a refund, the change, or a rest to take.
 * @param {Debt} debt
 * @param {Method} method
 * @param {number} recorded
 */
function settledScreen(debt, method, recorded) {
  const taken = debt.tendered ?? Math.max(0, debt.due);
  const print = () => (debt.isExchange ? printSale(debt.purchase, { isCopy: true }) : printDebt(debt));
  return html`<div class="work">
    ${heading(text(recorded < 0 ? 'refunded' : 'settled'))}
    ${handOver(method, taken - (method === 'cash' ? inCoins(recorded) : recorded))}
    ${debt.isExchange && html`<p class="parts">${text('takeTickets')}</p>`}
    <div class="decide">
      <button onClick=${print}>${text(debt.isExchange ? 'printAgain' : 'printRefund')}</button>
      <button class="main" onClick=${() => showDebt()}>${text('done')}</button>
    </div>
  </div>`;
}

/**
 * The current step and its name.
 * @param {Debt} debt
 * @returns {[string, unknown]}
 */
export function debtScreen(debt) {
  const { purchase, method, due, recorded } = debt;
  const value = Math.abs(recorded ?? due);
  const panel = html`<section class="sale" aria-label=${text('thisSale')}>
    <div class="lines">
      <h3>${filled('booking', { reference: purchase.reference })}</h3>
      <ul>${method === 'cash' && roundingLine(value)}</ul>
    </div>
    <div class="checkout">${totalLine(method && text(method), method === 'cash' ? inCoins(value) : value)}</div>
  </section>`;
  if (method && recorded !== undefined) return ['settled', [settledScreen(debt, method, recorded), panel]];
  return method && due > 0 ? [method, [takeScreen(debt, method), panel]] : ['debt', [waysScreen(debt), panel]];
}
