/** Today, as it changes: what needs the manager, the people inside, the next slots, sales and cash drawers. */
import { html, isolated } from '../../view.js';
import { follow, now, read } from '../client.js';
import { VENUE, WEEKDAYS, dayAt, localName, museum, productName, venue, weekdayOf } from '../museum.js';
import { Resource, address, redraw } from '../page.js';
import * as parts from '../parts.js';
import { amount, count, money, percent, t, text, when, word } from '../words.js';

/**
 * @typedef {import('../types.js').Today} Today
 * @typedef {import('../types.js').Drawer} Drawer
 */

const { bar, effect, failure, heading, hidden, loading, nothing, panel, show, table } = parts;
/** How often the clock moves on, and what the stream does not carry is read again. */
const REFRESH_MS = 30_000;
const NEXT_SLOTS = 8;
/** The chart's width, and the heights of its top and bottom lines. */
const [WIDTH, TOP, BOTTOM] = [400, 24, 200];

/**
 * @param {Today} today
 * @param {import('../types.js').Attention[]} orders
 * @param {Drawer[]} drawers
 * @param {number} dropped
 */
function attention({ day, people, tours_at_risk: tours }, orders, drawers, dropped) {
  /** @type {(href: string, label?: 'decide' | 'show') => unknown} */
  const link = (href, label = 'show') => html`<a href=${href}>${text(label)}</a>`;
  const isCrowded = people.exits_scanned && people.inside * 10 >= people.building_capacity * 9;
  const upcoming = museum.catalogue.products.filter(({ on_sale: start }) => start?.slice(0, 10) > day);
  const items = [
    isCrowded && effect('warn', t('crowded', { n: people.inside, limit: people.building_capacity })),
    ...orders.map(({ order, reason, amount }) =>
      effect(
        'warn',
        t('orderNeedsYou', { order, amount: money(amount) }),
        word('reason', reason),
        link(address('booking', { reference: order })),
      ),
    ),
    ...tours.map(({ slot, product, starts_at: start, confirmed, min_to_run: minimum, cutoff_at: cutoff }) => {
      const fact = t('tourAtRisk', { tour: productName(product), time: when(start, 'time'), n: confirmed, minimum });
      return effect(
        'warn',
        fact,
        t('tourCutoff', { time: when(cutoff, 'time') }),
        link(address('slot', { day, id: slot })),
      );
    }),
    dropped > 0 &&
      effect('warn', text('droppedExist'), text('droppedStay'), link(address('close', { dropped: true }), 'decide')),
    ...drawers.map(({ drawer, opened_at: opened, closed_at: closed, difference }) => {
      if (!closed)
        return (
          dayAt(Date.parse(opened)) < day && effect('note', t('drawerLeftOpen', { drawer, day: when(opened, 'long') }))
        );
      return difference?.amount && effect('warn', t('drawerDiffers', { drawer, amount: money(difference) }));
    }),
    ...upcoming.map((product) => {
      const fact = t('goesOnSale', { product: localName(product), day: when(product.on_sale.slice(0, 10), 'long') });
      return effect('note', fact, undefined, link(address('product', { id: product.id })));
    }),
  ].filter(Boolean);
  return items.length > 0 && panel(t('needYou', { n: items.length }), html`<ul class="todo">${items}</ul>`);
}

/**
 * The hours that the charts show: those with opening, visitors or sales. Returns the first and the one after the last.
 * @param {Today} today
 * @param {(hour: Today['hours'][number]) => unknown} isActive
 */
function span({ day, hours }, isActive) {
  const opening = museum.catalogue.opening.filter(({ days = WEEKDAYS }) => days.includes(WEEKDAYS[weekdayOf(day)]));
  const active = hours.flatMap((hour, at) => (isActive(hour) ? [at] : []));
  const first = Math.min(hours.length - 1, ...active, ...opening.map(({ from }) => parseInt(from)));
  const ends = opening.map(({ from, to }) => (to > from ? Math.ceil(parseFloat(to.replace(':', '.'))) : 24));
  const end = Math.max(hours.length, first + 4, ...ends);
  const x = (/** @type {number} */ hour) => Math.round((WIDTH * (hour - first)) / (end - first));
  /** @param {number} y */
  function labels(y) {
    const step = Math.ceil((end - first) / 6);
    const shown = Array.from({ length: Math.ceil((end - first) / step) }, (_, at) => first + at * step);
    // On the day on which the clocks change, an hour's position is not its name.
    const nameOf = (/** @type {number} */ at) =>
      (Number(hours[Math.min(at, hours.length - 1)]?.starts_at.slice(11, 13)) + Math.max(0, at - hours.length + 1)) %
      24;
    return shown.map(
      (at) =>
        html`<text x=${x(at)} y=${y} text-anchor=${at === first ? 'start' : 'middle'}>${count(nameOf(at))}</text>`,
    );
  }
  return { first, x, labels };
}

/** @param {Today} today */
function peoplePanel(today) {
  const { hours, people } = today;
  const { inside, building_capacity: limit, exits_scanned: isLimited } = people;
  const { first, x, labels } = span(today, ({ entered }) => entered);
  const peak = Math.max(inside, ...hours.map((hour) => hour.inside));
  const y = (/** @type {number} */ value) =>
    Math.round(BOTTOM - ((BOTTOM - TOP) * value) / Math.max(peak, isLimited ? limit : 10));
  const [nowX, nowY] = [x(hours.length - 1 + Number(today.now.slice(14, 16)) / 60), y(inside)];
  const past = hours.slice(first, -1).map((hour, at) => [x(first + at + 1), y(hour.inside)]);
  const room = t('roomFor', { limit, n: Math.max(0, limit - inside) });
  return panel(
    text(isLimited ? 'peopleInside' : 'cameToday'),
    html`<p><span class="big" id="inside">${count(inside)}</span> ${isLimited && room}</p>
      <svg class="chart" viewBox="0 0 ${WIDTH} 226" role="img" aria-label="${text('peakToday')}: ${count(peak)}">
        <path class="grid" d="M0 ${BOTTOM}H${WIDTH}" />
        ${isLimited && html`<path class="limit" d="M0 ${y(limit)}H${WIDTH}" /><text x=${WIDTH} y=${y(limit) - 8} text-anchor="end">${text('limit')} ${count(limit)}</text>`}
        <polyline class="real" points=${[[0, BOTTOM], ...past, [nowX, nowY]].join(' ')} />
        <circle cx=${nowX} cy=${nowY} r="6" />
        ${labels(222)}
      </svg>
      ${!isLimited && nothing('exitsNotScanned')}`,
  );
}

/**
 * @param {Today} today
 * @param {string} [product]
 */
function slotsPanel({ day, next_slots: all }, product) {
  const addressOf = (/** @type {string} */ product) => address('today', { product });
  const { slots, choice } = parts.slotsOfOneProduct(all, product, addressOf, museum.catalogue.products);
  const rows = slots
    .slice(0, NEXT_SLOTS)
    .map((slot) => [
      html`<a href=${address('slot', { day, id: slot.id })}>${when(slot.starts_at, 'time')}</a>`,
      count(slot.confirmed),
      bar(slot.capacity, [[`one ${parts.slotState(slot).shape ?? ''}`, slot.confirmed + slot.held]], true),
      count(slot.vacancies),
      parts.slotBadge(slot),
    ]);
  const labels = [text('time'), `#${text('sold')}`, hidden(text('chart')), `#${text('left')}`, text('state')];
  return panel(
    text('nextSlots'),
    rows.length > 0 ? table(labels, rows, { className: 'slots' }) : nothing('noMoreSlots'),
    choice,
  );
}

/** @param {Today} today */
function salesPanel(today) {
  const { sales, hours, week_before: before } = today;
  const { currency } = museum.catalogue;
  const { first, x, labels } = span(today, (hour) => hour.amount.amount);
  const most = Math.max(...hours.map((hour) => hour.amount.amount));
  const columns = hours.slice(first).map((hour, at) => {
    const height = Math.max(0, (60 * hour.amount.amount) / most);
    return html`<rect x=${x(first + at) + 1} y=${62 - height} width=${x(first + 1) - 2} height=${height} />`;
  });
  const rows = sales.channels.map((row) => [
    word('channel', row.channel),
    count(row.tickets),
    amount(row.amount.amount),
  ]);
  const change = Math.round((sales.amount.amount / before.amount - 1) * 100) * 100;
  return panel(
    text('salesToday'),
    html`<p><span class="big" id="sales">${amount(sales.amount.amount)}</span> ${currency}</p>
      ${before.amount > 0 && html`<p>${t('weekBefore', { change: percent(change, true) })}</p>`}
      ${
        most > 0 &&
        html`<svg class="chart" viewBox="0 0 ${WIDTH} 88" role="img" aria-label=${text('salesByHour')}>
        <path class="grid" d="M0 62H${WIDTH}" />${columns}${labels(84)}
      </svg>`
      }
      ${rows.length > 0 ? table([text('where'), `#${text('tickets')}`, `#${currency}`], rows) : nothing('noSales')}
      ${sales.refunds.amount > 0 && html`<p class="faint">${t('afterRefunds', { amount: money(sales.refunds) })}</p>`}`,
  );
}

/** @param {Drawer[]} drawers */
function drawersPanel(drawers) {
  const rows = drawers.map(({ drawer, opened_at: opened, closed_at: closed, sales, expected, difference }) => [
    isolated(drawer),
    amount(expected.amount),
    difference && amount(difference.amount),
    amount(sales.amount),
    t(closed ? 'closedAt' : 'openSince', { time: when(closed ?? opened, 'both') }),
  ]);
  const labels = [text('drawer'), `#${text('expected')}`, `#${text('difference')}`, `#${text('sales')}`, text('state')];
  return panel(
    text('drawers'),
    rows.length > 0 ? table(labels, rows, { scroll: text('drawers'), className: 'report' }) : nothing('noDrawers'),
  );
}

/**
 * @param {import('../types.js').Given} parameters
 * @param {AbortSignal} life
 */
export function open({ product }, life) {
  /** @type {Today | undefined} */
  let today;
  /** @type {unknown} */
  let error;
  /** @type {Resource<{ drawers: Drawer[] }>} */
  const drawers = new Resource(() => read(`${VENUE}/drawers`));
  /** @type {Resource<[{ orders: import('../types.js').Attention[] }, { data: unknown[] }]>} */
  const problems = new Resource(() =>
    Promise.all([read('/v1/admin/orders/attention'), read(`${VENUE}/bookings?dropped=true&limit=1`)]),
  );
  const timer = setInterval(() => document.hidden || [drawers.load(), problems.load()], REFRESH_MS);
  life.addEventListener('abort', () => clearInterval(timer));
  const cashOf = (/** @type {Today} */ { sales }) =>
    sales.methods.find(({ method }) => method === 'cash')?.amount.amount;
  const onData = (/** @type {Today} */ data) => {
    if (today && cashOf(today) !== cashOf(data)) void drawers.load();
    [today, error] = [data, undefined];
    redraw();
  };
  void follow(`${VENUE}/today/stream`, life, onData, (failed) => [(error = failed), redraw()]);

  /** @param {Today} today */
  function content(today) {
    const [{ orders }, dropped] = problems.data ?? [{ orders: [] }, { data: [] }];
    const current = (drawers.data?.drawers ?? []).filter(
      ({ closed_at: at }) => !at || dayAt(Date.parse(at)) >= today.day,
    );
    return html`
      ${error && html`<p class="conflict" role="alert">${t('notLive', { time: when(today.now, 'time') })}</p>`}
      ${!error && failure(problems.error, () => problems.load())}
      ${attention(
        today,
        orders.filter((order) => order.venue === venue),
        current,
        dropped.data.length,
      )}
      <div class="thirds">${peoplePanel(today)}${slotsPanel(today, product)}${salesPanel(today)}</div>
      ${show(drawers, () => drawersPanel(current))}`;
  }
  const title = () => heading(when(new Date(now()).toISOString(), 'now'));
  return { view: () => [title(), today ? content(today) : failure(error) || loading()] };
}
