// Passes stored inbox entries to the application's `message` listeners, and moves the device's cursor behind them.
import { isDisplayed } from './chats.js';
import { report } from './errors.js';
import { withoutExpired } from './expiry.js';

/**
 * @typedef {import('./internal.js').Cursor} Cursor
 * @typedef {import('./protocol.js').Message} Message
 */

export class Delivery {
  /** @type {Cursor | null} */
  cursor = null;
  /** @type {Promise<unknown> | undefined} The promise of the message listener that is running. */
  listening;
  isEnding = false; // true once the client has begun to close
  #context;
  #hasAsyncListener = false; // true once any message listener has returned a promise
  #failedAt = ''; // inbox position of the last message whose listener failed
  #isClosed = false;

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {Cursor | null} cursor @param {string} failedAt The values from storage. */
  load(cursor, failedAt) {
    this.cursor = cursor;
    this.#failedAt = failedAt;
  }

  close() {
    this.#isClosed = true;
  }

  // True if the client is closing and has an async message listener. Messages are no longer delivered in that state,
  // because closing would interrupt the listener midway. Synchronous listeners keep receiving messages until the client
  // has closed.
  get isStopped() {
    return this.isEnding && this.#hasAsyncListener;
  }

  /**
   * Emits `message` events. The cursor moves past a message when its listener has finished, so a restart redelivers
   * only unprocessed messages. The next message is emitted without waiting for the cursor to reach the disk. This is
   * safe because storage writes are ordered: any write that the next listener causes is stored after the cursor.
   * @param {Message[]} entries
   * @returns {Promise<boolean>} False if the engine stopped first.
   */
  async emit(entries) {
    let moved = Promise.resolve();
    // `before` is the cursor just after the previous message. If the current message's listener fails, delivery
    // restarts there, so the previous message is not repeated.
    let before = /** @type {Cursor} */ (this.cursor);
    for (const entry of entries) {
      if (this.isStopped || this.#isClosed) return false;
      const { era, inboxSeq } = entry;
      const current = withoutExpired(entry, this.#context.expiry.now); // a slow listener may have delayed it
      const waits = !entry.notice && isDisplayed(entry) ? this.#context.emit('message', current) : undefined;
      if (waits) {
        this.#hasAsyncListener = !this.#context.detachesListeners;
        this.listening = Promise.resolve(waits);
        const errors = /** @type {unknown[] | undefined} */ (await this.listening);
        this.listening = undefined;
        if (errors?.length) await this.#failed(entry, before, errors);
        if (this.#isClosed) return false;
      }
      before = { ...before, era: era ?? before.era, inboxSeq: inboxSeq ?? before.inboxSeq };
      if (waits || entry === entries[entries.length - 1])
        moved = this.moveCursor({ era, inboxSeq }).catch(this.#context.failed);
    }
    await moved;
    return true;
  }

  /**
   * Handles an error that a message listener threw, which normally ends the program. The message is redelivered after
   * the restart. If the listener fails on it again, the message is skipped, so that it cannot block every start.
   * @param {Message} entry
   * @param {Cursor} before
   * @param {unknown[]} errors
   */
  async #failed({ era, inboxSeq }, before, errors) {
    const place = `${era} ${inboxSeq}`;
    if (!this.#isClosed && this.#failedAt === place) await this.moveCursor({ era, inboxSeq });
    else if (!this.#isClosed) {
      await this.moveCursor(before);
      this.#failedAt = place;
      await this.#context.persist({ put: [['k/failed', place]] });
    }
    errors.forEach(report);
    // Wait for the reported error to end the process. Execution continues past this line only if the program handles
    // uncaught errors.
    await new Promise((done) => this.#context.clock.set(() => done(undefined), 0));
  }

  /**
   * Persists the cursor, then lets the session acknowledge it. Call this only after the data itself is persisted.
   * @param {Partial<Cursor>} change
   */
  async moveCursor(change) {
    const cursor = /** @type {Cursor} */ ({ stateSeq: 0, ...this.cursor, ...change });
    this.cursor = cursor;
    await this.#context.rows.write({ put: [['k/cursor', cursor]] });
    this.#context.updateSession((session, now) => session.stored(cursor, now));
  }
}
