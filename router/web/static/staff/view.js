/** Templates for the staff pages. Values become text nodes or attributes, never markup. */
import htm from '../vendor/htm.module.js';
import { h } from '../vendor/preact.module.js';

export { render } from '../vendor/preact.module.js';
export const html = htm.bind(h);

/**
 * Isolates a text that somebody typed, so that it cannot change the direction of the text around it.
 * @param {string} text
 */
export const isolated = (text) => html`<bdi>${text.replace(/[\u202a-\u202e\u2066-\u2069]/g, '')}</bdi>`;
