/** The counter's rarer money: two ways of payment, rounding, the safe, owed amounts, and codes that change. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { catalogueOf, counterStories, loseAndReload, museum, referenceOn, untilLost } from './counter-support.js';
import { Api } from './support/api.js';
import { checkAccessibility, screenshot, setUpStories, until } from './support/index.js';

const swiss = museum('swiss', { currency: 'CHF' });
swiss.products[0].units = [{ id: 'adult', type: 'ADULT', price: 1062 }];
const gifts = museum('gifts');
gifts.goods[3].valid_months = 24;
const others = ['split', 'failed', 'safe', 'owed', 'codes', 'older'].map((id) => museum(id));

const catalogue = catalogueOf(swiss, gifts, museum('plain', { seller: undefined }), ...others);
const stories = await setUpStories({ catalogue, nodes: 1, shards: 1 });
const { api, cluster } = stories;
const { ledgerOf, openCounter, signIn, slotAt } = counterStories(stories);

const euros = (amount) => ({ amount, currency: 'EUR' });
const inDrawer = async (venue) => (await api.get(`/v1/venues/${venue}/drawers/counter-1`)).expected.amount;
const owedAt = async (venue) => (await api.get(`/v1/venues/${venue}/owed`)).data;
const savedSale = (counter, venue) =>
  counter.page.evaluate((key) => JSON.parse(localStorage.getItem(key)).sale, `rotunda.counter.${venue}`);

async function openWithDrawer(t, venue, currency) {
  const counter = await openCounter(t, venue);
  await counter.openDrawer('100', currency);
  return counter;
}

/** From the screen for cash to that for the rest. */
async function payPartByCard(counter, amount) {
  await counter.tap('Part by card');
  await counter.fill('Card, EUR', amount);
  await counter.tap('On to the terminal', 'Approved: take the rest');
  await counter.on('cash');
}

/** Revokes the session while the response to a write is lost, and signs in again. */
async function loseAndSignIn(counter, venue, match, button) {
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(401, 409);
  const rule = counter.proxy.loseResponse(match);
  await counter.tap(button);
  await untilLost(counter, match);
  const { staff } = await api.get(`/v1/admin/venues/${venue}/staff`);
  await api.delete(`/v1/admin/tokens/${staff.find(({ label, used }) => label === 'Counter 1' && used).name}`);
  await until(() => counter.proxy.matching(({ status }) => status === 401).length > 0, 'the session is refused');
  rule.remove();
  await counter.see('Your session has ended.');
  await signIn(counter, venue);
}

test('a sale is paid by card and in cash, counts once, and each part goes back its way', async (t) => {
  const counter = await openWithDrawer(t, 'split');
  counter.problems.allowNetworkErrors();
  await counter.tap('Adult', 'Adult', 'Cash', 'Part by card');
  await counter.fill('Card, EUR', '28');
  await counter.tap('On to the terminal');
  await counter.see('The amount must be at most 27.99.');
  await counter.fill('Card, EUR', '20');
  await counter.tap('On to the terminal');
  await counter.page.reload();
  await counter.see(/card terminal\s*20\.00/);
  await counter.tap('Approved');
  await counter.page.reload();
  await counter.tap('10.00');
  const paper = await counter.paperOf(() => loseAndReload(counter, '/confirm', 'Paid'));
  assert.match(paper, /Card 20\.00\nCash 10\.00\nChange 2\.00\n/);
  await counter.see('Card 20.00 · Cash 8.00 · Change 2.00');
  assert.deepEqual([await inDrawer('split'), (await ledgerOf('split')).balances.card], [10_800, 2000]);

  // After a later sale, only the server knows how the first one was paid.
  await counter.tap('Adult', 'Senior', 'Gift card or code', 'Cash');
  await payPartByCard(counter, '12');
  const order = await counter.sell('Paid');
  assert.match(order, /Card 12\.00\nCash 11\.00\n/);
  await counter.find(referenceOn(paper));
  assert.match(await counter.sell('Print again'), /Card 20\.00\nCash 8\.00\n/);
  await counter.tap('Refund the ticked');
  await loseAndReload(counter, '/cancel', 'Refund 28.00');
  await counter.see(/Give back\s*8\.00\s*Refund this on the card terminal\s*20\.00/);
  await counter.tap('Done');

  await counter.find(referenceOn(order));
  await counter.page.getByRole('checkbox', { name: /Senior/ }).uncheck();
  await counter.tap('Refund the ticked', 'Refund 14.00');
  await counter.see(/Give back\s*11\.00\s*Refund this on the card terminal\s*3\.00/);
  await screenshot(counter.page, 'counter-refunded-split');
  await counter.tap('Done');
  await counter.find(referenceOn(order));
  await counter.tap('Refund the ticked', 'Refund 9.00');
  await counter.see(/Refunded\s*Refund this on the card terminal\s*9\.00/);
  const { balances } = await ledgerOf('split');
  assert.deepEqual([await inDrawer('split'), balances.card, await owedAt('split')], [10_000, 0, []]);
});

test('a sale in two parts stays owed if its drawer is closed, and the screen says how it was paid', async (t) => {
  const counter = await openWithDrawer(t, 'plain');
  const { id: slot } = await slotAt('plain', 'general', '14:00');
  const payment = { method: 'cash', drawer: 'other', card_amount: 900 };
  await api.post('/v1/venues/plain/drawers/other/open', { float: euros(0) });
  const { reference } = await api.book({ venue: 'plain', slot, channel: 'counter', payment });
  await api.post('/v1/venues/plain/drawers/other/close', { counted: euros(500) });
  await counter.find(reference);
  await counter.tap('Refund the ticked', 'Refund 14.00');
  await counter.see(/Refunded\s*Still owed[^]*14\.00/);
  await counter.tap('Pay out what is owed');
  await counter.see('Payment: Card + Cash');
  assert.equal(await inDrawer('plain'), 10_000);
});

test('both parts go back if the sale fails, and the card’s if the visitor has no cash', async (t) => {
  const counter = await openWithDrawer(t, 'failed');
  counter.problems.allowStatus(409);
  await counter.tap('Adult', 'Cash');
  await payPartByCard(counter, '5');
  await counter.tap('Undo the card payment');
  await counter.see(/Nothing was sold\s*Refund this on the card terminal\s*5\.00/);
  await counter.tap('Done');
  await payPartByCard(counter, '4');
  await api.post('/v1/venues/failed/drawers/counter-1/close', { counted: euros(10_000) });
  await counter.tap('Paid');
  await counter.on('owed');
  await counter.page.reload();
  await counter.see(/Give back\s*10\.00\s*Refund this on the card terminal\s*4\.00/);
  await checkAccessibility(counter.page);
  assert.equal((await ledgerOf('failed')).reasons.sale, undefined);
});

test('cash in francs is rounded to the smallest coin, and a card pays the exact price', async (t) => {
  const counter = await openWithDrawer(t, 'swiss', 'CHF');
  await counter.tap('Adult', 'Cash', '20.00');
  await counter.see(/Give back\s*9\.40/);
  await screenshot(counter.page, 'counter-rounded');
  assert.match(await counter.sell('Paid'), /CHF 10\.62\n[^]*Rounding -0\.02\nCash 20\.00\nChange 9\.40\n/);
  assert.equal(await inDrawer('swiss'), 11_060);
  assert.match(await counter.sell('Adult', 'Adult', 'Cash', 'Paid'), /Rounding 0\.01\nCash 21\.25\n/);
  await counter.tap('Undo', 'Refund 21.24');
  await counter.see(/Give back\s*21\.25/);
  assert.match(await counter.sell('Print a receipt'), /Rounding -0\.01\nCash -21\.25\n/);
  await counter.tap('Done');
  assert.doesNotMatch(await counter.sell('Adult', 'Card', 'Approved'), /Rounding/);
  assert.equal(await inDrawer('swiss'), 11_060);
});

test('cash goes to the safe and comes from it once, and is no difference', async (t) => {
  const counter = await openWithDrawer(t, 'safe');
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(422);
  await counter.tap('Drawer', 'Take cash out');
  await counter.fill('Amount, EUR', '100.01');
  await counter.tap('Take cash out');
  await counter.see('The drawer has less cash than this.');
  await counter.fill('Amount, EUR', '50');
  await counter.fill('Reason', 'to the safe');
  await loseAndReload(counter, '/take-out', 'Take cash out');
  await counter.see(/Put in or taken out\s*-50\.00/);

  await counter.tap('Put cash in');
  await counter.fill('Amount, EUR', '20');
  await loseAndSignIn(counter, 'safe', '/put-in', 'Put cash in');
  await counter.see(/Put in or taken out\s*-30\.00/);
  await counter.fill('As an amount', '70');
  await counter.tap('Close the drawer');
  assert.match(await counter.sell('Print the count'), /Put in or taken out -30\.00\n[^]*No difference/);
  assert.equal((await ledgerOf('safe')).balances.safe, 3000);
});

test('what is owed is paid out once, an unpaid sale is paid, and so is an exchange', async (t) => {
  const counter = await openWithDrawer(t, 'owed');
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(409);
  const { id: slot } = await slotAt('owed', 'general', '16:00');
  const sell = (payment) => api.book({ venue: 'owed', slot, channel: 'counter', payment });
  const cancelledAtHome = async () => {
    const { id, reference } = await sell({ method: 'cash', drawer: 'counter-1' });
    await api.as().post(`/v1/bookings/${id}/cancel`);
    await counter.find(reference);
    await counter.see('The museum owes 14.00');
    await counter.tap('Pay out');
    return reference;
  };
  await cancelledAtHome();
  await loseAndReload(counter, '/settle', 'Cash');
  await counter.see(/Give back\s*14\.00/);
  assert.match(await counter.sell('Print a receipt'), /Refund\nEUR -14\.00\nCash -14\.00\n/);
  await counter.tap('Done');
  assert.equal(await inDrawer('owed'), 10_000);

  // Another counter is faster.
  await api.post(`/v1/venues/owed/owed/${await cancelledAtHome()}/settle`, { method: 'card' });
  await counter.tap('Cash');
  await counter.see('This amount is no longer open.');
  assert.equal(await inDrawer('owed'), 11_400);

  await counter.find((await sell({ method: 'account' })).reference);
  await counter.see('The visitor owes 14.00');
  await counter.tap('Take the payment', 'Card', 'Declined', 'Cash', '20.00');
  await loseAndSignIn(counter, 'owed', /POST .*settle/, 'Paid');
  await counter.see(/The payment is recorded\s*Give back\s*6\.00/);
  await counter.tap('Done');
  assert.deepEqual([await inDrawer('owed'), await owedAt('owed')], [12_800, []]);

  const lines = (quantity) => [{ slot, unit: 'adult', quantity }];
  const { id, reference } = await api.as().post('/v1/orders', { venue: 'owed', lines: lines(1) });
  const { redirect_url } = await api.as().post(`/v1/orders/${id}/payments`, { return_url: cluster.url });
  await new Api(cluster.providerUrl).post('/demo/pay', { redirect_url, card: 'ok' });
  await until(async () => (await api.as().post(`/v1/orders/${id}/confirm`)).status === 'done', 'the order is paid');
  await api.as().post(`/v1/orders/${id}/rebook`, { lines: lines(3) });
  await counter.find(reference);
  await counter.see('To pay for an exchange 28.00');
  await counter.tap('Take the payment', 'Cash');
  const paper = await counter.paperOf(() => loseAndReload(counter, `${id}/confirm`, 'Paid'));
  assert.match(paper, /Cash 28\.00\n[^]*3 of 3/);
  assert.equal(await inDrawer('owed'), 15_600);
});

test('codes are replaced and taken off, and a card that was blocked meanwhile pays nothing', async (t) => {
  for (const [code, share] of Object.entries({ TENTH: 1000, HALF: 5000 })) {
    await api.post('/v1/admin/promo-codes', { code, network: 'counters', basis_points: share });
  }
  const cards = '/v1/admin/venues/codes/gift-cards';
  const card = await api.post(cards, { amount: euros(1000), reason: 'goodwill' });
  const block = (blocked) => api.call('PATCH', `${cards}/${card.number}`, { blocked });
  const counter = await openWithDrawer(t, 'codes');
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(409);
  const toPay = (amount) => counter.see(new RegExp(`To pay\\s*EUR\\s*${amount}`));
  const enterCard = async (rest) => {
    await counter.on('codes');
    await counter.scan(card.code);
    await toPay(rest);
  };
  await counter.tap('Adult', 'Adult', 'Gift card or code');
  await enterCard('18.00');
  await counter.fill('Promo code', 'tenth');
  await counter.tap('Apply the code');
  await toPay('15.20');
  await counter.fill('Promo code', 'half');
  await counter.tap('Replace the code');
  await toPay('4.00');
  await loseAndReload(counter, /DELETE .*promo-code/, 'Take off HALF');
  await toPay('18.00');
  await counter.tap(`Take off …${card.last4}`);
  await toPay('28.00');

  await enterCard('18.00');
  await block(true);
  await counter.tap('Card', 'Approved');
  await counter.see(/A gift card was blocked[^]*Refund this on the card terminal\s*18\.00/);
  await counter.tap('Done');
  await toPay('28.00');

  // The page does not hear that refusal, so its retry records the whole price.
  await block(false);
  await enterCard('18.00');
  await block(true);
  const { id } = await savedSale(counter, 'codes');
  await assert.rejects(api.post(`/v1/orders/${id}/confirm`, { payment: { method: 'card' } }), {
    code: 'voucher_not_valid',
  });
  await counter.tap('Cash', 'Paid');
  await counter.see(/A gift card was blocked[^]*Still to pay\s*10\.00/);
  assert.equal(await inDrawer('codes'), 12_800);
});

test('the receipt of a gift card names its last day', async (t) => {
  const counter = await openCounter(t, 'gifts');
  await counter.choose('Shop');
  const paper = await counter.sell('Gift card Amount', '20.00', 'Card', 'Approved');
  const { expires_at: end } = await api.post('/v1/gift-card-lookups', { code: paper.split('\n').at(-1) });
  const format = { dateStyle: 'medium', timeZone: gifts.time_zone };
  assert.ok(
    paper.includes(`Last valid day: ${new Date(Date.parse(end) - 1).toLocaleString('en-GB', format)}\n`),
    paper,
  );
});

test('with an older cluster no card is charged for a part, and bookings are still refunded', async (t) => {
  const counter = await openWithDrawer(t, 'older');
  counter.problems.allowStatus(409);
  counter.proxy.answer(/\/owed|\/put-in/, 409, { body: { code: 'nodes_behind', detail: '' } });
  await counter.tap('Adult', 'Cash', 'Part by card');
  await counter.see('The system needs an upgrade for this.');
  await counter.find(referenceOn(await counter.sell('Paid')));
  await counter.tap('Refund the ticked', 'Refund 14.00');
  await counter.see(/Give back\s*14\.00/);
  await counter.tap('Done', 'Drawer', 'Put cash in');
  await counter.fill('Amount, EUR', '5');
  await counter.tap('Put cash in');
  await counter.see('The system needs an upgrade for this.');
});
