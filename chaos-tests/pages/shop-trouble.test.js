/** What a visitor sees when places, time, the shop, the connection or the bank fail, and that nothing happens twice. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { EMAIL, HOLD, lisbon, museum, network, ownDay, setUpShop, timed } from './shop-support.js';
import { startBrowser, until } from './support/index.js';

const MINUTE_MS = 60_000;

const shop = await setUpShop({ catalogue: lisbon(museum('brief', { checkout_minutes: 1 }), museum('rushed')) });
const { api, arrive, bookingsOn, breakProvider, changeSlot, exhaustQuota, placeOrder, sellOut, watchMoney } = shop;

const distinct = (values) => new Set(values).size;

// Two stories wait for the cluster's clock, about a minute each. The others run meanwhile.
describe('trouble', { concurrency: true }, () => {
  test('a hold expires, and one button holds the same again', async (t) => {
    const [ana, day] = [await arrive(t), ownDay()];
    await ana.hold(day, { venue: 'brief', people: { adult: 2, youth: 1 } });
    const first = await ana.order();
    await ana.page.getByRole('status').getByText('1 minute left.').waitFor();
    await ana.page.getByText('Your time is over').waitFor({ timeout: 2 * MINUTE_MS });
    await ana.see('Nothing was charged');
    assert.equal(await ana.page.getByRole('button').count(), 1);

    await ana.follow(ana.button('Hold the same again'));
    await ana.untilHeld();
    const second = await ana.order();
    assert.notEqual(second.id, first.id);
    assert.deepEqual(second.legs[0].items, first.legs[0].items);
    assert.equal(distinct(ana.keysSent()), 2);
    await until(async () => (await bookingsOn(day, 'brief')).join() === 'held', 'only the new hold is left');
  });

  test('a page that waits for a sale says when it begins, and then shows the form by itself', async (t) => {
    const ana = await arrive(t, { script: false });
    // A sale begins at a full minute. This one leaves at least 15 s to open the page.
    const begins = new Date(Math.ceil((Date.now() + 15_000) / MINUTE_MS) * MINUTE_MS).toISOString();
    const products = [timed('general', 'Deep Water', { on_sale: begins.slice(0, 16) })];
    await api.importCatalogue(network('sale', [museum('sale', { time_zone: 'Etc/UTC', products })]));
    await ana.go('/shop/en/sale/general');
    await ana.see(new RegExp(`The sale begins on .*${begins.slice(11, 16)}, local time in Lisbon`));
    await ana.button('Hold').waitFor({ timeout: 2 * MINUTE_MS });
    assert.ok(ana.proxy.matching('GET /shop/').length <= 3, 'the page does not poll');
  });

  describe('meanwhile', { concurrency: false }, () => {
    test('a time sells out: the message has the focus, and the three nearest times that fit come first', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      await ana.choose(day, { people: { adult: 2, youth: 1 }, time: '12:00' });
      await sellOut(day, '12:00');
      await changeSlot(day, '12:30', { capacity: 2 });
      await ana.proceed();
      const message = ana.page.locator('[role=alert]:focus');
      assert.match(await message.textContent(), /12:00 is sold out.*Nothing was charged/);
      await message.getByRole('link', { name: 'Choose another time' }).click();
      assert.deepEqual(await ana.page.locator('#near b').allTextContents(), ['11:00', '11:30', '13:00']);
      await ana.see('2 adults, 1 youth');

      await ana.time('13:00').check();
      await changeSlot(day, '13:00', { capacity: 2 });
      await ana.proceed();
      await ana.see('13:00 has only 2 places left');
      await ana.time('13:30').check();
      await changeSlot(day, '13:30', { closed: true });
      await ana.proceed();
      await ana.see('13:30 is no longer available');
      await ana.time('14:00').check();
      await ana.proceed();
      await ana.button('Pay €35.00').waitFor();
      await ana.see('14:00');
    });

    test('a pass whose second museum sells out keeps the time at the first, and holds nothing', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      await ana.go(`/pass/en/both?day=${day}&day2=${day}`);
      await ana.time('10:30').check();
      await ana.time('15:00', 1).check();
      await sellOut(day, '15:00', 'tiles');
      await ana.proceed();
      await ana.see('15:00 is sold out');
      await until(async () => (await bookingsOn(day)).length === 0, 'the first museum holds nothing');
      await ana.time('15:30', 1).check();
      await ana.proceed();
      await ana.see('10:30 Museum of Tides');
      await ana.see('15:30 House of Tiles');
    });

    test('the times refresh every 15 s, and keep the choice and the focus', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      await ana.context.clock.install();
      await ana.choose(day);
      // Browser and router each keep the form for a moment.
      const refreshUntil = (condition) =>
        until(async () => {
          await ana.context.clock.fastForward(15_000);
          return condition();
        });
      await sellOut(day, '14:00');
      await refreshUntil(() => ana.time('14:00').isDisabled());
      assert.ok(await ana.time('11:00').evaluate((radio) => radio.checked && radio.matches(':focus')));
      assert.equal(await ana.number('adult').inputValue(), '2');

      await sellOut(day, '11:00');
      await refreshUntil(() => ana.time('11:00').isDisabled());
      await ana.see('The time that you chose has just sold out');
      assert.equal(await ana.page.locator(':checked').count(), 0);
    });

    for (const status of [503, 429]) {
      test(`after ${status} nothing was taken, and the same key is sent when Retry-After has passed`, async (t) => {
        const [ana, day] = [await arrive(t), ownDay()];
        ana.problems.allowStatus(status);
        ana.proxy.answer(HOLD, status, { times: 1, headers: { 'retry-after': '20' } });
        await ana.context.clock.install();
        await ana.choose(day);
        await ana.context.clock.pauseAt(Date.now() + 10 * MINUTE_MS);
        await ana.button('Hold').click();
        await ana.see('Nothing was taken');
        await ana.context.clock.runFor(19_000);
        assert.deepEqual(await bookingsOn(day), []);
        assert.equal(ana.keysSent().length, 1);
        await ana.context.clock.runFor(11_000);
        await ana.untilHeld();
        assert.deepEqual([ana.keysSent().length, distinct(ana.keysSent())], [2, 1]);
      });
    }

    test('without the script a quota leads to "Nothing was taken", whose button sends the same key', async (t) => {
      const [ana, day] = [await arrive(t, { script: false }), ownDay()];
      ana.problems.allowStatus(429);
      await ana.choose(day, { venue: 'rushed' });
      await ana.proceed();
      ana.proxy.reset();
      const lift = await exhaustQuota(t, 'rushed');
      await ana.proceed();
      await ana.see('Nothing was taken');
      await lift();
      await ana.follow(ana.button('Try again'));
      await ana.untilHeld();
      assert.deepEqual([ana.keysSent().length, distinct(ana.keysSent())], [2, 1]);
      assert.deepEqual(await bookingsOn(day, 'rushed'), ['held']);
    });

    test('after 504 the same key is sent three more times, and then the button sends it', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      ana.problems.allowStatus(504);
      const timeouts = ana.proxy.answer(HOLD, 504, { headers: { 'retry-after': '1' } });
      await ana.choose(day);
      await Promise.all([ana.see('We do not know yet'), ana.button('Hold').click()]);
      await ana.see('Please press the button again');
      assert.equal(timeouts.hits, 4);
      timeouts.remove();
      await ana.proceed();
      await ana.untilHeld();
      assert.deepEqual([ana.keysSent().length, distinct(ana.keysSent())], [5, 1]);
      assert.deepEqual(await bookingsOn(day), ['held']);
    });

    test('without a connection the form stays, and is sent when the connection is back', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      ana.problems.allowNetworkErrors();
      await ana.choose(day);
      await ana.context.setOffline(true);
      await ana.button('Hold').click();
      await ana.see('The connection is lost');
      assert.ok(await ana.time('11:00').isChecked());
      await ana.context.setOffline(false);
      await ana.untilHeld();
      assert.deepEqual(await bookingsOn(day), ['held']);
    });

    test('lost responses hold once and charge once', async (t) => {
      const [ana, day, money] = [await arrive(t), ownDay(), await watchMoney()];
      ana.problems.allowNetworkErrors();
      for (const form of [HOLD, /^POST .*\/pay/]) ana.proxy.loseResponse(form, { times: 1 });
      await ana.hold(day);
      await ana.pay();
      assert.deepEqual([ana.keysSent().length, distinct(ana.keysSent())], [2, 1]);
      assert.equal((await ana.order()).payments.length, 1);
      assert.deepEqual(await bookingsOn(day), ['confirmed']);
      assert.deepEqual(await money(), { captured: 2800, refunded: 0 });
    });

    test('a visitor who reloads the form after a lost response does not hold twice', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      ana.problems.allowNetworkErrors();
      const losses = ana.proxy.loseResponse(HOLD);
      await ana.choose(day);
      await ana.button('Hold').click();
      await ana.see('The connection is lost');
      await ana.choose(day);
      losses.remove();
      await ana.proceed();
      await ana.untilHeld();
      assert.deepEqual(await bookingsOn(day), ['held']);
    });

    for (const script of [true, false]) {
      test(`a double click holds once, ${script ? 'with' : 'without'} the script`, async (t) => {
        const [ana, day] = [await arrive(t, { script }), ownDay()];
        await ana.choose(day);
        if (!script) await ana.proceed();
        ana.proxy.reset();
        let forward;
        ana.proxy.delay(HOLD, new Promise((resolve) => (forward = resolve)));
        // With the mouse, because a locator would wait for the next page.
        await ana.button('Hold').scrollIntoViewIfNeeded();
        const { x, y } = await ana.button('Hold').boundingBox();
        await ana.page.mouse.click(x + 9, y + 9);
        await until(() => ana.keysSent().length > 0, 'the first click is sent');
        await ana.page.mouse.click(x + 9, y + 9);
        if (!script) await until(() => ana.keysSent().length > 1, 'the second click is sent');
        forward();
        await ana.untilHeld();
        await until(() => ana.proxy.matching(HOLD).every(({ status }) => status), 'the router has answered');
        assert.equal(distinct(ana.keysSent()), 1);
        assert.deepEqual(await bookingsOn(day), ['held']);
      });
    }

    test('after the back button a strip offers to continue or to release', async (t) => {
      const [ana, day] = [await arrive(t), ownDay()];
      await ana.hold(day);
      const { id, expires_at } = await ana.order();
      await ana.page.goBack();
      await ana.see(`You hold 2 tickets until ${expires_at.slice(11, 16)} in Lisbon.`);
      await ana.see('2 adults');
      await ana.follow(ana.link('Continue'));
      assert.equal(ana.orderId, id);
      await ana.page.goBack();
      await ana.proceed();
      assert.equal(ana.orderId, id, 'the same choice leads to the same hold');

      await ana.page.goBack();
      await ana.follow(ana.button('Release'));
      await until(async () => (await bookingsOn(day)).length === 0, 'the places are released');
      assert.equal(await ana.page.getByText('You hold').count(), 0);
      assert.ok(await ana.time('11:00').isChecked());
      await ana.proceed();
      await ana.untilHeld();
      assert.notEqual(ana.orderId, id);
    });

    test('a form that the back button restores from memory has the strip, and can be sent again', async (t) => {
      const browser = await startBrowser({ backForwardCache: true });
      const [ana, day] = [await arrive(t, { browser }), ownDay()];
      t.after(() => browser.close());
      const tab = await ana.context.newCDPSession(ana.page);
      const run = async (expression) => (await tab.send('Runtime.evaluate', { expression })).result.value;
      await ana.choose(day);
      await run('window.isFirstForm = true');
      await ana.proceed();
      await run('history.back()');
      await until(() => run('window.isFirstForm && document.body.innerText.includes("You hold 2 tickets")'));
      await run('document.querySelector("button.main").click()');
      await until(() => run('Boolean(document.querySelector("[role=timer]"))'));
      assert.deepEqual([ana.keysSent().length, distinct(ana.keysSent())], [2, 1]);
      assert.deepEqual(await bookingsOn(day), ['held']);
    });

    test('a visitor gets more time ten times, and the typed address stays', async (t) => {
      const ana = await arrive(t);
      await ana.hold(ownDay());
      await ana.page.getByLabel('E-mail address').fill(EMAIL);
      const key = ana.page.locator('#extend input');
      for (let left = 9; left >= 0; left -= 1) {
        const used = await key.inputValue();
        await ana.button('More time').press('Enter');
        await until(async () => (await key.inputValue()) !== used, 'the page has the answer');
        assert.equal((await ana.order()).extensions_left, left);
      }
      await ana.assertCountdownIsRight();
      assert.ok(await ana.button('More time').isDisabled());
      await ana.page.getByRole('status').getByText('cannot be extended again').waitFor();
      assert.equal(await ana.page.getByLabel('E-mail address').inputValue(), EMAIL);
    });

    test('"More time" without a connection keeps the page, and extends once when it is back', async (t) => {
      const ana = await arrive(t);
      await ana.hold(ownDay());
      await ana.page.getByLabel('E-mail address').fill(EMAIL);
      ana.problems.allowNetworkErrors();
      const losses = ana.proxy.loseResponse('/extend');
      await ana.button('More time').click();
      await ana.see('The connection is lost');
      losses.remove();
      await ana.page.getByRole('status').getByText('You have more time').waitFor();
      assert.equal(await ana.page.getByText('The connection is lost').count(), 0);
      assert.equal((await ana.order()).extensions_left, 9);
      assert.equal(await ana.page.getByLabel('E-mail address').inputValue(), EMAIL);
    });

    test('the countdown is announced at five, two and one minutes', async (t) => {
      const [ana, { id }] = [await arrive(t), await placeOrder(ownDay())];
      await ana.context.clock.install();
      await ana.go(`/order/en/${id}`);
      await ana.context.clock.pauseAt(Date.now() + 2 * MINUTE_MS);
      const announced = () => ana.page.locator('#announcement').textContent();
      for (const minutes of [5, 2, 1]) {
        const before = await announced();
        await ana.context.clock.fastForward(((await ana.countdown()) - minutes * 60 - 2) * 1000);
        assert.equal(await announced(), before);
        await ana.context.clock.runFor(3000);
        assert.match(await announced(), new RegExp(`^${minutes} minutes? left`));
      }
    });

    test('after a declined card the visitor comes back unpaid, still holds the places, and pays once', async (t) => {
      const [ana, money] = [await arrive(t), await watchMoney()];
      await ana.hold(ownDay());
      await ana.beginPayment();
      await ana.button('Pay by a card that is declined').click();
      await ana.see('Your card was declined');
      await ana.link('Back to the shop').click();
      await ana.see('We have not received a payment yet. Your places are still held.');
      await ana.untilHeld();
      await ana.see('We have your address');
      await ana.proceed();
      await ana.payByCard();
      await ana.untilTickets();
      assert.equal((await ana.order()).payments.length, 1);
      assert.deepEqual(await money(), { captured: 2800, refunded: 0 });
    });

    test('while the outcome of a payment is unknown, the page says not to pay again, and then has tickets', async (t) => {
      const [ana, money] = [await arrive(t), await watchMoney()];
      await ana.hold(ownDay());
      await ana.beginPayment();
      const mend = await breakProvider(t, { on: 'capture', fault: 'lost_before_effect' });
      await ana.payByCard();
      await ana.see('We are asking the bank');
      await ana.see('Do not pay again');
      assert.equal(await ana.page.getByRole('button').count(), 0);
      await mend();
      await ana.untilTickets();
      assert.deepEqual(await money(), { captured: 2800, refunded: 0 });
    });
  });
});
