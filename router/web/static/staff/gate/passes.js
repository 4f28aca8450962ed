/**
 * The offline rules for passes. A day is the time of its midnight in UTC.
 * @import { Attempt, Bundle, Claims, Outcome, Reading, Scan } from './types.js'
 */
import { DAY_MS } from './bundle.js';
import { localTime } from './clock.js';
import { admitsProduct, innerDoor } from './doors.js';

/** @param {{ name: string, id_required: boolean, pax: number }} pass */
export const unitOfPass = ({ name, id_required, pax }) => ({ name, pax, proof_required: id_required });

/**
 * The museum that sold a pass, if it has passes that are valid here.
 * @param {Claims} claims
 * @param {Bundle | undefined} bundle
 */
export const issuerOf = (claims, bundle) =>
  bundle?.passes?.issuers?.find(({ number }) => number === claims.venueNumber);

/**
 * The hours after midnight of a late opening belong to the day before.
 * @param {number} at
 * @param {Bundle} bundle
 */
function serviceDay(at, bundle) {
  const local = localTime(at, bundle.time_zone);
  const startMinute = bundle.passes?.day_starts?.[new Date(local).toISOString().slice(0, 10)] ?? 0;
  return Math.floor((local - startMinute * 60_000) / DAY_MS) * DAY_MS;
}

/**
 * @param {{ claims: Claims, refusal: Reading['refusal'] }} reading
 * @param {Attempt} scan
 * @param {Scan[]} earlier This phone's scans of the pass, oldest first.
 * @param {Bundle} bundle
 * @returns {Outcome}
 */
export function judgePass({ claims, refusal }, scan, earlier, bundle) {
  const dayOf = (/** @type {number} */ at) => serviceDay(at, bundle);
  const [sold, today] = [claims.from, dayOf(scan.at)];
  const edition = issuerOf(claims, bundle)?.editions.find(({ edition }) => edition === claims.edition);
  const unit = edition && unitOfPass(edition);
  const isThis = (/** @type {unknown[]} */ [booking, number]) => `${booking}/${number}` === claims.position;
  if (refusal === 'forged') return { verdict: refusal };
  if (edition?.void?.some(isThis) || earlier.some(({ outcome }) => outcome.verdict === 'cancelled')) {
    return { unit, verdict: 'cancelled' };
  }
  // The previous result offered "Let in anyway".
  if (scan.letIn) return { unit, verdict: 'accepted' };
  if (!edition) {
    const mayBeNew = sold >= dayOf(bundle.fetchedAt) || bundle.passes?.missing?.includes(claims.venueNumber);
    return { verdict: mayBeNew ? 'unchecked' : 'otherVenue' };
  }
  if (refusal) return { unit, verdict: refusal };
  if (scan.direction === 'exit') return { unit, verdict: 'left' };
  const { products = [] } = edition;
  const productsAt = (/** @type {Attempt} */ gate) => products.filter((id) => admitsProduct(gate, id, bundle));
  const [here, door] = [productsAt(scan), innerDoor(scan.door, bundle)];
  if (products.length > 0 && here.length === 0) return { unit, verdict: 'otherProduct' };

  const entries = earlier.flatMap((other) => {
    const { verdict, first } = other.outcome;
    return !other.undone && (verdict === 'accepted' || first) ? [{ ...other, ...first }] : [];
  });
  const [, , begun, hasEntered] = edition.used?.find(isThis) ?? [];
  const days = [today, ...entries.map(({ at }) => dayOf(at)), begun ? Date.parse(begun) : today];
  const firstDay = edition.valid_from === 'sale' ? sold : Math.min(...days);
  const useBy = sold + edition.use_within_days * DAY_MS;
  const lastDay = firstDay > useBy ? useBy : firstDay + (edition.days - 1) * DAY_MS;
  if (today > lastDay) return { unit, lastDay, verdict: 'expired', canOverride: true };

  const isOnce = edition.entries === 'once_per_venue';
  const isHere = (/** @type {Attempt} */ other) => {
    const there = productsAt(other);
    const isOtherProduct = here.length === 1 && there.length === 1 && here[0] !== there[0];
    return innerDoor(other.door, bundle) === door && !isOtherProduct;
  };
  const first = entries.find((entry) => (dayOf(entry.at) === today ? isHere(entry) : isOnce));
  if (first) return { unit, verdict: 'used', first: { at: first.at, gate: first.gate } };
  if (isOnce && hasEntered && entries.length === 0) {
    // The bundle says neither when nor at which door, and may be older than an "Undo".
    const isInDoubt = door || products.length > 1 || earlier.some(({ undone }) => undone);
    return isInDoubt ? { unit, verdict: 'doubtful', canOverride: true } : { unit, verdict: 'visited' };
  }
  if (!begun && sold < Date.parse(edition.complete_from ?? '')) return { unit, verdict: 'doubtful', canOverride: true };
  return { unit, lastDay, verdict: 'accepted' };
}
