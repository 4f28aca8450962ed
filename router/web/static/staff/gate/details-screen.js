/** The entries and exits of a used ticket: from the server, or offline those that this phone knows. */
import { request } from '../api.js';
import { text } from '../texts.js';
import { html, isolated } from '../view.js';
import { backFooter, status, unitName, venueTime } from './parts.js';
import { state, update, venue } from './state.js';
import { findScans } from './store.js';
import { hasPassed } from './verdict.js';

/** @param {import('./types.js').Scan} scan */
export async function openDetails(scan) {
  const own = (await findScans('ticket', [venue, scan.ticket]).catch(() => [])).filter(hasPassed);
  const { first } = scan.outcome;
  if (state.last !== scan) return;
  const passages = own.length === 0 && first ? [{ ...first, direction: scan.direction }] : own;
  update({ screen: 'details', result: undefined, passages });
  /** @type {{ scans?: import('./types.js').Admission[] }} */
  const { scans } = await request('GET', `/v1/tickets/${scan.ticket}`).catch(() => ({}));
  const accepted = scans?.filter(({ result }) => result === 'accepted');
  if (!accepted?.length || state.last !== scan) return;
  update({ passages: accepted.map((passage) => ({ ...passage, at: Date.parse(passage.at ?? '') })) });
}

export const detailsScreen = () => html`
  <header class="strip"><span>${isolated(state.session?.name ?? '')}</span>${status('inside')}</header>
  <main key="details" class="menu">
    <div><h1>${isolated(unitName(state.last?.outcome.unit))}</h1><p class="faint">${state.last?.ticket}</p></div>
    <ul>
      ${state.passages?.map(
        ({ at, gate, direction }) =>
          html`<li><b>${text(direction)}</b> ${venueTime(at, 'both')}<br />${isolated(gate)}</li>`,
      )}
    </ul>
  </main>
  ${backFooter()}`;
