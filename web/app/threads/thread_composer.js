// The composer of the thread panel. Its drafts stay in this tab, because the server keeps only one draft per chat,
// which belongs to the chat's main composer.
import { newId } from '../../client/id.js';
import { typeIn } from '../../client/open_chats.js';
import { secondsLeft } from '../channels/slow_mode.js';
import { editLast, resizeTextarea } from '../composer.js';
import { formatDuration, authorLabel, textOf } from '../format.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { thumbnail } from '../media/attachments.js';
import { attachButton, chosenFiles, filesFor, onPaste, readingFiles, sendFiles, threadKey } from '../media/files.js';
import { voiceButton } from '../media/voice.js';
import { postingRestriction } from '../people.js';
import { showToast } from '../text.js';
import { handleComposerKey } from '../text/composer_keys.js';
import { emojiButton, expandShortcode } from '../text/emoji.js';
import { mentionsIn } from '../text/mentions.js';
import { trimBlankLines } from '../text/parser.js';
import { activeSuggestionId, closeSuggestions, suggestionList, updateSuggestions } from '../text/suggestions.js';
import { t } from '../texts.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../drafts.js').Draft} Draft */

class State {
  /** @type {Map<string, Draft>} By threadKey(). `replyTo` is 0 for a reply to the thread's first message. */
  drafts = new Map();
}

const draftOf = (/** @type {Model} */ model, /** @type {string} */ key) =>
  model.state(State).drafts.get(key) ?? { text: '', replyTo: 0 };

/**
 * @param {Model} model
 * @param {string} key
 * @param {Partial<Draft>} change
 */
function write(model, key, change) {
  const state = model.state(State);
  const draft = { ...draftOf(model, key), ...change };
  if (draft.text || draft.replyTo) state.drafts.set(key, draft);
  else state.drafts.delete(key);
  model.changed();
}

/** Returns true if closing the tab would lose a typed reply. */
export const hasThreadDraft = (/** @type {Model} */ model) =>
  [...model.state(State).drafts.values()].some(({ text }) => text.trim());

/**
 * Makes the thread's composer answer this message of the open thread.
 * @param {Model} model
 * @param {import('../../client/index.js').Message} message
 */
export function replyInThread(model, { chat, seq, thread }) {
  write(model, threadKey(chat, thread || seq), { replyTo: thread ? seq : 0 });
  model.dom.byId('thread-text')?.focus();
}

/**
 * Puts the text of an unsent reply back into the thread's composer.
 * @param {Model} model
 * @param {string} chat
 * @param {number} root
 * @param {Partial<import('../../client/index.js').NewMessage>} fields
 */
export function restoreToThread(model, chat, root, { body, replyTo = 0 }) {
  const key = threadKey(chat, root);
  const draft = draftOf(model, key);
  const text = [body, draft.text].filter(Boolean).join('\n');
  write(model, key, { text, replyTo: draft.replyTo || (replyTo === root ? 0 : replyTo) });
  model.dom.byId('thread-text')?.focus();
}

/** Fits the textarea to its text, up to the maximum height in style.css. */
export function resizeThreadComposer(/** @type {Model} */ model) {
  const box = model.dom.byId('thread-text');
  if (!box || box.dataset.fitted === String(box.value.length)) return;
  box.dataset.fitted = String(box.value.length);
  resizeTextarea(model, 'thread-text');
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {number} root
 * @param {() => void} onSent
 */
function submit(model, chat, root, onSent) {
  const reading = readingFiles(model);
  if (reading) return void reading.then(() => submit(model, chat, root, onSent));
  const key = threadKey(chat.id, root);
  const { text, replyTo } = draftOf(model, key);
  const body = trimBlankLines(text);
  const hasFiles = filesFor(model, key).length > 0;
  if (!body.trim() && !hasFiles) return;
  if (secondsLeft(model, chat) > 0) return showToast(model, t.slowEvery(formatDuration(chat.rules.slowS ?? 0)));
  write(model, key, { text: '', replyTo: 0 });
  closeSuggestions(model);
  const message = { chat: chat.id, body, replyTo: replyTo || root, ...mentionsIn(model, chat, body) };
  if (hasFiles) sendFiles(model, newId(), message, key);
  else model.send(newId(), message);
  onSent();
}

/** @param {Model} model @param {string} key */
function banner(model, key) {
  const about = model.thread.find(draftOf(model, key).replyTo);
  if (!about) return nothing;
  const cancel = () => {
    write(model, key, { replyTo: 0 });
    model.dom.byId('thread-text').focus();
  };
  return html`<div class="about"><div class="quote">${thumbnail(model, about)}<div class="who">${t.replyTo(authorLabel(model.names, model.me, about))}</div><div
    class="quoted" dir="auto">${textOf(about)}</div></div><button class="quiet" type="button" aria-label=${t.cancel} @click=${cancel}>${icon('x')}</button></div>`;
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {number} root
 * @param {() => void} onSent
 */
export function threadComposer(model, chat, root, onSent) {
  const restriction = postingRestriction(model, chat);
  if (restriction) return html`<div class="answer"><p>${restriction.words}</p></div>`;
  const key = threadKey(chat.id, root);
  const send = (/** @type {Event} */ e) => {
    e.preventDefault();
    submit(model, chat, root, onSent);
  };
  const typed = (/** @type {Event} */ e) => {
    const { value: text } = model.dom.byId('thread-text');
    expandShortcode(model, e);
    write(model, key, { text });
    updateSuggestions(model, chat);
    if (model.has('typing')) typeIn(model.client, chat.id, text !== '');
  };
  const pressed = (/** @type {KeyboardEvent} */ e) =>
    handleComposerKey(model, e, {
      messages: model.dom.byId('thread-messages'),
      send: () => send(e),
      cancel: draftOf(model, key).replyTo ? () => write(model, key, { replyTo: 0 }) : undefined,
      editLast: () => editLast(model, chat, model.thread.lines),
    });
  const keepFocus = (/** @type {Event} */ e) => e.target !== model.dom.byId('thread-text') && e.preventDefault();
  return html`${banner(model, key)}${chosenFiles(model, { chat: key })}${suggestionList(model, 'thread-text')}
    <form class="composer" part="composer" data-key=${key} @submit=${send} @mousedown=${keepFocus}>${attachButton(model, key)}
      <textarea id="thread-text" part="input" rows="1" placeholder=${t.reply} aria-label=${t.replyInThread} aria-controls=${activeSuggestionId(model) ? 'names' : nothing} dir="auto"
        aria-activedescendant=${activeSuggestionId(model) ?? nothing} .value=${live(draftOf(model, key).text)} @input=${typed} @keydown=${pressed}
        @blur=${() => closeSuggestions(model)} @paste=${(/** @type {ClipboardEvent} */ e) => onPaste(model, key, e)}></textarea>
      ${model.has('emoji') ? emojiButton(model, 'thread-emoji') : nothing}${voiceButton(model, key)}<button type="submit" part="send" aria-label=${t.send}>${icon('send-horizontal')}</button></form>`;
}
