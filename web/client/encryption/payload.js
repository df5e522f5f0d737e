// The plaintext inside an encrypted message. The server cannot validate it, so the receiver does.
import { withoutCiphertext } from '../encrypted.js';

/** @typedef {import('../protocol.js').Message} Message */

const CONTENT = { body: 'string', contentType: 'string', metadata: 'object' };
const FORWARDED = { sender: 'string', senderName: 'string', senderAlias: 'boolean', tsMs: 'number' };
const FILE = {
  ref: 'string',
  key: 'string',
  name: 'string',
  contentType: 'string',
  size: 'number',
  width: 'number',
  height: 'number',
  preview: 'boolean',
};

/**
 * Returns the listed fields that have the right type and, as in the protocol, are not empty.
 * @param {any} value
 * @param {Record<string, string>} types
 * @returns {any}
 */
function pick(value, types) {
  const isSet = (/** @type {any} */ field) =>
    field && !Array.isArray(field) && (typeof field !== 'object' || Object.keys(field).length > 0);
  const names = Object.keys(types).filter((name) => typeof value?.[name] === types[name] && isSet(value[name]));
  return Object.fromEntries(names.map((name) => [name, value[name]]));
}

/**
 * Returns the fields of a message that are encrypted.
 * @param {Partial<Message>} message
 * @returns {Pick<Message, 'body' | 'contentType' | 'metadata' | 'attachments' | 'forwarded'>}
 */
export function contentOf({ attachments, forwarded, ...message }) {
  const files = Array.isArray(attachments) ? attachments.map((file) => pick(file, FILE)).filter(({ ref }) => ref) : [];
  return {
    ...pick(message, CONTENT),
    ...(files.length > 0 && { attachments: files }),
    ...(forwarded && { forwarded: pick(forwarded, FORWARDED) }),
  };
}

/**
 * @param {Partial<Message>} message
 * @param {{from: string, id?: string, seq?: number}} binding Ties the ciphertext to one entry.
 * @returns {import('./internal.js').Payload}
 */
export function payloadOf(message, binding) {
  const { attachments: files, ...content } = contentOf(message);
  // The library rejects JSON with an unpaired surrogate.
  const wellFormed = (/** @type {string} */ _, /** @type {unknown} */ value) =>
    typeof value === 'string' ? value.replace(/\p{Surrogate}/gu, '\ufffd') : value;
  return JSON.parse(JSON.stringify({ ...binding, ...content, files }, wellFormed));
}

/**
 * Replaces an entry's ciphertext with its content. The library accepts a ciphertext that was copied from another entry,
 * so the payload must name this one.
 * @param {Message} entry
 * @param {import('./internal.js').Decrypted} result
 * @returns {Message}
 */
export function withPayload(entry, { payload, unverified }) {
  const { from, id, seq, files } = payload ?? {};
  const isEdit = entry.kind === 'edited';
  const isBound = seq ? seq === (isEdit ? entry.refSeq : entry.seq) : !isEdit && id && id === entry.clientMsgId;
  if (from !== entry.sender || !isBound) return withoutCiphertext(entry, 'invalid');
  const content = contentOf({ contentType: 'text/plain', ...payload, attachments: files });
  return { ...withoutCiphertext(entry), ...content, ...(unverified && { unverifiedSender: true }) };
}
