/** The fields for the terms of refund and change, in the editors of the museum and of a product. */
import { html } from '../view.js';
import { showValue } from './fields.js';
import { focusSoon } from './page.js';
import { nothing } from './parts.js';
import { text, word } from './words.js';

/**
 * @typedef {import('./types.js').Part} Part
 * @typedef {import('./editor.js').Editor} Editor
 */

const MAX_DEADLINES = 5;

/**
 * @param {Editor} editor
 * @param {'refund' | 'change'} key
 * @param {Part} [venue]
 */
function termsFields(editor, key, venue) {
  const { form } = editor;
  const owner = form.values;
  /** @type {Part[]} */
  const steps = typeof owner[key] === 'object' ? [owner[key]].flat() : [];
  /** @type {(changed: Part[], focus: () => string) => void} */
  const set = (changed, focus) => {
    // The API returns a single deadline without a list.
    owner[key] = changed.length > 1 ? changed : changed[0];
    form.changed();
    focusSoon(`#${focus()}`);
  };
  const add = (step = {}) => set([...steps, step], () => form.idOf(step, 'until_hours_before'));
  const remove = (/** @type {Part} */ step) =>
    set(
      steps.filter((other) => other !== step),
      () => form.idOf(owner, key),
    );
  const row = (/** @type {Part} */ step) => html`<li key=${step}>
    ${editor.fields(step, ['until_hours_before', 'fee', 'fee_basis_points'])}
    ${steps.length > 1 && html`<button type="button" onClick=${() => remove(step)}>${text('removeDeadline')}</button>`}
  </li>`;
  const choice = form.field(owner, key, {
    label: word('field', key),
    kind: 'select',
    options: [
      ['', text(venue ? 'asMuseum' : 'freeUntilVisit')],
      ['deadline', text('untilDeadline')],
      ['never', text('never')],
    ],
    shown: steps.length > 0 ? 'deadline' : owner[key],
    store: (chosen) => (owner[key] = chosen === 'deadline' ? { until_hours_before: 24 } : chosen),
  });
  return html`<div class="group of-${key}">
    ${choice}
    ${venue && !owner[key] && html`<p class="faint">${venue[key] ? showValue(key, venue[key]) : text('freeUntilVisit')}</p>`}
    ${steps.length > 0 && [html`<ul class="rows forms">${steps.map(row)}</ul>`, nothing('deadlinesHint')]}
    ${steps.length > 0 && steps.length < MAX_DEADLINES && html`<button type="button" onClick=${() => add()}>${text('addDeadline')}</button>`}
  </div>`;
}

/**
 * @param {Editor} editor
 * @param {Part} [venue] For a product: the museum, whose terms are the default.
 */
export const termsSection = (editor, venue) =>
  editor.section(
    'terms',
    ['refund', 'change'],
    [nothing('termsHint'), termsFields(editor, 'refund', venue), termsFields(editor, 'change', venue)],
  );
