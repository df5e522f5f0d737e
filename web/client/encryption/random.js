// Random IDs and recovery keys.
import { invalid } from '../arguments.js';

/** @param {number} bytes @returns {string} In base64url. */
export const randomText = (bytes) =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(bytes))))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');

export const newRecoveryKey = () => randomText(32);

/**
 * Returns a recovery key without spaces, or throws if it is malformed.
 * @param {unknown} given
 */
export function recoveryKeyOf(given) {
  const key = typeof given === 'string' ? given.replace(/\s/g, '') : '';
  if (!/^[\w-]{43}$/.test(key)) throw invalid('a recovery key must be 32 bytes in base64url; use newRecoveryKey()');
  return key;
}
