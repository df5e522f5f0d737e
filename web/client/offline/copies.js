// The copies of files that wait for their upload. A storage holds JSON, so the rows `f/` have chunks in base64. A
// client with a disk keeps new copies there instead.
//
// In the outbox, such a file is an attachment without a `ref`. If the plain client opens the storage, the server
// therefore rejects the message instead of storing it without the file.
import { ParleyError } from '../errors.js';

/**
 * @typedef {import('../internal.js').Copy} Copy
 * @typedef {import('../internal.js').LocalFile} LocalFile
 * @typedef {import('../internal.js').Put} Put
 */

/** The limit for the files of a message that pass through memory. */
export const MEMORY_BYTES_MAX = 32 * 1024 * 1024;

// Both are multiples of 3, so that their base64 can be concatenated.
export const CHUNK_BYTES = 3 * 65536;
const ARGUMENTS_MAX = 3 * 1024;

/** @param {Uint8Array} bytes @param {number} size */
const split = (bytes, size) =>
  Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));

/** @param {Uint8Array} bytes */
export const toBase64 = (bytes) =>
  split(bytes, ARGUMENTS_MAX)
    .map((part) => btoa(Reflect.apply(String.fromCharCode, null, part)))
    .join('');

/** @param {Uint8Array} bytes */
export const toChunks = (bytes) => split(bytes, CHUNK_BYTES).map(toBase64);

/** Returns true if the concatenated chunks are valid base64, which has padding only at its end. @param {string[]} chunks */
export const areJoinable = (chunks) => !chunks.slice(0, -1).some((chunk) => chunk.endsWith('='));

/** @param {string[]} chunks */
export function fromChunks(chunks) {
  const texts = chunks.map((chunk) => atob(chunk));
  const bytes = new Uint8Array(texts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const text of texts) for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  return bytes;
}

/** @param {Copy} copy */
export const keysOf = ({ id, chunks }, table = 'f') => Array.from({ length: chunks }, (_, i) => `${table}/${id}/${i}`);

/** @param {LocalFile} file @returns {Copy[]} */
export const copiesOf = ({ local }) => (local.sealed ? [local, local.sealed] : [local]);

/**
 * Moves the bytes out of a request's attachments into rows.
 * @param {Record<string, any>} fields @param {() => string} newId
 */
export function extractCopies(fields, newId) {
  /** @type {Put[]} */
  const rows = [];
  const attachments = fields.attachments?.map((/** @type {Record<string, any>} */ { base64, ...attachment }) => {
    if (attachment.ref || !base64) return attachment;
    const file = { ...attachment, local: { id: newId(), chunks: base64.length } };
    for (const [i, key] of keysOf(file.local).entries()) rows.push([key, base64[i]]);
    return file;
  });
  return { fields: attachments ? { ...fields, attachments } : fields, rows };
}

/** @param {import('../index.js').Pending} item @returns {LocalFile[]} */
export const filesOf = ({ fields }) =>
  fields.attachments?.filter((/** @type {LocalFile} */ file) => file.local?.chunks >= 0) ?? [];

/** @param {import('../internal.js').Rows} rows @param {import('../index.js').Pending[]} items @returns {Promise<Put[]>} */
export async function readCopies(rows, items) {
  const keys = items
    .flatMap(filesOf)
    .flatMap(copiesOf)
    .flatMap((copy) => keysOf(copy));
  return (await rows.get(keys)).map((chunk, i) => [keys[i], chunk]);
}

/** @param {LocalFile} file */
const lost = ({ name = '' }) =>
  new ParleyError({ name: 'storage', message: `the storage no longer has the file "${name}"` });

/** @param {import('../internal.js').Rows} rows @param {LocalFile} file @param {Copy} copy @returns {Promise<string[]>} */
export async function readChunks(rows, file, copy = file.local) {
  const chunks = await rows.get(keysOf(copy));
  if (chunks.includes(undefined)) throw lost(file);
  return chunks;
}

/**
 * Returns the size of a copy on the disk. Throws if it is missing, or a power failure has truncated it.
 * @param {import('../internal.js').Disk} disk @param {LocalFile} file @param {string} path
 */
export function checkedSize(disk, file, path) {
  const size = disk.sizeOf(path);
  if (size === undefined || size < (file.size ?? 0)) throw lost(file);
  return size;
}

/** Returns an item whose files are uploaded as the server must see it. @param {import('../internal.js').OutboxItem} item */
export function withoutCopies(item) {
  if (filesOf(item).length === 0) return item;
  const attachments = item.fields.attachments.map((/** @type {LocalFile} */ { local: _, ...file }) => file);
  return { ...item, fields: { ...item.fields, attachments } };
}
