// The names and types of files.

// File systems allow 255 bytes, and a character has up to 4.
const STEM_MAX = 56;
const EXTENSION = /\.[a-z\d]{1,10}$/i;

/** @type {Map<string, string>} For a provider that reports no type. */
const TYPES = new Map([
  ['.gif', 'image/gif'],
  ['.heic', 'image/heic'],
  ['.jpeg', 'image/jpeg'],
  ['.jpg', 'image/jpeg'],
  ['.mov', 'video/quicktime'],
  ['.mp3', 'audio/mpeg'],
  ['.mp4', 'video/mp4'],
  ['.pdf', 'application/pdf'],
  ['.png', 'image/png'],
  ['.txt', 'text/plain'],
  ['.webp', 'image/webp'],
]);

/** @param {string} name */
const extensionOf = (name) => EXTENSION.exec(name)?.[0] ?? '';

/** @param {string} name */
export const stemOf = (name) => name.replace(EXTENSION, '');

/** @param {string} name */
export const guessType = (name) => TYPES.get(extensionOf(name).toLowerCase());

/**
 * Returns one harmless path segment that resembles a name from another user. It keeps the extension, from which iOS
 * takes the type.
 * @param {string} name
 */
export function safeFileName(name) {
  const stem = stemOf(name)
    .replace(/[^\p{L}\p{M}\p{N} ().-]+/gu, '_')
    .replace(/^[ ._]+|[ .]+$/g, '');
  return ([...stem].slice(0, STEM_MAX).join('') || 'file') + extensionOf(name);
}
