/** Terms of refund and change: the pages of an order and its mail promise what the buyer then gets. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { museum, network, ownDay, setUpShop, timed } from './shop-support.js';
import { checkAccessibility, screenshot, until } from './support/index.js';

const products = [
  timed('general', 'General admission', {
    refund: [
      { until_hours_before: 24, fee: 200 },
      { until_hours_before: 1, fee_basis_points: 5000 },
    ],
    change: { until_hours_before: 0, fee: 150 },
    fees: [{ id: 'booking', name: 'Booking fee', amount: 100 }],
  }),
  timed('palace', 'Palace', { refund: 'never' }),
];
const both = {
  id: 'both',
  name: 'Museum and palace',
  currency: 'EUR',
  legs: products.map(({ id }) => ({ venue: 'tides', product: id })),
  units: [{ id: 'adult', price: 1900, legs: { 'tides/general': 'adult', 'tides/palace': 'adult' } }],
};
const catalogue = network('lisbon', [museum('tides', { products })], { bundles: [both] });
const { api, cluster, arrive, paidOrder, payAtProvider, slotAt, watchMoney } = await setUpShop({
  catalogue,
  shards: 1,
});

const TERMS =
  'Cancellation until 24 hours before the visit: a fee of €2.00 per ticket. ' +
  'Cancellation until 1 hour before the visit: a fee of 50% of the price. No refund after that. ' +
  'Changes until the visit begins: a fee of €1.50 per ticket.';

async function look({ page }, name) {
  await checkAccessibility(page);
  await screenshot(page, `shop-terms-${name}`);
}

function untilMailed(sentence) {
  const read = async (path) => (await fetch(`${cluster.mailboxUrl}/api/mails${path}`)).json();
  return until(async () => {
    const mails = await Promise.all((await read('')).mails.map(({ id }) => read(`/${id}`)));
    return mails.some(({ html }) => html.includes(sentence));
  }, `a mail says: ${sentence}`);
}

test('a buyer reads the terms before paying, and gets what each page names', async (t) => {
  const [ana, money] = [await arrive(t, { device: 'phone' }), await watchMoney()];
  await ana.hold(ownDay());
  await ana.see(TERMS);
  await look(ana, 'held');
  await ana.pay();
  await ana.see('you can cancel and get €24.00 back');
  await look(ana, 'tickets');
  await untilMailed(`${TERMS} Fees are not refunded if you cancel.`);

  await ana.follow(ana.link('Change'));
  await ana.time('15:00').check();
  await ana.proceed();
  await ana.see('charge €3.00 for this change');
  await look(ana, 'change');
  await ana.follow(ana.button('Change and pay €3.00'));
  await ana.payByCard();
  await ana.see(/at 15:00/);

  await ana.follow(ana.link('Cancel'));
  await ana.see('A cancellation fee of €4.00 is taken off.');
  await look(ana, 'cancel');
  await ana.follow(ana.button('Cancel and get €24.00 back'));
  await ana.see('The museum keeps €9.00 in fees.');
  await untilMailed('The museum keeps €9.00 in fees.');
  await until(async () => (await money()).refunded === 2400, 'the provider has refunded');
});

test('tickets without a refund can be moved, but neither cancelled nor dropped', async (t) => {
  const [ana, order] = [await arrive(t), await paidOrder(ownDay(), { product: 'palace' })];
  await ana.go(`/order/en/${order.id}/cancel`);
  await ana.see('Tickets cannot be cancelled or refunded.');
  assert.equal(await ana.link('Cancel').count(), 0);
  await look(ana, 'never');
  await ana.follow(ana.link('Change'));
  await ana.button('Fewer: Adult').click();
  await ana.proceed();
  await ana.see('you cannot remove people');
});

test('a page that promises more than the terms now give cancels nothing', async (t) => {
  const [ana, order] = [await arrive(t), await paidOrder(ownDay())];
  await ana.go(`/order/en/${order.id}/cancel`);
  // As if the page were from before a deadline.
  await ana.page.locator('[name=refund]').evaluate((field) => field.setAttribute('value', '2800'));
  await ana.proceed();
  await ana.see('Nothing was cancelled.');
  assert.equal((await ana.order()).status, 'done');
});

test('each product of a pass at one museum has its own terms, and is moved by itself', async (t) => {
  const [ana, day] = [await arrive(t, { device: 'phone' }), ownDay()];
  const slots = await Promise.all(products.map(({ id }) => slotAt(day, '11:00', 'tides', id)));
  const order = await api.as().post('/v1/orders', { bundle: 'both', units: { adult: 1 }, slots });
  await payAtProvider(order);
  await ana.go(`/order/en/${order.id}`);
  await ana.see('Palace – Tickets cannot be cancelled or refunded.');
  await ana.follow(ana.link('Change'));
  await look(ana, 'pass');
  await ana.follow(ana.page.getByRole('link', { name: 'Palace' }));
  await ana.time('15:00').check();
  await ana.proceed();
  await ana.follow(ana.button('Change at no cost'));
  const moved = (await ana.order()).tickets.map(({ slot }) => slot);
  assert.deepEqual(moved, [slots[0], slots[1].replace('T11', 'T15')]);
});
