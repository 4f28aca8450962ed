/** Collects what a USB or Bluetooth scanner types, whichever button has the focus. */

/** Fewer characters are somebody's stray keys, and the Enter or Tab after them keeps its meaning. */
const MIN_LENGTH = 8;
const MAX_LENGTH = 1_000;
/** A pause of this length ends the code of a scanner that sends no Enter. */
const PAUSE_MS = 1_000;
/** A second Enter within this time is the scanner's line feed. */
const LINE_FEED_MS = 200;

/** @param {(text: string) => void} onCode */
export function listenToHandScanner(onCode) {
  let typed = '';
  let endedAt = -Infinity;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const end = () => {
    if (typed.length >= MIN_LENGTH) onCode(typed);
    typed = '';
  };
  addEventListener('keydown', (event) => {
    const { key = '', code, target, timeStamp } = event;
    const isInTextField = target instanceof HTMLInputElement && target.type === 'text';
    if (isInTextField || event.ctrlKey || event.metaKey || event.altKey || event.repeat) return;
    if (key === 'Enter' || key === 'Tab') {
      const endsCode = typed.length >= MIN_LENGTH;
      if (endsCode || (key === 'Enter' && timeStamp - endedAt < LINE_FEED_MS)) event.preventDefault();
      endedAt = endsCode ? timeStamp : -Infinity;
      return end();
    }
    // With an Arabic or Cyrillic layout, the position of the key gives the Latin letter.
    const character = /^Key/.test(code) && /[^ -~]/.test(key) ? code.slice(3) : key;
    if (character.length !== 1 || (character === ' ' && !typed)) return;
    event.preventDefault();
    typed = (typed + character).slice(-MAX_LENGTH);
    clearTimeout(timer);
    timer = setTimeout(end, PAUSE_MS);
  });
}
