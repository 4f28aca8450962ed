/**
 * Finds bookings by reference, e-mail address, ticket or time, and shows one for a reprint, a refund or what is owed.
 * @import { Listed, Slot, Sold, TextKey } from './types.js'
 */
import { formatNumber, language } from '../texts.js';
import { html, isolated } from '../view.js';
import * as parts from './parts.js';
import {
  balanceOf,
  billOf,
  documentsOf,
  feesOf,
  hasQuestions,
  isSold,
  itemsOf,
  paidAtCounter,
  pathOf,
  remainingOf,
  sumOf,
} from './purchase.js';
import { printSale } from './receipt.js';
import { get, loadModule, modules, now, showFailure, using } from './server.js';
import { show, state, update, venueId, venuePath } from './state.js';
import { amount, dayOf, filled, itemName, text, venueTime, visitName } from './words.js';

const { dayField, decision, field, heading, keepKeys, submitting, summary, type } = parts;

const PAGE_SIZE = 25;
/** The server searches a bounded number of bookings for each page, so a page may be empty although more follow. */
const MAX_EMPTY_PAGES = 20;

/** The filter of the list on the screen. A late response for another one is dropped. */
let filter = '';

/**
 * @param {string} wanted
 * @param {typeof state.found} [before] The rows to continue.
 */
async function search(wanted, before) {
  filter = wanted;
  update({ found: before, problem: undefined });
  let { rows, cursor } = before ?? { rows: /** @type {Listed[]} */ ([]), cursor: '' };
  for (let pages = 0; pages < MAX_EMPTY_PAGES; pages += 1) {
    /** @type {{ data: Listed[], has_more: boolean, next_cursor: string }} */
    const page = await get(
      `${venuePath}/bookings?${wanted}&limit=${PAGE_SIZE}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`,
    );
    if (filter !== wanted) return [];
    [rows, cursor] = [[...rows, ...page.data], page.has_more ? page.next_cursor : ''];
    if (page.data.length > 0 || !cursor) break;
  }
  update({ found: { rows, cursor } });
  return rows;
}

export function showSoldToday() {
  show('bookings', { visitSlots: undefined });
  search(`sold_on=${dayOf(now())}`).catch(showFailure);
}

/** @param {string} typed A single match is opened. */
export async function find(typed) {
  const wanted = typed.trim();
  show('bookings', { typed: { text: wanted }, visitSlots: undefined });
  if (wanted.length < 3) return update({ problem: text('typeMore') });
  try {
    const rows = await search(`text=${encodeURIComponent(wanted)}`);
    if (rows.length === 1) await open(rows[0]);
  } catch (error) {
    showFailure(error);
  }
}

/** @param {string} day */
async function showDay(day) {
  update({ typed: { day } });
  /** @type {[{ slots: (Slot & { confirmed: number, held: number })[] }, unknown]} */
  const [{ slots }] = await Promise.all([get(`${venuePath}/slots?day=${day}`), search(`day=${day}`)]);
  if (state.typed.day === day) update({ visitSlots: slots.filter(({ confirmed, held }) => confirmed + held > 0) });
}

/** @param {Listed} row */
async function open({ reference, order, paid_by: paidBy, card_amount: byCard }) {
  const path = order ? `orders/${order.reference}?venue=${order.venue}` : `bookings/${reference}?venue=${venueId}`;
  /** @type {Sold} */
  const sold = await get(`/v1/${path}`);
  const way = sold.counter_payment?.method ?? paidBy;
  const method = way === 'card' ? way : way === 'cash' || way === 'split' ? 'cash' : undefined;
  // The first museum of an order keeps its money. A list that cannot be read must not stop a reprint or a refund.
  const isHome = !order || order.venue === venueId;
  const [documents, balance] = await Promise.all([
    documentsOf(sold),
    isHome ? balanceOf(sold).catch(() => null) : undefined,
  ]);
  if (balance || sold.exchange) await loadModule('debt');
  const selected = remainingOf(sold).map(({ line }) => line);
  if (state.screen !== 'bookings') return;
  update({
    screen: 'booking',
    problem: balance === null ? text('owedUnknown') : undefined,
    opened: {
      purchase: { ...sold, method, isSplit: way === 'split', cardPart: byCard?.amount },
      documents,
      selected,
      balance: balance ?? undefined,
    },
  });
}

/**
 * @param {{ status: string }} sold
 * @returns {TextKey}
 */
function statusOf({ status }) {
  if (status === 'redeemed') return 'statusUsed';
  if (status === 'confirmed' || status === 'done') return 'statusSold';
  return status === 'cancelled' ? 'refunded' : 'statusUnpaid';
}

/** @param {Listed} row */
function listRow(row) {
  const items = itemsOf(row).filter(({ cancelled }) => !cancelled || row.status === 'cancelled');
  const slot = items.find((item) => item.slot)?.slot;
  return html`<li key=${row.reference}>
    <button onClick=${() => open(row).catch(showFailure)}>
      <span><b dir="ltr">${row.order?.reference ?? row.reference}</b> <small>${venueTime(row.confirmed_at ?? row.created_at, 'both')}</small></span>
      ${' '}<span>${summary(items)} <small>${slot && visitName(slot)}</small></span>
      ${' '}<span class="number"><b>${amount(row.total.amount)}</b> <small>${text(statusOf(row))}</small></span>
    </button>
  </li>`;
}

export function bookingsScreen() {
  const { found, visitSlots, typed } = state;
  const pickSlot = (/** @type {{ target: HTMLSelectElement }} */ { target: { value } }) => {
    type('slot', value);
    search(value ? `slot=${encodeURIComponent(value)}` : `day=${typed.day}`).catch(showFailure);
  };
  const nameOf = (/** @type {Slot} */ { product, starts_at: start }) =>
    `${venueTime(start)} ${state.products.find(({ id }) => id === product)?.name ?? product}`;
  const times = html`<label class="field">
    ${text('time')}
    <select value=${typed.slot ?? ''} onChange=${pickSlot} onKeyDown=${keepKeys}>
      <option value="">${text('allTimes')}</option>
      ${visitSlots?.map((slot) => html`<option value=${slot.id}>${nameOf(slot)}</option>`)}
    </select>
  </label>`;
  const visitsToday = html`<button onClick=${() => showDay(dayOf(now())).catch(showFailure)}>${text('visitsToday')}</button>`;
  const title = filter.startsWith('sold_on') ? 'soldToday' : found?.rows.length === 0 ? 'nothingFound' : 'found';
  return html`<div class="work">
    ${heading(text('bookings'), 'hidden')}
    <div class="split">
      <form class="row" role="search" onSubmit=${submitting(() => find(typed.text ?? ''))}>
        ${field('text', text('searchLabel'), { required: true })}<button class="main">${text('find')}</button>
      </form>
      <div class="row">
        ${dayField(text('dayOfVisit'), (day) => showDay(day).catch(showFailure))} ${visitSlots ? times : visitsToday}
      </div>
    </div>
    <div role="status">${found && html`<h3>${text(title)}</h3>`}</div>
    <ul class="found">${found?.rows.map(listRow)}</ul>
    ${found?.cursor && html`<button onClick=${() => search(filter, found).catch(showFailure)}>${text('showMore')}</button>`}
  </div>`;
}

export function bookingAnswersScreen() {
  const back = () =>
    state.screen === 'answers' && update({ screen: 'booking', answers: undefined, problem: undefined });
  return state.opened && modules['answers-screen'].answersScreen(state.opened.purchase, back, back);
}

export function bookingScreen() {
  if (!state.opened) return undefined;
  const { opened } = state;
  const { purchase, documents, selected, balance } = opened;
  const canChange = isSold(purchase);
  const toggle = (/** @type {number} */ line) => {
    const others = selected.filter((other) => other !== line);
    update({
      problem: undefined,
      opened: { ...opened, selected: selected.includes(line) ? others : [...others, line] },
    });
  };
  const printed = purchase.tickets?.filter(({ status }) => status !== 'void') ?? [];
  const aboutPass = (/** @type {number} */ line) => {
    const at = printed.findIndex(({ pass }) => pass?.line === line);
    return (
      at >= 0 && [
        filled('ticketOf', { n: at + 1, of: printed.length }),
        printed[at].pass?.used && ` · ${text('statusUsed')}`,
      ]
    );
  };
  const itemRow = (/** @type {ReturnType<typeof itemsOf>[number]} */ item) =>
    html`<li><label>
      <input type="checkbox" checked=${canChange && selected.includes(item.line)} disabled=${item.cancelled || !canChange} onChange=${() => toggle(item.line)} />
      <span>${formatNumber(item.quantity)} ${isolated(itemName(item))} <small>${item.cancelled ? text('refunded') : aboutPass(item.line)}</small></span>
      ${' '}<span class="number">${amount(item.total.amount)}</span>
    </label></li>`;
  const chosen = itemsOf(purchase).filter(({ line }) => selected.includes(line));
  const refund = () =>
    chosen.length > 0
      ? using('refund', ({ startRefund }) => startRefund({ purchase, lines: selected }))
      : update({ problem: text('chooseLines') });
  const openAnswers = () =>
    using('answers-screen', async ({ loadAnswers }) => {
      await loadAnswers(purchase);
      if (state.screen === 'booking') update({ screen: 'answers' });
    });
  const paid = paidAtCounter(purchase);
  const ways = /** @type {const} */ (['card', 'cash']).flatMap((way) => (paid[way] > 0 ? text(way) : []));
  const admitted = purchase.tickets?.filter(
    ({ status, pass }) => pass?.used || ['inside', 'outside', 'used'].includes(status),
  ).length;
  return html`
    <div class="work">
      ${heading(html`<bdi>${purchase.reference}</bdi> <small>${text(statusOf(purchase))}</small>`)}
      ${balance !== undefined && (balance !== 0 || purchase.exchange) && modules.debt.debtNotes(purchase, balance)}
      ${parts
        .bySlot(itemsOf(purchase))
        .map(({ title, lines }) => html`<h3>${title}</h3><ul class="items">${lines.map(itemRow)}</ul>`)}
      ${decision(text('back'), () => update({ screen: 'bookings', problem: undefined }), canChange && text('refundSelected'), refund)}
    </div>
    <section class="sale" aria-label=${text('thisSale')}>
      <div class="lines">
        <h3>${venueTime(purchase.confirmed_at ?? purchase.created_at, 'both')}</h3>
        ${purchase.discount && html`<p>${parts.discountNote(purchase)}</p>`}
        ${parts.itemLists(feesOf(purchase))}
        ${parts.termsOf(purchase, remainingOf(purchase)).map((terms) => html`<p>${terms}</p>`)}
        ${admitted ? html`<p>${filled('admitted', { n: admitted })}</p>` : undefined}
        ${canChange && html`<button onClick=${() => printSale(purchase, { isCopy: true })}>${text('printAgain')}</button>`}
        ${canChange && hasQuestions(purchase) && html`<button onClick=${openAnswers}>${text('namesAndAnswers')}</button>`}
        ${documents.map(
          (document) =>
            html`<a class="button" target="_blank" rel="noreferrer" href="${pathOf(purchase)}/documents/${encodeURIComponent(document.number)}?language=${language}">
              <span>${parts.documentName(document)} (PDF)</span>
            </a>`,
        )}
      </div>
      <div class="checkout">${parts.totalLine(ways.join(' + '), sumOf(billOf(purchase)))}</div>
    </section>`;
}
