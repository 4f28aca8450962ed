/** The visitors of a day with their names and answers, one row for each ticket, and the same list as CSV. */
import { html, isolated } from '../../view.js';
import { download } from '../client.js';
import { Form } from '../form.js';
import { VENUE, localName, museum, productName, today, validDay, venue } from '../museum.js';
import { Resource, Task, address, go, query } from '../page.js';
import { pager, readPage } from '../paging.js';
import { failure, heading, nothing, show, table, taskButton } from '../parts.js';
import { t, text, unitName, when } from '../words.js';

/** @typedef {import('../types.js').Part} Part */

/**
 * @param {Part} visitor
 * @param {Part[]} questions
 */
function row({ reference, name, product, unit, starts_at: start, status, answers = {} }, questions) {
  const answer = (/** @type {[string, any]} */ [id, value]) => html`<p>
    <span class="faint">${isolated(questions.find((question) => question.id === id)?.label ?? id)}</span>
    ${' '}${typeof value === 'boolean' ? text(value ? 'yes' : 'no') : isolated(value)}
  </p>`;
  return [
    html`<a href=${address('booking', { reference })}><bdi>${reference}</bdi></a>`,
    name && html`<b>${isolated(name)}</b>`,
    isolated(`${when(start, 'time')} · ${productName(product)} · ${unitName(product, unit)}`),
    Object.entries(answers).map(answer),
    ['inside', 'outside', 'used'].includes(status) ? text('came') : status === 'no_show' && text('didNotCome'),
  ];
}

/** @param {import('../types.js').Given} parameters */
export function open(parameters) {
  const { product, cursor } = parameters;
  const day = validDay(parameters.day) ?? today();
  const [path, filter] = [`${VENUE}/visitors`, { date: day, product }];
  const found = new Resource(() => readPage(path, { ...filter, cursor }, 'visitors'));
  const form = new Form({ day, product });
  const task = new Task();
  const options = [['', text('all')], ...museum.catalogue.products.map((one) => [one.id, localName(one)])];
  const fields = () => html`
    ${form.field(form.values, 'day', { label: text('day'), kind: 'date', required: true })}
    ${form.field(form.values, 'product', { label: text('product'), kind: 'select', options })}
    <button>${text('show')}</button>`;
  const csv = () => download(path + query({ ...filter, format: 'csv' }), `${venue}-visitors-${day}.csv`);
  const labels = [text('reference'), text('field_name'), text('visit'), text('field_questions'), text('state')];
  const view = () => html`
    ${heading(text('visitorList'), taskButton(task, text('downloadCsv'), csv, 'main'))}
    ${failure(task.error)}
    <div class="panel filters">${form.view(fields, () => go(address('visitors', form.values), { focus: '#found' }), 'filter')}</div>
    <section class="panel">
      <h2 id="found" tabindex="-1">${t('visitsOn', { day: when(day, 'long') })}</h2>
      ${show(found, ({ items, next, last }) => [
        items.length > 0
          ? table(
              labels,
              items.map((visitor) => row(visitor, last.questions)),
              { className: 'stack' },
            )
          : nothing(next ? 'noneYet' : 'noBookings'),
        pager('visitors', parameters, next),
      ])}
    </section>`;
  return { view, focus: cursor && '#found' };
}
