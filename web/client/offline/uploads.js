// Uploads the files of outbox items, and stores each `ref` before the message is sent.
import { httpUrlOf } from '../address.js';
import { isOffline, ParleyError } from '../errors.js';
import { RETRYABLE, sleep, tryPut } from '../files.js';
import { rowOf } from '../mutations.js';
import { deleteCopies, extractCopies, filesOf, readBytes, readCopies } from './copies.js';

/**
 * @typedef {import('../internal.js').LocalFile} LocalFile
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {object} Upload The state of an item's next file.
 * @property {number} failures
 * @property {number} sentBytes
 * @property {AbortController} [running]
 * @property {AbortController} [pause]
 * @property {string} [file] The ID of the copy.
 * @property {import('../protocol.js').Link} [link] Retries use the same link, because each one counts against a quota.
 * @property {{bytes: Blob | Uint8Array, key: string}} [sealed] The link may already have stored this ciphertext.
 * @property {unknown} [error]
 */

const RUNNING_MAX = 3;
const PAUSE_MS = 1000; // doubles with each failure
const FAILURES_MAX = 8; // on one connection, so that a broken file storage does not block the chat
const LINK_MS = 60000;
const REF_MS = 23 * 3600000; // the server accepts a ref for 24 hours

export class Uploads {
  #context;
  #options;
  /** @type {Map<OutboxItem, Upload>} */
  #uploads = new Map();

  /**
   * @param {import('../internal.js').OfflineContext} context
   * @param {import('../internal.js').OfflineOptions} options
   */
  constructor(context, options) {
    this.#context = context;
    this.#options = options;
  }

  /** Moves the bytes of a new item's files into rows, and returns these. @param {OutboxItem} item */
  added(item) {
    const { fields, rows } = extractCopies(item.fields, this.#context.newId);
    item.fields = fields;
    return rows;
  }

  /** Returns the rows to write when an item leaves the outbox. @param {OutboxItem} item */
  ended(item) {
    return deleteCopies(item);
  }

  /** Returns the rows of all files, as far as a failed storage still has them. */
  rescue() {
    return readCopies(this.#context.rows, this.#context.mutations.items).catch(() => []);
  }

  /** Returns true if all files are uploaded. Otherwise makes an attempt when possible. @param {OutboxItem} item */
  advance(item) {
    const upload = this.#uploads.get(item) ?? { failures: 0, sentBytes: 0 };
    if (upload.error) throw upload.error;
    if (upload.running || upload.pause) return false;
    const isEncrypted = this.#context.cache.isEncrypted(item.fields);
    const file = filesOf(item).find(({ ref, key }) => !ref || (isEncrypted && !key));
    if (!file) return true;
    if (this.#context.mutations.outbox.predecessorOf(item)) return false;
    const running = [...this.#uploads.values()].filter((one) => one.running).length;
    if (running < RUNNING_MAX) this.#run(item, file, upload);
    return false;
  }

  /** Aborts the uploads of items that have ended, and those of plaintext for a chat that is now encrypted. */
  update() {
    const { mutations, cache } = this.#context;
    for (const [item, upload] of this.#uploads) {
      const leaks = upload.link && !upload.sealed && cache.isEncrypted(item.fields);
      if (mutations.outbox.isBusy(item) && !leaks) continue;
      this.#uploads.delete(item);
      (upload.running ?? upload.pause)?.abort();
    }
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ live }) {
    if (!live) return;
    for (const upload of this.#uploads.values()) {
      upload.failures = 0;
      upload.pause?.abort();
    }
  }

  close() {
    for (const { running, pause } of this.#uploads.values()) (running ?? pause)?.abort();
  }

  /**
   * Forgets those refs of a rejected request that may have expired. Returns true if there were any.
   * @param {{attachments?: LocalFile[]}} fields @param {string} error
   */
  recover({ attachments = [] }, error) {
    if (error !== 'invalid') return false;
    const refs = attachments.map(({ ref }) => ref);
    const { mutations, expiry } = this.#context;
    let isExpired = false;
    for (const item of mutations.items) {
      for (const file of filesOf(item)) {
        if (!refs.includes(file.ref ?? '') || expiry.now - (file.local.uploadedMs ?? 0) < REF_MS) continue;
        this.#change(item, file, { ref: undefined });
        isExpired = true;
      }
    }
    return isExpired;
  }

  /** Adds `files` to an item of `pending`. @param {import('../index.js').Pending} item */
  show(item) {
    const files = filesOf(item).map(({ local: { id }, ref, key: _, ...file }) => {
      const sent = ref ? Infinity : [...this.#uploads.values()].find((upload) => upload.file === id)?.sentBytes;
      return { ...file, id, sentBytes: Math.min(sent ?? 0, file.size ?? 0) };
    });
    if (files.length === 0) return item;
    return { ...item, files, fields: { ...item.fields, attachments: item.fields.attachments.slice(0, -files.length) } };
  }

  /** @param {OutboxItem} item @param {LocalFile} file @param {Partial<LocalFile>} change */
  #change(item, file, change) {
    const changed = (/** @type {LocalFile} */ one) => (one === file ? { ...file, ...change } : one);
    item.fields = { ...item.fields, attachments: item.fields.attachments.map(changed) };
    item.tried = false;
    return this.#context.persist({ put: [rowOf(item, item)] });
  }

  /** @param {OutboxItem} item @param {LocalFile} file @param {Upload} upload */
  async #run(item, file, upload) {
    const { mutations, expiry } = this.#context;
    upload.file = file.local.id;
    upload.running = new AbortController();
    this.#uploads.set(item, upload);
    const { signal } = upload.running;
    const ref = await this.#attempt(item, file, upload, signal).catch((error) => {
      // A delay that outlasts the request means that a quota is exhausted. The user decides when to try again.
      if (!isOffline(error) || error.afterMs > LINK_MS) upload.error = { ...error, message: error.message };
    });
    if (signal.aborted || !mutations.outbox.isBusy(item)) return mutations.resume();
    if (ref) {
      await this.#change(item, file, {
        ref,
        key: upload.sealed?.key,
        local: { ...file.local, uploadedMs: expiry.now },
      });
      this.#uploads.delete(item);
    }
    upload.sentBytes = 0;
    upload.running = undefined;
    if (!ref && !upload.error) this.#failed(upload);
    mutations.notify();
    mutations.resume();
  }

  /** @param {Upload} upload */
  async #failed(upload) {
    const pauseMs = PAUSE_MS * 2 ** upload.failures++;
    if (upload.failures >= FAILURES_MAX) {
      upload.error = new ParleyError({ name: 'transfer', message: `the upload has failed ${FAILURES_MAX} times` });
      return;
    }
    upload.pause = new AbortController();
    await sleep(pauseMs, upload.pause.signal);
    upload.pause = undefined;
    this.#context.mutations.resume();
  }

  /**
   * Returns the file's ref, or nothing after a temporary failure.
   * @param {OutboxItem} item @param {LocalFile} file @param {Upload} upload @param {AbortSignal} signal
   */
  async #attempt({ fields: { chat, to } }, file, upload, signal) {
    const { rows, cipher, ask, expiry, gate, mutations } = this.#context;
    const { encryption, put, url } = this.#options;
    const plain = await readBytes(rows, file);
    if (encryption && !upload.sealed && (await cipher.call('destination', [{ chat, to }])))
      Object.assign(upload, { link: undefined, sealed: await (await encryption.files()).encryptFile(plain) });
    const bytes = upload.sealed?.bytes ?? plain;
    const contentType = (!upload.sealed && file.contentType) || 'application/octet-stream';
    const size = 'size' in bytes ? bytes.size : bytes.length;
    /** @type {import('../protocol.js').Link} */
    const link =
      upload.link && upload.link.untilMs > expiry.now
        ? upload.link
        : await ask('upload', { chat, to, contentType, size }, LINK_MS);
    upload.link = link;
    this.update();
    if (signal.aborted || !gate.isOpen({ chat, to })) return;
    const headers = { 'Content-Type': contentType, ...(link.writeOnce && { 'If-None-Match': '*' }) };
    const response = await tryPut(put, httpUrlOf(url, link.url), bytes, headers, signal, (sent) => {
      upload.sentBytes = sent;
      mutations.notify();
    });
    const status = response?.status;
    if (!status || status >= 500 || RETRYABLE.has(status) || (status === 403 && link.untilMs <= expiry.now)) return;
    if (status < 300 || (status === 412 && link.writeOnce)) return link.ref;
    throw new ParleyError({ name: 'transfer', message: `the file storage responded with HTTP ${status}` });
  }
}
