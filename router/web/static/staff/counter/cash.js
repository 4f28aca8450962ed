/** Notes and coins: what a visitor is likely to hand over, how to make the change, and what a drawer is counted in. */
import { digitsOf } from '../office/money.js';

/**
 * The common notes and coins, in minor units.
 * @type {Record<string, [number[], number[]] | undefined>}
 */
const PIECES = {
  EUR: [[20000, 10000, 5000, 2000, 1000, 500], [200, 100, 50, 20, 10, 5, 2, 1]],
  USD: [[10000, 5000, 2000, 1000, 500, 100], [25, 10, 5, 1]],
  GBP: [[5000, 2000, 1000, 500], [200, 100, 50, 20, 10, 5, 2, 1]],
  CHF: [[20000, 10000, 5000, 2000, 1000], [500, 200, 100, 50, 20, 10, 5]],
  AUD: [[10000, 5000, 2000, 1000, 500], [200, 100, 50, 20, 10, 5]],
  NZD: [[10000, 5000, 2000, 1000, 500], [200, 100, 50, 20, 10]],
  BRL: [[20000, 10000, 5000, 2000, 1000, 500, 200], [100, 50, 25, 10, 5]],
  JPY: [[10000, 5000, 1000], [500, 100, 50, 10, 5, 1]],
  KWD: [[20000, 10000, 5000, 1000, 500, 250], [100, 50, 20, 10, 5]],
}; // prettier-ignore

/**
 * Notes and coins, largest first. Both are empty for other currencies, whose drawers are counted as one amount.
 * @param {string} currency
 */
export const piecesOf = (currency) => PIECES[currency] ?? [[], []];

/**
 * Rounds as the server does: halves away from zero.
 * @param {number} minorUnits
 * @param {number} coin
 */
export const roundToCoin = (minorUnits, coin) => Math.sign(minorUnits) * Math.round(Math.abs(minorUnits) / coin) * coin;

/**
 * Up to four round amounts above `due`.
 * @param {number} due
 * @param {string} currency
 */
export function likelyTenders(due, currency) {
  const usual = [5, 10, 20, 50, 100, 200, 500, 1000, 5000].map((note) => note * 10 ** digitsOf(currency));
  const rounded = (PIECES[currency]?.[0] ?? usual).map((note) => Math.ceil(due / note) * note);
  return [...new Set(rounded)]
    .filter((tender) => tender > due)
    .sort((a, b) => a - b)
    .slice(0, 4);
}

/**
 * The change as `[piece, count]`, largest first; empty if notes and coins cannot make it.
 * @param {number} change
 * @param {string} currency
 */
export function piecesFor(change, currency) {
  let rest = change;
  const used = piecesOf(currency)
    .flat()
    .map((piece) => {
      const count = Math.floor(rest / piece);
      rest %= piece;
      return [piece, count];
    });
  return rest === 0 ? used.filter(([, count]) => count > 0) : [];
}
