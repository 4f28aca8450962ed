/** Stories of the sign-in page and of a gate that is online. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

import { catalogueOf, forge, gateStories, museum, writeVideo } from './gate-support.js';
import { screenshot, setUpStories, until } from './support/index.js';

const folder = mkdtempSync(join(tmpdir(), 'rotunda-camera-'));
after(() => rmSync(folder, { recursive: true }));
const video = join(folder, 'camera.y4m');
writeVideo(video, 'nothing yet');

const stories = await setUpStories({
  catalogue: catalogueOf(museum('tides'), museum('small', { building_capacity: 1 })),
  nodes: 1,
  shards: 1,
  browserFlags: ['--use-fake-device-for-media-stream', `--use-file-for-fake-video-capture=${video}`],
});
const { api } = stories;
const { admitElsewhere, book, link, openGate, openPhone, recorded } = gateStories(stories);

test('a link signs one phone in, also if the first response is lost', async (t) => {
  const { path } = await link('tides');
  const [phone, second] = [await openPhone(t), await openPhone(t)];
  await phone.page.goto(`${phone.proxy.url}/staff/`);
  await phone.page.getByLabel('Or paste the link').fill('https://example.org/tickets');
  await phone.button('Open').click();
  await phone.see('This is not a sign-in link.');
  await phone.page.getByLabel('Or paste the link').fill(phone.proxy.url + path);
  await phone.button('Open').click();
  await phone.see('Use this phone at the South door?');
  await phone.see('Museum of Tides, Lisbon. It can scan tickets until');

  phone.problems.allowNetworkErrors();
  phone.proxy.loseResponse('POST /v1/session', { times: 1 });
  await phone.button('Start scanning').click();
  await phone.see('No connection. Try again.');
  await phone.button('Start scanning').click();
  await phone.page.waitForURL('**/staff/gate/tides');
  await phone.untilReady();

  second.problems.allowStatus(401);
  await second.page.goto(second.proxy.url + path);
  await second.see('This link is used or expired.');
  await second.page.goto(`${second.proxy.url}/staff/gate/tides`);
  await second.page.waitForURL('**/staff/');
});

test('the camera reads a sign-in code, and then admits a ticket once although it stays in view', async (t) => {
  const [ticket] = (await book('tides')).tickets;
  const gate = await openPhone(t, { permissions: ['camera'], device: 'phone' });
  writeVideo(video, gate.proxy.url + (await link('tides')).path);
  await gate.page.goto(`${gate.proxy.url}/staff/`);
  await gate.button('Scan the code').click();
  await gate.see('Use this phone at the South door?');
  writeVideo(video, ticket.qr);
  await gate.button('Start scanning').click();

  await gate.see('Last: 1 Adult');
  await screenshot(gate.page, 'gate-camera');
  // Without the pause for a repeated code, the next frame would have replaced "Let in" before it closed.
  assert.deepEqual(await gate.page.evaluate(() => window.results), ['go: Let in | 1 Adult']);
  assert.deepEqual(await recorded(ticket), ['accepted']);
});

test('a hand scanner gets each result with its sound, and its Enter presses no button', async (t) => {
  const [adult, child, student] = (await book('tides', { adult: 1, child: 1, student: 1 })).tickets;
  const party = (await book('tides', { adult: 3 })).tickets;
  const [foreign] = (await book('small')).tickets;
  const cancelled = await book('tides', { adult: 1 }, { days: 3 });
  await api.post(`/v1/bookings/${cancelled.id}/cancel`);
  await admitElsewhere('tides', party[1]);
  const gate = await openGate(t, 'tides');
  const tones = () => gate.page.evaluate(() => window.tones);

  await gate.button('Type code').focus();
  assert.equal(await gate.resultOf(() => gate.page.keyboard.type(`${adult.qr}\n`)), 'go: Let in | 1 Adult');
  assert.equal(await gate.page.getByRole('textbox').count(), 0);
  const before = await tones();
  // This scanner has Caps Lock on, and ends with a carriage return and a line feed.
  const typeWithLineFeed = (keys) =>
    keys
      .map((key) => new KeyboardEvent('keydown', { key, cancelable: true }))
      .some((event) => window.dispatchEvent(event));
  const keys = [...child.qr.toLowerCase(), 'Enter', 'Enter'];
  const typeChild = async () => assert.equal(await gate.page.evaluate(typeWithLineFeed, keys), false);
  assert.equal(await gate.resultOf(typeChild), 'go: Let in | 1 Child');
  assert.equal(await gate.scan(student.qr), 'go: Let in | 1 | Student: see card');
  const used = await gate.scan(party[1].qr);
  assert.match(used, /^stop: Used \| \d\d:\d\d \| North door, .* ago\. Ticket 2 of 3: ask for the others\.$/);
  assert.equal((await tones()) - before, 1 + 1 + 2);
  await gate.button('Details').click();
  await gate.see(/Entry.*North door/);

  assert.match(await gate.scan(cancelled.tickets[0].qr), /^stop: Cancelled/);
  assert.match(await gate.scan(forge(party[0].qr)), /^stop: Invalid/);
  assert.match(await gate.scan(foreign.qr), /^stop: Not here/);
  assert.match(await gate.scan('WIFI:S:home;P:secret;;'), /^stop: No ticket/);
  assert.ok(gate.proxy.requests.every(({ body }) => !body.includes('secret')));
  assert.equal(await gate.enter(party[2].id.toLowerCase().replace(/..../g, '$& ')), 'go: Let in | 1 Adult');
});

test('an early visitor is let in with two taps', async (t) => {
  const [tour] = (await book('tides', { adult: 1 }, { product: 'tour' })).tickets;
  const [tomorrow] = (await book('tides', { adult: 1 }, { days: 1 })).tickets;
  const gate = await openGate(t, 'tides');
  assert.match(await gate.scan(tomorrow.qr), /^ask: Early \| \d+ \w+ \| Not today\./);
  assert.match(await gate.scan(tour.qr), /^ask: Early \| 1[89]:\d\d \| Today, in \d hours\.$/);
  assert.equal(await gate.letInAnyway(), 'go: Let in | 1 Adult');
  assert.deepEqual(await recorded(tour), ['rejected', 'accepted']);
});

test('"Undo" makes a ticket valid again, and says so if the server refuses', async (t) => {
  const [ticket] = (await book('tides')).tickets;
  const gate = await openGate(t, 'tides');
  await gate.scan(ticket.qr);
  assert.match(await gate.undo(), /^ask: Undone/);
  assert.equal(await gate.enter(ticket.qr), 'go: Let in | 1 Adult');
  gate.problems.allowStatus(403);
  gate.proxy.answer('/annul', 403, { body: { code: 'forbidden' } });
  assert.match(await gate.undo(), /^stop: Not undone/);
  assert.deepEqual(await recorded(ticket), ['annulled', 'accepted']);
});

test('a full building makes visitors wait until one leaves, or the staff let them in', async (t) => {
  const [first, second, third, fourth] = (await book('small', { adult: 4 })).tickets;
  const gate = await openGate(t, 'small');
  await gate.scan(first.qr);
  await gate.see('person inside');
  await screenshot(gate.page, 'gate-building-full');
  assert.match(await gate.scan(second.qr), /^ask: Full \| Wait \| The ticket is good\. 1 person is inside\.$/);
  await gate.see('1 of 1 inside');

  await gate.openMenu();
  await gate.page.getByLabel('Exit').check();
  assert.equal(await gate.enter(first.qr), 'go: Let out | 1 Adult');
  assert.match(await gate.scan(third.qr), /^ask: Not inside/);
  await gate.openMenu();
  await gate.page.getByLabel('Entry').check();
  assert.equal(await gate.enter(second.qr), 'go: Let in | 1 Adult');
  assert.match(await gate.enter(third.qr), /^ask: Full/);
  assert.equal(await gate.letInAnyway(), 'go: Let in | 1 Adult');

  // The response "full" is lost, so the gate admits the visitor, and the count must include them.
  gate.problems.allowNetworkErrors();
  gate.proxy.loseResponse(/POST \/v1\/admissions$/, { times: 1 });
  assert.equal(await gate.scan(fourth.qr), 'go: Let in | 1 Adult');
  await gate.reconnect();
  await gate.see('3 inside');
});

test('the keyboard alone signs in, checks a code, changes the screen and signs out', async (t) => {
  const [ticket] = (await book('tides', { adult: 1 }, { product: 'tour' })).tickets;
  const gate = await openPhone(t);
  const { keyboard } = gate.page;
  const tabTo = (target) =>
    until(async () => {
      if (await target.evaluate((element) => element === document.activeElement)) return true;
      await keyboard.press('Tab');
    }, `Tab reaches ${target}`);
  const press = (name) => tabTo(gate.button(name)).then(() => keyboard.press('Enter'));

  await gate.page.goto(gate.proxy.url + (await link('tides')).path);
  await press('Start scanning');
  await gate.untilReady();
  await press('Type code');
  await keyboard.type(`${ticket.id}\n`);
  await press('Let in anyway');
  assert.equal(await gate.resultOf(() => keyboard.press('Space')), 'go: Let in | 1 Adult');
  await press('Menu');
  await gate.see('1 person let in since');
  await tabTo(gate.page.getByLabel('Auto'));
  await keyboard.press('ArrowLeft');
  assert.equal(await gate.page.locator('html').getAttribute('data-theme'), 'dark');
  await press('Sign out');
  await gate.see('Ask your manager for a sign-in link');
  assert.deepEqual(await gate.context.cookies(), []);
  assert.deepEqual(await gate.storedScans(), []);
});
