/**
 * The page `/staff/manage/{venue}`: the frame around the screens, and the addresses that lead to them. An address is
 * `#screen?parameters`. A screen's module is loaded when it is first opened. `docs/manager.md` describes the page.
 */
import { hasStatus } from '../api.js';
import { fetchSession } from '../session.js';
import { applyTheme } from '../settings.js';
import { loadTexts } from '../texts.js';
import { html, isolated, render } from '../view.js';
import { localName, museum, readCatalogue, venue } from './museum.js';
import { focusSoon, page, redraw } from './page.js';
import { failure, heading, loading } from './parts.js';
import { t, text } from './words.js';

/**
 * @typedef {import('./types.js').Screen} Screen
 * @typedef {import('./types.js').TextKey} TextKey
 */

/**
 * The sections of the top bar. Each has tabs, and each tab has the screens that belong to it; the first one opens.
 * @type {[TextKey, [TextKey, ...string[]][]][]}
 */
const SECTIONS = [
  ['today', [['today', 'today']]],
  ['calendar', [['calendar', 'calendar', 'slot', 'close']]],
  [
    'products',
    [
      ['catalogue', 'products', 'product', 'good', 'venue', 'seller'],
      ['promoCodes', 'promo-codes'],
      ['giftCards', 'gift-cards'],
    ],
  ],
  [
    'bookings',
    [
      ['bookings', 'bookings', 'booking'],
      ['visitorList', 'visitors'],
      ['owedTitle', 'owed'],
    ],
  ],
  [
    'reports',
    [
      ['reports', 'reports'],
      ['invoices', 'invoices'],
    ],
  ],
  [
    'staff',
    [
      ['staff', 'staff', 'invite'],
      ['auditLog', 'audit'],
    ],
  ],
];

/** The open screen. Leaving it aborts `life`. */
let shown = { name: '', address: '', life: new AbortController(), screen: /** @type {Screen} */ ({ view: loading }) };

/**
 * Screens that were left with unsaved changes, by address.
 * @type {Map<string, Screen>}
 */
const unsaved = new Map();

/** @param {[TextKey, ...string[]]} tab */
const isOpen = (tab) => tab.slice(1).includes(shown.name);

/**
 * @param {TextKey} label
 * @param {[TextKey, ...string[]][]} tabs
 */
const tabLink = (label, tabs) =>
  html`<a href="#${tabs[0]?.[1]}" aria-current=${tabs.some(isOpen) ? 'page' : undefined}>${text(label)}</a>`;

function frame() {
  const { catalogue, session } = museum;
  const [section, tabs = []] = SECTIONS.find(([, tabs]) => tabs.some(isOpen)) ?? [];
  return html`
    <header class="bar">
      <p class="where"><b>${isolated(localName(catalogue))}</b></p>
      <nav aria-label=${text('pages')}>${SECTIONS.map(([label, tabs]) => tabLink(label, tabs))}</nav>
    </header>
    <main key=${shown.name}>
      ${section && tabs.length > 1 && html`<nav class="tabs" aria-label=${text(section)}>${tabs.map((tab) => tabLink(tab[0], [tab]))}</nav>`}
      ${page.message && html`<p id="message" class="message" role="status" tabindex="-1">${page.message}</p>`}
      ${shown.screen.view()}
    </main>
    <footer>
      <span>${t('timesIn', { museum: localName(catalogue), zone: catalogue.time_zone })}</span>
      <a href="/staff/counter/${venue}">${text('counter')}</a>
      <a href="/staff/office"><span>${t('account', { name: session.name })}</span></a>
    </footer>`;
}

/** @param {'signedOut' | 'notAManager'} reason */
const signInScreen = (reason) => html`<main key="out" class="alone">
  ${heading(text(reason))}
  <a class="button main" href="/staff/office">${text('signIn')}</a>
</main>`;

/** @param {unknown} error */
const brokenScreen = (error) => [heading(text('notLoaded')), failure(error, () => location.reload())];

function draw() {
  render(page.signedOut ? signInScreen('signedOut') : frame(), document.body);
  document.title = [document.querySelector('h1')?.textContent, localName(museum.catalogue)].filter(Boolean).join(' · ');
  if (!page.focus || document.querySelector('.loading')) return;
  const target = document.querySelector(page.focus) ?? document.querySelector('h1');
  page.focus = undefined;
  if (target instanceof HTMLElement) target.focus();
}

async function openAddress() {
  const address = location.hash.slice(1);
  const [wanted = '', query] = address.split('?');
  const name = SECTIONS.some(([, tabs]) => tabs.some((tab) => tab.slice(1).includes(wanted))) ? wanted : 'today';
  if (shown.screen.isUnsaved?.()) unsaved.set(shown.address, shown.screen);
  shown.life.abort();
  const { focus, message } = page.next;
  const isFirst = !shown.name;
  Object.assign(page, { next: {}, message, focus: undefined });
  const opening = { name, address, life: new AbortController(), screen: unsaved.get(address) ?? { view: loading } };
  // Within a screen, the old content stays until the new one is drawn, so that the focus stays as well.
  const isOther = name !== shown.name;
  shown = opening;
  if (!unsaved.delete(address)) {
    if (isOther) redraw();
    try {
      const { open } = await import(`./screens/${name}.js`);
      if (shown !== opening) return;
      opening.screen = open(Object.fromEntries(new URLSearchParams(query)), opening.life.signal);
    } catch (error) {
      // A browser does not ask again for a module that failed, so only a reload helps.
      console.warn(`cannot open the screen ${name}`, error);
      opening.screen = { view: () => brokenScreen(error) };
    }
  }
  if (isFirst) redraw();
  else focusSoon(message ? '#message' : (focus ?? opening.screen.focus ?? 'h1'));
}

async function start() {
  applyTheme();
  const loaded = Promise.all([fetchSession(), readCatalogue()]);
  loaded.catch(() => {});
  await loadTexts('manage');
  try {
    [museum.session] = await loaded;
  } catch (error) {
    if (hasStatus(error, 401)) return location.replace('/staff/office');
    const broken = html`<main class="alone">${brokenScreen(error)}</main>`;
    return render(hasStatus(error, 403) ? signInScreen('notAManager') : broken, document.body);
  }
  page.draw = draw;
  addEventListener('hashchange', openAddress);
  // A late answer must not take the focus from somebody who has moved on.
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, () => (page.focus = undefined), true);
  addEventListener('beforeunload', (event) => {
    if (!page.signedOut && (unsaved.size > 0 || shown.screen.isUnsaved?.())) event.preventDefault();
  });
  await openAddress();
}

void start();
