// Serves files from the cache, and downloads what it lacks. Calls for the same `ref` share one transfer.
import { httpUrlOf } from '../address.js';
import { isNoAccess, ParleyError } from '../errors.js';
import { joined } from '../metadata/bytes.js';
import { checkAborted, receiveRest, unlessAborted } from '../transfer.js';
import { CHUNK_BYTES, fromChunks } from './copies.js';

/**
 * @typedef {import('../internal.js').CachedFile} CachedFile
 * @typedef {{type: string} & ({bytes: Uint8Array} | {chunks: string[]} | {path: string, release?: () => void})} Content
 *   A cached file is left in base64, or on the disk, where it stays until `release()`.
 * @typedef {{signal?: AbortSignal, onReceived?: (bytes: number) => void, needsPath?: boolean}} Caller
 * @typedef {object} Transfer
 * @property {AbortController} control
 * @property {Set<Caller>} callers
 * @property {number} receivedBytes
 * @property {() => void} [release] Lets the disk delete the file.
 */

const notFound = (/** @type {string} */ ref) =>
  new ParleyError({ name: 'not_found', message: `the message has no readable file ${ref}` });

/** Collects a download in memory, and saves it to the cache as it grows. */
class CacheSink {
  type;
  size;
  /** @type {Promise<unknown> | undefined} */
  saved;
  #cache;
  #file;
  #expected;
  #parts;
  /** @type {Uint8Array[]} */
  #unsaved = [];

  /**
   * @param {import('./file_cache.js').FileCache} cache @param {CachedFile} file
   * @param {Uint8Array} cached @param {number} [expected] The file's size, if it is known.
   */
  constructor(cache, file, cached, expected) {
    this.#cache = cache;
    this.#file = file;
    this.#expected = expected;
    this.#parts = [cached];
    this.size = cached.length;
    this.type = file.type;
  }

  get content() {
    return { bytes: joined(this.#parts), type: this.type };
  }

  /** @param {Uint8Array} bytes */
  add(bytes) {
    this.#parts.push(bytes);
    this.#unsaved.push(bytes);
    this.size += bytes.length;
    // Saving a multiple of 3 bytes avoids padding, so that a data URL can join the chunks.
    if (this.size - this.#file.size >= CHUNK_BYTES) this.#save(false, (this.size - this.#file.size) % 3);
  }

  clear() {
    [this.#parts, this.#unsaved, this.size] = [[], [], 0];
    this.#cache.empty(this.#file);
  }

  /** @param {boolean} isComplete */
  ended(isComplete) {
    const isOtherFile = isComplete && this.size !== (this.#expected || this.size); // such as a captive portal's page
    if (isOtherFile) this.clear();
    else if (isComplete || this.#unsaved.length > 0) this.#save(isComplete);
    return isComplete && !isOtherFile;
  }

  /** @param {boolean} isComplete @param {number} [held] The number of bytes at the end that wait for the next save. */
  #save(isComplete, held = 0) {
    const parts = this.#unsaved.splice(0);
    if (this.#file.isTransient) return;
    const bytes = joined(parts);
    const end = bytes.length - held;
    if (held > 0) this.#unsaved.push(bytes.slice(end));
    this.saved = this.#cache.append(this.#file, bytes.subarray(0, end), {
      size: this.size - held,
      type: this.type,
      isComplete,
    });
  }
}

export class Downloads {
  #context;
  #options;
  /** @type {Map<CachedFile, Transfer & {result: Promise<Content>}>} */
  #running = new Map();
  #isClosed = false;

  /** @param {import('../internal.js').OfflineContext} context @param {import('../internal.js').OfflineOptions} options */
  constructor(context, options) {
    this.#context = context;
    this.#options = options;
  }

  close() {
    this.#isClosed = true;
    for (const { control } of this.#running.values()) control.abort();
  }

  /** @param {CachedFile} file */
  isRunning(file) {
    return this.#running.has(file);
  }

  /** @param {CachedFile} file */
  abort(file) {
    this.#running.get(file)?.control.abort();
  }

  /**
   * A transfer ends when all its callers have canceled. The cache keeps what has arrived.
   * @param {import('../protocol.js').MessageAt} place @param {string} ref
   * @param {import('../protocol.js').Attachment} [attachment] @param {Caller} [caller]
   * @returns {Promise<Content>}
   */
  async get(place, ref, attachment, caller = {}) {
    if (!attachment) throw notFound(ref);
    const { files } = this.#context;
    await files.ready();
    checkAborted(caller.signal);
    const file = files.use(ref, place, attachment.size);
    const transfer = this.#running.get(file) ?? this.#start(file, attachment);
    const { control, callers, result } = transfer;
    if (control.signal.aborted && !this.#isClosed) {
      await result.catch(() => {});
      return this.get(place, ref, attachment, caller);
    }
    callers.add(caller);
    try {
      if (transfer.receivedBytes > 0) caller.onReceived?.(transfer.receivedBytes);
      const content = await unlessAborted(result, caller.signal);
      if (!(await files.isHeld(file, place))) throw notFound(ref);
      return 'path' in content ? { ...content, release: this.#options.disk?.lend(content.path) } : content;
    } finally {
      callers.delete(caller);
      if (callers.size === 0) {
        const release = () => transfer.release?.();
        control.abort();
        result.then(release, release);
      }
    }
  }

  /** @param {CachedFile} file @param {import('../protocol.js').Attachment} attachment */
  #start(file, attachment) {
    /** @type {Transfer} */
    const transfer = { control: new AbortController(), callers: new Set(), receivedBytes: 0 };
    const running = Object.assign(transfer, { result: this.#fetch(file, attachment, transfer) });
    this.#running.set(file, running);
    return running;
  }

  /** @param {CachedFile} file @param {import('../protocol.js').Attachment} attachment @param {Transfer} transfer @returns {Promise<Content>} */
  async #fetch(file, { key, size }, transfer) {
    const { files } = this.#context;
    const { disk } = this.#options;
    const expected = key ? undefined : size; // the server checks only the size of an unencrypted attachment
    try {
      const { isComplete } = file; // an eviction during the read resets it
      const cached = await files.read(file);
      if (isComplete && cached) {
        if ('path' in cached) transfer.release = disk?.lend(cached.path);
        return { ...cached, type: file.type };
      }
      // A file that has begun in rows continues there.
      const chunks = cached && 'chunks' in cached ? cached.chunks : [];
      if (disk && chunks.length === 0) {
        try {
          return await this.#receive(file, this.#diskSink(disk, file, expected, transfer), transfer);
        } catch (error) {
          // A full disk does not fail a caller that reads the file into memory anyway.
          const needsDisk = [...transfer.callers].every(({ needsPath }) => needsPath);
          if (Object(error).name !== 'storage' || needsDisk) throw error;
          file.isTransient = true;
        }
      }
      return await this.#receive(file, new CacheSink(files, file, fromChunks(chunks), expected), transfer);
    } catch (error) {
      if (this.#isClosed) throw new ParleyError({ name: 'closed', message: 'the client was closed' });
      if (!files.has(file)) throw notFound(file.ref);
      if (isNoAccess(error)) files.drop(file);
      throw error;
    } finally {
      this.#running.delete(file);
      if (file.chunks === 0) files.drop(file);
    }
  }

  /** @param {import('../internal.js').Disk} disk @param {CachedFile} file @param {number | undefined} expected @param {Transfer} transfer */
  #diskSink(disk, file, expected, transfer) {
    const report = (/** @type {number} */ bytes) => {
      transfer.receivedBytes = bytes;
      for (const { onReceived } of transfer.callers) onReceived?.(bytes);
    };
    const sink = disk.sinkFor(this.#context.files, file, expected, report);
    transfer.release = () => sink.release();
    report(sink.size);
    return sink;
  }

  /**
   * @param {CachedFile} file
   * @param {import('../internal.js').Sink & {saved?: Promise<unknown>, content: Content}} sink @param {Transfer} transfer
   */
  async #receive(file, sink, { control: { signal } }) {
    let url = '';
    const urlOf = async (/** @type {boolean} */ isExpired) => {
      if (isExpired || !url) url = await unlessAborted(this.#url(file), signal);
      return url;
    };
    await receiveRest(sink, urlOf, { fetch: this.#options.fetch, signal });
    await sink.saved;
    return sink.content;
  }

  /** @param {CachedFile} file @returns {Promise<string>} */
  async #url({ ref, holders }) {
    const { ask, url } = this.#context;
    const { chat, seq } = holders.at(-1) ?? {};
    if (!chat) throw notFound(ref);
    return httpUrlOf(url, (await ask('download', { chat, seq, ref })).url);
  }
}
