/** Items, donations and gift cards in the shop: with tickets and alone, with and without the script. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { GOODS, museum, network, ownDay, setUpShop } from './shop-support.js';
import { screenshot, until } from './support/index.js';

const catalogue = network('lisbon', [museum('tides', { goods: GOODS })]);
const { api, arrive, mailTo, paidOrder, watchMoney } = await setUpShop({ catalogue, shards: 1 });

/** Refunds reach the provider after the page has answered. */
function untilMoney(money, expected) {
  return until(async () => assert.deepEqual(await money(), expected) ?? true, 'the provider has moved the money');
}

test('a visitor adds a catalogue and a donation to her tickets, and later cancels all of it', async (t) => {
  const [ana, day, money] = [await arrive(t, { device: 'phone' }), ownDay(), await watchMoney()];
  const total = () => ana.page.locator('#total').textContent();
  await ana.choose(ownDay());
  await ana.page.getByText('Add extras or a donation').tap();
  assert.equal(await ana.page.getByText(/Locker|Gift card/).count(), 0);
  await ana.button('More: Catalogue').tap();
  await ana.page.getByRole('radio', { name: '€5', exact: true }).check();
  assert.equal(await total(), '€58.00');
  assert.equal(await ana.page.locator('#party').textContent(), '2 adults');

  // The choice survives the way to another day, and a typed amount replaces the suggested one.
  await ana.chooseDay(day);
  await ana.time('11:00').check();
  assert.equal(await total(), '€58.00');
  await ana.page.getByLabel('Or another amount').fill('12,50');
  assert.equal(await total(), '€65.50');
  await screenshot(ana.page, 'shop form with extras');
  await ana.proceed();
  await ana.untilHeld();
  const rows = await ana.page.locator('.bill tbody tr').allTextContents();
  assert.deepEqual(rows, ['2 adults€28.00', 'Catalogue€25.00', 'Donation€12.50']);
  await ana.see('with €6.25 tax');

  // A release leads back to the form with the same choice.
  await ana.follow(ana.button('Release'));
  assert.equal(await total(), '€65.50');
  await ana.proceed();
  await ana.beginPayment('goods@example.org');
  await ana.payByCard();
  await ana.untilTickets();
  await ana.see('Collect your items at the counter of Museum of Tides');
  const { text } = await mailTo('goods@example.org', /Your tickets/);
  assert.match(text, /Catalogue: €25\.00\s+Donation: €12\.50\s+Total: €65\.50/);

  await ana.follow(ana.link('Cancel'));
  await ana.follow(ana.button('Cancel and get €65.50 back'));
  await ana.see('These tickets are no longer valid');
  await untilMoney(money, { captured: 6550, refunded: 6550 });
});

test('a visitor without the script buys a gift card, and gets its code on the page and by mail', async (t) => {
  const [ana, money] = [await arrive(t, { script: false }), await watchMoney()];
  await ana.go('/shop/en/tides');
  await ana.follow(ana.page.getByRole('link', { name: 'Gift card' }));
  await ana.see(/It is valid for 36 months\. Valid up to and including \d+ \w+ \d{4}\./);
  await ana.page.getByLabel('Or another amount').fill('9,99');
  await ana.proceed();
  await ana.see('Gift card: enter an amount from €10 to €10,000.');
  assert.equal(await ana.page.getByLabel('Or another amount').inputValue(), '9,99');
  await ana.page.getByLabel('Or another amount').fill('€ 40');
  await ana.proceed();

  await ana.untilHeld();
  assert.equal((await ana.order()).goods[0].gift_card, undefined, 'an unpaid card has no code');
  await ana.beginPayment('card@example.org');
  await ana.payByCard();
  await ana.see(/Valid up to and including \d+ \w+ \d{4}\./);
  const code = await ana.page.locator('.gift code').textContent();
  assert.equal((await api.as().post('/v1/gift-card-lookups', { code })).balance.amount, 4000);
  assert.ok((await mailTo('card@example.org', /Your order/)).text.includes(code));
  assert.equal(await ana.link('Cancel').count(), 0);
  assert.deepEqual(await money(), { captured: 4000, refunded: 0 });
});

test('a gift card that was bought with tickets stays valid when the visitor cancels them', async (t) => {
  const [ana, money] = [await arrive(t), await watchMoney()];
  const goods = [{ good: 'card', amount: { amount: 2500, currency: 'EUR' } }];
  const order = await paidOrder(ownDay(), { goods });
  await ana.go(`/order/en/${order.id}/cancel`);
  await ana.see(/Gift cards.* are not cancelled/);
  await ana.follow(ana.button('Cancel and get €28.00 back'));
  await ana.see('The rest of your order stays valid');
  await ana.see(order.goods[0].gift_card);
  await untilMoney(money, { captured: 5300, refunded: 2800 });
});
