// What the open chat shows from top to bottom: days, where the new messages begin, messages, events. Pure: message.js draws it.
import { isSameDay } from './format.js';

/** @typedef {import('../client/index.js').Message} Message */
/** @typedef {import('../client/index.js').Pending} Pending */
/**
 * isNext: the message before is by the same person. A key belongs to the same line for ever.
 * @typedef {{key: string, type: 'day', ms: number} | {key: string, type: 'new'} | {key: string, type: 'event', message: Message}
 *   | {key: string, type: 'message', message: Message, isNext: boolean} | {key: string, type: 'pending', item: Pending}
 *   | {key: string, type: 'readBy', count: number}} Line
 */

/**
 * The first message that the user had not seen when the chat was opened.
 * @param {Message[]} messages @param {boolean} atStart @param {number} seen so many messages of the chat were seen @param {string} me
 */
export function firstNew(messages, atStart, seen, me) {
  const isBegun = atStart || (messages[0]?.count ?? 0) <= seen; // otherwise it is further up
  return isBegun
    ? messages.find(
        ({ kind, count = 0, sender, deleted }) => kind === 'text' && !deleted && count > seen && sender !== me,
      )
    : undefined;
}

// An own message has the same key before and after the server has it.
/** @param {Message} message @param {string} me */
const keyOf = ({ sender, clientMsgId, seq }, me) => (sender === me && clientMsgId ? `own ${clientMsgId}` : `at ${seq}`);

/**
 * @param {{messages: Message[], atStart: boolean, atEnd: boolean, pending: Pending[], seen: number, me: string, readBy: number}} chat
 * @returns {Line[]}
 */
export function linesOf({ messages, atStart, atEnd, pending, seen, me, readBy }) {
  /** @type {Line[]} */
  const lines = [];
  const isNew = firstNew(messages, atStart, seen, me);
  const keys = new Set();
  /** @type {Message | undefined} */
  let before;
  for (const message of messages) {
    const { seq, tsMs = 0, kind, sender } = message;
    const isNewDay = !before || !isSameDay(before.tsMs ?? 0, tsMs);
    if (isNewDay) lines.push({ key: `day ${seq}`, type: 'day', ms: tsMs });
    if (message === isNew) lines.push({ key: 'new', type: 'new' });
    const isNext = !isNewDay && message !== isNew && before?.kind === 'text' && before.sender === sender;
    const key = keyOf(message, me);
    if (kind === 'text') lines.push({ key: keys.has(key) ? `at ${seq}` : key, type: 'message', message, isNext });
    else lines.push({ key: `at ${seq}`, type: 'event', message });
    keys.add(key);
    before = message;
  }
  if (!atEnd && messages.length > 0) return lines; // what was written offline in a chat that is not here yet is shown
  for (const item of pending)
    if (!keys.has(`own ${item.id}`)) lines.push({ key: `own ${item.id}`, type: 'pending', item });
  if (readBy > 0 && before?.sender === me && pending.length === 0)
    lines.push({ key: 'read by', type: 'readBy', count: readBy });
  return lines;
}
