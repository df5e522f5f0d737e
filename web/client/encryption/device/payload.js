// The plaintext inside an encrypted message, and its binding to one entry.
import { bytesOf, lengthOf } from '../../codec.js';
import { ParleyError } from '../../errors.js';
import { contentOf } from '../content.js';

/**
 * @typedef {import('../internal.js').Binding} Binding
 * @typedef {import('../internal.js').Content} Content
 * @typedef {import('../internal.js').Payload} Payload
 */

const CIPHERTEXT_MAX = 100000; // characters of base64

/**
 * @param {Content} message
 * @param {Binding & {from: string}} binding
 * @returns {Payload}
 */
export function payloadOf(message, binding) {
  const { attachments: files, ...content } = contentOf(message);
  // The library rejects JSON with an unpaired surrogate.
  const wellFormed = (/** @type {string} */ _, /** @type {unknown} */ value) =>
    typeof value === 'string' ? value.replace(/\p{Surrogate}/gu, '\ufffd') : value;
  return JSON.parse(JSON.stringify({ ...binding, ...content, files }, wellFormed));
}

/** @param {string} ciphertext @param {Payload} payload */
export function checkSize(ciphertext, payload) {
  if (ciphertext.length <= CIPHERTEXT_MAX) return;
  const size = `${lengthOf(payload.body ?? '')} characters, and the message ${bytesOf(JSON.stringify(payload))} bytes`;
  const message = `the text has ${size}; the limit in an encrypted chat is about 74000 bytes`;
  throw new ParleyError({ name: 'text_too_long', message, code: 104 });
}

/**
 * Returns the content, or nothing if the payload names another entry. The library accepts a copied ciphertext.
 * @param {Partial<Payload> | undefined} payload
 * @param {import('../internal.js').Ciphertext} entry
 * @returns {Content | undefined}
 */
export function openPayload(payload, entry) {
  const { from, id, seq, files } = payload ?? {};
  const isBound = seq ? seq === entry.seq : id && id === entry.id;
  if (from !== entry.sender || !isBound) return undefined;
  return contentOf({ contentType: 'text/plain', ...payload, attachments: files });
}
