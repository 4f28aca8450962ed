/** The invoices and credit notes of a period, and the files for the accountant and for a certified till. */
import { html } from '../../view.js';
import { download } from '../client.js';
import { documentTable } from '../documents.js';
import { VENUE, museum, venue } from '../museum.js';
import { Resource, Task, query } from '../page.js';
import { pager, readPage } from '../paging.js';
import { effect, failure, heading, nothing, panel, show, taskButton } from '../parts.js';
import { choosePeriod } from '../period.js';
import { text, when } from '../words.js';

/** @param {import('../types.js').Given} parameters */
export function open(parameters) {
  const period = choosePeriod('invoices', parameters, 'month');
  const { from, to } = period;
  const path = `${VENUE}/documents`;
  const found = new Resource(() => readPage(path, { from, to, cursor: parameters.cursor }, 'documents'));
  const [exports, pdfs] = [new Task(), new Task()];

  /** @type {(label: unknown, route: string, format: string, extension?: string) => unknown} */
  const file = (label, route, format, extension = 'csv') =>
    taskButton(exports, label, () =>
      download(`${VENUE}/${route}${query({ from, to, format })}`, `${venue}-${route}-${from}-${to}.${extension}`),
    );
  function view() {
    const { seller } = museum.catalogue;
    const files = html`
      <div class="tools">
        ${file(`${text('journal')} (CSV)`, 'journal', 'csv')}
        ${file(`${text('journal')} (DATEV)`, 'journal', 'datev')}
        ${file(`${text('journal')} (hledger)`, 'journal', 'hledger', 'journal')}
        ${file(`${text('journal')} (Xero)`, 'journal', 'xero')}
        ${file(`${text('tillExport')} (CSV)`, 'till-export', 'csv')}
        ${file(`${text('tillExport')} (JSON)`, 'till-export', 'json', 'json')}
      </div>
      ${failure(exports.error)}
      ${seller?.certified_till && html`<ul class="effects">${effect('warn', text('notFiscal'), text('useTillExport'))}</ul>`}`;
    const list = show(found, ({ items, next }) => [
      items.length > 0 ? documentTable(items, path, pdfs) : nothing(seller ? 'noDocuments' : 'noSeller'),
      pager('invoices', parameters, next),
    ]);
    return html`
      ${heading(text('invoices'), period.choice())}
      ${period.dates()}
      ${panel(text('forAccountant'), files)}
      ${panel(`${when(from, 'date')} – ${when(to, 'date')}`, list)}`;
  }
  return { view };
}
