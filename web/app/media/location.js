// Removes location metadata from a photo or video without recompressing it. Loads when the first one is selected.
import { hasText } from '../../client/metadata/bytes.js';
import { stripMetadata } from '../../client/metadata/index.js';

const READ_MAX = 500000000; // bytes, because the file passes through memory

/**
 * @param {Blob} file
 * @returns {Promise<{copy: Blob, isPortable: boolean} | undefined>} Nothing if the file is damaged or too large, or has
 *   an unknown format. Every browser can show a portable photo, which HEIC is not.
 */
export async function withoutLocation(file) {
  if (file.size > READ_MAX) return;
  const bytes = new Uint8Array(await file.arrayBuffer());
  if (hasText(bytes, 0, 'GIF8') || hasText(bytes, 0, 'BM')) return { copy: file, isPortable: true }; // no camera's format
  try {
    const clean = stripMetadata(bytes);
    if (clean !== bytes)
      return { copy: new Blob([clean], { type: file.type }), isPortable: !hasText(bytes, 4, 'ftyp') };
  } catch {
    return; // the caller re-encodes the photo, or warns
  }
}
