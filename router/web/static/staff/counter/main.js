/** The page `/staff/counter/{venue}`: starts the counter and connects it to the browser. `docs/counter.md` describes it. */
import { hasStatus } from '../api.js';
import { listenToHandScanner } from '../gate/hand-scanner.js';
import { fetchSession } from '../session.js';
import { applyTheme } from '../settings.js';
import { loadTexts } from '../texts.js';
import { html, isolated, render } from '../view.js';
import { firstTab, loadCatalogue, refreshSlots } from './catalogue.js';
import { loadDrawers, openDrawer } from './drawer.js';
import { icon } from './parts.js';
import { cardScreen, cashScreen, codesScreen, owedScreen, splitScreen } from './pay-screens.js';
import { applyCode, askForAnswers, leaveAnswers, printLast, stepBack } from './sale.js';
import { sellScreen } from './sell-screen.js';
import { finish, loadModule, modules, now, resume, using } from './server.js';
import { changes, restore, saved, show, state, update, venueId } from './state.js';
import { text, venueTime } from './words.js';

const REFRESH_MS = 15_000;
const RECONNECT_MS = 3_000;
const CATALOGUE_MS = 120_000;
const DOUBLE_TAP_MS = 500;
const DOUBLE_TAP_PIXELS = 30;

const SCREENS = {
  sell: sellScreen,
  times: () => modules['choice-screens'].timesScreen(),
  amount: () => modules['choice-screens'].amountScreen(),
  claim: () => modules['choice-screens'].claimScreen(),
  persons: () => modules['choice-screens'].personsScreen(),
  bookings: () => modules['bookings-screen'].bookingsScreen(),
  booking: () => modules['bookings-screen'].bookingScreen(),
  answers: () => modules['bookings-screen'].bookingAnswersScreen(),
  drawer: () => modules['drawer-screen'].drawerScreen(),
};

/**
 * The current screen and its name. Money that is under way comes first, so that the cashier cannot overlook it.
 * @returns {[string, unknown]}
 */
function currentScreen() {
  const { sale, refund, debt, owed } = saved;
  if (owed) return ['owed', owedScreen(owed)];
  if (debt) return modules.debt.debtScreen(debt);
  if (refund) return [refund.returned ? 'refunded' : 'refund', modules.refund.refundScreen(refund)];
  if (sale?.answers === 'asking') {
    return [
      'answers',
      modules['answers-screen'].answersScreen(sale, stepBack, (isStored) => leaveAnswers(sale, isStored)),
    ];
  }
  if (sale?.isSplitting) return sale.cardPart ? ['card', cardScreen(sale)] : ['split', splitScreen(sale)];
  if (sale?.method) return [sale.method, (sale.method === 'cash' ? cashScreen : cardScreen)(sale)];
  if (sale?.legs) return ['codes', codesScreen(sale)];
  return [state.screen === 'drawer' && state.move ? 'move' : state.screen, SCREENS[state.screen]()];
}

const isBusy = () => Boolean(saved.sale ?? saved.refund ?? saved.debt ?? saved.owed ?? saved.pending);

const showDrawer = () =>
  using('drawer-screen', () => {
    show('drawer', { closed: undefined });
    return loadDrawers();
  });

function header() {
  const current = state.screen === 'drawer' ? 'drawer' : /booking|answers/.test(state.screen) ? 'bookings' : 'sell';
  const pages = /** @type {const} */ ([
    ['sell', () => show('sell')],
    ['bookings', () => using('bookings-screen', ({ showSoldToday }) => showSoldToday())],
    ['drawer', showDrawer],
  ]);
  return html`<header class="bar">
    <h1>${isolated(state.venue.name)}</h1>
    <a href="/staff/office">${isolated(state.session?.name ?? '')}</a>
    <nav aria-label=${text('counter')}>
      ${pages.map(
        ([page, open]) =>
          html`<button aria-current=${page === current ? 'page' : undefined} disabled=${isBusy()} onClick=${open}>${text(page)}</button>`,
      )}
    </nav>
    <time>${venueTime(now())}</time>
  </header>`;
}

function notice() {
  const { pending, sale } = saved;
  if (state.isSignedOut) {
    return html`${icon('stop')}<p>${text('signedOut')}</p><a class="button" href="/staff/">${text('signIn')}</a>`;
  }
  if (pending && state.isWaiting) {
    // An abandoned hold expires. Every other write may have moved money, so its outcome must be known.
    const canGiveUp = pending.kind.startsWith('hold') && !sale;
    return html`${icon('warning')}<p>${text(canGiveUp ? 'waitingForHold' : 'waiting')}</p>
      ${canGiveUp && html`<button onClick=${() => finish()}>${text('back')}</button>`}`;
  }
  return state.isOffline ? html`${icon('stop')}<p>${text('offline')}</p>` : undefined;
}

let shownScreen = '';
let [isDrawing, isStale] = [false, false];

function draw() {
  // Removing a field fires its blur event, whose handler asks for another drawing.
  isStale = true;
  if (isDrawing) return;
  isDrawing = true;
  try {
    while (isStale) {
      isStale = false;
      drawOnce();
    }
  } finally {
    isDrawing = false;
  }
}

function drawOnce() {
  const [name, screen] = currentScreen();
  const focused = document.activeElement;
  render(
    html`${header()}
      <div class="notice" role="alert">${notice()}</div>
      <main key=${name} data-screen=${name} inert=${Boolean(saved.pending)}>${screen}</main>
      <div class="receipt">${state.paper}</div>`,
    document.body,
  );
  if (saved.pending) return void (shownScreen = '');
  // The focus goes to the heading and never to a button, so that a second Enter confirms nothing.
  if (name !== shownScreen || !focused?.isConnected) {
    /** @type {HTMLElement | null} */ (document.querySelector('main h2'))?.focus();
  }
  shownScreen = name;
}

/** @param {string} code What a hand scanner has typed outside of a field. */
function onScan(code) {
  if (shownScreen === 'codes') applyCode('gift-cards', code);
  else if (isBusy()) return;
  else if (state.screen === 'claim') modules['choice-screens'].takeClaim(code);
  else void using('bookings-screen', ({ find }) => find(code));
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  const selector =
    event.key === 'Escape' ? '[data-back]' : /^F\d$/.test(event.key) && `[aria-keyshortcuts=${event.key}]`;
  /** @type {HTMLElement | null} */
  const button = selector ? document.querySelector(`main:not([inert]) ${selector}`) : null;
  if (button || (event.repeat && event.key === 'Enter')) event.preventDefault();
  if (!event.repeat) button?.click();
}

let lastTap = { at: -Infinity, x: 0, y: 0, screen: '' };
let isTouch = false;

/**
 * People tap twice, and the second tap would hit the next screen. Not every browser counts touches in `detail`.
 * @param {MouseEvent} event
 */
function ignoreSecondTap(event) {
  const { target, detail, timeStamp: at, clientX: x, clientY: y } = event;
  const isNear = at - lastTap.at < DOUBLE_TAP_MS && Math.hypot(x - lastTap.x, y - lastTap.y) < DOUBLE_TAP_PIXELS;
  const isSecond = detail > 1 || (detail === 1 && isTouch && isNear);
  const button = target instanceof Element && target.closest('button');
  if (!isSecond || !button || (button.hasAttribute('data-repeats') && shownScreen === lastTap.screen)) {
    lastTap = { at, x, y, screen: shownScreen };
    return;
  }
  event.preventDefault();
  event.stopPropagation();
}

/** @param {number} ms */
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

async function keepFresh() {
  for (let loadedAt = Date.now(); !state.isSignedOut;) {
    await sleep(state.isOffline ? RECONNECT_MS : REFRESH_MS);
    if (Date.now() - loadedAt > CATALOGUE_MS) {
      loadedAt = Date.now();
      await Promise.allSettled([loadCatalogue(), loadDrawers()]);
    } else if (state.screen === 'drawer' && openDrawer()) {
      await loadDrawers().catch(() => {});
    }
    await refreshSlots();
  }
}

/**
 * A page with one message, before the counter starts.
 * @param {import('./types.js').TextKey} key
 */
const showMessage = (key) =>
  render(
    html`<main class="work">
      <h1>${text('counter')}</h1>
      <p role="alert">${text(key)}</p>
      <p><a class="button" href="/staff/office">${text('otherPages')}</a></p>
    </main>`,
    document.body,
  );

/** Waits until no other tab has this counter, because both would continue the same saved sale. */
const becomeOnlyTab = () =>
  new Promise((resolve) => {
    const waiting = setTimeout(() => showMessage('otherTab'), 1_000);
    void navigator.locks.request(`rotunda.counter.${venueId}`, () => {
      resolve(clearTimeout(waiting));
      return new Promise(() => {});
    });
  });

/** Loads session, venue and the modules that continue what was under way. Returns whether this person may sell here. */
async function connect() {
  for (;;) {
    try {
      const { role, venues } = (state.session = await fetchSession());
      if (!['counter', 'manager', 'operator'].includes(role) || !venues.includes(venueId)) {
        return void showMessage('forbidden');
      }
      await Promise.all([
        loadCatalogue(),
        loadDrawers(),
        saved.sale?.answers && loadModule('answers-screen'),
        saved.refund && loadModule('refund'),
        saved.debt && loadModule('debt'),
        saved.pending?.path.includes('/drawers/') && loadModule('drawer-screen'),
      ]);
      return true;
    } catch (error) {
      if (hasStatus(error, 401)) return void location.replace('/staff/');
      showMessage('offline');
      await sleep(RECONNECT_MS);
    }
  }
}

async function start() {
  applyTheme();
  await loadTexts('counter');
  document.title = text('counter');
  // Sessions, locks and random keys need HTTPS.
  if (!isSecureContext) return location.replace('/staff/');
  await becomeOnlyTab();
  restore();
  if (!(await connect())) return;
  await refreshSlots();
  changes.addEventListener('change', draw);
  changes.addEventListener('change', () => modules.rules?.loadQuotes());
  update({ tab: firstTab() });

  listenToHandScanner(onScan);
  addEventListener('keydown', onKey);
  addEventListener('pointerdown', ({ pointerType }) => (isTouch = pointerType === 'touch'));
  addEventListener('click', ignoreSecondTap, { capture: true });
  addEventListener('online', refreshSlots);
  addEventListener('offline', () => update({ isOffline: true }));
  document.addEventListener('visibilitychange', () => document.hidden || refreshSlots());
  printLast();
  askForAnswers();
  void resume();
  void keepFresh();
}

void start();
