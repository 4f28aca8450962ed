/** What passes between browser and shop, with the demo's museums: the budgets, caching, and the secrecy of an order. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { setUpShop } from './shop-support.js';
import { dayFromNow } from './support/index.js';

const VENUE = 'lisbon-tides';
const PAGE_BUDGET = { bytes: 25_000, requests: 5 };
const PURCHASE_BUDGET = { bytes: 60_000, requests: 20 };
const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/;

const { api, arrive, paidOrder, placeOrder, slotAt } = await setUpShop();

/** A Saturday of the next month on which both museums in Lisbon are open: the longest form, and the longest way to it. */
const day = (() => {
  const [year, month] = dayFromNow(0, 'Europe/Lisbon').split('-').map(Number);
  const second = new Date(Date.UTC(year, month, 8));
  return new Date(Date.UTC(year, month, 14 - second.getUTCDay())).toISOString().slice(0, 10);
})();

/** Prints what the proxy has counted, with HTTP/1.1 headers, and returns a text if it is over the budget. */
function measure(t, name, proxy, budget) {
  const figures = `${name}: ${(proxy.bytes / 1000).toFixed(1)} KB, ${proxy.requests.length} requests`;
  t.diagnostic(figures);
  if (proxy.bytes <= budget.bytes && proxy.requests.length <= budget.requests) return [];
  return [[figures, ...proxy.requests.map(({ method, path, bytes }) => `  ${method} ${path} ${bytes}`)].join('\n')];
}

test('the first visit of any page takes at most 25 KB and 5 requests', async (t) => {
  const venue = VENUE;
  const [held, paid, both, exchanging, slot] = await Promise.all([
    placeOrder(day, { venue }),
    paidOrder(day, { venue, people: { adult: 2, child: 2 } }),
    paidOrder(day, { pass: ['lisbon-pass', venue, 'lisbon-azulejo'] }),
    paidOrder(day, { venue }),
    slotAt(day, '12:00', venue),
  ]);
  const lines = [{ slot, unit: 'adult', quantity: 3 }];
  await api.as().post(`/v1/orders/${exchanging.id}/rebook`, { venue, lines });
  const review = `/order/en/new?${new URLSearchParams({ venue, product: 'general', slot, 'n.adult': 2 })}`;
  const pages = {
    museums: '/shop/en',
    'museums in Arabic': '/shop/ar',
    museum: `/shop/en/${venue}`,
    form: `/shop/en/${venue}/general/${day}`,
    'form in Arabic': `/shop/ar/${venue}/general/${day}`,
    'form of a pass': `/pass/en/lisbon-pass?day=${day}&day2=${day}`,
    'embedded form': `/embed/en/${venue}/general/${day}`,
    'check your order': review,
    'sold out': `${review}&refused=sold_out`,
    hold: `/order/en/${held.id}`,
    'four tickets': `/order/en/${paid.id}`,
    'four tickets of a pass': `/order/en/${both.id}`,
    'tickets with an unpaid change': `/order/en/${exchanging.id}`,
    change: `/order/en/${paid.id}/change`,
    cancel: `/order/en/${paid.id}/cancel`,
    lookup: '/order/en',
  };
  const excesses = [];
  for (const [name, path] of Object.entries(pages)) {
    const ana = await arrive(t, { device: 'narrow' });
    await ana.go(path);
    if (name.includes('tickets')) await ana.untilKept();
    excesses.push(...measure(t, name, ana.proxy, PAGE_BUDGET));
    await ana.page.close();
  }
  assert.ok(excesses.length === 0, excesses.join('\n'));
});

test('the way from a museum to its tickets', async (t) => {
  const ana = await arrive(t, { device: 'phone' });
  const toProvider = [];
  ana.context.on('request', (request) => request.url().startsWith(ana.proxy.url) || toProvider.push(request));
  await ana.go(`/shop/en/${VENUE}`);
  await ana.follow(ana.page.getByRole('link', { name: 'General admission' }).first());
  await ana.chooseDay(day);
  await ana.button('More: Adult').click();
  await ana.time('11:00').check();
  await ana.proceed();
  await ana.beginPayment();
  const returnAddress = await ana.link('Back to the shop').getAttribute('href');
  const providerPage = await ana.page.content();
  await ana.payByCard();
  await ana.untilTickets();
  await ana.untilKept();
  const { orderId, proxy } = ana;

  await t.test('takes at most 60 KB and 20 requests', (t) => {
    assert.deepEqual(measure(t, 'museum to tickets', proxy, PURCHASE_BUDGET), []);
  });

  await t.test('is never stored by a cache from the hold on', () => {
    const isPrivate = ({ method, path }) => method === 'POST' || /^\/order\/(?!sw\.js)/.test(path);
    assert.ok(proxy.matching(isPrivate).length >= 5);
    for (const { path, responseHeaders: headers } of proxy.matching(isPrivate)) {
      const protection = ['cache-control', 'x-robots-tag', 'referrer-policy'].map((name) => headers[name]);
      assert.deepEqual(protection, ['no-store', 'noindex', 'same-origin'], path);
    }
    assert.ok(proxy.requests.every(({ responseHeaders }) => !responseHeaders['set-cookie']));
  });

  await t.test("does not give the order's id to the provider", async () => {
    assert.match(returnAddress, /\/order\/en\/return\/\w/);
    assert.ok(toProvider.length > 0);
    const requests = toProvider.map(async (request) => request.url() + JSON.stringify(await request.allHeaders()));
    const returns = proxy.matching('/return/').map(({ path }) => path);
    for (const text of [providerPage, ...returns, ...(await Promise.all(requests))]) {
      assert.ok(!text.toUpperCase().includes(orderId), text);
    }
  });
});

test('a page that caches may share has no key, and a page with a key is not stored', async () => {
  const slot = await slotAt(day, '12:00', VENUE);
  const key = crypto.randomUUID();
  const query = new URLSearchParams({ venue: VENUE, product: 'general', slot, 'n.adult': 2, key });
  const read = (path) => api.as().send('GET', path);
  const forms = [`/shop/en/${VENUE}/general/${day}`, `/embed/en/${VENUE}/general`, '/pass/en/lisbon-pass'];
  for (const path of ['/shop/en', `/shop/en/${VENUE}`, ...forms]) {
    for (const address of [path, `${path}?${query}`, `${path}?${query}&refused=sold_out`]) {
      const { status, headers, body } = await read(address);
      assert.deepEqual([status, headers.get('cache-control').split(',')[0]], [200, 'public'], address);
      assert.doesNotMatch(body, /name="key"/, address);
      assert.doesNotMatch(body, UUID, address);
    }
  }

  const keys = new Set([key]);
  for (const rest of ['', '', '&refused=sold_out', '&n.child=x']) {
    const { headers, body } = await read(`/order/en/new?${query}${rest}`);
    assert.equal(headers.get('cache-control'), 'no-store');
    keys.add(body.match(/name="key" value="([^"]+)"/)[1]);
  }
  assert.equal(keys.size, 5, 'each page has a key of its own, whatever its address says');
});
