// The composer of the thread panel. Its drafts stay in this browser, because the server keeps only one draft per chat,
// which belongs to the chat's main composer.
import { typeIn } from '../../client/open_chats.js';
import { secondsLeft } from '../channels/slow_mode.js';
import { editLast, editOf, resizeTextarea, saveEdit } from '../composer.js';
import { asChat, changeCorrection, correctionBanner, correctionIn, endCorrection } from '../corrections.js';
import { isFromBlocked } from '../../client/view/blocked.js';
import { formatDuration } from '../../client/view/format.js';
import { shownOf } from '../../client/view/shown.js';
import { icon } from '../icons.js';
import { html, live, nothing } from '../lit.js';
import { thumbnail } from '../media/attachments.js';
import { attachButton, chosenFiles, filesFor, onPaste, readingFiles, sendFiles, threadKey } from '../media/files.js';
import { voiceButton } from '../media/voice.js';
import { postingRestriction } from '../people.js';
import { showToast } from '../text.js';
import { handleComposerKey } from '../text/composer_keys.js';
import { emojiButton, expandShortcode } from '../text/emoji.js';
import { arrivalOfMentions, mentionsIn } from '../text/mentions.js';
import { trimBlankLines } from '../../client/view/text/parser.js';
import { activeSuggestionId, closeSuggestions, suggestionList, updateSuggestions } from '../text/suggestions.js';
import { t } from '../../client/view/texts.js';
import { openThread } from './start.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../drafts.js').Draft} Draft */

class State {
  /** @type {Set<string>} The composers, by threadKey(), whose text is only in memory. */
  unsaved = new Set();
  /** @type {Set<string>} The composers whose next reply also goes to the chat. */
  alsoToChat = new Set();
}

/** `replyTo` is 0 for a reply to the thread's first message. */
const draftOf = (/** @type {Model} */ model, /** @type {string} */ key) =>
  correctionIn(model, key) ?? model.drafts.get(asChat(key));

/**
 * @param {Model} model
 * @param {string} key
 * @param {Partial<Draft>} change
 */
function write(model, key, change) {
  if (changeCorrection(model, key, change)) return;
  const { unsaved } = model.state(State);
  model.drafts.write(asChat(key), change);
  if (model.isPersistent && model.drafts.writeLocally(asChat(key), change)) unsaved.delete(key);
  else unsaved.add(key);
  // A <parley-chat-list> marks the draft too, and gets no storage event from its own page.
  if (model.showsMessages) for (const list of model.siblings) if (!list.showsMessages) write(list, key, change);
  model.changed();
}

/** Returns true if closing the tab would lose a typed reply. */
export const hasThreadDraft = (/** @type {Model} */ model) =>
  [...model.state(State).unsaved].some((key) => draftOf(model, key).text.trim());

/**
 * Makes the thread's composer answer this message of the open thread.
 * @param {Model} model
 * @param {import('../../client/index.js').Message} message
 */
export function replyInThread(model, { chat, seq, thread }) {
  const key = threadKey(chat, thread || seq);
  model.edits.delete(key);
  write(model, key, { replyTo: thread ? seq : 0 });
  model.dom.byId('thread-text')?.focus();
}

/** @param {Model} model @param {import('../../client/index.js').Message} message A message of the open thread. */
export function editInThread(model, message) {
  model.edits.set(threadKey(message.chat, message.thread || message.seq), editOf(message));
  model.changed();
  model.dom.byId('thread-text')?.focus();
}

/** Ends the edit, or else the reply to a reply. @param {Model} model @param {string} key */
function cancel(model, key) {
  if (!model.edits.delete(key)) write(model, key, { replyTo: 0 });
  model.changed();
  model.dom.byId('thread-text').focus();
}

/** @param {Model} model @param {string} key @param {boolean} isOn */
function setAlsoToChat(model, key, isOn) {
  model.state(State).alsoToChat[isOn ? 'add' : 'delete'](key);
  model.changed();
}

/** Returns true if the composer's text will stay in the thread. @param {Model} model @param {string} key */
function isThreadOnly(model, key) {
  const editing = model.edits.get(key);
  return editing ? Boolean(editing.threadOnly) : model.hasThreads && !model.state(State).alsoToChat.has(key);
}

/**
 * Opens the thread, and puts the text of an unsent reply back into its composer, after clearComposer().
 * @param {Model} model
 * @param {string} chat
 * @param {number} root
 * @param {Partial<import('../../client/index.js').NewMessage>} fields
 */
export function restoreToThread(model, chat, root, { body = '', replyTo = 0, threadOnly }) {
  const key = threadKey(chat, root);
  write(model, key, { text: body, replyTo: replyTo === root ? 0 : replyTo });
  setAlsoToChat(model, key, !threadOnly);
  openThread(model, root);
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
 * Returns the seq that a reply names by default. The server rejects a reply to a root that has expired or predates the
 * user, but accepts one to any of its replies.
 * @param {Model} model @param {Chat} chat @param {number} root
 */
function replyTarget(model, chat, root) {
  const { thread } = model;
  const hasRoot = thread.find(root) ?? model.messageAt(chat.id, root);
  return hasRoot || thread.isLoading ? root : thread.last || root;
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {number} root
 * @param {() => void} onSent
 */
function submit(model, chat, root, onSent, hasWaited = false) {
  const key = threadKey(chat.id, root);
  const editing = model.edits.get(key);
  if (editing) return saveEdit(model, chat, editing, key);
  const reading = readingFiles(model);
  if (reading) return void reading.then(() => submit(model, chat, root, onSent));
  const { text, replyTo } = draftOf(model, key);
  const body = trimBlankLines(text);
  const arrival = !hasWaited && arrivalOfMentions(model, chat, body);
  const isUnchanged = () =>
    model.panel === `thread-${root}` && draftOf(model, key).text === text && !model.edits.has(key);
  if (arrival) return void arrival.then((isOpen) => isOpen && isUnchanged() && submit(model, chat, root, onSent, true));
  const hasFiles = filesFor(model, key).length > 0;
  if (!body.trim() && !hasFiles) return;
  if (secondsLeft(model, chat) > 0) return showToast(model, t.slowEvery(formatDuration(chat.rules.slowS ?? 0)));
  write(model, key, { text: '', replyTo: 0 });
  closeSuggestions(model);
  const threadOnly = isThreadOnly(model, key);
  const mentions = mentionsIn(model, chat, body, threadOnly);
  const target = replyTo || replyTarget(model, chat, root);
  const message = { chat: chat.id, body, replyTo: target, ...(threadOnly && { threadOnly }), ...mentions };
  setAlsoToChat(model, key, false);
  // In a thread that no user follows, the server takes a reply that is also in the chat for a mere quote.
  if (model.hasThreads && !threadOnly && !model.followed(root))
    model.client.followThread(chat.id, root).catch(() => {});
  if (hasFiles) sendFiles(model, model.newMessageId(), message, key);
  else model.send(model.newMessageId(), message);
  endCorrection(model, key);
  onSent();
}

/** @param {Model} model @param {string} key */
function banner(model, key) {
  const editing = model.edits.get(key);
  const { replyTo } = draftOf(model, key);
  if (!editing && !replyTo) return nothing;
  const about = model.find(editing?.seq ?? replyTo);
  const shown = about && shownOf(model, about, { isOriginal: Boolean(editing) });
  const what = editing ? t.editMessage : shown ? t.replyTo(shown.author) : t.reply;
  return html`<div class="about"><div class="quote">${isFromBlocked(model, about) ? '' : thumbnail(model, about)}<div class="who">${what}</div><div
    class="quoted" dir="auto">${shown?.text ?? ''}</div></div><button class="quiet" type="button" aria-label=${t.cancel} @click=${() => cancel(model, key)}>${icon('x')}</button></div>`;
}

/** @param {Model} model @param {string} key */
function alsoToChatBox(model, key) {
  if (!model.hasThreads || model.edits.has(key)) return nothing;
  const changed = (/** @type {Event} */ e) =>
    setAlsoToChat(model, key, /** @type {HTMLInputElement} */ (e.target).checked);
  return html`<label class="as-file also-to-chat"><input id="also-to-chat" type="checkbox" .checked=${live(!isThreadOnly(model, key))}
    @change=${changed}>${t.alsoToChat}</label>`;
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
  const editing = model.edits.get(key);
  const send = (/** @type {Event} */ e) => {
    e.preventDefault();
    submit(model, chat, root, onSent);
  };
  const typed = (/** @type {Event} */ e) => {
    expandShortcode(model, e);
    const { value: text } = model.dom.byId('thread-text');
    updateSuggestions(model, chat, isThreadOnly(model, key));
    if (editing) return void model.edits.set(key, { ...editing, text, isChanged: true });
    write(model, key, { text });
    if (model.has('typing')) typeIn(model.client, chat.id, text !== '');
  };
  const pressed = (/** @type {KeyboardEvent} */ e) =>
    handleComposerKey(model, e, {
      messages: model.dom.byId('thread-messages'),
      send: () => send(e),
      cancel: editing || draftOf(model, key).replyTo ? () => cancel(model, key) : undefined,
      editLast: () => editing || editLast(model, chat, root, (own) => editInThread(model, own)),
    });
  const keepFocus = (/** @type {Event} */ e) => e.target !== model.dom.byId('thread-text') && e.preventDefault();
  return html`${correctionBanner(model, key)}${banner(model, key)}${editing ? nothing : chosenFiles(model, { chat: key })}${suggestionList(model, 'thread-text')}
    <form class="composer" part="composer" data-key=${key} @submit=${send} @mousedown=${keepFocus}>${attachButton(model, key)}
      <textarea id="thread-text" part="input" rows="1" placeholder=${t.reply} aria-label=${t.replyInThread} aria-controls=${activeSuggestionId(model) ? 'names' : nothing} dir="auto"
        aria-activedescendant=${activeSuggestionId(model) ?? nothing} .value=${live((editing ?? draftOf(model, key)).text)} @input=${typed} @keydown=${pressed}
        @blur=${() => closeSuggestions(model)} @paste=${(/** @type {ClipboardEvent} */ e) => onPaste(model, key, e)}></textarea>
      ${model.has('emoji') ? emojiButton(model, 'thread-emoji') : nothing}${voiceButton(model, key)}<button type="submit" part="send" aria-label=${t.send}>${icon('send-horizontal')}</button></form>${alsoToChatBox(model, key)}`;
}
