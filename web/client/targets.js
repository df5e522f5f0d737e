// A restore from backup reuses seqs. A request that names a message therefore also carries the message's ID or, if the
// client does not have the message, the era of the cursor. The server rejects a mismatch with `not_found`.
import { WITH_TARGET } from './request_traits.js';

/**
 * @typedef {Record<string, any>} Fields
 * @typedef {import('./protocol.js').MessageAt} MessageAt
 */

const WITH_REPLY = /^(send|draft)$/;

/**
 * Returns the messages that a request names without an ID.
 * @param {string} type @param {Fields} fields @param {import('./chat_cache.js').ChatCache} cache
 * @returns {MessageAt[]}
 */
export function targetsOf(type, fields, cache) {
  const { thread, seq = thread, messageId, replyTo, replyToId, forward, cursorEra } = fields;
  const chat = fields.chat ?? (replyTo && cache.directWith(fields.to));
  const all = WITH_TARGET.has(type)
    ? [{ chat, seq, messageId }]
    : WITH_REPLY.test(type)
      ? [{ chat, seq: replyTo, messageId: replyToId }, forward]
      : [];
  return cursorEra ? [] : all.filter((one) => one?.seq && !one.messageId);
}

/**
 * Returns the fields with the IDs of the targets.
 * @param {Fields} fields
 * @param {MessageAt[]} targets The result of targetsOf().
 * @param {(MessageAt | null | undefined)[]} messages The candidates.
 * @param {string} [cursorEra]
 */
export function identified(fields, targets, messages, cursorEra) {
  const result = { ...fields };
  for (const target of targets) {
    const messageId = messages.find((one) => one?.chat === target.chat && one?.seq === target.seq)?.messageId;
    if (!messageId) Object.assign(result, cursorEra && { cursorEra });
    else if (target === fields.forward) result.forward = { ...target, messageId };
    else result[fields.seq || fields.thread ? 'messageId' : 'replyToId'] = messageId;
  }
  return result;
}
