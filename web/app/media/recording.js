// Records a voice message from the microphone, and measures its volume for the waveform.
import { withIndex } from '../../client/view/media/seek_index.js';
import { BITS_PER_SECOND, SAMPLE_MS, SECONDS_MAX, waveformOf } from '../../client/view/media/waveform.js';
import { ScreenLock } from './screen_lock.js';

const EXTENSIONS = /** @type {Record<string, string>} */ ({
  'audio/mp4': 'm4a',
  'audio/ogg': 'ogg',
  'audio/webm': 'webm',
});

const INDEX_BYTES = 64; // for each second

export class Recording {
  /** @type {number[]} The peak of each sample so far, from 0 to 1. */
  levels = [];
  /** @type {Promise<{file: File, voice: import('../../client/view/media/metadata.js').Voice}>} Resolves when the recording ends. */
  result;
  #recorder;
  #startMs = performance.now();

  /**
   * Starts recording. It ends by itself at the limits, or if the microphone is unplugged.
   * @param {MediaStream} microphone
   * @param {{mimeType: string, bytesMax: number, onSample: () => void}} options
   */
  constructor(microphone, { mimeType, bytesMax, onSample }) {
    /** @type {Blob[]} */
    const parts = [];
    let bytes = 0;
    this.#recorder = new MediaRecorder(microphone, { mimeType, audioBitsPerSecond: BITS_PER_SECOND });
    this.#recorder.ondataavailable = ({ data }) => {
      parts.push(data);
      bytes += data.size + INDEX_BYTES;
      if (bytes + 3 * data.size > bytesMax || this.seconds >= SECONDS_MAX) this.stop(); // leaves room for the last part
    };
    this.#recorder.start(1000);
    const stopMeter = this.#startMeter(microphone, onSample);
    const screen = new ScreenLock();
    screen.set(true);
    this.result = new Promise((done) => (this.#recorder.onstop = done)).then(async () => {
      stopMeter();
      screen.set(false);
      const [type] = mimeType.split(';');
      const voice = { seconds: Math.ceil(this.seconds * 10) / 10, waveform: waveformOf(this.levels) };
      const indexed = await withIndex(new Blob(parts, { type }));
      return { file: new File(indexed, `voice.${EXTENSIONS[type]}`, { type }), voice };
    });
  }

  get seconds() {
    return (performance.now() - this.#startMs) / 1000;
  }

  stop() {
    if (this.#recorder.state !== 'inactive') this.#recorder.stop();
  }

  /** @param {MediaStream} microphone @param {() => void} onSample */
  #startMeter(microphone, onSample) {
    const context = new AudioContext();
    const analyser = new AnalyserNode(context, { fftSize: 4096 });
    const samples = new Float32Array(analyser.fftSize);
    context.createMediaStreamSource(microphone).connect(analyser);
    const timer = setInterval(() => {
      analyser.getFloatTimeDomainData(samples);
      this.levels.push(Math.min(1, Math.max(0, ...samples)));
      onSample();
    }, SAMPLE_MS);
    return () => {
      clearInterval(timer);
      context.close();
    };
  }
}
