/**
 * The screens of a sale whose places are held: cash, card, a part by card, and codes.
 * @import { Purchase, Sale, Saved } from './types.js'
 */
import { parseAmount } from '../office/money.js';
import { formatNumber } from '../texts.js';
import { html } from '../view.js';
import { cartTickets } from './cart.js';
import { likelyTenders, piecesFor } from './cash.js';
import { inCoins } from './drawer.js';
import * as parts from './parts.js';
import { billOf, dueOf } from './purchase.js';
import { applyCode, confirmSale, continueWith, removeCode, startSplit, stepBack } from './sale.js';
import { payButtons } from './sell-screen.js';
import { save, state, update } from './state.js';
import { amount, filled, text, venueTime } from './words.js';

const { amountHint, bigAmount, decision, field, handOver, heading, pieceName, submitting, sumLine } = parts;

/**
 * The line for the difference between an amount and the cash that pays it, if there is one.
 * @param {number} cash
 */
export const roundingLine = (cash) => inCoins(cash) !== cash && sumLine(text('rounding'), inCoins(cash) - cash);

/** @param {Sale} sale */
function heldPanel(sale) {
  const isCash = sale.method === 'cash' && !sale.isSplitting;
  const byCard = (isCash && sale.cardPart) || 0;
  const rest = dueOf(sale) - byCard;
  const label = sale.isSplitting ? 'toPay' : (sale.method ?? 'toPay');
  return html`<section class="sale" aria-label=${text('thisSale')}>
    <div class="lines" tabindex="0">
      ${parts.itemLists(billOf(sale))}
      ${parts.termsOf(sale, billOf(sale)).map((terms) => html`<p class="faint">${terms}</p>`)}
      ${sale.discount && html`<p>${parts.discountNote(sale)}</p>`}
      <ul>
        ${sale.gift_cards?.map((card) => sumLine(filled('giftCardEnding', { last4: card.last4 }), -card.amount.amount))}
        ${byCard > 0 && sumLine(text('card'), -byCard)} ${isCash && roundingLine(rest)}
      </ul>
    </div>
    <div class="checkout">
      <div role="status">${parts.totalLine(text(label), isCash ? inCoins(rest) : rest)}</div>
      ${!sale.method && payButtons(rest)}
      ${isCash && !byCard && html`<button onClick=${() => startSplit(sale)}>${text('partByCard')}</button>`}
    </div>
  </section>`;
}

/** @param {'paid' | 'approved'} word */
const confirmLabel = (word) =>
  html`<span>${text(word)} ${cartTickets() > 0 ? filled('printTickets', { n: cartTickets() }) : text('printReceipt')}</span>`;

/** @param {Purchase} sale */
const heldUntil = ({ expires_at: end }) =>
  end && html`<p class="faint">${filled('heldUntil', { time: venueTime(end) })}</p>`;

/**
 * Asks what the visitor has handed over, and shows the change.
 * @param {number} exact What is due before rounding.
 * @param {{ picked?: number, onPick(tendered: number): unknown, onPaid(tendered: number): unknown }} step
 * @param {unknown} buttons They submit the form.
 */
export function cashForm(exact, { picked, onPick, onPaid }, buttons) {
  const { currency } = state.venue;
  const due = inCoins(exact);
  const typed = state.typed.tendered?.trim();
  const tendered = typed ? parseAmount(typed, currency) : (picked ?? due);
  const change = (tendered ?? due) - due;
  const pick = (/** @type {number} */ value) => {
    update({ typed: {}, problem: undefined });
    onPick(value);
  };
  const submit = () => {
    if (tendered === undefined) update({ problem: amountHint() });
    else if (change < 0) update({ problem: filled('atLeast', { amount: amount(due) }) });
    else onPaid(tendered);
  };
  const pieces = piecesFor(Math.max(change, 0), currency).map(
    ([piece, count]) => (count > 1 ? `${formatNumber(count)} × ` : '') + pieceName(piece),
  );
  return html`
    <form class="work" onSubmit=${submitting(submit)}>
      ${heading(text('howMuch'))}
      <div class="notes">
        ${[due, ...likelyTenders(due, currency)].map(
          (value) =>
            html`<button type="button" aria-pressed=${String(!typed && value === tendered)} onClick=${() => pick(value)}>
              <span>${value === due ? filled('exact', { amount: amount(value) }) : amount(value)}</span>
            </button>`,
        )}
        ${field('tendered', text('otherAmount'), { inputmode: 'decimal' })}
      </div>
      <div class=${change < 0 ? 'result warn' : 'result'} role="status">
        <h3>${text(change < 0 ? 'stillToPay' : 'giveBack')}</h3>
        ${bigAmount(Math.abs(change))}
        <p class="parts">${pieces.join(' + ')}</p>
      </div>
      ${buttons}
    </form>`;
}

/**
 * @param {number} due
 * @param {unknown} buttons
 * @param {unknown} [note]
 */
export const cardForm = (due, buttons, note) =>
  html`<div class="work">
    ${heading(text('typeIntoTerminal'))}
    <div class="result">${bigAmount(due)} ${note}</div>
    <h3 class="ask">${text('terminalSays')}</h3>
    ${buttons}
  </div>`;

/** @param {Sale} sale */
export function cashScreen(sale) {
  const { cardPart = 0, tendered: picked } = sale;
  const onPick = (/** @type {number} */ tendered) => save({ sale: { ...sale, tendered } });
  const buttons = decision(text(cardPart ? 'undoCardPart' : 'back'), stepBack, confirmLabel('paid'));
  return [cashForm(dueOf(sale) - cardPart, { picked, onPick, onPaid: confirmSale }, buttons), heldPanel(sale)];
}

/**
 * The card pays everything, or its part before the cash pays the rest.
 * @param {Sale} sale
 */
export function cardScreen(sale) {
  const buttons = sale.cardPart
    ? decision(text('declined'), stepBack, `${text('approved')} ${text('restInCash')}`, () =>
        continueWith({ isSplitting: false }),
      )
    : decision(text('declined'), stepBack, confirmLabel('approved'), confirmSale);
  return [cardForm(sale.cardPart ?? dueOf(sale), buttons, heldUntil(sale)), heldPanel(sale)];
}

/** @param {Sale} sale */
export function splitScreen(sale) {
  const { currency } = state.venue;
  const due = dueOf(sale);
  const cardPart = parseAmount(state.typed.cardPart ?? '', currency);
  const submit = () => {
    if (!cardPart) update({ problem: amountHint() });
    else if (cardPart >= due) update({ problem: filled('atMost', { amount: amount(due - 1) }) });
    else continueWith({ cardPart });
  };
  return html`
    <form class="work" onSubmit=${submitting(submit)}>
      ${heading(text('partByCard'))}
      <div class="row">${field('cardPart', `${text('card')}, ${currency}`, { inputmode: 'decimal', required: true })}</div>
      <div class="result" role="status"><h3>${text('cash')}</h3>${bigAmount(inCoins(Math.max(0, due - (cardPart ?? 0))))}</div>
      ${decision(text('back'), stepBack, text('toTerminal'))}
    </form>
    ${heldPanel(sale)}`;
}

/** @param {Purchase} sale */
export function codesScreen(sale) {
  /**
   * @param {Parameters<typeof applyCode>[0]} kind
   * @param {'promoCode' | 'giftCard'} label
   * @param {'applyCode' | 'replaceCode' | 'payWithCard'} action
   */
  const form = (kind, label, action) =>
    html`<form key=${kind} class="row" onSubmit=${submitting(() => applyCode(kind, state.typed[kind] ?? ''))}>
      ${field(kind, text(label), { required: true })}<button>${text(action)}</button>
    </form>`;
  /** @type {(path: string, code: string) => unknown} */
  const remove = (path, code) =>
    html`<button key=${path} onClick=${() => removeCode(path)}><span>${filled('takeOff', { code })}</span></button>`;
  return html`
    <div class="work">
      ${heading(text('useCode'))}
      ${form('promo-code', 'promoCode', sale.discount ? 'replaceCode' : 'applyCode')}
      ${dueOf(sale) > 0 && form('gift-cards', 'giftCard', 'payWithCard')}
      <div class="entered">
        ${sale.discount && remove('promo-code', sale.discount.code)}
        ${sale.gift_cards?.map(({ last4 }) => remove(`gift-cards/${last4}`, `…${last4}`))}
      </div>
      ${heldUntil(sale)} ${decision(text('back'), stepBack)}
    </div>
    ${heldPanel(sale)}`;
}

/**
 * The cashier took money, and then the sale failed or cost more. This screen stays until that is put right.
 * @param {NonNullable<Saved['owed']>} owed
 */
export const owedScreen = ({ amount: owed, method, cardPart = 0 }) =>
  html`<div class="work">
    ${heading(text(owed < 0 ? 'statusSold' : 'nothingSold'))} ${handOver(method, owed)} ${handOver('card', cardPart)}
    <div class="decide"><button onClick=${() => save({ owed: undefined })}>${text('done')}</button></div>
  </div>`;
