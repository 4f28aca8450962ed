/** A catalogue's further rules in the shop: fees, groups, families, named prices, releases, passes and bundles. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { HOLD, museum, network, ownDay, setUpShop, timed, validCodes } from './shop-support.js';
import { assertFits } from './shop-tour.js';
import { checkAccessibility, dayFromNow, screenshot, until } from './support/index.js';

const general = timed('general', 'General admission', {
  refund: { until_hours_before: 24, fee: 200 },
  doors: [
    { id: 'grounds', name: 'Grounds', valid: 'day' },
    { id: 'halls', name: 'Halls' },
  ],
  fees: [
    { id: 'booking', name: 'Booking fee', amount: 200 },
    { id: 'service', name: 'Service', amount: 100, per: 'order', also_free: true },
  ],
  price_rules: [
    { min_quantity: 10, prices: { adult: 800 } },
    { from: '16:00', to: '17:00', prices: { local: 1200 } },
  ],
  units: [
    { id: 'adult', type: 'ADULT', price: 1000 },
    { id: 'student', type: 'STUDENT', price: 500, channels: ['counter'] },
    { id: 'family', type: 'FAMILY', price: 2500, pax: 3, max_pax: 5 },
    { id: 'local', name: 'Resident', type: 'OTHER', price: 0, suggested_price: 750 },
    { id: 'leader', name: 'Group leader', type: 'OTHER', price: 0, max_per: { adult: 0.1 } },
  ],
});
const tides = museum('tides', {
  products: [
    general,
    timed('tour', 'Guided tour', { min_notice_hours: 24 }),
    timed('show', 'Deep Water', { release: [{ monthly: 10, at: '10:00', months_ahead: 1 }] }),
    timed('tower', 'Lighthouse', { channels: ['counter'] }),
    timed('garden', 'Garden', { units: [{ id: 'adult', type: 'ADULT', price: 0, suggested_price: 1250 }] }),
  ],
  goods: [
    { id: 'guide', name: 'Audio guide', price: 300, stock_per_day: 2 },
    { id: 'three-days', kind: 'pass', name: 'Three-day pass', price: 3200, venues: ['tides', 'tiles'], days: 3 },
    { id: 'undated', kind: 'pass', name: 'Undated ticket', price: 1600 },
  ],
});
const bundle = {
  id: 'both',
  name: 'Tour and museum',
  currency: 'EUR',
  within_days: 2,
  legs: ['tour', 'general'].map((product) => ({ venue: 'tides', product })),
  units: [{ id: 'adult', price: 2100, legs: { 'tides/tour': 'adult', 'tides/general': 'adult' } }],
};
const catalogue = network('lisbon', [tides, museum('tiles', { name: 'House of Tiles' })], { bundles: [bundle] });
const { api, arrive, mailTo, paidOrder } = await setUpShop({ catalogue });

function untilTotal({ page }, total) {
  return until(async () => (await page.locator('#total').textContent()) === total, `the total is ${total}`);
}

async function payAs(visitor, email) {
  await visitor.beginPayment(email);
  await visitor.payByCard();
  await visitor.untilTickets();
}

test('a family and a resident see their total with fees, and find the fees in bill and mail', async (t) => {
  const [ana, day] = [await arrive(t, { device: 'phone' }), ownDay()];
  await ana.choose(ownDay(), { people: { adult: 0, family: 1, local: 1 } });
  await untilTotal(ana, '€37.50');
  await ana.button('Fewer: Family: people per ticket').tap();
  await ana.button('More: Family: people per ticket').tap();
  // A free ticket has no booking fee.
  await ana.page.getByLabel('pay what you wish').fill('0');
  await untilTotal(ana, '€28.00');
  await ana.page.getByLabel('pay what you wish').fill('4,50');

  await ana.chooseDay(day);
  await ana.time('11:00').check();
  await untilTotal(ana, '€34.50');
  await ana.see('Cancellation until 24 hours before the visit');
  await ana.see('Fees are not refunded if you cancel');
  await ana.proceed();
  await ana.untilHeld();
  const rows = await ana.page.locator('.bill tbody tr').allTextContents();
  assert.deepEqual(rows, ['1 family (4 people)€25.00', '1 × Resident€4.50', '2 × Booking fee€4.00', 'Service€1.00']);
  await payAs(ana, 'family@example.org');
  const captions = await ana.page.locator('.ticket .about').allInnerTexts();
  assert.deepEqual(captions, Array(5).fill('General admission\nGrounds: all day\nHalls: 11:00'));
  const { text } = await mailTo('family@example.org', /Your tickets/);
  assert.match(text, /Halls: 11:00[^]*2 × Booking fee: €4\.00\s+Service: €1\.00\s+Total: €34\.50/);
});

test('a suggested price rises to the minimum of the chosen time', async (t) => {
  const ana = await arrive(t);
  await ana.choose(ownDay(), { people: { adult: 0, local: 1 } });
  for (const [time, price] of [
    ['16:00', 12],
    ['11:00', 7.5],
    ['16:00', 12],
  ]) {
    await ana.time(time).check();
    assert.equal(Number(await ana.page.getByLabel('pay what you wish').inputValue()), price);
  }
  await untilTotal(ana, '€15.00');
  await ana.proceed();
  await ana.untilHeld();
});

test('the total follows a party into the group price and out of it', async (t) => {
  const ana = await arrive(t);
  await ana.choose(ownDay(), { people: { adult: 10 } });
  await untilTotal(ana, '€101.00');
  await ana.button('Fewer: Adult').click();
  await untilTotal(ana, '€109.00');
  await ana.number('adult').fill('11');
  await untilTotal(ana, '€111.00');
  await ana.proceed();
  await ana.untilHeld();
  assert.equal((await ana.order()).total.amount, 11_100);
  assert.equal(ana.proxy.matching(HOLD).length, 1);
});

test('a group whose prices do not arrive sees its total before the hold', async (t) => {
  const ana = await arrive(t);
  ana.problems.allowNetworkErrors();
  ana.proxy.drop('/general?day=');
  await ana.choose(ownDay(), { people: { adult: 10 } });
  await untilTotal(ana, '–');
  await ana.proceed();
  await ana.see('Check your order');
  await ana.see('€101.00');
});

for (const script of [true, false]) {
  test(`a visitor buys passes ${script ? 'with' : 'without'} script, and a scan begins the days of one`, async (t) => {
    const [ana, email] = [await arrive(t, { script }), `pass-${script}@example.org`];
    await ana.go('/shop/en/tides');
    await ana.follow(ana.page.getByRole('link', { name: 'Three-day pass' }));
    await ana.see('Valid at: Museum of Tides, House of Tiles.');
    await ana.page.getByRole('spinbutton', { name: 'Three-day pass' }).fill('2');
    if (script) await untilTotal(ana, '€64.00');
    await ana.proceed();
    await payAs(ana, email);
    const codes = validCodes(await ana.order());
    if (script) assert.deepEqual(await ana.scanCodes(), codes);
    const mail = await mailTo(email, /Your tickets/);
    assert.match(mail.text, /3 consecutive days from your first visit[^]*First use by/);

    await api.post('/v1/admissions', {
      venue: 'tiles',
      ticket: codes[0],
      gate: 'north',
      device: `${script}`,
      device_seq: 1,
    });
    await ana.page.reload();
    const [used, fresh] = await ana.page.locator('.ticket .about').allTextContents();
    assert.match(used, /^Valid from \d+ \w+ \d{4} to/);
    assert.match(fresh, /^3 consecutive days/);
  });
}

test('the second calendar of a bundle follows the first, without script', async (t) => {
  const [ana, first, second] = [await arrive(t, { script: false }), ownDay(), ownDay()];
  await ana.go('/pass/en/both');
  await ana.chooseDay(first);
  assert.equal(await ana.page.locator('#day2 td a').count(), 3);
  await ana.chooseDay(second, 1);
  await ana.time('15:00').check();
  await ana.time('10:00', 1).check();
  await ana.proceed();
  await ana.proceed();
  await ana.pay();
  const slots = (await ana.order()).tickets.map(({ slot }) => slot.slice(0, -6));
  assert.deepEqual(slots, [`tour@${first}T15:00`, `general@${second}T10:00`]);
});

test('the pages of these rules are accessible, and fit a narrow screen', async (t) => {
  const day = ownDay();
  const order = await paidOrder(day, { goods: [{ good: 'three-days' }, { good: 'guide', quantity: 2 }] });
  for (const [lang, options] of [
    ['en', { device: 'desktop' }],
    ['de', { device: 'narrow' }],
    ['ar', { device: 'phone', dark: true }],
  ]) {
    const ana = await arrive(t, options);
    const pages = {
      museum: [`/shop/${lang}/tides`, '.labels p.later'],
      form: [`/shop/${lang}/tides/general/${day}?n.adult=10&n.leader=1&g.guide=1`, '.gone'],
      door: [`/shop/${lang}/tides/tower`, 'main:not(:has(form)) .lead'],
      release: [`/shop/${lang}/tides/show/${dayFromNow(150)}`, '.later[aria-current]'],
      bundle: [`/pass/${lang}/both`, '#day2'],
      pass: [`/order/${lang}/pass/tides/three-days?g.undated=1`, 'details[open]'],
      tickets: [`/order/${lang}/${order.id}`, 'h2 + .tickets'],
    };
    for (const [name, [path, proof]] of Object.entries(pages)) {
      await ana.go(path);
      await ana.page.locator(proof).waitFor();
      await screenshot(ana.page, `shop-rules-${name}-${lang}`);
      await checkAccessibility(ana.page);
      await assertFits(ana.page);
    }
  }
});
