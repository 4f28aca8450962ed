/**
 * What every page of the shop does once its script has arrived: it sends forms with retries, reminds the visitor of
 * places that are held, and tells a surrounding site the height of its frame. Every page also works without this.
 */

/** How often a form is sent again by itself after an unknown outcome, and after "nothing was done". */
const RETRIES = { unknown: 3, busy: 5 };

/** If the shop asks for a longer pause than this, the visitor decides when to try again. */
const MAX_PAUSE_SECONDS = 30;

/** A request without a response after this time counts as lost. The router's own deadlines are shorter. */
const TIMEOUT_MS = 30_000;

/**
 * The places that this tab holds.
 * @typedef {{ address: string, text: string, continueLabel: string, releaseLabel: string, endsAt: number }} Hold
 */

/**
 * What a tab stores: its `Hold`, the fields and key of its last choice, and the key of a form that has no answer yet.
 * @typedef {'hold' | 'choice' | 'unanswered'} Stored
 */

/**
 * Reads a value of this tab. Browsers may deny the storage, above all in frames.
 * @param {Stored} name
 * @returns {unknown}
 */
export function recall(name) {
  try {
    return JSON.parse(sessionStorage.getItem(`rotunda-${name}`) ?? 'null');
  } catch {
    return null;
  }
}

/**
 * @param {Stored} name
 * @param {unknown} value
 */
export function remember(name, value) {
  try {
    sessionStorage.setItem(`rotunda-${name}`, JSON.stringify(value));
  } catch {
    // The page works without the reminder.
  }
}

/** Forgets the hold and its idempotency key, so that the same choice makes a new order. */
export function forgetHold() {
  remember('hold', null);
  remember('choice', null);
}

/** A random UUID. `crypto.randomUUID` exists only with HTTPS. */
export function newKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const hex = [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  return hex.replace(/(.{8})(.{4}).(.{3}).(.{3})(.{12})/, '$1-$2-4$3-8$4-$5');
}

/** @param {HTMLFormElement} form */
export function fieldsOf(form) {
  return new URLSearchParams([...new FormData(form)].map(([name, value]) => [name, String(value)]));
}

/**
 * Requests a page of the shop, and returns it as a document; `null` if that fails.
 * @param {string} address
 */
export async function fetchPage(address) {
  try {
    const response = await fetch(address);
    return response.ok ? new DOMParser().parseFromString(await response.text(), 'text/html') : null;
  } catch {
    return null;
  }
}

/**
 * Waits for some seconds, or until the connection is back.
 * @param {number} seconds
 * @returns {Promise<unknown>}
 */
function pause(seconds) {
  return new Promise((resolve) => {
    setTimeout(resolve, seconds * (1_000 + 500 * Math.random()));
    addEventListener('online', resolve, { once: true });
  });
}

/**
 * @param {string} address
 * @param {URLSearchParams} body
 */
async function post(address, body) {
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), TIMEOUT_MS);
  try {
    return await fetch(address, { method: 'POST', body, headers: { 'Rotunda-Script': '1' }, signal: abort.signal });
  } catch {
    return null;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Sends a form until the shop has answered it, always with the same fields and so with the same key. Returns the
 * response, or `null` if it gives up.
 * @param {HTMLFormElement} form
 * @param {HTMLElement} status
 */
export async function send(form, status) {
  const body = fieldsOf(form);
  remember('unanswered', body.get('key'));
  const failures = { unknown: 0, busy: 0, offline: 0 };
  // A visitor who has changed the form meanwhile no longer wants what is being sent.
  while (fieldsOf(form).toString() === body.toString()) {
    const response = await post(form.action, body);
    if (response && response.status !== 429 && response.status < 500) {
      remember('unanswered', null);
      status.textContent = '';
      return response;
    }
    const failure = !response ? 'offline' : [429, 503].includes(response.status) ? 'busy' : 'unknown';
    failures[failure] += 1;
    const seconds = Number(response?.headers.get('Retry-After')) || Math.min(failures[failure], 5);
    if (failure !== 'offline' && (failures[failure] > RETRIES[failure] || seconds > MAX_PAUSE_SECONDS)) {
      status.textContent = status.dataset.again ?? '';
      return null;
    }
    // After an attempt that may have arrived, "nothing was taken" would be a guess.
    const isUnsure = failure === 'busy' && failures.unknown + failures.offline > 0;
    status.textContent = status.dataset[isUnsure ? 'unknown' : failure] ?? '';
    await pause(seconds);
  }
  status.textContent = '';
  return null;
}

/** @param {SubmitEvent} event */
async function onSubmit(event) {
  const form = /** @type {HTMLFormElement} */ (event.target);
  if (form.action.endsWith('/release')) forgetHold();
  const status = form.querySelector('.status');
  // Only a click may lead the window around a frame elsewhere, so the browser sends such a form itself.
  if (!(status instanceof HTMLElement) || form.target) return;
  // A button with an address of its own gets a page back, with what was typed.
  if (event.submitter?.hasAttribute('formaction')) return;
  event.preventDefault();
  if (form.hasAttribute('aria-busy')) return;
  form.setAttribute('aria-busy', 'true');
  const response = await send(form, status);
  if (!response) return form.removeAttribute('aria-busy');
  const next = response.headers.get('Location');
  if (next) location.assign(next);
  // The answer is a page. The browser gets it by sending the form again, which repeats nothing.
  else form.submit();
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {Partial<HTMLElementTagNameMap[Name]>} properties
 * @param {(Node | string)[]} children
 */
function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

/** Shows a strip with the places that this tab holds, on pages other than that of the hold. */
function remindOfHold() {
  document.querySelector('.strip')?.remove();
  if (document.querySelector('#hold')) return;
  const hold = /** @type {Hold | null} */ (recall('hold'));
  if (!hold) return;
  const hasEnded = location.pathname.endsWith(hold.address.slice(-20)) && document.querySelector('[data-hold-ended]');
  if (hasEnded || hold.endsAt <= Date.now()) return forgetHold();
  const release = element('button', {}, hold.releaseLabel);
  const actions = element(
    'div',
    { className: 'row' },
    element('a', { className: 'button', href: hold.address }, hold.continueLabel),
    element('form', { method: 'post', action: `${hold.address}/release` }, release),
  );
  document.querySelector('main')?.prepend(element('div', { className: 'strip' }, element('p', {}, hold.text), actions));
}

/**
 * A suggested amount and a typed one exclude each other.
 * @param {Event} event
 */
function keepOneAmount({ target }) {
  for (const input of /** @type {Element} */ (target).closest('.amount')?.querySelectorAll('input') ?? []) {
    if (input === target) continue;
    if (input.type === 'radio') input.checked = false;
    else input.value = '';
  }
}

/** `embed.js` on the museum's site makes the frame as high as this page. The height is no secret. */
function reportHeight() {
  parent.postMessage({ rotundaHeight: Math.ceil(document.documentElement.getBoundingClientRect().height) }, '*');
}

document.documentElement.classList.add('scripted');
document.addEventListener('submit', onSubmit);
// In the capture phase, so that `form.js` computes its total afterwards.
document.addEventListener('input', keepOneAmount, true);
if (document.body.classList.contains('embedded')) {
  new ResizeObserver(reportHeight).observe(document.documentElement);
  addEventListener('message', (event) => event.source === parent && reportHeight());
} else {
  remindOfHold();
}
// The back button restores a page as it was left.
addEventListener('pageshow', (event) => {
  if (!event.persisted) return;
  for (const form of document.querySelectorAll('form[aria-busy]')) form.removeAttribute('aria-busy');
  for (const status of document.querySelectorAll('.status')) status.textContent = '';
  remindOfHold();
});
