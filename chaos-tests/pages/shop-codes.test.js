/** Gift cards and promo codes in the shop, and many orders that want the same ones. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { EMAIL, lisbon, ownDay, setUpShop } from './shop-support.js';
import { screenshot, until } from './support/index.js';

// The two museums are in different shards.
const { api, arrive, placeOrder } = await setUpShop({ catalogue: lisbon() });

const CARDS = '/v1/admin/venues/tiles/gift-cards';

const issueCard = (amount) => api.post(CARDS, { amount: { amount, currency: 'EUR' }, reason: 'goodwill' });
const balanceOf = async ({ code }) => (await api.as().post('/v1/gift-card-lookups', { code })).balance.amount;

async function redeem(visitor, code) {
  const field = visitor.page.getByLabel('Gift card or promo code');
  if (!(await field.isVisible())) await visitor.page.getByText('Do you have a gift card').click();
  await field.fill(code);
  await visitor.follow(visitor.button('Redeem'));
}

test('a visitor pays with a promo code, a gift card and a credit card, and cancels', async (t) => {
  const [ana, card] = await Promise.all([arrive(t, { device: 'phone' }), issueCard(1500)]);
  await api.post('/v1/admin/promo-codes', { code: 'SPRING25', basis_points: 2500 });
  ana.problems.allowStatus(422);
  await ana.hold(ownDay());

  await redeem(ana, 'spring 52');
  await ana.see('We do not know this code');
  await screenshot(ana.page, 'shop-code-unknown');
  await redeem(ana, 'spring 25');
  await ana.see(/saves you €7\.00/);
  await redeem(ana, card.code.toLowerCase().replaceAll('-', ' '));
  await ana.see(/pays €15\.00/);
  await ana.button('Pay €6.00').waitFor();
  await screenshot(ana.page, 'shop-code-applied');
  await ana.pay();
  assert.equal(await balanceOf(card), 0);
  assert.deepEqual(
    (await ana.order()).payments.map(({ amount }) => amount.amount),
    [600],
  );

  await ana.follow(ana.link('Cancel'));
  await ana.follow(ana.button('Cancel and get €21.00 back'));
  await ana.see(/€15\.00 goes back to your gift card/);
  await until(async () => (await balanceOf(card)) === 1500, 'the card has its money back');
});

test('a gift card pays a whole order without the script, and keeps the rest', async (t) => {
  const [ana, card] = await Promise.all([arrive(t, { script: false }), issueCard(5000)]);
  await ana.choose(ownDay());
  await ana.proceed();
  await ana.see('Check your order');
  await ana.proceed();
  await redeem(ana, card.code);
  await ana.page.locator('#email').fill(EMAIL);
  await ana.follow(ana.button('Confirm'));
  await ana.untilTickets();
  assert.equal(await balanceOf(card), 2200);
});

test('a visitor replaces a promo code by a better one, and takes it and a gift card off again', async (t) => {
  const [ana, card] = await Promise.all([arrive(t, { device: 'phone' }), issueCard(1000)]);
  await api.post('/v1/admin/promo-codes', { code: 'TENTH', basis_points: 1000 });
  await api.post('/v1/admin/promo-codes', { code: 'HALF', basis_points: 5000 });
  await ana.hold(ownDay());
  for (const code of ['tenth', 'half', card.code]) await redeem(ana, code);
  await ana.button('Pay €4.00').waitFor();
  await screenshot(ana.page, 'shop-code-remove');

  await ana.follow(ana.page.getByRole('button', { name: /Remove the gift card/ }));
  await ana.button('Pay €14.00').waitFor();
  await ana.follow(ana.page.getByRole('button', { name: /Remove the code/ }));
  await ana.button('Pay €28.00').waitFor();
  await until(async () => (await balanceOf(card)) === 1000, 'the card has its money back');
});

test('ten concurrent orders share one card and three uses of a code, and return them', async () => {
  const [day, card] = [ownDay(), await issueCard(7000)];
  await api.post('/v1/admin/promo-codes', { code: 'THREE', amount: { amount: 500, currency: 'EUR' }, limit: 3 });
  const place = (_, index) => placeOrder(day, { venue: index % 2 ? 'tides' : 'tiles' });
  const orders = await Promise.all(Array.from({ length: 10 }, place));
  const enter = (action, code) => {
    const refused = (error) => assert.match(error.code, /^voucher_/);
    return Promise.all(orders.map(({ id }) => api.as().post(`/v1/orders/${id}/${action}`, { code }).catch(refused)));
  };
  const used = async () => (await api.get('/v1/admin/promo-codes/THREE')).used;

  assert.equal((await enter('promo-code', 'THREE')).filter((order) => order?.discount).length, 3);
  const debits = (await enter('gift-cards', card.code)).flatMap((order) => order?.gift_cards ?? []);
  assert.equal(
    debits.reduce((sum, { amount }) => sum + amount.amount, 0),
    7000,
  );
  assert.deepEqual([await balanceOf(card), await used()], [0, 3]);

  await Promise.all(orders.map(({ id }) => api.as().post(`/v1/orders/${id}/release`)));
  await until(async () => (await balanceOf(card)) === 7000 && (await used()) === 0, 'everything is returned');
});
