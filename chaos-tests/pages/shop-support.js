/** What the stories of the shop share: a catalogue, a visitor with the steps of a purchase, and views behind the pages. */

import assert from 'node:assert/strict';

import decodeQR from '../../router/web/static/vendor/qr/decode.js';
import { dayFromNow, setUpStories, startProxy, until } from './support/index.js';
import { Api } from './support/api.js';

export const EMAIL = 'ana@example.org';
export const HOLD = /^POST \/shop\/\w+\/hold/;
const ORDER_PATH = /^\/order\/\w+\/(\w{20,})/;

export const UNITS = [
  { id: 'adult', type: 'ADULT', price: 1400 },
  { id: 'youth', type: 'YOUTH', price: 700, min_age: 13, max_age: 17 },
  { id: 'child', type: 'CHILD', price: 0, max_age: 12, accompanied_by: ['adult'] },
  { id: 'member', type: 'OTHER', price: 0, requires: 'membership' },
];

/** An item, one that only the counter sells, a donation and a gift card. */
export const GOODS = [
  { id: 'catalogue', name: 'Catalogue', price: 2500, tax_basis_points: 2300, max_quantity: 3 },
  { id: 'locker', name: 'Locker', price: 100, online: false },
  { id: 'donation', kind: 'donation', name: 'Donation', max_amount: 50_000, suggested: [200, 500, 1000] },
  { id: 'card', kind: 'gift_card', name: 'Gift card', min_amount: 1000, suggested: [2500, 5000], valid_months: 36 },
];

/** A product with a slot of 20 places every half hour. */
export function timed(id, name, others = {}) {
  const slots = { slot_minutes: 30, visit_minutes: 90, capacity_per_slot: 20, book_ahead_days: 120 };
  return { id, name, kind: 'timed', ...slots, units: UNITS, ...others };
}

export function dayPass(id, name) {
  return { id, name, kind: 'day', capacity_per_day: 100, book_ahead_days: 120, units: UNITS };
}

/** A museum in Lisbon that is open every day. */
export function museum(id, others = {}) {
  return {
    id,
    name: 'Museum of Tides',
    city: 'Lisbon',
    address: 'Cais do Marégrafo 1, 1200-450 Lisboa',
    theme: { colour: '#0f5a78', pattern: 'tides' },
    time_zone: 'Europe/Lisbon',
    currency: 'EUR',
    tax_basis_points: 600,
    building_capacity: 900,
    payment: 'required',
    checkout_minutes: 10,
    opening: [{ days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], from: '10:00', to: '18:00' }],
    products: [
      timed('general', 'General admission'),
      timed('garden', 'Garden', { units: [{ id: 'adult', type: 'ADULT', price: 0 }] }),
      dayPass('day', 'Day pass'),
    ],
    ...others,
  };
}

/** A pass for the general admission of these museums, at 19 euros for an adult. */
export function pass(id, name, venues) {
  return {
    id,
    name,
    currency: 'EUR',
    legs: venues.map((venue) => ({ venue, product: 'general' })),
    units: [{ id: 'adult', price: 1900, legs: Object.fromEntries(venues.map((venue) => [venue, 'adult'])) }],
  };
}

export const LINKS = Object.fromEntries(
  ['terms', 'privacy', 'imprint'].map((name) => [name, `https://museums.example/${name}`]),
);

export function network(id, venues, { bundles = [], name = 'Lisbon Museums' } = {}) {
  return { network: { id, name, language: 'en', max_units_per_booking: 40, links: LINKS }, venues, bundles };
}

/** The museums `tides` and `tiles`, the pass `both`, and any further museums. */
export function lisbon(...others) {
  const tiles = museum('tiles', { name: 'House of Tiles', theme: { colour: '#2747a8', pattern: 'azulejo' } });
  const bundles = [pass('both', 'River Pass', ['tides', 'tiles'])];
  return network('lisbon', [museum('tides'), tiles, ...others], { bundles });
}

let daysTaken = 0;

/**
 * A day that no other story of this file uses, from the third of the next month on. So the way to it through the
 * calendar does not depend on today's date, and all its slots are in the future.
 */
export function ownDay() {
  const [year, month] = dayFromNow(0, 'Europe/Lisbon').split('-').map(Number);
  return new Date(Date.UTC(year, month, 3 + daysTaken++)).toISOString().slice(0, 10);
}

/** Finds `Saturday 16 January` or `Sat 16 Jan` in a text. */
export function dayInWords(day) {
  const [weekday, date, month] = new Date(day).toUTCString().split(/,? /);
  return new RegExp(`${weekday}\\w*,? ${Number(date)} ${month}`);
}

/** One browser tab, behind a proxy of its own. The steps of a purchase work in every language. */
export class Visitor {
  constructor(parts) {
    Object.assign(this, parts);
  }

  go(path) {
    return this.page.goto(this.proxy.url + path);
  }

  button(name) {
    return this.page.getByRole('button', { name });
  }

  link(name) {
    return this.page.getByRole('link', { name, exact: true });
  }

  /** Waits until a text is visible. */
  see(text) {
    return this.page.getByText(text).filter({ visible: true }).first().waitFor();
  }

  /** Clicks a link or button, and waits until the next page has run its script. */
  async follow(target, action = () => target.click()) {
    await Promise.all([this.page.waitForEvent('load'), action()]);
  }

  /** Presses the page's one main button, and waits for the next page. */
  proceed() {
    return this.follow(this.page.locator('button.main'));
  }

  /** Turns the calendar to a day, and opens it. `stop` is the position of a museum in a pass. */
  async chooseDay(day, stop = 0) {
    const calendar = this.page.locator('nav.days').nth(stop);
    const link = calendar.locator(`td a[href*="${stop ? `day${stop + 1}=` : ''}${day}"]`);
    for (let turns = 0; turns < 3 && (await link.count()) !== 1; turns += 1) {
      await this.follow(calendar.locator('.turn a').last());
    }
    // The first free day of a month is open already.
    if (!(await link.getAttribute('aria-current'))) await this.follow(link);
  }

  number(unit) {
    return this.page.locator(`input[type=number][name="n.${unit}"]`);
  }

  time(time, stop = 0) {
    return this.page.locator(`input[type=radio][name="slot${stop ? stop + 1 : ''}"][value*="T${time}"]`);
  }

  /** Opens the form of a day, and fills it in. */
  async choose(day, { venue = 'tides', product = 'general', people = { adult: 2 }, time = '11:00', lang = 'en' } = {}) {
    await this.go(`/shop/${lang}/${venue}/${product}/${day}`);
    for (const [unit, count] of Object.entries(people)) await this.number(unit).fill(String(count));
    await this.time(time).check();
  }

  /** Holds places, and ends on the page of the hold. */
  async hold(day, choices) {
    await this.choose(day, choices);
    await this.proceed();
    await this.untilHeld();
  }

  async untilHeld() {
    await this.page.getByRole('timer').waitFor();
    await this.page.waitForLoadState();
  }

  /** Goes from the page of the hold to the provider's page. */
  async beginPayment(email = EMAIL) {
    await this.page.locator('#email').fill(email);
    await this.proceed();
    await this.page.getByText('fake payment provider').waitFor();
  }

  payByCard() {
    return this.page.getByRole('button', { name: 'Pay by card', exact: true }).click();
  }

  /** Goes from the page of the hold to the tickets. */
  async pay() {
    await this.beginPayment();
    await this.payByCard();
    await this.untilTickets();
  }

  async untilTickets() {
    await this.page.locator('svg.code').first().waitFor();
    await this.page.waitForLoadState();
  }

  /** The id of the order that the tab shows. */
  get orderId() {
    return new URL(this.page.url()).pathname.match(ORDER_PATH)[1];
  }

  order() {
    return this.api.get(`/v1/orders/${this.orderId}`);
  }

  /** The seconds that the countdown shows. */
  async countdown() {
    const [minutes, seconds] = (await this.page.getByRole('timer').textContent()).split(':').map(Number);
    return minutes * 60 + seconds;
  }

  /** Asserts that the countdown is between the server's seconds just before and just after it is read. */
  async assertCountdownIsRight() {
    let seen;
    const isRight = async () => {
      seen = [(await this.order()).expires_in, await this.countdown(), (await this.order()).expires_in];
      assert.ok(seen[0] + 2 >= seen[1] && seen[1] >= seen[2] - 2, `server, page, server: ${seen}`);
      return true;
    };
    await until(isRight, "the countdown shows the server's seconds");
  }

  /** The texts of the page's codes, read from screenshots as a gate's camera would. */
  async scanCodes(codes = this.page.locator('svg.code')) {
    const texts = [];
    for (const code of await codes.all()) {
      const png = await code.screenshot({ caret: 'initial', scale: 'css' });
      const { pixels, ...size } = await this.page.evaluate(decodePng, png.toString('base64'));
      texts.push(decodeQR({ ...size, data: new Uint8ClampedArray(Buffer.from(pixels, 'base64')) }));
    }
    return texts;
  }

  /** Downloads the calendar file, and returns its text. */
  async downloadCalendar() {
    const link = this.page.locator('a[href$=".ics"]');
    const [download] = await Promise.all([this.page.waitForEvent('download'), link.click()]);
    assert.equal(download.suggestedFilename(), 'visit.ics');
    return Buffer.concat(await (await download.createReadStream()).toArray()).toString();
  }

  /** The idempotency key of each form that was sent and matches. */
  keysSent(match = HOLD) {
    return this.proxy.matching(match).map(({ body }) => new URLSearchParams(body.toString()).get('key'));
  }

  /** Waits until the service worker has stored the open page with its files. */
  untilKept() {
    const isKept = async () => {
      const files = [...document.querySelectorAll('link[rel=stylesheet], script[src]')];
      const copies = files.map((file) => caches.match(file.href ?? file.src, { ignoreVary: true }));
      const pages = await (await caches.open('rotunda-tickets')).matchAll();
      const hasPage = pages.some((page) => page.url.includes(location.pathname.split('/').pop()));
      return navigator.serviceWorker.controller && hasPage && (await Promise.all(copies)).every(Boolean);
    };
    return until(() => this.page.evaluate(isKept), 'the service worker has kept the tickets');
  }

  /** Fails all requests, also those of the service worker. */
  disconnect() {
    this.problems.allowNetworkErrors();
    this.proxy.drop('');
  }
}

/** Runs in a page, because Node.js has no PNG decoder. */
async function decodePng(base64) {
  const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))]));
  const { width, height } = image;
  const canvas = new OffscreenCanvas(width, height).getContext('2d');
  canvas.drawImage(image, 0, 0);
  const bytes = canvas.getImageData(0, 0, width, height).data;
  let pixels = '';
  for (let at = 0; at < bytes.length; at += 8192) pixels += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return { width, height, pixels: btoa(pixels) };
}

/** The codes of an order's valid tickets. */
export const validCodes = (order) => order.tickets.filter(({ status }) => status !== 'void').map(({ qr }) => qr);

/** Starts a cluster, of one node unless `options` say otherwise, and a browser. Returns them with the shared steps. */
export async function setUpShop(options) {
  const { cluster, api, browser } = await setUpStories({ nodes: 1, shards: 2, ...options });
  const provider = new Api(cluster.providerUrl);

  /** The id of the slot that begins at a local time such as `11:00`. */
  async function slotAt(day, time, venue = 'tides', product = 'general') {
    return (await api.slots(venue, product, day)).find(({ id }) => id.includes(`T${time}`)).id;
  }

  /** Waits for a slot, because a router's copy of the free places may be a second old. */
  function untilListed(day, venue, isChanged) {
    return until(async () => (await api.slots(venue, 'general', day)).some(isChanged), 'the router lists the change');
  }

  /** Holds places through the API, as the shop would. With `pass: [id, ...venues]` at several museums. */
  async function placeOrder(
    day,
    { venue = 'tides', product, time = '11:00', people = { adult: 2 }, pass, goods } = {},
  ) {
    if (pass) {
      const slots = await Promise.all(pass.slice(1).map((leg) => slotAt(day, time, leg)));
      return api.as().post('/v1/orders', { bundle: pass[0], units: people, slots });
    }
    const slot = await slotAt(day, time, venue, product);
    const lines = Object.entries(people).map(([unit, quantity]) => ({ slot, unit, quantity }));
    return api.as().post('/v1/orders', { venue, lines, goods });
  }

  /** Pays what an order costs at the provider, without the buyer's return. */
  async function payAtProvider({ id }) {
    const { redirect_url } = await api.as().post(`/v1/orders/${id}/payments`, { return_url: cluster.url });
    await provider.post('/demo/pay', { redirect_url, card: 'ok' });
  }

  return {
    cluster,
    api,
    browser,
    slotAt,
    placeOrder,
    payAtProvider,

    /** A new visitor. Without `reducedMotion: 'no-preference'` pages change without an animation, which saves time. */
    async arrive(t, { browser: own = browser, ...options } = {}) {
      const proxy = await startProxy(t, cluster.url);
      return new Visitor({ ...(await own.open(t, { reducedMotion: 'reduce', ...options })), proxy, api });
    },

    /** A paid order, for stories that begin with tickets. */
    async paidOrder(day, choices) {
      const order = await placeOrder(day, choices);
      await api.as().put(`/v1/orders/${order.id}/contact`, { email: EMAIL });
      if (order.total.amount > 0) await payAtProvider(order);
      return until(async () => {
        const confirmed = await api.as().post(`/v1/orders/${order.id}/confirm`);
        return confirmed.status === 'done' && confirmed;
      }, 'the order is paid');
    },

    /** Waits for the mail to this address whose subject matches, and returns it with its text. */
    async mailTo(address, subject) {
      const mailbox = new Api(cluster.mailboxUrl);
      const find = async () =>
        (await mailbox.get(`/api/mails?to=${address}`)).mails.find((mail) => subject.test(mail.subject));
      return mailbox.get(`/api/mails/${(await until(find, `the mail ${subject} arrives`)).id}`);
    },

    /** The statuses of the holds and sales of a day. */
    async bookingsOn(day, venue = 'tides') {
      return (await api.get(`/v1/venues/${venue}/bookings?day=${day}`)).data.map(({ status }) => status);
    },

    /** Sets `capacity` or `closed` of a slot of the general admission. */
    async changeSlot(day, time, change, venue = 'tides') {
      const { id, status, vacancies } = await api.put(
        `/v1/admin/venues/${venue}/slots/${await slotAt(day, time, venue)}`,
        change,
      );
      await untilListed(day, venue, (slot) => slot.id === id && slot.status === status && slot.vacancies === vacancies);
    },

    /** Lets another visitor hold all places of a slot of the general admission. */
    async sellOut(day, time, venue = 'tides') {
      const [{ slot: id }] = (await placeOrder(day, { venue, time, people: { adult: 20 } })).legs[0].items;
      await untilListed(day, venue, (slot) => slot.id === id && slot.vacancies === 0);
    },

    /** Returns a function that tells how much the provider has captured and refunded since this call. */
    async watchMoney() {
      const sums = async () => {
        const { payments } = await provider.get('/demo/book');
        const sum = (name) => payments.reduce((total, payment) => total + payment[name], 0);
        return { captured: sum('captured'), refunded: sum('refunded') };
      };
      const before = await sums();
      return async () => {
        const now = await sums();
        return { captured: now.captured - before.captured, refunded: now.refunded - before.refunded };
      };
    },

    /** Injects faults into the provider until the story ends, or until the returned function is called. */
    async breakProvider(t, ...faults) {
      const mend = () => provider.post('/demo/faults', { faults: [] });
      t.after(mend);
      await provider.post('/demo/faults', { faults });
      return mend;
    },

    /** Uses up a museum's quota, so that the API answers 429 until the story ends or the returned function is called. */
    async exhaustQuota(t, venue) {
      // Only requests that reach the museum's shard count, which the router's caches would prevent for a page.
      const probe = `/v1/venues/${venue}/bookings?day=${dayFromNow(1)}`;
      const isRefused = async () => (await api.send('GET', probe)).status === 429;
      const lift = async () => {
        await api.put('/v1/admin/limits', { limits: [] });
        await until(async () => !(await isRefused()), 'the quota is lifted');
      };
      t.after(lift);
      await api.put('/v1/admin/limits', { limits: [{ venue, quota: '1/999m' }] });
      await until(isRefused, 'the quota is used up');
      return lift;
    },
  };
}
