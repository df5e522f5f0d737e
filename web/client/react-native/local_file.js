// Implements localFile() for a client with a file store.
import { noOption } from '../encrypted.js';
import { safeTypeOf } from '../encryption/file_rules.js';
import { fromChunks } from '../offline/copies.js';

/**
 * @typedef {import('./disk.js').Disk} Disk
 * @typedef {import('./index.js').LocalUri} LocalUri
 * @typedef {import('../offline/downloads.js').Content} Content
 */

/** A decrypted image up to this size, such as a thumbnail, never reaches the disk. */
const IN_MEMORY_BYTES = 300_000;

/** Returns a URI that needs no cleanup. @param {string} uri @returns {LocalUri} */
export const lasting = (uri) => ({ uri, release() {} });

/** @param {Disk} disk @param {string | undefined} type @param {(path: string) => unknown} write */
async function temporary(disk, type, write) {
  const path = disk.hold(disk.newPath('temporary', type));
  const release = () => disk.delete(path);
  try {
    await write(path);
    return { path, release };
  } catch (error) {
    release();
    throw error;
  }
}

/** The database may hold a file in rows. @param {Disk} disk @param {Content} content */
async function onDisk(disk, content) {
  if ('path' in content) return { path: content.path, release: content.release ?? disk.lend(content.path) };
  return temporary(disk, content.type, (path) => {
    if ('bytes' in content) disk.append(path, content.bytes);
    else for (const chunk of content.chunks) disk.append(path, fromChunks([chunk]));
  });
}

/**
 * @param {Disk} disk
 * @param {Content & {attachment?: import('../index.js').Attachment}} content
 * @param {import('../encryption/internal.js').Provider} [encryption]
 * @returns {Promise<LocalUri>}
 */
export async function localUriOf(disk, content, encryption) {
  const { key, contentType } = content.attachment ?? {};
  const stored = await onDisk(disk, content);
  if (!key) return { uri: disk.uriOf(stored.path), release: stored.release };
  try {
    const cipher = encryption?.diskFiles;
    if (!cipher) throw noOption();
    const type = safeTypeOf(contentType);
    if (type.startsWith('image/') && (disk.sizeOf(stored.path) ?? 0) <= IN_MEMORY_BYTES)
      return lasting(`data:${type};base64,${await cipher.decryptBase64(await disk.readBase64(stored.path), key)}`);
    const from = disk.nativePathOf(stored.path);
    const { path, release } = await temporary(disk, type, (to) => cipher.decrypt(from, disk.nativePathOf(to), key));
    return { uri: disk.uriOf(path), release };
  } finally {
    stored.release();
  }
}
