/**
 * A screen that edits one part of the catalogue: its form, and beside it a dry run of the changes. Only changes whose
 * dry run is shown can be saved, and only onto the revision that the form began with. If somebody else was faster, the
 * form's changes are put on top of theirs and shown again.
 */
import { hasStatus } from '../api.js';
import { html, isolated } from '../view.js';
import { differences, isSame, merge, mergePatch, tidy } from './changes.js';
import { send, write } from './client.js';
import { fieldOf } from './fields.js';
import { Form } from './form.js';
import { ADMIN, museum, readCatalogue } from './museum.js';
import { Resource, Task, address, focusSoon, go, page, redraw } from './page.js';
import { effect, failure, heading, nothing, show, taskButton } from './parts.js';
import { changeList, consequences, languageName } from './preview.js';
import { t, text, word } from './words.js';

/**
 * @typedef {import('./types.js').Part} Part
 * @typedef {import('./types.js').Preview} Preview
 */

/** The dry run starts after this pause in typing. */
const TYPING_MS = 400;
const LANGUAGES = ['ar', 'de', 'en', 'es', 'fr', 'ja', 'pt'];

/**
 * An id for something new that no other item has.
 * @param {string} name
 * @param {Part[]} others
 * @param {string} fallback For a name without Latin letters.
 */
export function freeId(name, others, fallback) {
  const words = name
    .toLowerCase()
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .slice(0, 24)
    .match(/[a-z0-9]+/g);
  const stem = words?.join('-') ?? fallback;
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? stem : `${stem}-${number}`;
    if (!others.some((other) => other.id === id)) return id;
  }
}

export class Editor {
  /**
   * The stored part; nothing if it is new.
   * @type {Part | undefined}
   */
  base;
  form = new Form({});
  #tag = '';
  #isRemoving = false;
  /**
   * The dry run of the form as it is now.
   * @type {{ preview?: Preview, error?: unknown, isAtFields?: boolean } | undefined}
   */
  #checked;
  /** Counts the form's changes, so that the answer to an earlier state is ignored. */
  #version = 0;
  #timer = 0;
  /**
   * What somebody else has changed in this part since the form was opened.
   * @type {import('./types.js').Change[]}
   */
  #theirs = [];
  #task = new Task();

  /** @param {import('./types.js').Subject} subject */
  constructor(subject) {
    this.subject = subject;
    this.loaded = new Resource(async () => {
      const { catalogue, tag } = await readCatalogue();
      this.#begin(subject.pick(catalogue), tag);
      return true;
    });
  }

  /**
   * @param {Part | undefined} base
   * @param {string} tag
   * @param {Part | undefined} [values]
   */
  #begin(base, tag, values = base ?? this.subject.fresh) {
    [this.base, this.#tag, this.#checked, this.#isRemoving] = [base, tag, undefined, false];
    this.#version += 1;
    this.form = new Form(structuredClone(values ?? {}), () => this.#onChange());
    if (!base) return;
    this.form.originals.set(this.form.values, base);
    for (const unit of this.form.values.units ?? []) {
      const stored = base.units.find((/** @type {Part} */ { id }) => id === unit.id);
      if (stored) this.form.originals.set(unit, stored);
    }
  }

  /** The part as it would be saved. */
  get #wanted() {
    const values = tidy(this.form.values) ?? {};
    return tidy(this.subject.finish?.(values) ?? values);
  }

  get #changes() {
    return differences(this.base ?? this.subject.fresh, this.base ? this.#wanted : this.form.values);
  }

  isUnsaved() {
    return Boolean(this.loaded.data) && this.#changes.length > 0;
  }

  #request() {
    const { list, patch } = this.subject;
    const wanted = this.#wanted;
    const headers = { 'If-Match': this.#tag };
    if (!list) {
      const body = mergePatch(this.base, wanted);
      return { method: 'PATCH', path: `${ADMIN}/catalogue`, body: patch ? { [patch]: body } : body, headers };
    }
    const path = `${ADMIN}/catalogue/${list}/${encodeURIComponent(wanted.id)}`;
    return this.#isRemoving ? { method: 'DELETE', path, headers } : { method: 'PUT', path, body: wanted, headers };
  }

  #onChange() {
    [this.#checked, this.#isRemoving, this.#task.error, page.message] = [undefined, false, undefined, undefined];
    this.#version += 1;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(), TYPING_MS);
  }

  async #check() {
    clearTimeout(this.#timer);
    if (!this.#isRemoving && !(this.form.isReadable && this.isUnsaved())) return;
    const version = this.#version;
    const { method, path, body, headers } = this.#request();
    try {
      const { preview } = await send(method, `${path}?dry_run=true`, { body, headers });
      if (version === this.#version) this.#checked = { preview };
    } catch (error) {
      if (version !== this.#version) return;
      if (hasStatus(error, 412)) await this.#catchUp().catch((error) => (this.#checked = { error }));
      else this.#refused(error);
    }
    redraw();
  }

  /** @param {unknown} error */
  #refused(error) {
    const { patch } = this.subject;
    this.#checked = { error, isAtFields: this.form.refuse(error, patch && `/${patch}`) };
  }

  /** Moves the form to the newest revision, and checks it again. */
  async #catchUp() {
    const { catalogue, tag } = await readCatalogue();
    const theirs = this.subject.pick(catalogue);
    if (isSame(theirs, this.base)) this.#tag = tag;
    else if (!theirs) return this.#leave(text('removedMeanwhile'));
    else {
      this.#theirs.push(...differences(this.base, theirs));
      this.#begin(theirs, tag, merge(this.base, this.form.values, theirs));
    }
    redraw();
    await this.#check();
  }

  /** @param {unknown} message */
  #leave(message, target = address('products')) {
    this.#begin(this.base, this.#tag);
    go(target, { message });
  }

  async #save() {
    const { method, path, body, headers } = this.#request();
    const shown = this.#checked?.preview;
    let answer;
    try {
      answer = await write(method, path, body, { headers });
    } catch (error) {
      if (hasStatus(error, 400, 422)) return this.#refused(error);
      if (!hasStatus(error, 412)) throw error;
      const before = this.base;
      await this.#catchUp();
      // Their change was elsewhere, and has no effect on what the preview has promised.
      if (this.base === before && isSame(shown, this.#checked?.preview)) await this.#save();
      else if (this.isUnsaved()) focusSoon('#effects');
      return;
    }
    const { bookings } = answer.preview.dropped;
    const decide = html`<a href=${address('close', { dropped: true })}>${t('decideAbout', { n: bookings })}</a>`;
    const message = [text(this.#isRemoving ? 'removed' : 'saved'), ' ', bookings > 0 && decide];
    this.#leave(message, this.#isRemoving || !this.base ? undefined : location.hash);
  }

  /**
   * Fields of an object within the form.
   * @param {Part} owner
   * @param {(string | false)[]} keys
   * @param {Record<string, Partial<import('./types.js').Field>>} [special] What differs from `fields.js`, by key.
   */
  fields(owner, keys, special = {}) {
    const field = (/** @type {string} */ key) => this.form.field(owner, key, { ...fieldOf(key), ...special[key] });
    return html`<div class="fields">${keys.map((key) => key && field(key))}</div>`;
  }

  /**
   * A folded part of the form. Its title says whether one of its keys is set.
   * @param {import('./types.js').TextKey} title
   * @param {string[]} keys
   * @param {unknown} content
   */
  section(title, keys, content, owner = this.form.values) {
    const isUsed = keys.some((key) => tidy(owner[key]) !== undefined && owner[key].length !== 0);
    return html`<details key=${title}>
      <summary>${text(title)}${isUsed && html` <b class="in-use">${text('inUse')}</b>`}</summary>
      <div class="group">${content}</div>
    </details>`;
  }

  /**
   * Fields for the other languages of the shop, and for those that the part already has.
   * @param {Part} owner
   * @param {string[]} keys
   */
  translations(owner, keys) {
    const all = (owner.translations ??= {});
    const tags = [...new Set([...LANGUAGES, ...Object.keys(all)])].filter((tag) => tag !== museum.catalogue.language);
    const language = (/** @type {string} */ tag) => {
      // The translation of a question needs its label.
      const isNeeded = (/** @type {string} */ key) => key === 'label' && keys.some((other) => all[tag]?.[other]);
      const labels = keys.map((key) => [
        key,
        { label: `${word('field', key)} (${languageName(tag)})`, required: isNeeded(key) },
      ]);
      return this.fields((all[tag] ??= {}), keys, Object.fromEntries(labels));
    };
    return html`<details><summary>${text('translations')}</summary>${tags.map(language)}</details>`;
  }

  /**
   * A button that adds a row to a list of the form, and moves the focus to the row's field `key`.
   * @param {string} list
   * @param {Part} row
   * @param {string} key
   * @param {import('./types.js').TextKey} label
   */
  addButton(list, row, key, label) {
    const add = () => {
      (this.form.values[list] ??= []).push(row);
      this.form.changed();
      const id = this.form.idOf(row, key);
      document.getElementById(id)?.closest('details')?.setAttribute('open', '');
      focusSoon(`#${id}`);
    };
    return html`<button type="button" id="add-${list}" onClick=${add}>${text(label)}</button>`;
  }

  /**
   * @param {string} list
   * @param {Part} row
   * @param {import('./types.js').TextKey} label
   */
  removeButton(list, row, label) {
    const remove = () => {
      this.form.values[list] = this.form.values[list].filter((/** @type {Part} */ other) => other !== row);
      this.form.changed();
      focusSoon(`#add-${list}`);
    };
    return html`<button type="button" onClick=${remove}>${text(label)}</button>`;
  }

  /** The Enter key leads to the preview, and never saves. */
  async #review() {
    if (!this.#checked?.preview) await this.#check();
    if (this.#checked?.isAtFields) this.form.showProblems();
    else focusSoon('#effects');
  }

  #effects() {
    const changes = this.#changes;
    const { preview, error, isAtFields } = this.#checked ?? {};
    const isIdle = changes.length === 0 && this.base && !this.#isRemoving;
    const isWrong = !this.#isRemoving && (isAtFields || !this.form.isReadable);
    const isEdit = this.base && !this.#isRemoving;
    const discard = () => {
      this.#theirs = [];
      this.#begin(this.base, this.#tag);
      focusSoon('h1');
    };
    const label = isEdit ? t('saveChanges', { n: changes.length }) : text(this.#isRemoving ? 'remove' : 'create');
    const save = preview
      ? taskButton(this.#task, label, () => this.#save(), 'main')
      : html`<button type="button" aria-disabled="true"><span>${label}</span></button>`;
    return html`<section class="panel preview" aria-labelledby="effects">
      <h2 id="effects" tabindex="-1">${isEdit && !isIdle ? t('whatChangesDo', { n: changes.length }) : text('preview')}</h2>
      ${
        this.#theirs.length > 0 &&
        html`<div class="conflict" role="alert">
        <p><b>${text('changedMeanwhile')}</b></p>
        ${changeList(this.#theirs)}
        <p>${text(isIdle ? 'nothingLeft' : 'checkAgain')}</p>
      </div>`
      }
      ${isIdle && !isWrong && nothing('noChanges')}
      ${isEdit && !isWrong && changes.length > 0 && changeList(changes)}
      <div class="outcome" aria-live="polite">
        ${isWrong && html`<p class="faint">${text('completeForm')}</p>`}
        ${this.#isRemoving && html`<ul class="effects">${effect('warn', text('saleEnds'))}</ul>`}
        ${preview && consequences(preview)}
        ${!isIdle && !isWrong && !this.#checked && html`<p class="faint">${text('checking')}</p>`}
      </div>
      ${failure(this.#task.error ?? (isAtFields ? undefined : error))}
      ${
        (!isIdle || isWrong) &&
        html`<div class="decide">
        <button type="button" onClick=${discard}>${text('discard')}</button>
        ${isWrong || error ? html`<button form="field">${text('showPreview')}</button>` : save}
      </div>`
      }
    </section>`;
  }

  #content() {
    const { subject, base } = this;
    if (!base && !subject.fresh) return nothing('notThere');
    const remove = () => {
      this.#begin(base, this.#tag);
      this.#isRemoving = true;
      void this.#review();
    };
    const fields = () => [
      subject.fields(this.form.values, this),
      // Without a submit button, the Enter key does nothing.
      html`<input type="submit" hidden />`,
      base &&
        subject.remove &&
        html`<button type="button" class="last" onClick=${remove}>${text(subject.remove)}</button>`,
    ];
    return html`<div class="split">${this.form.view(fields, () => this.#review())}${this.#effects()}</div>`;
  }

  view() {
    return [heading(isolated(this.subject.title(this.base))), show(this.loaded, () => this.#content())];
  }
}
