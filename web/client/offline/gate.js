// Holds content back until the client has caught up, because its chat may have been encrypted in the meantime.
import { hasPlaintext, leaksText, WITHHELD } from '../encrypted.js';

export class Gate {
  isLive = false;
  #context;
  /** @type {Map<number, import('../internal.js').Frame>} The session's requests with plaintext, by key. */
  #requests = new Map();
  /** @type {Set<number>} The keys of those that the session must not repeat yet. */
  #held = new Set();

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
    const { calls } = context;
    const request = calls.request.bind(calls);
    const withdraw = calls.withdraw.bind(calls);
    calls.withdraw = (key) => {
      const isWithdrawn = withdraw(key);
      if (isWithdrawn) this.#requests.delete(key);
      return isWithdrawn;
    };
    calls.request = (frame, answer, deadline, skipsCold) => {
      if (deadline !== undefined || !hasPlaintext(frame)) return request(frame, answer, deadline, skipsCold);
      let key = 0;
      let isAnswered = false;
      key = request(frame, (response) => {
        isAnswered = true;
        this.#requests.delete(key);
        answer(response);
      });
      if (!isAnswered) this.#requests.set(key, frame);
      return key;
    };
  }

  /** Returns true if the cache knows whether the chat is encrypted. @param {Record<string, any>} where */
  isOpen({ chat, to }) {
    const { cache, listing } = this.#context;
    if (!this.isLive) return false;
    const record = cache.get(chat ?? cache.directWith(to));
    return record?.order ? Boolean(record.channel) || !(record.outdated || record.unavailable) : listing.isComplete;
  }

  /** Call this when the connection or a chat has changed. */
  update() {
    const { updateSession, cache, calls } = this.#context;
    for (const key of this.isLive ? [] : this.#requests.keys()) {
      this.#held.add(key);
      updateSession((session) => session.hold(key));
    }
    for (const key of this.#held) {
      const frame = this.#requests.get(key);
      if (frame && !this.isOpen(frame)) continue;
      this.#held.delete(key);
      const leaks = frame && leaksText(cache, frame);
      updateSession((session, now) => (leaks ? session.forget(key) : session.retryNow(key, now)));
      if (leaks) calls.answer(key, { type: 'error', ...WITHHELD });
    }
  }
}
