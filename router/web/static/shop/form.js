/**
 * The form for day, people and time: buttons for the numbers, the answers in the headings, the total, fresh times, and
 * the idempotency key.
 */

import { fetchPage, fieldsOf, newKey, recall, remember } from './shop.js';

/** How often the times are fetched again. */
const REFRESH_MS = 15_000;

/** The prices for a group are fetched when its size has not changed for this long. */
const GROUP_DELAY_MS = 300;

/** `data-counts` of a number field has a text for each of these numbers; see `people.rs`. */
const PLURAL_SAMPLES = [1, 2, 3, 11, 100];

/** The place of the value in a `data-template`. */
const GAP = '\ufffc';

const form = /** @type {HTMLFormElement} */ (document.querySelector('#choice'));
const numbers = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll('input[name^="n."]')]);
const extras = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll('#extras input')]);
const choices = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll('.detail input')]);
const limit = /** @type {HTMLInputElement | null} */ (document.getElementById('max-total'));
const plurals = new Intl.PluralRules(document.documentElement.lang);

/** @param {HTMLInputElement} input */
const countOf = (input) => Math.max(0, Math.floor(input.valueAsNumber) || 0);

/**
 * The party as a query, if it is large enough for a group price; otherwise empty.
 * @param {(input: HTMLInputElement) => number} [count]
 */
function group(count = countOf) {
  const isGroup = numbers.reduce((sum, input) => sum + count(input), 0) >= Number(limit?.dataset.group);
  return isGroup ? numbers.map((input) => `&${input.name}=${count(input)}`).join('') : '';
}

/** The group whose prices the times have. */
let pricedGroup = group((input) => Number(input.defaultValue));
let groupTimer = 0;

/**
 * `2 adults`.
 * @param {HTMLInputElement} input
 */
function counted(input) {
  const count = countOf(input);
  const isLike = (/** @type {number} */ sample) => plurals.select(sample) === plurals.select(count);
  const index = PLURAL_SAMPLES.includes(count) ? PLURAL_SAMPLES.indexOf(count) : PLURAL_SAMPLES.findIndex(isLike);
  const text = input.dataset.counts?.split('\t')[index] ?? '';
  return text.replace(String(PLURAL_SAMPLES[index]), String(count));
}

/**
 * Changes a text only if it differs, because screen readers repeat every change.
 * @param {HTMLElement} element
 * @param {string} [text]
 */
function write(element, text = '') {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * An amount in minor units, written as the data of `element` say.
 * @param {HTMLElement} element
 * @param {number} amount
 * @param {boolean} [isShort] Whether a whole amount has no decimals.
 */
function money({ dataset }, amount, isShort) {
  const digits = Number(dataset.digits);
  const minimumFractionDigits = isShort && amount % 10 ** digits === 0 ? 0 : digits;
  const text = (amount / 10 ** digits).toLocaleString(dataset.locale, { minimumFractionDigits });
  return dataset.template?.replace(GAP, text);
}

/** @param {HTMLInputElement} input */
const isUntouched = ({ value, placeholder }) => value === placeholder;

/**
 * The price that the visitor has typed, or else the catalogue's suggestion.
 * @param {HTMLInputElement} input
 */
function wishOf(input) {
  const suggested = (input.dataset.suggested ??= input.placeholder);
  return amountOf((!isUntouched(input) && input.value.trim()) || suggested, Number(input.dataset.digits));
}

/**
 * Raises each untouched suggestion to the minimum at a time.
 * @param {HTMLElement} time
 */
function suggestAt(time) {
  for (const input of choices.filter((input) => input.placeholder && isUntouched(input))) {
    const least = Number(new URLSearchParams(time.dataset.prices).get(input.name.replace('a.', 'n.')));
    const digits = Number(input.dataset.digits);
    const text = least > wishOf(input) ? (least / 10 ** digits).toFixed(digits) : input.dataset.suggested;
    if (text === input.value || input.matches(':focus')) continue;
    Object.assign(input, { value: text, defaultValue: text, placeholder: text });
  }
}

/**
 * What the party pays at a time, or else by the list prices. `fees.rs` adds the fees by the same rule.
 * @param {HTMLElement | null} time
 */
function totalAt(time) {
  const prices = new URLSearchParams(time?.dataset.prices);
  const tickets = numbers.map((input) => {
    const named = choices.find(({ name }) => name === input.name.replace('n.', 'a.'));
    const price = Number(prices.get(input.name) ?? input.dataset.price);
    return { count: countOf(input), price: named ? Math.max(wishOf(named), time ? price : 0) : price };
  });
  let total = tickets.reduce((sum, { count, price }) => sum + count * price, 0);
  for (const { dataset } of /** @type {NodeListOf<HTMLElement>} */ (form.querySelectorAll('[data-fee]'))) {
    const charged = tickets.reduce((sum, { count, price }) => (price || 'alsoFree' in dataset ? sum + count : sum), 0);
    total += Number(dataset.fee) * ('once' in dataset ? Math.min(charged, 1) : charged);
  }
  return total;
}

/**
 * What a field for goods adds to the total, in minor units.
 * @param {HTMLInputElement} input
 * @param {number} digits
 */
function extraOf(input, digits) {
  if (input.type === 'number') return countOf(input) * Number(input.dataset.price);
  if (input.type === 'radio') return input.checked ? Number(input.value) : 0;
  return amountOf(input.value, digits);
}

/**
 * A typed amount in minor units. `amount.rs` reads it by the same rule.
 * @param {string} text
 * @param {number} digits
 */
function amountOf(text, digits) {
  const typed = text.normalize('NFKC').replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16));
  const [, whole, decimals] = typed.match(`^(.*?)(?:[.,٫](\\d{0,${digits}}))?[^\\d]*$`) ?? [];
  return Number(whole?.replace(/\D/g, '') + (decimals ?? '').padEnd(digits, '0')) || 0;
}

/** Shows the total. If prices depend on the time, also shows that of each time, and sends the chosen one. */
function showPrices() {
  const arePricesKnown = group() === pricedGroup;
  clearTimeout(groupTimer);
  if (!arePricesKnown) groupTimer = setTimeout(refreshTimes, GROUP_DELAY_MS);
  const chosen = /** @type {HTMLElement | null} */ (
    arePricesKnown ? form.querySelector(':checked + span .price') : null
  );
  if (chosen) suggestAt(chosen);
  const total = document.getElementById('total');
  const goods = extras.reduce((sum, input) => sum + extraOf(input, Number(total?.dataset.digits)), 0);
  if (total) write(total, limit && !chosen ? '–' : money(total, totalAt(chosen) + goods));
  if (!limit) return;
  Object.assign(limit, { value: totalAt(chosen), disabled: !chosen });
  for (const time of /** @type {NodeListOf<HTMLElement>} */ (form.querySelectorAll('.price'))) {
    const text = totalAt(time) ? money(limit, totalAt(time), true) : limit.dataset.free;
    write(time, numbers.some(countOf) ? (arePricesKnown ? text : '–') : '');
  }
}

function showAnswers() {
  const party = document.getElementById('party');
  const chosen = numbers.filter(countOf);
  if (party) write(party, chosen.map(counted).join(party.dataset.separator) || party.dataset.nobody);

  showPrices();

  for (const answer of /** @type {NodeListOf<HTMLElement>} */ (form.querySelectorAll('[data-answer]'))) {
    const time = form.querySelector(`[name=${answer.dataset.answer}]:checked + span b`)?.textContent;
    write(answer, time ? answer.dataset.template?.replace(GAP, time) : answer.dataset.unchosen);
  }
}

/** @param {MouseEvent} event */
function step(event) {
  const button = /** @type {Element} */ (event.target).closest('[data-step]');
  const input = button?.parentElement?.querySelector('input');
  if (!button || !input) return;
  const count = countOf(input) + Number(button.getAttribute('data-step'));
  input.value = String(Math.min(Math.max(count, Number(input.min)), Number(input.max)));
  showAnswers();
}

/**
 * Adds the visitor's other choices to the link to a day.
 * @param {MouseEvent} event
 */
function keepChoices(event) {
  const link = /** @type {Element} */ (event.target).closest('.days a');
  if (!(link instanceof HTMLAnchorElement)) return;
  const address = new URL(link.href);
  // With the suggested numbers the address stays the one that all visitors share.
  if (numbers.some((input) => input.value !== input.defaultValue)) {
    for (const input of numbers) address.searchParams.set(input.name, String(countOf(input)));
  }
  for (const { name, value, defaultValue } of choices) {
    if (value !== defaultValue) address.searchParams.set(name, value);
  }
  for (const input of extras) address.searchParams.delete(input.name);
  for (const [name, value] of fieldsOf(form)) {
    if (name.startsWith('g.') && value && value !== '0') address.searchParams.set(name, value);
  }
  // The links of a pass end with the museum that they are for: `#day2`. The times at the others stay.
  for (const [name, value] of address.hash ? fieldsOf(form) : []) {
    if (name.startsWith('slot') && address.hash !== name.replace('slot', '#day')) address.searchParams.set(name, value);
  }
  link.href = address.href;
}

/** Gives the form a key: the same as long as it has the same fields, so that sending it twice holds once. */
function addKey() {
  const fields = fieldsOf(form);
  fields.delete('key');
  const key = form.querySelector('input[name=key]') ?? form.appendChild(document.createElement('input'));
  if (!(key instanceof HTMLInputElement)) return;
  const known = /** @type {{ fields: string, key: string } | null} */ (recall('choice'));
  // A key is reused on another page only while its places are or may be held. A refused one would be refused again.
  const mayHold = recall('hold') || recall('unanswered') === known?.key;
  const reusable = mayHold && known?.fields === fields.toString() ? known.key : null;
  if (key.dataset.fields !== fields.toString()) key.value = reusable ?? newKey();
  Object.assign(key, { type: 'hidden', name: 'key' });
  key.dataset.fields = fields.toString();
  remember('choice', { fields: fields.toString(), key: key.value });
}

/**
 * Replaces the times by fresh ones, and keeps the choice and the focus.
 * @param {Element} times
 * @param {Element} fresh
 */
function replaceTimes(times, fresh) {
  // The fresh page has the prices for another party, so the times are compared by the prices of single tickets.
  for (const time of /** @type {NodeListOf<HTMLElement>} */ (fresh.querySelectorAll('.price'))) {
    const same = times.querySelector(`[data-prices="${time.dataset.prices}"]`);
    time.textContent = same?.textContent ?? '';
  }
  const pricesOf = (/** @type {Element} */ list) =>
    [...list.querySelectorAll('.price')].map((time) => time.getAttribute('data-prices')).join();
  if (times.textContent === fresh.textContent && pricesOf(times) === pricesOf(fresh)) return;
  const chosen = times.querySelector(':checked')?.getAttribute('value');
  const focused = times.querySelector(':focus')?.getAttribute('value');
  times.replaceChildren(...fresh.childNodes);
  const free = [...times.querySelectorAll('input')].filter((input) => !input.disabled);
  for (const input of free) input.checked = input.value === chosen;
  if (focused) (free.find((input) => input.value === focused) ?? free[0])?.focus({ preventScroll: true });
  const status = form.querySelector('.status');
  if (status && chosen && !times.querySelector(':checked')) status.textContent = times.getAttribute('data-gone');
  showAnswers();
}

async function refreshTimes() {
  // The nearest times after a refusal belong to that refusal.
  if (document.getElementById('near') || !form.querySelector('.slots')) return;
  const [party, path] = [group(), limit?.dataset.form];
  const address = path ? `${path}?day=${fieldsOf(form).get('day')}${party}` : location.href;
  const isBusy = () => document.hidden || form.hasAttribute('aria-busy');
  const fresh = isBusy() ? null : await fetchPage(address);
  // An address without a day may show another day by now.
  const daysOf = (/** @type {ParentNode} */ page) =>
    [...page.querySelectorAll('input[name^=day]')].map((input) => input.getAttribute('value')).join();
  if (!fresh || isBusy() || daysOf(fresh) !== daysOf(form) || party !== group()) return;
  pricedGroup = party;
  for (const times of form.querySelectorAll('.slots')) {
    const freshTimes = fresh.getElementById(times.id);
    if (freshTimes) replaceTimes(times, freshTimes);
  }
  showPrices();
}

form.addEventListener('click', step);
form.addEventListener('input', () => {
  if (!form.hasAttribute('aria-busy')) form.querySelector('.status')?.replaceChildren();
  showAnswers();
});
document.addEventListener('click', keepChoices);
if (form.method === 'post') form.addEventListener('submit', addKey);
addEventListener('pageshow', (event) => {
  // The browser has restored the fields. Whether the key is still good is decided again.
  if (event.persisted) form.querySelector('input[name=key]')?.remove();
  showAnswers();
});
setInterval(refreshTimes, REFRESH_MS);
// The visitor may have filled in the form before this script arrived.
showAnswers();
