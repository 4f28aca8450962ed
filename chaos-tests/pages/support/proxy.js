/**
 * A reverse proxy between browser and router that counts requests and bytes, and injects faults. Unlike Playwright's
 * routes, it sees the requests of service workers and leaves the browser's cache on. It speaks plain HTTP/1.1 and keeps
 * the `Host` header, so that redirects and origins refer to the proxy.
 */

import { once } from 'node:events';
import { Agent, createServer, request as sendRequest } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import { afterStory } from './cleanup.js';
import { ownOrigins } from './problems.js';

/**
 * Chromium silently repeats a request, even a POST, if a reused connection closes without a response. An invalid
 * response is a network error that it does not repeat, so the page sees each injected fault.
 */
const INVALID_RESPONSE = 'HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n';

/**
 * Serves `handler(request, response)` on a free loopback port until the story `t` ends. Returns the address. Browsers
 * ignore ports when they compare sites, so only the `host` `localhost` makes the server a third party to the cluster.
 */
export async function serve(t, handler, { host = '127.0.0.1' } = {}) {
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://${host}:${server.address().port}`;
  ownOrigins.add(url);
  // Closed after the story's pages, which would otherwise log errors for their open requests.
  afterStory(
    t,
    () => {
      server.close();
      server.closeAllConnections();
    },
    { last: true },
  );
  return url;
}

/** Starts a proxy in front of the address `target`, until the story `t` ends. */
export async function startProxy(t, target) {
  const proxy = new CountingProxy(target);
  proxy.url = await serve(t, (request, response) => proxy.handle(request, response).catch(() => fail(response)));
  return proxy;
}

class CountingProxy {
  /** `{ method, path, headers, body, status, responseHeaders, bytes, fault }` of each request since `reset`. */
  requests = [];
  #target;
  #rules = [];
  #agent = new Agent({ keepAlive: false });
  #responses = new Set();

  constructor(target) {
    this.#target = new URL(target);
  }

  /** Bytes sent to the browser since the last `reset`: headers, and bodies as the router has compressed them. */
  get bytes() {
    return this.requests.reduce((sum, request) => sum + request.bytes, 0);
  }

  /** The recorded requests that match. */
  matching(match) {
    return this.requests.filter((request) => matches(match, request));
  }

  /** Sets the counts to zero. Rules stay. */
  reset() {
    this.requests = [];
  }

  /** Fails matching requests with a network error, without forwarding them. */
  drop(match, { times } = {}) {
    return this.#addRule('drop', match, times, (response) => fail(response));
  }

  /** Forwards matching requests, discards the router's response, and fails them with a network error. */
  loseResponse(match, { times } = {}) {
    return this.#addRule('loseResponse', match, times, async (response, record) => {
      await finished((await this.#forward(record)).resume());
      fail(response);
    });
  }

  /** Forwards matching requests after `wait`, which is milliseconds or a promise; also if the browser has given up. */
  delay(match, wait, { times } = {}) {
    return this.#addRule('delay', match, times, async (response, record) => {
      await (typeof wait === 'number' ? sleep(wait, undefined, { ref: false }) : wait);
      await this.#relay(response, record);
    });
  }

  /** Answers matching requests without forwarding them. A `body` that is an object is sent as JSON. */
  answer(match, status, { times, headers = {}, body = '' } = {}) {
    return this.#addRule('answer', match, times, (response, record) => {
      const isText = typeof body === 'string';
      const jsonType = status >= 400 ? 'application/problem+json' : 'application/json';
      response.setHeader('content-type', isText ? 'text/plain' : jsonType).setHeader('cache-control', 'no-store');
      record.status = status;
      response.writeHead(status, headers).end(isText ? body : JSON.stringify(body));
    });
  }

  /** Forwards matching requests, and removes the header `name` from their responses. */
  hideHeader(match, name, { times } = {}) {
    return this.#addRule('hideHeader', match, times, (response, record) => this.#relay(response, record, name));
  }

  /** Fails all requests that are under way, such as event streams. */
  dropConnections() {
    for (const response of this.#responses) fail(response);
  }

  /** Removes all rules. */
  heal() {
    this.#rules = [];
  }

  /** Handles one request of the browser. The oldest rule that matches decides. */
  async handle(request, response) {
    const { socket, method, url: path, headers } = request;
    const start = socket.bytesWritten;
    let end;
    this.#responses.add(response);
    response.once('close', () => {
      end = socket.bytesWritten;
      this.#responses.delete(response);
    });
    const record = {
      method,
      path,
      headers,
      body: await buffer(request),
      status: undefined,
      responseHeaders: undefined,
      fault: undefined,
      // A connection carries one response at a time, so the difference belongs to this one.
      get bytes() {
        return (end ?? socket.bytesWritten) - start;
      },
    };
    this.requests.push(record);
    const rule = this.#rules.find(({ hits, times, match }) => hits < times && matches(match, record));
    if (!rule) return this.#relay(response, record);
    rule.hits += 1;
    record.fault = rule.fault;
    return rule.apply(response, record);
  }

  #addRule(fault, match, times = Infinity, apply) {
    const remove = () => void (this.#rules = this.#rules.filter((other) => other !== rule));
    const rule = { fault, match, times, apply, hits: 0, remove };
    this.#rules.push(rule);
    return rule;
  }

  #forward(record) {
    const { method, path, headers, body } = record;
    return new Promise((resolve, reject) => {
      const options = { method, path, headers: withoutHopHeaders(headers), agent: this.#agent };
      const request = sendRequest(this.#target, options, (upstream) => {
        record.status = upstream.statusCode;
        record.responseHeaders = upstream.headers;
        resolve(upstream);
      });
      request.on('error', reject).end(body);
    });
  }

  async #relay(response, record, hiddenHeader) {
    const upstream = await this.#forward(record);
    if (!this.#responses.has(response)) return void upstream.destroy();
    response.once('close', () => upstream.destroy());
    const headers = withoutHopHeaders(upstream.headers);
    if (hiddenHeader) delete headers[hiddenHeader];
    // An event stream may send its headers long before its first event.
    response.writeHead(upstream.statusCode, headers).flushHeaders();
    upstream.pipe(response);
    await finished(upstream);
  }
}

/** `match` is a function of the request, or a text or regular expression to find in `METHOD /path?query`. */
function matches(match, request) {
  if (typeof match === 'function') return match(request);
  const line = `${request.method} ${request.path}`;
  return typeof match === 'string' ? line.includes(match) : line.search(match) >= 0;
}

function withoutHopHeaders(headers) {
  const hopHeaders = ['connection', 'keep-alive', 'transfer-encoding'];
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopHeaders.includes(name)));
}

/** Ends a request so that the browser reports a network error. */
function fail(response) {
  if (response.headersSent || !response.socket?.writable) response.destroy();
  else response.socket.end(INVALID_RESPONSE);
}
