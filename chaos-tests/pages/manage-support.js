/** What the stories of the manager's pages share: a catalogue, sales, and a signed-in manager. */

import { readFile } from 'node:fs/promises';

import { Api } from './support/api.js';
import { dayFromNow, setUpStories, startProxy, until } from './support/index.js';

/**
 * A zone in which it is now between 11:00 and 15:00, so that "today" has slots left and does not end during a story.
 * It differs from the browser's, UTC. In the names of these zones, a minus means east of Greenwich.
 */
const offset = 12 - new Date().getUTCHours() || 1;
export const ZONE = `Etc/GMT${offset > 0 ? '-' : '+'}${Math.abs(offset)}`;

export const dayIn = (days) => dayFromNow(days, ZONE);

/** A museum that is open every day, and has a slot of 20 places every half hour. */
export function museum(id, others = {}) {
  const units = [
    { id: 'adult', type: 'ADULT', price: 1400 },
    { id: 'youth', type: 'YOUTH', price: 700, min_age: 13, max_age: 17 },
  ];
  const general = { id: 'general', name: 'General admission', kind: 'timed', slot_minutes: 30, visit_minutes: 60 };
  return {
    id,
    name: 'Museum of Tides',
    city: 'Lisbon',
    time_zone: ZONE,
    currency: 'EUR',
    tax_basis_points: 600,
    building_capacity: 900,
    exits_scanned: true,
    opening: [{ days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], from: '10:00', to: '18:00' }],
    seller: { name: 'Tides Foundation', address: 'Quay 1\nLisbon', tax_id: `PT-${id}`, certified_till: false },
    goods: [{ id: 'book', name: 'Book of tides', price: 2500 }],
    products: [
      { ...general, capacity_per_slot: 20, book_ahead_days: 14, units },
      { id: 'day', name: 'Day pass', kind: 'day', capacity_per_day: 100, book_ahead_days: 14, units },
    ],
    ...others,
  };
}

/** One browser tab of a manager, behind a proxy of its own. */
class Manager {
  constructor(parts) {
    Object.assign(this, parts);
  }

  /** Opens a screen, such as `calendar?day=2027-01-15`, and waits until it has loaded. */
  async go(address) {
    const url = `${this.proxy.url}/staff/manage/${this.venue}#${address}`;
    if (!this.page.url().startsWith(this.proxy.url)) await this.page.goto(url);
    else {
      // The page moves the focus when the new screen is complete.
      await this.page.evaluate((url) => {
        document.activeElement.blur();
        const moved = new Promise((resolve) => addEventListener('focusin', () => resolve(), { once: true }));
        if (location.href === url) dispatchEvent(new Event('hashchange'));
        else location.assign(url);
        return moved;
      }, url);
    }
    await this.page.waitForFunction(() => document.querySelector('h1') && !document.querySelector('.loading'));
  }

  button(name) {
    return this.page.getByRole('button', { name, disabled: false });
  }

  link(name) {
    return this.page.getByRole('link', { name });
  }

  field(label) {
    return this.page.getByLabel(label, { exact: true }).filter({ visible: true });
  }

  /** Waits until a text is visible. */
  see(text) {
    return this.page.getByText(text).filter({ visible: true }).first().waitFor();
  }

  /** Waits for a table row that has all these texts. */
  seeRow(...texts) {
    return texts
      .reduce((rows, hasText) => rows.filter({ hasText }), this.page.locator('tr'))
      .first()
      .waitFor();
  }

  /** Waits until an element has the focus. */
  untilFocused(locator) {
    return until(() => locator.evaluate((element) => element === document.activeElement), `${locator} has the focus`);
  }

  /** Clicks a button, and returns the name and content of the file that the browser saves. */
  async download(name) {
    const [file] = await Promise.all([this.page.waitForEvent('download'), this.button(name).click()]);
    return { name: file.suggestedFilename(), content: await readFile(await file.path(), 'utf8') };
  }
}

/** Starts a cluster with these museums, and a browser. Returns them with the shared steps. */
export async function setUpManagers(...venues) {
  const catalogue = { network: { id: 'lisbon', name: 'Lisbon Museums', language: 'en' }, venues };
  const { cluster, api, browser } = await setUpStories({ catalogue, nodes: 1, shards: 1 });

  /** The slot of the general admission that begins at a local time such as `11:00`. */
  async function slotAt(venue, day, time = '11:00', product = 'general') {
    const { slots } = await api.get(`/v1/venues/${venue}/slots?day=${day}&product=${product}`);
    return slots.find(({ id }) => id.includes(`T${time}`));
  }

  /** An unpaid order of a visitor. */
  const placeOrder = (venue, slot, quantity = 2, others = {}) =>
    api.as().post('/v1/orders', { venue, lines: [{ slot, unit: 'adult', quantity }], ...others });

  return {
    cluster,
    api,
    browser,
    slotAt,
    placeOrder,
    catalogueOf: (venue) => api.get(`/v1/admin/venues/${venue}/catalogue`),

    /** An order that a visitor with an e-mail address has paid online. */
    async paidOrder(venue, slot, quantity) {
      const { id } = await placeOrder(venue, slot, quantity, { contact: { email: 'ana@example.org', language: 'en' } });
      const { redirect_url } = await api.as().post(`/v1/orders/${id}/payments`, { return_url: cluster.url });
      await new Api(cluster.providerUrl).post('/demo/pay', { redirect_url, card: 'ok' });
      return until(async () => {
        const order = await api.as().post(`/v1/orders/${id}/confirm`);
        return order.status === 'done' && order;
      }, 'the order is paid');
    },

    /** A sale at the counter, by card unless `payment` says otherwise. */
    sell: (venue, slot, adult = 1, payment = { method: 'card' }) =>
      api.book({ venue, slot, units: { adult }, channel: 'counter', payment }),

    /** Signs a new token in, and opens a screen. The other options are those of `browser.open`. */
    async signIn(
      t,
      venue,
      address,
      { role = 'manager', venues = [venue], name, target = cluster.url, ...options } = {},
    ) {
      const token = await api.createToken(role, venues, name);
      const proxy = await startProxy(t, target);
      const manager = new Manager({ ...(await browser.open(t, options)), proxy, venue });
      const headers = { authorization: `Bearer ${token}` };
      await manager.context.request.post(`${proxy.url}/v1/session`, { headers, data: {}, failOnStatusCode: true });
      if (address) await manager.go(address);
      return manager;
    },
  };
}
