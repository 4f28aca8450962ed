/**
 * Turns a scan into the outcome on the screen: offline by the rules of `admission.rs`, online from the server's result.
 * @import { Admission, Bundle, NewScan, Outcome, Reading, Scan, Verdict } from './types.js'
 */

/** How long after the end of its window a ticket with re-entry still admits a returning visitor. */
const RETURN_MS = 12 * 3_600_000;

/** Whether a visitor went through the gate with this scan. */
export const hasPassed = (/** @type {NewScan} */ { outcome, undone }) =>
  !undone && (outcome.verdict === 'accepted' || outcome.verdict === 'left');

/**
 * @param {Reading} reading
 * @param {Pick<Scan, 'at' | 'direction' | 'letIn'>} scan
 * @param {Scan[]} earlier This phone's scans of the ticket, oldest first.
 * @param {Bundle | undefined} bundle
 * @returns {Outcome}
 */
export function judgeOffline({ claims, refusal }, { at, direction, letIn }, earlier, bundle) {
  const unit = bundle?.units?.find(({ tag }) => tag === claims?.unitTag);
  const known = { unit, from: claims?.from, until: claims?.until };
  // The server had found the ticket valid but for time or capacity, if it offered an override.
  const isVouchedFor = letIn && earlier.some(({ outcome }) => outcome.canOverride);
  if (refusal && !isVouchedFor) return { ...known, verdict: refusal };
  if (bundle?.voided.has(claims?.position ?? '') || earlier.some(({ outcome }) => outcome.verdict === 'cancelled')) {
    return { ...known, verdict: 'cancelled' };
  }
  // The visitor may have entered through another gate.
  if (direction === 'exit') return { ...known, verdict: 'left' };

  let first;
  let isInside = false;
  for (const scan of earlier.filter(({ undone }) => !undone)) {
    if (scan.outcome.verdict === 'left') isInside = false;
    else if (hasPassed(scan)) [first, isInside] = [{ at: scan.at, gate: scan.gate }, true];
    else if (scan.outcome.first) [first, isInside] = [scan.outcome.first, true];
  }
  if (first && !unit?.re_entry) return { ...known, verdict: 'used', first };
  if (letIn || !claims) return { ...known, verdict: 'accepted' };
  // The visitor may have left through another gate, so the staff decide.
  if (isInside && bundle?.exits_scanned !== false) return { ...known, verdict: 'used', first, canOverride: true };
  if (at < claims.from) return { ...known, verdict: 'early', canOverride: true };
  if (at > claims.until + (first ? RETURN_MS : 0)) return { ...known, verdict: 'late', canOverride: true };
  return { ...known, verdict: 'accepted' };
}

/**
 * The server judges an upload again. A refusal that it might not share stays on the phone, or it would use up a ticket
 * whose visitor was turned away.
 * @param {Reading} reading
 * @param {Outcome} outcome
 */
export const shouldUpload = (reading, { verdict, unit }) =>
  verdict === 'accepted' || verdict === 'left' || (!reading.refusal && unit !== undefined && !unit.re_entry);

/** @type {Record<string, Verdict>} */
const REASONS = {
  void: 'cancelled',
  wrong_venue: 'otherVenue',
  not_inside: 'notInside',
  building_full: 'full',
  forged: 'forged',
  unreadable: 'unreadable',
  keyboard_layout: 'keyboard',
};

/**
 * @param {Admission} admission
 * @param {Scan} scan With its offline outcome.
 * @returns {Outcome}
 */
export function outcomeOnline({ result, reason = '', admits, first, party, at }, scan) {
  // A typed ticket id has no window; the start of its slot stands in.
  const start = admits && Date.parse(admits.slot.split('@')[1] ?? '');
  const { unit, from = start, until = start } = scan.outcome;
  const known = {
    unit: admits ? { name: admits.type ? undefined : admits.unit, ...admits, ...unit } : unit,
    from,
    until,
  };
  if (result === 'accepted') return { ...known, verdict: scan.direction === 'exit' ? 'left' : 'accepted' };
  if (result === 'duplicate') {
    return { ...known, verdict: 'used', party, first: first && { at: Date.parse(first.at), gate: first.gate } };
  }
  if (reason === 'wrong_day' || reason === 'outside_window') {
    return { ...known, verdict: Date.parse(at ?? '') < (from ?? 0) ? 'early' : 'late', canOverride: true };
  }
  return { ...known, verdict: REASONS[reason] ?? 'unknown', canOverride: reason === 'building_full' };
}
