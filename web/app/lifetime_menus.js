// The menus that set a chat's retention period and its timer of disappearing messages. They load on demand.
import { labelOf } from './disappearing.js';
import { openMenu } from './popup.js';
import { canShortenRetention } from './retention.js';
import { showError } from './text.js';
import { t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('../client/index.js').Chat} Chat */

const OFFERED_DAYS = [0, 1, 7, 30, 90, 365]; // retention periods; 0 means the server's default
const NO_RULE = 36500; // the keepDays value that resets a chat to the default retention period
const OFFERED_S = [0, 5, 30, 300, 3600, 86400, 7 * 86400, 28 * 86400];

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
  const canShorten = canShortenRetention(model, chat);
  const all = [...new Set([...OFFERED_DAYS, now])]
    .filter((days) => canShorten || (days || NO_RULE) >= (now || NO_RULE))
    .sort((a, b) => a - b);
  const set = (/** @type {number} */ days) => () =>
    days !== now &&
    model.client.setRules(chat.id, { keepDays: days || NO_RULE }).catch((error) => showError(model, error));
  openMenu(
    model,
    { at, title: canShorten ? t.keepTitle : t.keepMessages },
    all.map((days) => ({ label: t.keptFor(days), isOn: days === now, run: set(days) })),
  );
}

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
