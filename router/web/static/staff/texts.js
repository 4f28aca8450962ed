/** Texts, numbers and times in the browser's language. Only that language's module of one page is loaded. */
import { saveSetting, setting } from './settings.js';
import { isolated } from './view.js';

/** @typedef {import('./types.js').TextKey} TextKey */

const LANGUAGES = ['en', 'de', 'fr', 'es', 'pt', 'ja', 'ar'];

export let language = 'en';
/** The language with the browser's region, for `Intl`. */
export let locale = 'en';
/** @type {import('./types.js').Texts} */
let texts;

/** @param {string} [page] The folder that has the page's `texts/`. */
export async function loadTexts(page = '.') {
  const preferred = navigator.languages.find((tag) => LANGUAGES.includes(tag.split('-')[0] ?? '')) ?? 'en';
  /** @param {string} tag */
  const load = async (tag) => {
    [locale, language] = [tag, tag.slice(0, 2)];
    texts = (await import(`./${page}/texts/${language}.js`)).default;
  };
  // If the phone's language was changed while offline, only the previous one is in the cache.
  await load(preferred).catch(() => load(setting('locale') ?? 'en'));
  saveSetting('locale', locale);
  document.documentElement.lang = language;
  document.documentElement.dir = language === 'ar' ? 'rtl' : 'ltr';
}

/**
 * A text with its placeholders unfilled.
 * @param {TextKey} key
 * @param {number} [count] Selects the plural form.
 */
export function text(key, count = 0) {
  const entry = texts[key];
  return typeof entry === 'string' ? entry : (entry[new Intl.PluralRules(locale).select(count)] ?? entry.other);
}

/**
 * A text with its placeholders filled, for a template. `{n}` selects the plural form.
 * @param {TextKey} key
 * @param {Record<string, string | number>} values
 */
export function filled(key, values) {
  const parts = text(key, Number(values.n)).split(/[{}]/);
  return parts.map((part, index) => {
    if (index % 2 === 0) return part;
    const value = values[part] ?? '';
    return typeof value === 'number' ? formatNumber(value) : isolated(value);
  });
}

/** @param {number} value */
export const formatNumber = (value) => value.toLocaleString(locale, { useGrouping: false });

/** @type {Record<'time' | 'day' | 'date' | 'year' | 'both', Intl.DateTimeFormatOptions>} */
const STYLES = {
  time: { hour: '2-digit', minute: '2-digit' },
  day: { day: 'numeric', month: 'short' },
  date: { day: 'numeric', month: 'long' },
  year: { day: 'numeric', month: 'short', year: 'numeric' },
  both: { day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' },
};

/**
 * @param {number} at
 * @param {keyof typeof STYLES} style
 * @param {string} [timeZone] Default, also if the phone does not know the zone: the phone's.
 * @returns {string}
 */
export function formatTime(at, style, timeZone) {
  try {
    return new Date(at).toLocaleString(locale, { ...STYLES[style], hourCycle: 'h23', timeZone });
  } catch {
    return new Date(at).toLocaleString(locale, STYLES[style]);
  }
}

/**
 * For example "in 8 minutes" or "3 days ago".
 * @param {number} ms Negative for the past.
 */
export function formatDistance(ms) {
  const format = new Intl.RelativeTimeFormat(locale);
  const minutes = Math.abs(ms) / 60_000;
  /** @type {[number, Intl.RelativeTimeFormatUnit]} */
  const [size, unit] =
    minutes < 1 ? [1 / 60, 'second'] : minutes < 120 ? [1, 'minute'] : minutes < 2880 ? [60, 'hour'] : [1440, 'day'];
  return format.format((ms > 0 ? 1 : -1) * Math.round(minutes / size), unit);
}
