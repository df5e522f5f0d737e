// The message composer: per-chat drafts that sync across devices, replies, edits and the typing indicator. If the user
// cannot post, a bar with the reason replaces it (see people.js).
import { typeIn } from '../client/open_chats.js';
import { secondsLeft, slowModeNote } from './channels/slow_mode.js';
import { composerMenuButton } from './composer_menu.js';
import { changeCorrection, correctionBanner, correctionIn, endCorrection, moveCorrections } from './corrections.js';
import { timerNote } from './disappearing.js';
import { conversionNote } from './encryption/start.js';
import { thumbnail } from './media/attachments.js';
import {
  attachButton,
  chosenFiles,
  filesFor,
  moveFiles,
  onPaste,
  outgoingMessages,
  readingFiles,
  sendFiles,
  uploadOf,
} from './media/files.js';
import { voiceButton } from './media/voice.js';
import { icon } from './icons.js';
import { html, live, nothing } from './lit.js';
import { isRemoved } from './menus.js';
import { editAndResend, fitsComposer } from './message.js';
import { isWide, openPanel } from './open.js';
import { postingRestriction } from './people.js';
import { pollButton } from './polls/start.js';
import { isEditable } from '../client/view/roles.js';
import { keepScroll } from './scroll.js';
import { showError, showToast } from './text.js';
import { handleComposerKey } from './text/composer_keys.js';
import { emojiButton, expandShortcode } from './text/emoji.js';
import { arrivalOfMentions, mentionsIn } from './text/mentions.js';
import { trimBlankLines } from '../client/view/text/parser.js';
import { activeSuggestionId, closeSuggestions, suggestionList, updateSuggestions } from './text/suggestions.js';
import { t } from '../client/view/texts.js';
import { isFromBlocked } from '../client/view/blocked.js';
import { shownOf } from '../client/view/shown.js';
import { isTooLong } from '../client/view/posting.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./pending_chat.js').ShownChat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

const SAVE_MS = 500; // debounce delay for saving a draft
// How long to wait before uploading the drafts that were restored from localStorage. The server's drafts may be
// newer, so they must arrive first.
const FOUND_MS = 1000;

/** @param {Model} model */
function focus(model) {
  if (model.panel && !isWide(model)) openPanel(model, ''); // on a phone, the panel covers the composer
  model.dom.byId('text').focus();
}

// ---- drafts ----

class State {
  /** @type {Map<string, number>} Chat ID -> debounce timer. */
  saveTimers = new Map();
}

/** @param {Model} model @param {string} chat */
function save(model, chat) {
  const state = model.state(State);
  clearTimeout(state.saveTimers.get(chat));
  state.saveTimers.delete(chat);
  if (model.conversions.stateOf({ chat })) model.drafts.keepPrivate(chat);
  const draft = model.drafts.save(chat);
  if (!draft) return;
  const end = (/** @type {boolean} */ isTaken) => {
    model.drafts.saved(chat, isTaken);
    model.changed();
  };
  model.client.saveDraft(chat, draft.text, draft.replyTo || undefined).then(
    () => end(!(model.client.connection.storageError && model.client.chat(chat)?.encrypted)), // it may be only in memory
    () => end(false),
  );
}
/** @param {Model} model */
function saveRestored(model) {
  const { client, drafts } = model;
  if (client.connection.live) for (const chat of drafts.takeRestored((id) => client.chat(id))) save(model, chat);
}

// Writes unsaved drafts to localStorage. A page that is unloading has no time to upload them, so they are uploaded
// after the next page load.
function keepDrafts(/** @type {Model} */ model) {
  const { client, drafts } = model;
  for (const chat of drafts.saving) {
    const last = client.pending.findLast(({ type, fields }) => type === 'draft' && fields.chat === chat);
    drafts.onUnload(chat, client.connection.storageError ? undefined : last?.fields);
  }
  for (const chat of model.state(State).saveTimers.keys()) drafts.persist(chat);
}

/** @param {Model} model */
export function startDrafts(model) {
  let isOver = false;
  let timer = 0;
  const findLater = () => {
    clearTimeout(timer);
    timer = window.setTimeout(() => saveRestored(model), FOUND_MS);
  };
  const saveAll = () => {
    for (const chat of [...model.state(State).saveTimers.keys()]) save(model, chat);
  };
  const unload = () => {
    isOver = true;
    keepDrafts(model);
  };
  const stored = (/** @type {StorageEvent} */ e) => {
    if (!model.drafts.onStorageEvent(e)) return;
    model.changed();
    findLater();
  };
  const { signal } = model;
  addEventListener('pagehide', unload, { signal });
  // If the browser restores the page from its back/forward cache, the page keeps running, so allow saving again.
  addEventListener('pageshow', () => (isOver = false), { signal });
  // Save when the page is hidden, because it may never become visible again.
  document.addEventListener('visibilitychange', () => document.hidden && !isOver && saveAll(), { signal });
  addEventListener('storage', stored, { signal });
  model.onClose(() => {
    clearTimeout(timer);
    keepDrafts(model);
    saveAll();
  });
  if (model.client.connection.live) findLater();
  model.listen('connection', ({ live }) => void (live && findLater()));
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Partial<import('./drafts.js').Draft>} change
 */
function write(model, chat, change) {
  const state = model.state(State);
  model.changed();
  if (chat.pending) return void model.drafts.writeLocally(chat, change);
  model.drafts.write(chat, change);
  if (model.conversions.stateOf({ chat: chat.id })) model.drafts.keepPrivate(chat.id);
  clearTimeout(state.saveTimers.get(chat.id));
  state.saveTimers.set(
    chat.id,
    window.setTimeout(() => save(model, chat.id), SAVE_MS),
  );
}

/** Changes a draft, and saves it without delay. @type {typeof write} */
function writeNow(model, chat, change) {
  write(model, chat, change);
  if (!chat.pending) save(model, chat.id);
}

/** Returns what the composer holds, unless it shows an edit. @param {Model} model @param {Chat} chat */
const wordsOf = (model, chat) => correctionIn(model, chat.id) ?? model.drafts.get(chat);

/** @type {typeof write} */
function setWords(model, chat, change) {
  if (!changeCorrection(model, chat.id, change)) write(model, chat, change);
}

/**
 * Puts the text of an unsent message back into the composer, after clearComposer().
 * @param {Model} model
 * @param {Chat} chat
 * @param {Partial<import('../client/index.js').NewMessage>} fields
 */
export function restoreToComposer(model, chat, { body: text = '', replyTo = 0 }) {
  if (!changeCorrection(model, chat.id, { text, replyTo })) writeNow(model, chat, { text, replyTo });
  focus(model);
}

/**
 * Moves typed text and selected files to the composer of another chat.
 * @param {Model} model
 * @param {Chat} from
 * @param {Chat} to
 */
export function moveDraft(model, from, to) {
  moveFiles(model, from.id, to.id);
  moveCorrections(model, from.id, to.id);
  const { text } = model.drafts.get(from);
  if (!text) return;
  const existing = model.drafts.get(to).text; // another tab may have moved the text already
  if (text !== existing) writeNow(model, to, { text: [text, existing].filter(Boolean).join('\n') });
  write(model, from, { text: '', replyTo: 0 });
}

// ---- replies and edits ----

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 */
export function reply(model, chat, { seq }) {
  model.edits.delete(chat.id);
  setWords(model, chat, { replyTo: seq });
  focus(model);
}
/** @param {Message} message @returns {import('./view_model.js').Edit} */
export const editOf = ({ seq, messageId, body = '', attachments, threadOnly }) => ({
  seq,
  messageId,
  text: body,
  hasFiles: Boolean(attachments),
  threadOnly,
});
/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Message} message
 */
export function edit(model, chat, message) {
  model.edits.set(chat.id, editOf(message));
  model.changed();
  focus(model);
}
/** @param {Model} model @param {Chat} chat */
function cancel(model, chat) {
  if (!model.edits.delete(chat.id)) setWords(model, chat, { replyTo: 0 });
  model.changed();
  focus(model);
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {import('./view_model.js').Edit} editing
 * @param {string} [key] The composer.
 */
export function saveEdit(model, chat, editing, key = chat.id) {
  const { seq, messageId, hasFiles, threadOnly } = editing;
  const text = editing.text.trim() && trimBlankLines(editing.text);
  if (!text && !hasFiles) return showToast(model, t.emptyEdit);
  model.edits.delete(key);
  model.changed();
  const old = model.find(seq);
  if (old && text === (old.body ?? '')) return;
  const options = { ...mentionsIn(model, chat, text, threadOnly, old), messageId };
  if (model.conversions.stateOf({ chat: chat.id })) {
    const fields = { chat: chat.id, seq, body: text, ...options };
    return void model.unsent.submit({ id: model.newMessageId(), type: 'message.edit', fields, atMs: Date.now() });
  }
  model.client.edit(chat.id, seq, text, options).catch((error) => {
    showError(model, error);
    if (!model.edits.has(key)) model.edits.set(key, { ...editing, isChanged: true }); // keep the user's text
    model.changed();
  });
}

/**
 * Renders the banner above the composer during a reply or an edit.
 * @param {Model} model
 * @param {Chat} chat
 */
function banner(model, chat) {
  const editing = model.edits.get(chat.id);
  const { replyTo } = wordsOf(model, chat);
  if (!editing && !replyTo) return nothing;
  const about = model.find(editing?.seq ?? replyTo);
  const shown = about && shownOf(model, about, { isOriginal: Boolean(editing) });
  const what = editing ? t.editMessage : shown ? t.replyTo(shown.author) : t.reply;
  return html`<div id="about" class="about">
    <div class="quote">${isFromBlocked(model, about) ? '' : thumbnail(model, about)}<div id="about-what" class="who">${what}</div><div id="about-text" class="quoted" dir="auto">${shown?.text ?? ''}</div></div>
    <button id="about-cancel" class="quiet" type="button" aria-label=${t.cancel} @click=${() => cancel(model, chat)}>${icon('x')}</button></div>`;
}

// ---- text input ----

/** Resizes a textarea to fit its text, up to the maximum height in style.css. @param {Model} model */
export function resizeTextarea(model, id = 'text') {
  const box = model.dom.byId(id);
  if (!box) return;
  // Resetting the height briefly enlarges the message list, which makes it scroll.
  keepScroll(model, () => {
    box.style.height = '';
    if (box.scrollHeight > box.clientHeight)
      box.style.height = `${box.scrollHeight + box.offsetHeight - box.clientHeight}px`;
  });
}

/** @param {Model} model @param {Chat} chat */
function submit(model, chat, hasWaited = false) {
  const editing = model.edits.get(chat.id);
  if (editing) return saveEdit(model, chat, editing);
  const draft = wordsOf(model, chat);
  const { replyTo } = draft;
  const text = trimBlankLines(draft.text);
  const reading = readingFiles(model);
  if (reading) return void reading.then(() => submit(model, chat));
  const arrival = !hasWaited && arrivalOfMentions(model, chat, text);
  const isUnchanged = () => wordsOf(model, chat).text === draft.text && !model.edits.has(chat.id);
  if (arrival) return void arrival.then((isOpen) => isOpen && isUnchanged() && submit(model, chat, true));
  const hasFiles = filesFor(model, chat.id).length > 0;
  if (!text.trim() && !hasFiles) return;
  if (secondsLeft(model, chat) > 0) return; // Slow mode is counting down, so leave the text in the composer.
  // Check the text length now, so that no files are uploaded for a message that would be rejected.
  if (hasFiles && isTooLong(text)) return showError(model, { name: 'text_too_long' });
  if (!correctionIn(model, chat.id)) writeNow(model, chat, { text: '', replyTo: 0 });
  closeSuggestions(model);
  model.goToEnd();
  const message = { chat: chat.id, body: text, ...(replyTo && { replyTo }), ...mentionsIn(model, chat, text) };
  if (chat.pending) chat.pending.send(message);
  else if (hasFiles) sendFiles(model, model.newMessageId(), message);
  else model.send(model.newMessageId(), message);
  endCorrection(model, chat.id);
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Event} e
 */
function typed(model, chat, e) {
  expandShortcode(model, e);
  const text = model.dom.byId('text').value;
  const editing = model.edits.get(chat.id);
  resizeTextarea(model);
  updateSuggestions(model, chat);
  if (editing) {
    model.edits.set(chat.id, { ...editing, text, isChanged: true });
    return model.changed();
  }
  setWords(model, chat, { text });
  if (chat.id === model.openId && model.has('typing')) typeIn(model.client, chat.id, text !== '');
}

/**
 * Starts editing the user's last message in the timeline or in a thread. A waiting one returns to the composer.
 * @param {Model} model
 * @param {Chat} chat
 * @param {number} root The first message of the thread, or 0.
 * @param {(message: Message) => unknown} start
 */
export function editLast(model, chat, root, start) {
  const isHere = (/** @type {import('../client/index.js').Pending} */ { fields }) =>
    root ? fields.replyTo === root || model.thread.find(fields.replyTo) : !model.staysInThread(fields);
  const waiting = outgoingMessages(model).findLast(
    (item) => !item.error && isHere(item) && !uploadOf(model, item)?.message.isPassable,
  );
  if (waiting) {
    const canReturn = fitsComposer(waiting) && (uploadOf(model, waiting) || model.unsent.canWithdraw(waiting));
    return void (canReturn && editAndResend(model, waiting, root));
  }
  const own = (root ? model.thread : model.timeline).lines.findLast(
    ({ kind, sender, deleted, forwarded, via }) =>
      kind === 'text' && sender === model.me && !deleted && !forwarded && !via,
  );
  if (own && isEditable(chat, own) && !isRemoved(model, 'edit', chat, own)) start(own);
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {KeyboardEvent} e
 */
function pressed(model, chat, e) {
  handleComposerKey(model, e, {
    messages: model.dom.byId('messages'),
    send: () => submit(model, chat),
    cancel: model.dom.byId('about') ? () => cancel(model, chat) : undefined,
    editLast: () => model.edits.has(chat.id) || editLast(model, chat, 0, (own) => edit(model, chat, own)),
  });
}

// Keeps the focus in the textarea, so that the on-screen keyboard stays open.
const keepFocus = (/** @type {Event} */ e) =>
  /** @type {Element} */ (e.composedPath()[0]).closest('input, select, textarea') || e.preventDefault();

/** @param {Model} model @param {Chat} chat */
export function composer(model, chat) {
  const text = model.edits.get(chat.id)?.text ?? wordsOf(model, chat).text;
  const send = (/** @type {Event} */ e) => {
    e.preventDefault();
    submit(model, chat);
  };
  const files = model.edits.has(chat.id) ? nothing : chosenFiles(model, { chat: chat.id });
  return html`${conversionNote(model, chat)}${timerNote(chat)}${slowModeNote(model, chat)}${correctionBanner(model, chat.id)}${banner(model, chat)}${files}${suggestionList(model)}
    <form id="composer" class="composer" part="composer" @submit=${send} @mousedown=${keepFocus}>
      ${composerMenuButton(model)}${attachButton(model, chat.id)}
      <textarea id="text" part="input" rows="1" placeholder=${t.message} aria-label=${t.message} aria-controls="names" aria-activedescendant=${activeSuggestionId(model) ?? nothing} dir="auto"
        .value=${live(text)} @input=${(/** @type {Event} */ e) => typed(model, chat, e)} @keydown=${(/** @type {KeyboardEvent} */ e) => pressed(model, chat, e)} @blur=${() => closeSuggestions(model)}
        @paste=${(/** @type {ClipboardEvent} */ e) => onPaste(model, chat.id, e)}></textarea><slot name="composer-actions"></slot>
      ${model.has('emoji') ? emojiButton(model) : nothing}${pollButton(model)}${voiceButton(model, chat.id)}
      <button type="submit" part="send" aria-label=${t.send} aria-disabled=${(secondsLeft(model, chat) > 0 && !model.edits.has(chat.id)) || nothing}>${icon('send-horizontal')}</button>
    </form>`;
}

/**
 * Renders the bar that replaces the composer. Returns undefined if the user can post.
 * @param {Model} model
 * @param {Chat} chat
 */
export function composerBar(model, chat) {
  const { words, actions } = postingRestriction(model, chat) ?? {};
  if (!words) return;
  const buttons = Object.entries(actions ?? {}).map(
    ([
      label,
      run,
    ]) => html`<button class=${[t.accept, t.unblock, t.joinChannel].includes(label) ? '' : 'plain'} type="button"
    @click=${() => run().catch((error) => showError(model, error))}>${label}</button>`,
  );
  return html`<div id="answer" class="answer"><p>${words}</p><div class="actions">${buttons}</div></div>`;
}
