/** What the screens show. `saved` is also in localStorage, so that a reload continues where the cashier was. */

export const venueId = document.body.dataset.venue ?? '';
export const venuePath = `/v1/venues/${venueId}`;

const STORAGE_KEY = `rotunda.counter.${venueId}`;

/** @type {import('./types.js').State} */
export const state = {
  screen: 'sell',
  venue: { name: '', city: '', time_zone: 'UTC', currency: 'EUR', void_minutes: 0 },
  products: [],
  goods: [],
  days: {},
  quotes: {},
  tab: '',
  typed: {},
};

export const emptyCart = () => ({ lines: [], slots: {} });

/** @type {import('./types.js').Saved} */
export const saved = { cart: emptyCart() };

export const changes = new EventTarget();

/** @param {Partial<typeof state>} changed */
export function update(changed) {
  Object.assign(state, changed);
  changes.dispatchEvent(new Event('change'));
}

/**
 * Goes to a screen, with empty fields.
 * @param {typeof state.screen} screen
 * @param {Partial<typeof state>} [changed]
 */
export const show = (screen, changed) => update({ screen, problem: undefined, typed: {}, move: undefined, ...changed });

/**
 * Changes `saved` in one write. Returns whether the browser stored it.
 * @param {Partial<typeof saved>} changed
 */
export function save(changed) {
  Object.assign(saved, changed);
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(saved));
    return true;
  } catch {
    return false;
  } finally {
    update({});
  }
}

export function restore() {
  try {
    Object.assign(saved, JSON.parse(localStorage.getItem(STORAGE_KEY) ?? '{}'));
  } catch (error) {
    console.warn('cannot read the saved sale', error);
  }
}
