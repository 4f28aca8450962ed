/**
 * The steps of a sale: hold, names, codes, confirm, print. The places are held before the cashier takes money.
 * @import { Method, Purchase, Sold } from './types.js'
 * @import { Problem } from '../types.js'
 */
import { ApiError, hasStatus } from '../api.js';
import { cartRequest, cartTotal } from './cart.js';
import { firstTab, loadCatalogue, refreshSlots } from './catalogue.js';
import { inCoins, loadDrawers, openDrawer, paymentBy } from './drawer.js';
import { balanceOf, dueOf, hasQuestions, isSold, paidAtCounter, pathOf, reload } from './purchase.js';
import { printSale } from './receipt.js';
import {
  begin,
  explain,
  finish,
  finishRefused,
  handlers,
  modules,
  now,
  release,
  send,
  showFailure,
  using,
} from './server.js';
import { emptyCart, save, saved, show, state, update, venueId } from './state.js';
import { money, text } from './words.js';

export const canSell = () => !state.isOffline && !state.isSignedOut;

/** @param {number} maxTotal */
const holdBody = (maxTotal) => ({ venue: venueId, channel: 'counter', ...cartRequest(), max_total: money(maxTotal) });

/**
 * Cash, Card, or with `code` an order that takes codes.
 * @param {Method | 'code'} way
 */
export function startPayment(way) {
  const { sale, cart, pending } = saved;
  if (pending || !canSell() || cart.lines.length === 0) return;
  const due = sale ? dueOf(sale) : cartTotal();
  if (way === 'cash' && due > 0 && !openDrawer()) {
    const problem = text('openDrawerFirst');
    return sale ? update({ problem }) : void using('drawer-screen', () => show('drawer', { problem }));
  }
  show('sell');
  if (sale)
    return due === 0 ? confirmSale() : void save({ sale: { ...sale, method: way === 'code' ? undefined : way } });
  if (!cartRequest()) return update({ problem: text('chooseTime') });
  const problem = modules.rules?.tooManyCompanions();
  if (problem) return update({ problem });
  begin(`hold ${way}`, way === 'code' ? '/v1/orders' : '/v1/bookings', holdBody(due), { owed: undefined });
}

/**
 * @param {Purchase} sale
 * @returns {Parameters<typeof begin>}
 */
function confirmation(sale) {
  const method = dueOf(sale) > 0 ? sale.method : undefined;
  const payment = method && { ...paymentBy(method), card_amount: sale.cardPart };
  return ['confirm', `${pathOf(sale)}/confirm`, { payment }, { sale: { ...sale, method, isPaid: true } }];
}

/**
 * The cashier has the money.
 * @param {number} [tendered]
 */
export function confirmSale(tendered) {
  if (saved.sale) begin(...confirmation({ ...saved.sale, tendered }));
}

/** Loads the forms of the sale, if it waits for names and answers. */
export function askForAnswers() {
  const { sale } = saved;
  if (sale?.answers === 'asking') void using('answers-screen', ({ loadAnswers }) => loadAnswers(sale));
}

/**
 * Continues after the names and answers, unless the cashier has left that screen meanwhile.
 * @param {Purchase} sale
 * @param {boolean} isStored
 */
export function leaveAnswers(sale, isStored) {
  if (saved.sale !== sale) return;
  continueWith({ answers: isStored ? 'stored' : undefined });
  if (sale.method && dueOf(sale) === 0) confirmSale();
}

/** Whether the cluster is known to take a payment in two parts. */
let canSplit = false;

/**
 * Asks for the part that is paid by card. An older cluster would refuse only after the card was charged, so a route
 * of the same version is asked first. It checks the version before it reads the ledger, which may give 503.
 * @param {Purchase} sale
 */
export async function startSplit(sale) {
  try {
    canSplit ||= (await balanceOf(sale)) !== undefined;
  } catch (error) {
    if (!hasStatus(error, 503)) return showFailure(error);
    canSplit = true;
  }
  if (saved.sale !== sale) return;
  if (canSplit) continueWith({ isSplitting: true, tendered: undefined });
  else update({ problem: text('needsUpgrade') });
}

/**
 * Goes to another step of the payment.
 * @param {Partial<NonNullable<typeof saved.sale>>} changed
 * @param {typeof saved.owed} [owed]
 */
export function continueWith(changed, owed) {
  show('sell');
  if (saved.sale) save({ sale: { ...saved.sale, ...changed }, owed });
}

/** Back, or the card was declined. The cart stays. An order returns to its codes first. */
export function stepBack() {
  const { sale, pending } = saved;
  if (!sale || pending) return;
  if (sale.isSplitting || sale.cardPart) {
    // On the screen for the cash, the card was charged already.
    const owed =
      !sale.isSplitting && sale.cardPart ? { amount: sale.cardPart, method: /** @type {const} */ ('card') } : undefined;
    return continueWith({ isSplitting: false, cardPart: undefined, tendered: undefined }, owed);
  }
  show('sell');
  if (sale.legs && sale.method) return void save({ sale: { ...sale, method: undefined } });
  save({ sale: undefined });
  void release(pathOf(sale)).then(refreshSlots);
}

/**
 * @param {'promo-code' | 'gift-cards'} kind
 * @param {string} code
 */
export function applyCode(kind, code) {
  if (saved.sale && code.trim()) begin('code', `${pathOf(saved.sale)}/${kind}`, { code: code.trim() });
}

/** @param {string} path Such as `promo-code` or `gift-cards/4TFD`. */
export function removeCode(path) {
  if (saved.sale) begin('remove code', `${pathOf(saved.sale)}/${path}`);
}

/**
 * What the cashier has taken for a sale.
 * @param {typeof saved.sale} sale
 */
const takenFor = (sale) =>
  sale?.isPaid && sale.method
    ? { amount: dueOf(sale) - (sale.cardPart ?? 0), method: sale.method, cardPart: sale.cardPart }
    : undefined;

/**
 * Ends a sale that did not happen. Money that the cashier has taken must go back.
 * @param {Problem} problem
 */
function fail(problem) {
  const { sale } = saved;
  state.problem = explain(problem);
  finish({ sale: undefined, owed: takenFor(sale) });
  // The refusal may come from a change of the catalogue or the drawer.
  void Promise.allSettled([sale && release(pathOf(sale)), loadCatalogue(), loadDrawers()]).then(refreshSlots);
}

for (const method of /** @type {const} */ (['cash', 'card', 'code'])) {
  handlers[`hold ${method}`] = {
    done(/** @type {Sold} */ held) {
      if (hasQuestions(held)) {
        finish({ sale: { ...held, method: method === 'code' ? undefined : method, answers: 'asking' } });
        askForAnswers();
      } else if (method === 'code') finish({ sale: held });
      else if (dueOf(held) === 0) send(...confirmation(held));
      else finish({ sale: { ...held, method } });
    },
    refused: fail,
  };
}

handlers.code = {
  done(/** @type {Sold} */ order) {
    state.typed = {};
    finish({ sale: order });
  },
  async refused(problem) {
    if (!saved.sale || ['hold_expired', 'order_state'].includes(problem.code)) return fail(problem);
    // The earlier promo code may be gone although the new one was refused.
    save({ sale: await reload(saved.sale) });
    finishRefused(problem);
  },
};

handlers['remove code'] = { ...handlers.code, method: 'DELETE' };

/** @param {Sold} sold */
function complete(sold) {
  const { sale } = saved;
  const { method, cardPart = 0 } = sale ?? {};
  // A blocked gift card was taken off and that refusal was lost, so the retry has recorded more than the cashier took.
  const isShort = sale && method && (sold.counter_payment?.amount.amount ?? 0) > dueOf(sale);
  const last = { ...sold, method, cardPart, tendered: isShort ? undefined : sale?.tendered, at: now() };
  const recorded = method === 'cash' ? inCoins : Number;
  const owed = isShort
    ? { method, amount: recorded(dueOf(sale) - cardPart) - recorded(paidAtCounter(last)[method]) }
    : undefined;
  if (owed) state.problem = text('cardTakenOff');
  Object.assign(state, { typed: {}, answers: undefined, tab: firstTab() });
  finish({ sale: undefined, cart: emptyCart(), last, owed });
  printLast();
  void refreshSlots();
}

/** Prints the last sale, unless that has happened. */
export function printLast() {
  const { last } = saved;
  if (!last || last.isPrinted) return;
  void printSale(last, { onPrint: () => saved.last === last && save({ last: { ...last, isPrinted: true } }) });
}

/**
 * Whether a confirmation has succeeded. Throws, so that it is sent again, while an order has not decided.
 * @param {Sold} sold
 */
function hasSucceeded(sold) {
  if (['pinning', 'capturing', 'committed'].includes(sold.status)) throw new ApiError(202);
  return isSold(sold);
}

handlers.confirm = {
  done: (/** @type {Sold} */ sold) =>
    hasSucceeded(sold) ? complete(sold) : fail({ code: 'hold_expired', detail: '' }),
  async refused(problem) {
    const { sale } = saved;
    if (!sale) return fail(problem);
    // After a new sign-in the key is unknown, and the first attempt may have succeeded.
    if (problem.code === 'already_confirmed' || problem.code === 'order_state') {
      const current = await reload(sale);
      if (hasSucceeded(current)) return complete(current);
    }
    // A blocked gift card was taken off. The places stay held, and the payment begins again with the new amount.
    if (sale.legs && ['voucher_not_valid', 'payment_required'].includes(problem.code)) {
      const current = await reload(sale);
      state.problem = text('cardTakenOff');
      return finish({
        sale: { ...current, method: undefined, tendered: undefined, cardPart: undefined },
        owed: takenFor(sale),
      });
    }
    // The visitor has paid, so the same places are held again if they are still free.
    if (problem.code !== 'hold_expired' || sale.legs || !cartRequest()) return fail(problem);
    send('hold again', '/v1/bookings', holdBody(dueOf(sale)));
  },
};

handlers['hold again'] = {
  async done(/** @type {Sold} */ held) {
    const { sale } = saved;
    if (sale && dueOf(held) === dueOf(sale)) {
      if (sale.answers && !(await modules['answers-screen'].storeAnswers(held).catch(() => false)))
        state.problem = text('answersLost');
      return send(...confirmation({ ...sale, ...held }));
    }
    void release(pathOf(held));
    return fail({ code: 'price_changed', detail: '' });
  },
  refused: fail,
};
