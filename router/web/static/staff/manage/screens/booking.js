/** One booking: what was bought and how it was paid, its terms, names and documents, and its cancellation. */
import { hasStatus } from '../../api.js';
import { termsInWords } from '../../office/terms.js';
import { html, isolated } from '../../view.js';
import { answersPanel } from '../answers.js';
import { read, write } from '../client.js';
import { documentTable } from '../documents.js';
import { exceptionForm, keptOf } from '../exception.js';
import { Form } from '../form.js';
import { VENUE, museum, productName, productOf, venue } from '../museum.js';
import { Resource, Task, address, focusSoon, go, query } from '../page.js';
import { readPage } from '../paging.js';
import { effect, facts, failure, heading, nothing, panel, show, table, taskButton } from '../parts.js';
import { amount, count, feeName, money, slotTime, t, text, unitName, when, word } from '../words.js';

/**
 * @typedef {import('../types.js').Booking} Booking
 * @typedef {NonNullable<Awaited<ReturnType<typeof load>>>} Loaded
 */

/**
 * A failure must not keep the manager from the rest of the booking.
 * @param {string} reference
 */
async function loadAnswers(reference) {
  const path = `/v1/bookings/${encodeURIComponent(reference)}/answers${query({ venue })}`;
  try {
    const { forms, names = {} } = await read(path);
    return { names, view: answersPanel(path, forms) };
  } catch (error) {
    const asks = museum.catalogue.products.some(({ names, questions }) => names || questions);
    return {
      names: {},
      view: () =>
        asks &&
        panel(
          text('namesAndAnswers'),
          failure(error, () => go(location.hash)),
        ),
    };
  }
}

/**
 * The list says how a booking was paid. Only the booking or its order has the id that a change needs.
 * @param {string} reference
 */
async function load(reference) {
  /** @type {{ items: Booking[] }} */
  const { items } = await readPage(`${VENUE}/bookings`, { text: reference });
  const booking =
    items.find((item) => item.reference === reference) ?? items.find((item) => item.order?.reference === reference);
  if (!booking) return null;
  const kind = booking.order ? 'orders' : 'bookings';
  const owner = booking.order ?? { reference, venue };
  /** @type {import('../types.js').Sale | undefined} */
  const sale = await read(`/v1/${kind}/${encodeURIComponent(owner.reference)}${query({ venue: owner.venue })}`).catch(
    (error) => {
      // The order was placed at another museum.
      if (!hasStatus(error, 403)) throw error;
    },
  );
  const path = sale && `/v1/${kind}/${sale.id}`;
  const method = sale?.counter_payment?.method ?? booking.paid_by;
  const [{ documents }, { drawers }, answers] = await Promise.all([
    path ? read(`${path}/documents`) : { documents: [] },
    method === 'cash' ? read(`${VENUE}/drawers`) : { drawers: [] },
    loadAnswers(booking.reference),
  ]);
  /** @type {string[]} */
  const openDrawers = drawers.flatMap((/** @type {import('../types.js').Drawer} */ one) =>
    one.closed_at ? [] : [one.drawer],
  );
  // The drawer that took the cash is offered first.
  openDrawers.sort((a, b) => Number(b === booking.drawer) - Number(a === booking.drawer));
  return { booking, sale, method, path, documents, openDrawers, answers };
}

/** @param {Booking} booking */
function linesTable(booking) {
  const { lines, goods = [], fees = [], total, status, confirmed_at: soldAt } = booking;
  // The cancellation that ends a sale does not mark its lines.
  const ended = soldAt && status === 'cancelled' ? { cancelled: true } : {};
  /** @type {(name: unknown, line: Omit<import('../types.js').Extra, 'name'>) => unknown[]} */
  const row = (name, line) => [
    [name, line.cancelled && html` <span class="faint">(${text('status_cancelled')})</span>`],
    count(line.quantity),
    line.cancelled ? html`<s>${amount(line.total.amount)}</s>` : amount(line.total.amount),
  ];
  const visit = (/** @type {Booking['lines'][number]} */ { slot, unit, pax }) =>
    html`${isolated(unitName(slot, unit))}${pax && [' · ', t('peopleCount', { n: pax })]}<br /><span class="faint">${isolated(productName(slot))}, ${slotTime(slot)}</span>`;
  const products = lines.flatMap(({ slot }) => productOf(slot) ?? []);
  const rows = [
    ...lines.map((line) => row(visit(line), { ...line, ...ended })),
    ...goods.map((good) => row(isolated(good.name), { ...good, ...ended })),
    // A refund returns a whole line of fees and charges the rest again, so returned lines would count fees twice.
    ...fees
      .filter(({ cancelled }) => !cancelled)
      .map((fee) => row(isolated(feeName(fee.fee, fee.name, products)), fee)),
  ];
  const labels = [text('what'), `#${text('quantity')}`, `#${museum.catalogue.currency}`];
  return table(labels, rows, { sum: [text('sum'), '', amount(soldAt ? keptOf(booking) : total.amount)] });
}

/**
 * The terms that the sale was made with.
 * @param {Loaded} sold
 * @param {'refund' | 'change'} key
 */
function termsOf({ sale, booking }, key) {
  const all = sale?.terms ?? sale?.legs?.find((leg) => leg.venue === venue)?.terms;
  const isMixed = new Set(booking.lines.map(({ slot }) => productName(slot))).size > 1;
  return all?.map(
    (terms) =>
      html`<p>${isMixed && [isolated(productName(terms.product)), ': ']}${termsInWords(terms[key], money)}</p>`,
  );
}

/** @param {Loaded} sold */
function passesOf({ sale }) {
  const passes = (sale?.tickets ?? []).flatMap(({ pass, status }) => (pass && status !== 'void' ? pass : []));
  const days = (/** @type {import('../types.js').Part} */ { first_day: first, last_day: last, use_by: day }) =>
    first ? `${when(first, 'date')} – ${when(last, 'date')}` : t('firstEntryBy', { day: when(day, 'date') });
  return passes.length > 0 && passes.map((pass) => html`<p>${isolated(pass.name)}: ${days(pass)}</p>`);
}

/** @param {import('../types.js').Given} parameters */
export function open({ reference = '' }) {
  const loaded = new Resource(() => load(reference));
  const [task, settling, downloads] = [new Task(), new Task(), new Task()];
  /** @type {Form | undefined} */
  let asking;
  /** @type {(() => unknown) | undefined} */
  let exception;

  /** @param {Loaded} sold */
  function exceptions({ booking, sale, path, method, openDrawers: drawers, answers: { names } }) {
    if (asking || !sale || !path || !booking.confirmed_at) return undefined;
    const isCancelled = booking.status === 'cancelled';
    const button = (/** @type {'refund' | 'move'} */ action) => {
      const close = () => [(exception = undefined), focusSoon(`#${action}`)];
      const begin = () => {
        exception = exceptionForm({ sale, path, method, drawers, names }, action, close);
        focusSoon('#question');
      };
      return html`<button id=${action} onClick=${begin}>${word('exception', action)}</button>`;
    };
    return html`<div class="tools">
      ${(sale.status !== 'cancelled' || keptOf(sale) > 0) && button('refund')}
      ${!isCancelled && booking.lines.some(({ cancelled }) => !cancelled) && button('move')}
    </div>`;
  }

  /** @param {Loaded} sold */
  function cancellation({ booking, sale, method, path, openDrawers }) {
    const isHold = booking.status === 'held';
    if (!isHold && booking.status !== 'confirmed') return undefined;
    if (!sale) return nothing('orderElsewhere');
    const label = text(isHold ? 'releaseHold' : 'cancelBooking');
    const ask = () => {
      asking = new Form({ drawer: openDrawers[0] });
      focusSoon('#question');
    };
    const form = asking;
    if (!form) return html`<button id="ask" onClick=${ask}>${label}</button>`;
    const isCash = method === 'cash' && sale.total.amount > 0;
    const payment = isCash ? { method, drawer: form.values.drawer } : method === 'card' ? { method } : undefined;
    const cancel = async () => {
      const isDone = (/** @type {{ status: string }} */ { status }) => status !== 'done';
      const after = await write('POST', `${path}/${isHold ? 'release' : 'cancel'}`, isHold ? undefined : { payment }, {
        isDone,
      });
      go(location.hash, {
        message: isHold
          ? text('status_released')
          : t('refundedAll', { n: 1, amount: money(keptOf(sale) - keptOf({ ...after, status: 'cancelled' })) }),
      });
    };
    const keep = () => [(asking = task.error = undefined), focusSoon('#ask')];
    // Only a refund with a reason returns the fees of earlier changes and cancellations.
    const refund = keptOf({ ...sale, fees: sale.fees?.filter(({ fee }) => !fee.startsWith('terms:')) });
    const hasNoDrawer = isCash && openDrawers.length === 0;
    const options = openDrawers.map((drawer) => [drawer, drawer]);
    const fields = () => html`
      <h3 id="question" tabindex="-1">${label}</h3>
      <ul class="effects">
        ${effect('warn', text('placesFreed'), !isHold && method && word('refund', method))}
        ${sale.counter_payment && sale.counter_payment.amount.amount < sale.total.amount && effect('note', t('paidAtCounter', { amount: money(sale.counter_payment.amount.amount - sale.counter_payment.returned.amount) }))}
        ${(sale.legs?.length ?? 0) > 1 && effect('warn', text('wholeOrder'))}
        ${hasNoDrawer && effect('bad', text('error_drawer_closed'))}
      </ul>
      ${isCash && !hasNoDrawer && form.field(form.values, 'drawer', { label: text('drawer'), kind: 'select', options })}
      ${failure(task.error)}
      <div class="decide">
        <button type="button" onClick=${keep}>${text('back')}</button>
        ${!hasNoDrawer && taskButton(task, isHold ? label : t('cancelAndRefundAmount', { amount: money(refund) }), cancel, 'main')}
      </div>`;
    return form.view(fields, () => {}, 'question');
  }

  /** @param {Loaded} sold */
  function refunds({ sale, path }) {
    const settle = async (/** @type {number} */ number) => {
      await write('POST', `${path?.replace('/v1/', '/v1/admin/')}/refunds/${number}/settle`);
      go(location.hash, { message: text('saved') });
    };
    const items = (sale?.refunds ?? []).map(
      ({ amount, status }, at) => html`<p>${money(amount)}: ${word('refund', status)}</p>
        ${status === 'failed' && taskButton(settling, text('paidByHand'), () => settle(at + 1))}`,
    );
    return items.length > 0 && [items, failure(settling.error)];
  }

  /** @param {Loaded | null} sold */
  function content(sold) {
    if (!sold) return nothing('notThere');
    const { booking, sale, method, path, documents } = sold;
    const owed = sale?.counter_payment?.owed;
    const about = facts([
      ['where', word('channel', booking.channel)],
      ['time', when(booking.confirmed_at ?? booking.created_at, 'full')],
      ['paid', method && word('paid', method)],
      ['drawer', booking.drawer],
      ['order', booking.order && isolated(booking.order.reference)],
      ['field_refund', termsOf(sold, 'refund')],
      ['field_change', termsOf(sold, 'change')],
      ['passes', passesOf(sold)],
      ['refunds', refunds(sold)],
      [
        'owed',
        owed && owed.amount > 0 && html`<a href=${address('owed', { booking: booking.reference })}>${money(owed)}</a>`,
      ],
    ]);
    return html`<div class="split">
      ${panel(word('status', booking.status), [linesTable(booking), about, exception?.() ?? [cancellation(sold), exceptions(sold)]])}
      ${sold.answers.view()}
      ${panel(text('documents'), documents.length > 0 ? documentTable(documents, `${path}/documents`, downloads) : nothing('noDocuments'))}
    </div>`;
  }

  return { view: () => [heading(t('bookingTitle', { reference })), show(loaded, content)] };
}
