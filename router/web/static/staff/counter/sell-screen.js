/**
 * The screen that fills the cart, and those that it opens: more times, an amount, a membership card.
 * @import { CartLine, Good, Slot, Unit } from './types.js'
 */
import { asciiDigits, parseAmount } from '../office/money.js';
import { formatNumber } from '../texts.js';
import { html, isolated } from '../view.js';
import { add, cartPeople, cartTotal, chooseSlot, goodOf, keyOf, lineName, priceOf, setQuantity } from './cart.js';
import { isOnSale, loadDay, slotOf, slotsOf } from './catalogue.js';
import { inCoins } from './drawer.js';
import { amountHint, dayField, decision, field, heading, submitting, summary, totalLine, type } from './parts.js';
import { paidAtCounter, remainingOf, reload } from './purchase.js';
import { printSale } from './receipt.js';
import { canSell, startPayment } from './sale.js';
import { now, showFailure, using } from './server.js';
import { emptyCart, save, saved, show, state, update } from './state.js';
import { amount, dayOf, filled, labelFor, readSlot, text, unitName, venueTime, visitName } from './words.js';

const SHOWN_SLOTS = 5;

const backToSelling = () => show('sell');

/** @param {Slot} slot */
function slotLabel(slot) {
  const { start, isAllDay } = readSlot(slot.id);
  const isToday = dayOf(start) === dayOf(now());
  const time = venueTime(start, isAllDay ? 'day' : isToday || state.screen === 'times' ? 'time' : 'both');
  const room = isOnSale(slot)
    ? filled('left', { n: slot.vacancies })
    : text(slot.status === 'sold_out' ? 'full' : 'closed');
  return html`<b>${start <= now() ? (isAllDay ? text('today') : filled('now', { time })) : time}</b> ${room}`;
}

function slotPicks() {
  const chosen = slotOf(state.tab);
  const next = slotsOf(state.tab).slice(0, SHOWN_SLOTS);
  const slots = !chosen || next.some(({ id }) => id === chosen.id) ? next : [...next.slice(0, SHOWN_SLOTS - 1), chosen];
  const openTimes = () => show('times', { typed: { day: chosen?.day ?? dayOf(now()) } });
  return html`<fieldset class="picks slots">
    <legend class="hidden">${text('time')}</legend>
    ${slots.length === 0 && html`<p>${text('noMoreTimes')}</p>`}
    ${slots.map(
      (slot) =>
        html`<label key=${slot.id} class=${Date.parse(slot.starts_at) <= now() ? 'now' : ''}>
          <input type="radio" name="slot" checked=${slot.id === chosen?.id} disabled=${!isOnSale(slot)} onChange=${() => chooseSlot(slot)} />
          <span>${slotLabel(slot)}</span>
        </label>`,
    )}
    <button onClick=${openTimes}>${text('moreTimes')}</button>
  </fieldset>`;
}

/** @param {Unit} unit */
function unitHint({ min_age: from, max_age: to, id_required: needsId, requires, pax }) {
  if (requires || needsId) return text('seeCard');
  if (pax > 1) return filled('people', { n: pax });
  if (from && to) return filled('ageRange', { from, to });
  return to ? filled('ageUpTo', { to }) : from ? filled('ageFrom', { from }) : undefined;
}

/**
 * @param {CartLine} line
 * @param {{ name: string, hint?: unknown, asks?: 'amount' | 'claim' }} looks
 */
function tile(line, { name, hint, asks }) {
  const same = saved.cart.lines.filter(
    (other) => keyOf({ ...other, claim: undefined, amount: undefined }) === keyOf(line),
  );
  const count = same.reduce((sum, { quantity }) => sum + quantity, 0);
  const price = priceOf(line);
  const onClick = () => (asks ? show(asks, { adding: line }) : add(line));
  return html`<button key=${keyOf(line)} class="unit" data-count=${count || undefined} data-repeats=${!asks || undefined} onClick=${onClick}>
    <b>${isolated(name)}</b> <small>${hint}</small>
    ${' '}<span>${asks === 'amount' ? text('anyAmount') : price ? amount(price) : text('free')}</span>
    ${' '}${count > 0 && html`<i>${formatNumber(count)}</i>`}
  </button>`;
}

function tiles() {
  const product = state.products.find(({ id }) => id === state.tab);
  if (!product) {
    return state.goods.map(({ id, name, price }) =>
      tile({ good: id, quantity: 1 }, { name, asks: price ? undefined : 'amount' }),
    );
  }
  return product.units.map((unit) =>
    tile(
      { product: product.id, unit: unit.id, quantity: 1 },
      { name: unitName(unit), hint: unitHint(unit), asks: unit.requires ? 'claim' : undefined },
    ),
  );
}

/** @param {CartLine} line */
function cartLine(line) {
  const [key, name] = [keyOf(line), lineName(line)];
  const typedNumber = () => (/^\d+$/.test(state.typed[key] ?? '') ? Number(state.typed[key]) : undefined);
  const onInput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    type(key, asciiDigits(target.value).trim());
    if (typedNumber()) setQuantity(line, Number(typedNumber()));
  };
  const onBlur = () => {
    const isZero = typedNumber() === 0;
    if (state.typed[key] !== undefined) type(key, undefined);
    if (isZero) setQuantity(line, 0);
  };
  return html`<li key=${key} class="step">
    <button data-repeats aria-label=${labelFor('oneLess', name)} onClick=${() => setQuantity(line, line.quantity - 1)}>−</button>
    <input type="text" inputmode="numeric" maxlength="3" aria-label=${labelFor('howMany', name)} value=${state.typed[key] ?? line.quantity}
      onInput=${onInput} onBlur=${onBlur} onFocus=${(/** @type {{ target: HTMLInputElement }} */ { target }) => target.select()} />
    <span>${isolated(name)}</span><span class="number">${amount(priceOf(line) * line.quantity)}</span>
  </li>`;
}

/**
 * Cash and Card, or one button if nothing is to pay.
 * @param {number} due
 */
export function payButtons(due) {
  const isEmpty = saved.cart.lines.length === 0;
  const disabled = String(isEmpty || !canSell());
  if (due === 0 && !isEmpty) {
    return html`<div class="pay">
      <button key="free" class="main wide" aria-keyshortcuts="F2" aria-disabled=${disabled} onClick=${() => startPayment('cash')}>${text('nothingToPay')}</button>
    </div>`;
  }
  return html`<div class="pay">
    <button aria-keyshortcuts="F2" aria-disabled=${disabled} onClick=${() => startPayment('cash')}>${text('cash')}</button>
    <button class="main" aria-keyshortcuts="F4" aria-disabled=${disabled} onClick=${() => startPayment('card')}>${text('card')}</button>
  </div>`;
}

/** @param {boolean} canPay */
function cartPanel(canPay) {
  const { lines } = saved.cart;
  const products = [...new Set(lines.map(({ product }) => product))].sort((a, b) => Number(!a) - Number(!b));
  const titleOf = (/** @type {string | undefined} */ product) => {
    const slot = product && slotOf(product);
    return slot ? visitName(slot.id) : text(product ? 'chooseTime' : 'goods');
  };
  const clear = () => {
    show('sell');
    save({ cart: emptyCart() });
  };
  const extras = html`<div class="extras">
    <button onClick=${clear}>${text('clear')}</button>
    <button aria-disabled=${String(!canSell())} onClick=${() => startPayment('code')}>${text('useCode')}</button>
  </div>`;
  return html`<section class="sale" aria-label=${text('thisSale')}>
    <div class="lines">
      ${lines.length === 0 && html`<p class="faint">${text('emptyCart')}</p>`}
      ${products.map(
        (product) => html`<h3>${titleOf(product)}</h3>
          <ul>${lines.filter((line) => line.product === product).map(cartLine)}</ul>`,
      )}
    </div>
    ${canPay && lines.length > 0 && extras}
    <div class="checkout">
      <div role="status">${totalLine(cartPeople() > 0 && filled('people', { n: cartPeople() }), cartTotal())}</div>
      ${canPay && payButtons(cartTotal())}
    </div>
  </section>`;
}

function lastSale() {
  const { last } = saved;
  if (!last) return undefined;
  const { cash, card } = paidAtCounter(last);
  const change = (last.tendered ?? 0) - inCoins(cash);
  const part = (/** @type {'cash' | 'card'} */ way, /** @type {number} */ paid) =>
    paid > 0 && html` · <span class="when">${text(way)} ${amount(paid)}</span>`;
  const undo = () =>
    using('refund', async ({ startRefund }) => startRefund({ purchase: await reload(last), isUndo: true }));
  const printAgain = () => reload(last).then((purchase) => printSale(purchase, { isCopy: true }), showFailure);
  return html`<section class="last-sale" aria-label=${text('lastSale')}>
    <p role="status">
      ${text('lastSale')} ${venueTime(last.at)}: ${summary(remainingOf(last))}
      ${part('card', card)}${part('cash', inCoins(cash))}
      ${change > 0 && html` · <b class="when">${text('change')} ${amount(change)}</b>`}
    </p>
    <button onClick=${printAgain}>${text('printAgain')}</button>
    <button onClick=${undo}>${text('undo')}</button>
  </section>`;
}

export function sellScreen() {
  const tabs = [...state.products, ...(state.goods.length > 0 ? [{ id: '', name: text('goods') }] : [])];
  return html`
    <div class="work">
      ${heading(text('sell'), 'hidden')}
      <fieldset class="picks products">
        <legend class="hidden">${text('product')}</legend>
        ${tabs.map(
          ({ id, name }) =>
            html`<label key=${id}>
              <input type="radio" name="product" checked=${id === state.tab} onChange=${() => update({ tab: id })} />
              <span>${isolated(name)}</span>
            </label>`,
        )}
      </fieldset>
      ${state.tab && slotPicks()}
      <div class="units" role="group" aria-label=${text('addToSale')}>${tiles()}</div>
    </div>
    ${cartPanel(true)} ${lastSale()}`;
}

export function timesScreen() {
  const day = state.typed.day ?? '';
  const slots = slotsOf(state.tab, [day]);
  const pick = (/** @type {(typeof slots)[number]} */ slot) => {
    chooseSlot(slot);
    backToSelling();
  };
  return html`
    <div class="work">
      ${heading(text('chooseTime'))}
      <div class="row">${dayField(text('day'), (typed) => loadDay(typed).catch(showFailure))}</div>
      ${state.days[day] && slots.length === 0 && html`<p role="status">${text('noTimes')}</p>`}
      <div class="times">
        ${slots.map((slot) => html`<button key=${slot.id} disabled=${!isOnSale(slot)} onClick=${() => pick(slot)}>${slotLabel(slot)}</button>`)}
      </div>
      ${decision(text('back'), backToSelling)}
    </div>
    ${cartPanel(false)}`;
}

/** A donation or a gift card, whose buyer names the amount. */
export function amountScreen() {
  const line = state.adding ?? { quantity: 1 };
  /** @type {Partial<Good>} */
  const { min_amount: min, max_amount: max, suggested = [] } = goodOf(line) ?? {};
  const take = (/** @type {number | undefined} */ value) => {
    if (!value) return update({ problem: amountHint() });
    if (min && value < min.amount) return update({ problem: filled('atLeast', { amount: amount(min.amount) }) });
    if (max && value > max.amount) return update({ problem: filled('atMost', { amount: amount(max.amount) }) });
    add({ ...line, amount: value });
    backToSelling();
  };
  return html`
    <form class="work" onSubmit=${submitting(() => take(parseAmount(state.typed.amount ?? '', state.venue.currency)))}>
      ${heading(isolated(lineName(line)))}
      <div class="notes">
        ${suggested.map((offer) => html`<button type="button" onClick=${() => take(offer.amount)}>${amount(offer.amount)}</button>`)}
        ${field('amount', text(suggested.length > 0 ? 'otherAmount' : 'amount'), { inputmode: 'decimal' })}
      </div>
      ${decision(text('back'), backToSelling, text('addToSale'))}
    </form>
    ${cartPanel(false)}`;
}

/** @param {string} claim */
export function takeClaim(claim) {
  if (!state.adding || !claim.trim()) return;
  add({ ...state.adding, claim: claim.trim() });
  backToSelling();
}

/** A unit that needs the signed code of a membership. */
export const claimScreen = () => html`
  <form class="work" onSubmit=${submitting(() => takeClaim(state.typed.claim ?? ''))}>
    ${heading(isolated(lineName(state.adding ?? { quantity: 1 })))}
    ${field('claim', text('scanClaim'), { required: true })}
    ${decision(text('back'), backToSelling, text('addToSale'))}
  </form>
  ${cartPanel(false)}`;
