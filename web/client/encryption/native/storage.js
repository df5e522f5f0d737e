// Answers the native library's requests for the engine's stored messages, and converts entries for it.
import { ENCRYPTED_TYPE } from '../../encrypted.js';

/** @typedef {import('../../protocol.js').Message} Message */

/** @param {Message} message */
export const toLibrary = ({ encrypted, ...message }) => ({ ...message, endToEnd: encrypted });

/**
 * A placeholder of this SDK has no content type.
 * @param {Message & {endToEnd?: boolean}} entry @returns {Message}
 */
export function fromLibrary({ endToEnd, ...entry }) {
  if (entry.undecryptable) delete entry.contentType;
  return endToEnd ? { ...entry, encrypted: true } : entry;
}

/**
 * @param {import('../internal.js').CipherContext} context
 * @param {Message[]} entries
 * @param {(entries: Message[]) => Promise<Message[]>} decrypt Receives the entries of encrypted chats.
 */
export async function decryptSome({ cache }, entries, decrypt) {
  const isSecret = entries.map((entry) => entry.contentType === ENCRYPTED_TYPE || cache.isEncrypted(entry));
  // Only the library may set these fields.
  const clean = entries.map(toLibrary).map(({ endToEnd, unverifiedSender, undecryptable, ...entry }) => entry);
  const decrypted = isSecret.some(Boolean) ? await decrypt(clean.filter((_, i) => isSecret[i])) : [];
  return clean.map((entry, i) => (isSecret[i] ? fromLibrary(/** @type {Message} */ (decrypted.shift())) : entry));
}

/**
 * @param {import('../internal.js').CipherContext} context
 * @returns {Record<string, (fields: any) => Promise<object>>}
 */
export const storageRequests = ({ messages, fetchPage, show }) => ({
  // A quote is built from these, so they must include every entry up to the chat's head.
  stored: ({ places }) => messages.serialize(async () => ({ messages: (await messages.get(places)).map(toLibrary) })),
  placeholders: async () => ({
    messages: (await messages.unreadable()).map(({ chat, seq, undecryptable, quote }) => ({
      chat,
      seq,
      undecryptable,
      quote: { undecryptable: quote?.undecryptable },
    })),
  }),
  async refetch(fields) {
    const page = await fetchPage(fields);
    await messages.storePage(page);
    show();
    return { seqs: page.messages?.map(({ seq }) => seq) };
  },
});
