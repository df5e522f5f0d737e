// Records a voice message for a composer. A finished recording becomes a selected file, so replies, threads, slow mode
// and encryption work as they do for any file.
import { offerFocus } from '../focus.js';
import { addFiles, uploadLimit } from './files.js';
import { pauseOthers } from './players.js';
import { Recording } from './recording.js';

/**
 * Resolves when the recording has ended, and has been discarded, selected or sent.
 * @param {import('../view_model.js').Model} model
 * @param {import('./voice.js').Recorder} recorder
 * @param {MediaStream} microphone
 * @param {string} mimeType
 */
export async function record(model, recorder, microphone, mimeType) {
  if (model.signal.aborted) return;
  const sendButton = () => model.dom.all('.recording .send').at(0);
  // The microphone must not stay on without its bar, for example after the user has opened another chat.
  const onSample = () => (sendButton() ? model.changed() : recorder.recording?.stop());
  pauseOthers(model);
  recorder.finish('keep');
  recorder.recording = new Recording(microphone, { mimeType, bytesMax: uploadLimit(model, mimeType), onSample });
  model.changed();
  queueMicrotask(() => offerFocus(model, sendButton()));
  const { file, voice } = await recorder.recording.result;
  if (recorder.outcome === 'discard') return;
  await addFiles(model, recorder.key, [file], voice);
  if (recorder.outcome === 'send') sendButton()?.closest('form')?.requestSubmit();
}
