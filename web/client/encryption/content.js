// The fields of a message that are encrypted. The server cannot validate them, so both ends do.

/** @typedef {import('../protocol.js').Message} Message */

const CONTENT = { body: 'string', contentType: 'string', metadata: 'object' };
const FORWARDED = { sender: 'string', senderName: 'string', senderAlias: 'boolean', via: 'string', tsMs: 'number' };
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
 * @param {Partial<Message>} message
 * @returns {import('./internal.js').Content}
 */
export function contentOf({ attachments, forwarded, ...message }) {
  const files = Array.isArray(attachments) ? attachments.map((file) => pick(file, FILE)).filter(({ ref }) => ref) : [];
  return {
    ...pick(message, CONTENT),
    ...(files.length > 0 && { attachments: files }),
    ...(forwarded && { forwarded: pick(forwarded, FORWARDED) }),
  };
}
