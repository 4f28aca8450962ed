/** Stories of passes at a museum that is open past midnight: their days, incomplete bundles, and an issuer that is down. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { HOUR_MS, TIME_ZONE, catalogueOf, gateStories, museum } from './gate-support.js';
import { dayFromNow, setUpStories, until } from './support/index.js';

const PASS = 'go: Let in | 1 City pass';

const pass = { kind: 'pass', name: 'City pass', price: 3200, venues: ['tides', 'late'], days: 2 };
const goods = [
  { ...pass, id: 'daily', entries: 'once_per_day' },
  { ...pass, id: 'dated', valid_from: 'sale' },
  { ...pass, id: 'family', pax: 4 },
];
const opening = [{ ...museum('any').opening[0], to: '03:00' }];
const catalogue = catalogueOf(museum('late', { opening }), museum('tides', { goods }));
const stories = await setUpStories({ catalogue, nodes: 1, shards: 1 });
const { api } = stories;
const { admitElsewhere, book, openGate, openPhone, recorded, signIn } = gateStories(stories);

async function buy(good) {
  const held = await api.post('/v1/bookings', { venue: 'tides', goods: [{ good }], channel: 'counter' });
  const { tickets } = await api.post(`/v1/bookings/${held.id}/confirm`);
  return api.get(`/v1/tickets/${tickets[0].id}`);
}

/** Makes the gate's further bundles differ from the server's in `passes`. */
async function changePasses({ proxy }, change) {
  const body = await api.get(`/v1/venues/late/gate-bundle?from=${dayFromNow(0, TIME_ZONE)}&passes=true`);
  change(body.passes);
  proxy.heal();
  proxy.answer(/gate-bundle/, 200, { body });
}

test('tickets are sent and checked online while the issuer of a pass is down', async (t) => {
  const [first, second, undone] = [await buy('daily'), await buy('daily'), await buy('daily')];
  const [ticket, used] = (await book('late', { adult: 2 })).tickets;
  await admitElsewhere('late', used);
  const gate = await openGate(t, 'late');
  gate.problems.allow(/503/);
  assert.equal(await gate.enter(undone.id), PASS);
  await gate.disconnect();
  await gate.undo();
  assert.equal(await gate.scan(first.qr), PASS);
  await gate.scan(ticket.qr);
  gate.proxy.heal();
  gate.proxy.answer(
    ({ path, body }) => path.endsWith('/annul') || [first, second].some(({ qr }) => body.includes(qr)),
    503,
  );
  await gate.page.evaluate(() => window.dispatchEvent(new Event('online')));
  await until(async () => (await recorded(ticket)).length === 1, 'the ticket is sent');
  await until(() => gate.proxy.matching(/annul/).length > 0, 'the gate has come to the passes');
  assert.equal(await gate.scan(second.qr), PASS);
  assert.match(await gate.scan(used.qr), /^stop: Used/);
  await gate.reconnect();
  assert.equal((await admitElsewhere('late', first)).result, 'duplicate');
  assert.equal((await admitElsewhere('late', second)).result, 'duplicate');
  assert.equal((await admitElsewhere('late', undone)).result, 'accepted');
});

test('offline, a pass counts service days, from its first entry or its sale', async (t) => {
  const [daily, dated, unused] = [await buy('daily'), await buy('dated'), await buy('dated')];
  const gate = await openGate(t, 'late');
  await gate.disconnect();
  // It is about noon.
  for (const [hours, { qr }, word] of [
    [13, daily, 'Let in'],
    [26, daily, 'Let in'],
    [37, daily, 'Used'],
    [37, dated, 'Let in'],
    [48, daily, 'Expired'],
    [48, unused, 'Expired'],
  ]) {
    await gate.shiftClock(hours * HOUR_MS);
    assert.match(await gate.enter(qr), new RegExp(`: ${word} `), `after ${hours} hours`);
  }
});

test('a family pass shows its persons, also offline after a bundle that misses its issuer', async (t) => {
  const gate = await openGate(t, 'late');
  assert.equal(await gate.scan((await buy('family')).qr), 'go: Let in | 4 City pass');
  await gate.disconnect();
  await changePasses(gate, (passes) => (passes.missing = [passes.issuers.pop().number]));
  await gate.page.evaluate(() => window.dispatchEvent(new Event('online')));
  await gate.untilSent();
  await gate.disconnect();
  assert.equal(await gate.scan((await buy('family')).qr), 'go: Let in | 4 City pass');
});

test('an offline gate asks about a pass that is older than its lists', async (t) => {
  const gate = await openPhone(t);
  await changePasses(gate, ({ issuers: [{ editions }] }) => {
    for (const edition of editions) edition.complete_from = dayFromNow(edition.good === 'daily' ? 1 : 0, TIME_ZONE);
  });
  await signIn(gate, 'late');
  await gate.disconnect();
  assert.equal(await gate.scan((await buy('dated')).qr), PASS);
  assert.match(await gate.scan((await buy('daily')).qr), /^ask: Not sure/);
  assert.equal(await gate.letInAnyway(), PASS);
});

test('an offline gate that never had the issuer does not send an older pass away', async (t) => {
  const gate = await openPhone(t);
  await changePasses(gate, (passes) => (passes.missing = [passes.issuers.pop().number]));
  // The gate takes its time from this response, so the pass is of the day before the bundle.
  const headers = { date: new Date(Date.now() + 24 * HOUR_MS).toUTCString() };
  gate.proxy.answer(/occupancy/, 200, { headers, body: await api.get('/v1/venues/late/occupancy') });
  await signIn(gate, 'late');
  gate.proxy.heal();
  await gate.disconnect();
  assert.match(await gate.scan((await buy('daily')).qr), /^ask: Not sure/);
});
