// Gives each engine of a Client its rows, and gets the Client through a failure of its storage, such as a full disk.
//
// After a failure, the next engine runs in memory, with the user's work (work.js), the chat list and the cursor. The
// storage stays open, so that this Client remains its writer, and is tested at intervals. Once it accepts writes, the
// changes to the work are merged into it, and the next engine resumes from the stored cursor.
import { backoff } from '../backoff.js';
import { identityOf } from '../outbox.js';
import { MemoryRows } from './memory.js';
import { changesOf, isWork, merge, readWork, valuesIn } from './work.js';

/**
 * @typedef {import('../internal.js').Batch} Batch
 * @typedef {import('../internal.js').OnError} OnError
 * @typedef {import('../internal.js').Put} Put
 * @typedef {import('../internal.js').Rows} Rows
 * @typedef {import('./work.js').Changes} Changes
 */

const RETRY_BASE_MS = 1000;
const RETRY_CAP_MS = 15000;
// A storage that fails again this soon is nearly full. Each such relapse doubles the pause before the next test.
const RELAPSE_MS = 60000;
const RELAPSE_CAP_MS = 600000;
const BALLAST = 'k/ballast';
const BALLAST_BYTES = 256 * 1024; // the room that the test demands
const LIST_KEYS = ['k/cursor', 'k/failed', 'k/listing', 'k/me', 'k/page', 'k/skew'];

/** Not a failure: it asks for a new engine on the same storage. */
export const RESTART = new Error('the engine must restart');

/** Returns true if another tab or client has taken the storage, or if it needs a repair. @param {any} error */
const needsNewRows = (error) => Boolean(error?.name === 'replaced' || error?.isFinal || error?.isDamage);

/** The storage as one engine sees it. @implements {Rows} */
class StoredRows {
  /** @type {Set<Batch>} The unfinished writes, and all since the first refused one. */
  unstored = new Set();
  /** @type {Promise<unknown>} */
  lastWrite = Promise.resolve();
  /** @type {OnError} */
  onError = () => {};
  /** @type {unknown} If set, writes fail with it. */
  refusal;
  #rows;
  #work;

  /** @param {Rows} rows @param {MemoryRows} work Follows the stored work. @param {() => Promise<void>} close */
  constructor(rows, work, close) {
    this.#rows = rows;
    this.#work = work;
    this.close = close;
    this.database = rows.database;
    this.get = rows.get.bind(rows);
    this.range = rows.range.bind(rows);
    this.erase = rows.erase.bind(rows);
  }

  /** @param {Batch} batch */
  write(batch) {
    if (batch.isOptional) return this.refusal ? Promise.reject(this.refusal) : this.#rows.write(batch);
    const result = this.#write(batch);
    if (!this.refusal) this.lastWrite = result.catch(() => {});
    return result;
  }

  /** @param {Batch} batch */
  async #write(batch) {
    if (!batch.isRepeated) this.unstored.add(batch);
    try {
      if (this.refusal) throw this.refusal;
      await this.#rows.write(batch);
    } catch (error) {
      this.refusal ??= error;
      this.onError(/** @type {Error} */ (error));
      throw error;
    }
    this.#work.apply({ put: batch.put?.filter(([key]) => isWork(key)) });
    if (!this.refusal) this.unstored.delete(batch);
  }
}

/** Stands in for a storage that has failed. */
class SubstituteRows extends MemoryRows {
  /** @type {Map<string, any>} What the storage has of these rows. */
  stored = new Map();
  /** @type {OnError} */
  onError = () => {};

  /** @param {Rows} rows @param {() => Promise<void>} close */
  constructor(rows, close) {
    super();
    this.close = close;
    this.database = rows.database;
    this.erase = rows.erase.bind(rows);
  }
}

export class StorageKeeper {
  /** @type {Error | undefined} Set from a failure until the next attempt to use the storage. */
  error;
  /** @type {Changes[]} The work that the next engine must have. */
  unmerged = [];
  #owner;
  /** @type {Rows | undefined} */
  #rows;
  /** @type {StoredRows | SubstituteRows | undefined} */
  #current;
  #work = new MemoryRows(); // a copy, because a storage that has failed may not be readable
  #mustResync = false; // an engine in memory has failed, so the cause may be an entry after the cursor
  #relapses = 0;
  #returnedAt = -Infinity;
  /** @type {any} */
  #timer;
  /** @type {Promise<unknown> | undefined} */
  #testing;

  /** @param {import('../internal.js').StorageOwner} owner */
  constructor(owner) {
    this.#owner = owner;
  }

  get isOpen() {
    return Boolean(this.#rows);
  }
  get isInMemory() {
    return Boolean(this.error) || this.#rows?.constructor === MemoryRows;
  }

  /** @type {NonNullable<import('../internal.js').EngineOptions['staysStored']>} */
  staysStored = (item) => {
    const stored = this.error ? ['o', 'p'].flatMap((table) => valuesIn(this.#work.values, table)) : [];
    return stored.some((one) => !one.error && identityOf(one) === identityOf(item));
  };

  /** Returns the rows for a new engine. Unless it has closed its rows, the previous engine must be stopped. */
  async open() {
    const previous = this.#current;
    await this.#leave();
    if (previous instanceof StoredRows) await previous.lastWrite;
    const isFirst = !this.#rows;
    this.#rows ??= await this.#owner.open();
    const rows = this.#rows;
    if (this.error && previous instanceof StoredRows) return this.#substitute(rows, previous);
    this.error = undefined;
    const stored = new StoredRows(rows, this.#work, () => this.#close());
    this.#current = stored;
    try {
      const put = await readWork(rows);
      this.#work.apply({ clear: [['', '~']], put });
      await this.#mergeInto(stored);
      return stored;
    } catch (error) {
      if (isFirst && (needsNewRows(error) || !(rows.database || stored.refusal))) {
        await this.#close().catch(() => {});
        throw error;
      }
      this.failed(/** @type {Error} */ (error));
      return this.#substitute(rows, stored);
    }
  }

  /** Records why the current engine has stopped. @param {Error} error */
  failed(error) {
    if (this.error) {
      this.#mustResync = true;
      return;
    }
    this.error = error;
    this.#relapses = performance.now() - this.#returnedAt < RELAPSE_MS ? this.#relapses + 1 : 0;
    this.#owner.warn(error);
  }

  /** @param {Rows} rows */
  async #mergeInto(rows) {
    while (this.unmerged.length > 0) {
      await merge(rows, this.unmerged[0]);
      this.unmerged.shift();
    }
  }

  /** Ends the use of the current rows, and keeps the work that only memory has. */
  async #leave() {
    const current = this.#current;
    this.#current = undefined;
    clearTimeout(this.#timer);
    await this.#testing;
    if (current instanceof SubstituteRows) this.unmerged.unshift(changesOf(current.stored, current.values));
    if (current instanceof StoredRows) current.refusal ??= RESTART;
  }

  /** Closes the storage, after a last attempt to store the work that is in memory. Waits for no earlier write. */
  async #close() {
    const rows = this.#rows;
    const wasInMemory = this.#current instanceof SubstituteRows;
    await this.#leave();
    this.#rows = this.error = undefined;
    if (!rows) return;
    const save = async () => {
      await rows.reopen?.();
      await this.#mergeInto(rows);
    };
    if (wasInMemory) await save().catch(() => {}); // the work stays in `unmerged`
    await rows.close();
  }

  // ---- in memory ----

  /** @param {Rows} rows @param {StoredRows} failed */
  async #substitute(rows, failed) {
    const memory = new SubstituteRows(rows, () => this.#close());
    const files = this.#owner.readFiles(rows, valuesIn(this.#work.values, 'o')).catch(() => []);
    const list = await readList(rows).catch(() => []);
    memory.apply({ put: [...this.#work.values, ...(await files), ...list] });
    memory.stored = new Map(memory.values);
    // The encryption device's own rows stay as after a crash. Keys that were in memory get a new device.
    for (const { clear, put } of failed.unstored)
      memory.apply({ clear, put: put?.filter(([key]) => !/^e\/(?!chat\/)/.test(key)) });
    if (!rows.database) memory.apply({ put: [['e/device', undefined]] });
    if (list.length === 0 || this.#mustResync) memory.apply({ put: [['k/cursor', undefined]] });
    dropMessages(memory);
    await this.#mergeInto(memory);
    this.#current = memory;
    this.#testLater(rows, memory, 0);
    return memory;
  }

  /** @param {Rows} rows @param {SubstituteRows} memory @param {number} attempt */
  #testLater(rows, memory, attempt) {
    /** @param {Error} [error] */
    const tested = (error) => {
      if (this.#current !== memory) return;
      if (error && !needsNewRows(error)) return this.#testLater(rows, memory, attempt + 1);
      this.#returnedAt = performance.now();
      memory.onError(error ?? RESTART);
    };
    const ms = Math.max(
      backoff(attempt, RETRY_BASE_MS, RETRY_CAP_MS),
      backoff(this.#relapses, RETRY_BASE_MS, RELAPSE_CAP_MS),
    );
    this.#timer = setTimeout(() => (this.#testing = testRoom(rows).then(() => tested(), tested)), ms);
    this.#timer.unref?.();
  }
}

/** Rejects unless the storage accepts a large write. @param {Rows} rows */
async function testRoom(rows) {
  await rows.reopen?.();
  await rows.write({ put: [[BALLAST, 'x'.repeat(BALLAST_BYTES)]] });
  await rows.write({ put: [[BALLAST, undefined]] });
}

/** Reads the chat list, and the cursor that belongs to it. @param {Rows} rows @returns {Promise<Put[]>} */
async function readList(rows) {
  const [values, chats] = await Promise.all([rows.get(LIST_KEYS), rows.range('c/', 'c0')]);
  return /** @type {Put[]} */ ([
    ...LIST_KEYS.map((key, i) => [key, values[i]]),
    ...chats.map((chat) => [`c/${chat.id}`, chat]),
  ]);
}

/** Leaves each chat without a stored range, and removes the rest of the cache. @param {MemoryRows} memory */
function dropMessages(memory) {
  const cached = [...memory.values.keys()].filter((key) => !isWork(key) && !/^[cfk]\//.test(key));
  memory.apply({ put: cached.map((key) => [key, undefined]) });
  for (const chat of valuesIn(memory.values, 'c')) {
    const empty = { ...chat, from: 0, head: 0, atStart: false, ...(chat.channel && { noted: 0 }) };
    memory.apply({ put: [[`c/${chat.id}`, empty]] });
  }
}
