// A conversion is the request that turns on a chat's encryption. Content waits for it, and after a failure leaves the
// device only if the user agrees. The client stores a rejected conversion, so the question survives a restart.
import { useClientValue } from '../viewer.js';

/**
 * @typedef {import('../../../index.js').Client} Client
 * @typedef {{chat?: string, to?: string}} Where
 */

/** Returns true for the error of content whose conversion has failed. @param {{name: string}} [error] */
export const isWithheld = (error) => error?.name === 'encryption_required';

/** @param {import('../../../index.js').Chat} chat @returns {Where} */
export const whereOf = ({ id, peer }) => (id ? { chat: id } : { to: peer });

/** @param {Client} client @param {Where} where */
const chatAt = (client, { chat, to }) => (chat ? client.chat(chat) : to ? client.directWith(to) : undefined);

/** Returns the chat's conversions in the outbox, including rejected ones. @param {Client} client @param {Where} where */
function conversionsOf(client, where) {
  const { id = where.chat, peer = where.to } = chatAt(client, where) ?? {};
  return client.pending.filter(({ fields: { encrypted, chat, kind, members } }) => {
    if (!encrypted) return false;
    return chat ? chat === id : kind === 'direct' && members?.[0] === peer;
  });
}

/** @param {Client} client @param {Where} where @returns {'none' | 'pending' | 'failed' | 'done'} */
export function conversionOf(client, where) {
  if (chatAt(client, where)?.encrypted) return 'done';
  const conversions = conversionsOf(client, where);
  if (conversions.length === 0) return 'none';
  return conversions.every(({ error }) => error) ? 'failed' : 'pending';
}

/** @param {Where} where */
export function useConversion(where) {
  const read = (/** @type {Client} */ client) => conversionOf(client, where);
  useClientValue('chats', read);
  return useClientValue('pending', read);
}

/** Call it when the user has agreed to continue without encryption. @param {Client} client @param {Where} where */
export function dismissFailure(client, where) {
  const rejected = conversionsOf(client, where).filter(({ error }) => error);
  return Promise.all(rejected.map(({ id }) => client.cancel(id)));
}

/** @param {import('../internal.js').AllTexts} t @returns {import('../internal.js').Question} */
export const plaintextQuestion = (t) => ({
  title: t.sendUnencryptedAsk,
  text: `${t.encryptionNotOn} ${t.sendUnencryptedEffect}`,
  action: t.sendUnencrypted,
  isDanger: true,
});
