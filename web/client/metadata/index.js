// Entry point of @parley/client/metadata. A format is recognized by its content, because a declared type may be wrong.
import { ParleyError } from '../errors.js';
import { cleanBoxes } from './boxes.js';
import { hasText, textAt } from './bytes.js';
import { cleanJpeg, cleanPng, cleanWebp } from './images.js';

/** @param {string} reason */
const invalid = (reason) => new ParleyError({ name: 'invalid', message: `cannot remove the metadata: ${reason}` });

/** @type {typeof import('./index.js').stripMetadata} */
export function stripMetadata(given) {
  const bytes = /** @type {import('./bytes.js').Bytes} */ (given);
  if (!ArrayBuffer.isView(bytes)) throw new TypeError(`stripMetadata: expected a Uint8Array, got ${given}`);
  const isRaw = ['II*\0', 'MM\0*', '\0\0\0\x0cJXL '].some((start) => hasText(bytes, 0, start));
  if (isRaw || hasText(bytes, 4, 'ftypcrx ')) throw invalid('convert this photo to JPEG first');
  try {
    if (hasText(bytes, 0, '\xff\xd8\xff')) return cleanJpeg(bytes);
    if (hasText(bytes, 0, '\x89PNG\r\n\x1a\n')) return cleanPng(bytes);
    if (hasText(bytes, 0, 'RIFF') && hasText(bytes, 8, 'WEBP')) return cleanWebp(bytes);
    return bytes[0] === 0 && /^(ftyp|moov|mdat|wide)$/.test(textAt(bytes, 4, 4)) ? cleanBoxes(bytes) : bytes;
  } catch (error) {
    throw error instanceof RangeError ? invalid('the file is damaged') : error;
  }
}
