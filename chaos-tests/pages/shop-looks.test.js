/** Every kind of page is accessible, fits a narrow screen, and shows hostile texts as text. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { network, setUpShop } from './shop-support.js';
import { assertFits, placeTourOrders, stallPayment, tour, tourMuseums } from './shop-tour.js';
import { checkAccessibility, screenshot, until } from './support/index.js';

const MARKUP = `</title></textarea>"'><script>hacked=1</script><img data-evil src=x> &amp; { $x } $& \ufffc,;\\`;
const HOSTILE = `${MARKUP} ${'W'.repeat(70)} \u202bשלום\u202c\u200f`;
/** Closes any isolation around it, and overrides the direction of what follows. */
const OVERRIDE = '\u2069\u202e';

const [WIDE, NARROW] = [
  { width: 1280, height: 800 },
  { width: 320, height: 568 },
];

/** Both passes are there from the start, because a router lists a new one only after 30 s. */
function catalogue(name) {
  const both = [tourMuseums('plain'), tourMuseums('hostile', HOSTILE)];
  const all = (part) => both.flatMap((museums) => museums[part]);
  return network('tour', all('venues'), { name, bundles: all('bundles') });
}

const shop = await setUpShop({ catalogue: catalogue() });
const { api, arrive } = shop;

/** Asserts that no hostile text has become markup, or has turned the words around it. */
async function assertOnlyText(page) {
  const harm = await page.evaluate(() => {
    const found = window.hacked || document.querySelector('[data-evil], body script') ? ['markup'] : [];
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const boxOf = (index) => {
      const range = new Range();
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + 1);
      return range.getBoundingClientRect();
    };
    while (texts.nextNode()) {
      for (const { 0: word, index } of texts.currentNode.data.matchAll(/[a-z]{2,}|\d{2,}/g)) {
        const [first, second] = [boxOf(index), boxOf(index + 1)];
        if (first.top === second.top && first.left > second.left) found.push(`"${word}" is reversed`);
      }
    }
    return found;
  });
  if (harm.length > 0) throw new Error(harm.slice(0, 3).join('; '));
}

const assertNone = (faults) => assert.ok(faults.length === 0, faults.join('\n'));

test('every kind of page', { concurrency: true }, async (t) => {
  const plain = await placeTourOrders(shop, 'plain');
  await shop.exhaustQuota(t, 'plain-rushed');
  await stallPayment(t, shop, plain);

  const english = t.test('is accessible when light and wide, and when dark and 320 px narrow', async (t) => {
    const ana = await arrive(t);
    const inspect = async (kind) => {
      for (const [colorScheme, size] of Object.entries({ light: WIDE, dark: NARROW })) {
        await Promise.all([ana.page.emulateMedia({ colorScheme }), ana.page.setViewportSize(size)]);
        await screenshot(ana.page, `shop ${kind} ${colorScheme}`);
        await assertFits(ana.page);
        await checkAccessibility(ana.page);
      }
    };
    assertNone(await tour(ana, plain, { lang: 'en' }, inspect));
  });

  const arabic = t.test('is accessible in Arabic at 320 px', async (t) => {
    const layla = await arrive(t, { device: 'narrow' });
    const inspect = async (kind) => {
      await screenshot(layla.page, `shop ${kind} ar`);
      await assertFits(layla.page);
      await checkAccessibility(layla.page);
    };
    assertNone(await tour(layla, plain, { lang: 'ar' }, inspect));
  });

  const german = t.test('fits 320 px in German', async (t) => {
    const jonas = await arrive(t, { device: 'narrow' });
    const inspect = async (kind) => {
      await screenshot(jonas.page, `shop ${kind} de`);
      await assertFits(jonas.page);
    };
    assertNone(await tour(jonas, plain, { lang: 'de' }, inspect));
  });
  await Promise.all([english, arabic, german]);
});

test('hostile texts of a catalogue and a form stay text on every kind of page, and in the calendar file', async (t) => {
  await assert.rejects(api.importCatalogue(catalogue(OVERRIDE)), { code: 'invalid_catalogue' });
  await api.importCatalogue(catalogue(HOSTILE));
  await until(async () => (await api.get('/v1/venues/hostile')).network_name === HOSTILE, 'the network is renamed');
  const orders = await placeTourOrders(shop, 'hostile');
  await shop.exhaustQuota(t, 'hostile-rushed');
  await stallPayment(t, shop, orders);
  const ana = await arrive(t, { device: 'narrow' });
  const inspect = async (kind) => {
    await screenshot(ana.page, `shop ${kind} hostile`);
    await assertOnlyText(ana.page);
    await assertFits(ana.page);
  };
  assertNone(await tour(ana, orders, { lang: 'en', typed: HOSTILE + OVERRIDE }, inspect));

  await ana.choose(orders.day, { venue: 'hostile', time: '15:00' });
  for (const answer of await ana.page.locator('h1, #party, [data-answer]').allTextContents()) {
    assert.ok(answer.includes(MARKUP.split('\ufffc')[0]), answer);
  }

  await ana.go(`/order/en/${orders.tickets.id}`);
  const file = await ana.downloadCalendar();
  assert.ok(file.split('\r\n').every((line) => Buffer.byteLength(line) <= 75));
  const lines = file.replaceAll('\r\n ', '').trimEnd().split('\r\n');
  const entry = 'UID SEQUENCE DTSTAMP DTSTART DTEND STATUS SUMMARY LOCATION DESCRIPTION';
  const names = `BEGIN VERSION PRODID BEGIN ${entry} END END`;
  assert.equal(lines.map((line) => line.split(':')[0]).join(' '), names);
  const location = lines.find((line) => line.startsWith('LOCATION:'));
  assert.ok(location.includes(String.raw`<script>hacked=1</script><img data-evil src=x> &amp\; { $x }`), location);
  assert.ok(location.includes(String.raw`\,\;\\ WWW`), location);
});
