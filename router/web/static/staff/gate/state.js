/** The state that the screens show. Everything that must outlive the page is in `store.js`. */
import { setting } from '../settings.js';

export const venue = document.body.dataset.venue ?? '';

const { venue: savedFor, ...checkpoint } = setting('checkpoint') ?? { venue };

/** @type {import('./types.js').State} */
export const state = {
  screen: 'scan',
  online: navigator.onLine,
  unsent: 0,
  session: setting('session'),
  checkpoint: savedFor === venue ? checkpoint : {},
  direction: setting('direction') === 'exit' ? 'exit' : 'entry',
};

export const changes = new EventTarget();

/** @param {Partial<typeof state>} changed */
export function update(changed) {
  Object.assign(state, changed);
  changes.dispatchEvent(new Event('change'));
}

export const direction = () => (state.bundle?.exits_scanned ? state.direction : 'entry');

/** Without scans at the exit, only the server's refusal of a ticket shows that the building is full. */
export function isFull() {
  const { online, bundle, occupancy } = state;
  return Boolean(online && bundle?.exits_scanned && occupancy && occupancy.inside >= occupancy.building_capacity);
}
