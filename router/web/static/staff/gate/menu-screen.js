/** The menu: today's count, direction, door, products, screen colours, examples, and signing out. */
import { needsInstalling, signOut } from '../session.js';
import { applyTheme, saveSetting, setting } from '../settings.js';
import { filled, text } from '../texts.js';
import { html, isolated } from '../view.js';
import { DAY_MS } from './bundle.js';
import { now } from './clock.js';
import { namesOf } from './doors.js';
import { backFooter, status, venueTime } from './parts.js';
import { showExample } from './result-screen.js';
import { state, update, venue } from './state.js';
import { deleteSent, findScans, saveBundle } from './store.js';
import { refreshUnsent, sync } from './sync.js';
import { hasPassed } from './verdict.js';

/** The API's limit. */
const MAX_PRODUCTS = 100;

export async function openMenu() {
  update({ screen: 'menu', signOutFailed: false });
  await countToday();
  await sync();
  await countToday();
}

async function countToday() {
  const recent = await findScans('at', IDBKeyRange.bound([venue, now() - DAY_MS], [venue, Infinity])).catch(() => []);
  const entries = recent.filter((scan) => hasPassed(scan) && scan.direction === 'entry');
  const day = venueTime(now(), 'day');
  const start = entries.findIndex(({ at }) => venueTime(at, 'day') === day);
  update({ today: start < 0 ? [] : entries.slice(start) });
}

async function leave() {
  // Another tab may have added a scan.
  await refreshUnsent();
  if (state.unsent > 0) return;
  try {
    await signOut();
  } catch {
    return update({ signOutFailed: true });
  }
  await Promise.allSettled([deleteSent(venue, Infinity), saveBundle(venue, undefined)]);
  location.replace('/staff/');
}

/**
 * @param {'theme' | 'direction'} name
 * @param {import('../types.js').TextKey[]} values The first is the default.
 */
function choice(name, values) {
  const pick = (/** @type {string} */ value) => {
    saveSetting(name, value);
    applyTheme();
    update(value === 'entry' || value === 'exit' ? { direction: value } : {});
  };
  const chosen = name === 'direction' ? state.direction : (setting(name) ?? values[0]);
  return html`<fieldset>
    <legend>${text(name)}</legend>
    <div class="picks">
      ${values.map(
        (value) =>
          html`<label>
            <input type="radio" name=${name} checked=${value === chosen} onChange=${() => pick(value)} />
            <span>${text(value)}</span>
          </label>`,
      )}
    </div>
  </fieldset>`;
}

/** @param {import('./types.js').Checkpoint} changed */
function setCheckpoint(changed) {
  update({ checkpoint: { ...state.checkpoint, ...changed } });
  saveSetting('checkpoint', { venue, ...state.checkpoint });
}

/**
 * @param {'door' | 'products'} name
 * @param {[string, string][]} options Ids and names. The empty id stands for no restriction.
 * @param {string[]} chosen
 * @param {(id: string) => void} pick
 */
const list = (name, options, chosen, pick) =>
  html`<fieldset>
    <legend>${text(name)}</legend>
    <div class="picks list">
      ${options.map(
        ([id, label]) =>
          html`<label>
            <input type=${name === 'door' ? 'radio' : 'checkbox'} name=${name} checked=${chosen.includes(id)} onChange=${() => pick(id)} />
            <span dir="auto">${label}</span>
          </label>`,
      )}
    </div>
  </fieldset>`;

function checkpointChoices() {
  const { door = '', products } = state.checkpoint;
  const names = namesOf(state.checkpoint, state.bundle);
  const pickDoor = (/** @type {string} */ id) => setCheckpoint({ door: id || undefined });
  const toggle = (/** @type {string} */ id) => {
    const next = products?.includes(id) ? products.filter((other) => other !== id) : [...(products ?? []), id];
    setCheckpoint({ products: id && next.length > 0 ? next.slice(0, MAX_PRODUCTS) : undefined });
  };
  return [
    names.doors.size > 0 && list('door', [['', text('entrance')], ...names.doors], [door], pickDoor),
    (names.products.size > 1 || products) &&
      list('products', [['', text('allProducts')], ...names.products], products ?? [''], toggle),
  ];
}

export function menuScreen() {
  const { bundle, session, unsent, today = [], signOutFailed } = state;
  const conflicts = today.filter(({ conflict }) => conflict).length;
  const isReady = bundle && navigator.serviceWorker?.controller;
  return html`
    <header class="strip"><span>${isolated(bundle?.venue_name ?? '')}</span>${status('inside')}</header>
    <main key="menu" class="menu">
      <div>
        <h1>${isolated(session?.name ?? '')}</h1>
        ${today[0] && html`<p>${filled('letInSince', { n: today.length, time: venueTime(today[0].at) })}</p>`}
        ${conflicts > 0 && html`<p>${filled('conflicts', { n: conflicts })}</p>`}
      </div>
      ${bundle?.exits_scanned && choice('direction', ['entry', 'exit'])}
      ${checkpointChoices()}
      ${choice('theme', ['auto', 'light', 'dark'])}
      <button onClick=${() => showExample(0)}>${text('tryScreens')}</button>
      <div>
        <button aria-disabled=${String(unsent > 0)} aria-describedby="why" onClick=${leave}>${text('signOut')}</button>
        <p id="why" role="status">${unsent > 0 ? filled('sendFirst', { n: unsent }) : signOutFailed && text('noConnection')}</p>
      </div>
      <p class="faint">
        ${isReady ? filled('offlineReady', { time: venueTime(bundle.fetchedAt, 'both') }) : text('offlineNotReady')}
        ${needsInstalling() && ` ${text('installFirst')}`}
      </p>
    </main>
    ${backFooter()}`;
}
