// The timer of disappearing messages. In a group or channel admins can change it; in a direct chat either user can.
import { formatDuration } from '../client/view/format.js';
import { icon } from './icons.js';
import { html, nothing } from './lit.js';
import { openMenu } from './popup.js';
import { isAdminOrOwner } from '../client/view/roles.js';
import { showError } from './text.js';
import { t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

const OFFERED_S = [0, 5, 30, 300, 3600, 86400, 7 * 86400, 28 * 86400];

export const labelOf = (seconds = 0) => (seconds ? formatDuration(seconds) : t.off);

/** No policy forbids turning a timer off. @param {Model} model @param {Chat} chat */
export const canSetTimer = (model, chat) =>
  (model.allows('disappearingMessages') || Boolean(chat.rules.disappearS)) &&
  !chat.request &&
  (chat.kind === 'direct' ? chat.role !== 'none' : isAdminOrOwner(chat));

/** @param {Model} model @param {Chat} chat @param {Element} at */
export function openTimerMenu(model, { id, rules: { disappearS: now = 0 } }, at) {
  const items = [...new Set([...OFFERED_S, now])]
    .filter((seconds) => seconds === 0 || model.allows('disappearingMessages'))
    .sort((a, b) => a - b)
    .map((disappearS) => ({
      label: labelOf(disappearS),
      isOn: disappearS === now,
      run: () => model.client.setRules(id, { disappearS }).catch((error) => showError(model, error)),
    }));
  openMenu(model, { at, title: t.timerTitle }, items);
}

/** Renders the reminder above the composer. @param {Chat} chat */
export const timerNote = ({ rules: { disappearS } }) =>
  disappearS ? html`<p id="timer-note" class="slow">${icon('timer')} ${t.timerNote(labelOf(disappearS))}</p>` : nothing;
