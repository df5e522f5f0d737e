// Marks what the user has seen of the open chat as read. view/read_progress.js has the rule.
import { isCatchingUp } from '../client/view/read_progress.js';
import { isWide } from './open.js';
import { chatAnchor, isAtEnd, isLaidOut } from './scroll.js';

/** @typedef {import('./view_model.js').Model} Model */

const READ_INTERVAL_MS = 300; // scrolling through unread messages sends one read mark per interval

class State {
  lastReceipt = ''; // chat ID and seq of the last read receipt sent, separated by a space
  reader = ''; // ID of the open chat once the user has seen an unread message or the last one; otherwise ''
  /** @type {Map<string, () => unknown>} The read marks that wait for the end of the interval, by chat or thread. */
  due = new Map();

  /** @param {Model} model */
  constructor(model) {
    model.onClose(() => this.flush());
  }

  flush() {
    for (const send of this.due.values()) send();
    this.due.clear();
  }
}

/**
 * Sends a read mark at the end of the interval, even if the user has left by then.
 * @param {Model} model
 * @param {string} key A later mark with this key replaces it.
 * @param {() => unknown} send
 */
export function markSoon(model, key, send) {
  const state = model.state(State);
  if (state.due.size === 0) model.after(READ_INTERVAL_MS, () => state.flush());
  state.due.set(key, send);
}

/** Returns true if the user can follow the chat, or the panel that covers it. @param {Model} model */
export const isWatched = (model) =>
  model.isActive &&
  document.hasFocus() &&
  model.isOnScreen &&
  isLaidOut(model) &&
  !isCatchingUp(model.client.connection) &&
  model.dom.byId('frame')?.checkVisibility?.({ checkOpacity: true, checkVisibilityCSS: true }) !== false &&
  !['viewer', 'settings'].some((id) => model.dom.byId(id)?.hasAttribute('open'));

/**
 * An element may never close its chat, so showing it again, sending and jumping to the end also count as opening it. Call
 * this before a render.
 * @param {Model} model
 */
export function noteOpening(model) {
  const state = model.state(State);
  if (state.reader !== model.openId || !model.isOnScreen || model.place === 'end') state.reader = '';
}

/** @param {Model} model @param {import('../client/index.js').Chat} chat @param {number} lastSeq */
function sendProgress(model, chat, lastSeq) {
  const state = model.state(State);
  const { client, progress } = model;
  const isDone = isAtEnd(model) && !progress.hasSkipped;
  const seq = isDone && chat.unread === 0 ? lastSeq : Math.min(progress.seq, lastSeq);
  if (!isDone && (chat.unread === 0 || seq <= chat.readSeq)) return;
  // A read receipt clears the chat's "marked as unread" flag, which only the first one after opening the chat may do.
  const isOpened = state.reader !== chat.id;
  state.reader = chat.id;
  if (chat.markedUnread && !isOpened) return;
  const receipt = `${chat.id} ${seq}`;
  if (seq <= chat.readSeq ? !chat.markedUnread : receipt === state.lastReceipt) return;
  const send = () => {
    state.lastReceipt = receipt;
    client.read(chat.id, Math.max(seq, chat.readSeq)).catch(() => {});
  };
  if (isDone) return send();
  markSoon(model, chat.id, () => {
    const now = client.chat(chat.id);
    if (now && seq > now.readSeq && (chat.markedUnread || !now.markedUnread)) send();
  });
}

/** Call it after each render and each scroll event. @param {Model} model */
export function markChatRead(model) {
  const { chat, timeline, progress, me } = model;
  if (!chat?.last || (chat.channel && chat.role === 'none') || !model.isSettled) return;
  const view = chatAnchor(model).takeView();
  if (!view) return;
  const isSeen = isWatched(model) && (model.panel === '' || isWide(model));
  const { hasSkipped } = progress;
  const counts = { readSeq: chat.readSeq, unread: chat.unread, lastSeq: chat.last.seq, me, isThread: false };
  progress.look({ ...view, messages: timeline.lines, atStart: timeline.atStart }, counts, isSeen);
  if (progress.hasSkipped !== hasSkipped) model.changed();
  if (isSeen) sendProgress(model, chat, chat.last.seq);
}
