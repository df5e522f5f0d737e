// Encrypts and decrypts files in the tab that transfers them. WebAssembly never releases memory, so files have their own
// worker, which stops when it is idle.
import { invalid } from '../arguments.js';
import { checkFileSize, safeTypeOf } from './file_rules.js';
import { startThread } from './thread.js';

const IDLE_MS = 5000;

/** @type {import('./internal.js').Thread | undefined} */
let thread;
let jobs = 0;
/** @type {any} */
let idleTimer;

function stop() {
  thread?.stop();
  thread = undefined;
}

/** @template T @param {(attachments: import('./internal.js').Thread['attachments']) => Promise<T>} job */
async function run(job) {
  clearTimeout(idleTimer);
  thread ??= startThread({});
  jobs++;
  try {
    return await job(thread.attachments);
  } finally {
    if (--jobs === 0) idleTimer = setTimeout(stop, IDLE_MS);
    idleTimer?.unref?.();
  }
}

/** @param {Blob | Uint8Array} file */
async function bytesOf(file) {
  checkFileSize(file);
  return file instanceof Uint8Array ? file : new Uint8Array(await file.arrayBuffer());
}

/** @param {Blob | Uint8Array} file */
export async function encryptFile(file) {
  const bytes = await bytesOf(file);
  return run((attachments) => attachments.encrypt(bytes));
}

/** @param {Blob | Uint8Array} file @param {import('../protocol.js').Attachment} attachment */
export async function decryptBytes(file, { key = '', contentType }) {
  const sealed = await bytesOf(file);
  const bytes = await run((attachments) => attachments.decrypt(sealed, key)).catch(({ message }) => {
    throw invalid(`cannot decrypt the file: ${message}`);
  });
  return { bytes: /** @type {Uint8Array<ArrayBuffer>} */ (bytes), type: safeTypeOf(contentType) };
}

/** @param {Blob} file @param {import('../protocol.js').Attachment} attachment */
export async function decryptFile(file, attachment) {
  const { bytes, type } = await decryptBytes(file, attachment);
  return new Blob([bytes], { type });
}
