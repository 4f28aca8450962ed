/** The camera with its notices, the result that covers it, and the form for typing a code. */
import { Camera } from '../camera.js';
import { filled, formatNumber, text } from '../texts.js';
import { html, isolated } from '../view.js';
import { DAY_MS } from './bundle.js';
import { clockWentBack, now } from './clock.js';
import { namesOf } from './doors.js';
import { openMenu } from './menu-screen.js';
import { backToScanning, shape, status, unitName, venueTime } from './parts.js';
import { resultContent, resultFooter, shapeOf } from './result-screen.js';
import { onCode, submit } from './scanning.js';
import { direction, isFull, state, update } from './state.js';
import { hasPassed } from './verdict.js';

/**
 * @param {import('../types.js').TextKey} title
 * @param {import('./parts.js').Shape} icon
 * @param {number} count
 * @param {import('../types.js').TextKey} label
 */
const band = (title, icon, count, label) =>
  html`<div class="notice" role="status">
    <h1>${text(title)}</h1>${shape(icon)}<b>${formatNumber(count)}</b><p>${text(label, count)}</p>
  </div>`;

function warning() {
  const { sessionEnded, online, bundle } = state;
  if (sessionEnded) return html`<p>${text('sessionEnded')}</p><a class="button" href="/staff/">${text('signIn')}</a>`;
  if (online) return undefined;
  if (clockWentBack()) return text('clockWrong');
  if (!bundle) return text('noBundle');
  return now() - bundle.fetchedAt > DAY_MS ? text('oldBundle') : undefined;
}

/** A button that shows the last result again, so that "Undo" has no time limit. */
function lastLine() {
  const { checking, last: scan } = state;
  if (checking || !scan) return html`<p class="last">${text(checking ? 'checking' : 'holdTicket')}</p>`;
  const { outcome } = scan;
  const what = hasPassed(scan) ? `${formatNumber(1)} ${unitName(outcome.unit)}` : text(outcome.verdict);
  return html`<button class="last" onClick=${() => update({ result: { scan, outcome } })}>
    ${shape(shapeOf(outcome.verdict))} ${filled('last', { what, time: venueTime(scan.at) })}
  </button>`;
}

/** The gate's door and products, so that the next volunteer sees them. */
function checkpointLine() {
  const { door = '', products = [] } = state.checkpoint;
  const names = namesOf(state.checkpoint, state.bundle);
  const chosen = [names.doors.get(door), ...products.map((id) => names.products.get(id))].filter(Boolean);
  return chosen.length > 0 && direction() === 'entry' && html`<p class="checkpoint">${isolated(chosen.join(', '))}</p>`;
}

function belowCamera() {
  const notice = !state.online
    ? band('keepScanning', 'offline', state.unsent, 'offlineScans')
    : isFull() && direction() === 'entry' && band('full', 'building', state.occupancy?.inside ?? 0, 'peopleInside');
  const problem = warning();
  return html`
    ${notice || html`<h1 class="hidden">${text('scanTickets')}</h1>`}
    ${problem && html`<div class="warning" role="alert">${problem}</div>`}
    ${(!notice || state.last) && lastLine()}`;
}

export function scanScreen() {
  const { result, session, online, lamp, hasLamp } = state;
  const isExample = result?.example !== undefined;
  const name = isolated((direction() === 'exit' ? `${text('exit')}: ` : '') + (session?.name ?? ''));
  const camera = html`<${Camera} onCode=${onCode} lamp=${lamp} onLampFound=${(/** @type {boolean} */ found) => update({ hasLamp: found })} />`;
  return html`
    <header class="strip">
      ${
        result
          ? html`<span>${isExample ? text('example') : name}</span>${status('insideOf')}`
          : html`<button onClick=${openMenu}>${shape('menu')}<span class="hidden">${text('menu')} </span>${name}</button>
              ${online && status('inside')}`
      }
    </header>
    <main key="scan">
      ${!result && checkpointLine()}
      ${!isExample && camera}
      <div class=${result?.outcome.visitor ? 'result named' : 'result'} aria-live="assertive" aria-atomic="true">${result && resultContent(result.outcome)}</div>
      ${!result && belowCamera()}
    </main>
    ${
      result
        ? resultFooter(result)
        : html`<footer key="scan-actions" class=${hasLamp ? 'actions' : 'actions only'}>
            ${hasLamp && html`<button aria-pressed=${String(Boolean(lamp))} onClick=${() => update({ lamp: !lamp })}>${text('lamp')}</button>`}
            <button onClick=${() => update({ screen: 'type' })}>${text('typeCode')}</button>
          </footer>`
    }`;
}

const focus = (/** @type {HTMLElement | null} */ field) => field && queueMicrotask(() => field.focus());

export function typeScreen() {
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const check = (event) => {
    event.preventDefault();
    submit(String(new FormData(event.currentTarget).get('code')));
  };
  return html`
    <header class="strip"><span>${isolated(state.session?.name ?? '')}</span>${status('inside')}</header>
    <main key="type" class="menu">
      <h1>${text('typeCode')}</h1>
      <form id="typed" class="field" onSubmit=${check}>
        <label for="code">${text('codeLabel')}</label>
        <input id="code" name="code" ref=${focus} dir="ltr" autocomplete="off" autocapitalize="characters" autocorrect="off" required />
      </form>
    </main>
    <footer class="actions">
      <button onClick=${backToScanning}>${text('back')}</button>
      <button class="main" form="typed">${text('check')}</button>
    </footer>`;
}
