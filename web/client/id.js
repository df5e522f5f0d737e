const ID_BYTES = 12;
const BASE32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/**
 * Returns random bytes where `crypto` is unavailable, as on React Native. It mixes in the current time, so that two
 * runs with the same Math.random() seed still produce different IDs.
 * @param {number} length
 */
function weakBytes(length) {
  const now = Date.now();
  return Uint8Array.from({ length }, (_, i) => (Math.random() * 256) ^ (now / 256 ** i));
}

/** @param {number} length @returns {Uint8Array} */
const defaultBytes = (length) => globalThis.crypto?.getRandomValues?.(new Uint8Array(length)) ?? weakBytes(length);

/**
 * Returns a random unique ID for a query, file, device or browser tab.
 * @returns {string}
 */
export function newId() {
  return Array.from(defaultBytes(ID_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Returns a ULID for `clientMsgId`. The server needs no deduplication hash for a cold message whose ID has its time.
 * @param {number} wallMs The current Unix time, on the server's clock if that is known.
 * @param {(length: number) => Uint8Array} [randomBytes]
 * @returns {string}
 */
export function newMessageId(wallMs, randomBytes = defaultBytes) {
  const time = Array.from({ length: 10 }, (_, i) => wallMs / 32 ** (9 - i));
  return [...time, ...randomBytes(16)].map((digit) => BASE32[digit & 31]).join('');
}

/** Identifies the place of a draft that only this device has. @param {{chat?: string, to?: string, thread?: number}} place */
export const draftKeyOf = ({ chat, to, thread = 0 }) => (chat ? `chat/${thread}/${chat}` : `to/${to}`);
