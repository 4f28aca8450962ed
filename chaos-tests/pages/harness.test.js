/** Tests that the harness notices faults of pages and injects its own. Uses small servers instead of a cluster. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { checkAccessibility, screenshot, serve, startBrowser, startProxy, until } from './support/index.js';

const browser = await startBrowser();
after(() => browser.close());

const CSP = "default-src 'none'; script-src 'self'; connect-src 'self'; img-src 'self'";
const LARGE = gzipSync('x'.repeat(100_000));
const WORKER = "addEventListener('install', (e) => e.waitUntil(fetch('/from-worker'))); console.error('in worker');";

/** Serves a page with `content` under a strict CSP. `posts` collects the `Host` header of each POST. */
async function site(t, content = '') {
  const posts = [];
  const url = await serve(t, (request, response) => {
    if (request.method === 'POST') posts.push(request.headers.host);
    if (request.url === '/large') return response.writeHead(200, { 'content-encoding': 'gzip' }).end(LARGE);
    if (request.url === '/sw.js') return response.writeHead(200, { 'content-type': 'text/javascript' }).end(WORKER);
    if (request.url === '/stream') return response.writeHead(200, { 'content-type': 'text/event-stream' }).write('\n');
    response.writeHead(200, { 'content-type': 'text/html', 'content-security-policy': CSP });
    response.end(`<!doctype html><html lang="en"><title>Test</title><main><h1>Test</h1>${content}</main></html>`);
  });
  return { url, posts };
}

/** Opens the site through a proxy. `post` returns the status of a POST, or `failed`. */
async function proxiedSite(t) {
  const { url, posts } = await site(t);
  const { page, problems } = await browser.open(t);
  const proxy = await startProxy(t, url);
  await page.goto(proxy.url);
  const post = () =>
    page.evaluate(() =>
      fetch('/hold', { method: 'POST', body: 'two' }).then(
        (response) => response.status,
        () => 'failed',
      ),
    );
  return { page, problems, proxy, posts, post };
}

test('an accessible page passes without a violation of its CSP', async (t) => {
  const { page } = await browser.open(t, { device: 'narrow', dark: true, timeZone: 'Asia/Tokyo' });
  await page.goto((await site(t, '<label>Name <input autofocus></label>')).url);
  await checkAccessibility(page);
  await screenshot(page, 'harness');
  const seen = await page.evaluate(() => [
    innerWidth,
    matchMedia('(prefers-color-scheme: dark)').matches,
    new Date().getTimezoneOffset(),
  ]);
  assert.deepEqual(seen, [320, true, -540]);
});

test('a field without a label is reported', async (t) => {
  const { page } = await browser.open(t);
  await page.goto((await site(t, '<input id="name">')).url);
  await assert.rejects(checkAccessibility(page), /label: .*\n *#name/);
  await checkAccessibility(page, { skip: ['label'] });
});

test('errors, exceptions, CSP violations and foreign requests are collected', async (t) => {
  const { page, problems } = await browser.open(t);
  const { url } = await site(t, '<script>document.title = "ran"</script>');
  await page.goto(url);
  await page.evaluate(() => {
    console.error('logged');
    setTimeout(() => JSON.parse('{'));
  });
  await until(() => problems.list().some((problem) => problem.startsWith('exception: SyntaxError')));
  // The same server under another name is another origin.
  await page.goto(url.replace('127.0.0.1', 'localhost'));
  for (const expected of [/^CSP violation/, /^console error: logged/, /^exception/, /^foreign request/]) {
    assert.throws(() => problems.assertNone(), /had problems/);
    await until(() => problems.list().some((problem) => expected.test(problem)), String(expected));
    problems.allow(expected);
  }
});

test('a problem fails the story at its end, and its page is closed', async (t) => {
  const hooks = [];
  const { page } = await browser.open({ after: (hook) => hooks.push(hook) }, { script: false });
  await page.goto((await site(t, '<p style="color: red">Inline style</p>')).url);
  await assert.rejects(checkAccessibility(page), /needs JavaScript/);
  await assert.rejects(hooks[0](), /CSP violation/);
  assert.ok(page.isClosed());
});

test('the proxy counts compressed bytes and the requests of service workers', async (t) => {
  const { page, problems, proxy } = await proxiedSite(t);
  proxy.reset();
  assert.equal(await page.evaluate(async () => (await (await fetch('/large')).text()).length), 100_000);
  const [{ bytes }] = proxy.matching('GET /large');
  assert.ok(bytes > LARGE.length && bytes < LARGE.length + 300, `${bytes} bytes`);
  await page.evaluate(() => navigator.serviceWorker.register('/sw.js').then(() => {}));
  await until(() => proxy.matching('/from-worker').length === 1);
  await until(() => problems.list().some((problem) => problem.includes('in worker')));
  problems.allow(/in worker/);
});

test('each fault of the proxy reaches the page once, and the server only if it is forwarded', async (t) => {
  const { problems, proxy, posts, post } = await proxiedSite(t);
  problems.allowNetworkErrors();
  problems.allowStatus(503);
  proxy.drop('POST /hold', { times: 1 });
  proxy.answer(/^POST/, 503, { times: 1, body: { code: 'unavailable' } });
  proxy.loseResponse((request) => String(request.body) === 'two', { times: 1 });
  assert.deepEqual([await post(), posts.length], ['failed', 0]);
  assert.deepEqual([await post(), posts.length], [503, 0]);
  assert.deepEqual([await post(), posts.length], ['failed', 1]);
  assert.deepEqual([await post(), posts.length], [200, 2]);
  assert.equal(posts[0], new URL(proxy.url).host);
});

test('a delayed request waits for the story', async (t) => {
  const { proxy, posts, post } = await proxiedSite(t);
  let release;
  const rule = proxy.delay('POST', new Promise((resolve) => (release = resolve)));
  const status = post();
  await until(() => rule.hits === 1);
  assert.equal(posts.length, 0);
  release();
  assert.equal(await status, 200);
});

test('dropping connections ends a stream', async (t) => {
  const { page, problems, proxy } = await proxiedSite(t);
  problems.allowNetworkErrors();
  const reading = page.evaluate(async () => (await fetch('/stream')).text());
  await until(() => proxy.matching('/stream')[0]?.bytes > 0);
  proxy.dropConnections();
  await assert.rejects(reading, /TypeError/);
});

test('until gives up on a condition that hangs, and reports the last error', async () => {
  const hang = () => new Promise(() => {});
  await assert.rejects(until(hang, 'an answer', { timeout: 1 }), /an answer/);
  const refuse = () => Promise.reject(new Error('refused'));
  await assert.rejects(until(refuse, 'an answer', { timeout: 1 }), /Last error: refused/);
});
