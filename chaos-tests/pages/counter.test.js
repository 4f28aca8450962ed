/** The counter on a good day. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { catalogueOf, counterStories, museum, printedCode, referenceOn, SELLER } from './counter-support.js';
import { setUpStories, until } from './support/index.js';

const stories = await setUpStories({
  catalogue: catalogueOf(museum('day'), museum('queue', { seller: { ...SELLER, series: 'QUEUE' } }), museum('desk')),
  nodes: 1,
  shards: 1,
});
const { api, cluster } = stories;
const { ledgerOf, openCounter, openDevice, slotAt } = counterStories(stories);

const euros = (amount) => ({ amount, currency: 'EUR' });

test('a day with cash, cards, goods, gift cards and refunds ends without a difference, as the ledger says', async (t) => {
  await api.post('/v1/admin/promo-codes', { code: 'HALF', network: 'counters', basis_points: 5000 });
  const counter = await openCounter(t, 'day');
  const { page } = counter;

  await counter.tap('Adult', 'Adult', 'Child', 'Cash');
  await counter.see('Cash needs an open drawer.');
  await counter.openDrawer('100,00');
  await counter.tap('Cash', '50.00');
  await counter.see(/Give back\s*22\.00\s*20 \+ 2/);
  const family = await counter.sell('Paid: print 3 tickets');
  for (const line of [
    'Fundação das Marés',
    'Tax number PT501234560',
    '2 Adult 28.00',
    '6% tax on 26.42 1.58',
    'Cash 50.00\nChange 22.00',
    'Record DAY-000001',
    'Child\n3 of 3',
  ]) {
    assert.ok(family.includes(line), `${line} is not in:\n${family}`);
  }
  assert.match(family, /certified/);

  // The paper ticket opens the gate, and after that cannot be refunded.
  const ticket = await printedCode(page, '.ticket');
  const admission = await api.post('/v1/admissions', { venue: 'day', ticket, gate: 'A', device: 'a', device_seq: 1 });
  assert.equal(admission.result, 'accepted');
  counter.problems.allowStatus(409);
  await counter.scan(ticket);
  await counter.see('Tickets scanned at a gate: 1');
  await counter.tap('Refund the ticked', 'Refund 28.00');
  await counter.see('A visitor has entered');
  await counter.tap('Keep the sale', 'Sell');

  await counter.tap('Senior');
  await counter.choose('Shop');
  await counter.tap('Catalogue', 'Tote bag', 'Donation');
  await counter.fill('Other amount', '3,5');
  await counter.tap('Add to the sale');
  const mixed = await counter.sell('Cash', 'Paid');
  assert.match(mixed, /EUR 49\.50\n/);
  assert.match(mixed, /6% tax on 32\.07 1\.93\n/);
  assert.match(mixed, /23% tax on 9\.76 2\.24\n/);

  await counter.choose('Shop');
  await counter.tap('Gift card Amount');
  await counter.fill('Other amount', '5');
  await counter.tap('Add to the sale');
  await counter.see('The amount must be at least 10.00.');
  const gift = await counter.sell('20.00', 'Card', 'Approved: print the receipt');
  const giftCard = await printedCode(page, '.gift');
  assert.ok(gift.endsWith(giftCard), gift);

  await counter.sell('Youth', 'Cash', 'Paid');
  await counter.tap('Undo', 'Refund 7.00');
  await counter.see(/Give back\s*7\.00/);
  await counter.tap('Done');

  // Half of 4 adults is 28.00, of which the gift card pays 20.00.
  counter.problems.allowStatus(404);
  await counter.tap('Adult');
  await counter.fill('Adult: how many', '4');
  await counter.tap('Gift card or code');
  await counter.fill('Promo code', 'HALVE');
  await counter.tap('Apply the code');
  await counter.see('This code is unknown.');
  await counter.fill('Promo code', 'half');
  await counter.tap('Apply the code');
  await counter.see('Code HALF: 28.00 off');
  await counter.scan(giftCard);
  await counter.see(/To pay\s*EUR\s*8\.00/);
  const coded = await counter.sell('Cash', 'Paid: print 4 tickets');
  assert.match(coded, /EUR 28\.00\n.*\nGift card \w{4} 20\.00\nCash 8\.00\n/);
  const balance = async () => (await api.post('/v1/gift-card-lookups', { code: giftCard })).balance.amount;
  assert.equal(await balance(), 0);

  await counter.find(referenceOn(coded));
  await counter.tap('Refund the ticked', 'Refund 28.00');
  await counter.see(/Give back\s*8\.00\s*This is back on the gift card\s*20\.00/);
  await counter.tap('Done');
  await until(async () => (await balance()) === 2000, 'the gift card has its money again');

  await counter.find(referenceOn(mixed).toLowerCase().replaceAll('-', ' '));
  for (const name of [/Senior/, /Catalogue/, /Donation/]) await page.getByRole('checkbox', { name }).uncheck();
  await counter.tap('Refund the ticked', 'Refund 12.00');
  assert.match(await counter.sell('Print a receipt'), /1 Tote bag -12\.00\n[^]*-2\.24\nCash -12\.00\nRecord DAY-C/);
  await counter.tap('Done');
  await counter.find(referenceOn(mixed));
  const copy = await counter.sell('Print again');
  assert.match(copy, /^Copy\n[^]*EUR 37\.50\n/);
  assert.doesNotMatch(copy, /Tote bag|23%/);
  const link = await page.getByRole('link', { name: 'Record DAY-000002' }).getAttribute('href');
  assert.equal((await fetch(cluster.url + link)).headers.get('content-type'), 'application/pdf');

  await counter.tap('Sell');
  await counter.sell('Family', 'Card', 'Approved: print 4 tickets');
  await counter.sell('Senior', 'Card', 'Approved');
  await counter.tap('Undo', 'Refund 9.00');
  await counter.see(/Refund this on the card terminal\s*9\.00/);
  await counter.tap('Done');

  // 100.00 + 28.00 + 49.50 - 12.00
  await counter.tap('Drawer', 'Close the drawer');
  await counter.see('Count first');
  for (const [piece, count] of Object.entries({ 50: '3', 10: '1', 2: '2', '0.50': '1' }))
    await counter.fill(piece, count);
  await counter.see('1.00 missing');
  await counter.fill('As an amount', '1');
  await counter.tap('Close the drawer');
  await counter.see(/The drawer is closed\s*Counted 165\.50\s*No difference/);
  assert.match(await counter.sell('Print the count'), /Cash sales 92\.50\nGiven back -27\.00\n/);

  assert.deepEqual((await api.get('/v1/venues/day/drawers/counter-1')).difference, euros(0));
  const { balances } = await ledgerOf('day');
  assert.deepEqual([balances.cash, balances.card, balances.cash_difference ?? 0], [6550, 2000 + 3450, 0]);
});

test('a queue of twenty is served with one tap for each ticket and two to pay', async (t) => {
  const counter = await openCounter(t, 'queue');
  await counter.openDrawer('50');
  const prices = { Adult: 1400, Child: 0, Senior: 900, Youth: 700 };
  const parties = [['Adult'], ['Adult', 'Adult'], ['Senior'], ['Adult', 'Child', 'Youth'], ['Youth']];
  const taken = { cash: 0, card: 0 };
  let tickets = 0;
  counter.taps = 0;
  const start = performance.now();
  for (let place = 0; place < 20; place += 1) {
    const [party, method] = [parties[place % parties.length], place % 2 ? 'card' : 'cash'];
    // The cashier does not wait for the printer.
    await counter.tap(...party, ...(method === 'cash' ? ['Cash', 'Paid'] : ['Card', 'Approved']));
    taken[method] += party.reduce((sum, unit) => sum + prices[unit], 0);
    tickets += party.length;
  }
  await until(async () => (await counter.papers()).length === 20, 'all receipts are printed');
  t.diagnostic(`20 sales of ${tickets} tickets: ${counter.taps} taps in ${Math.round(performance.now() - start)} ms`);

  const { reasons, balances } = await ledgerOf('queue');
  assert.deepEqual([reasons.sale, balances.cash, balances.card], [20, taken.cash, taken.card]);
  assert.equal((await slotAt('queue', 'general', '12:00')).vacancies, 150 - tickets);
  const invoices = (await counter.papers()).map((paper) => Number(/Invoice QUEUE-(\d+)/.exec(paper)[1]));
  assert.deepEqual(
    invoices,
    Array.from({ length: 20 }, (_, index) => index + 1),
  );
});

test('a booking of the web is found by its time, and a later time is sold at its own price', async (t) => {
  const dear = museum('desk');
  dear.products[0].price_rules = [{ from: '16:00', to: '18:00', basis_points: 5000 }];
  await api.importCatalogue(catalogueOf(dear));
  const [early, late] = [await slotAt('desk', 'general', '14:00'), await slotAt('desk', 'general', '18:00')];
  await api.book({ venue: 'desk', slot: early.id, units: { adult: 1 } });
  const wanted = await api.book({ venue: 'desk', slot: late.id, units: { senior: 2 } });

  const counter = await openCounter(t, 'desk');
  await counter.tap('Adult');
  await counter.choose(/^16:00/);
  assert.match(await counter.sell('Card', 'Approved'), /16:00\n1 Adult 21\.00/);

  counter.problems.allowNetworkErrors();
  counter.proxy.drop('bookings-screen.js', { times: 1 });
  await counter.tap('Bookings');
  await counter.see('No connection. Try again.');
  await counter.tap('Bookings', 'Today’s visits');
  await counter.page.getByRole('combobox').selectOption(late.id);
  await until(async () => (await counter.page.locator('.found li').count()) === 1, 'one booking is listed');
  await counter.tap(wanted.reference);
  assert.match(await counter.sell('Print again'), /Senior\n2 of 2/);
  await counter.tap('Refund the ticked', 'Refund 18.00');
  await counter.see('Give no money.');
});

test('a token leads to the pages of its role', async (t) => {
  const device = await openDevice(t);
  const { page, proxy } = device;
  const signInWith = async (token) => {
    await device.fill('Token', token);
    await device.tap('Sign in');
  };
  device.problems.allowStatus(401);
  await page.goto(`${proxy.url}/staff/counter/desk`);
  await page.getByRole('link', { name: 'Sign in with a token' }).click();
  await signInWith('0123456789abcdef0123456789abcdef');
  await device.see('This token is wrong or revoked.');
  await signInWith(await api.createToken('counter', ['desk']));
  await device.on('sell');
  await page.goto(`${proxy.url}/staff/counter/day`);
  await device.see('Your sign-in does not allow this at this museum.');
  await page.getByRole('link', { name: 'Other pages' }).click();
  await device.tap('Sign out');

  await signInWith(` ${await api.createToken('manager', ['desk', 'queue'])} `);
  await page.getByRole('combobox', { name: 'Museum' }).selectOption('queue');
  const links = await page.getByRole('link').evaluateAll((all) => all.map(({ pathname }) => pathname));
  assert.deepEqual(links, ['/staff/manage/queue', '/staff/counter/queue', '/staff/gate/queue']);
  await page.getByRole('link', { name: 'Counter' }).click();
  await device.on('sell');
});
