// The microphone button of a composer, and the bar that replaces the composer during a recording.
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { showToast } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';
import { t } from '../../client/view/texts.js';
import { filesFor, focusComposer, uploadLimit } from './files.js';
import { audioModule } from './players.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {'send' | 'keep' | 'discard'} Outcome */

const FORMATS = ['audio/mp4;codecs=mp4a.40.2', 'audio/webm;codecs=opus', 'audio/ogg;codecs=opus', 'audio/mp4'];

/** @type {OnDemand<typeof import('./voice_message.js')>} */
const library = new OnDemand((query) => importModule(() => import('./voice_message.js'), query));

export class Recorder {
  key = ''; // the composer that is recording, or waiting for the microphone
  /** @type {import('./recording.js').Recording | undefined} */
  recording;
  /** @type {Outcome} */
  outcome = 'keep';
  #formats = navigator.mediaDevices ? FORMATS.filter((type) => globalThis.MediaRecorder?.isTypeSupported(type)) : [];
  #model;

  /** @param {Model} model */
  constructor(model) {
    this.#model = model;
    model.onClose(() => this.finish('discard'));
    addEventListener('beforeunload', (e) => this.recording && e.preventDefault(), { signal: model.signal });
  }

  /** The first format that the browser can record and the server accepts. */
  get format() {
    return this.#formats.find((type) => uploadLimit(this.#model, type) > 0);
  }

  /** @param {string} key @param {string} mimeType */
  async start(key, mimeType) {
    if (this.key) return;
    this.key = key;
    let microphone;
    try {
      microphone = await navigator.mediaDevices.getUserMedia({ audio: true });
      const [loaded, views] = await Promise.all([library.load(), audioModule.load()]);
      if (loaded && views) await loaded.record(this.#model, this, microphone, mimeType);
      else showToast(this.#model, this.#model.loadProblem);
    } catch (error) {
      showToast(
        this.#model,
        /** @type {Error} */ (error).name === 'NotAllowedError' ? t.microphoneDenied : t.recordingFailed,
      );
    }
    for (const track of microphone?.getTracks() ?? []) track.stop();
    this.key = '';
    this.recording = undefined;
    this.#model.changed();
    // On a touch screen, the focus would open the keyboard.
    if (!matchMedia('(pointer: coarse)').matches) queueMicrotask(() => focusComposer(this.#model, key));
  }

  /** @param {Outcome} outcome */
  finish(outcome) {
    this.outcome = outcome;
    this.recording?.stop();
  }
}

/**
 * @param {Model} model
 * @param {string} key The composer, as in files.js.
 */
export function voiceButton(model, key) {
  const recorder = model.state(Recorder);
  if (!model.has('voice') || model.edits.has(key)) return nothing;
  if (recorder.key === key && recorder.recording) return audioModule.value?.recordingBar(recorder, recorder.recording);
  const { format } = recorder;
  if (!format || filesFor(model, key).length > 0) return nothing;
  return html`<button class="quiet record" type="button" title=${t.recordVoice} aria-label=${t.recordVoice}
    @click=${() => recorder.start(key, format)}>${icon('mic')}</button>`;
}
