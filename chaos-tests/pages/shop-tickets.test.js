/** What a visitor does with tickets: change, cancel, find, keep offline, put in a calendar, and all of it by keyboard. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { EMAIL, dayInWords, lisbon, ownDay, setUpShop, validCodes } from './shop-support.js';
import { until } from './support/index.js';

const shop = await setUpShop({ catalogue: lisbon() });
const { arrive, bookingsOn, paidOrder, sellOut, watchMoney } = shop;

/** A visitor on the page of paid tickets: two adults at 11:00, unless `choices` say otherwise. */
async function withTickets(t, choices, options) {
  const day = ownDay();
  const [ana, order] = await Promise.all([arrive(t, options), paidOrder(day, choices)]);
  await ana.go(`/order/en/${order.id}`);
  return { ana, day, order, money: await watchMoney() };
}

/** Refunds reach the provider after the page has answered. */
function untilMoney(money, expected) {
  return until(async () => assert.deepEqual(await money(), expected) ?? true, 'the provider has moved the money');
}

const codeCount = (visitor) => visitor.page.locator('svg.code').count();

test('another day at the same price costs nothing, and gives new codes', async (t) => {
  const { ana, day, order, money } = await withTickets(t, {}, { script: false });
  const other = ownDay();
  await ana.follow(ana.link('Change'));
  await ana.proceed();
  await ana.see('You already have these tickets');
  await ana.chooseDay(other);
  await ana.time('15:00').check();
  await ana.proceed();
  await ana.see('Check the change');
  assert.deepEqual(await bookingsOn(other), []);
  await ana.follow(ana.button('Change at no cost'));

  await ana.see('Your tickets were changed');
  await ana.see(dayInWords(other));
  const codes = validCodes(await ana.order());
  assert.equal(codes.filter((code) => !validCodes(order).includes(code)).length, 2);
  assert.equal(await codeCount(ana), 2);
  assert.deepEqual([await bookingsOn(day), await bookingsOn(other)], [[], ['confirmed']]);
  assert.deepEqual(await money(), { captured: 0, refunded: 0 });
});

test('a dearer change keeps the old tickets until the difference is paid', async (t) => {
  const { ana, money } = await withTickets(t);
  await ana.follow(ana.link('Change'));
  await ana.button('More: Youth').click();
  await ana.proceed();
  await ana.follow(ana.button('Change and pay €7.00'));
  await ana.follow(ana.link('Back to the shop'));
  await ana.see('Your change is not paid yet');
  assert.equal(await codeCount(ana), 2);

  await ana.follow(ana.button('Pay €7.00'));
  await ana.payByCard();
  await ana.see('3 of 3');
  assert.deepEqual(await ana.scanCodes(), validCodes(await ana.order()));
  await untilMoney(money, { captured: 700, refunded: 0 });
});

test('a cheaper change refunds the difference once, although its response is lost', async (t) => {
  const { ana, money } = await withTickets(t);
  ana.problems.allowNetworkErrors();
  ana.proxy.loseResponse(/^POST .*\/change/, { times: 1 });
  await ana.follow(ana.link('Change'));
  await ana.button('Fewer: Adult').click();
  await ana.proceed();
  await ana.follow(ana.button('Change and get €14.00 back'));
  await ana.see('Your tickets were changed');
  await ana.see(/€14.00 (is on its way|was paid) back to you/);
  assert.equal(await codeCount(ana), 1);
  await untilMoney(money, { captured: 0, refunded: 1400 });
});

test('a change is paid although its script cannot be loaded', async (t) => {
  const { ana, day, order } = await withTickets(t);
  const lines = [{ slot: await shop.slotAt(day, '11:00'), unit: 'adult', quantity: 3 }];
  await shop.api.as().post(`/v1/orders/${order.id}/rebook`, { venue: 'tides', lines });
  ana.problems.allowNetworkErrors();
  const drops = ana.proxy.drop('/shop.js');
  await ana.page.reload();
  await ana.follow(ana.button('Pay €14.00'));
  assert.equal(drops.hits, 1);
  await ana.payByCard();
  await ana.see('3 of 3');
});

test('a change to a time that sells out meanwhile leaves the tickets as they are', async (t) => {
  const { ana, day, order } = await withTickets(t);
  await ana.follow(ana.link('Change'));
  await ana.time('15:00').check();
  await ana.proceed();
  await sellOut(day, '15:00');
  await ana.proceed();
  await ana.see('This time has no room for you. Your tickets are unchanged.');
  assert.deepEqual(validCodes(await ana.order()), validCodes(order));
});

test('one museum of a pass is changed, and the tickets of the other stay', async (t) => {
  const { ana, order, money } = await withTickets(t, { pass: ['both', 'tides', 'tiles'] });
  await ana.follow(ana.link('Change'));
  await ana.follow(ana.page.getByRole('link', { name: 'House of Tiles' }));
  assert.equal(await ana.number('adult').count(), 0, 'the people of a pass cannot be changed');
  await ana.time('16:00').check();
  await ana.proceed();
  await ana.follow(ana.button('Change at no cost'));
  await ana.see('11:00 Museum of Tides');
  await ana.see('16:00 House of Tiles');
  const isOld = (await ana.scanCodes()).map((code) => validCodes(order).includes(code));
  assert.deepEqual(isOld, [true, true, false, false]);
  assert.deepEqual(await money(), { captured: 0, refunded: 0 });
});

test('a cancellation names the refund first, and pays it once although its response is lost', async (t) => {
  const { ana, day, money } = await withTickets(t);
  ana.problems.allowNetworkErrors();
  await ana.follow(ana.link('Cancel'));
  await ana.follow(ana.link('Keep the tickets'));
  assert.deepEqual(await bookingsOn(day), ['confirmed']);
  await ana.follow(ana.link('Cancel'));
  ana.proxy.loseResponse(/^POST .*\/cancel/, { times: 1 });
  await ana.follow(ana.button('Cancel and get €28.00 back'));
  await ana.see('These tickets are no longer valid');
  await ana.see(/€28.00 (is on its way|was paid) back to you/);
  await untilMoney(money, { captured: 0, refunded: 2800 });
  assert.deepEqual(await bookingsOn(day), []);

  await ana.page.goBack();
  await ana.see('These tickets are no longer valid');
  assert.equal(await codeCount(ana), 0);
});

test('a pass that was used at one museum can be changed for the other, but not cancelled', async (t) => {
  const { ana, order } = await withTickets(t, { pass: ['both', 'tides', 'tiles'] });
  const scan = { venue: 'tides', ticket: order.tickets[0].qr, gate: 'north', device: 'scanner', device_seq: 1 };
  await shop.api.post('/v1/admissions', { ...scan, let_in: true });
  await ana.follow(ana.link('Change'));
  assert.equal(await ana.page.locator('input[name=venue]').inputValue(), 'tiles', 'only that museum is offered');
  await ana.follow(ana.link('Your tickets'));
  await ana.see('A pass that was used cannot be cancelled here');
  assert.equal(await ana.link('Cancel').count(), 0);
});

test('a ticket shows the number that the gate takes instead of its code', async (t) => {
  const { ana, order } = await withTickets(t);
  const numbers = await ana.page.locator('.ticket .number').allTextContents();
  assert.deepEqual(
    numbers.map((number) => number.replaceAll(' ', '')),
    order.tickets.map(({ id }) => id),
  );
});

test('lost tickets are found by the booking number as people type it', async (t) => {
  const [ana, { id, reference }] = await Promise.all([arrive(t), paidOrder(ownDay())]);
  const lookUp = async (number, email) => {
    await ana.page.getByLabel('Booking number').fill(number);
    await ana.page.getByLabel('E-mail address').fill(email);
    await ana.proceed();
  };
  ana.problems.allowStatus(404);
  await ana.go('/shop/en/tides');
  await ana.follow(ana.link('Find your tickets'));
  await lookUp(reference, 'other@example.org');
  await ana.link('Privacy').waitFor();
  await ana.page.locator('[role=alert]:focus').getByText('No booking has this number').waitFor();
  assert.equal(await ana.page.getByLabel('Booking number').inputValue(), reference);

  const fullWidth = (text) => text.replace(/./g, (letter) => String.fromCharCode(letter.charCodeAt(0) + 0xfee0));
  const spellings = [
    ` ${reference.toLowerCase().replaceAll('-', ' ')} `,
    reference.replaceAll('-', ''),
    // Phones and word processors put in dashes, and Japanese keyboards type wide letters.
    reference.replaceAll('-', '–'),
    fullWidth(reference),
  ];
  for (const number of spellings) {
    await ana.go('/order/en');
    await lookUp(number, 'Ana@Example.org');
    assert.ok(ana.page.url().endsWith(id), `"${number}" finds ${reference}`);
  }
});

test('tickets can be read offline and while the shop fails', async (t) => {
  const { ana, order } = await withTickets(t, {}, { device: 'phone' });
  await ana.untilKept();
  const tab = await ana.context.newCDPSession(ana.page);
  await tab.send('Network.clearBrowserCache');
  ana.problems.allowStatus(503);
  ana.proxy.answer('', 503);
  await ana.page.reload();
  assert.equal(await codeCount(ana), 2);

  ana.proxy.heal();
  ana.disconnect();
  await ana.page.reload();
  await ana.button('Print').waitFor();
  assert.deepEqual(await ana.scanCodes(), validCodes(order));
});

/** The number of codes that the page of an order shows without a connection. */
async function codesOffline(visitor, path) {
  visitor.disconnect();
  const page = await visitor.context.newPage();
  const isShown = await page.goto(visitor.proxy.url + path).catch(() => false);
  const count = isShown ? await page.locator('svg.code').count() : 0;
  await page.close();
  visitor.proxy.heal();
  return count;
}

test('the offline copies in all languages follow a change and a cancellation', async (t) => {
  const { ana, order } = await withTickets(t);
  const untilOffline = (lang, count) =>
    until(
      async () => (await codesOffline(ana, `/order/${lang}/${order.id}`)) === count,
      `the offline copy in ${lang} has ${count} codes`,
    );
  const keepInBoth = async () => {
    for (const language of ['Deutsch', 'English']) {
      await ana.untilKept();
      await ana.follow(ana.link(language));
    }
  };
  await keepInBoth();
  await untilOffline('de', 2);
  await ana.follow(ana.link('Change'));
  await ana.button('Fewer: Adult').click();
  await ana.proceed();
  await ana.proceed();
  await untilOffline('en', 1);
  await untilOffline('de', 1);

  await keepInBoth();
  await ana.follow(ana.link('Cancel'));
  await ana.proceed();
  await untilOffline('en', 0);
  await untilOffline('de', 0);
});

test('cancelled tickets are not shown when the shop fails right after the cancellation', async (t) => {
  const { ana, day, order } = await withTickets(t);
  await ana.untilKept();
  await ana.follow(ana.link('Cancel'));
  ana.problems.allowStatus(503);
  ana.proxy.answer(new RegExp(`^GET /order/en/${order.id}$`), 503, { body: 'Busy' });
  ana.problems.allow(/favicon/);
  await ana.proceed();
  assert.deepEqual(await bookingsOn(day), []);
  assert.equal(await codeCount(ana), 0);
});

test("the calendar file has the visit's instant and place, and not the address of the order", async (t) => {
  const { ana, order } = await withTickets(t, {}, { timeZone: 'Asia/Tokyo' });
  const file = await ana.downloadCalendar();
  const start = Date.parse(order.legs[0].items[0].starts_at);
  const utc = (ms) => new Date(ms).toISOString().replace(/[-:]|\.000/g, '');
  const lines = file.replaceAll('\r\n ', '').split('\r\n');
  assert.deepEqual([lines[0], ...lines.slice(-2)], ['BEGIN:VCALENDAR', 'END:VCALENDAR', '']);
  for (const line of [
    `DTSTART:${utc(start)}`,
    `DTEND:${utc(start + 90 * 60_000)}`,
    'SUMMARY:Museum of Tides: General admission',
    'LOCATION:Cais do Marégrafo 1\\, 1200-450 Lisboa',
    `DESCRIPTION:Booking ${order.reference}`,
  ]) {
    assert.ok(lines.includes(line), `${line} in\n${file}`);
  }
  assert.ok(!file.includes(order.id));
});

test('a group of 35 finds all its codes on two pages, and a printout shows each of a page', async (t) => {
  const day = ownDay();
  const [ana, order] = await Promise.all([
    arrive(t, { device: 'phone' }),
    paidOrder(day, { product: 'day', time: '10:00', people: { adult: 35 } }),
  ]);
  await ana.go(`/order/en/${order.id}`);
  await ana.page.emulateMedia({ media: 'print' });
  const isOnPaper = (code) => code.getBoundingClientRect().right <= innerWidth;
  assert.ok(await ana.page.locator('svg.code').nth(29).evaluate(isOnPaper));
  await ana.page.emulateMedia({ media: null });
  await ana.follow(ana.link('31–35'));
  assert.deepEqual(await ana.scanCodes(), validCodes(order).slice(30));
});

test('a visitor buys, changes and cancels by keyboard alone', async (t) => {
  const [ana, day, money] = [await arrive(t), ownDay(), await watchMoney()];
  const { keyboard } = ana.page;

  /** Presses Tab until the target has the focus, and asserts that the visitor can see where it is. */
  async function tabTo(target) {
    const element = await target.elementHandle();
    for (let presses = 0; !(await element.evaluate((own) => own.matches(':focus'))); presses += 1) {
      assert.ok(presses < 100, `Tab does not reach ${target}`);
      await keyboard.press('Tab');
    }
    const isMarked = (own) => {
      const marked = own.type === 'radio' ? own.nextElementSibling : own;
      const { top, bottom } = marked.getBoundingClientRect();
      return getComputedStyle(marked).outlineStyle !== 'none' && top >= 0 && bottom <= innerHeight + 1;
    };
    assert.ok(await element.evaluate(isMarked), `${target} does not show that it has the focus`);
  }
  async function enter(target) {
    await tabTo(target);
    await ana.follow(target, () => keyboard.press('Enter'));
  }

  await ana.go('/shop/en');
  await tabTo(ana.link('Skip to content'));
  await keyboard.press('Enter');
  await enter(ana.page.getByRole('link', { name: 'Museum of Tides' }).first());
  await enter(ana.page.getByRole('link', { name: 'General admission' }));
  const dayLink = ana.page.locator(`td a[href*="${day}"]`);
  if ((await dayLink.count()) === 0) await enter(ana.page.locator('.turn a').last());
  await enter(dayLink);
  await tabTo(ana.button('More: Adult'));
  await keyboard.press('Space');
  await tabTo(ana.time('10:00'));
  for (const key of ['ArrowDown', 'ArrowDown']) await keyboard.press(key);
  await enter(ana.button('Hold'));
  await tabTo(ana.page.getByLabel('E-mail address'));
  await keyboard.type(EMAIL);
  await ana.follow(null, () => keyboard.press('Enter'));
  await enter(ana.page.getByRole('button', { name: 'Pay by card', exact: true }));
  await ana.untilTickets();
  await ana.see('11:00 Museum of Tides');

  await enter(ana.link('Change'));
  await tabTo(ana.time('11:00'));
  await keyboard.press('ArrowDown');
  await enter(ana.button('Continue'));
  await enter(ana.button('Change at no cost'));
  await ana.see('11:30 Museum of Tides');

  await enter(ana.link('Cancel'));
  await enter(ana.button('Cancel and get €28.00 back'));
  await ana.see('These tickets are no longer valid');
  await untilMoney(money, { captured: 2800, refunded: 2800 });
});
