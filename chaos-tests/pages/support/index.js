/** The harness of the browser stories. Stories import only this file; ../README.md describes its use. */

import { after } from 'node:test';

import { startBrowser } from './browser.js';
import { startCluster } from './cluster.js';

export { checkAccessibility } from './accessibility.js';
export { ApiError, dayFromNow } from './api.js';
export { screenshot, startBrowser } from './browser.js';
export { startCluster } from './cluster.js';
export { serve, startProxy } from './proxy.js';
export { until } from './until.js';

/**
 * Starts a cluster and a browser for all stories of a file, and stops both after the last story. Call it at the top
 * level, before the first `test`. `browserFlags` go to `startBrowser`, the other options to `startCluster`.
 */
export async function setUpStories({ browserFlags = [], ...clusterOptions } = {}) {
  const cluster = await startCluster(clusterOptions);
  const browser = await startBrowser({ flags: browserFlags }).catch(async (error) => {
    await cluster.stop();
    throw error;
  });
  after(() => browser.close().finally(() => cluster.stop()));
  return { cluster, api: cluster.api, browser };
}
