/**
 * A form over a plain object. Each field edits one property of that object or of an object within it, and shows what
 * is wrong with it: what the page cannot read, and what the API has refused at the field's JSON pointer.
 */
import { ApiError } from '../api.js';
import { html, isolated } from '../view.js';
import { isSame } from './changes.js';
import { KINDS } from './kinds.js';
import { WEEKDAYS } from './museum.js';
import { focusSoon, redraw } from './page.js';
import { english } from './parts.js';
import { t, text, weekdayName, word } from './words.js';

/**
 * @typedef {import('./types.js').Part} Part
 * @typedef {import('./types.js').Field} Field
 * @typedef {{ target: HTMLInputElement }} Input
 */

/**
 * @param {Part} within
 * @param {Part} wanted
 * @returns {string | undefined}
 */
function pointerTo(within, wanted, pointer = '') {
  if (within === wanted) return pointer;
  const parts = Object.entries(within).filter(([, value]) => value && typeof value === 'object');
  return parts.map(([key, value]) => pointerTo(value, wanted, `${pointer}/${key}`)).find(Boolean);
}

export class Form {
  /**
   * What was typed, by object and property. Not by pointer, which changes when a row is removed.
   * @type {WeakMap<Part, Record<string, { typed: string, isUnreadable?: boolean, isLeft?: boolean }>>}
   */
  #inputs = new WeakMap();
  /**
   * Whether each field of the last drawing is wrong, by pointer.
   * @type {Map<string, boolean>}
   */
  #drawn = new Map();
  /** @type {Map<string, unknown>} */
  #refusals = new Map();
  /** Whether fields show their problems although nobody has left them. */
  wasSubmitted = false;
  /**
   * The stored version of each object, if the form changes something that exists.
   * @type {WeakMap<Part, Part>}
   */
  originals = new WeakMap();

  /**
   * @param {Part} values
   * @param {() => void} [onChange]
   * @param {string} [name] Tells the forms of one screen apart.
   */
  constructor(values, onChange, name = 'field') {
    this.values = values;
    this.onChange = onChange;
    this.name = name;
  }

  get isReadable() {
    return ![...this.#drawn.values()].includes(true);
  }

  /** Call this after changing `values` in another way than through a field. */
  changed() {
    this.#refusals.clear();
    this.onChange?.();
    redraw();
  }

  /**
   * @param {Part} owner
   * @param {string} key
   */
  idOf(owner, key) {
    return `${this.name}${pointerTo(this.values, owner)}/${key}`.replace(/\W/g, '-');
  }

  /** Opens what hides a wrong field, and moves the focus to the first one. */
  showProblems() {
    this.wasSubmitted = true;
    redraw();
    for (const details of document.querySelectorAll('details')) details.open ||= !!details.querySelector('.problem');
    focusSoon(`[id^=${this.name}-][aria-invalid=true]`);
  }

  /**
   * Shows a message at a field until something is changed.
   * @param {string} pointer
   * @param {unknown} message
   */
  mark(pointer, message) {
    this.#refusals.set(pointer, message);
  }

  /**
   * Shows the issues of a refusal at their fields. Returns whether each one has a field.
   * @param {unknown} error
   * @param {string} [prefix] The pointer to `values` within the request.
   */
  refuse(error, prefix = '') {
    const issues = (error instanceof ApiError && error.problem?.errors) || [];
    const fields = [...this.#drawn.keys()];
    const placed = issues.filter(({ pointer = '', detail }) => {
      const place = `${pointer.slice(prefix.length)}/`;
      // An issue may concern one item of a field's list, or a whole row of fields.
      const field =
        fields.findLast((field) => place.startsWith(`${field}/`)) ??
        (/\d\/$/.test(place) && fields.find((field) => field.startsWith(place)));
      if (field) this.mark(field, english(detail));
      return field;
    });
    return issues.length > 0 && placed.length === issues.length;
  }

  /**
   * Sends the form as a task. What the API refuses at a field is shown there, anything else fails the task.
   * @param {import('./page.js').Task} task
   * @param {() => Promise<unknown>} work
   */
  submit(task, work) {
    return task.run(() =>
      work().catch((error) => {
        if (!this.refuse(error)) throw error;
        this.showProblems();
      }),
    );
  }

  /** @param {() => unknown} content Draws the fields, which replace those of the last drawing. */
  draw(content) {
    this.#drawn.clear();
    return content();
  }

  /**
   * @param {() => unknown} content Draws the fields.
   * @param {() => unknown} onSubmit Called only if every field can be read.
   */
  view(content, onSubmit, className = 'panel') {
    const submit = (/** @type {Event} */ event) => {
      event.preventDefault();
      if (this.isReadable) onSubmit();
      else this.showProblems();
    };
    return html`<form id=${this.name} class=${className} novalidate autocomplete="off" onSubmit=${submit}>${this.draw(content)}</form>`;
  }

  /**
   * @param {Part} owner
   * @param {string} key
   * @param {Field} field
   */
  #problemOf(owner, key, { kind = 'text', required, min = 0, max = Infinity, check }) {
    const value = owner[key];
    /** @type {import('./types.js').Kind} */
    const { wrong = 'wrongDate', example, show = String } = KINDS[kind];
    if (this.#inputs.get(owner)?.[key]?.isUnreadable) return t(wrong, { example: example?.() ?? '' });
    if (value === undefined || value.length === 0) return required ? text('required') : undefined;
    if (typeof value === 'number' && value < min) return t('atLeast', { limit: show(min) });
    if (typeof value === 'number' && value > max) return t('atMost', { limit: show(max) });
    return check?.(value);
  }

  /**
   * Counts a property among the drawn fields, and returns the problem that it should show.
   * @param {Part} owner
   * @param {string} key
   * @param {Field} field
   */
  problem(owner, key, field) {
    const pointer = `${pointerTo(this.values, owner)}/${key}`;
    const own = this.#problemOf(owner, key, field);
    this.#drawn.set(pointer, Boolean(own));
    return ((this.wasSubmitted || this.#inputs.get(owner)?.[key]?.isLeft) && own) || this.#refusals.get(pointer);
  }

  /**
   * @param {Part} owner
   * @param {string} key
   * @param {Field} field
   */
  field(owner, key, field) {
    const { label, hint, required, min = 0, fallback, shown, store } = field;
    const kind = field.choices ? 'select' : (field.kind ?? 'text');
    const options = field.choices?.map((one) => [one, word(key, one || 'none')]) ?? field.options;
    /** @type {import('./types.js').Kind} */
    const { input, read = (typed) => typed, edit = String } = KINDS[kind];
    const id = this.idOf(owner, key);
    const inputs = this.#inputs.get(owner) ?? {};
    this.#inputs.set(owner, inputs);
    const value = shown ?? owner[key] ?? fallback;
    const problem = this.problem(owner, key, field);
    const original = this.originals.get(owner);
    const isChanged = original && !isSame(original[key] ?? fallback, owner[key] ?? fallback);
    const notes =
      (problem || hint) &&
      html`<div id="${id}-notes">
      ${hint && html`<p class="faint">${text(hint)}</p>`}${problem && html`<p class="problem">${problem}</p>`}
    </div>`;
    const common = { id, 'aria-invalid': String(Boolean(problem)), 'aria-describedby': notes && `${id}-notes` };
    const set = (/** @type {unknown} */ changed) => {
      if (store) store(changed);
      else owner[key] = changed;
      this.changed();
    };

    if (kind === 'check') {
      const toggle = (/** @type {Input} */ { target }) =>
        set(target.checked === fallback && original?.[key] === undefined ? undefined : target.checked);
      return html`<div class="field">
        <label class="choice"><input type="checkbox" ...${common} checked=${Boolean(value)} onChange=${toggle} />${label}</label>
        ${notes}
      </div>`;
    }
    if (kind === 'many' || kind === 'days') {
      const all = options ?? WEEKDAYS.map((day) => [day, weekdayName(day)]);
      const toggle = (/** @type {Input} */ { target }) => {
        const isChosen = (/** @type {string} */ one) => (one === target.value ? target.checked : value?.includes(one));
        const chosen = all.map(([one = '']) => one).filter(isChosen);
        set(chosen.length > 0 || required ? chosen : undefined);
      };
      const box = (/** @type {string[]} */ [one, name = ''], /** @type {number} */ at) => html`<label class="choice">
        <input type="checkbox" ...${at === 0 && common} value=${one} checked=${Boolean(value?.includes(one))} onChange=${toggle} />
        ${isolated(name)}
      </label>`;
      return html`<fieldset class="field many"><legend>${label}</legend><div>${all.map(box)}</div>${notes}</fieldset>`;
    }

    const onInput = (/** @type {Input} */ { target }) => {
      const typed = kind === 'select' ? target.value : target.value.trim();
      const parsed = typed ? read(typed) : undefined;
      // A date field has no value while its date is incomplete.
      inputs[key] = { typed: target.value, isUnreadable: typed ? parsed === undefined : target.validity.badInput };
      set(parsed);
    };
    const onBlur = () => {
      if (inputs[key]) inputs[key].isLeft = true;
      // Later, because a browser also reports the loss of focus while preact removes the field.
      if (this.#problemOf(owner, key, field)) queueMicrotask(redraw);
    };
    const properties = {
      ...common,
      ...input,
      // The keyboards for numbers have no minus sign.
      ...(min < 0 && { inputmode: 'text', dir: 'ltr' }),
      class: isChanged ? 'changed' : undefined,
      'aria-required': required ? 'true' : undefined,
      value: (kind === 'select' ? undefined : inputs[key]?.typed) ?? (value === undefined ? '' : edit(value)),
      onInput,
      onBlur,
    };
    const choices = options?.map(([one, name]) => html`<option value=${one}>${name}</option>`);
    const isLong = kind === 'long' || kind === 'lines';
    const was = isChanged && /whole|money|percent|taxRate|time/.test(kind) && original[key] !== undefined;
    return html`<div class="field ${kind}">
      <span><label for=${id}>${label}</label> ${was && html`<span class="was">${t('was', { value: edit(original[key]) })}</span>`}</span>
      ${isLong && html`<textarea rows="3" dir="auto" ...${properties} />`}
      ${kind === 'select' && html`<select ...${properties}>${choices}</select>`}
      ${!isLong && kind !== 'select' && html`<input ...${properties} />`}
      ${notes}
    </div>`;
  }

  /**
   * A question with a few answers that each need a sentence.
   * @param {string} key A property of `values`.
   * @param {unknown} legend
   * @param {[value: string, name: unknown, explanation: unknown][]} answers
   */
  radios(key, legend, answers) {
    const choose = (/** @type {Input} */ { target }) => {
      this.values[key] = target.value;
      this.changed();
    };
    const radio = (/** @type {unknown[]} */ [value, name, explanation]) => html`<label class="choice">
      <input type="radio" name=${key} value=${value} checked=${this.values[key] === value} onChange=${choose} />
      <span><b>${name}</b><br />${explanation}</span>
    </label>`;
    return html`<fieldset><legend>${legend}</legend>${answers.map(radio)}</fieldset>`;
  }
}
