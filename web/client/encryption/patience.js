// Reports the outbox items whose encryption takes so long that the chat's other requests must not wait for it.

/** @typedef {import('../internal.js').OutboxItem} OutboxItem */

const PATIENCE_MS = 10000;

export class Patience {
  #context;
  /** @type {Map<number, any>} By the item's number: its timer, which may have fired while the client was offline. */
  #timers = new Map();

  /** @param {import('./internal.js').CipherContext} context */
  constructor(context) {
    this.#context = context;
  }

  /** Call it before each attempt to encrypt the item. @param {OutboxItem} item */
  begin({ n }) {
    if (!this.#timers.has(n)) this.#restart(n);
  }

  /** The time without a connection does not count. */
  connected() {
    for (const n of this.#timers.keys()) this.#restart(n);
  }

  /** @param {number} n */
  #restart(n) {
    const { clock, isOnline, stall } = this.#context;
    clock.clear(this.#timers.get(n));
    /** @type {any} */
    const timer = clock.set(() => {
      if (!isOnline()) return;
      this.#timers.delete(n);
      stall(n);
    }, PATIENCE_MS);
    timer?.unref?.();
    this.#timers.set(n, timer);
  }
}
