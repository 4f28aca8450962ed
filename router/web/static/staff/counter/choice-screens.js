/**
 * The screens that the cart opens: more times, the persons of a family, an amount, a membership card.
 * @import { Good } from './types.js'
 */
import { parseAmount } from '../office/money.js';
import { html, isolated } from '../view.js';
import { chooseSlot, goodOf, lineName, priceOf, unitOf } from './cart.js';
import { isOnSale, loadDay, slotsOf } from './catalogue.js';
import { amountHint, dayField, decision, field, heading, submitting, type } from './parts.js';
import { addOrAsk, cartPanel, slotLabel } from './sell-screen.js';
import { get, now, showFailure } from './server.js';
import { show, state, update, venuePath } from './state.js';
import { amount, dayOf, filled, text } from './words.js';

const DAY_MS = 86_400_000;

const backToSelling = () => show('sell');

/**
 * Loads the next day on which a product is on sale, within a year. Returns it, if there is one.
 * @param {string} product
 * @param {string} after
 */
async function loadNextDay(product, after) {
  const [from, to] = [1, 365].map((days) => new Date(Date.parse(after) + days * DAY_MS).toISOString().slice(0, 10));
  /** @type {{ days: { day: string, status: string }[] }} */
  const { days } = await get(`${venuePath}/days?product=${product}&from=${from}&to=${to}`);
  const day = days.find(isOnSale)?.day;
  if (day) await loadDay(day);
  return day;
}

export function timesScreen() {
  const day = state.typed.day ?? '';
  const slots = slotsOf(state.tab, [day]);
  const pick = (/** @type {(typeof slots)[number]} */ slot) => {
    chooseSlot(slot);
    backToSelling();
  };
  const nextDay = async () => {
    const next = await loadNextDay(state.tab, state.days[day] ? day : dayOf(now()));
    if (next) type('day', next);
    else update({ problem: text('noLaterDay') });
  };
  return html`
    <div class="work">
      ${heading(text('chooseTime'))}
      <div class="row">
        ${dayField(text('day'), (typed) => loadDay(typed).catch(showFailure))}
        <button data-repeats onClick=${() => nextDay().catch(showFailure)}>${text('nextDay')}</button>
      </div>
      ${state.days[day] && slots.length === 0 && html`<p role="status">${text('noTimes')}</p>`}
      <div class="times">
        ${slots.map((slot) => html`<button key=${slot.id} disabled=${!isOnSale(slot)} onClick=${() => pick(slot)}>${slotLabel(slot)}</button>`)}
      </div>
      ${decision(text('back'), backToSelling)}
    </div>
    ${cartPanel(false)}`;
}

/** A family ticket, whose buyer says how many come. */
export function personsScreen() {
  const line = state.adding ?? { quantity: 1 };
  const { pax: least = 1, max_pax: most = least } = unitOf(line) ?? {};
  const sizes = Array.from({ length: most - least + 1 }, (_, more) => least + more);
  return html`
    <div class="work">
      ${heading(isolated(lineName(line)))}
      <div class="notes">${sizes.map((pax) => html`<button onClick=${() => addOrAsk({ ...line, pax })}><span>${filled('people', { n: pax })}</span></button>`)}</div>
      ${decision(text('back'), backToSelling)}
    </div>
    ${cartPanel(false)}`;
}

/** A ticket or a good whose buyer names the amount. */
export function amountScreen() {
  const line = state.adding ?? { quantity: 1 };
  /** @type {Partial<Good>} */
  const { min_amount: min, max_amount: max, suggested: ofGood = [] } = goodOf(line) ?? {};
  const least = line.good ? (min?.amount ?? 1) : priceOf(line);
  const wish = Math.max(least, unitOf(line)?.suggested_price?.amount ?? 0);
  const suggested = line.good ? ofGood.map((offer) => offer.amount) : [...new Set([wish, least])];
  const take = (/** @type {number | undefined} */ value) => {
    if (value === undefined) return update({ problem: amountHint() });
    if (value < least) return update({ problem: filled('atLeast', { amount: amount(least) }) });
    if (max && value > max.amount) return update({ problem: filled('atMost', { amount: amount(max.amount) }) });
    addOrAsk({ ...line, amount: value });
  };
  return html`
    <form class="work" onSubmit=${submitting(() => take(parseAmount(state.typed.amount ?? '', state.venue.currency)))}>
      ${heading(isolated(lineName(line)))}
      <div class="notes">
        ${suggested.map((offer) => html`<button type="button" onClick=${() => take(offer)}>${amount(offer)}</button>`)}
        ${field('amount', text(suggested.length > 0 ? 'otherAmount' : 'amount'), { inputmode: 'decimal' })}
      </div>
      ${decision(text('back'), backToSelling, text('addToSale'))}
    </form>
    ${cartPanel(false)}`;
}

/** @param {string} claim */
export function takeClaim(claim) {
  if (state.adding && claim.trim()) addOrAsk({ ...state.adding, claim: claim.trim() });
}

/** A unit that needs the signed code of a membership. */
export const claimScreen = () => html`
  <form class="work" onSubmit=${submitting(() => takeClaim(state.typed.claim ?? ''))}>
    ${heading(isolated(lineName(state.adding ?? { quantity: 1 })))}
    ${field('claim', text('scanClaim'), { required: true })}
    ${decision(text('back'), backToSelling, text('addToSale'))}
  </form>
  ${cartPanel(false)}`;
