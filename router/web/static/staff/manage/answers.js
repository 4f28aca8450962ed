/** The names and answers of a booking, which a manager corrects or erases. */
import { MAX_ANSWER, MAX_NAME, answersBody, optionsOf, typedOf } from '../office/answers.js';
import { html, isolated } from '../view.js';
import { send } from './client.js';
import { Form } from './form.js';
import { productName } from './museum.js';
import { Task, focusSoon, go } from './page.js';
import { failure, panel, taskButton } from './parts.js';
import { t, text, unitName } from './words.js';

/** @typedef {import('../office/answers.js').AnswerForm} AnswerForm */

/** @param {number} n */
const atMost = (n) => (/** @type {string} */ typed) => [...typed].length > n && t('tooLong', { n });

/**
 * Returns the function that draws the panel.
 * @param {string} path The route of the answers.
 * @param {AnswerForm[]} forms
 */
export function answersPanel(path, forms) {
  const typed = typedOf(forms);
  const form = new Form({ forms: typed }, undefined, 'answers');
  const task = new Task();
  let isErasing = false;

  // Both requests can be repeated. `write` would leave the names in the browser's storage.
  const save = async () => {
    await send('PUT', path, { body: answersBody(forms, typed) });
    go(location.hash, { message: text('saved') });
  };
  const erase = async () => {
    await send('DELETE', path);
    go(location.hash, { message: text('answersErased') });
  };
  const toggle = () => [(isErasing = !isErasing), focusSoon(isErasing ? '#erase-question' : '#erase')];

  /** @param {AnswerForm} person */
  function fieldsOf({ id, ticket, asks_name: asksName, questions }) {
    const answers = questions.map((question) => {
      const options = optionsOf(question, text);
      const field = { label: isolated(question.label), options, check: atMost(MAX_ANSWER) };
      return form.field(typed[id].answers, question.id, { ...field, kind: options ? 'select' : 'text' });
    });
    return html`<fieldset>
      <legend>${ticket ? isolated(`${unitName(ticket.slot, ticket.unit)} · ${productName(ticket.slot)}`) : text('buyer')}</legend>
      <div class="fields">${asksName && form.field(typed[id], 'name', { label: text('field_name'), check: atMost(MAX_NAME) })}${answers}</div>
    </fieldset>`;
  }
  const question = () => html`<p id="erase-question" tabindex="-1">${text('eraseQuestion')}</p>
    <div class="decide"><button type="button" onClick=${toggle}>${text('back')}</button>${taskButton(task, text('eraseNow'), erase, 'main')}</div>`;
  const buttons = () => html`<div class="decide">
    <button type="button" id="erase" onClick=${toggle}>${text('erase')}</button>
    <button aria-disabled=${String(task.busy)}>${text('save')}</button>
  </div>`;
  const fields = () => [forms.map(fieldsOf), failure(task.error), isErasing ? question() : buttons()];
  return () =>
    forms.length > 0 &&
    panel(
      text('namesAndAnswers'),
      form.view(fields, () => form.submit(task, save), 'group'),
    );
}
