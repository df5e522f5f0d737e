// Unread counts. The server's count includes messages that their sender has since deleted; this module subtracts them.

/** @typedef {import('../client/index.js').Chat} Chat */
/** @typedef {import('../client/index.js').Message} Message */

const TRACKED_MAX = 100; // deleted messages tracked per chat; the badge shows at most "99+"

/**
 * Returns the number of messages in the chat that have been read.
 * @param {Pick<Chat, 'last' | 'unread'>} chat
 */
const seenIn = ({ last, unread }) => (last?.count ?? 0) - unread;

export class Unread {
  #me = '';
  /** @type {Record<string, number[]>} Chat ID -> the `count` of each message that was deleted while unread. */
  #deleted = {};
  /** @type {Storage | undefined} */
  #storage;

  get #key() {
    return `gone ${this.#me}`;
  }
  /**
   * Attaches the storage and restores the user's data from it.
   * @param {string} user
   * @param {Storage} [storage] Absent if the browser blocks storage.
   */
  useStorage(user, storage) {
    this.#me = user;
    this.#storage = storage;
    this.#deleted = JSON.parse(storage?.getItem(this.#key) ?? '{}');
  }
  /** Deletes the stored data on logout. */
  clear() {
    this.#deleted = {};
    this.#storage?.removeItem(this.#key);
  }

  /**
   * Returns true for a deleted message from another user.
   * @param {Message} message
   */
  #isDeleted({ kind, deleted, sender }) {
    return kind === 'text' && deleted && sender !== this.#me;
  }

  /**
   * Records a new or changed message if it was deleted while unread.
   * @param {Message} message
   * @param {Chat} [chat] The message's chat.
   */
  record(message, chat) {
    const { count = 0 } = message;
    if (!chat || !this.#isDeleted(message) || count <= seenIn(chat)) return;
    const others = (this.#deleted[chat.id] ?? []).filter((one) => one > seenIn(chat) && one !== count);
    this.#deleted[chat.id] = [...others, count].slice(-TRACKED_MAX);
    try {
      this.#storage?.setItem(this.#key, JSON.stringify(this.#deleted));
    } catch {
      return; // storage is full; these messages count as unread again after a reload
    }
  }

  /** @param {Chat} chat */
  of(chat) {
    const { id, last, unread } = chat;
    if (unread === 0) {
      delete this.#deleted[id];
      return 0;
    }
    const gone = new Set(this.#deleted[id]);
    // After a long time offline, no event reports a deletion. It may show only in the last message from the chat list,
    // so check that message too.
    if (last && this.#isDeleted(last)) gone.add(last.count ?? 0);
    return Math.max(0, unread - [...gone].filter((count) => count > seenIn(chat)).length);
  }
}
