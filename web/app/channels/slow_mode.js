// The slow mode countdown above the composer. The countdown need not be exact, because the server enforces slow mode
// and the client retries a message that was sent too early.
import { formatDuration } from '../../client/view/format.js';
import { html, nothing } from '../lit.js';
import { isAdminOrOwner } from '../../client/view/roles.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Chat} Chat */

class State {
  timer = 0;
}

/**
 * Returns the seconds until the user can send the next message.
 * @param {Model} model
 * @param {Chat} chat
 */
export function secondsLeft(model, chat) {
  const { slowS = 0 } = chat.rules;
  if (!slowS || isAdminOrOwner(chat)) return 0;
  const lastOwnMs = (/** @type {Model['timeline']} */ { lines }) =>
    lines.findLast(({ kind, sender }) => kind === 'text' && sender === model.me)?.tsMs ?? 0;
  const pending = model.pending.findLast(({ error }) => !error);
  const sentMs = Math.max(lastOwnMs(model.timeline), lastOwnMs(model.thread), pending?.atMs ?? 0);
  return Math.min(slowS, Math.max(0, Math.ceil((sentMs - Date.now()) / 1000 + slowS)));
}

/** @param {Model} model @param {Chat} chat */
export function slowModeNote(model, chat) {
  const state = model.state(State);
  const { slowS } = chat.rules;
  if (!slowS || isAdminOrOwner(chat)) return nothing;
  const left = secondsLeft(model, chat);
  clearTimeout(state.timer);
  if (left > 0) state.timer = window.setTimeout(() => model.changed(), 250);
  const clock = `${Math.floor(left / 60)}:${String(left % 60).padStart(2, '0')}`;
  return html`<p id="slow-mode" class="slow" role="timer">${left > 0 ? t.slowWait(clock) : t.slowEvery(formatDuration(slowS))}</p>`;
}
