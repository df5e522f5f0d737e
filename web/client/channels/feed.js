// Keeps the cached copy of one channel in sync with the channel's log. `head` in the chat record is the seq up to which
// the copy is current. Live entries that directly follow `head` are applied at once. A gap is filled with a `history`
// request, which also returns the edits and deletions of older posts.
import { readsLog } from './records.js';

/** @typedef {import('../internal.js').StoredMessage} StoredMessage */

const BEHIND_MAX = 200; // if the cached copy lacks more entries than this, it is discarded instead of repaired

export class Feed {
  /**
   * True once the current session has received a `posts` event for this channel. Until then, sync() must ask the
   * server for new entries.
   */
  isLive = false;
  #id;
  #context;
  #owner;
  /** @type {StoredMessage[]} Live entries that are not applied yet. */
  #entries = [];
  /** @type {Map<number, import('../protocol.js').Reaction[]>} Post seq -> reaction counts that are not applied yet. */
  #reactions = new Map();
  #lastSeq = 0; // the newest entry that is known to exist
  #mustAsk = false; // true if the server must be asked whether there are entries after #lastSeq
  /** @type {Promise<void> | null} */
  #running = null;

  /**
   * @param {import('../internal.js').Context} context
   * @param {string} id
   * @param {import('../internal.js').FeedOwner} owner
   */
  constructor(context, id, owner) {
    this.#id = id;
    this.#context = context;
    this.#owner = owner;
  }

  get isIdle() {
    return !this.isLive && !this.#running;
  }

  /**
   * Applies a live event.
   * @param {import('../protocol.js').Posts} posts
   */
  take({ messages = [], lastSeq = 0, reactions = [] }) {
    this.isLive = true;
    // A post's reply count already includes the replies that follow it in this event. `asOf` marks the post as current
    // up to `lastSeq`, so that those replies are not counted again when they are applied.
    const entries = messages.map((entry) => (entry.replies ? { ...entry, asOf: lastSeq } : entry));
    this.#entries = [...this.#entries, ...entries].slice(-BEHIND_MAX);
    this.#lastSeq = Math.max(this.#lastSeq, lastSeq);
    for (const post of reactions) this.#reactions.set(post.seq, post.reactions ?? []);
    return this.#run();
  }

  /**
   * Brings the cached copy up to date. Resolves when each entry that existed at the time of the call is either in
   * the copy or will arrive in a live event.
   */
  sync() {
    this.#mustAsk ||= !this.isLive || this.#context.cache.get(this.#id)?.head === 0;
    return this.#run();
  }

  #run() {
    // The first step waits one microtask, so that #running is set before the loop can clear it.
    this.#running ??= Promise.resolve().then(async () => {
      try {
        for (let step = this.#next(); step; step = this.#next()) await step;
      } finally {
        this.#running = null;
      }
    });
    return this.#running;
  }

  /** @returns {Promise<void> | undefined} The next step, or undefined if the copy is current. */
  #next() {
    const { apply, restart, setReactions } = this.#owner;
    const chat = this.#context.cache.get(this.#id);
    if (chat && readsLog(chat)) {
      const { head } = chat;
      this.#entries = this.#entries.filter(({ seq }) => seq > head);
      const start = (this.#entries[0]?.seq ?? this.#lastSeq + 1) - 1;
      if (head === 0 && start > 0 && this.isLive) return restart(this.#id, start);
      const end = this.#entries.findIndex(({ seq }, i) => seq !== head + 1 + i);
      const ready = this.#entries.splice(0, end < 0 ? Infinity : end);
      if (ready.length > 0) return apply(ready);
      if (this.#mustAsk || head < this.#lastSeq) return this.#fetch(head);
    }
    this.#entries = [];
    if (this.#reactions.size === 0) return undefined;
    const reactions = this.#reactions;
    this.#reactions = new Map();
    return setReactions(this.#id, reactions);
  }

  /**
   * Resolves with undefined if the entries are unavailable, because new posts must not wait for cold storage.
   * @param {number} after
   */
  #fetchAfter(after) {
    return this.#context.fetchPage({ chat: this.#id, after, limit: BEHIND_MAX }, true).catch((error) => {
      if (error.chatLimit !== 'cold_storage') throw error;
      return undefined;
    });
  }

  /** @param {number} head */
  async #fetch(head) {
    const { cache, fetchPage } = this.#context;
    const { apply, restart } = this.#owner;
    const chat = this.#id;
    const known = this.#lastSeq;
    this.#mustAsk = false;
    const page = head ? await this.#fetchAfter(head) : undefined;
    const { messages = [], lastSeq = 0 } = page ?? (await fetchPage({ chat, limit: 1 }));
    this.#lastSeq = this.#lastSeq === known ? lastSeq : Math.max(this.#lastSeq, lastSeq);
    if (cache.get(chat)?.head !== head || lastSeq === head) return;
    if (!page || lastSeq - head > BEHIND_MAX || messages.length === 0) return restart(chat, lastSeq);
    await apply(messages.map((entry) => ({ ...entry, asOf: lastSeq })));
  }
}
