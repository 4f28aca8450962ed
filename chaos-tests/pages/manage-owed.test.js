/** The manager's list of what is owed. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { dayIn, museum, setUpManagers } from './manage-support.js';
import { checkAccessibility } from './support/index.js';

const { api, placeOrder, sell, signIn, slotAt } = await setUpManagers(...['debts', 'long'].map((id) => museum(id)));

const euros = (amount) => ({ amount, currency: 'EUR' });

test('a manager settles refunds and a bill in parts, and finds a blocked gift card', async (t) => {
  const day = dayIn(3);
  const { id: slot } = await slotAt('debts', day);
  await api.post('/v1/venues/debts/drawers/till-1/open', { float: euros(5000) });
  await api.post('/v1/venues/debts/drawers/till-1/take-out', { amount: euros(2000), note: 'to the safe' });
  const [cash, card] = [
    await sell('debts', slot, 1, { method: 'cash', drawer: 'till-1' }),
    await sell('debts', slot, 2),
  ];
  const bill = await sell('debts', (await slotAt('debts', dayIn(4))).id, 10, { method: 'account' });
  const cards = '/v1/admin/venues/debts/gift-cards';
  const gift = await api.post(cards, { amount: euros(1400), reason: 'goodwill' });
  const { id } = await placeOrder('debts', (await slotAt('debts', dayIn(5))).id, 1);
  await api.as().post(`/v1/orders/${id}/gift-cards`, { code: gift.code });
  await api.as().post(`/v1/orders/${id}/confirm`);
  await api.call('PATCH', `${cards}/${gift.number}`, { blocked: true });
  await api.as().post(`/v1/orders/${id}/cancel`);

  const manager = await signIn(t, 'debts', `close?day=${day}`);
  await manager.see('stays owed until a counter pays it out');
  await manager.button('Close and refund €42.00').click();
  await manager.see('2 bookings are cancelled');
  await manager.link('Bookings').first().click();
  await manager.link('Owed').click();
  await manager.seeRow(cash.reference, 'The museum owes a refund', '€14.00');
  await manager.seeRow('Gift card 1', 'Refund on a blocked gift card', '€14.00');
  assert.equal(await manager.link('Gift card 1').getAttribute('href'), '#gift-cards?number=1');
  await checkAccessibility(manager.page);

  const choose = async ({ reference }, way) => {
    await manager.link(`Settle ${reference}`).click();
    await manager.page.getByRole('radio', { name: way }).check();
  };
  await choose(card, /^Card/);
  await manager.button('Settle €28.00').click();
  await manager.see('Pay the money back at the card terminal.');
  await choose(cash, /^Gift card/);
  await api.post(cards, { amount: euros(1400), reason: 'refund' });
  await manager.button('Settle €14.00').click();
  await manager.see(`€14.00 of ${cash.reference} is settled.`);

  await choose(bill, /^Bank transfer/);
  await manager.field('Amount').fill('140.01');
  await manager.button('Settle').click();
  await manager.see('At most €140.00.');
  await manager.field('Amount').fill('60');
  manager.problems.allowNetworkErrors();
  const lost = manager.proxy.loseResponse('/settle');
  await manager.button('Settle €60.00').click();
  await manager.see('The server did not answer');
  lost.remove();
  await manager.button('Settle €60.00').click();
  await manager.see('€80.00 is still owed.');
  await choose(bill, /^Write-off/);
  await manager.button('Settle €80.00').click();
  await manager.see(`€80.00 of ${bill.reference} is settled.`);
  assert.deepEqual(
    (await api.get('/v1/venues/debts/owed')).data.map(({ kind }) => kind),
    ['blocked_gift_card'],
  );

  await manager.go('audit');
  await manager.seeRow('Settled an owed amount', `${bill.reference} · €60.00 · Bank transfer`);
  await manager.seeRow('Settled an owed amount', '€80.00 · Write-off');
  await manager.seeRow('Put cash in or took it out', 'till-1 · -€20.00 · to the safe');
});

test('the list waits for a long ledger, has pages, and says if the cluster is too old', async (t) => {
  const { id: slot } = await slotAt('long', dayIn(2), '', 'day');
  for (let sold = 0; sold < 51; sold += 1) await sell('long', slot, 1, { method: 'account' });
  const manager = await signIn(t, 'long', 'products');
  manager.problems.allowStatus(409, 503);
  manager.proxy.answer('/owed?', 503, { times: 4, body: { code: 'unavailable', detail: '' } });
  await manager.go('owed');
  assert.equal(await manager.link(/^Settle/).count(), 50);
  await manager.link('Next page').click();
  await manager.link('First page').waitFor();
  assert.equal(await manager.link(/^Settle/).count(), 1);

  manager.proxy.answer('/owed?', 409, { body: { code: 'nodes_behind', detail: '' } });
  await manager.go('owed');
  await manager.see('The cluster needs an upgrade for this.');
  await manager.go(`close?day=${dayIn(2)}`);
  await manager.see('Cash is booked out of its drawer now');
});
