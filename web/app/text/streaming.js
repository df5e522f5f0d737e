// Shows the state of a streamed message, and lets a reader stop it or select its text.
import { html } from '../lit.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { importModule, OnDemand } from './on_demand.js';
import { canStopStream } from '../../client/view/actions.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @type {OnDemand<typeof import('./selection.js')>} Loads with the first stream or selection. */
export const selectionModule = new OnDemand((query) => importModule(() => import('./selection.js'), query));

/** @param {Model} model */
export function startSelection(model) {
  const load = () => model.dom.all('.messages').some((box) => model.dom.hasSelection(box)) && selectionModule.load();
  document.addEventListener('selectionchange', load, { signal: model.signal });
}

/**
 * Returns the line below the text, or undefined if the text is complete.
 * @param {Model} model
 * @param {import('../../client/index.js').Chat} chat
 * @param {import('../../client/index.js').Message} message
 */
export function streamStatus(model, chat, message) {
  const { seq, stream } = message;
  if (stream !== 'open' && stream !== 'stopped' && stream !== 'interrupted') return undefined;
  if (stream === 'open') selectionModule.load();
  const stop = () => model.client.stopStream(chat.id, seq).catch((error) => showError(model, error));
  return html`<div class="stream">${t.stream[stream]}${
    canStopStream(model, chat, message)
      ? html`<button class="plain" type="button" @click=${stop}>${t.stopStream}</button>`
      : ''
  }</div>`;
}
