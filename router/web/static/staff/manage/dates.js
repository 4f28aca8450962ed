/** The catalogue's notation of dates in the user's language. The API returns only its canonical forms. */
import { text, weekdayName, when, word } from './words.js';

export const WEEKS = ['first', 'second', 'third', 'fourth', 'fifth', 'last'];
export const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

/** @param {string} month */
export const monthName = (month) => when(`2000-${String(MONTHS.indexOf(month) + 1).padStart(2, '0')}-01`, 'monthName');

/** @param {string} dates One element of a list, such as `04-01..10-14`. */
export function datesInWords(dates) {
  if (dates.startsWith('easter')) return `${text('easter')} ${dates.slice('easter'.length)}`.trim();
  const [week = '', weekday, , month] = dates.split(' ');
  if (weekday)
    return `${weekdayName(weekday)} (${word('week', week)}), ${month ? monthName(month) : text('everyMonth')}`;
  const ends = dates.split('..');
  if (ends[0]?.length === 10) return ends.map((day) => when(day, 'date')).join(' – ');
  return `${ends.map((day) => when(`2000-${day}`, 'dayOfYear')).join(' – ')}, ${text('everyYear')}`;
}
