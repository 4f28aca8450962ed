/**
 * A scan from code to result: judge it offline, store it, ask the server, show the outcome. Also "Let in anyway" and
 * "Undo".
 * @import { Admission, Result, Scan } from './types.js'
 */
import { ApiError, request } from '../api.js';
import { now } from './clock.js';
import { signal } from './sounds.js';
import { direction, state, update, venue } from './state.js';
import { addScan, changeScans } from './store.js';
import { goOffline, refreshUnsent, scanBody, sync } from './sync.js';
import { mayBePass, readCode } from './ticket-code.js';
import { hasPassed, judgeOffline, outcomeOnline, shouldUpload } from './verdict.js';

const CHECK_TIMEOUT_MS = 1_500;
const ACCEPTED_SHOWN_MS = 2_000;
/** Time to compare a name with a document, or to read answers. */
const VISITOR_SHOWN_MS = 10_000;
/** A repeated code is ignored for this long, or a camera would turn "Let in" into "Used". */
const REPEAT_MS = 5_000;
/** Actions run one at a time. Further ones are dropped without a result, so the staff scan again. */
const MAX_WAITING = 8;

/** @type {Map<string, number>} */
const lastRead = new Map();
let queue = Promise.resolve();
let waiting = 0;

/** @param {Result} result */
export function show(result) {
  update({ result, checking: false });
  signal(result.outcome.verdict);
  if (result.scan && hasPassed(result.scan)) {
    const shownMs = result.outcome.visitor ? VISITOR_SHOWN_MS : ACCEPTED_SHOWN_MS;
    setTimeout(() => state.result === result && update({ result: undefined }), shownMs);
  }
}

/** @param {() => Promise<Result>} action */
function enqueue(action) {
  waiting += 1;
  queue = queue.then(async () => {
    // The previous "Let in" must not stand for this ticket.
    update({ screen: 'scan', result: undefined, checking: true });
    try {
      const result = await action();
      await refreshUnsent();
      state.last = result.scan;
      show(result);
      if (state.online) void sync();
    } catch (error) {
      console.error(error);
      show({ outcome: { verdict: 'notSaved' } });
    }
    waiting -= 1;
  });
}

/**
 * @param {string} text
 * @param {boolean} [isInView] The camera reports a code as long as it sees it; a hand scanner once for each try.
 */
export function onCode(text, isInView = true) {
  if (waiting >= MAX_WAITING) return;
  const at = performance.now();
  for (const [code, readAt] of lastRead) if (at - readAt > REPEAT_MS) lastRead.delete(code);
  const isNew = !lastRead.has(text);
  if (isNew || isInView) lastRead.set(text, at);
  if (isNew) submit(text);
}

/**
 * @param {string} text
 * @param {boolean} [letIn] Admit the visitor although early, late, or the building is full.
 */
export const submit = (text, letIn = false) => enqueue(() => scanTicket(text, letIn));

/** The session's name, cut to the API's limit of 64 bytes. */
function gateName() {
  const characters = [...(state.session?.name || 'gate')];
  while (new TextEncoder().encode(characters.join('')).length > 64) characters.pop();
  return characters.join('');
}

/**
 * @param {string} scanned
 * @param {boolean} letIn
 */
async function scanTicket(scanned, letIn) {
  const reading = await readCode(scanned, state.bundle);
  const { text, ticket } = reading;
  const checkpoint = direction() === 'entry' ? state.checkpoint : {};
  const isPass = reading.claims?.edition !== undefined;
  const base = {
    venue,
    text,
    ticket,
    isPass,
    ...checkpoint,
    letIn,
    gate: gateName(),
    direction: direction(),
    at: now(),
  };
  let scan = await addScan(venue, ticket, (earlier) => {
    const outcome = judgeOffline(reading, base, earlier, state.bundle);
    if (outcome.unit?.named) outcome.visitor = { unavailable: true };
    const todo = shouldUpload(reading, outcome) ? 'upload' : undefined;
    // The server would admit the ticket again as long as it lacks this phone's earlier scans of it.
    if (!state.online || !text || earlier.some((other) => other.todo)) return { ...base, outcome, todo };
    // If the response is lost, the server may have accepted a ticket that the gate then refuses.
    return { ...base, outcome, todo: todo ?? 'annul', requested: true, checkingSince: Date.now() };
  });
  if (scan.requested) scan = await checkOnline(scan);
  return { scan, outcome: scan.outcome };
}

/**
 * Without a response the offline outcome stands, and the scan is sent later under the same number.
 * @param {Scan} scan
 */
async function checkOnline(scan) {
  /** @type {Partial<Scan>} */
  const checked = { checkingSince: undefined };
  let visitor;
  try {
    const body = { venue, ...scanBody(scan), products: scan.products };
    /** @type {Admission} */
    const admission = await request('POST', '/v1/admissions', { body, timeoutMs: CHECK_TIMEOUT_MS });
    Object.assign(checked, { outcome: outcomeOnline(admission, scan, state.bundle), todo: undefined });
    visitor = admission.visitor;
    const step = { accepted: 1, left: -1 }[/** @type {string} */ (checked.outcome?.verdict)] ?? 0;
    // At a door, the visitor may be inside already.
    if (state.occupancy && !scan.door) state.occupancy.inside += step * (admission.pass?.pax ?? 1);
  } catch (error) {
    const code = error instanceof ApiError && error.problem?.code;
    if (code === 'too_many_scans') {
      Object.assign(checked, { outcome: { verdict: 'used' }, todo: undefined });
    } else if ((scan.products || scan.door) && (code === 'invalid_body' || code === 'nodes_behind')) {
      Object.assign(checked, { outcome: { verdict: 'setup' }, todo: undefined });
    } else if (!mayBePass(scan.ticket)) {
      // For a pass, only its issuer may be down. The sync that follows finds out.
      goOffline(error);
    }
  }
  // The scan is stored already, so its outcome is shown even if this write fails.
  await changeScans([scan], (stored) => void Object.assign(stored, checked)).catch(console.error);
  // Names and answers are added only now, so that the phone never stores them.
  return { ...scan, ...checked, outcome: { visitor, ...(checked.outcome ?? scan.outcome) } };
}

/** @param {Scan} scan Its visitor did not pass, so the ticket becomes valid again. */
export const undo = (scan) =>
  enqueue(async () => {
    await changeScans([scan], (stored) => {
      stored.undone = true;
      stored.todo = stored.requested ? (stored.todo ?? 'annul') : undefined;
    });
    if (state.online) await Promise.race([sync(), new Promise((resolve) => setTimeout(resolve, CHECK_TIMEOUT_MS))]);
    const [stored] = await changeScans([scan], () => {});
    return { outcome: { verdict: stored?.undone ? 'undone' : 'notUndone' } };
  });
