/** Amounts as people type them, and change. Needs neither a cluster nor a browser. */

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { likelyTenders, piecesFor, roundToCoin } from '../../router/web/static/staff/counter/cash.js';
import { formatAmount, parseAmount } from '../../router/web/static/staff/office/money.js';

test('amounts are read with either separator, with groups, signs and other digits', () => {
  const read = {
    EUR: [['12', 1200], [' 12,5 ', 1250], ['12.50', 1250], [',5', 50], ['12.', 1200], ['€ 12,-', 1200], ['0', 0], ['12 eur', 1200],
      ['1.204,50', 120_450], ['1,204.50', 120_450], ['1 204,50', 120_450], ['1’204.50', 120_450], ['1,204', 120_400],
      ['1.204.000', 120_400_000], ['1,20,400.5', 12_040_050], ['١٢٫٥', 1250], ['۱۲', 1200], ['19.99', 1999]],
    JPY: [['１，２００円', 1200], ['1.200', 1200], ['¥500', 500]],
    KWD: [['1.250', 1250], ['0,250', 250], ['1,250.5', 1_250_500], ['2', 2000]],
  }; // prettier-ignore
  for (const [currency, cases] of Object.entries(read)) {
    for (const [typed, amount] of cases) assert.equal(parseAmount(typed, currency), amount, `${typed} ${currency}`);
  }
});

test('a doubtful amount is refused instead of guessed', () => {
  for (const typed of ['', '.', '-5', '1e3', '12.505', '12 50', '1,2,3', '12,50,00', '12.50.', 'ten', '9'.repeat(17)]) {
    assert.equal(parseAmount(typed, 'EUR'), undefined, typed);
  }
  assert.equal(parseAmount('12.5', 'JPY'), undefined);
});

test('amounts are written with the digits of their currency', () => {
  const written = ['JPY', 'EUR', 'KWD'].map((currency) => formatAmount(120_405, currency));
  assert.deepEqual([...written, formatAmount(-0, 'EUR')], ['120,405', '1,204.05', '120.405', '0.00']);
});

test('the counter offers likely notes, and says how to make the change', () => {
  assert.deepEqual(likelyTenders(2800, 'EUR'), [3000, 4000, 5000, 10_000]);
  assert.deepEqual(likelyTenders(1800, 'JPY'), [2000, 5000, 10_000]);
  assert.deepEqual(piecesFor(4250, 'EUR').flat(), [2000, 2, 200, 1, 50, 1]);
  assert.deepEqual(piecesFor(3, 'CHF'), []);
});

test('cash is rounded to the smallest coin, halves away from zero', () => {
  const rounded = (coin, ...amounts) => amounts.map((amount) => roundToCoin(amount, coin));
  assert.deepEqual(rounded(5, 1062, 1063, 1065, 2, -1063), [1060, 1065, 1065, 0, -1065]);
  assert.deepEqual(rounded(10, 1064, 1065, -1065), [1060, 1070, -1070]);
});
