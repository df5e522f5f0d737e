// Opens the room directory, which loads on demand.
import { loadPart } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @type {OnDemand<typeof import('./directory.js')>} */
const directoryModule = new OnDemand((query) => importModule(() => import('./directory.js'), query));

/** A page's own client may be of a release without browse(). @param {Model} model */
export const hasDirectory = (model) =>
  model.has('directory') && 'browse' in model.client && model.supports('browse') && !model.isGuest;

/** @param {Model} model */
export const browseRooms = async (model) => (await loadPart(model, directoryModule))?.openDirectory(model);
