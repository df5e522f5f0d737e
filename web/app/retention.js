// The message retention setting of a chat. In a group only the owner can change it; in a direct chat either user can.
import { openMenu } from './popup.js';
import { showError } from './text.js';
import { t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

const OFFERED = [0, 1, 7, 30, 90, 365]; // retention periods in days; 0 means the server's default
const NO_RULE = 36500; // the keepDays value that resets a chat to the default retention period

/** @param {Chat} chat */
export const canSetRetention = ({ kind, role, request }) =>
  !request && (kind === 'direct' ? role !== 'none' : role === 'owner');

/** @param {Model} model @param {Chat} chat */
export function daysOf(model, { id, rules }) {
  const waits = model.client.pending.findLast(
    ({ type, fields }) => type === 'chat.rules' && fields.chat === id && fields.keepDays,
  );
  const days = waits?.fields.keepDays ?? rules?.keepDays ?? 0;
  return days >= NO_RULE ? 0 : days;
}

/**
 * @param {Model} model
 * @param {Chat} chat
 * @param {Element} at
 */
export function openRetentionMenu(model, chat, at) {
  const now = daysOf(model, chat);
  const all = [...new Set([...OFFERED, now])].sort((a, b) => a - b);
  const set = (/** @type {number} */ days) => () =>
    days !== now &&
    model.client.setRules(chat.id, { keepDays: days || NO_RULE }).catch((error) => showError(model, error));
  openMenu(
    model,
    { at, title: t.keepTitle },
    all.map((days) => ({ label: t.keptFor(days), isOn: days === now, run: set(days) })),
  );
}
