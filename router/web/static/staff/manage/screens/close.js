/**
 * Closes a day or a slot, after showing who has booked it, and cancels and refunds those bookings if the manager says
 * so. With `dropped` it only cancels, namely the bookings for slots that the catalogue no longer has.
 */
import { html } from '../../view.js';
import { pause, read, send, write } from '../client.js';
import { Form } from '../form.js';
import { ADMIN, VENUE, museum, productName, validDay } from '../museum.js';
import { Resource, Task, address, go, redraw } from '../page.js';
import { effect, failure, heading, linkButton, nothing, panel, show, table } from '../parts.js';
import { amount, count, money, slotTime, t, text, when, word } from '../words.js';

/** @typedef {import('../types.js').Booked} Booked */

const PROGRESS_MS = 1000;

/**
 * @param {Booked} booked
 * @param {string} bookings The address of their list.
 */
function whoPanel(booked, bookings) {
  const row = (/** @type {unknown} */ name, /** @type {Booked['channels'][number] | Booked} */ sums) => [
    name,
    count(sums.people),
    amount(sums.amount.amount),
  ];
  const rows = booked.channels.map((sums) => row(word('channel', sums.channel), sums));
  const labels = [text('where'), `#${text('people')}`, `#${museum.catalogue.currency}`];
  return panel(
    booked.people > 0 ? `${count(booked.people)} ${text('haveBooked', booked.people)}` : text('nobodyBooked'),
    html`${rows.length > 0 && table(labels, rows, { sum: row(text('sum'), booked) })}
      <ul class="effects">
        ${booked.unreachable > 0 && effect('warn', t('unreachable', { n: booked.unreachable }), text('putNotice'))}
        ${booked.in_bundles > 0 && effect('note', t('inBundles', { n: booked.in_bundles }), text('otherVisitsStay'))}
        ${booked.holds > 0 && effect('note', t('payingNow', { n: booked.held_people }), text('payNothing'))}
        ${booked.admitted > 0 && effect('note', t('admittedStay', { n: booked.admitted }))}
        ${!booked.complete && effect('warn', text('countIncomplete'))}
      </ul>
      ${booked.bookings > 0 && linkButton(bookings, text('seeBookings'))}`,
  );
}

/**
 * @param {import('../types.js').Given} parameters
 * @param {AbortSignal} life
 */
export function open({ day: given, slot, dropped }, life) {
  const day = validDay(given);
  if (!day && !dropped) return { view: () => [heading(text('calendar')), nothing('notThere')] };
  const visits = dropped ? { dropped: true } : slot ? { slot } : { day };
  const back = address('calendar', { day, product: slot?.split('@')[0] });
  /** @type {() => Promise<Booked>} */
  const count = async () => (await send('POST', `${ADMIN}/cancellations?dry_run=true`, { body: visits })).booked;
  const booked = new Resource(count);
  // A cluster that has no list of owed amounts books cash out of its drawer at once.
  const owed = new Resource(() => read(`${VENUE}/owed?limit=1`));
  const refundHow = () => text(Object(owed.error).problem?.code === 'nodes_behind' ? 'refundHowOlder' : 'refundHow');
  const form = new Form({ what: 'refund' });
  const task = new Task();
  /**
   * The bookings when sales had stopped, and how many of them are left. Responses cannot be added up instead, because
   * one may be lost.
   * @type {{ all: Booked, left: number } | undefined}
   */
  let progress;

  /** @param {{ left: number }} state */
  async function watch(state) {
    while ((await pause(PROGRESS_MS), task.busy && !life.aborted)) {
      state.left = (await count().catch(() => undefined))?.bookings ?? state.left;
      redraw();
    }
  }

  /** @param {Booked} shown */
  async function close(shown) {
    if (slot) await write('PUT', `${ADMIN}/slots/${encodeURIComponent(slot)}`, { closed: true });
    else if (!dropped) await write('PUT', `${ADMIN}/catalogue/closed-days/${day}`);
    const closed = !dropped && text(slot ? 'slotIsClosed' : 'dayIsClosed');
    const finish = (/** @type {unknown} */ more) => life.aborted || go(back, { message: [closed, ' ', more] });
    if (form.values.what !== 'refund') return finish(text('ticketsStay'));
    if (!progress) {
      const all = await count();
      // The button has named an amount. If somebody has bought since, the manager sees the new one first.
      if (all.bookings > shown.bookings || all.amount.amount > shown.amount.amount) {
        return go(location.hash, { message: [closed, ' ', text('bookedMeanwhile')] });
      }
      if (all.bookings + all.holds === 0) return finish('');
      progress = { all, left: all.bookings };
    }
    redraw();
    void watch(progress);
    await write('POST', `${ADMIN}/cancellations`, visits, { timeoutMs: 60_000 });
    const { bookings, amount, unreachable } = progress.all;
    finish([
      t('refundedAll', { n: bookings, amount: money(amount) }),
      ' ',
      unreachable > 0 && t('unreachable', { n: unreachable }),
    ]);
  }

  /** @param {Booked} shown */
  function decision(shown) {
    const isRefund = shown.bookings > 0 && form.values.what === 'refund';
    const done = progress ? progress.all.bookings - progress.left : 0;
    const refund = t(dropped ? 'cancelAndRefundAmount' : 'closeAndRefund', { amount: money(shown.amount) });
    return html`
      ${
        shown.bookings > 0 &&
        !dropped &&
        !progress &&
        form.radios('what', text('whatHappens'), [
          ['refund', text('cancelAndRefund'), refundHow()],
          ['stay', text('letThemCome'), text('onlySalesStop')],
        ])
      }
      ${dropped && html`<p>${refundHow()}</p>`}
      ${isRefund && html`<p>${t('mailsGoOut', { n: shown.bookings - shown.unreachable })}</p>`}
      ${
        progress &&
        html`<label class="field" role="status">
        <span>${t('cancelProgress', { done, n: progress.all.bookings })}</span><progress max=${progress.all.bookings} value=${done} />
      </label>`
      }
      ${failure(task.error)}
      <div class="decide">
        ${linkButton(back, text('back'))}
        <button class="main" aria-disabled=${String(task.busy)}><span>${isRefund ? refund : text(slot ? 'closeSlot' : 'closeDay')}</span></button>
      </div>
      ${!dropped && nothing('canReopen')}`;
  }

  /** @param {Booked} shown */
  const content = (shown) => html`<div class="split">
    ${whoPanel(shown, address('bookings', visits))}
    ${
      (!dropped || shown.bookings > 0) &&
      form.view(
        () => decision(shown),
        () => task.run(() => close(shown)),
      )
    }
  </div>`;
  const what = slot ? `${productName(slot)}, ${slotTime(slot)}` : when(day ?? '', 'long');
  return {
    view: () => [heading(dropped ? text('droppedTitle') : t('closeQuestion', { what })), show(booked, content)],
  };
}
