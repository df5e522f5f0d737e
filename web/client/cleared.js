// Pure functions for a chat that the user has cleared up to a seq. `own.clearedSeq` is the bound that the server has
// confirmed, and messages.js deletes everything up to it. A queued request only hides messages, because it can fail.
import { onlyFields, withoutFields } from './fields.js';
import { CIPHERTEXT_FIELDS, POSITION_FIELDS } from './message_fields.js';

/**
 * @typedef {import('./internal.js').ChatRecord} ChatRecord
 * @typedef {import('./internal.js').StoredMessage} StoredMessage
 */

/**
 * Raises the bound. A late response or state update cannot lower it.
 * @param {ChatRecord} chat Modified in place.
 */
export function raiseCleared(chat, seq = 0) {
  if (seq > (chat.own.clearedSeq ?? 0)) chat.own = { ...chat.own, clearedSeq: seq };
}

/**
 * Returns the seq of a chat's newest entry that this device knows of.
 * @param {ChatRecord | undefined} chat
 * @param {import('./internal.js').OutboxItem[]} outbox It has the acknowledged messages whose entries are still to come.
 * @param {import('./index.js').Thread[]} threads
 */
export function newestSeq(chat, outbox, threads = []) {
  if (!chat) return 0;
  const replies = threads.filter((item) => item.chat === chat.id).map(({ lastSeq }) => lastSeq);
  const own = outbox.flatMap(({ sent }) => (sent?.chat === chat.id ? sent.seq : []));
  return Math.max(chat.last?.seq ?? 1, chat.noted, chat.head, chat.endSeq ?? 0, ...replies, ...own);
}

/**
 * Extends a request without a seq over the user's own leave or deletion of the chat, if no other entry lies between.
 * @param {import('./internal.js').OutboxItem} item Modified in place.
 * @param {ChatRecord} [chat]
 */
export function coverEnd(item, chat) {
  if (item.clearEra && chat?.endSeq === item.fields.seq + 1)
    item.fields = { chat: chat?.id, seq: chat?.endSeq, cursorEra: item.clearEra };
}

/**
 * Returns the entry without the content of cleared messages, or the same object if it has none. A plaintext quote keeps
 * its text, because the server sends it to every device.
 * @param {StoredMessage} entry
 * @returns {StoredMessage}
 */
export function withoutCleared(entry, clearedSeq = 0) {
  if (entry.seq <= clearedSeq) {
    return { ...onlyFields(entry, POSITION_FIELDS), kind: 'text', deleted: true, hidden: true };
  }
  const { encrypted, refSeq, quote } = entry;
  if (!encrypted) return entry;
  if (refSeq && refSeq <= clearedSeq) return { ...withoutFields(entry, CIPHERTEXT_FIELDS), body: '' };
  return quote?.body && quote.seq <= clearedSeq ? { ...entry, quote: { ...quote, body: '' } } : entry;
}

/**
 * Returns the group's avatar as an attachment, if it is this file and its entry is cleared. The server still serves it.
 * @param {import('./index.js').Chat['picture']} picture
 * @param {number | undefined} clearedSeq
 * @param {{seq: number, ref: string}} file
 * @returns {import('./protocol.js').Attachment | undefined}
 */
export function clearedPicture(picture, clearedSeq, { seq, ref }) {
  return picture?.seq === seq && picture.ref === ref && seq <= (clearedSeq ?? 0) ? { ref } : undefined;
}

/**
 * Removes the cleared messages from a page. Nothing precedes a page that reaches the bound.
 * @param {import('./index.js').History} page
 * @param {number} clearedSeq
 * @param {number} [end] The seq before which the page was read. Omit it for a page that was read forward.
 */
export function pageAbove(page, clearedSeq, end) {
  const messages = page.messages.filter(({ seq }) => seq > clearedSeq).map((one) => withoutCleared(one, clearedSeq));
  const isAtStart = end !== undefined && (page.messages[0]?.seq ?? end) <= clearedSeq + 1;
  return { ...page, messages, hasMore: page.hasMore && !isAtStart };
}
