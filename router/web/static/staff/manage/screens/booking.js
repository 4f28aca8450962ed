/** One booking: what was bought and how it was paid, its documents, and its cancellation. */
import { hasStatus } from '../../api.js';
import { html, isolated } from '../../view.js';
import { read, write } from '../client.js';
import { documentTable } from '../documents.js';
import { Form } from '../form.js';
import { VENUE, museum, productName, venue } from '../museum.js';
import { Resource, Task, address, focusSoon, go, query } from '../page.js';
import { readPage } from '../paging.js';
import { effect, facts, failure, heading, nothing, panel, show, table, taskButton } from '../parts.js';
import { amount, count, money, slotTime, t, text, unitName, when, word } from '../words.js';

/**
 * @typedef {import('../types.js').Booking} Booking
 * @typedef {NonNullable<Awaited<ReturnType<typeof load>>>} Loaded
 */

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
  const [{ documents }, { drawers }] = await Promise.all([
    path ? read(`${path}/documents`) : { documents: [] },
    method === 'cash' ? read(`${VENUE}/drawers`) : { drawers: [] },
  ]);
  /** @type {string[]} */
  const openDrawers = drawers.flatMap((/** @type {import('../types.js').Drawer} */ one) =>
    one.closed_at ? [] : [one.drawer],
  );
  return { booking, sale, method, path, documents, openDrawers };
}

/** @param {Booking} booking */
function linesTable({ lines, goods = [], total }) {
  /** @type {(name: unknown, line: Booking['lines'][number] | NonNullable<Booking['goods']>[number]) => unknown[]} */
  const row = (name, line) => [
    [name, line.cancelled && html` <span class="faint">(${text('status_cancelled')})</span>`],
    count(line.quantity),
    line.cancelled ? html`<s>${amount(line.total.amount)}</s>` : amount(line.total.amount),
  ];
  const visit = (/** @type {Booking['lines'][number]} */ { slot, unit }) =>
    html`${isolated(unitName(slot, unit))}<br /><span class="faint">${isolated(productName(slot))}, ${slotTime(slot)}</span>`;
  const rows = [...lines.map((line) => row(visit(line), line)), ...goods.map((good) => row(isolated(good.name), good))];
  const labels = [text('what'), `#${text('quantity')}`, `#${museum.catalogue.currency}`];
  return table(labels, rows, { sum: [text('sum'), '', amount(total.amount)] });
}

/** @param {import('../types.js').Given} parameters */
export function open({ reference = '' }) {
  const loaded = new Resource(() => load(reference));
  const [task, settling, downloads] = [new Task(), new Task(), new Task()];
  /** @type {Form | undefined} */
  let asking;

  /** @param {Loaded} sold */
  function cancellation({ booking, sale, method, path, openDrawers }) {
    const isHold = booking.status === 'held';
    if (!isHold && booking.status !== 'confirmed') return undefined;
    if (!sale) return nothing('orderElsewhere');
    const label = text(isHold ? 'releaseHold' : 'cancelBooking');
    const ask = () => {
      asking = new Form({ drawer: openDrawers.find((drawer) => drawer === booking.drawer) ?? openDrawers[0] });
      focusSoon('#question');
    };
    const form = asking;
    if (!form) return html`<button id="ask" onClick=${ask}>${label}</button>`;
    const isCash = method === 'cash' && sale.total.amount > 0;
    const payment = isCash ? { method, drawer: form.values.drawer } : method === 'card' ? { method } : undefined;
    const cancel = async () => {
      const isDone = (/** @type {{ status: string }} */ { status }) => status !== 'done';
      await write('POST', `${path}/${isHold ? 'release' : 'cancel'}`, isHold ? undefined : { payment }, { isDone });
      go(location.hash, {
        message: isHold ? text('status_released') : t('refundedAll', { n: 1, amount: money(sale.total) }),
      });
    };
    const keep = () => [(asking = task.error = undefined), focusSoon('#ask')];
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
        ${!hasNoDrawer && taskButton(task, isHold ? label : t('cancelAndRefundAmount', { amount: money(sale.total) }), cancel, 'main')}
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
      ['refunds', refunds(sold)],
      [
        'owed',
        owed && owed.amount > 0 && html`<a href=${address('owed', { booking: booking.reference })}>${money(owed)}</a>`,
      ],
    ]);
    return html`<div class="split">
      ${panel(word('status', booking.status), [linesTable(booking), about, cancellation(sold)])}
      ${panel(text('documents'), documents.length > 0 ? documentTable(documents, `${path}/documents`, downloads) : nothing('noDocuments'))}
    </div>`;
  }

  return { view: () => [heading(t('bookingTitle', { reference })), show(loaded, content)] };
}
