/** A manager refunds or moves chosen tickets with a reason: against the terms, and also after the visit or a scan. */
import { html } from '../view.js';
import { read, write } from './client.js';
import { Form } from './form.js';
import { VENUE, productName, today, venue } from './museum.js';
import { Resource, Task, go, query } from './page.js';
import { effect, failure, nothing, show } from './parts.js';
import { count, listOf, money, slotTime, t, text, unitName, word } from './words.js';

/**
 * @typedef {import('./types.js').Sale} Sale
 * @typedef {{ name: string, amount: number, tickets: string[], slot?: string, line?: number }} Choice
 * @typedef {{ sale: Sale, path: string, method?: string, drawers: string[], names: Record<string, string> }} Sold
 */

const MAX_REASON = 200;

/** @type {<T extends { cancelled?: boolean }>(items?: T[]) => T[]} */
const current = (items = []) => items.filter(({ cancelled }) => !cancelled);

/**
 * What the museums keep of a sale. A cancelled one may still have fees.
 * @param {Omit<Sale, 'id'>} sale
 */
export function keptOf({ status, lines, legs = [], goods = [], fees = [] }) {
  const items = status === 'cancelled' ? [] : [...(lines ?? legs.flatMap((leg) => leg.items ?? [])), ...goods];
  return current([...items, ...fees]).reduce((sum, { total }) => sum + total.amount, 0);
}

/**
 * The tickets at one museum, numbered as on paper. The persons of a family ticket are one choice.
 * @param {Sold} sold
 * @param {NonNullable<Sale['legs']>[number]} leg
 * @returns {Choice[]}
 */
function visitsOf({ sale, names }, leg) {
  const [lines, isOwn] = [current(leg.items), leg.venue === venue];
  const valid = (sale.tickets ?? []).filter(
    (ticket) => ticket.status !== 'void' && (ticket.venue ?? venue) === leg.venue,
  );
  const unlisted = new Set(valid);
  return lines.flatMap(({ slot, unit, quantity, total, pax }) => {
    const isAlike = (/** @type {{ slot?: string, unit: string }} */ other) =>
      other.slot === slot && other.unit === unit;
    const size =
      pax ?? valid.filter(isAlike).length / lines.filter(isAlike).reduce((sum, line) => sum + line.quantity, 0);
    return Array.from({ length: quantity }, () => {
      const persons = [...unlisted].filter(isAlike).slice(0, size);
      for (const person of persons) unlisted.delete(person);
      const name = [
        `${isOwn ? unitName(slot, unit) : unit} #${listOf(persons.map((person) => count(valid.indexOf(person) + 1)))}`,
        listOf([...new Set(persons.flatMap(({ id }) => names[id] ?? []))]),
        // The page has no catalogue of other museums. A slot's id has the product and the local time.
        isOwn
          ? `${productName(slot)}, ${slotTime(slot)}`
          : `${leg.venue}, ${slot.replace(/@(.{10})T(.{5}).*/, ', $1 $2')}`,
        persons.some(({ status }) => ['inside', 'outside', 'used'].includes(status)) && text('came'),
      ];
      const amount = Math.round(total.amount / quantity);
      return {
        name: name.filter(Boolean).join(' · '),
        amount,
        slot: isOwn ? slot : undefined,
        tickets: persons.map(({ id }) => id),
      };
    });
  });
}

/**
 * The tickets and goods of a sale. Only the manager of its first museum can refund an order, so all museums are listed.
 * @param {Sold} sold
 * @returns {Choice[]} Those with `slot` can be moved.
 */
function choicesOf(sold) {
  const { status, lines, legs = [{ venue, items: lines }], goods, tickets = [] } = sold.sale;
  if (status === 'cancelled') return [];
  const valid = tickets.filter((ticket) => ticket.status !== 'void');
  const aboutPass = (/** @type {number | undefined} */ line) => {
    const at = valid.findIndex(({ pass }) => pass && pass.line === line);
    return at < 0 ? '' : ` #${count(at + 1)}${valid[at].pass?.used ? ` · ${text('came')}` : ''}`;
  };
  return [
    ...legs.flatMap((leg) => visitsOf(sold, leg)),
    ...current(goods).map(({ name, quantity, total, line }) => ({
      name: `${quantity} × ${name}${aboutPass(line)}`,
      amount: total.amount,
      line,
      tickets: [],
    })),
  ];
}

/** @param {Choice[]} choices */
const productsOf = (choices) => new Set(choices.map(({ slot }) => slot?.split('@')[0]));

/**
 * Returns the function that draws the form.
 * @param {Sold} sold
 * @param {'refund' | 'move'} action
 * @param {() => unknown} close
 */
export function exceptionForm(sold, action, close) {
  const { sale, path, method, drawers } = sold;
  const isMove = action === 'move';
  const choices = choicesOf(sold).filter(({ slot }) => slot || !isMove);
  const options = choices.map(({ name, amount }, at) => [String(at), `${name} · ${money(amount)}`]);
  const all = options.map(([at]) => at);
  const form = new Form(
    { chosen: all.length === 1 ? all : [], drawer: drawers[0], day: today() },
    undefined,
    'exception',
  );
  const { values } = form;
  const task = new Task();
  const chosen = () => choices.filter((_, at) => values.chosen.includes(String(at)));
  const isWhole = () => chosen().length === choices.length;
  /** @type {Record<string, Resource<{ slots: import('./types.js').Slot[] }>>} */
  const days = {};

  /** @type {(route: string, body: object) => Promise<any>} */
  function send(route, body) {
    let isUnfinished = false;
    const onHeaders = (/** @type {Headers} */ headers) => (isUnfinished = headers.has('Retry-After'));
    return write(
      'POST',
      `${path}/${route}`,
      { reason: values.reason, ...body },
      { onHeaders, isDone: () => !isUnfinished },
    );
  }

  async function refund() {
    const lists = {
      tickets: chosen().flatMap(({ tickets }) => tickets),
      lines: chosen().flatMap(({ line }) => line ?? []),
    };
    const parts = Object.entries(lists).filter(([, list]) => list.length > 0 && !isWhole());
    const payment =
      method === 'card' || (method === 'cash' && values.drawer) ? { method, drawer: values.drawer } : undefined;
    const after = await send('cancel', { ...Object.fromEntries(parts), payment });
    go(location.hash, {
      message: [t('refundedAmount', { amount: money(keptOf(sale) - keptOf(after)) }), ' ', wayBack()],
    });
  }

  async function move() {
    const tickets = chosen().flatMap(({ tickets }) => tickets);
    const { difference, exchange } = await send('rebook', { slot: values.slot, tickets, venue: sale.legs && venue });
    const moved = [
      text('moved'),
      ' ',
      Boolean(difference?.amount) && t('priceDifference', { amount: money(difference) }),
    ];
    go(location.hash, {
      message: exchange?.status === 'unpaid' ? t('movesWhenPaid', { amount: money(exchange.due) }) : moved,
    });
  }

  const wayBack = () => (method === 'cash' && !values.drawer ? text('staysOwed') : method && word('refund', method));

  function slotField() {
    const { day } = values;
    const products = productsOf(chosen().length > 0 ? chosen() : choices);
    const loaded = day && (days[day] ??= new Resource(() => read(`${VENUE}/availability${query({ from: day })}`)));
    const slots = (days[day]?.data?.slots ?? []).filter(
      ({ product, status }) => products.has(product) && ['available', 'limited'].includes(status),
    );
    if (!slots.some(({ id }) => id === values.slot)) values.slot = undefined;
    const times = slots.map(({ id }) => [id, `${slotTime(id, 'time')} · ${productName(id)}`]);
    return [
      form.field(values, 'slot', {
        label: text('slot'),
        kind: 'select',
        required: true,
        options: [['', ''], ...times],
      }),
      loaded && show(loaded, () => slots.length === 0 && nothing('noFreeSlot')),
    ];
  }

  function fields() {
    const sum = isWhole() ? keptOf(sale) : chosen().reduce((sum, { amount }) => sum + amount, 0);
    const check = (/** @type {string} */ typed) => [...typed].length > MAX_REASON && t('tooLong', { n: MAX_REASON });
    const checkChosen = () => isMove && productsOf(chosen()).size > 1 && text('moveOneProduct');
    const chooseAll = () => [(values.chosen = all), form.changed()];
    const hasFees = !isWhole() && current(sale.fees).length > 0;
    return html`
      <h3 id="question" tabindex="-1">${word('exception', action)}</h3>
      ${nothing('exceptionHint')}
      ${all.length > 0 && form.field(values, 'chosen', { label: text('what'), kind: 'many', options, required: true, check: checkChosen })}
      ${all.length > 1 && html`<div><button type="button" onClick=${chooseAll}>${text('chooseAll')}</button></div>`}
      ${isMove && html`<div class="fields">${form.field(values, 'day', { label: text('day'), kind: 'date', required: true })}${slotField()}</div>`}
      ${form.field(values, 'reason', { label: text('reason'), hint: 'reasonHint', required: true, check })}
      ${!isMove && drawers.length > 0 && form.field(values, 'drawer', { label: text('drawer'), kind: 'select', options: drawers.map((one) => [one, one]) })}
      <ul class="effects">
        ${isMove ? effect('note', text('moveHow')) : effect('warn', text('ticketsEnd'), [wayBack(), ' ', hasFees && text('feesGoBack')])}
      </ul>
      ${failure(task.error)}
      <div class="decide">
        <button type="button" onClick=${close}>${text('back')}</button>
        <button class="main" aria-disabled=${String(task.busy)}><span>${isMove ? text('moveNow') : t(hasFees ? 'refundWithFees' : 'refundAmount', { amount: money(sum) })}</span></button>
      </div>`;
  }
  return () => form.view(fields, () => task.run(isMove ? move : refund), 'question');
}
