/** The folded sections of a product's editor: channels, release in batches, fees, questions and doors. */
import { html } from '../view.js';
import { CHANNELS, WEEKDAYS } from './museum.js';
import { nothing } from './parts.js';
import { t, text, weekdayName, word } from './words.js';

/**
 * @typedef {import('./types.js').Part} Part
 * @typedef {import('./editor.js').Editor} Editor
 */

const REQUIRED = { required: true };
/** The API's bounds of the lists. */
const MAX_ROWS = { release: 4, fees: 5, questions: 10, doors: 8 };
/**
 * The first values of each kind of batch. The first of these keys that a batch has is its kind.
 * @type {Record<string, Part>}
 */
const BATCHES = {
  monthly: { monthly: 1, months_ahead: 1 },
  weekly: { weekly: 'mon', weeks_ahead: 1 },
  days_ahead: { days_ahead: 7 },
  months_ahead: { months_ahead: 1 },
};

/**
 * The rows of a list, and a button for a new one.
 * @param {Editor} editor
 * @param {keyof typeof MAX_ROWS} list
 * @param {[row: Part, firstField: string]} fresh
 * @param {(row: Part, at: number) => unknown} fields
 */
function rows(editor, list, fresh, fields) {
  /** @type {Part[]} */
  const all = editor.form.values[list] ?? [];
  const items = all.map((row, at) => html`<li>${fields(row, at)}${editor.removeButton(list, row, 'remove')}</li>`);
  return [
    all.length > 0 && html`<ul class="rows forms of-${list}">${items}</ul>`,
    all.length < MAX_ROWS[list] && editor.addButton(list, ...fresh, `add_${list}`),
  ];
}

/** @param {Editor} editor */
export function channelsSection(editor) {
  const product = editor.form.values;
  const keep = (product.keep ??= {});
  const channels = CHANNELS.filter((channel) => keep[channel] || (product.channels ?? CHANNELS).includes(channel));
  const kept = (/** @type {string} */ channel) =>
    editor.form.field(keep, channel, {
      kind: 'whole',
      min: 1,
      label: t('keptFor', { name: word('channel', channel) }),
    });
  return editor.section(
    'whereSold',
    ['channels', 'keep'],
    [editor.fields(product, ['channels']), nothing('keepHint'), html`<div class="fields">${channels.map(kept)}</div>`],
  );
}

/** @param {Part[]} batches */
function checkShares(batches) {
  const shares = batches.map((batch) => batch.share_basis_points ?? 0);
  const sum = shares.reduce((sum, share) => sum + share, 0);
  return (shares.includes(0) ? sum >= 10_000 : sum !== 10_000) && text('wrongShares');
}

/** @param {Editor} editor */
export function releaseSection(editor) {
  const product = editor.form.values;
  /** @type {(batch: Part, at: number) => unknown} */
  const fields = (batch, at) => {
    const kind = Object.keys(BATCHES).find((key) => key in batch) ?? '';
    const keys = Object.keys(BATCHES[kind] ?? {});
    const kept = { at: batch.at, share_basis_points: batch.share_basis_points };
    return editor.fields(batch, ['kind', ...keys, 'at', 'share_basis_points'], {
      kind: {
        label: text('releaseKind'),
        kind: 'select',
        options: Object.keys(BATCHES).map((key) => [key, word('release', key)]),
        shown: kind,
        store: (chosen) => (product.release[at] = { ...BATCHES[chosen], ...kept }),
      },
      weekly: { options: WEEKDAYS.map((day) => [day, weekdayName(day)]) },
      months_ahead: { hint: kind === 'monthly' ? 'monthsAheadHint' : undefined },
      at: { label: text('releaseTime'), kind: 'time', hint: undefined },
      share_basis_points: { check: () => checkShares(product.release) },
    });
  };
  return editor.section(
    'whenSold',
    ['min_notice_hours', 'release'],
    [
      editor.fields(product, ['min_notice_hours']),
      nothing('releaseHint'),
      rows(editor, 'release', [{ ...BATCHES.monthly, at: '10:00' }, 'kind'], fields),
    ],
  );
}

/** @param {Editor} editor */
export function feesSection(editor) {
  const fields = (/** @type {Part} */ fee) => [
    editor.fields(fee, ['name', 'amount', 'per', 'also_free', 'channels'], { name: REQUIRED }),
    editor.translations(fee, ['name']),
  ];
  return editor.section(
    'field_fees',
    ['fees'],
    [nothing('feesHint'), rows(editor, 'fees', [{ per: 'ticket' }, 'name'], fields)],
  );
}

/** @param {Editor} editor */
export function questionsSection(editor) {
  const fields = (/** @type {Part} */ question) => {
    const options = question.kind === 'choice' ? ['options'] : [];
    return [
      editor.fields(question, ['label', 'kind', ...options, 'per', 'required', 'show_at_gate', 'description'], {
        label: REQUIRED,
        kind: { label: text('answerKind'), choices: ['text', 'yes_no', 'choice'] },
        options: { required: true, hint: 'optionsHint' },
      }),
      editor.translations(question, ['label', ...options, 'description']),
    ];
  };
  // Answers outlive their question, so a new question must not get the id of a removed one.
  const idSuffix = `-${Math.random().toString(36).slice(2, 8)}`;
  return editor.section(
    'namesAndQuestions',
    ['names', 'questions'],
    [
      editor.fields(editor.form.values, ['names']),
      nothing('questionsHint'),
      rows(editor, 'questions', [{ kind: 'text', per: 'order', idSuffix }, 'label'], fields),
    ],
  );
}

/** @param {Editor} editor */
export function doorsSection(editor) {
  const fields = (/** @type {Part} */ door) => [
    editor.fields(door, ['name', 'valid'], { name: REQUIRED }),
    editor.translations(door, ['name']),
  ];
  return editor.section(
    'field_doors',
    ['doors'],
    [nothing('doorsHint'), rows(editor, 'doors', [{ valid: 'slot' }, 'name'], fields)],
  );
}
