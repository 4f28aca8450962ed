/** What the stories of the gate share: museums that are open now, tickets, and signed-in phones. */

import { writeFileSync } from 'node:fs';

import encodeQR from '../../router/web/static/vendor/qr/index.js';
import { dayFromNow, startProxy, until } from './support/index.js';

export const HOUR_MS = 3_600_000;

/** A zone in which it is about noon, so that no story crosses midnight. The sign of `Etc/GMT` is inverted. */
const hoursBehind = new Date().getUTCHours() - 12;
export const TIME_ZONE = `Etc/GMT${hoursBehind < 0 ? '' : '+'}${hoursBehind}`;

const UNITS = [
  { id: 'adult', type: 'ADULT', price: 0 },
  { id: 'child', type: 'CHILD', price: 0 },
  { id: 'student', type: 'STUDENT', price: 0, id_required: true },
];

/** A museum with a day ticket, a day ticket with re-entry, and hourly tours. */
export function museum(id, { units = UNITS, ...others } = {}) {
  const day = { kind: 'day', capacity_per_day: 1000, units };
  return {
    id,
    name: 'Museum of Tides',
    city: 'Lisbon',
    time_zone: TIME_ZONE,
    currency: 'EUR',
    tax_basis_points: 0,
    building_capacity: 900,
    exits_scanned: true,
    opening: [{ days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], from: '08:00', to: '20:00' }],
    products: [
      { id: 'day', name: 'Day ticket', ...day },
      { id: 'return', name: 'Come and go', ...day, re_entry: true },
      { id: 'tour', name: 'Tour', kind: 'timed', slot_minutes: 60, visit_minutes: 60, capacity_per_slot: 50, units },
    ],
    ...others,
  };
}

export const catalogueOf = (...venues) => ({
  network: { id: 'gates', name: 'Gates', language: 'en', max_units_per_booking: 60 },
  venues,
});

/** Writes a video of one frame with a QR code, for Chromium's fake camera. */
export function writeVideo(file, text) {
  const [width, height] = [640, 480];
  const modules = encodeQR(text, 'raw', { border: 4 });
  const scale = Math.floor(300 / modules.length);
  const [left, top] = [width, height].map((side) => Math.floor((side - modules.length * scale) / 2));
  const frame = Buffer.alloc(width * height * 1.5, 128);
  for (let y = 0; y < height; y += 1) {
    for (let x = 0; x < width; x += 1) {
      const isDark = modules[Math.floor((y - top) / scale)]?.[Math.floor((x - left) / scale)];
      frame[y * width + x] = isDark === undefined ? 60 : isDark ? 20 : 230;
    }
  }
  writeFileSync(file, Buffer.concat([Buffer.from(`YUV4MPEG2 W${width} H${height} F5:1 Ip C420jpeg\nFRAME\n`), frame]));
}

/** The code with one character of its signature changed. */
export const forge = (qr) => `${qr.slice(0, 100)}${qr[100] === '7' ? '8' : '7'}${qr.slice(101)}`;

/**
 * Runs in each page before its scripts. Records every result, because "Let in" closes by itself; replaces the delays
 * in `timers`; and shifts the phone's clock.
 */
function instrument(timers) {
  const [realTimeout, realNow] = [window.setTimeout, Date.now];
  window.setTimeout = (work, ms, ...values) => realTimeout(work, timers[ms] ?? ms, ...values);
  Date.now = () => realNow() + Number(localStorage.getItem('story.clockShift'));
  window.results = [];
  window.tones = 0;
  const start = OscillatorNode.prototype.start;
  OscillatorNode.prototype.start = function (at) {
    window.tones += 1;
    start.call(this, at);
  };
  let shown;
  new MutationObserver(() => {
    const word = document.querySelector('.result h1');
    if (word && word !== shown) {
      const lines = [...word.parentElement.querySelectorAll(':scope > :not(.about)')].map((line) =>
        line.textContent.trim(),
      );
      window.about = [...document.querySelectorAll('.about p')].map((line) => line.textContent).join(' | ');
      window.results.push(`${document.body.dataset.state}: ${lines.filter(Boolean).join(' | ')}`);
    }
    shown = word;
  }).observe(document, { childList: true, subtree: true });
}

/** One tab with the gate. A result reads like `go: Let in | 1 Adult`. */
export class Gate {
  constructor(parts) {
    Object.assign(this, parts);
  }

  button(name) {
    return this.page.getByRole('button', { name });
  }

  see(text) {
    return this.page.getByText(text).first().waitFor();
  }

  /** The result that `action` brings about. */
  async resultOf(action) {
    const before = await this.page.evaluate(() => window.results.length);
    await action();
    return until(() => this.page.evaluate((index) => window.results[index], before), 'the gate shows a result');
  }

  /** What the last result said about product and visitor. */
  about() {
    return this.page.evaluate(() => window.about);
  }

  /** Types as a hand scanner does, but in one call, which is much faster than Playwright's keyboard. */
  scan(text) {
    const type = (keys) => keys.forEach((key) => window.dispatchEvent(new KeyboardEvent('keydown', { key })));
    return this.resultOf(() => this.page.evaluate(type, [...text, 'Enter']));
  }

  /** Uses "Type code", which also takes a code that was scanned a moment ago. */
  async enter(text) {
    await this.page.keyboard.press('Escape');
    await this.button('Type code').click();
    await this.page.getByRole('textbox').fill(text);
    return this.resultOf(() => this.page.keyboard.press('Enter'));
  }

  /** Taps "Undo" on the last result. */
  async undo() {
    await this.page.keyboard.press('Escape');
    await this.button('Last:').click();
    return this.resultOf(() => this.button('Undo').click());
  }

  async letInAnyway() {
    await this.button('Let in anyway').click();
    return this.resultOf(() => this.button('Tap again').click());
  }

  async openMenu() {
    await this.page.keyboard.press('Escape');
    await this.page.locator('header button').click();
  }

  /** Waits until the bundle is stored and the service worker has cached the pages. */
  async untilReady() {
    await this.page.locator('header button + span').waitFor();
    await until(() => this.page.evaluate(() => Boolean(navigator.serviceWorker.controller)), 'the worker is active');
  }

  /** Fails all requests, also those of the service worker. */
  async disconnect() {
    this.problems.allowNetworkErrors();
    this.problems.allow(/service worker|fetching the script/);
    this.proxy.drop('');
    await this.page.evaluate(() => window.dispatchEvent(new Event('online')));
    await this.page.keyboard.press('Escape');
    await this.page.locator('.notice').waitFor();
  }

  async reconnect() {
    this.proxy.heal();
    await this.page.evaluate(() => window.dispatchEvent(new Event('online')));
    await this.untilSent();
  }

  async untilSent() {
    await until(async () => (await this.storedScans()).every(({ todo }) => !todo), 'all scans are sent');
    await this.page.keyboard.press('Escape');
    await this.page.locator('header button + span').waitFor();
  }

  shiftClock(ms) {
    return this.page.evaluate((shift) => localStorage.setItem('story.clockShift', shift), ms);
  }

  storedScans() {
    return this.page.evaluate(async () => {
      const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const database = await done(indexedDB.open('rotunda-gate'));
      return done(database.transaction('scans').objectStore('scans').getAll()).finally(() => database.close());
    });
  }
}

/** Helpers for the result of `setUpStories`. */
export function gateStories({ cluster, api, browser }) {
  const link = (venue, name = 'South door', checkpoint = {}) =>
    api.post(`/v1/admin/venues/${venue}/sign-in-links`, { name, role: 'gate', ...checkpoint });

  /** A phone that is not signed in. Its deadlines for a check and for a scanner's next key suit a busy machine. */
  async function openPhone(t, { timers, target = cluster.url, ...options } = {}) {
    const proxy = await startProxy(t, target);
    const opened = await browser.open(t, { device: 'narrow', ...options });
    await opened.context.addInitScript(instrument, { 1000: 30_000, 1500: 30_000, ...timers });
    return new Gate({ ...opened, proxy });
  }

  async function signIn(gate, venue, name, checkpoint) {
    await gate.page.goto(gate.proxy.url + (await link(venue, name, checkpoint)).path);
    await gate.page.locator('button.main + p').waitFor();
    await gate.page.locator('button.main').click();
    await gate.untilReady();
    return gate;
  }

  return {
    link,
    openPhone,
    signIn,
    openGate: async (t, venue, { name, checkpoint, ...options } = {}) =>
      signIn(await openPhone(t, options), venue, name, checkpoint),

    /** Books the day's last slot, which for a tour is hours away. */
    async book(venue, units = { adult: 1 }, { product = 'day', days = 0 } = {}) {
      const slots = await api.slots(venue, product, dayFromNow(days, TIME_ZONE));
      return api.book({ venue, slot: slots.at(-1).id, units, channel: 'counter' });
    },

    /** The server's results for a ticket's scans. */
    recorded: async (ticket) => (await api.get(`/v1/tickets/${ticket.id}`)).scans.map(({ result }) => result),

    /** Admits a ticket at another gate. */
    admitElsewhere: (venue, ticket, gate = 'North door') =>
      api.post('/v1/admissions', { venue, ticket: ticket.id, gate, device: ticket.id, device_seq: 1 }),
  };
}
