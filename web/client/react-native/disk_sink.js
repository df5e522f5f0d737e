// Writes a download to a file as it arrives. The file is the cache's own for as long as the cache has room for it.
import { ParleyError } from '../errors.js';
import { joined } from '../metadata/bytes.js';

const WRITE_BYTES = 256 * 1024;

export class DiskSink {
  type;
  size;
  /** @type {Promise<unknown> | undefined} */
  saved;
  #disk;
  #cache;
  #file;
  #expected;
  #path = '';
  #endLoan = () => {};
  /** @type {Uint8Array[]} */
  #unwritten = [];
  #writtenBytes;
  /** @type {ParleyError | undefined} */
  #failure;
  #onWritten;

  /**
   * @param {import('./disk.js').Disk} disk
   * @param {import('../offline/file_cache.js').FileCache} cache @param {import('../internal.js').CachedFile} file
   * @param {number | undefined} expected The file's size, if it is known.
   * @param {(size: number) => void} onWritten
   */
  constructor(disk, cache, file, expected, onWritten) {
    this.#disk = disk;
    this.#cache = cache;
    this.#file = file;
    this.#expected = expected;
    this.#onWritten = onWritten;
    this.type = file.type;
    this.size = this.#writtenBytes = file.size;
    if (file.path) this.#borrow(file.path);
  }

  get content() {
    return { path: this.#path, type: this.type };
  }

  /** Until then, the file stays even if the cache drops it. */
  release() {
    this.#endLoan();
  }

  /** @param {Uint8Array} bytes */
  add(bytes) {
    this.#unwritten.push(bytes);
    this.size += bytes.length;
    if (this.size - this.#writtenBytes >= WRITE_BYTES && !this.#write(false)) throw new Error('the file is lost');
  }

  clear() {
    this.#cache.empty(this.#file);
    this.release();
    this.#path = '';
    this.#unwritten = [];
    this.size = this.#writtenBytes = 0;
  }

  /** @param {boolean} isComplete */
  ended(isComplete) {
    const isOtherFile = isComplete && this.size !== (this.#expected || this.size); // such as a captive portal's page
    if (isOtherFile) this.clear();
    const isWritten = !isOtherFile && (isComplete || this.#unwritten.length > 0) && this.#write(isComplete);
    if (this.#failure) throw this.#failure;
    return isComplete && isWritten;
  }

  /** @param {string} path */
  #borrow(path) {
    this.#path = path;
    this.#endLoan = this.#disk.lend(path);
  }

  /** Returns false if the download must start again, or has failed. @param {boolean} isComplete */
  #write(isComplete) {
    const disk = this.#disk;
    const file = this.#file;
    if (!this.#cache.has(file)) return false; // its message is gone
    if (!this.#path) this.#borrow(disk.newPath(file.isTransient ? 'temporary' : 'cache', this.type));
    const { type, size } = this;
    const path = this.#path;
    // The system may empty the cache's folder at any time.
    const isIntact = (disk.sizeOf(path) ?? 0) === this.#writtenBytes;
    if (!isIntact || !this.#append(path)) {
      disk.delete(path);
      this.clear();
      return false;
    }
    this.#writtenBytes = size;
    this.saved = this.#cache.grewOnDisk(file, { path, size, type, isComplete });
    this.#onWritten(size);
    return true;
  }

  /** @param {string} path */
  #append(path) {
    const parts = this.#unwritten.splice(0);
    const last = (parts.at(-1)?.length ?? 0) >= WRITE_BYTES ? parts.pop() : undefined; // too large to copy
    try {
      this.#disk.append(path, joined(parts));
      if (last) this.#disk.append(path, last);
      return true;
    } catch (error) {
      this.#failure = new ParleyError({ name: 'storage', message: `cannot store a download: ${error}` });
      return false;
    }
  }
}
