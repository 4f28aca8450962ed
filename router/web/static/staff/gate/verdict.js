/**
 * Turns a scan into the outcome on the screen: offline by the rules of `admission.rs`, online from the server's result.
 * @import { Admission, Attempt, Bundle, NewScan, Outcome, Reading, Scan, Verdict } from './types.js'
 */
import { admitsProduct, doorsOf, windowAt } from './doors.js';
import { judgePass, unitOfPass } from './passes.js';

/** How long after the end of its window a ticket with re-entry still admits a returning visitor. */
const RETURN_MS = 12 * 3_600_000;

/** Whether a visitor went through the gate with this scan. */
export const hasPassed = (/** @type {NewScan} */ { outcome, undone }) =>
  !undone && (outcome.verdict === 'accepted' || outcome.verdict === 'left');

/**
 * @param {Reading} reading
 * @param {Attempt} attempt
 * @param {Scan[]} earlier This phone's scans of the ticket, oldest first.
 * @param {Bundle | undefined} bundle
 * @returns {Outcome}
 */
export function judgeOffline({ claims, refusal }, attempt, earlier, bundle) {
  if (claims?.edition !== undefined && bundle) return judgePass({ claims, refusal }, attempt, earlier, bundle);
  const { at, direction, letIn } = attempt;
  const unit = bundle?.units?.find(({ tag }) => tag === claims?.unitTag);
  const doors = doorsOf(bundle, unit?.product);
  const doorOf = (/** @type {Attempt} */ scan) => (scan.door ? doors.find(({ id }) => id === scan.door) : doors[0]);
  const door = doorOf(attempt);
  const times = claims && windowAt(claims, door, bundle);
  const known = { unit, ...times };
  // The server had found the ticket valid but for time or capacity, if it offered an override.
  const isVouchedFor = letIn && earlier.some(({ outcome }) => outcome.canOverride);
  if (refusal && !isVouchedFor) return { ...known, verdict: refusal };
  if (bundle?.voided.has(claims?.position ?? '') || earlier.some(({ outcome }) => outcome.verdict === 'cancelled')) {
    return { ...known, verdict: 'cancelled' };
  }
  // The visitor may have entered through another gate.
  if (direction === 'exit') return { ...known, verdict: 'left' };
  if (unit && !admitsProduct(attempt, unit.product, bundle)) return { ...known, verdict: 'otherProduct' };

  let first;
  let isInside = false;
  for (const scan of earlier.filter(({ undone }) => !undone)) {
    if (scan.outcome.verdict === 'left') isInside = false;
    else if (doorOf(scan) !== door) continue;
    else if (hasPassed(scan)) [first, isInside] = [{ at: scan.at, gate: scan.gate }, true];
    else if (scan.outcome.first) [first, isInside] = [scan.outcome.first, true];
  }
  if (first && !(unit?.re_entry && door === doors[0])) return { ...known, verdict: 'used', first };
  if (letIn || !times) return { ...known, verdict: 'accepted' };
  if (!unit && (attempt.products || attempt.door)) return { ...known, verdict: 'doubtful', canOverride: true };
  // The visitor may have left through another gate, so the staff decide.
  if (isInside && bundle?.exits_scanned !== false) return { ...known, verdict: 'used', first, canOverride: true };
  if (at < times.from) return { ...known, verdict: 'early', canOverride: true };
  const grace = first && door?.valid !== 'day' ? RETURN_MS : 0;
  if (at > times.until + grace) return { ...known, verdict: 'late', canOverride: true };
  return { ...known, verdict: 'accepted' };
}

/**
 * The server judges an upload again. A refusal that it might not share stays on the phone, or it would use up a ticket
 * whose visitor was turned away.
 * @param {Reading} reading
 * @param {Outcome} outcome
 */
export const shouldUpload = (reading, { verdict, unit }) =>
  verdict === 'accepted' ||
  verdict === 'left' ||
  (!reading.refusal && unit?.re_entry === false && verdict !== 'otherProduct');

/** @type {Record<string, Verdict>} */
const REASONS = {
  void: 'cancelled',
  wrong_venue: 'otherVenue',
  wrong_product: 'otherProduct',
  not_inside: 'notInside',
  building_full: 'full',
  forged: 'forged',
  unreadable: 'unreadable',
  keyboard_layout: 'keyboard',
};

/**
 * @param {Admission} admission
 * @param {Scan} scan With its offline outcome.
 * @param {Bundle | undefined} bundle
 * @returns {Outcome}
 */
export function outcomeOnline({ result, reason = '', admits, first, party, at, pass }, scan, bundle) {
  // A typed ticket id has no window; the start of its slot stands in.
  const start = admits && Date.parse(admits.slot.split('@')[1] ?? '');
  const { unit, from = start, until = start } = scan.outcome;
  const product = admits?.slot.split('@')[0];
  const product_name = bundle?.units?.find((other) => other.product === product)?.product_name ?? product;
  const known = pass
    ? { unit: unitOfPass(pass), lastDay: Date.parse(pass.last_day ?? pass.use_by) }
    : {
        unit: admits ? { name: admits.type ? undefined : admits.unit, product_name, ...admits, ...unit } : unit,
        from,
        // The catalogue may now close the entry earlier than the code says.
        until: Date.parse(at ?? '') < (until ?? 0) ? undefined : until,
      };
  if (result === 'accepted') return { ...known, verdict: scan.direction === 'exit' ? 'left' : 'accepted' };
  if (result === 'duplicate') {
    return { ...known, verdict: 'used', party, first: first && { at: Date.parse(first.at), gate: first.gate } };
  }
  if (pass && reason === 'wrong_day') return { ...known, verdict: 'expired', canOverride: true };
  if (reason === 'wrong_day' || reason === 'outside_window') {
    return { ...known, verdict: Date.parse(at ?? '') < (from ?? 0) ? 'early' : 'late', canOverride: true };
  }
  return { ...known, verdict: REASONS[reason] ?? 'unknown', canOverride: reason === 'building_full' };
}
