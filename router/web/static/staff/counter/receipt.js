/**
 * Prints on 80 mm paper: receipts with tickets and gift cards, and the parts that other papers share. The paper is an
 * element that only the print stylesheet shows.
 * @import { Item, Purchase, TaxDocument, Ticket } from './types.js'
 */
import { hasStatus } from '../api.js';
import { formatNumber, locale } from '../texts.js';
import { html, isolated } from '../view.js';
import { inCoins } from './drawer.js';
import { bySlot, discountNote, documentName, termsOf } from './parts.js';
import { billOf, documentsOf, hasQuestions, paidAtCounter, pathOf, sumOf } from './purchase.js';
import { get, getText, load, loadModule, lookUp } from './server.js';
import { state, update } from './state.js';
import { amount, filled, fullDate, itemName, readSlot, text, venueTime } from './words.js';

/** Tickets whose codes are requested at the same time. */
const PARALLEL = 6;
/** A gift card ends at local midnight, give or take an hour of summer time. This much earlier it is its last day. */
const LAST_DAY_MS = 22 * 3_600_000;

/** Papers are printed in the order in which they were asked for. */
let queue = Promise.resolve();

/**
 * @param {() => unknown} compose Returns the paper's content.
 * @param {() => unknown} [onPrint]
 */
export function printPaper(compose, onPrint) {
  queue = queue.then(async () => {
    try {
      update({ paper: await compose() });
    } catch {
      return update({ problem: text('notPrinted') });
    }
    onPrint?.();
    print();
  });
  return queue;
}

/**
 * @param {number | string} side
 * @param {string} path
 */
const qr = (side, path) =>
  html`<svg class="qr" viewBox="0 0 ${side} ${side}" shape-rendering="crispEdges" aria-hidden="true"><path d=${path} /></svg>`;

/**
 * The server draws a ticket's code. An image element would send no session, and so spend the quota of visitors.
 * @param {Ticket} ticket
 */
async function ticketCode({ id }) {
  const [, side, path] = /viewBox="0 0 (\d+)[^]* d="([^"]+)"/.exec(await getText(`/v1/tickets/${id}/qr.svg`)) ?? [];
  if (!path) throw new Error('the response is no QR code');
  return qr(side, path);
}

/**
 * The encoder is a quarter of the page's budget, so it is loaded only for a gift card.
 * @param {string} code
 */
async function giftCardCode(code) {
  /** @type {typeof import('../../vendor/qr/index.js')} */
  const encoder = await load('../../vendor/qr/index.js');
  const rows = encoder.default(code, 'raw', { border: 4 });
  return qr(
    rows.length,
    rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join(''),
  );
}

/**
 * @param {unknown} label
 * @param {number} value
 * @param {string} [className]
 */
export const row = (label, value, className) =>
  html`<tr class=${className}><th scope="row">${label}</th><td class="number">${amount(value)}</td></tr>`;

/**
 * The difference between an amount and the cash that pays it, if there is one.
 * @param {number} cash
 */
export const roundingRow = (cash) => inCoins(cash) !== cash && row(text('rounding'), inCoins(cash) - cash);

/**
 * @param {string | number} at
 * @param {TaxDocument[]} documents
 */
export function head(at, documents) {
  const { name, address, city } = state.venue;
  const seller = documents[0]?.seller ?? state.venue.seller;
  const lines = seller ? [seller.name, seller.address, seller.register] : [address ?? city];
  return html`
    <h1>${isolated(name)}</h1>
    <div class="address">
      ${lines.map((line) => line && html`<p>${isolated(line.trim())}</p>`)}
      ${seller && html`<p>${filled('taxId', { id: seller.tax_id })}</p>`}
      <p>${fullDate(at)}</p>
    </div>`;
}

/**
 * The lines, their sum and its tax. The tax by rate is that of the documents, so that paper and PDF agree.
 * @param {Item[]} items
 * @param {TaxDocument[]} documents
 * @param {1 | -1} sign
 */
export function bill(items, documents, sign) {
  /** @type {Map<number, { net: number, tax: number }>} */
  const rates = new Map();
  for (const { kind, taxes } of documents) {
    for (const { basis_points: rounded, exact_basis_points: rate = rounded, net, tax } of taxes) {
      const [sum, direction] = [rates.get(rate) ?? { net: 0, tax: 0 }, kind === 'invoice' ? 1 : -1];
      rates.set(rate, {
        net: sum.net + direction * Math.abs(net.amount),
        tax: sum.tax + direction * Math.abs(tax.amount),
      });
    }
  }
  const percent = (/** @type {number} */ rate) =>
    (rate / 10_000).toLocaleString(locale, { style: 'percent', maximumFractionDigits: 4 });
  const tax = items.reduce((sum, item) => sum + item.tax.amount, 0);
  return html`
    ${bySlot(items).map(
      ({ title, lines }) => html`
        <tr><td colspan="2"><b>${title}</b></td></tr>
        ${lines.map((item) => row(html`${formatNumber(item.quantity)} ${isolated(itemName(item))}`, sign * item.total.amount))}`,
    )}
    ${row(state.venue.currency, sign * sumOf(items), 'sum')}
    ${[...rates].map(([rate, sum]) => sum.net !== 0 && row(filled('taxOn', { rate: percent(rate), net: amount(sum.net) }), sum.tax))}
    ${documents.length === 0 && tax > 0 && row(text('taxIncluded'), sign * tax)}`;
}

/**
 * @param {Purchase} purchase
 * @param {TaxDocument[]} documents
 */
export function foot({ reference }, documents) {
  const { seller, notice } = documents.at(-1) ?? {};
  return html`
    <div>
      ${documents.map((document) => html`<p>${documentName(document)}</p>`)}
      <p>${filled('booking', { reference })}</p>
    </div>
    ${notice && html`<p><b>${isolated(notice)}</b></p>`}
    ${[seller?.tax_note, seller?.footer].map((line) => line && html`<p class="address">${isolated(line.trim())}</p>`)}`;
}

/** @param {string} slot */
function visitLines(slot) {
  const { name, start, isAllDay } = readSlot(slot);
  return html`<p><b>${isolated(name)}</b></p>
    <p>${fullDate(start, { dateStyle: 'medium' })}</p>
    ${!isAllDay && html`<p><b>${venueTime(start)}</b></p>`}`;
}

/** @param {Ticket} ticket */
function hasRules({ slot = '', pass }) {
  const { product } = readSlot(slot);
  return pass || product?.doors || product?.entry_closes_minutes_before !== undefined;
}

/**
 * The name on each ticket. Tickets are valid without them, so only a lost connection stops the printing.
 * @param {Purchase} purchase
 * @returns {Promise<{ names?: Record<string, string> }>}
 */
const namesOf = async (purchase) =>
  hasQuestions(purchase)
    ? get(`${pathOf(purchase)}/answers`).catch((error) => (hasStatus(error, 0) ? Promise.reject(error) : {}))
    : {};

/** @param {Purchase} purchase */
async function ticketParts(purchase) {
  const { tickets = [] } = purchase;
  const { names = {} } = await namesOf(purchase);
  const valid = tickets.filter(({ status }) => status !== 'void');
  /** @type {unknown[]} */
  const codes = [];
  while (codes.length < valid.length) {
    codes.push(...(await Promise.all(valid.slice(codes.length, codes.length + PARALLEL).map(ticketCode))));
  }
  const rules = valid.some(hasRules) ? await (await loadModule('ticket-rules')).rulesOf(valid) : [];
  return valid.map((ticket, index) => {
    const { id, slot, pass } = ticket;
    return html`<section class="ticket">
      ${codes[index]}
      <div>
        <h2>${isolated(itemName(pass ?? ticket))}</h2>
        <p>${filled('ticketOf', { n: index + 1, of: valid.length })}</p>
        ${slot && visitLines(slot)}${rules[index]}
        ${names[id] && html`<p>${isolated(names[id])}</p>`}
      </div>
    </section>`;
  });
}

/** @param {string} code */
async function lastDayOf(code) {
  /** @type {{ expires_at?: string }} */
  const { expires_at: end } = await lookUp('/v1/gift-card-lookups', { code }).catch((error) =>
    // Wrong codes of earlier visitors must not keep this one from their card.
    hasStatus(error, 404, 429) ? {} : Promise.reject(error),
  );
  const day = end && fullDate(Date.parse(end) - LAST_DAY_MS, { dateStyle: 'medium' });
  return day && html`<p>${filled('validThrough', { day })}</p>`;
}

/** @param {Item} item */
const giftCardPart = async ({ gift_card: code, total, ...item }) =>
  code &&
  html`<section class="gift">
    ${await giftCardCode(code)}
    <div><h2>${isolated(itemName(item))}</h2><p><b>${amount(total.amount)} ${total.currency}</b></p>${await lastDayOf(code)}</div>
    <p class="code" dir="ltr">${code}</p>
  </section>`;

/**
 * Prints the receipt and the tickets, as they are after any refunds.
 * @param {Purchase} purchase
 * @param {{ isCopy?: boolean, onPrint?: () => unknown }} options
 */
export const printSale = (purchase, { isCopy, onPrint }) =>
  printPaper(async () => {
    const [tickets, documents] = await Promise.all([ticketParts(purchase), documentsOf(purchase)]);
    const { tendered, gift_cards: cards = [] } = purchase;
    const items = billOf(purchase);
    const { cash, card: byCard } = paidAtCounter(purchase);
    const change = Math.max(0, (tendered ?? 0) - inCoins(cash));
    return html`
      ${isCopy && html`<p><b>${text('copy')}</b></p>`} ${head(purchase.confirmed_at ?? purchase.created_at, documents)}
      <table>
        <tbody>
          ${bill(items, documents, 1)}
          ${cards.map((card) => row(filled('giftCardEnding', { last4: card.last4 }), card.amount.amount - (card.returned?.amount ?? 0)))}
          ${byCard > 0 && row(text('card'), byCard)} ${roundingRow(cash)}
          ${cash > 0 && row(text('cash'), inCoins(cash) + change)} ${change > 0 && row(text('change'), change)}
        </tbody>
      </table>
      ${purchase.discount && html`<p>${discountNote(purchase)}</p>`} ${foot(purchase, documents)}
      ${termsOf(purchase, items).map((terms) => html`<p>${terms}</p>`)}
      ${tickets} ${await Promise.all(items.map(giftCardPart))}`;
  }, onPrint);
