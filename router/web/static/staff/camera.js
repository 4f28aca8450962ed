/** Shows the rear camera, and reports the text of each QR code in every frame that it reads. */
import { Component } from '../vendor/preact.module.js';
import { text } from './texts.js';
import { html } from './view.js';

/** Frames are scaled down to this many pixels on their longer side, so that old phones keep up. */
const MAX_SIDE = 960;
const PAUSE_MS = 100;

/** @typedef {{ onCode: (text: string) => void, lamp?: boolean, onLampFound?: (found: boolean) => void }} Props */

/** @extends {Component<Props>} */
export class Camera extends Component {
  /** @type {{ current: HTMLVideoElement | null }} */
  video = { current: null };
  /** @type {MediaStreamTrack | undefined} */
  track;
  /** Counts the stops, so that a superseded start or read loop ends. */
  run = 0;
  failed = false;
  lampIsOn = false;

  componentDidMount() {
    document.addEventListener('visibilitychange', this.restart);
    void this.restart();
  }

  componentWillUnmount() {
    document.removeEventListener('visibilitychange', this.restart);
    this.stop();
  }

  componentDidUpdate() {
    const torch = Boolean(this.props.lamp);
    if (!this.track || torch === this.lampIsOn) return;
    this.lampIsOn = torch;
    const advanced = [/** @type {MediaTrackConstraintSet} */ ({ torch })];
    this.track.applyConstraints({ advanced }).catch(() => this.props.onLampFound?.(false));
  }

  stop() {
    this.run += 1;
    this.track?.stop();
    this.track = undefined;
    this.lampIsOn = false;
  }

  /** Phones take the camera from a hidden page, so it is opened again whenever the page becomes visible. */
  restart = async () => {
    this.stop();
    const [run, video] = [this.run, this.video.current];
    if (document.hidden || !video) return;
    try {
      const stream = await navigator.mediaDevices.getUserMedia({
        video: { facingMode: 'environment', width: { ideal: 1280 }, height: { ideal: 720 } },
      });
      const [track] = stream.getVideoTracks();
      if (run !== this.run || !track) return track?.stop();
      this.track = track;
      track.onended = this.restart;
      video.srcObject = stream;
      this.failed = false;
      this.forceUpdate();
      this.props.onLampFound?.('torch' in (track.getCapabilities?.() ?? {}));
      const [{ default: decode }] = await Promise.all([import('../vendor/qr/decode.js'), video.play()]);
      await this.read(video, decode, run);
    } catch {
      if (run !== this.run) return;
      this.stop();
      this.failed = true;
      this.forceUpdate();
    }
  };

  /**
   * @param {HTMLVideoElement} video
   * @param {(image: ImageData) => string} decode
   * @param {number} run
   */
  async read(video, decode, run) {
    const canvas = document.createElement('canvas');
    const context = canvas.getContext('2d', { willReadFrequently: true });
    while (context && run === this.run) {
      const started = performance.now();
      let code;
      try {
        const scale = Math.min(1, MAX_SIDE / Math.max(video.videoWidth, video.videoHeight));
        [canvas.width, canvas.height] = [video.videoWidth * scale, video.videoHeight * scale];
        context.drawImage(video, 0, 0, canvas.width, canvas.height);
        code = decode(context.getImageData(0, 0, canvas.width, canvas.height));
      } catch {
        // The frame has no code.
      }
      if (code) this.props.onCode(code);
      // A slow phone spends at most half of its time on decoding.
      await new Promise((resolve) => setTimeout(resolve, Math.max(PAUSE_MS, performance.now() - started)));
    }
  }

  render() {
    return html`<div class="camera">
      <video ref=${this.video} muted playsinline aria-hidden="true" tabindex="-1"></video>
      ${
        this.failed
          ? html`<div>
              <p>${text(isSecureContext ? 'cameraFailed' : 'needsHttps')}</p>
              ${isSecureContext && html`<button onClick=${this.restart}>${text('tryAgain')}</button>`}
            </div>`
          : html`<svg viewBox="30 30 260 260" aria-hidden="true">
              <path fill="none" stroke="#fff" stroke-width="6" d="M74 108V74h34M212 74h34v34M246 212v34h-34M108 246H74v-34" />
            </svg>`
      }
    </div>`;
  }
}
