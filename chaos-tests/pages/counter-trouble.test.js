/** The counter when responses are lost, the page is reloaded, places are gone, or the session ends. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { catalogueOf, counterStories, loseAndReload, museum, untilLost } from './counter-support.js';
import { setUpStories, until } from './support/index.js';

const VENUES = ['lost', 'taps', 'full', 'late', 'away'];
const stories = await setUpStories({ catalogue: catalogueOf(...VENUES.map((id) => museum(id))), nodes: 1, shards: 1 });
const { api } = stories;
const { ledgerOf, openCounter, signIn, slotAt } = counterStories(stories);

const HOLD = /POST \/v1\/bookings$/;
const vacancies = async (venue, product = 'general') => (await slotAt(venue, product, '12:00')).vacancies;
const untilVacant = (venue, places, product) =>
  until(async () => (await vacancies(venue, product)) === places, `${places} places are free`);

test('lost responses and reloads neither sell or refund twice nor lose a sale', async (t) => {
  const counter = await openCounter(t, 'lost');
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(503);
  counter.proxy.loseResponse('/open', { times: 1 });
  await counter.openDrawer('0');

  await counter.tap('Adult', 'Adult');
  await counter.page.reload();
  await loseAndReload(counter, HOLD, 'Cash');
  await counter.tap('50.00');
  counter.proxy.answer('/confirm', 503, { times: 1, body: { code: 'unavailable', detail: '' } });
  const paper = await counter.paperOf(() => loseAndReload(counter, '/confirm', 'Paid'));
  assert.match(paper, /2 Adult 28\.00[^]*Change 22\.00/);
  await untilVacant('lost', 148);

  await counter.tap('Undo');
  await loseAndReload(counter, '/cancel', 'Refund 28.00');
  await counter.on('refunded');
  await counter.page.reload();
  await counter.see(/Give back\s*28\.00/);
  assert.deepEqual((await ledgerOf('lost')).reasons, { sale: 1, reversal: 1 });
  assert.equal((await counter.papers()).length, 1);
});

test('a double tap counts once except on a ticket, a declined card releases, and a second tab waits', async (t) => {
  const counter = await openCounter(t, 'taps', { device: 'phone' });
  const { page, proxy } = counter;
  await counter.button('Adult').dblclick();
  await counter.button('Card').dblclick();
  await counter.on('card');
  await untilVacant('taps', 148);
  await counter.tap('Declined');
  await untilVacant('taps', 150);

  await counter.tap('Card');
  await counter.paperOf(() => counter.button('Approved: print 2').dblclick({ delay: 100 }));
  await counter.see('Tap a ticket to begin.');
  assert.deepEqual([proxy.matching(HOLD).length, proxy.matching('/confirm').length], [2, 1]);

  // The second tap of a pair lands on the button that the next screen has in its place.
  await counter.tap('Undo');
  await counter.button('Refund 28.00').dispatchEvent('click', { detail: 2 });
  await counter.tap('Keep the sale');
  assert.equal(proxy.matching('/cancel').length, 0);

  await counter.tap('Senior', 'Card');
  await counter.on('card');
  const second = await counter.context.newPage();
  await second.goto(page.url());
  await second.getByText('This counter is open in another tab.').waitFor();
  await page.close();
  await second.getByRole('button', { name: 'Approved: print 1 ticket' }).waitFor();
});

test('no money is taken for a full slot or at an outdated price', async (t) => {
  const counter = await openCounter(t, 'full');
  counter.problems.allowStatus(409, 422);
  await counter.choose('Cabinet');
  await counter.tap('Child', 'Nothing to pay');
  await counter.see('Somebody would be left alone');
  await counter.tap('Adult');
  const { id } = await slotAt('full', 'small', '12:00');
  await api.book({ venue: 'full', slot: id, units: { adult: 2 }, channel: 'counter' });
  await counter.tap('Card');
  await counter.see('Places left at this time: 1.');
  await counter.choose(/^14:00/);

  const dearer = museum('full');
  dearer.products[1].units = dearer.products[1].units.map((unit) => ({ ...unit, price: unit.price * 2 }));
  // The page must not learn the price from its next refresh.
  const blind = counter.proxy.delay('/availability', new Promise(() => {}));
  await api.importCatalogue(catalogueOf(dearer));
  await counter.tap('Card');
  await counter.see('The price has changed.');
  blind.remove();
  await counter.page.reload();
  await counter.see(/EUR\s*28\.00/);
  assert.match(await counter.sell('Card', 'Approved'), /14:00\n1 Child 0\.00\n1 Adult 28\.00/);
});

test('a paid sale whose hold has expired is held again, or else the money goes back', async (t) => {
  const counter = await openCounter(t, 'late');
  counter.problems.allowStatus(409);
  const { id } = await slotAt('late', 'small', '12:00');
  // A hold lasts for minutes, so the story releases it and answers as the server does after its expiry.
  const expire = async () => {
    await counter.choose('Cabinet');
    await counter.tap('Adult', 'Card');
    await counter.on('card');
    const { sale } = await counter.page.evaluate(() => JSON.parse(localStorage.getItem('rotunda.counter.late')));
    await api.post(`/v1/bookings/${sale.id}/release`);
    counter.proxy.answer(`${sale.id}/confirm`, 409, { body: { code: 'hold_expired', detail: '' } });
  };
  await expire();
  assert.match(await counter.sell('Approved'), /Card 14\.00/);

  await expire();
  await api.book({ venue: 'late', slot: id, units: { adult: 2 }, channel: 'counter' });
  await counter.tap('Approved');
  await counter.see(/Nothing was sold\s*This time is full[^]*Refund this on the card terminal\s*14\.00/);
  assert.equal((await ledgerOf('late')).balances.card, 1400);
});

test('nothing is sold offline, and a sale whose response was lost survives the end of the session', async (t) => {
  const counter = await openCounter(t, 'away');
  const { context, proxy } = counter;
  counter.problems.allowNetworkErrors();
  counter.problems.allowStatus(401, 409);
  await counter.tap('Adult');
  await context.setOffline(true);
  await counter.see('No connection. Nothing can be sold');
  await counter.button('Card').click({ force: true });
  await context.setOffline(false);
  await counter.page.locator('.notice:empty').waitFor({ state: 'attached' });
  assert.equal(proxy.matching(HOLD).length, 0);

  await counter.tap('Card');
  const rule = proxy.loseResponse('/confirm');
  await counter.tap('Approved');
  await untilLost(counter, '/confirm');
  const { staff } = await api.get('/v1/admin/venues/away/staff');
  // The demo makes an unused link with the same label.
  const session = staff.find(({ label, used }) => label === 'Counter 1' && used);
  await api.delete(`/v1/admin/tokens/${session.name}`);
  await until(() => proxy.matching(({ status }) => status === 401).length > 0, 'the router refuses the session');
  rule.remove();
  await counter.see('Your session has ended.');
  assert.match(await counter.paperOf(() => signIn(counter, 'away')), /Card 14\.00/);
  assert.deepEqual((await ledgerOf('away')).reasons, { sale: 1 });
});
