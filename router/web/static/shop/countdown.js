/**
 * The page of a hold: the countdown, the plate that drains with it, and more time without leaving the page. The
 * countdown begins at the server's remaining seconds, so the phone's clock may be wrong.
 */

import { fetchPage, newKey, remember, send } from './shop.js';

/** When the time left is announced to screen readers, in seconds, with the attribute that has the text. */
const ANNOUNCEMENTS = /** @type {const} */ ([
  [60, 'one'],
  [120, 'two'],
  [300, 'five'],
]);

/** While the time is over and the shop does not answer, it is asked this often. */
const RETRY_MS = 2_000;

const hold = /** @type {HTMLElement} */ (document.getElementById('hold'));
const clock = /** @type {HTMLElement} */ (hold.querySelector('.clock'));
const announcement = /** @type {HTMLElement} */ (document.getElementById('announcement'));
const status = /** @type {HTMLElement} */ (hold.querySelector('.status'));
const extendForm = /** @type {HTMLFormElement} */ (document.getElementById('extend'));
const address = hold.dataset.address ?? '';

/** When the hold ends, on the scale of `performance.now()`. */
let endsAt = 0;
let shownSeconds = Infinity;
let askedAt = -Infinity;

/**
 * @param {DOMStringMap} data of the element `#hold`
 * @param {number} receivedAt when the page with that element arrived
 */
function setDeadline(data, receivedAt) {
  endsAt = receivedAt + Number(data.seconds) * 1_000;
  remember('hold', {
    address,
    text: data.strip,
    continueLabel: data.continue,
    releaseLabel: document.querySelector('#release button')?.textContent,
    endsAt: Date.now() + endsAt - performance.now(),
  });
  tick();
}

/**
 * Takes the deadline from a fresh copy of this page. If the order is not held any more, shows its new page.
 * @param {Document} page
 */
function adopt(page) {
  const fresh = page.getElementById('hold');
  if (!fresh) return location.replace(address);
  const isLast = Boolean(page.querySelector('#extend :disabled'));
  extendForm.querySelector('button')?.toggleAttribute('disabled', isLast);
  if (isLast) status.textContent = hold.dataset.last ?? '';
  setDeadline(fresh.dataset, performance.now());
}

async function askShop() {
  askedAt = Infinity;
  const page = await fetchPage(address);
  askedAt = performance.now();
  if (page) adopt(page);
}

function tick() {
  const seconds = Math.max(0, Math.ceil((endsAt - performance.now()) / 1_000));
  // The hold may have been extended in another tab, so the shop decides that the time is over.
  if (seconds === 0 && performance.now() - askedAt > RETRY_MS) askShop();
  if (seconds === shownSeconds) return;
  const due = ANNOUNCEMENTS.find(([limit]) => seconds <= limit && limit < shownSeconds);
  if (due) announcement.textContent = announcement.dataset[due[1]] ?? '';
  shownSeconds = seconds;
  clock.textContent = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
  const percentOver = Math.max(0, 100 - (100 * seconds) / Number(hold.dataset.length));
  document.querySelector('.rest')?.setAttribute('y', `${percentOver.toFixed(1)}%`);
}

// In the background, so that all typed fields stay. The button then need not send the form that pays.
extendForm.querySelector('button')?.removeAttribute('form');
extendForm.addEventListener('submit', async (event) => {
  event.preventDefault();
  if (extendForm.hasAttribute('aria-busy')) return;
  extendForm.setAttribute('aria-busy', 'true');
  const response = await send(extendForm, status);
  const page = response && (await fetchPage(address));
  extendForm.removeAttribute('aria-busy');
  if (!page) {
    status.textContent = status.dataset.again ?? '';
    return;
  }
  // The key changes only now, so that pressing the button again after a failure does not use up another extension.
  extendForm.querySelector('input')?.setAttribute('value', newKey());
  // A refusal leads to the address with a note.
  if (response.headers.get('Location') === address) announcement.textContent = announcement.dataset.extended ?? '';
  adopt(page);
});

// `performance.now()` stands still while a phone sleeps.
document.addEventListener('visibilitychange', () => document.hidden || askShop());

// This script may have arrived long after the page.
const [navigation] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
setDeadline(hold.dataset, navigation?.responseStart ?? 0);
setInterval(tick, 250);
