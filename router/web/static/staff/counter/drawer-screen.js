/**
 * The screens of the drawer: it is opened with a float, gets and gives cash without a sale, and is counted and closed
 * with the difference.
 * @import { Drawer, Move } from './types.js'
 */
import { asciiDigits, parseAmount } from '../office/money.js';
import { html, isolated } from '../view.js';
import { piecesOf } from './cash.js';
import { loadDrawers, openDrawer } from './drawer.js';
import { amountHint, decision, field, heading, icon, pieceName, submitting, sumLine, totalLine } from './parts.js';
import { head, printPaper, row } from './receipt.js';
import { begin, finish, finishRefused, handlers, now } from './server.js';
import { save, saved, show, state, update, venuePath } from './state.js';
import { amount, filled, money, text, venueTime } from './words.js';

const MAX_NOTE = 60;
const MOVES = /** @type {const} */ ({ 'put-in': 'putIn', 'take-out': 'takeOut' });

/** @param {Drawer} changed */
function remember(changed) {
  state.drawers = [changed, ...(state.drawers ?? []).filter(({ drawer }) => drawer !== changed.drawer)];
}

/** @param {import('../types.js').Problem} problem */
async function refused(problem) {
  await loadDrawers();
  finishRefused(problem);
}

handlers.open = {
  done(/** @type {Drawer} */ opened) {
    remember(opened);
    show('sell');
    finish({ drawer: opened.drawer, count: undefined });
  },
  refused,
};

handlers.close = {
  done(/** @type {Drawer} */ closed) {
    remember(closed);
    show('drawer', { closed });
    finish({ count: undefined });
  },
  refused,
};

/** @param {Drawer} [drawer] */
const movedOf = (drawer) => drawer?.moved?.amount ?? 0;

handlers.move = {
  done(/** @type {Drawer} */ changed) {
    remember(changed);
    show('drawer');
    finish();
  },
  refused,
  // The server would move the cash a second time.
  async recover() {
    await loadDrawers();
    return movedOf(openDrawer()) === saved.movedAfter ? openDrawer() : undefined;
  },
};

/**
 * A drawer's id from what people type: "Kasse Süd" becomes `kasse-sud`.
 * @param {string} name
 */
const idOf = (name) =>
  (
    asciiDigits(name)
      .toLowerCase()
      .normalize('NFD')
      .replace(/\p{M}/gu, '')
      .match(/[a-z0-9]+/g) ?? []
  ).join('-');

function openScreen() {
  const name = state.typed.name ?? saved.drawer ?? (idOf(state.session?.name ?? '').slice(0, 40) || 'till-1');
  const open = () => {
    const [id, float] = [idOf(name), parseAmount(state.typed.float ?? '', state.venue.currency)];
    if (!id || id.length > 40) return update({ problem: text('badDrawerName') });
    if (float === undefined) return update({ problem: amountHint() });
    begin('open', `${venuePath}/drawers/${id}/open`, { float: money(float) });
  };
  const use = (/** @type {string} */ drawer) => {
    show('sell');
    save({ drawer, count: undefined });
  };
  const others = (state.drawers ?? []).filter(({ status }) => status === 'open');
  return html`<form class="work" onSubmit=${submitting(open)}>
    ${heading(text('openDrawer'))}
    <div class="row">
      ${field('name', text('drawerName'), { value: name, required: true })}
      ${field('float', filled('float', { currency: state.venue.currency }), { inputmode: 'decimal', required: true })}
    </div>
    ${others.length > 0 && html`<h3>${text('orUseOpen')}</h3>`}
    <div class="times">
      ${others.map(
        ({ drawer, opened_at: at }) =>
          html`<button type="button" onClick=${() => use(drawer)}><b>${drawer}</b> ${venueTime(at, 'both')}</button>`,
      )}
    </div>
    ${decision(text('back'), () => show('sell'), text('openDrawer'))}
  </form>`;
}

/**
 * What a field of the count is worth; nothing if its text is wrong.
 * @param {number} piece 0 for the field that takes an amount.
 */
function worthOf(piece) {
  const typed = asciiDigits(saved.count?.[piece] ?? '').trim() || '0';
  if (piece === 0) return parseAmount(typed, state.venue.currency);
  return /^\d{1,6}$/.test(typed) ? piece * Number(typed) : undefined;
}

/**
 * @param {'note' | 'coin'} title
 * @param {number[]} pieces
 */
function countTable(title, pieces) {
  const pieceRow = (/** @type {number} */ piece) => {
    const worth = worthOf(piece);
    const onInput = (/** @type {{ target: HTMLInputElement }} */ { target }) => {
      state.problem = undefined;
      save({ count: { ...saved.count, [piece]: target.value } });
    };
    return html`<tr>
      <th scope="row"><label for="piece-${piece}">${piece ? pieceName(piece) : text('otherCash')}</label></th>
      <td class="number">
        <input id="piece-${piece}" type="text" dir="ltr" autocomplete="off" inputmode=${piece ? 'numeric' : 'decimal'}
          aria-invalid=${String(worth === undefined)} value=${saved.count?.[piece] ?? ''} onInput=${onInput} />
      </td>
      <td class="number">${worth === undefined ? '?' : amount(worth)}</td>
    </tr>`;
  };
  return html`<table class="count">
    <thead class=${pieces[0] ? '' : 'hidden'}>
      <tr><th scope="col">${text(title)}</th><th scope="col" class="number">${text('pieces')}</th><th scope="col" class="number">${state.venue.currency}</th></tr>
    </thead>
    <tbody>${pieces.map(pieceRow)}</tbody>
  </table>`;
}

/** @param {number} difference */
const differenceText = (difference) =>
  difference
    ? filled(difference < 0 ? 'missing' : 'tooMuch', { amount: amount(Math.abs(difference)) })
    : text('noDifference');

/**
 * @param {number} counted
 * @param {number} difference
 */
const verdict = (counted, difference) => html`
  <p>${text('counted')} ${amount(counted)}</p>
  <p class=${difference ? 'big warn' : 'big good'}>${icon(difference ? 'warning' : 'tick')} ${differenceText(difference)}</p>`;

/**
 * The amounts that add up to the expected cash.
 * @param {Drawer} drawer
 * @param {(label: unknown, minorUnits: number) => unknown} line
 */
const sumsOf = ({ opened_at: at, float, sales, given_back: givenBack, moved }, line) => [
  line(filled('openedAt', { time: venueTime(at, 'both') }), float.amount),
  line(text('cashSales'), sales.amount),
  line(text('givenBack'), -(givenBack?.amount ?? 0)),
  moved && line(text('moved'), moved.amount),
];

/**
 * @param {Drawer} drawer
 * @param {unknown} [tools]
 */
const expectedPanel = (drawer, tools) =>
  html`<section class="sale" aria-label=${text('expected')}>
    <div class="lines" tabindex="0">
      <h3>${text('expected')} <small>${isolated(drawer.drawer)}</small></h3>
      <ul>
        ${sumsOf(drawer, sumLine)}
      </ul>
      ${state.cardToday && html`<p class="faint">${filled('cardToday', { amount: amount(state.cardToday.amount) })}</p>`}
    </div>
    ${tools}
    <div class="checkout">${totalLine(undefined, drawer.expected.amount)}</div>
  </section>`;

/** @param {Drawer} drawer */
function countScreen(drawer) {
  const [notes, coins] = piecesOf(state.venue.currency);
  const worths = [...notes, ...coins, 0].map(worthOf);
  const counted = worths.reduce((/** @type {number} */ sum, worth) => sum + (worth ?? 0), 0);
  const hasBegun = Object.values(saved.count ?? {}).some((typed) => typed.trim());
  const close = () => {
    if (!hasBegun || worths.includes(undefined)) return update({ problem: text('countFirst') });
    begin('close', `${venuePath}/drawers/${drawer.drawer}/close`, { counted: money(counted) });
  };
  // This is no form, so that Enter in a field does not close the drawer.
  return html`
    <div class="work">
      ${heading(text('countDrawer'))}
      <div class="split">${countTable('note', [...notes, 0])} ${coins.length > 0 && countTable('coin', coins)}</div>
      <div class="verdict" role="status">${hasBegun && verdict(counted, counted - drawer.expected.amount)}</div>
      ${decision(text('countLater'), () => show('sell'), text('closeDrawer'), close)}
    </div>
    ${expectedPanel(drawer, html`<div class="pair">${moveButton('put-in')}${moveButton('take-out')}</div>`)}`;
}

/** @param {Move} move */
const moveButton = (move) => html`<button onClick=${() => show('drawer', { move })}>${text(MOVES[move])}</button>`;

/**
 * @param {Drawer} drawer
 * @param {Move} move
 */
function moveScreen(drawer, move) {
  const { currency } = state.venue;
  const submit = () => {
    const value = parseAmount(state.typed.amount ?? '', currency);
    if (!value) return update({ problem: amountHint() });
    const body = { amount: money(value), note: state.typed.note?.replace(/\p{Cc}/gu, ' ').trim() };
    const movedAfter = movedOf(drawer) + (move === 'put-in' ? value : -value);
    begin('move', `${venuePath}/drawers/${drawer.drawer}/${move}`, body, { movedAfter });
  };
  return html`
    <form class="work" onSubmit=${submitting(submit)}>
      ${heading(text(MOVES[move]))}
      <div class="row">
        ${field('amount', `${text('amount')}, ${currency}`, { inputmode: 'decimal', required: true })}
        ${field('note', text('reason'), { dir: 'auto', maxlength: MAX_NOTE })}
      </div>
      ${decision(text('back'), () => show('drawer'), text(MOVES[move]))}
    </form>
    ${expectedPanel(drawer)}`;
}

/** @param {Drawer} drawer */
const printDrawer = (drawer) =>
  printPaper(
    () => html`
      ${head(drawer.closed_at ?? now(), [])}
      <h2>${text('drawer')} ${isolated(drawer.drawer)}</h2>
      <table>
        <tbody>
          ${sumsOf(drawer, row)}
          ${row(text('expected'), drawer.expected.amount)} ${row(text('counted'), drawer.counted?.amount ?? 0, 'sum')}
        </tbody>
      </table>
      <p><b>${differenceText(drawer.difference?.amount ?? 0)}</b></p>
      <p>${isolated(state.session?.name ?? '')}</p>`,
  );

/** @param {Drawer} drawer */
const closedScreen = (drawer) => html`
  <div class="work">
    ${heading(text('drawerClosed'))}
    <div class="verdict">${verdict(drawer.counted?.amount ?? 0, drawer.difference?.amount ?? 0)}</div>
    <div class="decide">
      <button onClick=${() => printDrawer(drawer)}>${text('printCount')}</button>
      <button class="main" onClick=${() => show('sell', { closed: undefined })}>${text('done')}</button>
    </div>
  </div>
  ${expectedPanel(drawer)}`;

export function drawerScreen() {
  const drawer = openDrawer();
  if (drawer && state.move) return moveScreen(drawer, state.move);
  return drawer ? countScreen(drawer) : state.closed ? closedScreen(state.closed) : openScreen();
}
