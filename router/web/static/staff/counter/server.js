/**
 * The counter's requests. A write is stored with its idempotency key before it is sent, and is sent again until the
 * server has decided, also after a reload. There is one write at a time, so a second tap does nothing.
 * @import { Modules, Pending, TextKey } from './types.js'
 * @import { Problem, RequestOptions } from '../types.js'
 */
import { ApiError, hasStatus, request } from '../api.js';
import { save, saved, state, update } from './state.js';
import { filled, itemName, text } from './words.js';

const READ_MS = 8_000;
const SLOW_MS = 1_500;
const MAX_PAUSE_MS = 4_000;

/** The commit token of the last write. Reads send it, so that they show that write. */
let commit = '';
let clockOffset = 0;

/** @returns {Record<string, string>} */
const commitHeader = () => (commit ? { 'Rotunda-Commit': commit } : {});

/** The server's time, to a second. */
export const now = () => Date.now() + clockOffset;

/**
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {RequestOptions} [options]
 * @returns {Promise<T>}
 */
async function call(method, path, options) {
  const onHeaders = (/** @type {Headers} */ headers) => {
    clockOffset = Date.parse(headers.get('Date') ?? '') - Date.now() || 0;
    if (method !== 'GET') commit = headers.get('Rotunda-Commit') ?? commit;
    options?.onHeaders?.(headers);
  };
  try {
    return await request(method, path, { ...options, onHeaders, headers: commitHeader() });
  } catch (error) {
    if (hasStatus(error, 401)) update({ isSignedOut: true });
    throw error;
  }
}

/**
 * @template T
 * @param {string} path
 * @returns {Promise<T>}
 */
export const get = (path) => call('GET', path, { timeoutMs: READ_MS });

/**
 * A read whose question is secret, and so is not in the address.
 * @type {<T>(path: string, body: object) => Promise<T>}
 */
export const lookUp = (path, body) => call('POST', path, { body, timeoutMs: READ_MS });

/**
 * A write that moves no money and can be repeated, so it is not stored.
 * @type {(path: string, body: object) => Promise<unknown>}
 */
export const put = (path, body) => call('PUT', path, { body });

/**
 * A response that is not JSON. Throws on any failure.
 * @param {string} path
 */
export async function getText(path) {
  const headers = { 'Rotunda-Staff': '1', ...commitHeader() };
  const response = await fetch(path, { headers, signal: AbortSignal.timeout(READ_MS) });
  if (!response.ok) throw new ApiError(response.status);
  return response.text();
}

/** @type {Record<string, number | undefined>} */
const failedImports = {};

/**
 * Loads a module that most sales do not need. Browsers remember a failed import, so a retry has another address.
 * @param {string} path
 */
export const load = (path) =>
  import(failedImports[path] ? `${path}?retry=${failedImports[path]}` : path).catch(() => {
    failedImports[path] = (failedImports[path] ?? 0) + 1;
    throw new ApiError(0);
  });

/** The counter's modules that were loaded at their first use. They import each other only through `using`. */
export const modules = /** @type {Modules} */ ({});

/** @type {<Name extends keyof Modules>(name: Name) => Promise<Modules[Name]>} */
export const loadModule = async (name) => (modules[name] = await load(`./${name}.js`));

/** @type {<Name extends keyof Modules>(name: Name, action: (module: Modules[Name]) => unknown) => Promise<unknown>} */
export const using = (name, action) => loadModule(name).then(action).catch(showFailure);

/**
 * Releases a hold. If that fails, the hold expires.
 * @param {string} path
 */
export const release = (path) => call('POST', `${path}/release`, { key: crypto.randomUUID() }).catch(() => {});

/**
 * The problem, if the server has refused the request for good.
 * @param {unknown} error
 */
export const refusalOf = (error) =>
  error instanceof ApiError && error.status < 500 && !hasStatus(error, 0, 401, 408, 429) ? error.problem : undefined;

/**
 * A handler must end with `finish` or `send`, which replace the pending write together with its consequences. If it
 * throws, the write is sent again.
 * @type {Record<string, import('./types.js').Handler>}
 */
export const handlers = {};

/** @param {Partial<typeof saved>} [changed] */
export const finish = (changed) => save({ ...changed, pending: undefined });

/** @param {Problem} problem */
export function finishRefused(problem) {
  state.problem = explain(problem);
  finish();
}

/**
 * Starts a write, unless one is under way.
 * @param {string} kind
 * @param {string} path
 * @param {object} [body]
 * @param {Partial<typeof saved>} [changed] Is stored together with the write.
 */
export function begin(kind, path, body, changed) {
  if (saved.pending) return;
  const before = { ...saved, pending: undefined };
  state.problem = undefined;
  if (send(kind, path, body, changed)) return void resume();
  state.problem = text('notStored');
  save(before);
}

/**
 * Makes this the pending write. Handlers continue with it.
 * @type {(...write: Parameters<typeof begin>) => boolean}
 */
export const send = (kind, path, body, changed) =>
  save({ ...changed, pending: { kind, path, body, key: crypto.randomUUID(), session: state.session?.expires_at } });

/**
 * After a new sign-in the write's key is unknown, although its first attempt may have succeeded.
 * @param {Pending} pending
 */
export const isFromEarlierSession = ({ session }) => session !== state.session?.expires_at;

let isSending = false;

/** Sends the pending write, and those that follow from it. */
export async function resume() {
  if (isSending) return;
  isSending = true;
  const slow = setTimeout(() => update({ isWaiting: true }), SLOW_MS);
  for (let pause = 250; saved.pending && !state.isSignedOut;) {
    try {
      await attempt(saved.pending);
    } catch (error) {
      if (!(error instanceof ApiError)) console.error(error);
      update({ isWaiting: true });
      await new Promise((resolve) => setTimeout(resolve, pause));
      pause = Math.min(2 * pause, MAX_PAUSE_MS);
    }
  }
  clearTimeout(slow);
  isSending = false;
  update({ isWaiting: false });
}

/** @param {Pending} pending */
async function attempt(pending) {
  const { kind, path, body, key } = pending;
  const { method = 'POST', recover } = handlers[kind];
  let isUnfinished = false;
  const onHeaders = (/** @type {Headers} */ headers) => (isUnfinished = headers.has('Retry-After'));
  let result = isFromEarlierSession(pending) ? await recover?.() : undefined;
  try {
    result ??= await call(method, path, { body, key, onHeaders });
  } catch (error) {
    const refusal = refusalOf(error);
    if (!refusal) throw error;
    if (saved.pending === pending) await handlers[kind].refused(refusal, pending);
    return;
  }
  // An order answers with 202 while one of its museums has not finished.
  if (isUnfinished) throw new ApiError(202);
  // The cashier may have given up a hold.
  if (saved.pending === pending) await handlers[kind].done(/** @type {never} */ (result));
}

/** @type {Record<string, TextKey | undefined>} */
const REFUSALS = {
  sold_out: 'soldOut',
  slot_in_past: 'slotClosed',
  slot_closed: 'slotClosed',
  unknown_slot: 'slotClosed',
  not_on_sale: 'slotClosed',
  wrong_channel: 'wrongChannel',
  invalid_amount: 'wrongAmount',
  contacts_unavailable: 'noAnswersHere',
  not_accompanied: 'notAccompanied',
  price_changed: 'priceChanged',
  hold_expired: 'holdExpired',
  invalid_claim: 'invalidClaim',
  claim_required: 'invalidClaim',
  drawer_closed: 'openDrawerFirst',
  unknown_drawer: 'openDrawerFirst',
  drawer_open: 'drawerIsOpen',
  already_admitted: 'alreadyAdmitted',
  already_cancelled: 'alreadyRefunded',
  unknown_line: 'alreadyRefunded',
  unknown_voucher: 'unknownCode',
  voucher_not_valid: 'codeNotValid',
  voucher_used_up: 'codeUsedUp',
  voucher_not_applicable: 'codeNotForThis',
  nothing_owed: 'nothingOwed',
  nodes_behind: 'needsUpgrade',
  forbidden: 'forbidden',
};

/**
 * A refusal in the cashier's language. A rare one has the server's English text.
 * @param {Problem} problem
 */
export function explain({ code, detail, errors }) {
  const { left, pointer = '' } = errors?.[0] ?? {};
  const line = saved.cart.lines.filter(({ good }) => good)[Number(/^\/goods\/(\d+)/.exec(pointer)?.[1])];
  if (line && code === 'sold_out') return filled('stockLeft', { name: itemName(line), n: left ?? 0 });
  if (line && code === 'not_on_sale') return filled('goodNotOnSale', { name: itemName(line) });
  if (code === 'sold_out' && left) return filled('onlyLeft', { n: left });
  const key = code === 'quantity_out_of_range' && /drawer/.test(detail) ? 'drawerShort' : REFUSALS[code];
  return key ? text(key) : filled('refused', { detail: [detail, errors?.[0]?.detail].filter(Boolean).join(' · ') });
}

/**
 * Shows why a read failed.
 * @param {unknown} error
 */
export function showFailure(error) {
  if (!(error instanceof ApiError)) throw error;
  const refusal = error.problem?.code === 'contacts_unavailable' ? error.problem : refusalOf(error);
  update({ problem: refusal ? explain(refusal) : text('noConnection') });
}
