/** The seller that invoices name. Managers read it, and only operators change it. */
import { html, isolated } from '../../view.js';
import { Editor } from '../editor.js';
import { showValue } from '../fields.js';
import { museum, readCatalogue } from '../museum.js';
import { Resource } from '../page.js';
import { facts, heading, nothing, show } from '../parts.js';
import { text } from '../words.js';

const KEYS = /** @type {const} */ ([
  'name',
  'tax_id',
  'address',
  'postcode',
  'city',
  'country',
  'register',
  'email',
  'phone',
  'iban',
  'payment_days',
  'series',
  'tax_note',
  'footer',
  'certified_till',
]);
const REQUIRED = { required: true };

/** @param {{ catalogue: import('../types.js').Catalogue }} loaded */
const readOnly = ({ catalogue: { seller } }) => html`<section class="panel">
  ${seller ? facts(KEYS.map((key) => [`field_${key}`, key in seller && isolated(showValue(key, seller[key]))])) : nothing('noSeller')}
  ${nothing('operatorOnly')}
</section>`;

export function open() {
  if (museum.session.role !== 'operator') {
    const loaded = new Resource(readCatalogue);
    return { view: () => [heading(text('seller')), show(loaded, readOnly)] };
  }
  return new Editor({
    patch: 'seller',
    title: () => text('seller'),
    pick: ({ seller }) => seller,
    fresh: {},
    fields: (seller, editor) => [
      nothing('sellerHint'),
      editor.fields(seller, [...KEYS], { name: REQUIRED, tax_id: REQUIRED, address: REQUIRED }),
    ],
  });
}
