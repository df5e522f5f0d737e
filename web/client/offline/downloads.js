// Serves files from the cache, and downloads what it lacks. Calls for the same `ref` share one transfer.
import { httpUrlOf } from '../address.js';
import { isNoAccess, ParleyError } from '../errors.js';
import { joined } from '../metadata/bytes.js';
import { receiveRest } from '../transfer.js';
import { CHUNK_BYTES, fromChunks } from './copies.js';

/**
 * @typedef {import('../internal.js').CachedFile} CachedFile
 * @typedef {{type: string} & ({bytes: Uint8Array} | {chunks: string[]} | {path: string})} Content A cached file is
 *   left in base64, or on the disk.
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

  get bytes() {
    return joined(this.#parts);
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
  /** @type {Map<CachedFile, {result: Promise<Content>, control: AbortController}>} */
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

  /** @param {import('../protocol.js').MessageAt} place @param {string} ref @param {import('../protocol.js').Attachment} [attachment] */
  async get(place, ref, attachment) {
    if (!attachment) throw notFound(ref);
    const { files } = this.#context;
    await files.ready();
    const file = files.use(ref, place, attachment.size);
    let running = this.#running.get(file);
    if (!running) {
      const control = new AbortController();
      // The server checks only the size of an unencrypted attachment.
      running = { control, result: this.#fetch(file, attachment.key ? undefined : attachment.size, control.signal) };
      this.#running.set(file, running);
    }
    const result = await running.result;
    if (!(await files.isHeld(file, place))) throw notFound(ref);
    return result;
  }

  /** @param {CachedFile} file @param {number | undefined} size @param {AbortSignal} signal @returns {Promise<Content>} */
  async #fetch(file, size, signal) {
    const { files } = this.#context;
    const { disk } = this.#options;
    try {
      const { isComplete } = file; // an eviction during the read resets it
      const cached = await files.read(file);
      if (isComplete && cached) return { ...cached, type: file.type };
      const begun = cached && ('path' in cached ? await disk?.read(cached.path) : fromChunks(cached.chunks));
      const sink = new CacheSink(files, file, begun ?? new Uint8Array(), size);
      let url = '';
      const urlOf = async (/** @type {boolean} */ isExpired) => (url = (!isExpired && url) || (await this.#url(file)));
      await receiveRest(sink, urlOf, { fetch: this.#options.fetch, signal });
      await sink.saved;
      // The system may have emptied the cache's folder during the download.
      if (file.path && disk?.sizeOf(file.path) === sink.size) return { path: file.path, type: sink.type };
      return { bytes: sink.bytes, type: sink.type };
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

  /** @param {CachedFile} file @returns {Promise<string>} */
  async #url({ ref, holders }) {
    const { ask, url } = this.#context;
    const { chat, seq } = holders.at(-1) ?? {};
    if (!chat) throw notFound(ref);
    return httpUrlOf(url, (await ask('download', { chat, seq, ref })).url);
  }
}
