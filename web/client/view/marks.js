// The receipt marks of the user's own messages.

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Message} Message */

/**
 * Returns the delivery status of one of the user's own messages.
 * @param {Chat} chat
 * @param {Message} message
 * @returns {'sent' | 'delivered' | 'read'}
 */
export function markOf({ othersReadSeq, othersDeliveredSeq, othersMissed, channel }, { seq, threadOnly }) {
  if (channel || threadOnly) return 'sent'; // channels and threads have no receipts
  if (othersMissed?.some((last, i) => i % 2 && othersMissed[i - 1] <= seq && seq <= last)) return 'sent';
  if (seq <= othersReadSeq) return 'read';
  return seq <= othersDeliveredSeq ? 'delivered' : 'sent';
}
