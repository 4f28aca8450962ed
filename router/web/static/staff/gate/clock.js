/** The server's time, also offline and on a phone whose clock is wrong. */
import { saveSetting, setting } from '../settings.js';

let clock = setting('clock') ?? { offset: 0, at: 0 };
let measuredAt = performance.now();

const byPhone = () => Date.now() + clock.offset;
/** The monotonic clock pauses during sleep and restarts with the page, so it gives only a lower bound. */
const earliest = () => clock.at + performance.now() - measuredAt;

export const now = () => Math.round(Math.max(byPhone(), earliest()));

/** Whether the phone's clock went back since the last response, for example after an empty battery. */
export const clockWentBack = () => byPhone() < earliest() - 120_000;

/** @param {Headers} headers Of a response that no cache has served. */
export function adjustClock(headers) {
  const at = Date.parse(headers.get('Date') ?? '');
  if (Number.isNaN(at)) return;
  clock = { offset: at - Date.now(), at };
  measuredAt = performance.now();
  saveSetting('clock', clock);
}

/**
 * The time on the venue's clocks, as if it were UTC.
 * @param {number} at
 * @param {string} [timeZone] Default, also if the phone does not know the zone: the phone's.
 */
export function localTime(at, timeZone) {
  try {
    // Swedish has the notation of ISO 8601.
    return Date.parse(`${new Date(at).toLocaleString('sv-SE', { timeZone }).replace(' ', 'T')}Z`);
  } catch {
    return at - new Date(at).getTimezoneOffset() * 60_000;
  }
}
