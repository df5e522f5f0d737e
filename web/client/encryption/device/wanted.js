// Stores the sessions for which neither the mailbox nor the backup had a key, and reports a chat when one of its keys
// arrives. The SDK therefore fetches a message with `no_key` again only when that can help.

/** @typedef {{chat: string, sessions: string[], isDue: boolean}} Row `isDue` lasts from an arrival to the refetch. */

const CHAT_SESSIONS = 1000;
const LOOKUPS = 300; // sessions per connection

export class Wanted {
  #host;
  /** @type {Map<string, Row>} By chat. */
  #rows = new Map();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
  }

  async load() {
    for (const row of await this.#host.list('wanted/')) this.#rows.set(row.chat, row);
  }

  /** @param {Row} row */
  #save(row) {
    const isEmpty = row.sessions.length === 0 && !row.isDue;
    if (isEmpty) this.#rows.delete(row.chat);
    else this.#rows.set(row.chat, row);
    return this.#host.save(`wanted/${row.chat}`, isEmpty ? undefined : row);
  }

  /** @param {{chat: string, session: string}[]} messages */
  async add(messages) {
    for (const chat of new Set(messages.map((one) => one.chat))) {
      const row = this.#rows.get(chat) ?? { chat, sessions: [], isDue: false };
      const added = messages.filter((one) => one.chat === chat).map(({ session }) => session);
      const sessions = [...new Set([...row.sessions, ...added])];
      if (sessions.length > row.sessions.length) await this.#save({ ...row, sessions: sessions.slice(-CHAT_SESSIONS) });
    }
  }

  /** @param {Set<string>} arrived The sessions whose keys the library has stored. */
  async remove(arrived) {
    const rows = [...this.#rows.values()].filter(({ sessions }) => sessions.some((one) => arrived.has(one)));
    const saves = rows.map(({ chat, sessions }) =>
      this.#save({ chat, sessions: sessions.filter((one) => !arrived.has(one)), isDue: true }),
    );
    this.#announce(rows).catch(() => {}); // not awaited: the SDK may be waiting for the caller's sync
    await Promise.all(saves);
  }

  /** Repeats the reports that the SDK has not confirmed, for example because it was stopped. */
  repeat() {
    return this.#announce([...this.#rows.values()].filter(({ isDue }) => isDue));
  }

  /** @param {Row[]} rows */
  async #announce(rows) {
    if (rows.length > 0) await this.#host.keysArrived(rows.map(({ chat }) => chat));
  }

  /** @param {string} chat */
  async confirm(chat) {
    const row = this.#rows.get(chat);
    if (row?.isDue) await this.#save({ ...row, isDue: false });
  }

  /**
   * Selects sessions to look up in the backup, to which another device may have added them. The start is random, so that
   * short-lived processes also cover a long list.
   * @returns {Map<string, string>} Session ID -> chat.
   */
  sample() {
    const all = [...this.#rows.values()].flatMap(({ chat, sessions }) => sessions.map((one) => ({ chat, one })));
    const start = Math.floor(Math.random() * all.length);
    const some = [...all.slice(start), ...all.slice(0, start)].slice(0, LOOKUPS);
    return new Map(some.map(({ chat, one }) => [one, chat]));
  }
}
