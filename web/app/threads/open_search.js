// Opens the search panel, whose code loads on demand.
import { showToast } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';

/** @type {OnDemand<typeof import('./search.js')>} */
export const searchModule = new OnDemand((query) => importModule(() => import('./search.js'), query));

/**
 * @param {import('../view_model.js').Model} model
 * @param {boolean} inChat True to search only the open chat.
 */
export async function openSearch(model, inChat, words = '') {
  const search = searchModule.value ?? (await searchModule.load());
  if (search) search.showSearch(model, inChat, words);
  else showToast(model, model.loadProblem);
}
