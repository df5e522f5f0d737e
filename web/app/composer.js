// The message composer: per-chat drafts that sync across devices, replies, edits and the typing indicator. If the user
// cannot post, a bar with the reason replaces it (see people.js).
import { newId } from '../client/id.js';
import { secondsLeft, slowModeNote } from './channels/slow_mode.js';
import { timerNote } from './disappearing.js';
import { attachButton, chosenFiles, filesFor, onPaste, readingFiles, sendFiles } from './media/files.js';
import { icon } from './icons.js';
import { html, live, nothing } from './lit.js';
import { model } from './model.js';
import { isWide, openPanel } from './open.js';
import { postingRestriction } from './people.js';
import { isEditable } from './roles.js';
import { isNearEnd } from './scroll.js';
import { $, showError, showToast } from './text.js';
import { emojiButton, expandShortcode } from './text/emoji.js';
import { mentionsIn } from './text/mentions.js';
import { trimBlankLines } from './text/parser.js';
import {
  activeSuggestionId,
  closeSuggestions,
  handleSuggestionKey,
  suggestionList,
  updateSuggestions,
} from './text/suggestions.js';
import { replyInThread } from './threads/thread_composer.js';
import { t } from './texts.js';
import { senderLabel, textOf } from './format.js';

/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

// Key code of an Enter that confirms IME input (Japanese, Chinese). Safari reports it only by this code.
const IME_KEY_CODE = 229;
const SAVE_MS = 500; // debounce delay for saving a draft
// How long to wait before uploading the drafts that were restored from localStorage. The server's drafts may be
// newer, so they must arrive first.
const FOUND_MS = 1000;
const TEXT_MAX = 100000; // maximum characters in a message

function focus() {
  if (model.panel && !isWide()) openPanel(''); // on a phone, the panel covers the composer
  $('text').focus();
}

// ---- drafts ----

/** @type {Map<string, number>} Chat ID -> debounce timer. */
const saveTimers = new Map();

/** @param {string} chat */
function save(chat) {
  clearTimeout(saveTimers.get(chat));
  saveTimers.delete(chat);
  const draft = model.drafts.save(chat);
  if (!draft) return;
  const end = (/** @type {boolean} */ isTaken) => {
    model.drafts.saved(chat, isTaken);
    model.changed();
  };
  model.client.saveDraft(chat, draft.text, draft.replyTo || undefined).then(
    () => end(true),
    () => end(false),
  );
}
const saveRestored = () =>
  void (model.client.connection.live && model.drafts.takeRestored((id) => model.client.chat(id)).forEach(save));

// Writes unsaved drafts to localStorage. A page that is unloading has no time to upload them, so they are uploaded
// after the next page load.
function keepDrafts() {
  const { client, drafts } = model;
  for (const chat of drafts.saving) {
    const last = client.pending.findLast(({ type, fields }) => type === 'draft' && fields.chat === chat);
    drafts.onUnload(chat, last?.fields);
  }
  for (const chat of saveTimers.keys()) drafts.persist(chat);
}

export function startDrafts() {
  let isOver = false;
  let timer = 0;
  const findLater = () => {
    clearTimeout(timer);
    timer = window.setTimeout(saveRestored, FOUND_MS);
  };
  addEventListener('pagehide', () => {
    isOver = true;
    keepDrafts();
  });
  // If the browser restores the page from its back/forward cache, the page keeps running, so allow saving again.
  addEventListener('pageshow', () => (isOver = false));
  // Save when the page is hidden, because it may never become visible again.
  document.addEventListener(
    'visibilitychange',
    () => document.hidden && !isOver && [...saveTimers.keys()].forEach(save),
  );
  addEventListener('storage', (e) => {
    if (!model.drafts.onStorageEvent(e)) return;
    model.changed();
    findLater();
  });
  model.client.on('connection', ({ live }) => void (live && findLater()));
}

/**
 * @param {Chat} chat
 * @param {Partial<import('./drafts.js').Draft>} change
 */
function write(chat, change) {
  model.drafts.write(chat, change);
  clearTimeout(saveTimers.get(chat.id));
  saveTimers.set(chat.id, window.setTimeout(save, SAVE_MS, chat.id));
  model.changed();
}

/**
 * Puts the text of an unsent message back into the composer and saves it as a draft.
 * @param {Chat} chat
 * @param {Partial<import('../client/index.js').NewMessage>} fields
 */
export function restoreToComposer(chat, { body, replyTo = 0 }) {
  const draft = model.drafts.get(chat);
  write(chat, { text: [body, draft.text].filter(Boolean).join('\n'), replyTo: draft.replyTo || replyTo });
  save(chat.id);
  focus();
}

/**
 * Moves typed text to the composer of another chat.
 * @param {Chat | {text: string}} from
 * @param {Chat} to
 */
export function moveDraft(from, to) {
  const { text } = 'text' in from ? from : model.drafts.get(from);
  if (!text) return;
  restoreToComposer(to, { body: text });
  if ('id' in from) write(from, { text: '', replyTo: 0 });
}

// ---- replies and edits ----

/**
 * @param {Chat} chat
 * @param {Message} message
 */
export function reply(chat, message) {
  const { seq } = message;
  if (model.thread.find(seq)) return replyInThread(message);
  model.edits.delete(chat.id);
  write(chat, { replyTo: seq });
  focus();
}
/**
 * @param {Chat} chat
 * @param {Message} message
 */
export function edit(chat, { seq, body = '' }) {
  model.edits.set(chat.id, { seq, text: body });
  model.changed();
  focus();
}
/** @param {Chat} chat */
function cancel(chat) {
  if (!model.edits.delete(chat.id)) write(chat, { replyTo: 0 });
  model.changed();
  focus();
}

/**
 * @param {Chat} chat
 * @param {{seq: number, text: string}} editing
 */
function saveEdit(chat, { seq, text }) {
  model.edits.delete(chat.id);
  model.changed();
  if (text === model.find(seq)?.body) return;
  model.client.edit(chat.id, seq, text, mentionsIn(chat, text)).catch((error) => {
    showError(error);
    if (!model.edits.has(chat.id)) model.edits.set(chat.id, { seq, text, isChanged: true }); // keep the user's text
    model.changed();
  });
}

/**
 * Renders the banner above the composer during a reply or an edit.
 * @param {Chat} chat
 */
function banner(chat) {
  const editing = model.edits.get(chat.id);
  const { replyTo } = model.drafts.get(chat);
  if (!editing && !replyTo) return nothing;
  const about = model.find(editing?.seq ?? replyTo);
  const what = editing ? t.editMessage : about ? t.replyTo(senderLabel(model.names, model.me, about.sender)) : t.reply;
  return html`<div id="about" class="about">
    <div class="quote"><div id="about-what" class="who">${what}</div><div id="about-text" class="quoted" dir="auto">${about ? textOf(about) : ''}</div></div>
    <button id="about-cancel" class="quiet" type="button" aria-label=${t.cancel} @click=${() => cancel(chat)}>${icon('x')}</button></div>`;
}

// ---- text input ----

// Resizes the textarea to fit its text, up to the maximum height in style.css.
export function resizeTextarea() {
  const box = $('text');
  if (!box) return;
  const messages = $('messages');
  // Save the scroll position of the message list. Resetting the textarea's height briefly enlarges the list, which
  // makes it scroll.
  const { scrollTop } = messages;
  const isEnd = isNearEnd();
  box.style.height = '';
  if (box.scrollHeight > box.clientHeight)
    box.style.height = `${box.scrollHeight + box.offsetHeight - box.clientHeight}px`;
  messages.scrollTop = isEnd ? messages.scrollHeight : scrollTop;
}

/** @param {Chat} chat */
function submit(chat) {
  const editing = model.edits.get(chat.id);
  const draft = editing ? { ...editing, replyTo: 0 } : model.drafts.get(chat);
  const { replyTo } = draft;
  const text = trimBlankLines(draft.text);
  const reading = !editing && readingFiles();
  if (reading) return void reading.then(() => submit(chat));
  const hasFiles = !editing && filesFor(chat.id).length > 0;
  if (!text.trim() && !hasFiles) return void (editing && showToast(t.emptyEdit));
  if (editing) return saveEdit(chat, { ...editing, text });
  if (secondsLeft(chat) > 0) return; // Slow mode is counting down, so leave the text in the composer.
  // Check the text length now, so that no files are uploaded for a message that would be rejected.
  if (hasFiles && text.length > TEXT_MAX && [...text].length > TEXT_MAX) return showError({ name: 'text_too_long' });
  write(chat, { text: '', replyTo: 0 });
  save(chat.id);
  closeSuggestions();
  model.goToEnd();
  const message = { chat: chat.id, body: text, ...(replyTo && { replyTo }), ...mentionsIn(chat, text) };
  if (hasFiles) sendFiles(newId(), message);
  else model.send(newId(), message);
}

/**
 * @param {Chat} chat
 * @param {Event} e
 */
function typed(chat, e) {
  expandShortcode(e);
  const text = $('text').value;
  const editing = model.edits.get(chat.id);
  resizeTextarea();
  updateSuggestions(chat);
  if (editing) {
    model.edits.set(chat.id, { ...editing, text, isChanged: true });
    return model.changed();
  }
  write(chat, { text });
  if (chat.id === model.openId) model.client.typing(chat.id, text !== '');
}

const lastOwn = () =>
  model.timeline.lines.findLast(
    ({ kind, sender, deleted, forwarded }) => kind === 'text' && sender === model.me && !deleted && !forwarded,
  );

// Returns true on a touch screen. On-screen keyboards have no Shift+Enter, so on a touch screen Enter inserts a newline
// and only the Send button sends the message.
const isPhone = () => matchMedia('(pointer: coarse)').matches;

/** @param {KeyboardEvent} e */
export const isSendKey = (e) =>
  e.key === 'Enter' && e.keyCode !== IME_KEY_CODE && (e.ctrlKey || e.metaKey || !(e.shiftKey || isPhone()));

/**
 * @param {Chat} chat
 * @param {KeyboardEvent} e
 */
function pressed(chat, e) {
  const endsWord = e.isComposing || e.keyCode === IME_KEY_CODE;
  const own = e.key === 'ArrowUp' && $('text').value === '' && !model.edits.has(chat.id) && lastOwn();
  if (endsWord || handleSuggestionKey(e)) return;
  if (own && isEditable(chat, own)) edit(chat, own);
  else if (e.key === 'Escape' && $('about')) cancel(chat);
  else if (isSendKey(e)) submit(chat);
  else return;
  e.preventDefault();
}

// Keeps the focus in the textarea, so that the on-screen keyboard stays open.
const keepFocus = (/** @type {Event} */ e) => e.target !== $('text') && e.preventDefault();

/** @param {Chat} chat */
export function composer(chat) {
  const text = model.edits.get(chat.id)?.text ?? model.drafts.get(chat).text;
  const send = (/** @type {Event} */ e) => {
    e.preventDefault();
    submit(chat);
  };
  const files = model.edits.has(chat.id) ? nothing : chosenFiles({ chat: chat.id });
  return html`${timerNote(chat)}${slowModeNote(chat)}${banner(chat)}${files}${suggestionList()}
    <form id="composer" class="composer" @submit=${send} @mousedown=${keepFocus}>
      ${attachButton(chat.id)}
      <textarea id="text" rows="1" placeholder=${t.message} aria-label=${t.message} aria-controls="names" aria-activedescendant=${activeSuggestionId() ?? nothing} dir="auto"
        .value=${live(text)} @input=${(/** @type {Event} */ e) => typed(chat, e)} @keydown=${(/** @type {KeyboardEvent} */ e) => pressed(chat, e)} @blur=${closeSuggestions}
        @paste=${(/** @type {ClipboardEvent} */ e) => onPaste(chat.id, e)}></textarea>
      ${emojiButton()}
      <button type="submit" aria-label=${t.send} aria-disabled=${(secondsLeft(chat) > 0 && !model.edits.has(chat.id)) || nothing}>${icon('send-horizontal')}</button>
    </form>`;
}

/**
 * Renders the bar that replaces the composer. Returns undefined if the user can post.
 * @param {Chat} chat
 */
export function composerBar(chat) {
  const { words, actions } = postingRestriction(chat) ?? {};
  if (!words) return;
  const buttons = Object.entries(actions ?? {}).map(
    ([
      label,
      run,
    ]) => html`<button class=${[t.accept, t.unblock, t.joinChannel].includes(label) ? '' : 'plain'} type="button"
    @click=${() => run().catch(showError)}>${label}</button>`,
  );
  return html`<div id="answer" class="answer"><p>${words}</p><div class="actions">${buttons}</div></div>`;
}
