// Records one voice message at a time into a composer's tray. A recording that ends without a tap on "Send" or
// "Discard", as at its limit, at a call or when the user leaves, stays in the tray.
import { AppState } from 'react-native';
import { newId } from '../../../id.js';
import { BITS_PER_SECOND, SAMPLE_MS, SECONDS_MAX, waveformOf } from '../../../view/media/waveform.js';
import { t } from '../../../view/texts.js';
import { addFiles } from '../composer/files.js';
import { Store } from '../composer/store.js';
import { playback } from './playback.js';

export const VOICE_TYPE = 'audio/mp4';
/** Android writes no valid file if a recording ends before its first frames. */
const SECONDS_MIN = 0.5;
/** The share of a file that is sound, with room for the container and for an encoder that exceeds its rate. */
const PAYLOAD = 0.8;

/**
 * @typedef {{phase: 'idle' | 'starting' | 'recording', seconds: number, levels: number[]}} State
 * @typedef {import('../composer/files.js').ExtrasStore} ExtrasStore
 */

/** @extends {Store<State>} */
export class Recorder extends Store {
  /** @type {{recording: import('../index.js').AudioRecording, extras: ExtrasStore, unwatch(): void} | undefined} */
  #running;
  #isWanted = false;
  #notify;

  /** @param {(problem: string) => void} notify */
  constructor(notify) {
    super({ phase: 'idle', seconds: 0, levels: [] });
    this.#notify = notify;
  }

  /** @param {import('../index.js').AudioService} audio @param {ExtrasStore} extras @param {number} bytesMax */
  async start(audio, extras, bytesMax) {
    if (this.state.phase !== 'idle' || !audio.record) return;
    this.#isWanted = true;
    this.set({ phase: 'starting', seconds: 0, levels: [] });
    playback.stop();
    try {
      const recording = await audio.record({ bitsPerSecond: BITS_PER_SECOND });
      const secondsMax = Math.min(SECONDS_MAX, (PAYLOAD * 8 * bytesMax) / BITS_PER_SECOND);
      this.#running = { recording, extras, unwatch: this.#watch(recording, secondsMax) };
      this.set({ phase: 'recording' });
      if (!this.#isWanted) await this.finish('discard'); // the user has left during the permission prompt
    } catch (error) {
      this.set({ phase: 'idle' });
      this.#notify(Object(error).name === 'NotAllowedError' ? t.microphoneDenied : t.recordingFailed);
    }
  }

  /** @param {import('../index.js').AudioRecording} recording @param {number} secondsMax */
  #watch(recording, secondsMax) {
    const timer = setInterval(() => {
      const { seconds, level, isInterrupted } = recording.status();
      this.state.levels.push(level);
      this.set({ seconds: Math.max(seconds, this.state.seconds) });
      if (isInterrupted || seconds >= secondsMax) this.finish('keep');
    }, SAMPLE_MS);
    const appState = AppState.addEventListener('change', (state) => state === 'background' && this.finish('keep'));
    const unsubscribe = playback.subscribe(() => playback.state.key && this.finish('keep'));
    return () => {
      clearInterval(timer);
      appState.remove();
      unsubscribe();
    };
  }

  /** Resolves with true if the tray has received the recording. @param {'keep' | 'discard'} outcome */
  async finish(outcome) {
    this.#isWanted = false;
    if (!this.#running) return false;
    const { recording, extras, unwatch } = this.#running;
    this.#running = undefined;
    unwatch();
    const { seconds, levels } = this.state;
    const bytes = await recording.stop().catch(() => undefined);
    this.set({ phase: 'idle' });
    if (outcome === 'discard' || seconds < SECONDS_MIN) return false;
    const prepare = async () => {
      if (!bytes?.length) throw new Error(t.recordingFailed);
      const voice = { seconds: Math.ceil(seconds * 10) / 10, waveform: waveformOf(levels) };
      return {
        id: newId(),
        outgoing: { bytes, name: 'voice.m4a', contentType: VOICE_TYPE },
        size: bytes.length,
        voice,
      };
    };
    const problem = await addFiles(extras, [prepare], /** @type {import('../internal.js').AllTexts} */ (t));
    if (problem) this.#notify(problem);
    return !problem;
  }
}
