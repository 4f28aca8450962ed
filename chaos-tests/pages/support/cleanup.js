/** Releases what a story has started: when the story ends, or when the process ends or is interrupted. */

import { constants } from 'node:os';

const stepsOfStory = new WeakMap();

/**
 * Runs `step` when the story `t` ends; with `last`, after the steps without it. Unlike with `t.after`, a step that
 * throws does not prevent the others. The first error fails the story.
 */
export function afterStory(t, step, { last = false } = {}) {
  if (!stepsOfStory.has(t)) {
    const steps = [];
    stepsOfStory.set(t, steps);
    t.after(async () => {
      const errors = [];
      for (const next of steps) {
        try {
          await next();
        } catch (error) {
          errors.push(error);
        }
      }
      if (errors.length > 0) throw errors[0];
    });
  }
  if (last) stepsOfStory.get(t).push(step);
  else stepsOfStory.get(t).unshift(step);
}

// Node.js skips the listeners of `exit` if a signal ends it. Playwright's listener removes Chromium's profile.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}
