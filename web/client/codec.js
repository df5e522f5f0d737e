// Encodes and decodes frames of the parley.v1.json subprotocol. Field names are snake_case on the wire and camelCase in
// JavaScript. The keys inside `metadata` belong to the application and are never renamed.

/** @typedef {import('./internal.js').Frame} Frame */

/** @type {Map<string, string>} */
const camel = new Map();
/** @type {Map<string, string>} */
const snake = new Map();

/** @typedef {import('./internal.js').Convert} Convert */

/** @param {Map<string, string>} known @param {string} name @param {Convert} convert */
function cached(known, name, convert) {
  let other = known.get(name);
  if (other === undefined) {
    other = convert(name);
    known.set(name, other);
  }
  return other;
}

/** @param {string} name */
export const toCamel = (name) =>
  cached(camel, name, () => name.replace(/_([a-z])/g, (_, letter) => letter.toUpperCase()));
/** @param {string} name */
const toSnake = (name) => cached(snake, name, () => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`));

/** Returns true for a field whose keys belong to the application. @param {string} name */
export const isMetadata = (name) => METADATA.has(name);
const METADATA = new Set(['metadata', 'metadataPatch', 'metadata_patch', 'ifMetadata', 'if_metadata']);

/** @param {any} value @param {Convert} rename @param {Convert} text @returns {any} */
function renamed(value, rename, text) {
  if (typeof value === 'string') return text(value);
  if (Array.isArray(value)) return value.map((one) => renamed(one, rename, text));
  if (value === null || typeof value !== 'object') return value;
  /** @type {Record<string, any>} */
  const out = {};
  for (const [name, inner] of Object.entries(value))
    if (inner !== undefined) out[rename(name)] = isMetadata(name) ? inner : renamed(inner, rename, text);
  return out;
}

/**
 * Replaces NUL and unpaired surrogates with U+FFFD. The server rejects them, and cannot always report which request
 * contained them.
 * @param {string} text
 */
export const cleaned = (text) =>
  /[\0\ud800-\udfff]/.test(text)
    ? text.replace(/\0|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g, '\ufffd')
    : text;

/** @param {Frame} frame */
export const encode = (frame) => JSON.stringify(renamed(frame, toSnake, cleaned));

/**
 * Decodes all frames of one WebSocket message.
 * @param {string} text
 * @returns {Frame[]}
 */
export const decode = (text) =>
  text
    .split('\n')
    .filter(Boolean)
    .map((line) => renamed(JSON.parse(line), toCamel, (same) => same));

/**
 * Returns a copy of the frame with snake_case field names.
 * @param {Frame} frame
 * @returns {Record<string, any>}
 */
export const toWireNames = (frame) => renamed(frame, toSnake, (same) => same);

/**
 * Returns the UTF-8 length of the text in bytes: exact for long texts, an upper bound for short ones.
 * @param {string} text
 */
export const bytesOf = (text) => (text.length * 3 < 65536 ? text.length * 3 : new TextEncoder().encode(text).length);

/**
 * Returns the length of the text in code points.
 * @param {string} text
 */
export function lengthOf(text) {
  let n = 0;
  for (const _ of text) n++;
  return n;
}

/**
 * Returns the unverified claims of a JWT, or none if they cannot be read.
 * @param {string} token
 * @returns {Record<string, any>}
 */
export function claimsOf(token) {
  try {
    return JSON.parse(atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/'))) ?? {};
  } catch {
    return {};
  }
}

/**
 * Returns the expiry time of a JWT in ms on the issuer's clock, or Infinity if it cannot be read.
 * @param {string} token
 */
export function expiryOf(token) {
  const { exp } = claimsOf(token);
  return Number.isFinite(exp) ? exp * 1000 : Infinity;
}
