/** Shapes and small pieces that several screens use. */
import { filled, formatTime, text } from '../texts.js';
import { html } from '../view.js';
import { state, update } from './state.js';

/** The view box and path of each shape. */
const SHAPES = {
  tick: ['2.3 3 19.4 17.4', 'M9.2 19.4 2.3 12.5l2.9-2.9 4 4L18.8 4l2.9 2.9z'],
  stop: ['', 'M7.4 1h9.2L23 7.4v9.2L16.6 23H7.4L1 16.6V7.4zM5 10v4h14v-4z'],
  hourglass: ['', 'M4 1h16v3.5h-1.5L13.5 12l5 7.5H20V23H4v-3.5h1.5L10.5 12l-5-7.5H4z'],
  building: ['', 'M12 1l11 7v3H1V8zM2 12.5h20V23H2zM5.5 15v6H8v-6zM10.75 15v6h2.5v-6zM16 15v6h2.5v-6z'],
  warning: ['', 'M12 1l12 22H0zM10.5 8v8h3V8zM10.5 17.5v3h3v-3z'],
  menu: ['', 'M3 5h18v3H3zm0 5.5h18v3H3zM3 16h18v3H3z'],
  offline: [
    '',
    'M2.6 3.4 4.4 1.6l17 17-1.8 1.8-5.3-5.3A4.8 4.8 0 0 0 8.7 16l-1.9-1.9a7.5 7.5 0 0 1 4.3-2.1L8.7 9.6A11 11 0 0 0 5 12.2L3.1 10.3a13.6 13.6 0 0 1 3.6-2.7zM12 7a13.6 13.6 0 0 1 8.9 3.3L19 12.2A11 11 0 0 0 13.3 9.7L10.7 7.1zM12 17l2.5 2.8L12 22.6l-2.5-2.8z',
  ],
  adult: [
    '0 0 12 32',
    'M2.2 4a3.8 3.8 0 0 1 7.6 0a3.8 3.8 0 0 1-7.6 0M1 12a3 3 0 0 1 3-3h4a3 3 0 0 1 3 3v9H9.5v11H6.6V22H5.4v10H2.5V21H1z',
  ],
  child: [
    '0 0 12 32',
    'M2.5 16.5a3.5 3.5 0 0 1 7 0a3.5 3.5 0 0 1-7 0M2 23.5a2.5 2.5 0 0 1 2.5-2.5h3a2.5 2.5 0 0 1 2.5 2.5V27H8.7v5H6.5v-4h-1v4H3.3v-5H2z',
  ],
};

/**
 * @typedef {keyof typeof SHAPES} Shape
 * @param {Shape} name
 * @param {string} [className]
 */
export function shape(name, className = 'icon') {
  const [box, path] = SHAPES[name];
  return html`<svg class=${className} viewBox=${box || '0 0 24 24'} aria-hidden="true">
    <path fill-rule="evenodd" d=${path} />
  </svg>`;
}

/**
 * A time at the venue.
 * @param {number} at
 * @param {Parameters<typeof formatTime>[1]} [style]
 */
export const venueTime = (at, style = 'time') => formatTime(at, style, state.bundle?.time_zone);

/** @type {Record<string, import('../types.js').TextKey>} */
const UNIT_NAMES = {
  ADULT: 'adult',
  YOUTH: 'youth',
  CHILD: 'child',
  INFANT: 'infant',
  FAMILY: 'family',
  SENIOR: 'senior',
  STUDENT: 'student',
  MILITARY: 'military',
};

/** @param {import('./types.js').Unit} [unit] */
export const unitName = (unit) => unit?.name ?? text(UNIT_NAMES[unit?.type ?? ''] ?? 'visitor');

/**
 * The end of the top line: the unsent scans while offline, else the occupancy.
 * @param {'inside' | 'insideOf'} wording
 */
export function status(wording) {
  const { online, unsent, occupancy, bundle } = state;
  if (!online) return html`<span>${shape('offline')} ${filled('toSend', { n: unsent })}</span>`;
  if (!occupancy || !bundle) return undefined;
  const values = { n: occupancy.inside, capacity: occupancy.building_capacity };
  // Without scans at the exit, the API counts everybody who came today.
  return html`<span>${filled(bundle.exits_scanned ? wording : 'cameToday', values)}</span>`;
}

export const backToScanning = () => update({ screen: 'scan', result: undefined });

export const backFooter = () =>
  html`<footer class="actions only"><button class="main" onClick=${backToScanning}>${text('scanTickets')}</button></footer>`;
