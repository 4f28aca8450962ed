/**
 * Asks for the names and answers of a sale before its payment, or corrects those of a booking. Staff may leave any of
 * them out. They are personal data, so they never enter `saved`.
 * @import { AnswerForm, Answers, Question } from '../office/answers.js'
 * @import { Sold } from './types.js'
 */
import { MAX_ANSWER, MAX_NAME, answersBody, optionsOf, typedOf } from '../office/answers.js';
import { formatNumber } from '../texts.js';
import { html, isolated } from '../view.js';
import { decision, heading, keepKeys, submitting } from './parts.js';
import { pathOf } from './purchase.js';
import { get, put, showFailure } from './server.js';
import { changes, saved, state, update } from './state.js';
import { itemName, readSlot, text } from './words.js';

// The next cart is another visitor's.
changes.addEventListener('change', () => {
  if (state.answers?.isOfCart && saved.cart.lines.length === 0) state.answers = undefined;
});

/** @param {AnswerForm} form */
const kindOf = ({ id, ticket }) => (ticket ? `${ticket.slot.split('@')[0]}/${ticket.unit}` : id);

/**
 * Reads the forms of a sale. If the cart was held before, its answers stay, by product, unit and position.
 * @param {Sold} sold
 */
export async function loadAnswers(sold) {
  const [before, isOfCart] = [state.answers, sold.id === saved.sale?.id];
  /** @type {Answers} */
  const { forms } = await get(`${pathOf(sold)}/answers`);
  const typed = typedOf(forms);
  if (isOfCart && before?.isOfCart) {
    const left = [...before.forms];
    for (const form of forms) {
      const at = left.findIndex((other) => kindOf(other) === kindOf(form));
      if (at >= 0) typed[form.id] = before.typed[left.splice(at, 1)[0].id];
    }
  }
  update({ answers: { id: sold.id, forms, typed, isOfCart }, problem: undefined });
}

/**
 * Stores what was typed, also for the hold that replaces an expired one. Returns whether the page still had it.
 * @param {Sold} sold
 */
export async function storeAnswers(sold) {
  const { answers } = state;
  if (answers?.forms.length) await put(`${pathOf(sold)}/answers`, answersBody(answers.forms, answers.typed));
  return Boolean(answers);
}

/**
 * @param {Record<string, any>} owner
 * @param {Pick<Question, 'id' | 'label' | 'description' | 'required'>} question
 * @param {number} maxLength
 * @param {string[][]} [options]
 */
function answerField(owner, { id, label, description, required }, maxLength, options) {
  const onInput = (/** @type {{ target: HTMLInputElement }} */ { target }) => (owner[id] = target.value);
  const common = { value: owner[id] ?? '', onInput };
  const control = options
    ? html`<select ...${common} onKeyDown=${keepKeys}>${options.map(([value, name]) => html`<option value=${value}>${name}</option>`)}</select>`
    : html`<input type="text" dir="auto" autocomplete="off" spellcheck=${false} maxlength=${maxLength} ...${common} />`;
  return html`<label class="field">
    <span>${isolated(label)}${!required && html` <small>${text('optional')}</small>`}</span>
    ${control}${description && html`<small>${isolated(description)}</small>`}
  </label>`;
}

/**
 * @param {Sold} sold
 * @param {() => unknown} back
 * @param {(isStored: boolean) => unknown} next
 */
export function answersScreen(sold, back, next) {
  const { forms, typed = {} } = state.answers?.id === sold.id ? state.answers : {};
  const tickets = forms?.filter(({ ticket }) => ticket) ?? [];
  const person = (/** @type {AnswerForm} */ form) => {
    const { id, ticket, questions } = form;
    const title =
      ticket && `${formatNumber(tickets.indexOf(form) + 1)} · ${itemName(ticket)} · ${readSlot(ticket.slot).name}`;
    return html`<fieldset key=${id} class="person">
      <legend>${isolated(title ?? text('buyer'))}</legend>
      ${form.asks_name && answerField(typed[id], { id: 'name', label: text('name'), required: true }, MAX_NAME)}
      ${questions.map((question) => answerField(typed[id].answers, question, MAX_ANSWER, optionsOf(question, text)))}
    </fieldset>`;
  };
  const submit = () => (forms ? storeAnswers(sold).then(next) : loadAnswers(sold)).catch(showFailure);
  return html`<form class="work" onSubmit=${submitting(submit)}>
    ${heading(text('namesAndAnswers'))} ${forms?.map(person)}
    ${saved.sale && html`<div><button type="button" onClick=${() => next(false)}>${text('withoutAnswers')}</button></div>`}
    ${decision(text('back'), back, text(saved.sale ? 'next' : 'save'))}
  </form>`;
}
