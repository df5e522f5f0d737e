// Frames of the subprotocol parley.v1.json: on the wire with names_like_this, in JavaScript withNamesLikeThis.

/** @typedef {import('./internal.js').Frame} Frame */

/** @type {Map<string, string>} */
const camel = new Map();
/** @type {Map<string, string>} */
const snake = new Map();

/** @param {Map<string, string>} known @param {string} name @param {(name: string) => string} convert */
function cached(known, name, convert) {
  let other = known.get(name);
  if (other === undefined) known.set(name, (other = convert(name)));
  return other;
}

/** @param {string} name */
const toCamel = (name) => cached(camel, name, () => name.replace(/_([a-z])/g, (_, letter) => letter.toUpperCase()));
/** @param {string} name */
const toSnake = (name) => cached(snake, name, () => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));

/** @param {any} value @param {(name: string) => string} rename @param {(text: string) => string} text @returns {any} */
function renamed(value, rename, text) {
  if (typeof value === 'string') return text(value);
  if (Array.isArray(value)) return value.map((one) => renamed(one, rename, text));
  if (value === null || typeof value !== 'object') return value;
  /** @type {Record<string, any>} */
  const out = {};
  for (const [name, inner] of Object.entries(value))
    if (inner !== undefined) out[rename(name)] = renamed(inner, rename, text);
  return out;
}

// The server refuses NUL and halves of surrogate pairs, and could not always tell which request had them.
/** @param {string} text */
const cleaned = (text) =>
  /[\0\ud800-\udfff]/.test(text)
    ? text.replace(/\0|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g, '\ufffd')
    : text;

/** @param {Frame} frame */
export const encode = (frame) => JSON.stringify(renamed(frame, toSnake, cleaned));

/** All frames of one WebSocket message. @param {string} text @returns {Frame[]} */
export const decode = (text) =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => renamed(JSON.parse(line), toCamel, (same) => same));

/** A frame with the names that it has on the wire. @param {Frame} frame @returns {Record<string, any>} */
export const asSent = (frame) => renamed(frame, toSnake, (same) => same);

/** Length in UTF-8. @param {string} text */
export const bytesOf = (text) => (text.length * 3 < 65536 ? text.length * 3 : new TextEncoder().encode(text).length);

/** Code points. @param {string} text */
export function lengthOf(text) {
  let n = 0;
  for (const _ of text) n++;
  return n;
}

/** When a token ends, in ms of its issuer's clock; Infinity if that cannot be read. @param {string} token */
export function endOf(token) {
  try {
    const part = token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/');
    const { exp } = JSON.parse(atob(part));
    return Number.isFinite(exp) ? exp * 1000 : Infinity;
  } catch {
    return Infinity;
  }
}
