/**
 * The service worker of `/order/`: keeps the pages with tickets, and shows them when the network or the shop fails. The
 * network always comes first, because tickets can be changed and cancelled.
 */

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));

const CACHE = 'rotunda-tickets';

/** After this time without a response, a kept page is shown. Museums have thick walls. */
const PATIENCE_MS = 4_000;

/** Maximum number of kept pages and files. Beyond it, those that were stored first are deleted. */
const MAX_ENTRIES = 60;

/** The header of a page that is to be kept. Its value changes with the order's codes. */
const KEEP = 'Rotunda-Keep';

/** The path of an order, with its id and the name of a form. */
const ORDER_PATH = /^\/order\/[\w-]+\/(\w{20,})(\/change|\/cancel)?$/;

/** Whether the provider has just sent the visitor back, who may have paid for a change. */
let isReturning = false;

/**
 * The start of the keys of an order's pages. It has no language, so that the last copy serves all of them.
 * @param {URL} url
 */
const orderOf = (url) => `${url.origin}/order/kept/${url.pathname.match(ORDER_PATH)?.[1]}?`;

/** @param {URL} url */
const keyOf = (url) => `${orderOf(url)}page=${url.searchParams.get('page') ?? 1}`;

/**
 * Deletes the pages of an order that have other codes than the response has.
 * @param {URL} url
 * @param {Response} response
 */
async function deleteOutdated(url, response) {
  const cache = await caches.open(CACHE);
  for (const key of (await cache.keys()).filter((key) => key.url.startsWith(orderOf(url)))) {
    if ((await cache.match(key))?.headers.get(KEEP) !== response.headers.get(KEEP)) await cache.delete(key);
  }
}

/**
 * Keeps a page of tickets with its stylesheet and script, or deletes it if the order has no tickets any more.
 * @param {URL} url
 * @param {Response} response
 */
async function update(url, response) {
  const isSettled = response.status === 404 || (response.ok && !response.headers.has('Refresh'));
  if (isSettled) await deleteOutdated(url, response);
  if (!response.headers.has(KEEP)) return;
  const cache = await caches.open(CACHE);
  const text = await response.clone().text();
  await cache.put(keyOf(url), response);
  for (const file of new Set(text.match(/(?<==")\/assets\/[\w/.-]+/g))) {
    // Stored again, so that a file is newer than every page that needs it.
    await cache.put(file, (await cache.match(file)) ?? (await fetchFile(file)));
  }
  const keys = await cache.keys();
  await Promise.all(keys.slice(0, -MAX_ENTRIES).map((key) => cache.delete(key)));
}

/** @param {string} file */
async function fetchFile(file) {
  const response = await fetch(file);
  if (!response.ok) throw new Error(`${file}: status ${response.status}`);
  return response;
}

/** @param {FetchEvent} event */
async function page(event) {
  const url = new URL(event.request.url);
  // A note, too, means that the visitor has just changed something.
  const isLikelyOutdated = isReturning || url.searchParams.has('note');
  isReturning = false;
  const fresh = fetch(event.request);
  event.waitUntil(fresh.then((response) => update(url, response.clone())).catch(() => {}));
  const kept = await caches.match(keyOf(url), { ignoreVary: true }).catch(() => undefined);
  if (!kept) return fresh;
  const hasFailed = (/** @type {Response} */ response) => response.status >= 500 || response.status === 429;
  const answered = fresh.then((response) => (hasFailed(response) ? kept : response)).catch(() => kept);
  if (isLikelyOutdated) return answered;
  return Promise.race([answered, new Promise((resolve) => setTimeout(resolve, PATIENCE_MS, kept))]);
}

/**
 * Sends a change or a cancellation. The old codes are deleted before the next page is requested, which may fail.
 * @param {Request} request
 */
async function form(request) {
  const response = await fetch(request);
  if (response.headers.has(KEEP)) await deleteOutdated(new URL(request.url), response).catch(() => {});
  return response;
}

worker.addEventListener('install', () => worker.skipWaiting());
worker.addEventListener('activate', (event) => event.waitUntil(worker.clients.claim()));

worker.addEventListener('message', (event) => {
  event.waitUntil(fetch(event.data).then((response) => update(new URL(event.data), response)));
});

worker.addEventListener('fetch', (event) => {
  const { request } = event;
  const { pathname } = new URL(request.url);
  const [, order, formName] = pathname.match(ORDER_PATH) ?? [];
  if (request.method !== 'GET') {
    if (formName) event.respondWith(form(request));
  } else if (/^\/order\/[\w-]+\/return\//.test(pathname)) {
    isReturning = true;
  } else if (pathname.startsWith('/assets/')) {
    event.respondWith(caches.match(request, { ignoreVary: true }).then((kept) => kept ?? fetch(request)));
  } else if (request.mode === 'navigate' && order && !formName) {
    event.respondWith(page(event));
  }
});
