/** Stories of gates with products and doors, of passes, and of names and answers; online and offline. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

import { HOUR_MS, TIME_ZONE, catalogueOf, forge, gateStories, museum } from './gate-support.js';
import { findProgram } from './support/cluster.js';
import { checkAccessibility, dayFromNow, screenshot, setUpStories } from './support/index.js';

const LET_IN = 'go: Let in | 1 Adult';
const NOT_HERE = /^stop: Not here \| The ticket is for another door/;
const PASS = 'go: Let in | 1 City pass';
const NAME = 'Ana <b>Silva</b>';

const [day, , tour] = museum('any').products;
const [{ days: week }] = museum('any').opening;
const doors = [
  { id: 'grounds', name: 'Grounds', valid: 'day' },
  { id: 'palaces', name: 'Palaces' },
];
const questions = [
  { id: 'lift', label: 'Needs the lift?', kind: 'yes_no', show_at_gate: true },
  { id: 'school', label: 'School' },
];
const products = [
  { ...day, name: 'Gardens' },
  { ...tour, id: 'general', name: 'Whole fortress', doors },
  {
    ...tour,
    id: 'night',
    name: 'Night visit',
    opening: [{ days: week, from: '22:00', to: '24:00' }],
    late_entry_minutes: 20,
  },
  { ...day, id: 'named', name: 'Treasury', names: 'buyer', questions },
];
const pass = { kind: 'pass', name: 'City pass', price: 3200, venues: ['tides', 'fortress'], days: 2 };
const goods = [
  { ...pass, id: 'city', use_within_days: 3 },
  { ...pass, id: 'daily', entries: 'once_per_day', products: ['day'] },
  { ...pass, id: 'local', venues: ['tides'] },
];
const catalogue = catalogueOf(
  museum('fortress', { products }),
  museum('tides', { goods }),
  museum('changing', { products }),
);
const stories = await setUpStories({ catalogue, nodes: 1, shards: 1 });
const { api } = stories;
const { admitElsewhere, book, openGate, openPhone, recorded } = gateStories(stories);

/** Keeps "Let in" on the screen. */
const timers = { 2000: 600_000, 10000: 600_000 };

const ticketFor = async (product, days) => (await book('fortress', { adult: 1 }, { product, days })).tickets[0];

/** Sets the phone's clock to some minutes after the start of a ticket's slot. */
const setClock = (gate, { slot }, minutes) =>
  gate.shiftClock(Date.parse(slot.split('@')[1]) + minutes * 60_000 - Date.now());

async function confirm(held) {
  const booking = await api.post(`/v1/bookings/${held.id}/confirm`);
  for (const ticket of booking.tickets) ticket.qr = (await api.get(`/v1/tickets/${ticket.id}`)).qr;
  return booking;
}

const buyPasses = async (good, quantity) =>
  confirm(
    await api.post('/v1/bookings', { venue: 'tides', lines: [], goods: [{ good, quantity }], channel: 'counter' }),
  );

async function choose(gate, name) {
  await gate.openMenu();
  await gate.page.getByLabel(name, { exact: true }).click();
  await gate.page.keyboard.press('Escape');
}

async function look({ page }, name) {
  await screenshot(page, `gate-doors-${name}`);
  await checkAccessibility(page);
}

for (const mode of ['online', 'offline']) {
  async function open(t, checkpoint) {
    const gate = await openGate(t, 'fortress', { checkpoint, timers });
    if (mode === 'offline') await gate.disconnect();
    return gate;
  }

  test(`a gate for one product names and refuses another, whose ticket stays valid: ${mode}`, async (t) => {
    const gardens = await ticketFor('day');
    const gate = await open(t, { products: ['night'] });
    assert.match(await gate.scan(gardens.qr), NOT_HERE);
    assert.equal(await gate.about(), 'Gardens');
    await look(gate, 'other-product');
    await choose(gate, 'Gardens');
    await gate.page.reload();
    await gate.see('Night visit, Gardens');
    await look(gate, 'scan');
    assert.equal(await gate.enter(mode === 'online' ? gardens.id : gardens.qr), LET_IN);
    assert.equal(await gate.about(), 'Gardens');
    await look(gate, 'product');
    await gate.reconnect();
    assert.deepEqual(await recorded(gardens), ['accepted']);
  });

  test(`a ticket admits to the grounds all day, and to the palaces in its slot: ${mode}`, async (t) => {
    const [ticket, tomorrow, gardens] = [
      await ticketFor('general'),
      await ticketFor('general', 1),
      await ticketFor('day'),
    ];
    const inside = async () => (await api.get('/v1/venues/fortress/occupancy')).inside;
    const before = await inside();
    const gate = await open(t, { door: 'palaces' });
    assert.match(await gate.scan(gardens.qr), NOT_HERE);
    await choose(gate, 'Grounds');
    assert.equal(await gate.enter(gardens.qr), LET_IN);
    assert.match(await gate.scan(tomorrow.qr), /^ask: Early/);
    assert.equal(await gate.scan(ticket.qr), LET_IN);
    await choose(gate, 'Main entrance');
    assert.match(await gate.enter(ticket.qr), /^stop: Used/);
    await choose(gate, 'Palaces');
    assert.match(await gate.enter(ticket.qr), /^ask: Early \| 18:45/);
    assert.equal(await gate.letInAnyway(), LET_IN);
    assert.match(await gate.enter(ticket.qr), /^stop: Used/);
    await gate.reconnect();
    assert.deepEqual(await recorded(ticket), ['accepted', 'duplicate', 'rejected', 'accepted', 'duplicate']);
    assert.equal(await inside(), before + 2);
    await gate.openMenu();
    await look(gate, 'menu');
  });

  test(`a pass of another museum admits once, unless it is cancelled or forged: ${mode}`, async (t) => {
    const [fresh, used, undone] = (await buyPasses('city', 3)).tickets;
    const [local] = (await buyPasses('local', 1)).tickets;
    const cancelled = await buyPasses('city', 1);
    await api.post(`/v1/bookings/${cancelled.id}/cancel`);
    await admitElsewhere('fortress', used);
    await admitElsewhere('tides', fresh);
    const gate = await open(t);
    assert.match(await gate.scan(forge(fresh.qr)), /^stop: Invalid/);
    assert.equal(await gate.scan(fresh.qr), PASS);
    assert.match(await gate.about(), new RegExp(`^Valid until ${Number(dayFromNow(1, TIME_ZONE).slice(8))} `));
    await look(gate, 'pass');
    assert.match(await gate.enter(fresh.qr), /^stop: Used .* South door/);
    assert.match(await gate.scan(used.qr), /^stop: Used/);
    assert.match(await gate.scan(cancelled.tickets[0].qr), /^stop: Cancelled/);
    assert.match(await gate.scan(local.qr), mode === 'online' ? /^stop: Not here/ : /^ask: Not sure/);
    assert.match(await gate.scan((await book('tides')).tickets[0].qr), /^stop: Not here/);
    assert.equal(await gate.scan(undone.qr), PASS);
    assert.match(await gate.undo(), /^ask: Undone/);
    await gate.reconnect();
    assert.equal((await admitElsewhere('fortress', fresh)).result, 'duplicate');
    assert.equal((await admitElsewhere('fortress', undone)).result, 'accepted');
  });

  test(`a pass admits once at each door, and only to its products: ${mode}`, async (t) => {
    const [city] = (await buyPasses('city', 1)).tickets;
    const [gardens] = (await buyPasses('daily', 1)).tickets;
    const gate = await open(t);
    assert.equal(await gate.scan(city.qr), PASS);
    await choose(gate, 'Grounds');
    assert.match(await gate.enter(city.qr), /^stop: Used/);
    await choose(gate, 'Palaces');
    assert.equal(await gate.enter(city.qr), PASS);
    assert.match(await gate.enter(city.qr), /^stop: Used/);
    assert.match(await gate.scan(gardens.qr), NOT_HERE);
    await choose(gate, 'Main entrance');
    await choose(gate, 'Night visit');
    assert.match(await gate.enter(gardens.qr), NOT_HERE);
    await choose(gate, 'Everything');
    assert.equal(await gate.enter(gardens.qr), PASS);
  });
}

test('an offline gate agrees with the server about the end of a day, own hours and late entry', async (t) => {
  const gate = await openGate(t, 'fortress');
  await gate.disconnect();
  const scanned = [];
  // The last slots start at 19:00 and 23:00, so late entry lasts past midnight.
  for (const [product, minutes, word] of [
    ['general', 298, 'Let in'],
    ['general', 301, 'Late'],
    ['night', -17, 'Early'],
    ['night', 78, 'Let in'],
    ['night', 81, 'Late'],
  ]) {
    const ticket = await ticketFor(product);
    await setClock(gate, ticket, minutes);
    assert.match(await gate.scan(ticket.qr), new RegExp(`: ${word} `), `${product} after ${minutes} minutes`);
    scanned.push([ticket, word === 'Let in' ? 'accepted' : 'rejected']);
  }
  await gate.reconnect();
  for (const [ticket, result] of scanned) assert.deepEqual(await recorded(ticket), [result]);
});

test('an offline gate counts the days of a pass from its first entry at any museum', async (t) => {
  const [begun, unused, late] = (await buyPasses('city', 3)).tickets;
  const [daily] = (await buyPasses('daily', 1)).tickets;
  await admitElsewhere('tides', begun);
  const gate = await openGate(t, 'fortress', { device: 'desktop' });
  await gate.disconnect();
  for (const [days, { qr }, word] of [
    [0, daily, 'Let in'],
    [0, daily, 'Used'],
    [1, daily, 'Let in'],
    [2, daily, 'Expired'],
    [2, begun, 'Expired'],
    [3, late, 'Let in'],
    [4, late, 'Used'],
    [4, unused, 'Expired'],
  ]) {
    await gate.shiftClock(days * 24 * HOUR_MS);
    assert.match(await gate.enter(qr), new RegExp(`: ${word} `), `after ${days} days`);
  }
  await look(gate, 'expired');
  assert.equal(await gate.letInAnyway(), PASS);
});

test('an online gate shows the name and the marked answers, and does not store them', async (t) => {
  const unnamed = await ticketFor('named');
  const held = await api.hold({ venue: 'fortress', slot: unnamed.slot, units: { adult: 2 }, channel: 'counter' });
  const form = { name: NAME, answers: { lift: true, school: 'Hill School' } };
  await api.put(`/v1/bookings/${held.id}/answers`, { forms: { fortress: form } });
  const [first, second] = (await confirm(held)).tickets;
  const gate = await openGate(t, 'fortress', { timers });
  assert.equal(await gate.scan(unnamed.qr), LET_IN);
  assert.equal(await gate.about(), 'Treasury | No name was given.');
  assert.equal(await gate.scan(first.qr), LET_IN);
  assert.equal(await gate.about(), `Treasury | ${NAME} | Needs the lift? Yes`);
  await look(gate, 'name');
  await gate.undo();
  assert.doesNotMatch(JSON.stringify(await gate.storedScans()), /Silva|lift/);
  await gate.disconnect();
  assert.equal(await gate.scan(second.qr), LET_IN);
  assert.equal(await gate.about(), 'Treasury | Name and answers cannot be read now.');
});

test('a pasted link from the command line sets door and products', async (t) => {
  const command = 'token link Palaces --venue fortress --door palaces --product general --product night --output json';
  const env = { ROTUNDA_ROUTER: api.url, ROTUNDA_TOKEN: api.token };
  const { url } = JSON.parse(execFileSync(findProgram(), command.split(' '), { env }));
  const gate = await openPhone(t);
  await gate.page.goto(`${gate.proxy.url}/staff/`);
  await gate.page.getByRole('textbox').fill(url);
  await gate.page.keyboard.press('Enter');
  await gate.button('Start scanning').click();
  await gate.untilReady();
  await gate.see('Palaces, Whole fortress, Night visit');
});

test('a gate whose door was removed asks for another', async (t) => {
  const [ticket] = (await book('changing')).tickets;
  const gate = await openGate(t, 'changing', { checkpoint: { door: 'palaces' } });
  gate.problems.allow(/422/);
  await api.importCatalogue(catalogueOf(museum('changing')));
  assert.match(await gate.scan(ticket.qr), /^ask: Setup/);
  await choose(gate, 'Main entrance');
  assert.equal(await gate.enter(ticket.qr), LET_IN);
});

test('a gate names no future time if entry closes earlier than the code says', async (t) => {
  const importWith = (rules) =>
    api.importCatalogue(
      catalogueOf(museum('changing', { products: [day, { ...tour, early_entry_minutes: 1440, ...rules }] })),
    );
  await importWith({});
  const [ticket] = (await book('changing', { adult: 1 }, { product: 'tour' })).tickets;
  await importWith({ entry_closes_minutes_before: 1400 });
  const gate = await openGate(t, 'changing');
  assert.match(await gate.scan(ticket.qr), /^ask: Late\D*$/);
});
