/** A list of invoices and credit notes, each with its PDF and, if it is a fiscal one, its XRechnung. */
import { html } from '../view.js';
import { download } from './client.js';
import { failure, hidden, table, taskButton } from './parts.js';
import { money, text, when, word } from './words.js';

/**
 * @param {import('./types.js').Invoice[]} documents
 * @param {string} path The route that has listed them.
 * @param {import('./page.js').Task} task
 */
export function documentTable(documents, path, task) {
  /** @type {(number: string, label: string, suffix: string) => unknown} */
  const file = (number, label, suffix) =>
    taskButton(task, [label, hidden(` ${number}`)], () =>
      download(`${path}/${encodeURIComponent(number)}${suffix}`, `${number}${suffix || '.pdf'}`),
    );
  const rows = documents.map(({ number, kind, issued_at: issued, total, notice }) => [
    html`<bdi>${number}</bdi>`,
    word('document', kind),
    when(issued, 'full'),
    html`<bdi>${money({ ...total, amount: Math.abs(total.amount) * (kind === 'invoice' ? 1 : -1) })}</bdi>`,
    [file(number, 'PDF', ''), !notice && [' ', file(number, 'XRechnung', '.xml')]],
  ]);
  const labels = [text('number'), text('field_kind'), text('time'), `#${text('sum')}`, hidden('PDF')];
  return [failure(task.error), table(labels, rows, { className: 'stack actions' })];
}
