/** Terms of refund and change in words. The counter and the manager's page have the same keys for these texts. */
import * as shared from '../texts.js';

/**
 * @typedef {{ until_hours_before: number, fee?: number | { amount: number }, fee_basis_points?: number }} Deadline
 * @typedef {'never' | Deadline | Deadline[]} Terms As a catalogue file or a response has them.
 */

const text = /** @type {(key: string) => string} */ (shared.text);

/**
 * @param {Terms | undefined} terms
 * @param {(minorUnits: number) => string} money
 */
export function termsInWords(terms, money) {
  if (typeof terms !== 'object') return text(terms ? 'never' : 'freeUntilVisit');
  const deadline = (/** @type {Deadline} */ { until_hours_before: hours, fee = 0, fee_basis_points: share = 0 }) => {
    const fixed = typeof fee === 'number' ? fee : fee.amount;
    const fees = [
      fixed > 0 && money(fixed),
      share > 0 && (share / 10_000).toLocaleString(shared.locale, { style: 'percent', maximumFractionDigits: 2 }),
    ].filter(Boolean);
    const until = hours > 0 ? text('untilHours').replace('{n}', shared.formatNumber(hours)) : text('untilVisit');
    return `${until} (${fees.length > 0 ? text('feeEach').replace('{fee}', () => fees.join(' + ')) : text('noFee')})`;
  };
  return [terms].flat().map(deadline).join('; ');
}
