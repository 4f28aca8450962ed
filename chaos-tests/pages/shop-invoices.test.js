/** Invoices from the buyer's page and mail to the accountant's command line. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { museum, network, ownDay, setUpShop } from './shop-support.js';
import { Api } from './support/api.js';
import { findProgram } from './support/cluster.js';
import { checkAccessibility, dayFromNow, screenshot, until } from './support/index.js';

const seller = {
  name: 'Tides Foundation',
  address: 'Cais 1\n1200-450 Lisboa',
  tax_id: 'PT500000000',
  certified_till: false,
};
const { cluster, arrive } = await setUpShop({ catalogue: network('lisbon', [museum('tides', { seller })]), shards: 1 });
const mailbox = new Api(cluster.mailboxUrl);

async function download(visitor, name) {
  const [file] = await Promise.all([visitor.page.waitForEvent('download'), visitor.link(name).click()]);
  return { name: file.suggestedFilename(), bytes: await readFile(await file.path()) };
}

test('a buyer gets an invoice for her company and a credit note, and the accountant exports both', async (t) => {
  const ana = await arrive(t, { device: 'narrow' });
  await ana.hold(ownDay());
  await ana.beginPayment('invoice@example.org');
  await ana.payByCard();
  await ana.untilTickets();
  const plain = await download(ana, /Invoice TIDES-000001 · €28\.00/);
  assert.deepEqual([plain.name, plain.bytes.subarray(0, 5).toString()], ['TIDES-000001.pdf', '%PDF-']);
  await checkAccessibility(ana.page);
  await screenshot(ana.page, 'shop tickets with invoice');

  const mail = await until(async () => (await mailbox.get('/api/mails?to=invoice@example.org')).mails[0], 'a mail');
  const { text } = await mailbox.get(`/api/mails/${mail.id}`);
  await ana.go(text.match(/\/order\/en\/\w+\/invoices/)[0]);
  await ana.page.getByLabel('Company or name').fill('<b>Acme</b> & Söhne');
  await ana.page.getByLabel('Street and number').fill('Rua do Ouro 12');
  await ana.page.getByLabel('Postcode').fill('1100-060');
  await ana.page.getByLabel('City').fill('Lisboa');
  await ana.follow(ana.button('Save address'));
  await ana.see('The address is saved');
  assert.equal(await ana.page.getByLabel('Company or name').inputValue(), '<b>Acme</b> & Söhne');
  await checkAccessibility(ana.page);
  await screenshot(ana.page, 'shop invoices');
  const addressed = await download(ana, /Invoice TIDES-000001/);
  assert.ok(!addressed.bytes.equals(plain.bytes));

  await ana.follow(ana.link('Back to your booking'));
  await ana.follow(ana.link('Cancel'));
  await ana.follow(ana.button(/Cancel and/));
  assert.equal((await download(ana, /Credit note TIDES-C000001/)).name, 'TIDES-C000001.pdf');

  const cwd = await mkdtemp(join(tmpdir(), 'rotunda-invoices-'));
  t.after(() => rm(cwd, { recursive: true }));
  const env = { ...process.env, ROTUNDA_ROUTER: cluster.routerUrl, ROTUNDA_TOKEN: cluster.token };
  const rotunda = async (...words) => (await promisify(execFile)(findProgram(), words, { cwd, env })).stdout;
  const days = ['tides', '--from', dayFromNow(-1, 'Europe/Lisbon'), '--to', dayFromNow(1, 'Europe/Lisbon')];
  assert.match(
    await rotunda('invoices', 'list', ...days),
    /TIDES-000001 .* 28\.00 EUR[^]*TIDES-C000001 .* -28\.00 EUR/,
  );
  await rotunda('invoices', 'get', 'tides', 'TIDES-000001');
  assert.ok((await readFile(join(cwd, 'TIDES-000001.pdf'))).equals(addressed.bytes));
  const { file } = JSON.parse(await rotunda('journal', ...days, '--output', 'json'));
  assert.match(await readFile(join(cwd, file), 'utf8'), /,TIDES-C000001,.*,sales,clearing,26\.42,EUR,6,/);
  // A refused export says what is missing, and leaves no file.
  await assert.rejects(rotunda('journal', ...days.slice(0, 3), '--format', 'datev'), /datev_client/);
  assert.deepEqual((await readdir(cwd)).sort(), ['TIDES-000001.pdf', file]);
});
