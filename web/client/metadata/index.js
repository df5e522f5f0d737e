// Entry point of @parley/client/metadata.
import { cannotClean, cleanerOf } from './formats.js';

/** @type {typeof import('./index.js').stripMetadata} */
export function stripMetadata(given) {
  const bytes = /** @type {import('./bytes.js').Bytes} */ (given);
  if (!ArrayBuffer.isView(bytes)) throw new TypeError(`stripMetadata: expected a Uint8Array, got ${given}`);
  try {
    return cleanerOf(bytes)?.(bytes) ?? bytes;
  } catch (error) {
    throw error instanceof RangeError ? cannotClean('the file is damaged') : error;
  }
}
