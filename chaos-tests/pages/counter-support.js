/** What the stories of the counter share: museums that are open now, and a signed-in cashier. */

import decodeQR from '../../router/web/static/vendor/qr/decode.js';
import { TIME_ZONE } from './gate-support.js';
import { dayFromNow, startProxy, until } from './support/index.js';

const UNITS = [
  { id: 'adult', type: 'ADULT', price: 1400 },
  { id: 'child', type: 'CHILD', price: 0, max_age: 12, accompanied_by: ['adult', 'senior'] },
  { id: 'senior', type: 'SENIOR', price: 900, min_age: 65 },
  { id: 'youth', type: 'YOUTH', price: 700, min_age: 13, max_age: 17 },
  { id: 'member', type: 'OTHER', name: 'Member', price: 0, requires: 'membership' },
  { id: 'family', type: 'FAMILY', price: 3450, pax: 4 },
];

export const SELLER = {
  name: 'Fundação das Marés',
  address: 'Cais das Naus 12\n1990-173 Lisboa',
  tax_id: 'PT501234560',
};

/** It is between 12:00 and 13:00 in this museum, so its running slot lasts for at least another hour. */
export function museum(id, others = {}) {
  const timed = { kind: 'timed', slot_minutes: 120, visit_minutes: 120, units: UNITS };
  return {
    id,
    name: 'Museum of Tides',
    city: 'Lisbon',
    time_zone: TIME_ZONE,
    currency: 'EUR',
    tax_basis_points: 600,
    building_capacity: 900,
    opening: [{ days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], from: '08:00', to: '22:00' }],
    seller: { ...SELLER, series: id.toUpperCase(), certified_till: true },
    goods: [
      { id: 'book', name: 'Catalogue', price: 2500 },
      { id: 'bag', name: 'Tote bag', price: 1200, tax_basis_points: 2300 },
      { id: 'donation', kind: 'donation', name: 'Donation', suggested: [200, 500] },
      {
        id: 'gift-card',
        kind: 'gift_card',
        name: 'Gift card',
        min_amount: 1000,
        max_amount: 25_000,
        suggested: [2000],
      },
    ],
    products: [
      { id: 'general', name: 'General admission', ...timed, capacity_per_slot: 150 },
      { id: 'small', name: 'Cabinet', ...timed, capacity_per_slot: 3 },
    ],
    ...others,
  };
}

export const catalogueOf = (...venues) => ({ network: { id: 'counters', name: 'Counters', language: 'en' }, venues });

/** Runs in each page before its scripts, and keeps the text of each paper across reloads. */
function recordPapers() {
  window.print = () => {
    const lines = document.querySelectorAll('.receipt :is(h1, h2, p, tr)');
    const textOf = (line) => [...(line.cells ?? [line])].map((cell) => cell.textContent.trim()).join(' ');
    const papers = JSON.parse(localStorage.getItem('story.papers') ?? '[]');
    localStorage.setItem('story.papers', JSON.stringify([...papers, [...lines].map(textOf).join('\n')]));
  };
}

/** One tab with the counter. */
export class Counter {
  taps = 0;

  constructor(parts) {
    Object.assign(this, parts);
  }

  /** A text stands for the beginning of the button's name. */
  button(name) {
    return this.page.getByRole('button', {
      name: typeof name === 'string' ? new RegExp(`^${name}(?!: one less)`) : name,
    });
  }

  async tap(...names) {
    for (const name of names) {
      this.taps += 1;
      await this.button(name).click();
    }
  }

  async choose(name) {
    this.taps += 1;
    await this.page.getByRole('radio', { name }).check();
  }

  fill(label, text) {
    return this.page.getByLabel(label, { exact: true }).fill(text);
  }

  /** Waits for a text on the screen, as opposed to the paper. */
  see(text) {
    return this.page.locator('main, .notice').filter({ hasText: text }).first().waitFor();
  }

  on(screen) {
    return this.page.locator(`main[data-screen=${screen}]:not([inert])`).waitFor();
  }

  papers() {
    return this.page.evaluate(() => JSON.parse(localStorage.getItem('story.papers') ?? '[]'));
  }

  /** The paper that `action` prints. */
  async paperOf(action) {
    const { length } = await this.papers();
    await action();
    return until(async () => (await this.papers())[length], 'the counter prints');
  }

  /** Taps, and returns the paper. */
  sell(...names) {
    return this.paperOf(() => this.tap(...names));
  }

  /** Types as a hand scanner does, but in one call. */
  scan(text) {
    const type = (keys) => keys.forEach((key) => window.dispatchEvent(new KeyboardEvent('keydown', { key })));
    return this.page.evaluate(type, [...text, 'Enter']);
  }

  async openDrawer(float, currency = 'EUR') {
    await this.tap('Drawer');
    await this.fill(`Cash in it now, ${currency}`, float);
    await this.tap('Open the drawer');
    await this.on('sell');
  }

  async find(text) {
    await this.tap('Bookings');
    await this.fill('Reference, e-mail or ticket', text);
    await this.tap('Find');
    await this.on('booking');
  }
}

/** Waits until the proxy has lost the response to a request that succeeded. */
export const untilLost = ({ proxy }, match) =>
  until(() => proxy.matching(match).some(({ fault, status }) => fault && status < 300), 'a success is lost');

/** Taps while every response to `match` is lost, and then reloads the page on a healthy network. */
export async function loseAndReload(counter, match, button) {
  const rule = counter.proxy.loseResponse(match);
  await counter.tap(button);
  await counter.see('No answer yet.');
  await untilLost(counter, match);
  await counter.page.goto('about:blank');
  rule.remove();
  await counter.page.goBack();
}

/** Reads the first QR code of the paper from its drawing. */
export async function printedCode(page, selector) {
  const svg = page.locator(`.receipt ${selector} svg`).first();
  const { side, pixels } = await svg.evaluate((drawing) => {
    const side = (drawing.viewBox.baseVal.width + 4) * 4;
    const canvas = new OffscreenCanvas(side, side).getContext('2d');
    canvas.fillStyle = 'white';
    canvas.fillRect(0, 0, side, side);
    canvas.fillStyle = 'black';
    canvas.setTransform(4, 0, 0, 4, 8, 8);
    canvas.fill(new Path2D(drawing.firstElementChild.getAttribute('d')));
    return { side, pixels: canvas.getImageData(0, 0, side, side).data };
  });
  return decodeQR({ width: side, height: side, data: pixels });
}

export const referenceOn = (paper) => /Booking (\S+)/.exec(paper)[1];

/** Helpers for the result of `setUpStories`. */
export function counterStories({ cluster, api, browser }) {
  async function signIn(counter, venue, name = 'Counter 1') {
    const { path } = await api.post(`/v1/admin/venues/${venue}/sign-in-links`, { name, role: 'counter' });
    await counter.page.goto(counter.proxy.url + path);
    await counter.page.locator('button.main + p').waitFor();
    await counter.page.locator('button.main').click();
    await counter.page.locator('main[data-screen]').waitFor();
    return counter;
  }

  async function openDevice(t, { target = cluster.url, ...options } = {}) {
    const proxy = await startProxy(t, target);
    const opened = await browser.open(t, options);
    await opened.context.addInitScript(recordPapers);
    return new Counter({ ...opened, proxy });
  }

  return {
    signIn,
    openDevice,
    openCounter: async (t, venue, { name, ...options } = {}) => signIn(await openDevice(t, options), venue, name),

    async slotAt(venue, product, time, days = 0) {
      const slots = await api.slots(venue, product, dayFromNow(days, TIME_ZONE));
      return slots.find(({ id }) => id.includes(`T${time}`));
    },

    /** The number of ledger lines for each reason, and the balance of each account. */
    async ledgerOf(venue) {
      const { data } = await api.get(`/v1/venues/${venue}/ledger?limit=200`);
      const [reasons, balances] = [{}, {}];
      for (const { reason, postings } of data) {
        reasons[reason] = (reasons[reason] ?? 0) + 1;
        for (const { account, amount } of postings) balances[account] = (balances[account] ?? 0) + amount;
      }
      return { reasons, balances };
    },
  };
}
