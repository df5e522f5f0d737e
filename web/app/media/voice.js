// The microphone button of a composer, and the bar that replaces the composer during a recording. A finished recording
// becomes a selected file, so replies, threads, slow mode and encryption work as they do for any file.
import { offerFocus } from '../focus.js';
import { icon } from '../icons.js';
import { html, nothing } from '../lit.js';
import { showToast } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';
import { t } from '../../client/view/texts.js';
import { addFiles, filesFor, focusComposer, uploadLimit } from './files.js';
import { audioModule, pauseOthers } from './players.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {'send' | 'keep' | 'discard'} Outcome */

const FORMATS = ['audio/mp4;codecs=mp4a.40.2', 'audio/webm;codecs=opus', 'audio/ogg;codecs=opus', 'audio/mp4'];

/** @type {OnDemand<typeof import('./recording.js')>} */
const library = new OnDemand((query) => importModule(() => import('./recording.js'), query));

export class Recorder {
  key = ''; // the composer that is recording, or waiting for the microphone
  /** @type {import('./recording.js').Recording | undefined} */
  recording;
  /** @type {Outcome} */
  #outcome = 'keep';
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
      await this.#record(microphone, mimeType);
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
    this.#outcome = outcome;
    this.recording?.stop();
  }

  get #sendButton() {
    return this.#model.dom.all('.recording .send').at(0);
  }

  /** @param {MediaStream} microphone @param {string} mimeType */
  async #record(microphone, mimeType) {
    const model = this.#model;
    const [loaded, views] = await Promise.all([library.load(), audioModule.load()]);
    if (!loaded || !views) return showToast(model, model.loadProblem);
    if (model.signal.aborted) return;
    // The microphone must not stay on without its bar, for example after the user has opened another chat.
    const onSample = () => (this.#sendButton ? model.changed() : this.recording?.stop());
    pauseOthers(model);
    this.finish('keep');
    this.recording = new loaded.Recording(microphone, { mimeType, bytesMax: uploadLimit(model, mimeType), onSample });
    model.changed();
    queueMicrotask(() => offerFocus(model, this.#sendButton));
    const { file, voice } = await this.recording.result;
    if (this.#outcome === 'discard') return;
    await addFiles(model, this.key, [file], voice);
    if (this.#outcome === 'send') this.#sendButton?.closest('form')?.requestSubmit();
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
