// What applies to encrypted files, whichever library encrypts them.
import { ParleyError } from '../errors.js';

export const FILE_BYTES = 25 * 1024 * 1024;
// A blob URL has the page's origin, so a type that can run scripts, such as SVG or HTML, must not reach a Blob.
const SAFE_TYPE = /^(image\/(png|jpeg|gif|webp|avif|bmp)|(audio|video)\/[a-z0-9.-]+)(?=;|$)/i;

/** @param {{size: number} | Uint8Array} file */
export function checkFileSize(file) {
  const size = file instanceof Uint8Array ? file.byteLength : file.size;
  if (size <= FILE_BYTES) return;
  const message = `the file has ${size} bytes; the limit in an encrypted chat is ${FILE_BYTES}`;
  throw new ParleyError({ name: 'too_big', message, code: 102 });
}

/** Returns the type for the Blob of a decrypted file. */
export const safeTypeOf = (contentType = '') => SAFE_TYPE.exec(contentType)?.[0] ?? 'application/octet-stream';
