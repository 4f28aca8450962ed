/** Waits for conditions. Stories never wait for a fixed time. */

import { setTimeout as sleep } from 'node:timers/promises';

/** Time limit of every wait. It is generous, because it only ends stories that fail anyway. */
export const TIMEOUT_MS = 30_000;
const POLL_MS = 50;

/**
 * Calls `condition` until it returns a truthy value, and returns that value. An exception counts as "not yet"; the last
 * one becomes the cause of the time-out. A call that never returns does not extend the time limit.
 */
export async function until(condition, what = String(condition), { timeout = TIMEOUT_MS } = {}) {
  let timer;
  let isOver = false;
  let cause;
  const limit = new Promise((resolve) => (timer = setTimeout(resolve, timeout))).then(() => void (isOver = true));
  try {
    while (!isOver) {
      try {
        const value = await Promise.race([condition(), limit]);
        if (value) return value;
        if (!isOver) cause = undefined;
      } catch (error) {
        cause = error;
      }
      await sleep(POLL_MS);
    }
  } finally {
    clearTimeout(timer);
  }
  throw new Error(`Waited ${timeout / 1000} s for: ${what}${cause ? `\nLast error: ${cause.message}` : ''}`, { cause });
}
