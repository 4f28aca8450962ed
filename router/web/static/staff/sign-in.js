/**
 * The page `/staff/`: exchanges a sign-in code for a session. The code is in the address after `#`, or is scanned or
 * pasted. Only a tap uses it up, so a messenger's preview of the link does not.
 */
import { hasStatus, request } from './api.js';
import { Camera } from './camera.js';
import { countUnsentElsewhere } from './gate/store.js';
import { fetchSession, homePath, needsInstalling, previewSession, signIn } from './session.js';
import { applyTheme, saveSetting, setting } from './settings.js';
import { filled, formatTime, loadTexts, text } from './texts.js';
import { html, render } from './view.js';

/**
 * @typedef {import('./types.js').Session} Session
 * @typedef {{ code: string, session: Session, place: string, stranded: number, options: URLSearchParams }} Offer
 * @type {{ offer?: Offer, session?: Session, problem?: import('./types.js').TextKey, camera?: boolean, busy?: boolean }}
 */
const state = {};

/** @param {typeof state} changes */
function update(changes) {
  Object.assign(state, changes);
  render(html`<main>${state.offer ? offerScreen(state.offer) : startScreen()}</main>`, document.body);
}

/** @param {unknown} error */
function problemOf(error) {
  if (hasStatus(error, 400, 401, 422)) return 'linkInvalid';
  if (hasStatus(error, 409)) return 'serverTooOld';
  return hasStatus(error, 403) ? 'needsHttps' : 'noConnection';
}

/** @param {string} link A sign-in link, or only its code. */
async function openLink(link) {
  if (state.busy) return;
  const [, code, options] = /^(?:.*\/staff\/?#)?([\w.~-]+)(&\S*)?$/.exec(link.trim()) ?? [];
  if (!code) return update({ problem: 'notALink' });
  update({ busy: true, camera: false, problem: undefined, offer: undefined });
  try {
    const session = await previewSession(code);
    const id = session.venues[0] ?? '';
    // The API would refuse the cookie of an ended session even on this public route.
    /** @type {{ name: string, city: string }} */
    const venue = await request('GET', `/v1/venues/${encodeURIComponent(id)}`, { anonymous: true });
    const place = [venue.name, venue.city].filter(Boolean).join(', ');
    const stranded = await countUnsentElsewhere(id).catch(() => 0);
    update({ busy: false, offer: { code, session, place, stranded, options: new URLSearchParams(options) } });
  } catch (error) {
    update({ busy: false, problem: problemOf(error) });
  }
}

/** @param {Offer} offer */
async function accept(offer) {
  if (state.busy) return;
  update({ busy: true, problem: undefined });
  try {
    const session = await signIn(offer.code);
    const ids = (/** @type {string} */ name) => offer.options.get(name)?.match(/[\w-]{1,64}/g) ?? undefined;
    saveSetting('checkpoint', { venue: session.venues[0] ?? '', products: ids('products'), door: ids('door')?.[0] });
    location.replace(homePath(session));
  } catch (error) {
    const problem = problemOf(error);
    update({ busy: false, problem, offer: problem === 'linkInvalid' ? undefined : offer });
  }
}

const notes = () => html`
  <p class="problem" role="alert">${state.problem && text(state.problem)}</p>
  ${needsInstalling() && (state.offer?.session.role ?? 'gate') === 'gate' && html`<p>${text('installFirst')}</p>`}`;

/** @param {Offer} offer */
function offerScreen(offer) {
  const { name, role, expires_at: expiresAt, invited_by: sender } = offer.session;
  return html`
    <h1>${filled(role === 'gate' ? 'useThisPhone' : 'signInAs', { name })}</h1>
    <p>${filled(role === 'gate' ? 'canScanUntil' : 'signedInUntil', { place: offer.place, date: formatTime(Date.parse(expiresAt), 'date') })}</p>
    ${offer.stranded > 0 && html`<p class="problem">${filled('strandedScans', { n: offer.stranded })}</p>`}
    ${notes()}
    <button class="main" onClick=${() => accept(offer)}>${text(role === 'gate' ? 'startScanning' : 'signIn')}</button>
    <p>${sender && filled('sentBy', { name: sender })} ${text('notForYou')}</p>`;
}

function startScreen() {
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = (event) => {
    event.preventDefault();
    void openLink(String(new FormData(event.currentTarget).get('link')));
  };
  const { camera, session } = state;
  return html`
    <h1>${text('signIn')}</h1>
    <p>${text('askManager')}</p>
    ${notes()}
    ${camera && html`<${Camera} onCode=${openLink} />`}
    <button class="main" onClick=${() => update({ camera: !camera, problem: undefined })}>
      ${text(camera ? 'closeCamera' : 'scanTheCode')}
    </button>
    <form class="field" onSubmit=${submit}>
      <label for="link">${text('pasteLink')}</label>
      <input id="link" name="link" inputmode="url" dir="ltr" autocomplete="off" autocapitalize="off" required />
      <button>${text('open')}</button>
    </form>
    <a class="button" href="/staff/office">${text('useToken')}</a>
    ${session && html`<a class="button" href=${homePath(session)}><span>${filled('continueAs', { name: session.name })}</span></a>`}`;
}

async function start() {
  applyTheme();
  await loadTexts();
  document.title = text('signIn');
  // A saved session leads back to its gate even if it has ended, because the gate may have unsent scans.
  update({ session: setting('session') });
  const openAddress = () => location.hash.length > 1 && openLink(location.hash.slice(1));
  addEventListener('hashchange', openAddress);
  await openAddress();
  if (state.offer || !state.session) return;
  const session = await fetchSession().catch(() => undefined);
  if (session && !location.hash && !state.offer && !state.busy && !state.camera) location.replace(homePath(session));
}

void start();
