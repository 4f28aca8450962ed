/** The fields of a pass in the editor of a good: how long it is valid, at which museums, and for which products. */
import { html } from '../view.js';
import { listOfNetwork, localName, museum, venue } from './museum.js';
import { Resource } from './page.js';
import { failure } from './parts.js';
import { text } from './words.js';

/** @typedef {import('./types.js').Part} Part */

/**
 * The options, and after them the stored ids that they lack, so that a click on another box does not drop these.
 * @param {string[][]} options
 * @param {string[]} [stored]
 */
const withStored = (options, stored = []) => [
  ...options,
  ...stored.filter((id) => !options.some(([known]) => known === id)).map((id) => [id, id]),
];

/** Returns the function that draws the fields. It loads the network's museums and products at its first call. */
export function passFields() {
  /** @type {Resource<Part[][]> | undefined} */
  let network;
  /** @type {(pass: Part, editor: import('./editor.js').Editor) => unknown} */
  return (pass, editor) => {
    network ??= new Resource(() => Promise.all([listOfNetwork('venues'), listOfNetwork('products')]));
    const [venues = [], listed = []] = network.data ?? [];
    /** @type {string[]} */
    const chosen = pass.venues ?? [venue];
    const products = [
      ...(chosen.includes(venue) ? museum.catalogue.products : []),
      ...listed.filter((product) => product.venue !== venue && chosen.includes(product.venue)),
    ];
    // An id stands for the products of that id at all museums of the pass.
    const nameOf = (/** @type {string} */ id) => localName(products.find((product) => product.id === id) ?? {});
    const ids = [...new Set(products.map(({ id }) => id))];
    const offered = venues.filter(({ id }) => museum.session.venues.includes(id) || editor.base?.venues?.includes(id));
    const keys = [
      'days',
      'valid_from',
      pass.valid_from !== 'sale' && 'use_within_days',
      'entries',
      'pax',
      'id_required',
    ];
    return html`
      <h2>${text('validity')}</h2>
      ${editor.fields(pass, [...keys, venues.length > 1 && 'venues', 'products'], {
        days: { label: text('passDays'), kind: 'whole', min: 1, fallback: 1, hint: 'passDaysHint' },
        venues: {
          options: withStored(
            offered.map(({ id, name }) => [id, name]),
            chosen,
          ),
          hint: 'passVenuesHint',
          fallback: [venue],
          required: Boolean(pass.venues),
        },
        products: {
          label: text('onlyProducts'),
          options: withStored(
            ids.map((id) => [id, nameOf(id)]),
            pass.products,
          ),
        },
      })}
      ${failure(network.error, () => network?.load())}`;
  };
}
