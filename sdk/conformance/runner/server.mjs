// The server's data during a scenario. It answers queries, so that each SDK can decide what to fetch and when.
import { isMessage } from './expected.mjs';

/** @typedef {import('./match.mjs').Json} Json */

const NOT_FOUND = { type: 'error', code: 202, name: 'not_found', message: 'the chat does not exist' };

export class Server {
  /** @type {Map<string, Json>} */
  #summaries = new Map();
  /** @type {Map<string, Json>} By chat and seq. */
  #entries = new Map();
  /** @type {Json[]} The followed threads. */
  #threads = [];
  #inboxSeq = 0;

  /** @param {{forget?: string[], chats?: Json[], entries?: Json[], threads?: Json[]}} change */
  update({ forget = [], chats = [], entries = [], threads = this.#threads }) {
    this.#threads = threads;
    for (const chat of forget) {
      this.#summaries.delete(chat);
      for (const { seq } of this.log(chat)) this.#entries.delete(`${chat} ${seq}`);
    }
    for (const summary of chats) this.#summaries.set(summary.chat, summary);
    for (const entry of entries) this.#entries.set(`${entry.chat} ${entry.seq}`, entry);
  }

  /** Records the inbox's newest entry. @param {number} inboxSeq @param {Json} [state] If it is a thread notice. */
  notify(inboxSeq, state) {
    this.#inboxSeq = inboxSeq;
    if (!state) return;
    const others = this.#threads.filter(({ chat, thread }) => chat !== state.chat || thread !== state.thread);
    this.#threads = state.following ? [state, ...others] : others;
  }

  /** @param {string} chat */
  log(chat) {
    return [...this.#entries.values()].filter((entry) => entry.chat === chat).sort((a, b) => a.seq - b.seq);
  }

  /** The chat list. `last` and `unread` are derived only if a written scenario omits them. @returns {Json[]} */
  get chats() {
    const summaries = [...this.#summaries.values()].sort((a, b) => b.inbox_seq - a.inbox_seq);
    return summaries.map((summary) => {
      if (summary.unavailable) return summary;
      const log = this.log(summary.chat).filter(({ thread_only }) => !thread_only);
      const unread = log.filter(({ kind, seq, deleted }) => kind === 'text' && !deleted && seq > summary.read_seq);
      const last = log.findLast((entry) => isMessage(entry) && !entry.metadata_only);
      return { last, unread: unread.length, ...summary };
    });
  }

  /**
   * Returns the frames that a request causes, or none if the scenario has to answer it.
   * @param {Json} request
   * @returns {Json[]}
   */
  answer(request) {
    const { type, id, chat, off } = request;
    const summary = this.chats.find((one) => one.chat === chat);
    const response = this.#response(request, summary);
    const frames = response && (id || type === 'ping') ? [{ ...response, id }] : [];
    if (type !== 'focus' || off || !summary?.channel) return frames;
    return [...frames, { type: 'posts', chat, last_seq: this.#lastSeq(chat), member_count: summary.member_count }];
  }

  /** @param {Json} request @param {Json} [summary] */
  #response(request, summary) {
    switch (request.type) {
      case 'ping':
        return { type: 'pong' };
      case 'ack':
      case 'state':
      case 'focus':
      case 'typing':
        return { type: 'done' };
      case 'watch':
        return { type: 'presence' };
      case 'chats':
        return { type: 'chats', chats: this.chats.filter(({ inbox_seq }) => inbox_seq < (request.before || Infinity)) };
      case 'heads':
        return {
          type: 'chats',
          chats: this.chats.filter(({ chat }) => request.chats.includes(chat)).map(({ inbox_seq: _, ...head }) => head),
        };
      case 'chat.get':
        return summary ? { type: 'chat', ...summary } : NOT_FOUND;
      case 'threads':
        return { type: 'threads', threads: this.#threads, inbox_seq: this.#inboxSeq };
      case 'history':
        return summary ? this.#page(request) : NOT_FOUND;
    }
  }

  /** @param {string} chat */
  #lastSeq(chat) {
    return this.log(chat).at(-1)?.seq;
  }

  /** @param {Json} request */
  #page({ chat, before, after, around, from_start, limit, thread, messages_only, main }) {
    const log = this.log(chat);
    const size = limit || 50;
    const end = around ? around + Math.ceil(size / 2) : before || Infinity;
    const found = log
      .filter((entry) => !thread || entry.seq === thread || entry.thread === thread)
      .filter((entry) => !(messages_only || main) || isMessage(entry))
      .filter((entry) => !main || !entry.thread_only)
      .filter(({ seq }) => seq > (after ?? 0) && seq < end);
    return {
      type: 'page',
      chat,
      messages: after || from_start ? found.slice(0, size) : found.slice(-size),
      has_more: found.length > size,
      has_more_after: Boolean(around) && end <= this.#lastSeq(chat),
      oldest_available: log[0]?.seq,
      last_seq: this.#lastSeq(chat),
    };
  }
}
