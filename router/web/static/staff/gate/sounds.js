/** The kind of each verdict, which sets the colour of the screen, the sound and the vibration. */

/** @param {import('./types.js').Verdict} verdict */
export function kindOf(verdict) {
  if (verdict === 'accepted' || verdict === 'left') return 'go';
  const asks = [
    'early',
    'late',
    'expired',
    'full',
    'notInside',
    'keyboard',
    'setup',
    'unchecked',
    'doubtful',
    'undone',
  ];
  return asks.includes(verdict) ? 'ask' : 'stop';
}

const TONES = {
  go: { count: 1, ms: 120, hertz: 1320 },
  stop: { count: 2, ms: 400, hertz: 220 },
  ask: { count: 3, ms: 100, hertz: 660 },
};
const GAP_MS = 90;

/** @type {AudioContext | undefined} */
let audio;

/** Browsers start sound only during a tap or a key press. */
export function enableSound() {
  if (!window.AudioContext) return;
  audio ??= new AudioContext();
  if (audio.state !== 'running') audio.resume().catch(() => {});
}

/** @param {import('./types.js').Verdict} verdict */
export function signal(verdict) {
  const { count, ms, hertz } = TONES[kindOf(verdict)];
  // A page that uses the camera may play sound without a tap.
  enableSound();
  if (navigator.userActivation?.hasBeenActive !== false) navigator.vibrate?.(Array(count).fill([ms, GAP_MS]).flat());
  // A suspended context would play the tones later, beside another ticket's result.
  if (audio?.state !== 'running') return;
  const volume = new GainNode(audio, { gain: 0.3 });
  volume.connect(audio.destination);
  for (let index = 0; index < count; index += 1) {
    const tone = new OscillatorNode(audio, { type: 'square', frequency: hertz });
    const start = audio.currentTime + (index * (ms + GAP_MS)) / 1000;
    tone.connect(volume);
    tone.start(start);
    tone.stop(start + ms / 1000);
  }
}
