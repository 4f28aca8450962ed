/** Lists that the API returns page by page. The cursor is in the address, so the back button shows the page before. */
import { html } from '../view.js';
import { read } from './client.js';
import { address, query } from './page.js';
import { linkButton } from './parts.js';
import { text } from './words.js';

/** The size of the API's pages. */
const PAGE_SIZE = 50;
/** A search may return empty pages. After this many requests the person decides whether to go on. */
const MAX_REQUESTS = 20;

/**
 * @param {string} path
 * @param {import('./types.js').Parameters} parameters With `cursor`, unless this is the first page.
 * @param {string} [list] The response's property that has the items.
 * @returns {Promise<{ items: any[], next?: string, last: any }>} `last` is the last response.
 */
export async function readPage(path, parameters, list = 'data') {
  const items = [];
  let last;
  let next = parameters.cursor && String(parameters.cursor);
  for (
    let requests = 0;
    requests === 0 || (next && items.length < PAGE_SIZE && requests < MAX_REQUESTS);
    requests += 1
  ) {
    last = await read(path + query({ ...parameters, cursor: next }));
    items.push(...last[list]);
    next = last.next_cursor;
  }
  return { items, next: next || undefined, last };
}

/**
 * @param {string} screen
 * @param {import('./types.js').Parameters} parameters Those of the present address.
 * @param {string | number} [next]
 */
export const pager = (screen, parameters, next) =>
  (parameters.cursor || next) &&
  html`<div class="tools">
    ${parameters.cursor && linkButton(address(screen, { ...parameters, cursor: '' }), text('firstPage'))}
    ${next && linkButton(address(screen, { ...parameters, cursor: next }), text('nextPage'))}
  </div>`;
