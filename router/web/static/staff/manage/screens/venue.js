/** The editor of the museum itself: its texts, capacity, tax rate, terms, opening hours and closed days. */
import { html } from '../../view.js';
import { Editor } from '../editor.js';
import { nothing } from '../parts.js';
import { datesField, timesList } from '../schedule.js';
import { termsSection } from '../terms.js';
import { text } from '../words.js';

/** @typedef {import('../types.js').Part} Part */

const REQUIRED = { required: true };

/**
 * @param {Part} venue
 * @param {Editor} editor
 */
function fields(venue, editor) {
  const required = { name: REQUIRED, city: REQUIRED, tax_basis_points: REQUIRED };
  return html`
    ${editor.fields(venue, ['name', 'city', 'building_capacity', 'tax_basis_points'], required)}
    <details>
      <summary>${text('moreSettings')}</summary>
      ${editor.fields(venue, ['address', 'description', 'checkout_minutes', 'void_minutes', 'exits_scanned'])}
    </details>
    ${termsSection(editor)}
    ${editor.translations(venue, ['name', 'city', 'description'])}
    <h2>${text('field_opening')}</h2>
    ${timesList(editor, 'opening')}
    <h2>${text('field_special_days')}</h2>
    ${nothing('specialDaysHint')}
    ${timesList(editor, 'special_days')}
    ${datesField(editor, venue, 'closed')}`;
}

export const open = () =>
  new Editor({
    title: () => text('museum'),
    // The other parts have editors of their own, and a change there is no conflict here.
    pick: ({ products: _, goods: _goods, seller: _seller, ...venue }) => venue,
    fields,
    finish: (venue) => ({ closed: [], ...venue, ...(venue.special_days?.length === 0 && { special_days: undefined }) }),
  });
