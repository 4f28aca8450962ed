/**
 * The screen that fills the cart.
 * @import { CartLine, Good, Product, Slot, Unit } from './types.js'
 */
import { asciiDigits } from '../office/money.js';
import { formatNumber } from '../texts.js';
import { html, isolated } from '../view.js';
import {
  add,
  cartFees,
  cartPeople,
  cartTotal,
  chooseSlot,
  goodOf,
  keyOf,
  lineName,
  priceOf,
  setQuantity,
  unitOf,
} from './cart.js';
import { isForCounter, isOnSale, offered, productOf, slotOf, slotsOf } from './catalogue.js';
import { inCoins } from './drawer.js';
import { heading, sumLine, summary, totalLine, type } from './parts.js';
import { paidAtCounter, remainingOf, reload } from './purchase.js';
import { printSale } from './receipt.js';
import { canSell, startPayment } from './sale.js';
import { modules, now, showFailure, using } from './server.js';
import { emptyCart, save, saved, show, state, update } from './state.js';
import { amount, dayOf, filled, labelFor, readSlot, text, unitName, venueTime, visitName } from './words.js';

const SHOWN_SLOTS = 5;

/** @type {(...target: Parameters<typeof show>) => unknown} */
const ask = (...target) => using('choice-screens', () => show(...target));

/** @param {Slot} slot */
export function slotLabel(slot) {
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
  const openTimes = () => ask('times', { typed: { day: chosen?.day ?? dayOf(now()) } });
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

/**
 * @param {Unit} unit
 * @param {Product} product
 */
function unitHint(
  { min_age: from, max_age: to, id_required: needsId, requires, pax, max_pax: most, max_per: ratios },
  { units },
) {
  if (requires || needsId) return text('seeCard');
  if (ratios)
    return filled('onlyWith', {
      name: units
        .filter(({ id }) => ratios[id])
        .map(unitName)
        .join(' / '),
    });
  if (most && most > pax) return filled('peopleRange', { from: pax, to: most });
  if (pax > 1) return filled('people', { n: pax });
  if (from && to) return filled('ageRange', { from, to });
  return to ? filled('ageUpTo', { to }) : from ? filled('ageFrom', { from }) : undefined;
}

/** @param {CartLine} line */
const needsAmount = (line) =>
  line.amount === undefined && (line.good ? !goodOf(line)?.price : unitOf(line)?.suggested_price);

/**
 * The screen that asks for the next thing that a line lacks.
 * @param {CartLine} line
 */
function missingIn(line) {
  const { requires, pax = 0, max_pax: most = 0 } = unitOf(line) ?? {};
  if (requires && !line.claim) return 'claim';
  if (most > pax && !line.pax) return 'persons';
  return needsAmount(line) ? 'amount' : undefined;
}

/** @param {CartLine} line */
export function addOrAsk(line) {
  const screen = missingIn(line);
  if (screen) return void ask(screen, { adding: line });
  add(line);
  show('sell');
}

/**
 * @param {CartLine} line
 * @param {{ name: string, hint?: unknown, isOff?: boolean }} looks
 */
function tile(line, { name, hint, isOff }) {
  const same = saved.cart.lines.filter(
    (other) => keyOf({ ...other, claim: undefined, amount: undefined, pax: undefined }) === keyOf(line),
  );
  const count = same.reduce((sum, { quantity }) => sum + quantity, 0);
  const price = priceOf(line);
  return html`<button key=${keyOf(line)} class="unit" data-count=${count || undefined} data-repeats=${!missingIn(line) || undefined} disabled=${isOff} onClick=${() => addOrAsk(line)}>
    <b>${isolated(name)}</b> <small>${hint}</small>
    ${' '}<span>${needsAmount(line) ? text('anyAmount') : price ? amount(price) : text('free')}</span>
    ${' '}${count > 0 && html`<i>${formatNumber(count)}</i>`}
  </button>`;
}

/** @param {Good} good */
function goodTile({ id, name, left, on_sale: isSold = true, id_required: needsId }) {
  const hint = !isSold
    ? text('notThisDay')
    : left === undefined
      ? needsId && text('seeCard')
      : filled('left', { n: left });
  return tile({ good: id, quantity: 1 }, { name, hint, isOff: !isSold || left === 0 });
}

function tiles() {
  const product = productOf(state.tab);
  if (!product) return (modules.rules?.goodsOfDay() ?? state.goods).map(goodTile);
  return product.units
    .filter(isForCounter)
    .map((unit) =>
      tile(
        { product: product.id, unit: unit.id, quantity: 1 },
        { name: unitName(unit), hint: unitHint(unit, product) },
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
export function cartPanel(canPay) {
  const { lines } = saved.cart;
  const products = [...new Set(lines.map(({ product }) => product))].sort((a, b) => Number(!a) - Number(!b));
  const titleOf = (/** @type {string | undefined} */ product) => {
    const slot = product && slotOf(product);
    return slot ? visitName(slot.id) : text(product ? 'chooseTime' : 'goods');
  };
  const fees = cartFees().map(({ name, total }) => sumLine(isolated(name), total));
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
      ${fees.length > 0 && html`<ul>${fees}</ul>`}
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
  const tabs = [...offered(), ...(state.goods.length > 0 ? [{ id: '', name: text('goods') }] : [])];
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
      ${state.tab && [slotPicks(), modules.rules?.placesNote()]}
      <div class="units" role="group" aria-label=${text('addToSale')}>${tiles()}</div>
    </div>
    ${cartPanel(true)} ${lastSale()}`;
}
