// Stores the member lists of useMembers() (react/member_list.js) in the rows `g/`. The row `k/members` lists their
// chats, most recently saved last. The engine deletes a list, because no component may be showing it at that time.

/**
 * @typedef {{user: string, name?: string, alias?: boolean, guest?: boolean}} Named
 * @typedef {object} StoredList
 * @property {(Named & {role: import('../index.js').Role})[]} members
 * @property {boolean} hasMore
 * @property {Named[]} kept Users from any page. See MemberList.keep().
 * @property {number} [atMs] The server's time at which the list was saved.
 * @typedef {object} StoredMembers
 * @property {(chat: string) => Promise<StoredList | undefined>} load
 * @property {(chat: string, list?: StoredList) => Promise<void>} save Without a list, it deletes the stored one.
 */

const CHATS_MAX = 50;
const INDEX = 'k/members';

/** @param {string} chat @param {StoredList} [list] @returns {import('../internal.js').Put} */
const rowOf = (chat, list) => [`g/${chat}`, list];

export class MemberRows {
  #context;
  /** @type {string[]} */
  #chats = [];

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    const [chats = []] = await this.#context.rows.get([INDEX]);
    this.#chats = chats;
  }

  /** @param {string} chat @returns {Promise<StoredList | undefined>} */
  async get(chat) {
    if (this.#isLost(chat)) return undefined;
    const [list] = await this.#context.rows.get([`g/${chat}`]);
    return list;
  }

  /** @param {string} chat @param {StoredList} [list] */
  save(chat, list) {
    if (!list || this.#isLost(chat)) return this.#delete([chat]);
    const chats = [...this.#chats.filter((id) => id !== chat), chat];
    const evicted = chats.slice(0, -CHATS_MAX).map((id) => rowOf(id));
    this.#chats = chats.slice(-CHATS_MAX);
    const { rows, expiry } = this.#context;
    return rows.write({ put: [...evicted, rowOf(chat, { ...list, atMs: expiry.now }), [INDEX, this.#chats]] });
  }

  update() {
    const lost = this.#chats.filter((chat) => this.#isLost(chat));
    if (lost.length > 0) this.#delete(lost).catch(this.#context.failed);
  }

  /** @param {string[]} chats */
  async #delete(chats) {
    const remaining = this.#chats.filter((chat) => !chats.includes(chat));
    if (remaining.length === this.#chats.length) return;
    this.#chats = remaining;
    await this.#context.rows.write({ put: [...chats.map((chat) => rowOf(chat)), [INDEX, remaining]] });
  }

  /** A resync empties the cache, so a missing chat counts only once the list is complete. @param {string} chat */
  #isLost(chat) {
    const { cache, isCurrent } = this.#context;
    const record = cache.get(chat);
    return record ? record.role === 'none' || Boolean(record.own.left) : isCurrent();
  }
}
