/** The names and answers of a sale, as the counter and the manager's page edit them: every value is a text. */

/**
 * @typedef {{ value: string, label: string }} Option
 * @typedef {{ id: string, label: string, description?: string, kind: string, required: boolean, options?: Option[], value?: string | boolean }} Question
 * @typedef {{ id: string, asks_name: boolean, name?: string, ticket?: { slot: string, unit: string }, questions: Question[] }} AnswerForm
 * @typedef {{ forms: AnswerForm[], names?: Record<string, string> }} Answers
 * @typedef {Record<string, { name?: string, answers: Record<string, string | undefined> }>} Typed By form.
 */

export const MAX_NAME = 100;
export const MAX_ANSWER = 300;

/**
 * @param {AnswerForm[]} forms
 * @returns {Typed}
 */
export const typedOf = (forms) =>
  Object.fromEntries(
    forms.map(({ id, name, questions }) => {
      const answers = questions.map((question) => [question.id, question.value?.toString()]);
      return [id, { name, answers: Object.fromEntries(answers) }];
    }),
  );

/**
 * The body of the request that stores what was typed.
 * @param {AnswerForm[]} forms
 * @param {Typed} typed
 */
export function answersBody(forms, typed) {
  const entries = forms.map(({ id, asks_name: asksName, questions }) => {
    const answers = questions.map((question) => {
      const value = typed[id].answers[question.id] || undefined;
      return [question.id, value && question.kind === 'yes_no' ? value === 'true' : value];
    });
    return [id, { name: asksName ? typed[id].name : undefined, answers: Object.fromEntries(answers) }];
  });
  return { forms: Object.fromEntries(entries) };
}

/**
 * Value and name of each possible answer; nothing for a text.
 * @param {Question} question
 * @param {(key: 'yes' | 'no') => string} text
 */
export function optionsOf({ kind, options = [] }, text) {
  if (kind === 'text') return undefined;
  const yesNo = [
    { value: 'true', label: text('yes') },
    { value: 'false', label: text('no') },
  ];
  return [['', ''], ...(kind === 'yes_no' ? yesNo : options).map(({ value, label }) => [value, label])];
}
