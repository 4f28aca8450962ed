/** Every screen of the counter: axe-core, narrow screens, hostile names, the keyboard, and the budget. */

import assert from 'node:assert/strict';
import { request as sendRequest } from 'node:http';
import { test } from 'node:test';

import { catalogueOf, counterStories, museum } from './counter-support.js';
import { checkAccessibility, screenshot, serve, setUpStories, until } from './support/index.js';

const HOSTILE = `<img src=x onerror=alert(1)> "{n}" $& ${'W'.repeat(30)}`;

const hostile = museum('hostile', { name: HOSTILE });
hostile.seller = { ...hostile.seller, name: HOSTILE, footer: HOSTILE };
hostile.goods[0].name = HOSTILE;
hostile.products[0] = { ...hostile.products[0], name: HOSTILE };
hostile.products[0].units = hostile.products[0].units.map((unit, index) => (index ? unit : { ...unit, name: HOSTILE }));

const catalogue = catalogueOf(museum('light'), museum('dark'), museum('keys'), hostile);
const stories = await setUpStories({ catalogue, nodes: 1, shards: 1 });
const { ledgerOf, openCounter, openDevice, slotAt } = counterStories(stories);

await stories.api.post('/v1/admin/promo-codes', { code: 'SPRING', network: 'counters', basis_points: 1000 });

/** Visits every screen in any language, and calls `check` with its name. */
async function tour(counter, venue, check) {
  const { page } = counter;
  const click = (selector, index = 0) => page.locator(selector).nth(index).click();
  const [back, main, nav] = ['.decide button', '.decide .main', 'nav button'];
  const at = async (screen, name = screen) => {
    await counter.on(screen);
    await check(name);
  };
  await click(nav, 2);
  await page.locator('[name=float]').fill('100');
  await at('drawer', 'open');
  await click(main);
  await click('.slots button');
  await at('times');
  await click(back);
  await click('.unit', 4);
  await at('claim');
  await click(back);
  for (const unit of [0, 0, 1]) await click('.unit', unit);
  await click('.products input', 2);
  await click('.unit', 0);
  await click('.unit', 3);
  await click(main);
  await at('amount');
  await click('.notes button');
  await click('.extras button', 1);
  await page.locator('[name=promo-code]').fill('SPRING');
  await click('.row button');
  await page.locator('.entered button').waitFor();
  await at('codes');
  await click(back);
  await click('.pay button', 1);
  await at('card');
  await click(back);
  await click('.pay button', 0);
  await at('cash');
  const payPartByCard = async () => {
    await click('.checkout button');
    await page.locator('[name=cardPart]').fill('10');
    await at('split');
    await click(main);
    await counter.on('card');
    await click(main);
    await counter.on('cash');
  };
  await payPartByCard();
  await click(back);
  await at('owed');
  await click(back);
  await payPartByCard();
  await click('.notes button', 3);
  await at('cash', 'cash-rest');
  await counter.paperOf(() => click(main));
  for (const unit of [0, 0, 1]) await click('.unit', unit);
  await at('sell');
  await page.emulateMedia({ media: 'print' });
  assert.ok(await page.locator('.receipt').evaluate((paper) => paper.scrollWidth <= paper.clientWidth), 'paper');
  await screenshot(page, `${counter.looks}-paper`, { clip: await page.locator('.receipt').boundingBox() });
  await page.emulateMedia({ media: 'screen' });

  await click(nav, 1);
  await page.locator('.found li').waitFor();
  await at('bookings');
  await click('.found button');
  await at('booking');
  await click(main);
  await at('refund');
  await click(main);
  await at('refunded');
  await click(main);
  // A refund that names no way of payment stays owed.
  const { id: slot } = await slotAt(venue, 'general', '14:00');
  const { id } = await stories.api.book({ venue, slot, channel: 'counter', payment: { method: 'card' } });
  await stories.api.post(`/v1/bookings/${id}/cancel`);
  await click(nav, 1);
  await click('.found button');
  await at('booking', 'booking-owed');
  await click('.debt button');
  await at('debt');
  await click('.pay button', 1);
  await at('settled');
  await click(main);
  await click(nav, 2);
  await click('.pair button', 1);
  await page.locator('[name=amount]').fill('20');
  await at('move');
  await click(main);
  await page.locator('#piece-2000').fill('4');
  await page.locator('#piece-200').fill('9');
  await at('drawer', 'count');
  await click(main);
  await page.locator('.count').first().waitFor({ state: 'detached' });
  await counter.context.setOffline(true);
  await page.locator('.notice p').waitFor();
  await at('drawer', 'closed-offline');
  await counter.context.setOffline(false);
  await click('.bar > a');
  await page.locator('select').waitFor();
  await check('office');
}

for (const [venue, looks, options] of [
  ['light', 'on a tablet', { viewport: { width: 1024, height: 768 } }],
  ['dark', 'on a dark phone, in German', { device: 'phone', deviceScaleFactor: 1, dark: true, locale: 'de-DE' }],
  ['hostile', 'in Arabic at 320 px, with hostile names', { device: 'narrow', locale: 'ar' }],
]) {
  test(`every screen is accessible and fits ${looks}`, async (t) => {
    const counter = await openCounter(t, venue, {
      name: venue === 'hostile' ? HOSTILE.slice(0, 60) : undefined,
      ...options,
    });
    const { page } = counter;
    counter.looks = `counter-${venue}`;
    counter.problems.allowNetworkErrors();
    await tour(counter, venue, async (name) => {
      await screenshot(page, `${counter.looks}-${name}`);
      await checkAccessibility(page);
      const overflows = () =>
        [document.documentElement, ...document.querySelectorAll('.work, .lines, .unit')]
          .filter((box) => box.scrollWidth > box.clientWidth)
          .map((box) => box.className || box.tagName);
      assert.deepEqual(await page.evaluate(overflows), [], name);
      assert.equal(await page.locator('img').count(), 0, name);
    });
    if (venue === 'hostile') assert.equal((await counter.papers())[0].split(HOSTILE).length - 1, 11);
  });
}

test('the keyboard alone opens the drawer, sells, and undoes', async (t) => {
  const counter = await openCounter(t, 'keys');
  const { keyboard } = counter.page;
  /** Tabs to the control whose text or label begins so, and presses keys there. */
  const at = async (text, ...keys) => {
    const focused = () => (document.activeElement.labels?.[0] ?? document.activeElement).textContent.trim();
    await until(async () => {
      await keyboard.press('Tab');
      return (await counter.page.evaluate(focused)).startsWith(text);
    }, `Tab reaches ${text}`);
    for (const key of keys) await keyboard.press(key);
  };
  await at('Drawer', 'Enter');
  await at('Cash in it now', '0', 'Enter');
  await counter.on('sell');
  await at('Now', 'ArrowRight');
  await at('Adult', 'Enter', 'Space', 'F4');
  await counter.on('card');
  // A second Enter finds the focus on the heading, and approves nothing.
  await keyboard.press('Enter');
  await keyboard.press('Escape');
  await counter.on('sell');
  await keyboard.press('F2');
  await counter.on('cash');
  await at('Other amount', '2', '0', 'Enter');
  await counter.see('The amount must be at least 28.00.');
  const paper = await counter.paperOf(async () => {
    for (const key of ['Backspace', 'Backspace', '3', '0', 'Enter']) await keyboard.press(key);
  });
  assert.match(paper, /14:00\n2 Adult 28\.00[^]*Change 2\.00/);
  await at('Undo', 'Enter');
  await counter.on('refund');
  await at('Refund 28.00', 'Enter');
  await counter.on('refunded');
  assert.deepEqual((await ledgerOf('keys')).reasons, { sale: 1, reversal: 1 });
});

test('a first visit takes at most 60 KB', async (t) => {
  // Only bodies count, as for the gate. The sign-in page is left out, and nothing is cached from it.
  let bytes = 0;
  const target = await serve(t, (request, response) => {
    const { method, url: path, headers } = request;
    const forwarded = sendRequest(stories.cluster.url, { method, path, headers }, (upstream) => {
      upstream.on('data', (chunk) => (bytes += chunk.length));
      upstream.pipe(response.writeHead(upstream.statusCode, upstream.headers));
    });
    request.pipe(forwarded.on('error', () => response.destroy()));
  });
  // Arabic has the largest texts.
  const counter = await openDevice(t, { locale: 'ar', target });
  const authorization = `Bearer ${await stories.api.createToken('counter', ['light'])}`;
  await counter.context.request.post(`${counter.proxy.url}/v1/session`, { headers: { authorization } });
  await counter.page.goto(`${counter.proxy.url}/staff/counter/light`);
  await counter.on('sell');
  t.diagnostic(`${bytes} bytes in ${counter.proxy.requests.length} requests`);
  assert.ok(bytes <= 60_000, `${bytes} bytes`);
});
