/**
 * The cash drawer of this device. `drawer-screen.js` opens, fills and closes it.
 * @import { Drawer, Method } from './types.js'
 */
import { roundToCoin } from './cash.js';
import { get } from './server.js';
import { saved, state, update, venuePath } from './state.js';

export const openDrawer = () =>
  state.drawers?.find(({ drawer, status }) => drawer === saved.drawer && status === 'open');

export async function loadDrawers() {
  /** @type {{ drawers: Drawer[], today: { card: import('../types.js').Money } }} */
  const { drawers, today } = await get(`${venuePath}/drawers`);
  update({ drawers, cardToday: today.card });
}

/**
 * What changes hands if an amount is paid in cash. All drawers of a venue have the same smallest coin.
 * @param {number} minorUnits
 */
export const inCoins = (minorUnits) => roundToCoin(minorUnits, state.drawers?.[0]?.smallest_coin?.amount ?? 1);

/**
 * The field `payment` of a request.
 * @param {Method} method
 */
export const paymentBy = (method) => ({ method, drawer: method === 'cash' ? saved.drawer : undefined });
