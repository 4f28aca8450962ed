/** The kinds of values in forms: how each is typed, read and shown. `read` returns nothing for what it cannot read. */
import { asciiDigits, digitsOf, formatAmount, parseAmount } from '../office/money.js';
import { locale } from '../texts.js';
import { datesInWords } from './dates.js';
import { museum, validDay } from './museum.js';
import { count, listOf, money, percent, text, weekdayName, when } from './words.js';

/** @param {string} typed */
const bare = (typed) => asciiDigits(typed).replace(/[−–]/, '-').trim();

/** @param {number} minor */
const editMoney = (minor) => formatAmount(minor, museum.catalogue.currency, { useGrouping: false });

/** @param {string} typed */
function readMoney(typed) {
  const minor = parseAmount(bare(typed).replace(/^[+-]/, ''), museum.catalogue.currency);
  return minor && bare(typed)[0] === '-' ? -minor : minor;
}

/** @param {string} typed Such as `9`, `9.30`, `0930` or `9h30`. */
function readTime(typed) {
  const [, hour, minute = '00'] = /^(\d\d?)[:.,h]?([0-5]\d)?$/.exec(bare(typed)) ?? [];
  const time = `${hour?.padStart(2, '0')}:${minute}`;
  return hour && time <= '24:00' ? time : undefined;
}

/**
 * A percentage that is stored as basis points.
 * @param {number} decimals
 * @returns {import('./types.js').Kind}
 */
const percentage = (decimals) => ({
  input: { inputmode: 'decimal' },
  read(typed) {
    const number = new RegExp(`^([+-]?\\d{1,4}([.,]\\d{1,${decimals}})?)\\s*[%٪]?$`).exec(bare(typed))?.[1];
    return number && Math.round(Number(number.replace(',', '.')) * 10_000) / 100;
  },
  edit: (points) => (points / 100).toLocaleString(locale, { useGrouping: false, maximumFractionDigits: decimals }),
  show: (points) => percent(points),
  wrong: 'wrongPercent',
});

/** @param {number} ratio */
const editRatio = (ratio) =>
  ratio < 1 && Math.abs(ratio * Math.round(1 / ratio) - 1) < 1e-9 ? `1/${Math.round(1 / ratio)}` : String(ratio);

/** @satisfies {Record<string, import('./types.js').Kind>} */
export const KINDS = {
  text: { input: { dir: 'auto' } },
  long: {},
  lines: {
    read: (typed) => typed.split(/\s*\n\s*/),
    edit: (all) => all.join('\n'),
  },
  select: {},
  id: {
    input: { dir: 'ltr', autocapitalize: 'off' },
    read: (typed) => /^[a-z0-9]+(-[a-z0-9]+)*$/.exec(typed.toLowerCase().replace(/\s+/g, '-'))?.[0],
    wrong: 'wrongId',
  },
  whole: {
    input: { inputmode: 'numeric' },
    read: (typed) =>
      /^(\d{1,9}|\d{1,3}([.,\s]\d{3}){1,2})$/.test(bare(typed)) ? Number(bare(typed).replace(/\D/g, '')) : undefined,
    show: count,
    wrong: 'wrongNumber',
  },
  money: {
    input: { inputmode: 'decimal' },
    read: readMoney,
    edit: editMoney,
    show: money,
    wrong: 'wrongAmount',
    example: () => editMoney(digitsOf(museum.catalogue.currency) === 3 ? 12_500 : 1250),
  },
  amounts: {
    read(typed) {
      const all = typed
        .split(/\s*[;؛]\s*|,\s+/)
        .filter(Boolean)
        .map(readMoney);
      return all.includes(undefined) ? undefined : all;
    },
    edit: (all) => all.map(editMoney).join('; '),
    show: (all) => listOf(all.map(money)),
    wrong: 'wrongAmount',
    example: () => [500, 1000].map(editMoney).join('; '),
  },
  ratio: {
    input: { dir: 'ltr' },
    read(typed) {
      const [, count = '', per = 1] = /^(\d{1,3}(?:[.,]\d\d?)?)\s*(?:[/:]\s*([1-9]\d{0,2}))?$/.exec(bare(typed)) ?? [];
      return Number(count.replace(',', '.')) / Number(per) || undefined;
    },
    edit: editRatio,
    show: editRatio,
    wrong: 'wrongRatio',
  },
  percent: percentage(2),
  taxRate: percentage(4),
  time: { input: { dir: 'ltr' }, read: readTime, wrong: 'wrongTime' },
  times: {
    input: { dir: 'ltr' },
    read(typed) {
      const all = typed
        .split(/[\s,;؛،、]+/)
        .filter(Boolean)
        .map(readTime);
      return all.includes(undefined) ? undefined : all;
    },
    edit: (all) => all.join(' '),
    show: listOf,
    wrong: 'wrongTime',
  },
  dates: { show: (all) => all.map(datesInWords).join('; ') || text('notSet') },
  date: { input: { type: 'date' }, read: validDay, show: (day) => when(day, 'date'), wrong: 'wrongDate' },
  moment: { input: { type: 'datetime-local' }, show: (at) => `${when(at.slice(0, 10), 'date')} ${at.slice(11)}` },
  check: { show: (isOn) => text(isOn ? 'yes' : 'no') },
  many: { show: listOf },
  days: { show: (days) => (days.length === 7 ? text('everyDay') : listOf(days.map(weekdayName))) },
};
