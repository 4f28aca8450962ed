/**
 * The result of a scan: shape, word, fact, reason, buttons. No button gets the focus by script, because a hand scanner
 * ends with Enter.
 * @import { Outcome, Result, Verdict } from './types.js'
 */
import { filled, formatDistance, formatNumber, formatTime, text } from '../texts.js';
import { html, isolated } from '../view.js';
import { now } from './clock.js';
import { openDetails } from './details-screen.js';
import { shape, unitName, venueTime } from './parts.js';
import { show, submit, undo } from './scanning.js';
import { kindOf } from './sounds.js';
import { isFull, state, update } from './state.js';
import { hasPassed } from './verdict.js';

/** @param {Verdict} verdict */
export function shapeOf(verdict) {
  if (verdict === 'early' || verdict === 'late' || verdict === 'expired') return 'hourglass';
  if (verdict === 'full') return 'building';
  return /** @type {const} */ ({ go: 'tick', stop: 'stop', ask: 'warning' })[kindOf(verdict)];
}

/** Makes a word smaller if it has more than six letters or is too wide. */
function fit(/** @type {HTMLElement | null} */ element) {
  if (!element) return;
  const isLong = String(element.textContent).length > 6 || element.scrollWidth > element.clientWidth;
  element.toggleAttribute('data-long', isLong);
}

const isToday = (/** @type {number} */ at) => venueTime(at, 'day') === venueTime(now(), 'day');

/**
 * @param {Outcome} outcome
 * @returns {{ fact?: string, reason: unknown }}
 */
function explain({ verdict, first, party, from, until, lastDay = 0 }) {
  if (verdict === 'expired') return { reason: filled('expiredReason', { date: formatTime(lastDay, 'year', 'UTC') }) };
  if (verdict === 'full') {
    const n = state.occupancy?.inside ?? 0;
    return { fact: text('wait'), reason: isFull() ? filled('fullCount', { n }) : text('fullReason') };
  }
  const at = { used: first?.at, early: from, late: until }[/** @type {string} */ (verdict)];
  if (at === undefined) {
    return {
      reason: verdict === 'early' || verdict === 'late' ? '' : text(`${/** @type {'used'} */ (verdict)}Reason`),
    };
  }
  const fact = venueTime(at, isToday(at) ? 'time' : 'day');
  // The two clocks may differ by a second, but a past event must not read "in 1 second".
  const distance = formatDistance(verdict === 'early' ? Math.max(1, at - now()) : Math.min(0, at - now()));
  if (!first) return { fact, reason: filled(isToday(at) ? 'today' : 'otherDay', { distance, time: venueTime(at) }) };
  const others = party && party.unused > 0 && filled('askForOthers', { position: party.position, size: party.size });
  return { fact, reason: [filled('usedAt', { gate: first.gate, distance }), ' ', others] };
}

/**
 * The product, or how long a pass lasts; then the visitor's name and answers.
 * @param {Outcome} outcome
 */
function about({ verdict, unit, lastDay, visitor }) {
  // The content of such a code is not proven, or belongs to another museum's catalogue.
  if (['forged', 'otherVenue', 'unchecked', 'left'].includes(verdict)) return undefined;
  const isIn = verdict === 'accepted';
  const product = unit?.product_name ?? (isIn ? undefined : unit?.name);
  const { name, name_missing: isMissing, unavailable, answers = [] } = visitor ?? {};
  const shown = (/** @type {string | boolean} */ value) =>
    typeof value === 'string' ? value : text(value ? 'yes' : 'no');
  return html`<div class="about">
    ${product && html`<p>${isolated(product)}</p>`}
    ${isIn && lastDay && html`<p>${filled('validUntil', { date: formatTime(lastDay, 'year', 'UTC') })}</p>`}
    ${name && html`<p class="visitor name">${isolated(name)}</p>`}
    ${isIn && (isMissing || unavailable) && html`<p class="visitor">${text(isMissing ? 'noName' : 'nameUnavailable')}</p>`}
    ${answers.map(({ label, value }) => html`<p class="visitor">${isolated(label)} <b>${isolated(shown(value))}</b></p>`)}
  </div>`;
}

/** @param {Outcome} outcome */
export function resultContent(outcome) {
  const { verdict, unit } = outcome;
  const word = text(verdict);
  const head = html`${shape(shapeOf(verdict), 'shape')}<h1 key=${word} ref=${fit}>${word}</h1>`;
  if (kindOf(verdict) === 'go') {
    const name = unitName(unit);
    const needsProof = verdict === 'accepted' && unit?.proof_required;
    const figure = shape(unit?.type === 'CHILD' || unit?.type === 'INFANT' ? 'child' : 'adult', '');
    return html`${head}
      <p class="people"><b>${formatNumber(unit?.pax ?? 1)}</b> ${figure}${!needsProof && html`<span>${isolated(name)}</span>`}</p>
      ${needsProof && html`<p class="check">${filled('seeCard', { name })}</p>`}${about(outcome)}`;
  }
  const { fact, reason } = explain(outcome);
  return html`${head}${fact && html`<p class="fact" key=${fact} ref=${fit}>${fact}</p>`}<p class="reason">${reason}</p>${about(outcome)}`;
}

/** @param {number} example The position among the screens of "Try screens and sounds". */
export function showExample(example) {
  /** @type {Outcome[]} */
  const examples = [
    { verdict: 'accepted', unit: { type: 'ADULT' } },
    { verdict: 'accepted', unit: { type: 'CHILD' } },
    { verdict: 'accepted', unit: { type: 'STUDENT', proof_required: true } },
    { verdict: 'used', first: { at: now() - 1_800_000, gate: state.session?.name ?? '' } },
    { verdict: 'cancelled' },
    { verdict: 'early', from: now() + 3_600_000 },
    { verdict: 'full' },
  ];
  const outcome = examples[example];
  if (outcome) show({ outcome, example });
  else update({ result: undefined });
}

/** @param {Result} result */
function secondButton(result) {
  const { scan, outcome, confirming } = result;
  if (!scan) return undefined;
  if (hasPassed(scan)) return html`<button key="undo" onClick=${() => undo(scan)}>${text('undo')}</button>`;
  if (outcome.canOverride) {
    const tap = () => (confirming ? submit(scan.text, true) : update({ result: { ...result, confirming: true } }));
    return html`<button key="override" aria-live="polite" onClick=${tap}>${text(confirming ? 'tapAgain' : 'letInAnyway')}</button>`;
  }
  if (outcome.verdict !== 'used' || !scan.ticket) return undefined;
  return html`<button key="details" onClick=${() => openDetails(scan)}>${text('details')}</button>`;
}

/** @param {Result} result */
export function resultFooter(result) {
  const { example } = result;
  const second = secondButton(result);
  const next = () => (example === undefined ? update({ result: undefined }) : showExample(example + 1));
  return html`<footer key="result" class=${second ? 'actions' : 'actions only'}>
    ${second}<button key="next" class="main" onClick=${next}>${text(example === undefined ? 'nextTicket' : 'nextExample')}</button>
  </footer>`;
}
