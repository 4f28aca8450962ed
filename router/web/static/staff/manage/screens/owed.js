/** What the museum and its buyers owe each other, and with `booking` a form that settles the amount of one booking. */
import { hasStatus } from '../../api.js';
import { html, isolated } from '../../view.js';
import { write } from '../client.js';
import { Form } from '../form.js';
import { VENUE } from '../museum.js';
import { Resource, Task, address, go } from '../page.js';
import { pager, readPage } from '../paging.js';
import { facts, failure, heading, hidden, linkButton, nothing, panel, show, table } from '../parts.js';
import { money, t, text, when, word } from '../words.js';

/** @typedef {import('../types.js').Owed} Owed */

const PAGE_SIZE = 50;
/** A museum with a long ledger answers 503 until it has read it. After this many rounds of retries the person decides. */
const MAX_ROUNDS = 10;

/**
 * @param {import('../types.js').Parameters} parameters
 * @param {AbortSignal} life
 * @returns {Promise<{ items: Owed[], next?: string }>}
 */
async function readOwed(parameters, life) {
  for (let round = 1; ; round += 1) {
    try {
      return await readPage(`${VENUE}/owed`, { ...parameters, limit: PAGE_SIZE });
    } catch (error) {
      if (!hasStatus(error, 503) || life.aborted || round === MAX_ROUNDS) throw error;
    }
  }
}

/** @param {Owed} owed */
const link = ({ booking, gift_card: number = 0 }) =>
  booking
    ? html`<a href=${address('booking', { reference: booking })}><bdi>${booking}</bdi></a>`
    : html`<a href=${address('gift-cards', { number })}>${t('giftCardTitle', { number: String(number) })}</a>`;

/**
 * @param {string} booking
 * @param {string | undefined} cursor The page of the list to return to.
 * @param {AbortSignal} life
 */
function openOne(booking, cursor, life) {
  const back = address('owed', { cursor });
  const task = new Task();
  const form = new Form({ method: 'transfer' });
  const { values } = form;
  const found = new Resource(async () => {
    const [owed] = (await readOwed({ booking }, life)).items;
    values.amount = owed?.amount.amount;
    return owed ?? null;
  });

  /** @param {Owed} owed */
  async function settle({ amount: { currency } }) {
    // The amount is always named, so that no more is settled than the button has shown.
    const body = { method: values.method, amount: { amount: values.amount, currency } };
    const { kind, amount, left } = await write('POST', `${VENUE}/owed/${encodeURIComponent(booking)}/settle`, body);
    const message = [
      t('settledAmount', { amount: money(amount), reference: booking }),
      left.amount > 0 && [' ', t('leftOwed', { amount: money(left) })],
      kind === 'refund' && body.method === 'card' && [' ', text('refund_card')],
    ];
    if (!life.aborted) go(back, { message });
  }

  /** @param {Owed | null} owed */
  function content(owed) {
    if (!owed) return html`<div class="panel">${nothing('nothingOwed')}</div>`;
    const isRefund = owed.kind === 'refund';
    /** @type {Parameters<Form['radios']>[2]} */
    const ways = [
      ['transfer', text('by_transfer'), text('transferHow')],
      ['card', text('paid_card'), text(isRefund ? 'cardAfterSaving' : 'cardBeforeSaving')],
      ['gift_card', text('by_gift_card'), text('giftCardHow')],
      ['written_off', text('by_written_off'), text('writtenOffHow')],
    ];
    const fields = () => html`
      ${form.radios('method', text('howSettled'), isRefund ? ways : ways.filter(([way]) => way !== 'gift_card'))}
      ${values.method === 'gift_card' && html`<p><a href=${address('gift-cards', { new: true })}>${text('issueCard')}</a></p>`}
      ${!isRefund && html`<div class="fields">${form.field(values, 'amount', { label: text('amount'), kind: 'money', required: true, min: 1, max: owed.amount.amount })}</div>`}
      ${failure(task.error)}
      <div class="decide">
        ${linkButton(back, text('back'))}
        <button class="main" aria-disabled=${String(task.busy)}><span>${t('settleAmount', { amount: money(values.amount ?? 0) })}</span></button>
      </div>`;
    const about = facts([
      ['reference', link(owed)],
      ['amount', money(owed.amount)],
      ['since', when(owed.since, 'full')],
    ]);
    return html`<div class="split">
      ${panel(word('owed', owed.kind), [about, nothing('cashAtCounter')])}
      ${form.view(fields, () => form.submit(task, () => settle(owed)))}
    </div>`;
  }
  return { view: () => [heading([text('owedTitle'), ': ', isolated(booking)]), show(found, content)] };
}

/**
 * @param {import('../types.js').Given} parameters
 * @param {AbortSignal} life
 */
export function open({ booking, cursor }, life) {
  if (booking) return openOne(booking, cursor, life);
  const found = new Resource(() => readOwed({ cursor }, life));
  const row = (/** @type {Owed} */ owed) => [
    link(owed),
    word('owed', owed.kind),
    when(owed.since, 'date'),
    money(owed.amount),
    owed.booking &&
      linkButton(address('owed', { booking: owed.booking, cursor }), [text('settle'), hidden(` ${owed.booking}`)]),
  ];
  const labels = [text('reference'), text('what'), text('since'), `#${text('amount')}`, hidden(text('settle'))];
  const view = () => html`
    ${heading(text('owedTitle'))}
    <section class="panel">
      ${show(found, ({ items, next }) => [
        items.length > 0 ? table(labels, items.map(row), { className: 'stack actions' }) : nothing('nothingOwed'),
        items.some((owed) => !owed.booking) && nothing('blockedCardHow'),
        pager('owed', { cursor }, next),
      ])}
    </section>`;
  return { view };
}
