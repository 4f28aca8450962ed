/** The parts of the editors that say when something takes place: lists of dates, opening hours and start times. */
import { html } from '../view.js';
import { WEEKS, datesInWords, monthName, MONTHS } from './dates.js';
import { Form } from './form.js';
import { WEEKDAYS, today } from './museum.js';
import { focusSoon, redraw } from './page.js';
import { t, text, weekdayName, word } from './words.js';

/**
 * @typedef {import('./types.js').Part} Part
 * @typedef {import('./editor.js').Editor} Editor
 */

const REQUIRED = { required: true };
/** From Ash Wednesday's week to Corpus Christi. */
const EASTER_DAYS = Array.from({ length: 112 }, (_, at) => `easter${at > 49 ? '+' : ''}${at - 49 || ''}`);

/**
 * The dates that are being chosen, by the list that gets them and its object.
 * @type {Record<'dates' | 'closed', WeakMap<Part, Form>>}
 */
const drafts = { dates: new WeakMap(), closed: new WeakMap() };

/** @param {Part} draft */
function written({ kind, first, last = first, week, weekday, month, easter }) {
  if (kind === 'easter') return easter;
  if (kind === 'weekday') return `${week} ${weekday}${month ? ` of ${month}` : ''}`;
  return [...new Set([first, last].map((day) => (kind === 'yearly' ? day.slice(5) : day)))].join('..');
}

/** @param {Form} draft */
function draftFields(draft) {
  const { values } = draft;
  /** @type {(key: string, label: string, options: string[][]) => unknown} */
  const select = (key, label, options) => draft.field(values, key, { kind: 'select', label, options });
  const kinds = ['once', 'yearly', 'weekday', 'easter'].map((kind) => [kind, word('dates', kind)]);
  const isBefore = (/** @type {string} */ last) => values.kind === 'once' && last < values.first;
  const check = (/** @type {string} */ last) => (isBefore(last) ? text('lastBeforeFirst') : undefined);
  const months = [['', text('everyMonth')], ...MONTHS.map((month) => [month, monthName(month)])];
  const ofKind = {
    easter: () =>
      select(
        'easter',
        text('whichDay'),
        EASTER_DAYS.map((day) => [day, datesInWords(day)]),
      ),
    weekday: () => [
      select(
        'week',
        text('whichWeek'),
        WEEKS.map((week) => [week, word('week', week)]),
      ),
      select(
        'weekday',
        text('whichDay'),
        WEEKDAYS.map((day) => [day, weekdayName(day)]),
      ),
      select('month', text('whichMonth'), months),
    ],
  }[/** @type {string} */ (values.kind)];
  const span = () => [
    draft.field(values, 'first', { kind: 'date', label: text('field_first_day'), required: true }),
    draft.field(values, 'last', { kind: 'date', label: text('field_last_day'), check }),
  ];
  return [select('kind', text('datesKind'), kinds), (ofKind ?? span)()];
}

/**
 * A list of dates in words, and fields to add to it. Dates are in the list as soon as their fields are complete, and
 * fields that are half filled keep the form from being saved.
 * @param {Editor} editor
 * @param {Part} owner
 * @param {'dates' | 'closed'} key
 */
export function datesField({ form }, owner, key, required = false, label = word('field', key)) {
  const problem = form.problem(owner, key, { label, required });
  const id = form.idOf(owner, key);
  const fresh = { kind: key === 'closed' ? 'yearly' : 'once', week: 'first', weekday: 'sun', easter: 'easter' };
  const draft = drafts[key].get(owner);
  if (draft) draft.wasSubmitted ||= form.wasSubmitted && Boolean(draft.values.last);
  const fields = draft?.draw(() => draftFields(draft));
  form.problem(owner, `${key}-new`, { label, required: Boolean(draft?.values.last) && !draft?.isReadable });
  /** @type {string[]} */
  const all = owner[key] ?? [];
  const store = (/** @type {string[]} */ dates) => {
    owner[key] = dates.length > 0 ? [...new Set(dates)] : undefined;
    form.changed();
  };
  const set = (/** @type {string[]} */ dates) => {
    drafts[key].delete(owner);
    store(dates);
    focusSoon(`#${id}`);
  };
  const begin = () => {
    const take = () => {
      // A form knows only after a drawing whether its fields can be read.
      redraw();
      store(begun.isReadable ? [...all, written(begun.values)] : all);
    };
    const begun = new Form({ ...fresh }, take, `${id}-new`);
    drafts[key].set(owner, begun);
    focusSoon(`#${id}-new-kind`);
  };
  const add = () => (draft?.isReadable ? set(all) : draft?.showProblems());
  // Single days that are over stay stored, and would only make the list long.
  const shown = all.filter((dates) => key !== 'closed' || !/^[\d-]{10}$/.test(dates) || dates >= today());
  const row = (/** @type {string} */ dates) => html`<li key=${dates}>
    <button type="button" onClick=${() => set(all.filter((other) => other !== dates))}>
      <span>${t('removeDates', { dates: datesInWords(dates) })}</span>
    </button>
  </li>`;
  return html`<fieldset class="dates of-${key}">
    <legend>${label}</legend>
    ${shown.length > 0 && html`<ul>${shown.map(row)}</ul>`}
    ${draft && html`<div class="fields">${fields}</div>`}
    <button type="button" id=${id} onClick=${draft ? add : begin}>${text(draft ? 'takeDates' : 'addDates')}</button>
    ${problem && html`<p class="problem">${problem}</p>`}
  </fieldset>`;
}

/**
 * The rows of a list of hours or start times, and a button for a new one.
 * @param {Editor} editor
 * @param {'opening' | 'special_days' | 'starts'} list
 */
export function timesList(editor, list) {
  /** @type {Part[]} */
  const rows = editor.form.values[list] ?? [];
  const times = list === 'starts' ? ['at'] : ['from', 'to'];
  const row = (/** @type {Part} */ hours) => {
    const days = hours.days ? REQUIRED : { fallback: WEEKDAYS };
    return html`<li key=${hours}>
      ${editor.fields(hours, ['days', ...times], { days, from: REQUIRED, to: REQUIRED })}
      ${datesField(editor, hours, 'dates', list === 'special_days' || !hours.days)}
      ${editor.removeButton(list, hours, 'removeHours')}
    </li>`;
  };
  const [fresh, label] = /** @type {const} */ ({
    opening: [{ days: [], from: '10:00', to: '18:00' }, 'addHours'],
    special_days: [{ from: '10:00', to: '14:00' }, 'addSpecialDay'],
    starts: [{ days: [] }, 'addStarts'],
  })[list];
  return html`${rows.length > 0 && html`<ul class="rows forms hours">${rows.map(row)}</ul>`}
    ${editor.addButton(list, fresh, 'days', label)}`;
}
