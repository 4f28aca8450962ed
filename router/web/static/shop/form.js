/**
 * The form for day, people and time: buttons for the numbers, the answers in the headings, the total, fresh times, and
 * the idempotency key.
 */

import { fetchPage, fieldsOf, newKey, recall, remember } from './shop.js';

/** How often the times are fetched again. */
const REFRESH_MS = 15_000;

/** `data-counts` of a number field has a text for each of these numbers; see `people.rs`. */
const PLURAL_SAMPLES = [1, 2, 3, 11, 100];

/** The place of the value in a `data-template`. */
const GAP = '\ufffc';

const form = /** @type {HTMLFormElement} */ (document.querySelector('#choice'));
const numbers = /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll('input[type=number]')]);
const plurals = new Intl.PluralRules(document.documentElement.lang);

/** @param {HTMLInputElement} input */
const countOf = (input) => Math.max(0, Math.floor(input.valueAsNumber) || 0);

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

function showAnswers() {
  const party = document.getElementById('party');
  const chosen = numbers.filter(countOf);
  if (party) write(party, chosen.map(counted).join(party.dataset.separator) || party.dataset.nobody);

  const total = document.getElementById('total');
  if (total) {
    const digits = Number(total.dataset.digits);
    const amount = chosen.reduce((sum, input) => sum + countOf(input) * Number(input.dataset.price), 0);
    const text = (amount / 10 ** digits).toLocaleString(total.dataset.locale, { minimumFractionDigits: digits });
    write(total, total.dataset.template?.replace(GAP, text));
  }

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
  input.value = String(Math.min(Math.max(count, 0), Number(input.max)));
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
  if (times.textContent === fresh.textContent) return;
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
  const isBusy = () => document.hidden || form.hasAttribute('aria-busy');
  const fresh = isBusy() ? null : await fetchPage(location.href);
  // An address without a day may show another day by now.
  const daysOf = (/** @type {ParentNode} */ page) =>
    [...page.querySelectorAll('input[name^=day]')].map((input) => input.getAttribute('value')).join();
  if (!fresh || isBusy() || daysOf(fresh) !== daysOf(form)) return;
  for (const times of form.querySelectorAll('.slots')) {
    const freshTimes = fresh.getElementById(times.id);
    if (freshTimes) replaceTimes(times, freshTimes);
  }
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
// The nearest times after a refusal belong to that refusal.
if (!document.getElementById('near')) setInterval(refreshTimes, REFRESH_MS);
// The visitor may have filled in the form before this script arrived.
showAnswers();
