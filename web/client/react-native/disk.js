// Keeps the bytes of files outside the database, so that native code can send, encrypt and show them.
//
// A row names a file by a path such as `outbox/ID.bin`, and never by its URI, because iOS moves an app's folders. A
// file is written before its row and deleted after it, and sweep() removes what a kill has left in between.
import { ParleyError } from '../errors.js';
import { newId } from '../id.js';
import { cannotClean } from '../metadata/formats.js';
import { blankBoxes, findMetadata } from '../metadata/in_place.js';
import { stripMetadata } from '../metadata/index.js';
import { MEMORY_BYTES_MAX } from '../offline/copies.js';
import { checkAborted } from '../transfer.js';
import { DiskSink } from './disk_sink.js';

/** @typedef {import('../internal.js').Area} Area */

const COPY_BYTES = 512 * 1024; // in memory at a time
const PATCH_BYTES = 8 * 1024 * 1024; // of a resumed upload, in a temporary file at a time

/**
 * The players of iOS need an extension. Images get none of their own, because React Native for iOS encodes a `.jpg` or
 * `.png` again when it uploads one.
 */
const EXTENSIONS = new Map([
  ['audio/aac', 'aac'],
  ['audio/flac', 'flac'],
  ['audio/m4a', 'm4a'],
  ['audio/mp3', 'mp3'],
  ['audio/mp4', 'm4a'],
  ['audio/mpeg', 'mp3'],
  ['audio/ogg', 'ogg'],
  ['audio/wav', 'wav'],
  ['audio/webm', 'webm'],
  ['audio/x-aac', 'aac'],
  ['audio/x-m4a', 'm4a'],
  ['audio/x-wav', 'wav'],
  ['video/3gpp', '3gp'],
  ['video/mp4', 'mp4'],
  ['video/quicktime', 'mov'],
  ['video/webm', 'webm'],
  ['video/x-m4v', 'm4v'],
]);

/** A file that cannot be deleted stays until the next sweep. @param {() => void} remove */
function tryDeleting(remove) {
  try {
    remove();
  } catch (error) {
    console.warn(`parley: cannot delete a file: ${error}`);
  }
}

export class Disk {
  #store;
  /** @type {Map<string, number>} The files that are in use without a row, and their number of users. */
  #held = new Map();
  /** @type {Map<string, {users: Set<() => void>, isDeleted: boolean}>} The files whose URI the app is using. */
  #lent = new Map();

  /** @param {import('../internal.js').FileSystem} store */
  constructor(store) {
    this.#store = store;
  }

  /** @param {Area} area */
  newPath(area, contentType = '') {
    return `${area}/${newId()}.${EXTENSIONS.get(contentType.split(';')[0].trim().toLowerCase()) ?? 'bin'}`;
  }

  /** @param {string} path */
  uriOf(path) {
    return this.#store.uriOf(path);
  }

  /** Returns the absolute path, for a native library that reads or creates the file. @param {string} path */
  nativePathOf(path) {
    this.#store.createFolderOf(this.uriOf(path));
    return decodeURIComponent(this.uriOf(path).replace(/^file:\/\//, ''));
  }

  /** Returns undefined for a missing file. @param {string} path */
  sizeOf(path) {
    return this.#store.sizeOf(this.uriOf(path));
  }

  /** Throws unless one of the app's own files exists. @param {string} uri */
  checkSource(uri) {
    if (this.#store.sizeOf(uri) !== undefined) return;
    throw new ParleyError({ name: 'invalid', message: `send: the file ${uri} does not exist, or cannot be read` });
  }

  /** Returns true if one of the app's own files is a video whose metadata copyIn() can remove. @param {string} uri */
  isCleanableVideo(uri) {
    try {
      return Array.isArray(this.#store.withFile(uri, 'read', findMetadata));
    } catch {
      return false;
    }
  }

  /** @param {string} path */
  read(path) {
    return this.#store.read(this.uriOf(path));
  }

  /** @param {string} path */
  readBase64(path) {
    return this.#store.readBase64(this.uriOf(path));
  }

  /** Creates the file if necessary. @param {string} path @param {Uint8Array} bytes */
  append(path, bytes) {
    this.#store.append(this.uriOf(path), bytes);
  }

  /**
   * @param {import('../offline/file_cache.js').FileCache} cache @param {import('../internal.js').CachedFile} file
   * @param {number | undefined} expected @param {(size: number) => void} onWritten
   */
  sinkFor(cache, file, expected, onWritten) {
    return new DiskSink(this, cache, file, expected, onWritten);
  }

  /** @param {string} from @param {string} to */
  move(from, to) {
    if (!this.#lent.has(from)) return this.#store.move(this.uriOf(from), this.uriOf(to));
    this.#store.copy(this.uriOf(from), this.uriOf(to));
    this.delete(from);
  }

  /**
   * Stores a file for the outbox, and returns its size. It is synchronous, so that messages keep the order of the calls
   * and the app can delete its own file at once.
   * @param {string} path @param {Uint8Array | string} source Bytes, or a URI. @param {boolean} [strips]
   */
  copyIn(path, source, strips) {
    try {
      if (typeof source !== 'string') this.append(path, strips ? stripMetadata(source) : source);
      else if (strips) this.#copyClean(path, source);
      else this.#store.copy(source, this.uriOf(path));
      return this.sizeOf(path) ?? 0;
    } catch (error) {
      if (error instanceof ParleyError) throw error;
      throw new ParleyError({ name: 'storage', message: `cannot copy a file to the outbox: ${error}` });
    }
  }

  /** Only a photo passes through memory. The source is never opened for writing. @param {string} path @param {string} source */
  #copyClean(path, source) {
    const store = this.#store;
    const found = store.withFile(source, 'read', findMetadata);
    if (found === 'photo') {
      const size = store.sizeOf(source) ?? 0;
      if (size > MEMORY_BYTES_MAX) throw cannotClean(`the photo has ${size} bytes; the limit is ${MEMORY_BYTES_MAX}`);
      return this.append(path, stripMetadata(store.readNow(source)));
    }
    store.copy(source, this.uriOf(path));
    if (found === 'unknown') return;
    const blank = () => store.withFile(this.uriOf(path), 'write', (copy) => blankBoxes(copy, found));
    try {
      blank();
    } catch {
      // On iOS, the copy of a read-only file is read-only too.
      store.delete(this.uriOf(path));
      store.withFile(source, 'read', ({ size, read }) => {
        for (let at = 0; at < size; at += COPY_BYTES) this.append(path, read(at, Math.min(COPY_BYTES, size - at)));
      });
      blank();
    }
  }

  /** Protects a file from sweep(). @param {string} path */
  hold(path) {
    this.#held.set(path, (this.#held.get(path) ?? 0) + 1);
    return path;
  }

  /** @param {string} path */
  release(path) {
    const users = this.#held.get(path) ?? 0;
    if (users > 1) this.#held.set(path, users - 1);
    else this.#held.delete(path);
  }

  /** Defers a file's deletion, except by erase(), until the returned function is called. @param {string} path */
  lend(path) {
    const loan = this.#lent.get(path) ?? { users: new Set(), isDeleted: false };
    const end = () => {
      if (!loan.users.delete(end) || loan.users.size > 0) return;
      this.#lent.delete(path);
      if (loan.isDeleted) this.delete(path);
    };
    loan.users.add(end);
    this.#lent.set(path, loan);
    return end;
  }

  /** @param {string} path */
  delete(path) {
    this.#held.delete(path);
    const loan = this.#lent.get(path);
    if (loan) loan.isDeleted = true;
    else tryDeleting(() => this.#store.delete(this.uriOf(path)));
  }

  /**
   * Deletes the files of an area that are neither held nor named by a row.
   * @param {Area} area @param {() => Promise<(string | undefined)[]>} [readPaths]
   */
  async sweep(area, readPaths) {
    // The encryption library writes to PATH.part, and then renames that.
    const isFree = (/** @type {string} */ path) => !this.#held.has(path.replace(/\.part$/, ''));
    const candidates = this.#store.list(area).filter(isFree);
    if (candidates.length === 0) return;
    const named = new Set(await readPaths?.());
    for (const path of candidates) if (!named.has(path) && isFree(path)) this.delete(path);
  }

  erase() {
    this.#held.clear();
    tryDeleting(() => this.#store.erase());
  }

  /**
   * Adapts `put` to a file. XMLHttpRequest sends only whole files, so a range goes through a temporary one.
   * @param {string} path @param {number} size @param {import('../internal.js').PutFile} put
   * @returns {{body: Blob, put: import('../internal.js').PutFile}} For sendRest(), which only slices the body.
   */
  uploadOf(path, size, put) {
    /** @type {any} */
    const body = { slice: (from = 0, to = size) => ({ from, length: Math.min(to, size) - from }) };
    /** @type {(file: string) => any} */
    const byUri = (file) => ({ uri: this.uriOf(file) });

    /** @typedef {(url: string, from: number, to: number, options: Parameters<typeof put>[2]) => ReturnType<typeof put>} Send */
    /** @type {Send} */
    const sendRange = async (url, from, to, options) => {
      const range = this.hold(this.newPath('temporary'));
      try {
        for (let at = from; at < to; at += COPY_BYTES) {
          const bytes = await this.#store.readRange(this.uriOf(path), at, Math.min(COPY_BYTES, to - at));
          checkAborted(options.signal);
          this.append(range, bytes);
        }
        return await put(url, byUri(range), options);
      } finally {
        this.delete(range);
      }
    };

    /** @type {Send} Uses several requests, so that each resumption need not copy the whole rest. */
    const patch = async (url, from, to, options) => {
      for (let at = from; ; at += PATCH_BYTES) {
        const end = Math.min(to, at + PATCH_BYTES);
        const headers = { ...options.headers, 'Upload-Offset': `${at}` };
        const onSent = (/** @type {number} */ sent) => options.onSent(at - from + sent);
        const answer = await sendRange(url, at, end, { ...options, headers, onSent });
        if (end === to || answer.status >= 300 || answer.offset !== end) return answer;
      }
    };

    return {
      body,
      put: async (url, /** @type {any} */ { from, length }, options) => {
        if (length === 0) return put(url, new Uint8Array(), options);
        if (length === size) return put(url, byUri(path), options);
        return (options.method === 'PATCH' ? patch : sendRange)(url, from, from + length, options);
      },
    };
  }
}
