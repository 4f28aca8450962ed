/** The counter at museums with channels, fees, group prices, stock, passes, names and terms. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { catalogueOf, counterStories, museum, printedCode, referenceOn } from './counter-support.js';
import { TIME_ZONE } from './gate-support.js';
import { checkAccessibility, dayFromNow, screenshot, setUpStories } from './support/index.js';

const dayIn = (days) => dayFromNow(days, TIME_ZONE);
const [general] = museum('plain').products;
const [adult, , senior] = general.units;

const limits = museum('limits', {
  products: [
    { ...general, id: 'online', name: 'Online special', channels: ['web'] },
    { ...general, id: 'night', name: 'Night visit', opening: [{ dates: [dayIn(5)], from: '22:00', to: '24:00' }] },
    {
      ...general,
      capacity_per_slot: 10,
      keep: { counter: 4 },
      release: [{ days_ahead: 0 }],
      min_notice_hours: 3,
      units: [adult, { ...senior, channels: ['web'] }],
      price_rules: [{ channels: ['counter'], prices: { adult: 1200 } }],
    },
  ],
  goods: [
    { id: 'guide', name: 'Audio guide', price: 500, stock_per_day: 1 },
    { id: 'lantern', name: 'Lantern', price: 300, dates: [dayIn(5)] },
    { id: 'pass', kind: 'pass', name: 'Three-day pass', price: 3200, days: 3 },
  ],
});
const prices = museum('prices', {
  refund: 'never',
  change: { until_hours_before: 24, fee: 200 },
  products: [
    {
      ...general,
      units: [
        adult,
        { id: 'family', type: 'FAMILY', price: 3000, pax: 3, max_pax: 5 },
        { id: 'leader', type: 'OTHER', name: 'Leader', price: 0, max_per: { adult: 0.33 } },
        { id: 'resident', type: 'OTHER', name: 'Resident', price: 100, suggested_price: 1000 },
      ],
      price_rules: [{ min_quantity: 3, prices: { adult: 1000 } }],
      fees: [
        { id: 'roof', name: 'Roof levy', amount: 50 },
        { id: 'desk', name: 'Desk fee', amount: 100, per: 'order', channels: ['counter'] },
        { id: 'web', name: 'Web fee', amount: 400, channels: ['web'] },
      ],
    },
  ],
});
const questions = [
  { id: 'aid', label: 'Gift Aid?', kind: 'yes_no', required: true },
  { id: 'lunch', label: 'Lunch', kind: 'choice', per: 'ticket', options: ['Fish', 'Rice'] },
];
const names = museum('names', {
  products: [{ ...general, names: 'each', questions, units: [adult, { ...senior, price: 0 }] }],
});
const fee = (name) => [{ id: 'booking', name, amount: 100 }];
const doors = [
  { id: 'grounds', name: 'Grounds', valid: 'day' },
  { id: 'palace', name: 'Palace' },
];
const palace = museum('paper', {
  products: [
    { ...general, fees: fee('Entry fee') },
    { ...general, id: 'tour', name: 'Tour', fees: fee('Tour fee'), doors, entry_closes_minutes_before: 10 },
  ],
  goods: [
    {
      id: 'pass',
      kind: 'pass',
      name: 'Family pass',
      price: 3200,
      pax: 4,
      id_required: true,
      products: ['general'],
      venues: ['paper', 'tiles'],
    },
  ],
});
const catalogue = catalogueOf(limits, prices, names, palace, museum('tiles', { name: 'House of Tiles' }));

const stories = await setUpStories({ catalogue, nodes: 1, shards: 1 });
const { api } = stories;
const { openCounter } = counterStories(stories);

async function checkLooks({ page }, name) {
  await screenshot(page, `counter-rules-${name}`);
  await checkAccessibility(page);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), name);
}

test('the counter has its own products, tickets and prices, also kept and unreleased places', async (t) => {
  const counter = await openCounter(t, 'limits');
  const textsOf = (selector) => counter.page.locator(selector).allTextContents();
  assert.deepEqual(await textsOf('.products span'), ['Night visit', 'General admission', 'Shop']);
  assert.deepEqual(await textsOf('.unit b'), ['Adult']);
  await counter.see(/Now 12:00\s*10 left[^]*only the counter sells: 4/);
  await counter.tap('More times', 'Next day with times', '08:00', 'Adult');
  await counter.see('go on sale online only on');
  await checkLooks(counter, 'unreleased');
  assert.match(await counter.sell('Card', 'Approved'), /1 Adult 12\.00/);

  await counter.choose('Night visit');
  await counter.tap('More times', 'Next day with times', '22:00', 'Adult');
  await counter.choose('Shop');
  assert.match(await counter.sell('Lantern', 'Card', 'Approved'), /1 Lantern 3\.00[^]*1 of 1\nNight visit\n.*\n22:00/);
});

test('the stock ends, and a printed pass opens the gate', async (t) => {
  const counter = await openCounter(t, 'limits');
  counter.problems.allowStatus(409);
  await counter.choose('Shop');
  await counter.see(/Audio guide\s*1 left[^]*Lantern\s*not on this day/);
  await counter.tap('Three-day pass', 'Audio guide', 'Audio guide', 'Card');
  await counter.see('Audio guide: 1 in stock.');
  await checkLooks(counter, 'stock');
  const paper = await counter.sell(/Audio guide: one less/, 'Card', 'Approved: print 1 ticket');
  assert.match(paper, /Three-day pass\n1 of 1\nFirst entry by .*\nDays from the first entry: 3/);
  const ticket = await printedCode(counter.page, '.ticket');
  assert.equal(
    (await api.post('/v1/admissions', { venue: 'limits', gate: 'A', device: 'a', device_seq: 1, ticket })).result,
    'accepted',
  );
  await counter.choose('Shop');
  await counter.see(/Audio guide\s*0 left/);
  assert.match(await counter.sell('Print again'), /Last valid day/);
  await counter.tap('Undo', 'Refund 37.00');
  await counter.see('only a manager can refund it');
});

test('the cart has the price of the hold, and refunds return the fees that the drawer loses', async (t) => {
  const counter = await openCounter(t, 'prices');
  const { page } = counter;
  const inDrawer = async () => (await api.get('/v1/venues/prices/drawers')).drawers[0].expected.amount;
  await counter.openDrawer('0');
  await counter.tap('Adult', 'Adult', 'Leader', 'Cash');
  await counter.see('Leader: the other tickets allow at most 0.');
  await counter.tap('Adult', 'Family');
  await counter.on('persons');
  await checkLooks(counter, 'family');
  await counter.tap('4 people', 'Resident');
  await counter.fill('Other amount', '0.99');
  await counter.tap('Add to the sale');
  await counter.see('The amount must be at least 1.00.');
  await counter.tap('10.00');
  await counter.see(/Roof levy\s*2\.50\s*Desk fee\s*1\.00[^]*9 people\s*EUR\s*73\.50/);
  await checkLooks(counter, 'cart');
  const paper = await counter.sell('Cash', 'Paid: print 9 tickets');
  for (const line of [
    '3 Adult 30.00',
    '1 Family (4 people) 30.00',
    '1 Resident 10.00',
    '5 Roof levy 2.50',
    'EUR 73.50',
    'Cash 73.50',
    'General admission, cancellation: not possible.',
    'change: until 24 h before the visit (fee of 2.00 a ticket).',
  ]) {
    assert.ok(paper.includes(line), `${line} is not in:\n${paper}`);
  }

  await counter.find(referenceOn(paper));
  for (const name of ['Adult', 'Leader', 'Resident']) await page.getByRole('checkbox', { name }).uncheck();
  await counter.tap('Refund the ticked lines');
  await counter.see(/cancellation: not possible\. If you refund here[^]*fees of these tickets go back too/);
  await checkLooks(counter, 'refund');
  await counter.tap('Refund 30.00');
  await counter.see(/Give back\s*30\.50/);
  assert.equal(await inDrawer(), 4300);
  assert.match(await counter.sell('Print a receipt'), /1 Roof levy -0\.50\nEUR -30\.50/);
  await counter.tap('Done');
  await counter.find(referenceOn(paper));
  await counter.tap('Refund the ticked lines', 'Refund 40.00');
  await counter.see(/Give back\s*43\.00/);

  // A sale that could have a code is an order.
  assert.match(await counter.sell('Done', 'Adult', 'Gift card or code', 'Cash', 'Paid'), /Cash 15\.50[^]*not possible/);
  await counter.tap('Undo', 'Refund 15.50');
  await counter.see(/Give back\s*15\.50/);
  assert.equal(await inDrawer(), 0);
});

test('names outlive a declined card and an expired hold, are printed, and can be entered later', async (t) => {
  const counter = await openCounter(t, 'names', { device: 'narrow' });
  const { page } = counter;
  const person = (name) => page.getByRole('group', { name });
  counter.problems.allowStatus(409);
  await counter.tap('Adult', 'Senior', 'Card');
  await counter.on('answers');
  await page.reload();
  await page.getByLabel('Gift Aid?').selectOption('No');
  await person('1 · Adult').getByLabel('Name').fill('Ana <b>Silva');
  await person('1 · Adult').getByLabel('Lunch').selectOption('Rice');
  await checkLooks(counter, 'names');
  await counter.tap('Continue', 'Declined', 'Card');
  await person('2 · Senior').getByLabel('Name').fill('Rui');
  await counter.tap('Continue');
  await counter.on('card');
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /Silva/);
  counter.proxy.answer('/confirm', 409, { times: 1, body: JSON.stringify({ code: 'hold_expired', detail: '' }) });
  assert.match(await counter.sell('Approved'), /1 of 2[^]*Ana <b>Silva\nSenior[^]*Rui/);
  const { visitors } = await api.get(`/v1/venues/names/visitors?date=${dayIn(0)}`);
  assert.deepEqual(visitors[0].answers, { aid: false, lunch: 'Rice' });

  await counter.tap('Senior', 'Nothing to pay');
  assert.equal(await person('1 · Senior').getByLabel('Name').inputValue(), '');
  await counter.find(referenceOn(await counter.sell('Sell without them')));
  await counter.tap('Names and answers');
  await person('1 · Senior').getByLabel('Name').fill('Inês');
  assert.match(await counter.sell('Save', 'Print again'), /Inês/);
});

test('names outlive a change of the cart, but not an empty cart', async (t) => {
  const counter = await openCounter(t, 'names');
  const name = (person) => counter.page.getByRole('group', { name: person }).getByLabel('Name');
  await counter.tap('Adult', 'Senior', 'Card');
  await name('1 · Adult').fill('Ana');
  await name('2 · Senior').fill('Rui');
  await counter.tap('Back', 'Adult', 'Card');
  assert.deepEqual([await name('2 · Adult').inputValue(), await name('3 · Senior').inputValue()], ['', 'Rui']);
  await counter.tap('Back', /Adult: one less/, /Adult: one less/, /Senior: one less/, 'Adult', 'Card');
  assert.equal(await name('1 · Adult').inputValue(), '');
});

test('a slot whose gates have closed is not offered', async (t) => {
  const counter = await openCounter(t, 'paper');
  await counter.choose('Tour');
  assert.equal(
    (await counter.button(/12:00/).count()) + (await counter.page.getByRole('radio', { name: '12:00' }).count()),
    0,
  );
});

test('the paper states the rules of each ticket, and a booking tells its passes apart', async (t) => {
  const counter = await openCounter(t, 'paper');
  await counter.choose('Tour');
  await counter.tap('More times', '16:00', 'Adult');
  await counter.choose('Shop');
  const paper = await counter.sell('Family pass', 'Family pass', 'Card', 'Approved');
  await counter.find(referenceOn(paper));
  const seen = paper + (await counter.page.locator('main').textContent());
  const expected = [
    '1 Tour fee',
    'Grounds: all day\nPalace: 16:00\nEntry closes at 15:50',
    'Valid at: Museum of Tides, House of Tiles\nOnly for: General admission\n1 to 4 people\nBring proof',
    'Family pass 3 of 3',
  ];
  assert.deepEqual(
    expected.filter((part) => !seen.includes(part)),
    [],
    seen,
  );
});
