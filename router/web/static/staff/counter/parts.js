/**
 * Pieces that several screens use.
 * @import { Item, Sold } from './types.js'
 */
import { formatAmount } from '../office/money.js';
import { termsInWords } from '../office/terms.js';
import { formatNumber } from '../texts.js';
import { html, isolated } from '../view.js';
import { inCoins } from './drawer.js';
import { state, update } from './state.js';
import { amount, filled, itemName, readSlot, text, visitName } from './words.js';

const SHAPES = {
  tick: 'M9.2 19.4 2.3 12.5l2.9-2.9 4 4L18.8 4l2.9 2.9z',
  stop: 'M7.4 1h9.2L23 7.4v9.2L16.6 23H7.4L1 16.6V7.4zM5 10v4h14v-4z',
  warning: 'M12 2l11 20H1zM10.75 9v7h2.5V9zm0 8.5V20h2.5v-2.5z',
  diamond: 'M12 2l10 10-10 10L2 12z',
};

/** @param {keyof typeof SHAPES} name */
export const icon = (name) =>
  html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path fill-rule="evenodd" d=${SHAPES[name]} /></svg>`;

/**
 * A screen's heading, which gets the focus, and below it the current problem.
 * @param {unknown} title
 * @param {string} [className]
 */
export const heading = (title, className) => html`
  <h2 tabindex="-1" class=${className}>${title}</h2>
  <p class="problem" role="alert">${state.problem}</p>`;

/**
 * A labelled field whose text is in `state.typed`.
 * @param {string} name
 * @param {unknown} label
 * @param {object} [attributes]
 */
export function field(name, label, attributes) {
  const onInput = (/** @type {{ target: HTMLInputElement }} */ { target }) => type(name, target.value);
  return html`<label class="field">
    <span>${label}</span>
    <input type="text" name=${name} dir="ltr" autocomplete="off" autocapitalize="off" spellcheck=${false}
      value=${state.typed[name] ?? ''} onInput=${onInput} ...${attributes} />
  </label>`;
}

/**
 * @param {string} name
 * @param {string | undefined} value
 */
export const type = (name, value) => update({ typed: { ...state.typed, [name]: value }, problem: undefined });

/**
 * The handler of a form.
 * @param {() => unknown} action
 */
export const submitting = (action) => (/** @type {Event} */ event) => {
  event.preventDefault();
  action();
};

export const amountHint = () => filled('notAnAmount', { example: amount(1250) });

/**
 * A note or coin, without zeros after the point.
 * @param {number} piece
 */
export const pieceName = (piece) =>
  formatAmount(piece, state.venue.currency, { trailingZeroDisplay: 'stripIfInteger' });

/** @param {number} minorUnits */
export function bigAmount(minorUnits) {
  const written = amount(minorUnits);
  return html`<span class=${written.length > 6 ? 'money long' : 'money'} dir="ltr">${written}</span>`;
}

/**
 * Money that the cashier has to give back; if the amount is negative, to take.
 * @param {import('./types.js').Method} method
 * @param {number} minorUnits Cash is rounded here.
 */
export function handOver(method, minorUnits) {
  const labels = /** @type {const} */ ({
    cash: ['giveBack', 'stillToPay'],
    card: ['refundOnTerminal', 'typeIntoTerminal'],
  });
  const value = Math.abs(method === 'cash' ? inCoins(minorUnits) : minorUnits);
  return (
    value > 0 &&
    html`<div class="result"><h3>${text(labels[method][minorUnits < 0 ? 1 : 0])}</h3>${bigAmount(value)}</div>`
  );
}

/**
 * @param {unknown} label
 * @param {number} minorUnits
 */
export const totalLine = (label, minorUnits) =>
  html`<p class="total"><span>${label}<br />${state.venue.currency}</span>${bigAmount(minorUnits)}</p>`;

/**
 * @param {unknown} label
 * @param {number} minorUnits
 */
export const sumLine = (label, minorUnits) =>
  html`<li class="sum"><span>${label}</span><span class="number">${amount(minorUnits)}</span></li>`;

/**
 * Lines by slot, then the goods, then the fees.
 * @template {Item} Line
 * @param {Line[]} lines
 */
export function bySlot(lines) {
  const slots = [...new Set(lines.flatMap(({ slot }) => slot ?? []))];
  return [
    ...slots.map((slot) => ({ title: visitName(slot), lines: lines.filter((line) => line.slot === slot) })),
    { title: text('goods'), lines: lines.filter(({ slot, fee }) => !slot && !fee) },
    { title: text('fees'), lines: lines.filter(({ fee }) => fee) },
  ].filter((group) => group.lines.length > 0);
}

/**
 * A sentence for each of the terms that these items were sold with.
 * @param {Sold} sold
 * @param {Item[]} items
 * @param {('refund' | 'change')[]} keys
 */
export const termsOf = (sold, items, keys = ['refund', 'change']) =>
  (sold.terms ?? sold.legs?.flatMap(({ terms = [] }) => terms) ?? [])
    .filter(({ product }) => items.some(({ slot }) => slot?.startsWith(`${product}@`)))
    .flatMap((terms) =>
      keys
        .filter((key) => terms[key])
        .map((key) =>
          filled(`${key}Terms`, { name: readSlot(terms.product).name, terms: termsInWords(terms[key], amount) }),
        ),
    );

/**
 * @param {Item[]} items
 */
export const itemLists = (items) =>
  bySlot(items).map(
    ({ title, lines }) => html`
      <h3>${title}</h3>
      <ul>
        ${lines.map(
          (item) =>
            html`<li>
              <b>${formatNumber(item.quantity)}</b><span>${isolated(itemName(item))}</span>
              <span class="number">${amount(item.total.amount)}</span>
            </li>`,
        )}
      </ul>`,
  );

/**
 * For example "2 Adult, 1 Child".
 * @param {Item[]} items
 */
export const summary = (items) =>
  items.map(
    (item, index) => html`${index > 0 && ', '}${`${formatNumber(item.quantity)}\u00a0`}${isolated(itemName(item))}`,
  );

/**
 * A document with a notice is not a fiscal one, so it is not called an invoice.
 * @param {import('./types.js').TaxDocument} document
 */
export const documentName = ({ kind, number, notice }) =>
  filled(notice ? 'record' : kind === 'invoice' ? 'invoice' : 'creditNote', { number });

/** @param {Sold} sold */
export const discountNote = ({ discount }) =>
  discount && filled('discountIncluded', { code: discount.code, amount: amount(discount.amount.amount) });

/**
 * The two buttons at the end of a screen.
 * @param {unknown} backLabel
 * @param {() => unknown} back
 * @param {unknown} [label]
 * @param {() => unknown} [action] Without it, the button submits its form.
 */
export const decision = (backLabel, back, label, action) =>
  html`<div class="decide">
    <button type="button" data-back onClick=${() => back()}>${backLabel}</button>
    ${label && html`<button type=${action ? 'button' : 'submit'} class="main" onClick=${action && (() => action())}>${label}</button>`}
  </div>`;

/**
 * A field for a date. Its keys do not reach the listener for hand scanners.
 * @param {string} label
 * @param {(day: string) => unknown} onDay
 */
export function dayField(label, onDay) {
  const onInput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
    type('day', target.value);
    // While the year is typed, the field has dates such as 0020-01-09.
    if (/^2\d{3}-/.test(target.value)) onDay(target.value);
  };
  return field('day', label, { type: 'date', onInput, onKeyDown: keepKeys });
}

/** @param {KeyboardEvent} event */
export const keepKeys = (event) => event.stopPropagation();
