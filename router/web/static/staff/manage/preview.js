/** Says in words what an edit of the catalogue changes, and what it means for those who have booked. */
import { locale } from '../texts.js';
import { html, isolated } from '../view.js';
import { labelOf, showValue } from './fields.js';
import { productName } from './museum.js';
import { effect, table } from './parts.js';
import { count, money, nameOfUnit, t, text, unitName, when } from './words.js';

/** The preview names at most this many slots or days. */
const ROWS = 8;

/** @param {string} tag */
export function languageName(tag) {
  return new Intl.DisplayNames(locale, { type: 'language' }).of(tag) ?? tag;
}

/** @param {import('./types.js').Change} change */
export function describe({ path, before, after, isRow }) {
  const names = path.map((step, at) => {
    if (typeof step !== 'string') return nameOfUnit(step);
    return path[at - 1] === 'translations'
      ? languageName(step)
      : step !== 'translations' && labelOf(step, path[at - 1], after ?? before);
  });
  const what = names.filter(Boolean).join(' · ');
  const key = path.at(-2) === 'max_per' ? 'max_per' : String(path.at(-1));
  if (isRow) return t(after ? 'rowAdded' : 'rowRemoved', { what, row: showValue('', after ?? before) });
  return t('valueChanged', { what, before: showValue(key, before), after: showValue(key, after) });
}

/** @param {import('./types.js').Change[]} changes */
export const changeList = (changes) =>
  html`<ul class="changes">${changes.map((change) => html`<li>${describe(change)}</li>`)}</ul>`;

/** @param {import('./types.js').Preview} preview */
export function consequences({ dropped, over_capacity: over, over_capacity_count: overCount, old_prices, bundles }) {
  const paid = old_prices.filter(({ quantity }) => quantity > 0);
  const isHarmless = dropped.bookings + dropped.holds + overCount + paid.length === 0;
  const days = dropped.days.slice(0, ROWS).map((day) => [when(day.day, 'short'), count(day.people), money(day.amount)]);
  const products = new Set(over.map(({ product }) => product));
  const slots = over
    .slice(0, ROWS)
    .map((slot) => [
      [when(slot.starts_at, 'both'), products.size > 1 && [' ', isolated(productName(slot.product))]],
      count(slot.held + slot.confirmed),
      count(slot.over),
    ]);
  return html`
    ${
      dropped.bookings + dropped.holds > 0 &&
      html`<ul class="effects">
      ${dropped.bookings > 0 && effect('warn', t('slotsDropped', { n: dropped.people, amount: money(dropped.amount) }), text('droppedStay'))}
      ${dropped.unreachable > 0 && effect('warn', t('unreachable', { n: dropped.unreachable }), text('putNotice'))}
      ${dropped.holds > 0 && effect('note', t('payingNow', { n: dropped.held_people }), text('payNothing'))}
      ${!dropped.complete && effect('warn', text('countIncomplete'))}
    </ul>`
    }
    ${days.length > 0 && table([text('day'), `#${text('people')}`, `#${text('paid')}`], days)}
    ${
      overCount > 0 &&
      html`
      <ul class="effects">${effect('warn', t('slotsOver', { n: overCount }), text('nobodyLoses'))}</ul>
      ${table([text('slot'), `#${text('sold')}`, `#${text('tooMany')}`], slots)}`
    }
    ${
      (isHarmless || paid.length + bundles.length > 0) &&
      html`<ul class="effects">
      ${paid.map(({ product, unit, quantity }) => effect('good', t('soldBefore', { n: quantity, unit: unitName(product, unit) }), text('keepPrice')))}
      ${bundles.map(({ name }) => effect('note', t('bundleStays', { name })))}
      ${isHarmless && effect('good', text('nobodyAffected'), text('keepPrice'))}
    </ul>`
    }`;
}
