/** The reports of a period. Each is a table with a bar in every row, and can be downloaded as the API's CSV. */
import { html, isolated } from '../../view.js';
import { download, read } from '../client.js';
import { VENUE, localName, museum, productName, productOf, venue } from '../museum.js';
import { Resource, Task, address, query } from '../page.js';
import { bar, chooser, failure, heading, hidden, nothing, show, table, taskButton } from '../parts.js';
import { choosePeriod } from '../period.js';
import { amount, count, feeName, money, t, text, unitName, when, word } from '../words.js';

/**
 * @typedef {import('../types.js').Part} Part
 * @typedef {import('../types.js').Report} Report
 */

/** Each museum that has sold passes takes two requests. Further ones are shown by their ids. */
const NAMED_ISSUERS = 20;

/** @param {import('../../types.js').Money} [value] */
const minor = (value) => value?.amount ?? 0;

/**
 * @param {Part} sales
 * @param {string} channel
 */
const ofChannel = (sales, channel) =>
  minor(sales.channels.find((/** @type {Part} */ row) => row.channel === channel)?.amount);

/**
 * The first column has the bar, unless `bar` names its parts.
 * @type {Record<string, (data: any) => Report>}
 */
const REPORTS = {
  sales({ rows, total, from, to }) {
    /** @type {string[]} */
    const channels = total.channels.map((/** @type {Part} */ { channel }) => channel);
    return {
      name: [
        text(from === to ? 'hour' : 'day'),
        (row) => (from === to ? when(row.starts_at, 'time') : when(row.day, 'short')),
      ],
      rows: channels.length > 0 ? rows : [],
      columns: [
        [museum.catalogue.currency, (row) => minor(row.amount), amount],
        ...channels.map(
          (name) =>
            /** @type {Report['columns'][number]} */ ([word('channel', name), (row) => ofChannel(row, name), amount]),
        ),
        [text('refunds'), (row) => -minor(row.refunds), amount],
        [text('tickets'), (row) => row.tickets, count],
      ],
      bar: [
        [word('channel', 'web'), (row) => ofChannel(row, 'web')],
        [text('elsewhere'), (row) => minor(row.amount) - ofChannel(row, 'web')],
      ],
    };
  },
  revenue: ({ rows }) => ({
    name: [
      text('what'),
      ({ product, unit }) =>
        isolated(productOf(product) ? `${productName(product)} · ${unitName(product, unit)}` : goodName(product, unit)),
    ],
    rows,
    columns: [
      [museum.catalogue.currency, (row) => minor(row.gross), amount],
      [text('quantity'), (row) => row.quantity, count],
      [text('tax'), (row) => minor(row.tax), amount],
      [text('net'), (row) => minor(row.net), amount],
    ],
  }),
  footfall: ({ days, hours, from, to }) => ({
    name:
      from === to
        ? [
            text('hour'),
            (row) =>
              isolated(
                `${when(row.hour, 'time')} · ${row.product === 'goods:pass' ? text('passes') : productName(row.product)}`,
              ),
          ]
        : [text('day'), (row) => when(row.day, 'short')],
    rows: from === to ? hours : days,
    columns: [
      [text('came'), (row) => row.visitors, count],
      [text('entries'), (row) => row.entered, count],
      [text('exits'), (row) => row.left, count],
    ],
  }),
  passes: ({ rows, issuers }) => ({
    name: [
      text('day'),
      ({ day, issuer, good }) => {
        const [seller, name] = [
          issuers[issuer]?.name ?? issuer,
          issuers[issuer]?.goods.find((/** @type {Part} */ { id }) => id === good)?.name ?? good,
        ];
        return isolated(`${when(day, 'short')} · ${name} · ${seller}`);
      },
    ],
    rows,
    columns: [[text('entries'), (row) => row.entries, count]],
  }),
  'no-shows': ({ rows }) => ({
    name: [text('day'), (row) => isolated(`${when(row.day, 'short')} · ${productName(row.product)}`)],
    rows,
    columns: [
      [text('sold'), (row) => row.sold, count],
      [text('came'), (row) => row.admitted, count],
      [text('didNotCome'), (row) => row.no_shows, count],
    ],
    bar: [
      [text('came'), (row) => row.admitted],
      [text('didNotCome'), (row) => row.no_shows],
    ],
  }),
  payments: ({ days }) => ({
    name: [text('day'), (row) => when(row.day, 'short')],
    rows: days,
    columns: [
      [text('paid'), (row) => minor(row.captured), amount],
      [text('refunds'), (row) => -minor(row.refunded), amount],
      [text('fees'), (row) => -minor(row.fees), amount],
      [text('balance'), (row) => minor(row.balance), amount],
    ],
  }),
};

/**
 * The name of a row that belongs to no product: a good, a fee, or a product that was removed.
 * @param {string} product
 * @param {string} unit
 */
const goodName = (product, unit) =>
  product.startsWith('goods:')
    ? localName(museum.catalogue.goods?.find(({ id }) => id === unit) ?? { name: feeName(unit) })
    : `${product} · ${unit}`;

/**
 * Adds the names and goods of the museums that have sold the passes. Where that fails, the rows show ids.
 * @param {{ rows: Part[] }} report
 */
async function withIssuers(report) {
  /** @type {Part} */
  const issuers = {};
  const load = async (/** @type {string} */ id) => {
    const [{ name }, { goods }] = await Promise.all([read(`/v1/venues/${id}`), read(`/v1/venues/${id}/goods`)]);
    issuers[id] = { name, goods };
  };
  await Promise.allSettled([...new Set(report.rows.map(({ issuer }) => issuer))].slice(0, NAMED_ISSUERS).map(load));
  return { ...report, issuers };
}

/**
 * @param {Report} report
 * @param {string} label
 */
function reportTable({ name: [title, nameOf], rows, columns, bar: parts }, label) {
  if (rows.length === 0) return nothing('nothingInPeriod');
  const [[mainLabel, main, format], ...others] = /** @type {[Report['columns'][0], ...Report['columns']]} */ (columns);
  const classes = ['one', 'two'];
  const sizes = (/** @type {Part} */ row) =>
    (parts ?? [['', main]]).map(
      ([, size], at) => /** @type {[string, number]} */ ([classes[at], Math.max(0, size(row))]),
    );
  const longest = Math.max(...rows.map((row) => sizes(row).reduce((sum, [, size]) => sum + size, 0)));
  const key = parts?.map(
    ([name], at) =>
      html`<span class="key"><svg viewBox="0 0 16 16" aria-hidden="true"><path class=${classes[at]} d="M1 1h14v14H1z" /></svg> ${name}</span>`,
  );
  /** @type {(name: unknown, of: Part[], chart?: unknown) => unknown[]} */
  const line = (name, of, chart) => {
    const sum = (/** @type {(row: Part) => number} */ value) => of.reduce((sum, row) => sum + value(row), 0);
    return [name, html`<b>${format(sum(main))}</b>`, chart, ...others.map(([, value, format]) => format(sum(value)))];
  };
  const all = table(
    [title, `#${mainLabel}`, hidden(text('chart')), ...others.map(([name]) => `#${name}`)],
    rows.map((row) => line(nameOf(row), [row], bar(longest, sizes(row)))),
    { sum: line(text('sum'), rows), className: 'report bars', scroll: label },
  );
  return [key && html`<p class="legend faint">${key}</p>`, all];
}

/** @param {import('../types.js').Given} parameters */
export function open(parameters) {
  const kind = Object.keys(REPORTS).find((kind) => kind === parameters.kind) ?? 'sales';
  const period = choosePeriod('reports', parameters, 'fortnight');
  const { from, to } = period;
  const route = kind === 'sales' && from === to ? 'sales-by-hour' : kind;
  const path = `${VENUE}/reports/${route}${query({ from, to })}`;
  const report = new Resource(() => (kind === 'passes' ? read(path).then(withIssuers) : read(path)));
  const task = new Task();
  const nameOf = (/** @type {string} */ kind) => word('report', kind.replace('-', '_'));

  function title() {
    if (kind !== 'sales' || !report.data) return nameOf(kind);
    const days = from === to ? 1 : report.data.rows.length;
    return t('amountInDays', { amount: money(report.data.total.amount), n: days });
  }
  const kinds = Object.keys(REPORTS).map((kind) => [kind, nameOf(kind)]);
  const tools = () => [
    chooser('report', kind, kinds, (kind) => address('reports', { kind, ...period.parameters })),
    period.choice(),
    taskButton(
      task,
      text('downloadCsv'),
      () => download(`${path}&format=csv`, `${venue}-${route}-${from}-${to}.csv`),
      'main',
    ),
  ];
  const view = () => html`
    ${heading(title(), tools())}
    ${failure(task.error)}
    <section class="panel">
      ${period.dates()}
      <h2>${from === to ? when(from, 'date') : `${when(from, 'date')} – ${when(to, 'date')}`}</h2>
      ${show(report, (data) => reportTable(/** @type {Report} */ (REPORTS[kind]?.(data)), nameOf(kind)))}
    </section>`;
  return { view };
}
