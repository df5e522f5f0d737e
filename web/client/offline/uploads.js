// Uploads the files of outbox items, and stores each `ref` before its first byte is sent.
import { httpUrlOf } from '../address.js';
import { fromStored } from '../conversions.js';
import { checkFileSize } from '../encryption/file_rules.js';
import { isOffline, ParleyError } from '../errors.js';
import { rowOf } from '../mutations.js';
import { DENIED, isTemporary, PART_STORED, sendRest, sleep, STORED, StoredOffset, TusFallback } from '../transfer.js';
import { checkedSize, copiesOf, extractCopies, filesOf, fromChunks, keysOf, readChunks, toChunks } from './copies.js';

/**
 * @typedef {import('../internal.js').LocalFile} LocalFile
 * @typedef {import('../internal.js').OutboxItem} OutboxItem
 * @typedef {object} Upload The state of an item's next file.
 * @property {number} failures
 * @property {number} sentBytes
 * @property {StoredOffset} stored
 * @property {TusFallback} [fallback]
 * @property {AbortController} [running]
 * @property {AbortController} [pause]
 * @property {string} [file] The ID of the copy.
 * @property {Uint8Array} [bytes]
 * @property {import('../protocol.js').Link} [link] That of a single PUT is reused, because each counts against a quota.
 * @property {boolean} [isPlaintext]
 * @property {boolean} [hasUnconfirmedPart] Until a link shows progress, another stored part counts as a failure.
 * @property {unknown} [error]
 */

const RUNNING_MAX = 3;
const PAUSE_MS = 1000; // doubles with each failure
const FAILURES_MAX = 8; // without progress on one connection, so that a broken file storage does not block the chat
const LINK_MS = 60000;
const REF_MS = 23 * 3600000; // the server accepts a ref for 24 hours

/** Returns the current state of a file's copy. @param {OutboxItem} item @param {LocalFile} file */
const localOf = (item, { local }) => filesOf(item).find((file) => file.local.id === local.id)?.local ?? local;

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

  async load() {
    await this.#options.disk?.sweep('temporary').catch(() => {});
    await this.sweep();
  }

  /** Deletes the copies on the disk that the stored outbox does not name. After a failure, the next sweep does so. */
  async sweep() {
    const readPaths = async () => {
      const files = (await this.#context.rows.range('o/', 'o0')).map(fromStored).flatMap(filesOf);
      return files.flatMap(copiesOf).map(({ path }) => path);
    };
    await this.#options.disk?.sweep('outbox', readPaths).catch(() => {});
  }

  /** Moves the bytes of a new item's files into rows, and returns these. @param {OutboxItem} item */
  added(item) {
    const { fields, rows } = extractCopies(item.fields, this.#context.newId);
    item.fields = fields;
    return rows;
  }

  /**
   * Returns the rows to write when an item leaves the outbox. The files of a sent message move to the cache.
   * @param {OutboxItem} item @returns {import('../internal.js').Put[]}
   */
  ended(item) {
    if (filesOf(item).some(({ local }) => local.path)) queueMicrotask(() => this.sweep()); // after the caller's write
    return filesOf(item).flatMap((file) => {
      const uploaded = copiesOf(file).find((copy) => ('key' in copy ? copy.key : undefined) === file.key);
      if (item.sent && uploaded) this.#context.files.adopt(file, uploaded, item.sent);
      return copiesOf(file)
        .flatMap((copy) => keysOf(copy))
        .map((key) => /** @type {[string, undefined]} */ ([key, undefined]));
    });
  }

  /** Returns true if all files are uploaded. Otherwise makes an attempt when possible. @param {OutboxItem} item */
  advance(item) {
    const upload = this.#uploads.get(item) ?? { failures: 0, sentBytes: 0, stored: new StoredOffset() };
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
      const leaks = upload.isPlaintext && cache.isEncrypted(item.fields);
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

  /**
   * @param {OutboxItem} item @param {LocalFile} file @param {Partial<LocalFile>} change
   * @param {Partial<LocalFile['local']>} [local] @param {import('../internal.js').Put[]} [rows]
   */
  #change(item, file, change, local = {}, rows = []) {
    const changed = (/** @type {LocalFile} */ one) =>
      one.local?.id === file.local.id ? { ...one, ...change, local: { ...one.local, ...local } } : one;
    item.fields = { ...item.fields, attachments: item.fields.attachments.map(changed) };
    item.tried = false;
    return this.#context.persist({ put: [...rows, rowOf(item, item)] });
  }

  /** @param {OutboxItem} item @param {LocalFile} file @param {Upload} upload */
  async #run(item, file, upload) {
    const { mutations } = this.#context;
    upload.file = file.local.id;
    upload.running = new AbortController();
    this.#uploads.set(item, upload);
    const { signal } = upload.running;
    const isOver = () => signal.aborted || !mutations.outbox.isBusy(item);
    const answer = await this.#attempt(item, file, upload, { signal, isOver }).catch((error) => {
      // A delay that outlasts the request means that a quota is exhausted. The user decides when to try again.
      if (!isOffline(error) || error.afterMs > LINK_MS)
        upload.error = { ...error, name: error.name, message: error.message };
    });
    if (isOver()) return mutations.resume();
    if (answer === STORED) {
      const { begun, sealed } = localOf(item, file);
      await this.#change(item, file, { ref: begun, key: sealed?.key }, { begun: undefined });
      this.#uploads.delete(item);
    } else if (answer && !isTemporary(answer)) {
      await this.#change(item, file, {}, { begun: undefined });
      upload.error = new ParleyError({
        name: 'transfer',
        message: `the file storage responded with HTTP ${answer.status}`,
      });
    } else if (answer === PART_STORED && !upload.hasUnconfirmedPart) upload.hasUnconfirmedPart = true;
    else if (!upload.error) this.#failed(upload);
    if (upload.link) upload.sentBytes = 0;
    upload.running = undefined;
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

  /** Stores the ciphertext of a file for an encrypted chat. @param {OutboxItem} item @param {LocalFile} file @param {() => boolean} isOver */
  async #seal(item, file, isOver) {
    const { rows, cipher, newId } = this.#context;
    const { encryption, disk } = this.#options;
    const { chat, to } = item.fields;
    if (!encryption || file.local.sealed || !(await cipher.call('destination', [{ chat, to }]))) return false;
    if (disk && file.local.path) return this.#sealOnDisk(item, file, isOver, { disk, from: file.local.path });
    const { bytes, key = '' } = await (await encryption.files()).encryptFile(fromChunks(await readChunks(rows, file)));
    if (isOver()) return false;
    const chunks = toChunks(bytes);
    const sealed = { id: newId(), chunks: chunks.length, key };
    await this.#change(
      item,
      file,
      {},
      { sealed, begun: undefined },
      keysOf(sealed).map((row, i) => [row, chunks[i]]),
    );
    return true;
  }

  /**
   * @param {OutboxItem} item @param {LocalFile} file @param {() => boolean} isOver
   * @param {{disk: import('../internal.js').Disk, from: string}} source
   */
  async #sealOnDisk(item, file, isOver, { disk, from }) {
    const cipher = /** @type {import('../encryption/internal.js').DiskFiles} */ (this.#options.encryption?.diskFiles);
    checkFileSize({ size: checkedSize(disk, file, from) });
    const path = disk.hold(disk.newPath('outbox'));
    let isKept = false;
    try {
      const key = await cipher.encrypt(disk.nativePathOf(from), disk.nativePathOf(path));
      isKept = !isOver();
      const sealed = { id: this.#context.newId(), chunks: 1, path, key };
      if (isKept) await this.#change(item, file, {}, { sealed, begun: undefined });
      return isKept;
    } finally {
      if (isKept) disk.release(path);
      else disk.delete(path);
    }
  }

  /** @param {LocalFile} file @param {import('../internal.js').Copy} copy @param {Upload} upload */
  async #bodyOf(file, copy, upload) {
    const { disk, put } = this.#options;
    if (disk && copy.path) {
      const size = checkedSize(disk, file, copy.path);
      return { size, ...disk.uploadOf(copy.path, size, put) };
    }
    upload.bytes ??= fromChunks(await readChunks(this.#context.rows, file, copy));
    return { size: upload.bytes.length, body: upload.bytes, put };
  }

  /**
   * Returns the result of sendRest(), or nothing if the attempt must be repeated.
   * @param {OutboxItem} item @param {LocalFile} file @param {Upload} upload
   * @param {{signal: AbortSignal, isOver: () => boolean}} run
   */
  async #attempt(item, file, upload, { signal, isOver }) {
    const { ask, expiry, gate, mutations } = this.#context;
    const { chat, to } = item.fields;
    if (await this.#seal(item, file, isOver)) upload.link = upload.bytes = undefined;
    const { begun, sealed } = localOf(item, file);
    const { size, body, put } = await this.#bodyOf(file, sealed ?? file.local, upload);
    if (isOver()) return;
    const type = (!sealed && file.contentType) || 'application/octet-stream';
    /** @type {import('../protocol.js').Link} */
    const link =
      upload.link && upload.link.untilMs > expiry.now
        ? upload.link
        : await ask('upload', { chat, to, contentType: type, size, resumable: true, ref: begun }, LINK_MS);
    upload.link = link.resumable || link.partSize ? undefined : link;
    upload.isPlaintext = !sealed;
    const isNew = link.ref !== begun;
    if (isNew && !isOver()) await this.#change(item, file, {}, { begun: link.ref, uploadedMs: expiry.now });
    this.update();
    if (isOver() || !gate.isOpen({ chat, to })) return;
    const onSent = (/** @type {number} */ sent) => {
      upload.sentBytes = sent;
      mutations.notify();
    };
    const onStored = (/** @type {number} */ offset) => {
      if (upload.stored.growsTo(offset)) Object.assign(upload, { failures: 0, hasUnconfirmedPart: false });
      onSent(offset);
    };
    const url = httpUrlOf(this.#options.url, link.url ?? '');
    upload.fallback ??= new TusFallback();
    const { fallback } = upload;
    const answer = await sendRest(body, { put, url, link, type, size, isNew, fallback, signal, onSent, onStored });
    return answer?.status === DENIED && link.untilMs <= expiry.now ? undefined : answer;
  }
}
