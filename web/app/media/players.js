// What the views need of the players. Each loads with the first file of its kind, or with a recording.
import { importModule, OnDemand } from '../text/on_demand.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @type {OnDemand<typeof import('./audio.js')>} */
export const audioModule = new OnDemand((query) => importModule(() => import('./audio.js'), query));
/** @type {OnDemand<typeof import('./video.js')>} */
export const videoModule = new OnDemand((query) => importModule(() => import('./video.js'), query));

/**
 * Returns a player's module, or starts to load it.
 * @template T
 * @param {Model} model @param {OnDemand<T>} module
 */
export function playerViews(model, module) {
  if (!module.value) module.load().then((loaded) => loaded && model.redraw());
  return module.value;
}

/** @param {Model} model */
export const nowPlaying = (model) => audioModule.value?.playingBar(model);

/** @param {Model} model @param {EventTarget | null} [playing] The one player that may continue. */
export function pauseOthers(model, playing) {
  for (const other of [audioModule.value?.audioOf(model), ...model.dom.all('video')])
    if (other !== playing) /** @type {HTMLMediaElement | undefined} */ (other)?.pause();
}
