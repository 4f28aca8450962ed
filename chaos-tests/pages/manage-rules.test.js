/** A manager says a museum's rules in the forms, and works with the bookings that were sold under them. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { dayIn, museum, setUpManagers } from './manage-support.js';
import { checkAccessibility, screenshot } from './support/index.js';

const HOSTILE = '=<img src=x> "Rui"';

const strict = museum('strict', { refund: 'never', change: { until_hours_before: 24, fee: 200 } });
Object.assign(strict.products[1], {
  units: [...strict.products[1].units, { id: 'family', type: 'FAMILY', price: 3000, pax: 3 }],
  fees: [{ id: 'booking', name: 'Booking fee', amount: 100 }],
  names: 'each',
  questions: [{ id: 'aid', label: 'Gift Aid?', kind: 'yes_no' }],
});
strict.products[0].doors = [
  { id: 'garden', name: 'Garden', valid: 'day' },
  { id: 'palace', name: 'Palace' },
];
strict.products[0].fees = [{ id: 'booking', name: 'Call fee', amount: 100, channels: ['phone'] }];
const north = museum('north', { name: 'North Museum' });
north.products[0] = { ...north.products[0], id: 'tower', name: 'Tower' };
north.goods.push({ id: 'city', kind: 'pass', name: 'City pass', price: 3200, stock: 5, venues: ['north', 'strict'] });
const { api, catalogueOf, paidOrder, signIn, slotAt } = await setUpManagers(museum('forms'), strict, north);

/** Fills fields by their labels: a text, the name of an option, or `true` for a tick. The last of a label counts. */
async function fill(within, values) {
  for (const [label, value] of Object.entries(values)) {
    const field = within.getByLabel(label, { exact: true }).filter({ visible: true }).last();
    if (value === true) await field.check();
    else if (await field.evaluate((element) => element.matches('select'))) await field.selectOption({ label: value });
    else await field.fill(value);
  }
}

async function unfold(within, title) {
  const summary = within.locator('summary').filter({ hasText: title }).first();
  await summary.click();
  return summary.locator('..');
}

async function checkLooks({ page }, name) {
  await screenshot(page, `manage-rules-${name}`);
  await checkAccessibility(page);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), name);
  assert.doesNotMatch(await page.locator('main').textContent(), /undefined|NaN|\[object|[a-z]_[a-z]/);
}

async function save(manager) {
  await manager.button(/^(Save \d+ change|Create)/).click();
  await manager.see(/^Saved/);
}

const assertHas = (actual, expected) => assert.deepEqual(actual, { ...actual, ...expected });

async function sell(venue, wanted) {
  const { id } = await api.post('/v1/bookings', { venue, channel: 'counter', ...wanted });
  return api.post(`/v1/bookings/${id}/confirm`, { payment: { method: 'card' } });
}

let scans = 0;
const scan = async (venue, { id }) =>
  api.post('/v1/admissions', {
    venue,
    gate: 'A',
    device: 'a',
    device_seq: ++scans,
    ticket: (await api.get(`/v1/tickets/${id}`)).qr,
  });

test('the form of a product is short, and takes channels, batches, fees, terms, questions and doors', async (t) => {
  const manager = await signIn(t, 'forms', 'product?id=general');
  const { page } = manager;
  assert.equal(await page.locator('form :is(input, select, textarea):visible').count(), 6);
  await screenshot(page, 'manage-rules-short');
  const add = async (section, button, values) => {
    await section.getByRole('button', { name: button }).click();
    await fill(section, values);
  };
  await fill(await unfold(page, 'Where it is sold'), { Web: true, Counter: true, 'Places kept for: Counter': '5' });
  const release = await unfold(page, 'When visitors can book');
  await fill(release, { 'Booking ends (hours before the visit)': '2' });
  await add(release, 'Add a batch', {
    'On this day of the month': '10',
    'Share of the places (%)': '80',
    'Time of day': '9',
  });
  await manager.see('The shares must add up to 100 %');
  await add(release, 'Add a batch', { 'What goes on sale': 'A whole week', 'On this weekday': 'Tue' });
  await add(await unfold(page, 'Booking fees'), 'Add a fee', { Name: 'Service', Amount: '1,50', Web: true });
  const terms = await unfold(page, 'Cancellations and changes');
  await fill(terms, {
    'Cancellation by the buyer': 'until a deadline, or for a fee',
    'Change by the buyer': 'not possible',
  });
  await add(terms, 'Add a later deadline', { 'Until (hours before the visit)': '0', 'Fee (% of the price)': '50' });
  const questions = await unfold(page, 'Names and questions');
  await fill(questions, { 'Names on the tickets': 'Each visitor’s name' });
  await add(questions, 'Add a question', {
    Question: 'Lunch',
    'Kind of answer': 'One of a list',
    'Possible answers': 'Fish\n\nRice, beans\n',
    'How often': 'For each ticket',
  });
  await fill(await unfold(questions, 'Translations'), {
    'Question (German)': 'Essen',
    'Possible answers (German)': 'Fisch\nReis',
  });
  await questions.getByText('Translations').click();
  const doors = await unfold(page, 'Doors');
  await add(doors, 'Add a door', { Name: 'Garden', Admits: 'All day' });
  await add(doors, 'Add a door', { Name: 'Palace' });
  await manager.see('until 24 h before the visit (no fee); until the visit begins (fee of 50% a ticket)');
  await checkLooks(manager, 'product');
  await fill(await unfold(page, 'More settings'), {
    'Entry closes (minutes before the start)': '0',
  });
  await save(manager);
  const [product] = (await catalogueOf('forms')).products;
  assert.match(product.questions[0].id, /^lunch-\w{6}$/);
  assertHas(product, {
    entry_closes_minutes_before: 0,
    channels: ['web', 'counter'],
    keep: { counter: 5 },
    min_notice_hours: 2,
    release: [
      { monthly: 10, months_ahead: 1, at: '09:00', share_basis_points: 8000 },
      { weekly: 'tue', weeks_ahead: 1, at: '10:00' },
    ],
    fees: [{ id: 'service', name: 'Service', amount: 150, per: 'ticket', channels: ['web'] }],
    refund: [{ until_hours_before: 24 }, { until_hours_before: 0, fee_basis_points: 5000 }],
    change: 'never',
    names: 'each',
    questions: [
      {
        id: product.questions[0].id,
        label: 'Lunch',
        kind: 'choice',
        per: 'ticket',
        options: ['Fish', 'Rice, beans'],
        translations: { de: { label: 'Essen', options: ['Fisch', 'Reis'] } },
      },
    ],
    doors: [
      { id: 'garden', name: 'Garden', valid: 'day' },
      { id: 'palace', name: 'Palace', valid: 'slot' },
    ],
  });
  await manager.see('Change something, and see here');
  await manager.go('audit');
  await manager.seeRow('Doors: added', 'Change by the buyer: not set → not possible');

  const arabic = await signIn(t, 'forms', 'product?id=general', { device: 'narrow', locale: 'ar', dark: true });
  const used = await arabic.page.locator('.in-use').all();
  assert.equal(used.length, 6);
  for (const mark of used) await mark.click();
  await checkLooks(arabic, 'arabic');
});

test('the form takes families, carers, free prices and groups, and saves dates that were only chosen', async (t) => {
  const manager = await signIn(t, 'forms', 'product?id=day', { device: 'narrow' });
  const { page } = manager;
  await fill(await unfold(page, 'More about Adult'), {
    'Most people on one ticket': '5',
    'Pay what you wish: suggestion': '30',
  });
  const youth = await unfold(page, 'More about Youth');
  await unfold(youth, 'Limit for carers');
  await fill(youth, { Counter: true, 'Allowed for each: Adult': '1/3' });
  await manager.button('Add a price rule').click();
  await fill(page, { 'Change of price (%)': '-20', 'Groups: tickets, at least': '10', Telephone: true });

  await unfold(page, 'Own dates and times');
  const [only, not] = ['Only on these dates', 'Not on these dates'].map((name) =>
    page.getByRole('group', { name }).first(),
  );
  for (const list of [only, not]) await list.getByRole('button', { name: 'Add dates' }).click();
  await fill(not, { 'Kind of dates': 'A weekday of the month', 'Which one': 'last' });
  // Half a span is not dropped silently either.
  await fill(only, { 'Last day': dayIn(9) });
  await manager.button('Show the preview').click();
  await manager.untilFocused(only.getByLabel('First day'));
  await fill(only, { 'First day': dayIn(1) });
  await checkLooks(manager, 'units');
  await save(manager);
  const { units, price_rules: rules, dates, closed } = (await catalogueOf('forms')).products[1];
  assertHas(units[0], { max_pax: 5, suggested_price: 3000 });
  assertHas(units[1], { channels: ['counter'], max_per: { adult: 1 / 3 } });
  assert.deepEqual(rules, [{ basis_points: -2000, min_quantity: 10, channels: ['phone'] }]);
  assert.deepEqual([dates, closed], [[`${dayIn(1)}..${dayIn(9)}`], ['last sun']]);
});

test('the forms take the museum’s terms, and a pass for two museums', async (t) => {
  const manager = await signIn(t, 'forms', 'venue', { venues: ['forms', 'north'] });
  const { page } = manager;
  for (const [choice, stored] of [
    ['not possible', 'never'],
    ['until a deadline, or for a fee', { until_hours_before: 24 }],
    ['free until the visit begins', undefined],
  ]) {
    await manager.go('products');
    await manager.go('venue');
    await fill(await unfold(page, 'Cancellations and changes'), { 'Cancellation by the buyer': choice });
    await save(manager);
    assert.deepEqual((await catalogueOf('forms')).refund, stored);
  }
  await manager.go('good');
  await unfold(page, 'Stock and dates');
  await fill(page, {
    Name: 'Weekend',
    Kind: 'Pass or undated ticket',
    Price: '32',
    'Valid for (days in a row)': '2',
    'Entry at each museum': 'Once a day',
    'People on one ticket': '4',
    'North Museum': true,
    Tower: true,
    'Day pass': true,
    'Stock for each day': '40',
  });
  // The third museum has another manager.
  assert.equal(await page.getByRole('group', { name: 'Museums' }).getByRole('checkbox').count(), 2);
  await checkLooks(manager, 'pass');
  await save(manager);
  assertHas((await catalogueOf('forms')).goods[1], {
    kind: 'pass',
    days: 2,
    pax: 4,
    entries: 'once_per_day',
    venues: ['forms', 'north'],
    products: ['day', 'tower'],
    stock_per_day: 40,
  });
  await manager.go('good?id=weekend');
  await fill(page, { 'Valid for (days in a row)': '3' });
  await manager.see('Valid for (days in a row): 2 → 3');
  await save(manager);
});

test('a manager corrects a name, lists the visitors, refunds a scanned ticket, and erases the names', async (t) => {
  const [{ id: slot }] = await api.slots('strict', 'day', dayIn(0));
  const { id, reference, tickets } = await sell('strict', {
    lines: [
      { slot, unit: 'adult', quantity: 2 },
      { slot, unit: 'family', quantity: 1 },
    ],
  });
  assert.equal((await scan('strict', tickets[0])).result, 'accepted');
  const manager = await signIn(t, 'strict', `booking?reference=${reference}`, { device: 'narrow' });
  const { page } = manager;
  await manager.seeRow('Booking fee', '3.00');
  await manager.see('until 24 h before the visit (fee of €2.00 a ticket)');
  await fill(page.getByRole('group', { name: 'Adult' }).first(), { Name: HOSTILE });
  await fill(page.getByRole('group', { name: 'Adult' }).last(), { Name: 'Ana' });
  await fill(page, { 'Gift Aid?': 'No' });
  await manager.button('Save').click();
  await manager.see(/^Saved/);

  await manager.link('List of visitors').click();
  await manager.seeRow(HOSTILE, /Gift Aid\?\s+No/, 'Came');
  await checkLooks(manager, 'visitors');
  assert.match((await manager.download('Download CSV')).content, /,Ana/);

  await manager.link(reference).first().click();
  await manager.button('Refund with a reason').click();
  assert.equal(await page.getByRole('checkbox').count(), 3);
  await page.getByRole('checkbox', { name: HOSTILE }).check();
  await page.getByRole('checkbox', { name: 'Family' }).check();
  await manager.button('Refund €44.00 plus any fees').click();
  await manager.untilFocused(manager.field('Reason'));
  await fill(page, { Reason: 'The lift was broken' });
  await checkLooks(manager, 'refund');
  await manager.button('Refund €44.00 plus any fees').click();
  await manager.see('€46.00 goes back. Pay the money back at the card terminal.');
  await manager.seeRow('Sum', '15.00');
  assert.equal(await page.getByRole('row', { name: 'Booking fee' }).count(), 1);
  const left = (await api.get(`/v1/bookings/${id}`)).tickets.filter(({ status }) => status !== 'void');
  assert.deepEqual(
    left.map(({ id }) => id),
    [tickets[1].id],
  );

  const stored = async () => JSON.stringify(await api.get(`/v1/bookings/${id}/answers`));
  await manager.button('Erase').click();
  assert.match(await stored(), /"Ana"/);
  await manager.button('Erase now').click();
  await manager.see('The names and answers are erased.');
  assert.doesNotMatch(await stored(), /"Ana"/);
  await manager.go('audit');
  await manager.seeRow('Refunded with a reason', reference, 'The lift was broken');
  await manager.seeRow('Erased names and answers');
  await manager.go('reports?kind=revenue');
  // A report has one row for a fee's id, with the name that its first product gives it.
  await manager.seeRow('Call fee', '1.00');
});

test('a manager moves one ticket of an order, and refunds the order against its terms', async (t) => {
  const order = await paidOrder('strict', (await slotAt('strict', dayIn(2))).id, 2);
  const manager = await signIn(t, 'strict', `booking?reference=${order.reference}`);
  const { page } = manager;
  await manager.see('not possible');
  await manager.button('Move with a reason').click();
  await page.getByRole('checkbox').first().check();
  await fill(page, { Day: dayIn(3), Slot: '15:00 · General admission', Reason: 'Rail strike' });
  await checkLooks(manager, 'move');
  await manager.button('Move the tickets').click();
  await manager.see('The tickets are moved.');
  assert.equal((await slotAt('strict', dayIn(3), '15:00')).confirmed, 1);
  await manager.button('Refund with a reason').click();
  await manager.button('Tick all').click();
  await fill(page, { Reason: 'The strike goes on' });
  await manager.button('Refund €28.00').click();
  await manager.see('€28.00 goes back.');
  await manager.seeRow('Sum', /\D0\.00/);
  assert.equal((await api.get(`/v1/orders/${order.id}`)).status, 'cancelled');
});

test('tickets of two products do not move to one slot', async (t) => {
  const slots = [await slotAt('strict', dayIn(5)), ...(await api.slots('strict', 'day', dayIn(5)))];
  const { reference } = await sell('strict', {
    lines: slots.map(({ id }) => ({ slot: id, unit: 'adult', quantity: 1 })),
  });
  const manager = await signIn(t, 'strict', `booking?reference=${reference}`);
  await manager.button('Move with a reason').click();
  await manager.button('Tick all').click();
  await fill(manager.page, { Day: dayIn(6), Slot: '15:00 · General admission', Reason: 'Rail strike' });
  await manager.button('Move the tickets').click();
  await manager.see('Move one product at a time.');
});

test('the first museum of an order refunds a ticket of the second', async (t) => {
  const line = async (venue, product) => ({
    venue,
    slot: (await slotAt(venue, dayIn(4), '11:00', product)).id,
    unit: 'adult',
    quantity: 1,
  });
  const lines = [await line('north', 'tower'), await line('strict', 'general')];
  const { id, reference } = await api.post('/v1/orders', { venue: 'north', channel: 'counter', lines });
  await api.post(`/v1/orders/${id}/confirm`, { payment: { method: 'card' } });
  const manager = await signIn(t, 'north', `booking?reference=${reference}`);
  await manager.button('Refund with a reason').click();
  await manager.page.getByRole('checkbox', { name: `strict, general, ${dayIn(4)} 11:00` }).check();
  await fill(manager.page, { Reason: 'Too far to walk' });
  await manager.button('Refund €14.00').click();
  await manager.see('€14.00 goes back.');
  assert.deepEqual(
    (await api.get(`/v1/orders/${id}`)).tickets.map(({ status }) => status),
    ['valid', 'void'],
  );
});

test('a pass counts against its stock, and its entry is in the other museum’s report', async (t) => {
  const { reference, tickets } = await sell('north', { goods: [{ good: 'city' }] });
  const seller = await signIn(t, 'north', `booking?reference=${reference}`);
  await seller.see('City pass: First entry by');
  await seller.go('good?id=city');
  await unfold(seller.page, 'Stock and dates');
  await seller.see('Sold or held: 1. Left today: 4.');
  assert.equal((await scan('strict', tickets[0])).result, 'accepted');
  const host = await signIn(t, 'strict', 'reports?kind=passes');
  await host.seeRow(/City pass · North Museum\s*1$/);

  await seller.go(`booking?reference=${reference}`);
  await seller.button('Refund with a reason').click();
  assert.match(await seller.page.locator('.many').textContent(), /City pass #1 · Came/);
  await fill(seller.page, { Reason: 'Closed for a storm' });
  await seller.button('Refund €32.00').click();
  await seller.see('€32.00 goes back.');
});

test('the link for a gate names its products and its door', async (t) => {
  const manager = await signIn(t, 'strict', 'invite');
  await manager.page.getByLabel('Where is the device?').fill('Stairs');
  await fill(manager.page, { 'General admission': true, Door: 'Palace' });
  await manager.button('Make the link').click();
  await manager.see('&products=general&door=palace');
});

test('the form makes a product private', async (t) => {
  const manager = await signIn(t, 'north', 'product?id=tower');
  await fill(await unfold(manager.page, 'More settings'), { 'Private: one booking takes the whole slot': true });
  await save(manager);
  assert.equal((await catalogueOf('north')).products[0].private, true);
});
