// Repeats `focus` for open chats that the user cannot see yet. A member needs no such retry, because the server
// subscribes again when the chat's first entry arrives. But no entry tells a viewer that a public channel now exists,
// or that a ban was lifted.
const FIRST_MS = 1000;
const CAP_MS = 30000;
const GROWTH = 1.5;

export class Awaited {
  #context;
  /** @type {Map<string, unknown>} Open chat -> the timer of its next check. */
  #timers = new Map();
  #isClosed = false;

  /** @param {import('../internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  /** @param {string[]} ids */
  setOpen(ids) {
    for (const [id, timer] of this.#timers) {
      if (ids.includes(id)) continue;
      this.#context.clock.clear(timer);
      this.#timers.delete(id);
    }
    for (const id of ids) this.watch(id);
  }

  /** Starts the retries for an open chat, if it needs them. @param {string} id */
  watch(id) {
    if (!this.#isClosed && !this.#timers.has(id) && this.#isAwaited(id)) this.#wait(id, FIRST_MS);
  }

  close() {
    this.#isClosed = true;
    this.setOpen([]);
  }

  /** @param {string} id */
  #isAwaited(id) {
    const chat = this.#context.cache.get(id);
    return chat?.channel ? chat.restriction?.kind === 'banned' : !chat?.order && !id.startsWith('d:');
  }

  /** @param {string} id @param {number} ms */
  #wait(id, ms) {
    const timer = this.#context.clock.set(() => {
      if (!this.#isAwaited(id)) return void this.#timers.delete(id);
      this.#wait(id, Math.min(ms * GROWTH, CAP_MS));
      this.#context.hints.refocus(id);
    }, ms);
    /** @type {any} */ (timer)?.unref?.();
    this.#timers.set(id, timer);
  }
}
