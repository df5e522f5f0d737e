// What the views need of the audio player, which loads with the first audio file or recording.
import { importModule, OnDemand } from '../text/on_demand.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @type {OnDemand<typeof import('./audio.js')>} */
export const audioModule = new OnDemand((query) => importModule(() => import('./audio.js'), query));

/** Returns the player's module, or starts to load it. @param {Model} model */
export function audioViews(model) {
  if (!audioModule.value) audioModule.load().then((loaded) => loaded && model.changed());
  return audioModule.value;
}

/** @param {Model} model */
export const nowPlaying = (model) => audioModule.value?.playingBar(model);

/** @param {Model} model @param {EventTarget | null} [playing] The one player that may continue. */
export function pauseOthers(model, playing) {
  for (const other of [audioModule.value?.audioOf(model), ...model.dom.all('video')])
    if (other !== playing) /** @type {HTMLMediaElement | undefined} */ (other)?.pause();
}
