// The composer of the thread panel. Its drafts stay in this tab, because the server keeps only one draft per chat,
// which belongs to the chat's main composer.
import { newId } from '../../client/id.js';
import { secondsLeft } from '../channels/slow_mode.js';
import { isSendKey } from '../composer.js';
import { formatDuration, senderLabel, textOf } from '../format.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { attachButton, chosenFiles, filesFor, onPaste, readingFiles, sendFiles, threadKey } from '../media/files.js';
import { model } from '../model.js';
import { postingRestriction } from '../people.js';
import { $, showToast } from '../text.js';
import { emojiButton, expandShortcode } from '../text/emoji.js';
import { mentionsIn } from '../text/mentions.js';
import { trimBlankLines } from '../text/parser.js';
import {
  activeSuggestionId,
  closeSuggestions,
  handleSuggestionKey,
  suggestionList,
  updateSuggestions,
} from '../text/suggestions.js';
import { t } from '../texts.js';

/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../drafts.js').Draft} Draft */

/** @type {Map<string, Draft>} By threadKey(). `replyTo` is 0 for a reply to the thread's first message. */
const drafts = new Map();
const draftOf = (/** @type {string} */ key) => drafts.get(key) ?? { text: '', replyTo: 0 };

/**
 * @param {string} key
 * @param {Partial<Draft>} change
 */
function write(key, change) {
  const draft = { ...draftOf(key), ...change };
  if (draft.text || draft.replyTo) drafts.set(key, draft);
  else drafts.delete(key);
  model.changed();
}

/** Returns true if closing the tab would lose a typed reply. */
export const hasThreadDraft = () => [...drafts.values()].some(({ text }) => text.trim());

/**
 * Makes the thread's composer answer this message of the open thread.
 * @param {import('../../client/index.js').Message} message
 */
export function replyInThread({ chat, seq, thread }) {
  write(threadKey(chat, thread || seq), { replyTo: thread ? seq : 0 });
  $('thread-text')?.focus();
}

/**
 * Puts the text of an unsent reply back into the thread's composer.
 * @param {string} chat
 * @param {number} root
 * @param {Partial<import('../../client/index.js').NewMessage>} fields
 */
export function restoreToThread(chat, root, { body, replyTo = 0 }) {
  const key = threadKey(chat, root);
  const draft = draftOf(key);
  const text = [body, draft.text].filter(Boolean).join('\n');
  write(key, { text, replyTo: draft.replyTo || (replyTo === root ? 0 : replyTo) });
  $('thread-text')?.focus();
}

/** Fits the textarea to its text, up to the maximum height in style.css. */
export function resizeThreadComposer() {
  const box = $('thread-text');
  if (!box || box.dataset.fitted === String(box.value.length)) return;
  box.dataset.fitted = String(box.value.length);
  box.style.height = '';
  if (box.scrollHeight > box.clientHeight)
    box.style.height = `${box.scrollHeight + box.offsetHeight - box.clientHeight}px`;
}

/**
 * @param {Chat} chat
 * @param {number} root
 * @param {() => void} onSent
 */
function submit(chat, root, onSent) {
  const reading = readingFiles();
  if (reading) return void reading.then(() => submit(chat, root, onSent));
  const key = threadKey(chat.id, root);
  const { text, replyTo } = draftOf(key);
  const body = trimBlankLines(text);
  const hasFiles = filesFor(key).length > 0;
  if (!body.trim() && !hasFiles) return;
  if (secondsLeft(chat) > 0) return showToast(t.slowEvery(formatDuration(chat.rules.slowS ?? 0)));
  write(key, { text: '', replyTo: 0 });
  closeSuggestions();
  const message = { chat: chat.id, body, replyTo: replyTo || root, ...mentionsIn(chat, body) };
  if (hasFiles) sendFiles(newId(), message, key);
  else model.send(newId(), message);
  onSent();
}

/** @param {string} key */
function banner(key) {
  const about = model.thread.find(draftOf(key).replyTo);
  if (!about) return nothing;
  const cancel = () => {
    write(key, { replyTo: 0 });
    $('thread-text').focus();
  };
  return html`<div class="about"><div class="quote"><div class="who">${t.replyTo(senderLabel(model.names, model.me, about.sender))}</div><div
    class="quoted" dir="auto">${textOf(about)}</div></div><button class="quiet" type="button" aria-label=${t.cancel} @click=${cancel}>${icon('x')}</button></div>`;
}

/**
 * @param {Chat} chat
 * @param {number} root
 * @param {() => void} onSent
 */
export function threadComposer(chat, root, onSent) {
  const restriction = postingRestriction(chat);
  if (restriction) return html`<div class="answer"><p>${restriction.words}</p></div>`;
  const key = threadKey(chat.id, root);
  const send = (/** @type {Event} */ e) => {
    e.preventDefault();
    submit(chat, root, onSent);
  };
  const typed = (/** @type {Event} */ e) => {
    const { value: text } = $('thread-text');
    expandShortcode(e);
    write(key, { text });
    updateSuggestions(chat);
    model.client.typing(chat.id, text !== '');
  };
  const pressed = (/** @type {KeyboardEvent} */ e) => {
    if (e.isComposing || handleSuggestionKey(e))
      e.stopPropagation(); // Escape must not close the panel as well
    else if (isSendKey(e)) send(e);
    else if (e.key === 'Escape' && draftOf(key).replyTo) {
      e.stopPropagation();
      write(key, { replyTo: 0 });
    }
  };
  const keepFocus = (/** @type {Event} */ e) => e.target !== $('thread-text') && e.preventDefault();
  return html`${banner(key)}${chosenFiles({ chat: key })}${suggestionList('thread-text')}
    <form class="composer" data-key=${key} @submit=${send} @mousedown=${keepFocus}>${attachButton(key)}
      <textarea id="thread-text" rows="1" placeholder=${t.reply} aria-label=${t.replyInThread} aria-controls=${activeSuggestionId() ? 'names' : nothing} dir="auto"
        aria-activedescendant=${activeSuggestionId() ?? nothing} .value=${live(draftOf(key).text)} @input=${typed} @keydown=${pressed}
        @blur=${closeSuggestions} @paste=${(/** @type {ClipboardEvent} */ e) => onPaste(key, e)}></textarea>
      ${emojiButton('thread-emoji')}<button type="submit" aria-label=${t.send}>${icon('send-horizontal')}</button></form>`;
}
