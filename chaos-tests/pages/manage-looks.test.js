/** Stories about the manager's screens: accessibility, narrow phones, languages, hostile names and size. */

import assert from 'node:assert/strict';
import { request as sendRequest } from 'node:http';
import { test } from 'node:test';

import { dayIn, museum, setUpManagers } from './manage-support.js';
import { checkAccessibility, screenshot, serve } from './support/index.js';

const HOSTILE = `<script>alert(1)</script>"'{n}<img src=x>${'W'.repeat(30)}`;

const hostile = museum('hostile', { name: HOSTILE });
for (const part of [...hostile.products, ...hostile.products[0].units, ...hostile.goods, hostile.seller])
  part.name = HOSTILE;
const venues = [museum('tides'), hostile];
for (const { name, products } of venues) {
  products[0].price_rules = [{ name: name === HOSTILE ? name : 'Early bird', min_days_ahead: 7, basis_points: -1000 }];
}
const { api, cluster, paidOrder, sell, signIn, slotAt } = await setUpManagers(...venues);

/** Gives every screen of a museum something to show. Returns the screens: name, address, and what to do there. */
async function furnish(venue, label) {
  const day = dayIn(2);
  const { id: slot } = await slotAt(venue, day);
  await api.post(`/v1/venues/${venue}/drawers/till-1/open`, { float: { amount: 10_000, currency: 'EUR' } });
  await paidOrder(venue, slot, 2);
  const { reference } = await sell(venue, slot, 16, { method: 'cash', drawer: 'till-1' });
  await sell(venue, (await slotAt(venue, dayIn(0), '15:00')).id, 18);
  await sell(venue, (await slotAt(venue, dayIn(3))).id);
  const bill = await sell(venue, (await slotAt(venue, dayIn(4))).id, 10, { method: 'account' });
  const amount = { amount: 1000, currency: 'EUR' };
  await api.post(`/v1/venues/${venue}/owed/${bill.reference}/settle`, { method: 'transfer', amount });
  await api.post(`/v1/venues/${venue}/drawers/till-1/take-out`, { amount, note: label.slice(0, 60) });
  const returned = await sell(venue, (await slotAt(venue, dayIn(4))).id);
  await api.post(`/v1/bookings/${returned.id}/cancel`);
  await api.put(`/v1/admin/venues/${venue}/slots/${encodeURIComponent(slot)}`, { capacity: 21 });
  await api.put(`/v1/admin/venues/${venue}/catalogue/closed-days/${dayIn(3)}`);
  await api.post('/v1/admin/promo-codes', {
    code: venue,
    basis_points: 1000,
    limit: 5,
    venues: [venue],
    products: ['general'],
  });
  await api.post(`/v1/admin/venues/${venue}/gift-cards`, {
    amount: { amount: 2000, currency: 'EUR' },
    reason: 'goodwill',
  });
  await api.post(`/v1/admin/venues/${venue}/sign-in-links`, { name: label.slice(0, 60) });

  const submit = (page) => page.locator('form button.main').click();
  async function edit(page) {
    await page.locator('#field-capacity_per_slot').fill('10');
    await page.locator('#field-units-0-price').fill('15');
    await page.locator('.preview .main').waitFor();
  }
  async function unfold(page) {
    await page.locator('.preview .decide button').first().click();
    for (const summary of ['.unit > details > summary', 'li:not(.unit) > details > summary'])
      await page.locator(summary).first().click();
  }
  async function invite(page) {
    await page.locator('#field-name').fill(label.slice(0, 60));
    await submit(page);
    await page.locator('.qr').waitFor();
  }
  return [
    ['today', 'today', (page) => page.locator('.todo').waitFor()],
    ['calendar', `calendar?day=${day}&product=general`],
    ['slot', `slot?${new URLSearchParams({ day, id: slot })}`],
    ['close', `close?day=${day}`],
    ['products', 'products'],
    ['product', 'product?id=general', edit],
    ['product-details', undefined, unfold],
    ['good', 'good?id=book'],
    ['venue', 'venue'],
    ['seller', 'seller'],
    ['promo-codes', 'promo-codes'],
    ['promo-code', `promo-codes?code=${venue}`],
    ['promo-code-errors', 'promo-codes?new=true', submit],
    ['gift-cards', 'gift-cards'],
    ['gift-card', 'gift-cards?number=1'],
    ['gift-card-new', 'gift-cards?new=true'],
    ['bookings', `bookings?day=${day}`],
    ['booking', `booking?reference=${reference}`, (page) => page.locator('#ask').click()],
    ['visitors', `visitors?day=${day}`],
    ['owed', 'owed'],
    ['owed-refund', `owed?booking=${returned.reference}`],
    ['owed-unpaid', `owed?booking=${bill.reference}`],
    ['report', 'reports'],
    ['report-days', `reports?kind=revenue&from=${dayIn(-1)}&to=${dayIn(0)}`],
    ['invoices', 'invoices'],
    ['staff', 'staff', (page) => page.locator('[data-revoke]').first().click()],
    ['invite', 'invite', invite],
    ['audit', 'audit'],
  ];
}

const screens = { tides: await furnish('tides', 'South door'), hostile: await furnish('hostile', HOSTILE) };

/** Visits every screen. None may show a failure or scroll sideways. */
async function tour(manager, check) {
  const { page, venue } = manager;
  for (const [name, address, act] of screens[venue]) {
    if (address) await manager.go(address);
    await act?.(page);
    await check?.(name);
    const { isTooWide, failure } = await page.evaluate(() => ({
      isTooWide: document.documentElement.scrollWidth > innerWidth,
      failure:
        document.querySelector('.failure')?.textContent ??
        /undefined|NaN|\[object/.exec(document.body.textContent)?.[0],
    }));
    assert.deepEqual({ name, isTooWide, failure }, { name, isTooWide: false, failure: undefined });
  }
}

// Light, dark and Arabic are each seen at both widths.
const LOOKS = {
  'light-narrow': { device: 'narrow' },
  'light-desktop': {},
  'arabic-dark-narrow': { device: 'narrow', locale: 'ar', dark: true },
  'arabic-dark-desktop': { locale: 'ar', dark: true },
};
for (const [look, options] of Object.entries(LOOKS)) {
  test(`every screen is accessible and fits: ${look}`, async (t) => {
    const manager = await signIn(t, 'tides', undefined, options);
    await tour(manager, async (name) => {
      await screenshot(manager.page, `manage-${look}-${name}`);
      await checkAccessibility(manager.page);
    });
    assert.equal(await manager.page.locator('html').getAttribute('dir'), options.locale ? 'rtl' : 'ltr');
  });
}

test('hostile names stay text, and fit 320 px with the long words of German', async (t) => {
  const manager = await signIn(t, 'hostile', undefined, { device: 'narrow', locale: 'de' });
  const named = [];
  await tour(manager, async (name) => {
    await screenshot(manager.page, `manage-hostile-${name}`);
    assert.equal(await manager.page.locator('body script, body img').count(), 0, name);
    if ((await manager.page.locator('main').textContent()).includes(HOSTILE.slice(0, 60))) named.push(name);
  });
  for (const name of ['slot', 'products', 'product', 'seller', 'bookings', 'booking', 'staff', 'audit']) {
    assert.ok(named.includes(name), `the screen ${name} shows the name`);
  }
});

test('a first visit takes at most 90 KB', async (t) => {
  // Only bodies count: staff need HTTPS, and HTTP/2 reduces repeated headers to a few bytes.
  let bytes = 0;
  const target = await serve(t, (request, response) => {
    const { method, url: path, headers } = request;
    const forwarded = sendRequest(cluster.url, { method, path, headers }, (upstream) => {
      upstream.on('data', (chunk) => (bytes += chunk.length));
      upstream.pipe(response.writeHead(upstream.statusCode, upstream.headers));
      response.once('close', () => upstream.destroy());
    });
    request.pipe(forwarded.on('error', () => response.destroy()));
  });
  // Arabic has the largest texts, and the editor of a product the most code.
  const manager = await signIn(t, 'tides', 'today', { locale: 'ar', target });
  t.diagnostic(`today: ${bytes} bytes in ${manager.proxy.requests.length} requests`);
  await manager.go('product?id=general');
  t.diagnostic(`with the editor: ${bytes} bytes`);
  assert.ok(bytes <= 90_000, `${bytes} bytes`);
});
