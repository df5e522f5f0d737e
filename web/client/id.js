const ID_BYTES = 12;

/**
 * Returns random bytes where `crypto` is unavailable, as on React Native. It mixes in the current time, so that two
 * runs with the same Math.random() seed still produce different IDs.
 */
function weakBytes() {
  const now = Date.now();
  return Uint8Array.from({ length: ID_BYTES }, (_, i) => (Math.random() * 256) ^ (now / 256 ** i));
}

/**
 * Returns a random unique ID for a request, device or browser tab.
 * @returns {string}
 */
export function newId() {
  const bytes = globalThis.crypto?.getRandomValues?.(new Uint8Array(ID_BYTES)) ?? weakBytes();
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
