// The entry points for emoji: the composer's button, :name: expansion and the picker. The data and the picker itself
// load on first use.
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { composerBox, showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { importModule, OnDemand } from './on_demand.js';

/** @typedef {import('../view_model.js').Model} Model */

// An emoji name such as :smile: starts with a colon. The colon does not count if it follows a letter, a digit, a slash
// or another colon, as in 10:30 and std::map.
const BEGUN = /(?:^|[^a-z\d:/]):([a-z\d_+-]{2,40})$/i;
const FINISHED = /(?:^|[^a-z\d:/]):([a-z\d_+-]{1,40}):$/i;

/** @param {Model} model @param {string} query */
async function loadLibrary(model, query) {
  const [{ createEmojiLibrary }, { default: all }] = await Promise.all([
    importModule(() => import('./emoji_picker.js'), query),
    importModule(() => import('../../lib/emoji.js'), query),
  ]);
  return createEmojiLibrary(model, all);
}

class State {
  /** @param {Model} model */
  constructor(model) {
    this.library = new OnDemand((query) => loadLibrary(model, query));
  }
}
export const emojiLibrary = (/** @type {Model} */ model) => model.state(State).library;

/** Returns true if the cursor is inside Markdown code, where a :name: is not replaced with an emoji. */
function isInCode(/** @type {Model} */ model) {
  const { value, selectionStart } = composerBox(model);
  return (value.slice(0, selectionStart).match(/`+/g)?.length ?? 0) % 2 === 1;
}

/**
 * If the text ends in an unfinished emoji name such as ":smi", returns "smi". Emoticons such as :-D and :DD do not
 * count as names, so that Enter sends the message instead of completing the name.
 * @param {Model} model
 * @param {string} text
 */
export function begunShortcode(model, text) {
  const name = BEGUN.exec(text)?.[1];
  return name && model.has('emoji') && !/^(-\D|[A-Z])/.test(name) && !isInCode(model) ? name : undefined;
}

/**
 * Replaces a range of the text as if the user had typed it. Only execCommand() keeps the browser's undo history.
 * @param {HTMLTextAreaElement} box
 * @param {number} start
 * @param {number} end
 * @param {string} text
 */
function typeOver(box, start, end, text) {
  const cursor = box.selectionEnd < end ? box.selectionEnd : box.selectionEnd + text.length - (end - start);
  box.setSelectionRange(start, end);
  if (!box.matches(':focus') || !box.ownerDocument.execCommand('insertText', false, text)) {
    box.setRangeText(text, start, end, 'end');
    box.dispatchEvent(new Event('input'));
  }
  box.setSelectionRange(cursor, cursor);
}

/**
 * Replaces the composer's selection, together with the `length` characters before the selection, with `text`.
 * @param {Model} model
 * @param {number} length
 * @param {string} text
 */
export function replaceInComposer(model, length, text) {
  const box = composerBox(model);
  typeOver(box, box.selectionStart - length, box.selectionEnd, text);
}

/**
 * Replaces a :name: with its emoji when the user types the closing colon. Pasted text is not changed.
 * @param {Model} model
 * @param {Event} e An `input` event of the composer.
 */
export async function expandShortcode(model, e) {
  if (!(e instanceof InputEvent) || e.inputType !== 'insertText' || !e.data?.endsWith(':') || isInCode(model)) return;
  const box = composerBox(model);
  const before = box.value.slice(0, box.selectionStart);
  const name = FINISHED.exec(before)?.[1];
  const emoji = name && model.has('emoji') && (await emojiLibrary(model).load())?.takeByName(name);
  if (!name || !emoji || !box.value.startsWith(before)) return; // the text may have changed during the download
  typeOver(box, before.length - name.length - 2, before.length, emoji);
}

/**
 * Opens the emoji picker.
 * @param {Model} model
 * @param {Element} at
 * @param {(emoji: string) => void} onPick
 */
export async function pickEmoji(model, at, onPick) {
  const library = await emojiLibrary(model).load();
  if (library) library.openPicker(at, onPick);
  else showToast(model, model.client.connection.live ? t.notLoaded : t.emojiNotLoaded);
}

/** @param {Model} model @param {Element} button A control of the composer. */
export function insertEmoji(model, button) {
  const box = button.closest('form')?.querySelector('textarea');
  pickEmoji(model, button, (emoji) => {
    if (!box?.isConnected) return;
    box.focus();
    replaceInComposer(model, 0, emoji);
  });
}

export const emojiButton = (
  /** @type {Model} */ model,
  id = 'emoji',
) => html`<button id=${id} class="quiet" type="button" title=${t.emoji} aria-label=${t.emoji}
  aria-haspopup="dialog" @click=${(/** @type {Event} */ e) => insertEmoji(model, /** @type {Element} */ (e.currentTarget))}>${icon('smile')}</button>`;
