// File storage for Node: an append-only log with one line of JSON per write. All rows are also held in memory, at about
// 2 KB per message. If a crash truncates the last line, the next start drops that line. This is safe because its write
// was never reported as complete.
import { open, readFile, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { MemoryRows } from './memory.js';
import { claim } from './pid_file.js';

/** @typedef {import('../internal.js').Callback} Callback */
/** @typedef {import('../internal.js').Batch} Batch */

// The file is compacted when its size exceeds 2 * (size after the last compaction) + WASTE_BYTES.
const WASTE_BYTES = 4 * 1024 * 1024;
const PIECE_ROWS = 1000;
const PURGE_MS = 60000; // the file is also compacted this long after a write with `purge`, or when it is closed

export class FileRows extends MemoryRows {
  #path;
  /** @type {import('node:fs/promises').FileHandle | null} */
  #file = null;
  #bytes = 0; // current file size
  #compactedBytes = 0; // file size after the last compaction
  /** @type {{line: string, compacts?: boolean, done: Callback, fail: (error: unknown) => void}[]} */
  #queue = [];
  /** @type {Promise<void> | null} */
  #writing = null;
  /** @type {NodeJS.Timeout | undefined} */
  #purgeTimer;
  /** @type {import('../internal.js').Release} Releases the file lock. */
  #release;

  /** @param {string} path @param {import('../internal.js').Release} release */
  constructor(path, release) {
    super();
    this.#path = path;
    this.#release = release;
  }

  /**
   * @param {string} path
   * @param {number} [ms] How long to wait for another process to release the file.
   */
  static async open(path, ms) {
    const rows = new FileRows(path, await claim(path, ms));
    try {
      await rows.#load();
    } catch (error) {
      await rows.close();
      throw error;
    }
    return rows;
  }

  async #load() {
    const bytes = await readFile(this.#path).catch((error) => {
      if (error.code === 'ENOENT') return Buffer.alloc(0);
      throw error;
    });
    let at = 0;
    for (let end = bytes.indexOf(10); end >= 0; end = bytes.indexOf(10, at)) {
      this.apply(readLine(bytes.toString('utf8', at, end), this.#path));
      at = end + 1;
    }
    this.#bytes = at;
    await this.#compact();
  }

  /** @param {Batch} batch */
  write(batch) {
    this.apply(batch);
    if (batch.purge) this.#purgeTimer ??= setTimeout(() => this.#purge(), PURGE_MS).unref();
    const put = batch.put?.map(([key, value]) => (value === undefined ? [key] : [key, value]));
    const line = `${JSON.stringify({ clear: batch.clear, put })}\n`;
    return new Promise((/** @type {import('../internal.js').Resolve} */ done, fail) => {
      this.#queue.push({ line, done, fail });
      this.#writing ??= this.#drain();
    });
  }

  /** Stores the refused writes too, which are already part of the rows in memory. */
  async reopen() {
    await this.#writing;
    await this.#compact();
  }

  #purge() {
    clearTimeout(this.#purgeTimer);
    this.#purgeTimer = undefined;
    if (!this.#file) return;
    // After a failure, the next purge or start compacts the file.
    this.#queue.push({ line: '', compacts: true, done() {}, fail() {} });
    this.#writing ??= this.#drain();
  }

  // Group commit: all writes queued during the previous sync are written together.
  async #drain() {
    while (this.#queue.length > 0) {
      const all = this.#queue.splice(0);
      try {
        const bytes = Buffer.from(all.map(({ line }) => line).join(''));
        await this.#file?.appendFile(bytes);
        await this.#file?.datasync();
        this.#bytes += bytes.length;
        for (const { done } of all) done();
        if (all.some(({ compacts }) => compacts) || this.#bytes > 2 * this.#compactedBytes + WASTE_BYTES)
          await this.#compact();
      } catch (error) {
        // Remove any partly written line, which would corrupt the next one.
        await this.#file?.truncate(this.#bytes).catch(() => {});
        for (const { fail } of all) fail(error);
      }
    }
    this.#writing = null;
  }

  // Compacts the log by writing a new file and renaming it over the old one. Writes queued in the meantime may be
  // stored twice, which is harmless.
  async #compact() {
    const temporary = `${this.#path}.new`;
    await rm(temporary, { force: true });
    const file = await open(temporary, 'a', 0o600);
    const rows = [...this.values];
    let bytes = 0;
    try {
      for (let i = 0; i < rows.length; i += PIECE_ROWS) {
        const line = `${JSON.stringify({ put: rows.slice(i, i + PIECE_ROWS) })}\n`;
        bytes += Buffer.byteLength(line);
        await file.appendFile(line);
      }
      await file.datasync();
    } catch (error) {
      await file.close();
      await rm(temporary, { force: true }); // it would fill the rest of the disk
      throw error;
    }
    await rename(temporary, this.#path);
    const folder = await open(dirname(this.#path));
    await folder.sync().finally(() => folder.close());
    await this.#file?.close();
    this.#file = file;
    this.#bytes = this.#compactedBytes = bytes;
  }

  async close() {
    const release = this.#release;
    this.#release = async () => {}; // release only once; another process may take the lock afterwards
    try {
      if (this.#purgeTimer) this.#purge();
      await this.#writing;
      await this.#file?.close();
      this.#file = null;
    } finally {
      await release();
    }
  }

  async erase() {
    await this.close();
    const release = await claim(this.#path);
    await super.erase();
    await rm(this.#path, { force: true }).finally(release);
  }
}

/** @param {string} line @param {string} path @returns {Batch} */
function readLine(line, path) {
  try {
    const batch = JSON.parse(line);
    if (Object.keys(batch).every((part) => part === 'clear' || part === 'put')) return batch;
  } catch {
    // The parse error is reported below as a corrupt file.
  }
  throw new Error(`${path} is corrupt or was not written by this library`);
}
