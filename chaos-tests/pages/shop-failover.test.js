/** A purchase on a cluster of three nodes, which loses its leader or its majority in the middle of it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { HOLD, lisbon, ownDay, setUpShop, validCodes } from './shop-support.js';
import { until } from './support/index.js';

const { cluster, arrive, bookingsOn, watchMoney } = await setUpShop({ catalogue: lisbon(), nodes: 3, shards: 1 });

test('the leader dies during the hold and again during the payment, and there is exactly one order', async (t) => {
  const [ana, day, money] = [await arrive(t), ownDay(), await watchMoney()];
  ana.problems.allowStatus(503, 504);
  ana.problems.allowNetworkErrors();

  /** Lets the request that `action` causes reach the router just after the leader has died. */
  async function killLeaderDuring(request, action) {
    let forward;
    const rule = ana.proxy.delay(request, new Promise((resolve) => (forward = resolve)), { times: 1 });
    const killing = until(() => rule.hits > 0, 'the request is under way').then(() => cluster.killLeader('tides'));
    await Promise.all([action(), killing.finally(forward)]);
  }

  // The old leader makes the hold, and the visitor does not hear of it. The new leader gets the retry.
  ana.proxy.loseResponse(HOLD, { times: 1 });
  await ana.choose(day);
  await killLeaderDuring(HOLD, () => ana.button('Hold').click());
  await ana.untilHeld();
  assert.equal(new Set(ana.keysSent()).size, 1);
  assert.deepEqual(await bookingsOn(day), ['held']);

  await ana.beginPayment();
  await cluster.untilHealthy();
  await killLeaderDuring('/return/', () => ana.payByCard());
  await ana.untilTickets();
  assert.deepEqual(await ana.scanCodes(), validCodes(await ana.order()));
  assert.deepEqual(await bookingsOn(day), ['confirmed']);
  assert.deepEqual(await money(), { captured: 2800, refunded: 0 });
});

test('without a majority the page does not claim a hold, and its button holds once when the nodes are back', async (t) => {
  const [ana, day] = [await arrive(t, { script: false }), ownDay()];
  ana.problems.allowStatus(503, 504);
  await cluster.untilHealthy();
  await ana.choose(day);
  await ana.proceed();
  ana.proxy.reset();

  const leader = await cluster.leaderOf('tides');
  const followers = cluster.ready().nodes.filter(({ id }) => id !== leader.id);
  try {
    for (const { pid } of followers) process.kill(pid, 'SIGSTOP');
    await ana.proceed();
  } finally {
    for (const { pid } of followers) process.kill(pid, 'SIGCONT');
  }
  // If the leader has noticed its loss before the request arrives, it refuses the hold.
  const [{ status }] = ana.proxy.matching(HOLD);
  assert.equal(await ana.page.locator('h1').textContent(), status === 504 ? 'We do not know yet' : 'Nothing was taken');

  await cluster.untilHealthy();
  await ana.follow(ana.button('Try again'));
  await ana.untilHeld();
  assert.equal(new Set(ana.keysSent()).size, 1);
  assert.deepEqual(await bookingsOn(day), ['held']);
});
