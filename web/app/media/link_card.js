// The preview of a link in a message. Its view loads with the first preview.
import { importModule, OnDemand } from '../text/on_demand.js';
import { linkPreviewOf } from '../../client/view/media/metadata.js';

/** @type {OnDemand<typeof import('./link_card_view.js')>} */
const view = new OnDemand((query) => importModule(() => import('./link_card_view.js'), query));

/**
 * @param {import('../view_model.js').Model} model
 * @param {import('../../client/index.js').Message} message
 */
export function linkCard(model, message) {
  const preview = model.has('previews') && linkPreviewOf(message);
  if (!preview) return undefined;
  if (!view.value) view.load().then((loaded) => loaded && model.redraw());
  return view.value?.drawCard(model, preview);
}
