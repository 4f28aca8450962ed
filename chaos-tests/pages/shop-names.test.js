/** Names and questions, from the page of a hold to the tickets and the mail. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { museum, network, ownDay, pass, setUpShop, timed } from './shop-support.js';
import { Api } from './support/api.js';
import { checkAccessibility, screenshot, until } from './support/index.js';

const questions = [
  { id: 'gift-aid', label: 'May we claim Gift Aid?', kind: 'yes_no', required: true },
  { id: 'school', label: 'School' },
  { id: 'lunch', label: 'Lunch', kind: 'choice', per: 'ticket', options: ['Fish', 'Soup & <bread>'] },
];
const named = (others) => [timed('general', 'General admission', { names: 'each', ...others })];
const venues = [
  museum('tides', { products: named({ questions }) }),
  museum('tiles', { name: 'House of Tiles', products: named() }),
];
const catalogue = network('lisbon', venues, { bundles: [pass('both', 'River Pass', ['tides', 'tiles'])] });
const { api, arrive, cluster, placeOrder } = await setUpShop({ catalogue });
const mailbox = new Api(cluster.mailboxUrl);
await api.post('/v1/admin/promo-codes', { code: 'SPRING25', basis_points: 2500 });

const ZOE = 'Zoë "<b>O’Neill</b>"';

for (const script of [false, true]) {
  test(`a buyer ${script ? 'with' : 'without'} the script loses nothing typed, and gets named tickets`, async (t) => {
    const [day, email] = [ownDay(), `script-${script}@example.org`];
    const ana = await arrive(t, { device: script ? 'desktop' : 'phone', script });
    const { page } = ana;
    const [names, code] = [page.getByLabel('Full name'), page.getByLabel('Gift card or promo code')];
    ana.problems.allowStatus(422);
    await ana.go(`/order/en/${(await placeOrder(day)).id}`);
    await page.getByLabel('Gift Aid').selectOption('No');
    await page.getByLabel('School').fill('Escola de Belém');
    await names.first().fill(ZOE);
    await page.getByLabel('Lunch').last().selectOption('Soup & <bread>');
    await page.locator('#email').fill(email);

    const moreTime = page.locator('#extend button');
    await (script ? moreTime.click() : ana.follow(moreTime));
    await until(async () => (await ana.order()).extensions_left === 9, 'the order is extended');
    await page.getByText('Do you have a gift card').click();
    await code.fill('spring 52');
    await ana.follow(ana.button('Redeem'));
    await ana.see('We do not know this code');
    await names.last().fill('123');
    await code.fill('spring 25');
    await ana.follow(code, () => code.press('Enter'));
    await ana.see(/saves you €7\.00/);

    await ana.follow(names, () => names.last().press('Enter'));
    await screenshot(page, `shop-names-mistake-${script}`);
    if (script) await checkAccessibility(page);
    await page.getByRole('link', { name: /Visitor 2.*Enter the name/ }).click();
    assert.equal(await page.locator('[aria-invalid=true]').inputValue(), '123');
    await page.locator(':focus').fill('山田 花子');
    await ana.proceed();
    await ana.payByCard();
    await ana.untilTickets();
    assert.deepEqual(await page.locator('.holder').allTextContents(), [ZOE, '山田 花子']);
    await screenshot(page, `shop-names-tickets-${script}`);

    const { visitors } = await api.get(`/v1/venues/tides/visitors?date=${day}`);
    assert.deepEqual(visitors[1].answers, { 'gift-aid': false, school: 'Escola de Belém', lunch: 'Soup & <bread>' });
    const mail = await until(async () => (await mailbox.get(`/api/mails?to=${email}`)).mails[0], 'a mail');
    const { text, html } = await mailbox.get(`/api/mails/${mail.id}`);
    assert.ok(text.includes(ZOE) && html.includes('山田 花子') && !html.includes('<b>O’Neill'));
  });
}

test('a pass asks each name once, and has it on the tickets of both museums', async (t) => {
  const { id } = await placeOrder(ownDay(), { pass: ['both', 'tides', 'tiles'] });
  const ana = await arrive(t, { device: 'narrow', dark: true });
  const { page } = ana;
  await ana.go(`/order/ar/${id}`);
  const names = page.getByLabel('الاسم الكامل');
  assert.equal(await names.count(), 2);
  await names.first().fill('ليلى');
  await names.last().fill('Rui');
  await page.getByLabel('Gift Aid').selectOption('true');
  await checkAccessibility(page);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  await screenshot(page, 'shop-names-pass');
  await ana.pay();
  assert.deepEqual(await page.locator('.holder').allTextContents(), ['ليلى', 'Rui', 'ليلى', 'Rui']);
});
