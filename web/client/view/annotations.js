// Reads the annotations that give a message buttons. Only a backend can write an annotation, but every field is still
// validated. docs/guides/annotations.md has the formats.
import { sanitizeName } from './names.js';
import { restrictionOf } from './posting.js';
import { annotationOf, isText } from './translations.js';

/**
 * @typedef {import('../index.js').Chat} Chat
 * @typedef {import('../index.js').Message} Message
 * @typedef {{id: string, label: string}} CardButton
 */

const BUTTONS_MAX = 10;
const BUTTON_TEXT_MAX = 80; // characters of an ID or a label
const CLICK = 'parley.button';

/** @param {unknown} value */
const isButtonText = (value) => isText(value) && [...value].length <= BUTTON_TEXT_MAX;

/**
 * Returns a message's buttons, or the outcome that has replaced them. One invalid button invalidates all, because the
 * others would be an incomplete choice.
 * @param {Message} message
 * @returns {{buttons: CardButton[], outcome?: string} | undefined}
 */
export function cardOf(message) {
  const outcome = annotationOf(message, 'parley.outcome');
  if (isText(outcome)) return { buttons: [], outcome };
  const all = annotationOf(message, 'parley.buttons');
  if (!Array.isArray(all) || all.length === 0 || all.length > BUTTONS_MAX) return undefined;
  if (!all.every((button) => isButtonText(button?.id) && isButtonText(button.label))) return undefined;
  const buttons = all.map(({ id, label }) => ({ id, label: sanitizeName(label) }));
  const isValid = buttons.every(({ label }) => label) && new Set(buttons.map(({ id }) => id)).size === buttons.length;
  return isValid ? { buttons } : undefined;
}

/**
 * Returns the reply that a click sends.
 * @param {Message} card
 * @param {CardButton} button
 * @returns {import('../index.js').NewMessage}
 */
export const clickReply = ({ chat, seq, threadOnly }, { id, label }) => ({
  chat,
  body: label,
  replyTo: seq,
  metadata: { [CLICK]: id },
  ...(threadOnly && { threadOnly }),
});

/** @param {{metadata?: Record<string, unknown>}} message */
export const isClick = ({ metadata }) => Boolean(metadata?.[CLICK]);

/** Returns true if a message can be the bot's response to a click. @param {Message} message @param {Message} click */
function mayAnswer(message, click) {
  const isBeside = message.thread === click.thread || !(message.threadOnly || click.threadOnly);
  const isLater = message.chat === click.chat && message.seq > click.seq;
  return isLater && isBeside && message.kind === 'text' && !isClick(message);
}

/**
 * Returns the user's clicks that only other clicks have followed.
 * @param {string} me
 * @param {Message[]} messages In any order.
 */
export const unansweredClicks = (me, messages) =>
  messages.filter((one) => one.sender === me && isClick(one) && !messages.some((other) => mayAnswer(other, one)));

/**
 * Returns true if the user can click a message's buttons. A click is pending while it is unsent, and then until the
 * card changes or a message follows, so that the bot has time to respond.
 * @param {import('./types.js').Viewer} viewer
 * @param {Chat} chat
 * @param {Message} card
 * @param {import('../index.js').Pending[]} outbox
 * @param {Message[]} clicks From unansweredClicks().
 */
export function canClick(viewer, chat, { seq, editedMs = 0 }, outbox, clicks) {
  if (chat.encrypted || restrictionOf(viewer, chat)) return false; // the bot could not read an encrypted reply
  const isUnsent = outbox.some(
    ({ fields, error }) => !error && fields.chat === chat.id && fields.replyTo === seq && isClick(fields),
  );
  const isUnanswered = clicks.some((one) => one.chat === chat.id && one.quote?.seq === seq && one.tsMs > editedMs);
  return !isUnsent && !isUnanswered;
}
