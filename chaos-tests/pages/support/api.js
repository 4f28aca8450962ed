/** A client of the HTTP API, with which stories prepare data and check results. It bypasses the pages. */

import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import { TIMEOUT_MS, until } from './until.js';

/** Statuses after which the API asks clients to repeat a request with the same key. */
const RETRY_STATUSES = [429, 503, 504];
const RETRY_MS = 100;
/** How long a router keeps its list of bundles. */
const BUNDLE_CACHE_MS = 30_000;
const DAY_MS = 86_400_000;

/** The date `days` days from now in a time zone, such as `2027-01-16`. */
export function dayFromNow(days, timeZone = 'UTC') {
  const today = new Intl.DateTimeFormat('sv-SE', { timeZone }).format(new Date());
  return new Date(Date.parse(today) + days * DAY_MS).toISOString().slice(0, 10);
}

/** A response whose status is not 2xx. `code` is that of the problem document. */
export class ApiError extends Error {
  constructor(method, path, { status, body }) {
    super(`${method} ${path} returned ${status}: ${JSON.stringify(body)}`);
    this.status = status;
    this.code = body?.code;
    this.body = body;
  }
}

/** Calls one router with one token, or anonymously. */
export class Api {
  constructor(url, token) {
    this.url = url;
    this.token = token;
  }

  /** A client with another token; an anonymous one without an argument. */
  as(token) {
    return new Api(this.url, token);
  }

  /** Sends one request, and returns `{ status, headers, body }` for every status. A POST gets a new idempotency key. */
  async send(method, path, body, headers = {}) {
    const sent = new Headers(headers);
    if (this.token) sent.set('authorization', `Bearer ${this.token}`);
    if (body !== undefined) sent.set('content-type', 'application/json');
    if (method === 'POST' && !sent.has('idempotency-key')) sent.set('idempotency-key', randomUUID());
    const response = await fetch(new URL(path, this.url), {
      method,
      headers: sent,
      body: JSON.stringify(body),
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    const text = await response.text();
    const isJson = text !== '' && /json/.test(response.headers.get('content-type') ?? '');
    return { status: response.status, headers: response.headers, body: isJson ? JSON.parse(text) : text };
  }

  /** Returns the body of a 2xx response, or throws an `ApiError`. Retries with the same key during a failover. */
  async call(method, path, body, headers = {}) {
    const sent = new Headers(headers);
    if (method === 'POST' && !sent.has('idempotency-key')) sent.set('idempotency-key', randomUUID());
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const response = await this.send(method, path, body, sent);
      if (response.status >= 200 && response.status < 300) return response.body;
      if (!RETRY_STATUSES.includes(response.status) || performance.now() > deadline) {
        throw new ApiError(method, path, response);
      }
      await sleep(RETRY_MS);
    }
  }

  get(path, headers) {
    return this.call('GET', path, undefined, headers);
  }

  post(path, body = {}, headers) {
    return this.call('POST', path, body, headers);
  }

  put(path, body, headers) {
    return this.call('PUT', path, body, headers);
  }

  delete(path, headers) {
    return this.call('DELETE', path, undefined, headers);
  }

  /** Imports a catalogue, given as an object, and waits until the router knows its venues and bundles. */
  async importCatalogue(catalogue) {
    const result = await this.put('/v1/admin/network', catalogue);
    for (const { id } of catalogue.venues) {
      await until(() => this.get(`/v1/venues/${id}`), `the router serves the venue ${id}`);
    }
    const isListed = async (id) => (await this.get('/v1/bundles')).bundles.some((bundle) => bundle.id === id);
    for (const { id } of catalogue.bundles ?? []) {
      await until(() => isListed(id), `the router serves the bundle ${id}`, { timeout: BUNDLE_CACHE_MS + TIMEOUT_MS });
    }
    return result;
  }

  /** Creates a token with a unique name, and returns its secret once the router accepts it. */
  async createToken(role, venues, name = `${role}-${randomUUID().slice(0, 8)}`) {
    const { secret } = await this.post('/v1/admin/tokens', { name, role, venues });
    const isAccepted = async () => (await this.as(secret).send('GET', '/v1/venues')).status === 200;
    await until(isAccepted, `the router accepts the token ${name}`);
    return secret;
  }

  /** The slots of a product on one day, or from `day` to `lastDay`. */
  async slots(venue, product, day, lastDay = day) {
    const query = new URLSearchParams({ product, from: day, to: lastDay });
    return (await this.get(`/v1/venues/${venue}/availability?${query}`)).slots;
  }

  /** Holds places in a slot (its id), and returns the booking. `units` are quantities, as in `{ adult: 2 }`. */
  hold({ venue, slot, units = { adult: 1 }, channel }) {
    const lines = Object.entries(units).map(([unit, quantity]) => ({ slot, unit, quantity }));
    return this.post('/v1/bookings', { venue, lines, channel });
  }

  /** Holds and confirms. Returns the booking; each of its `tickets` also has `qr`, the text of its code. */
  async book({ payment, ...wanted }) {
    const held = await this.hold(wanted);
    const booking = await this.post(`/v1/bookings/${held.id}/confirm`, { payment });
    for (const ticket of booking.tickets) ticket.qr ??= (await this.get(`/v1/tickets/${ticket.id}`)).qr;
    return booking;
  }
}
