// The key handling that the composers of a chat and of a thread share.
import { isComposing, isSendKey } from './keys.js';
import { handleSuggestionKey } from './suggestions.js';

/**
 * @typedef {object} Composer
 * @property {HTMLElement} messages The list that Page Up and Page Down scroll.
 * @property {() => void} send
 * @property {() => void} [cancel] Ends the reply or edit. Absent if there is none.
 * @property {() => void} [editLast]
 */

const PAGE_SHARE = 0.875; // of the list's height, so that a few lines stay in view

/**
 * Returns the action of a key, or undefined if the browser handles it.
 * @param {KeyboardEvent} e
 * @param {Composer} composer
 */
function actionOf(e, { messages, send, cancel, editLast }) {
  const { value, selectionStart, scrollHeight, clientHeight } = /** @type {HTMLTextAreaElement} */ (e.target);
  if (isSendKey(e, value.slice(0, selectionStart), matchMedia('(pointer: coarse)').matches)) return send;
  if (e.shiftKey || e.ctrlKey || e.metaKey || e.altKey) return undefined;
  if (e.key === 'Escape') return cancel;
  if (e.key === 'ArrowUp' && value === '') return editLast;
  const pages = { PageUp: -1, PageDown: 1 }[e.key];
  if (!pages || scrollHeight > clientHeight + 1) return undefined; // a long draft scrolls itself
  return () => messages.scrollBy(0, pages * PAGE_SHARE * messages.clientHeight);
}

/**
 * Handles a `keydown` event of a composer's textarea.
 * @param {import('../view_model.js').Model} model
 * @param {KeyboardEvent} e
 * @param {Composer} composer
 */
export function handleComposerKey(model, e, composer) {
  if (!isComposing(e) && !handleSuggestionKey(model, e)) {
    const action = actionOf(e, composer);
    if (!action) return;
    e.preventDefault();
    action();
  }
  if (e.key === 'Escape') e.stopPropagation(); // it must not close the panel as well
}
