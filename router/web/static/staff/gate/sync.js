/**
 * Sends unsent scans, and fetches occupancy, time and gate bundle. Every request is idempotent, so a crash, a lost
 * response or a second tab only repeats it.
 * @import { Admission, Occupancy, Scan } from './types.js'
 */
import { ApiError, hasStatus, request } from '../api.js';
import { fetchSession } from '../session.js';
import { DAY_MS, fetchBundle } from './bundle.js';
import { adjustClock, now } from './clock.js';
import { changes, isFull, state, update, venue } from './state.js';
import * as store from './store.js';
import { mayBePass } from './ticket-code.js';
import { hasPassed } from './verdict.js';

const INTERVAL_MS = 30_000;
/** The interval after a failed check, and while the building is full. */
const SHORT_INTERVAL_MS = 5_000;
const BUNDLE_INTERVAL_MS = 300_000;
const BATCH_SIZE = 100;
/** Statuses of an outage; 0 stands for no response. */
const TRANSIENT = [0, 429, 502, 503, 504];
/** An online check that began longer ago belongs to a page that was closed. */
const ABANDONED_MS = 20_000;

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
/** @type {Promise<void> | undefined} */
let running;
let isRequested = false;
let bundleDueAt = 0;

/** The fields that identify a scan in a request. */
export const scanBody = (/** @type {Scan} */ scan) => ({
  ticket: scan.text,
  gate: scan.gate,
  device: scan.device,
  device_seq: scan.seq,
  direction: scan.direction,
  door: scan.door,
  // A cluster before version 8 refuses `products`, and the scan could never be sent. The gate has checked them, and
  // beyond that they matter only for doors and passes, which such a cluster lacks.
  products: scan.door || scan.isPass ? scan.products : undefined,
  let_in: scan.letIn || undefined,
});

export async function refreshUnsent() {
  update({ unsent: await store.countUnsent(venue).catch(() => state.unsent) });
}

/** @param {unknown} error Of a request. */
export function goOffline(error) {
  update({ online: false, sessionEnded: state.sessionEnded || hasStatus(error, 401, 403) });
  schedule(SHORT_INTERVAL_MS);
}

/** @param {number} delayMs */
function schedule(delayMs) {
  clearTimeout(timer);
  timer = setTimeout(sync, delayMs);
}

/** Never fails. Calls during a run are coalesced into one further run. */
export function sync() {
  isRequested = true;
  running ??= (async () => {
    while (isRequested) {
      isRequested = false;
      await exchange().catch(goOffline);
      await refreshUnsent();
    }
    running = undefined;
    schedule(isFull() || (state.online && state.unsent > 0) ? SHORT_INTERVAL_MS : INTERVAL_MS);
  })();
  return running;
}

async function exchange() {
  const { day } = await fetchOccupancy();
  if (!state.online) bundleDueAt = 0;
  // The bundle does not wait for the scans: neither failure should prevent the other request.
  for (const part of await Promise.allSettled([sendScans('tickets'), refreshBundle(day)])) {
    if (part.status === 'fulfilled') continue;
    if (hasStatus(part.reason, 401, 403, ...TRANSIENT)) throw part.reason;
    // Online checks still work, for example at a venue that has no key for a bundle.
    console.error(part.reason);
  }
  update({ online: true, sessionEnded: false });
  // A pass also needs the shard of its issuer, whose outage must not keep the gate offline for tickets.
  await sendScans('passes').catch((error) => {
    if (hasStatus(error, 401, 403)) throw error;
    if (!hasStatus(error, ...TRANSIENT)) console.error(error);
  });
}

async function fetchOccupancy() {
  /** @type {Occupancy} */
  const occupancy = await request('GET', `/v1/venues/${venue}/occupancy`, { onHeaders: adjustClock });
  update({ occupancy });
  return occupancy;
}

/** @param {string} day */
async function refreshBundle(day) {
  if (now() < bundleDueAt) return;
  const [bundle, session] = await Promise.all([fetchBundle(venue, day, state.bundle), fetchSession()]);
  await store.saveBundle(venue, bundle);
  await store.deleteSent(venue, now() - 3 * DAY_MS);
  bundleDueAt = now() + BUNDLE_INTERVAL_MS;
  update({ bundle, session });
  changes.dispatchEvent(new Event('bundle'));
}

/**
 * Leaves out scans that are being checked online: an upload that overtook the check would bypass the building's limit.
 * @param {'upload' | 'annul'} todo
 * @param {'tickets' | 'passes'} kind
 */
async function dueScans(todo, kind) {
  return (await store.findScans('todo', [venue, todo]))
    .filter(({ ticket }) => mayBePass(ticket) === (kind === 'passes'))
    .filter(({ checkingSince = -Infinity }) => Math.abs(Date.now() - checkingSince) > ABANDONED_MS)
    .slice(0, BATCH_SIZE);
}

/** @param {'tickets' | 'passes'} kind */
async function sendScans(kind) {
  let hasSent = false;
  for (;;) {
    const annulments = await dueScans('annul', kind);
    for (const scan of annulments) await annul(scan);
    const uploads = await dueScans('upload', kind);
    if (uploads.length > 0) await upload(uploads);
    else if (annulments.length === 0) break;
    hasSent = true;
    await refreshUnsent();
  }
  if (hasSent) await fetchOccupancy();
}

/** @param {Scan[]} candidates */
async function upload(candidates) {
  const marked = await store.changeScans(candidates, (scan) => {
    if (scan.todo === 'upload') scan.requested = true;
  });
  const scans = marked.filter(({ todo }) => todo === 'upload');
  const sent = scans.map((scan) => ({ ...scanBody(scan), scanned_at: new Date(scan.at).toISOString() }));
  try {
    /** @type {{ scans: Admission[] }} */
    const merged = await request('POST', '/v1/admissions/batch', { body: { venue, scans: sent } });
    await store.changeScans(scans, (scan, index) => reconcile(scan, merged.scans[index]));
  } catch (error) {
    const problem = error instanceof ApiError ? error.problem : undefined;
    const pointers = problem?.code === 'device_seq_reused' ? problem.errors?.map(({ pointer }) => pointer) : [];
    const clashing = scans.filter((_, index) => pointers?.includes(`/scans/${index}/device_seq`));
    if (clashing.length === 0) throw error;
    // The store was restored from a backup, or copied to another phone.
    const device = store.newDeviceId();
    await store.saveDeviceId(device);
    await store.changeScans(clashing, (scan) => void (scan.device = device));
  }
}

/**
 * Makes the server's record agree with what happened at the gate.
 * @param {Scan} scan
 * @param {Admission | undefined} admission
 */
function reconcile(scan, admission) {
  // Another tab may have been faster.
  if (scan.todo !== 'upload' || admission?.device !== scan.device) return;
  const isAccepted = admission.result === 'accepted';
  if (!hasPassed(scan)) {
    scan.todo = isAccepted || scan.undone ? 'annul' : undefined;
  } else if (!isAccepted && admission.reason === 'building_full') {
    // The response "full" was lost, and the gate admitted the visitor. That verdict is final, so the scan is uploaded
    // under another identity.
    scan.device = store.newDeviceId();
  } else {
    scan.todo = undefined;
    scan.conflict = !isAccepted && scan.direction === 'entry';
  }
}

/** @param {Scan} scan */
async function annul(scan) {
  let isForbidden = false;
  try {
    await request('POST', '/v1/admissions/annul', { body: { venue, device: scan.device, device_seq: scan.seq } });
  } catch (error) {
    isForbidden = hasStatus(error, 403);
    if (!isForbidden && !(error instanceof ApiError && error.problem?.code === 'unknown_scan')) throw error;
  }
  await store.changeScans([scan], (stored) => {
    stored.todo = undefined;
    if (isForbidden) stored.undone = false;
  });
}
