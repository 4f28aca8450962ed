/** A manager says when things take place, without knowing the notation of dates. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { dayIn, museum, setUpManagers } from './manage-support.js';
import { checkAccessibility, screenshot, until } from './support/index.js';

const short = museum('short');
short.products.push({ ...short.products[1], id: 'over', name: 'Past show', dates: [`${dayIn(-9)}..${dayIn(-1)}`] });
short.products[1].dates = [`${dayIn(0)}..${dayIn(9)}`];
const { catalogueOf, cluster, signIn, slotAt } = await setUpManagers(short, museum('tour'));

/** Opens the fields for new dates within a part of the page, chooses their kind, and lets `fill` do the rest. */
async function addDates(manager, within, kind, fill) {
  await within.getByRole('button', { name: 'Add dates' }).click();
  await manager.field('Kind of dates').selectOption(kind);
  await fill((label) => within.getByLabel(label, { exact: true }).last());
  await manager.button('Use these dates').click();
}

test('a manager adds a short day and recurring closed days on a phone, and the shop shows them', async (t) => {
  const manager = await signIn(t, 'short', 'venue', { device: 'narrow' });
  const { page } = manager;
  const closed = page.getByRole('group', { name: 'Closed days' });
  await manager.button('Add special days').click();
  await addDates(manager, page.locator('.hours > li').last(), 'Once', async (field) => {
    await manager.button('Use these dates').click();
    await page.locator('[id$=new-first][aria-invalid=true]').waitFor();
    await field('First day').fill(dayIn(3));
  });
  const holiday = dayIn(5).slice(5);
  await addDates(manager, closed, 'Every year', (field) => field('First day').fill(dayIn(5)));
  await addDates(manager, closed, 'Around Easter', (field) => field('Day').selectOption('Easter Sunday -2'));
  await manager.button('Remove: Easter Sunday -2').click();
  // A month that is not on sale.
  const month = new Date(dayIn(60)).toLocaleString('en', { month: 'long', timeZone: 'UTC' });
  await addDates(manager, closed, 'A weekday of the month', async (field) => {
    await field('Which one').selectOption('last');
    await field('Month').selectOption(month);
    await screenshot(page, 'manage-seasons');
    await checkAccessibility(page);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
  });
  await manager.see(`Sun (last), ${month}`);
  await manager.button('Save 2 changes').click();
  await manager.see('Saved.');
  const saved = await catalogueOf('short');
  assert.deepEqual(saved.special_days, [{ dates: [dayIn(3)], from: '10:00', to: '14:00' }]);
  assert.deepEqual(saved.closed, [holiday, `last sun of ${month.slice(0, 3).toLowerCase()}`]);
  assert.ok(await slotAt('short', dayIn(3), '13:30'));
  assert.equal(await slotAt('short', dayIn(3), '14:00'), undefined);
  assert.equal(await slotAt('short', dayIn(5)), undefined);

  await until(async () => {
    await page.goto(`${cluster.url}/shop/en/short?at=${Date.now()}`);
    return (await page.locator('.facts dd').count()) === 7;
  }, 'the shop shows seven days');
  const hours = await page.locator('.facts dd').allTextContents();
  assert.deepEqual(hours.slice(2, 6), ['10:00–18:00', '10:00–14:00', '10:00–18:00', 'closed']);
  assert.match(await page.locator('.labels').textContent(), /Day pass.*\d{4} – \d+ \w+ \d{4}\s*$/);
  await screenshot(page, 'shop-seasons');
});

test('a manager gives a product start times, and a fixed price on first Sundays', async (t) => {
  const manager = await signIn(t, 'tour', 'product?id=general');
  const { page } = manager;
  await page.getByText('Own dates and times').click();
  await manager.button('Add start times').click();
  await page.locator('.hours').getByLabel('Sat').check();
  await manager.field('Starts at').fill('11, 14.30');
  await page.locator('#add-price_rules').click();
  await manager.field('Fixed price: Adult').fill('5');
  await addDates(manager, page.locator('.rows > li').last(), 'A weekday of the month', () => {});
  await manager.button('Save 2 changes').waitFor();
  await screenshot(page, 'manage-own-times');
  await checkAccessibility(page);
  await manager.button('Save 2 changes').click();
  await manager.see('Saved.');
  const [{ starts, price_rules: rules }] = (await catalogueOf('tour')).products;
  assert.deepEqual(starts, [{ days: ['sat'], at: ['11:00', '14:30'] }]);
  assert.deepEqual(rules, [{ dates: ['first sun'], prices: { adult: 500 } }]);
});
