// The forward menu for the edge's script, which loads it on demand. See lazy_sdk.js.
import { loadPart } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';

/** @type {OnDemand<typeof import('../forward.js')>} */
const menu = new OnDemand((query) => importModule(() => import('../forward.js'), query));

/** @type {typeof import('../forward.js').openForwardMenu} */
export const openForwardMenu = async (model, message, at) =>
  (await loadPart(model, menu))?.openForwardMenu(model, message, at);
