// The slow mode countdown above the composer. The countdown need not be exact, because the server enforces slow mode
// and the client retries a message that was sent too early.
import { html, nothing } from '../lit.js';
import { slowModeText, slowSecondsLeft, slowSecondsOf } from '../../client/view/posting.js';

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
export const secondsLeft = (model, chat) => slowSecondsLeft(model, chat, [model.timeline.lines, model.thread.lines]);

/** @param {Model} model @param {Chat} chat */
export function slowModeNote(model, chat) {
  const state = model.state(State);
  if (!slowSecondsOf(chat)) return nothing;
  const left = secondsLeft(model, chat);
  clearTimeout(state.timer);
  if (left > 0) state.timer = window.setTimeout(() => model.changed(), 250);
  return html`<p id="slow-mode" class="slow" role="timer">${slowModeText(chat, left)}</p>`;
}
