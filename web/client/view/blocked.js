// What a block hides. The server still delivers a blocked user's entries in groups and channels. The block list is
// stored on the device, so nothing here depends on a connection. names.js hides the names and photos of these users.
import { isTemporary } from './retry.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {Pick<import('./types.js').Viewer, 'client'>} Viewer */
/** @typedef {Partial<import('../index.js').Message>} Message A message, or a quote with the ID of its chat. */

const LOOK_BACK = 200; // the entries that are searched for the one that added the user
/** The kinds of entries that carry a text, a picture, or names that their sender can choose. */
const HIDDEN_KINDS = ['text', 'created', 'renamed', 'added', 'removed', 'role'];

/** @param {Viewer} viewer */
export const hiddenUsers = (viewer) => viewer.client.me.blocked;

/**
 * Returns true for an entry whose content is hidden. A direct chat has only the peer's messages from before the block.
 * @param {Viewer} viewer
 * @param {Message | null} [message]
 */
export function isFromBlocked(viewer, message) {
  const { chat = '', sender = '', kind = 'text', forwarded, deleted, system, chatDeleted } = message ?? {};
  if (!HIDDEN_KINDS.includes(kind) || system || chatDeleted || (deleted && kind === 'text')) return false;
  const blocked = hiddenUsers(viewer);
  if (blocked.includes(forwarded?.sender ?? '') && sender !== viewer.client.user) return true;
  return blocked.includes(sender) && !chat.startsWith('d:');
}

/**
 * Returns true if the block list, which is still loading after a resync, may hide this entry.
 * @param {Viewer} viewer
 * @param {Message | null} [message]
 */
export function awaitsBlockList({ client }, message) {
  if (!client.me.loading || !message || message.sender === client.user) return false;
  return Boolean(message.forwarded) || !message.chat?.startsWith('d:');
}

/** @param {Viewer} viewer @param {string[]} users */
export const withoutBlocked = (viewer, users) => users.filter((user) => !hiddenUsers(viewer).includes(user));

/** @param {Chat} chat @returns {Chat} */
export const withoutBadge = (chat) => ({ ...chat, unread: 0, mentions: 0, markedUnread: false });

/** A channel that the user views without a subscription has members. @param {Chat} chat @param {string[]} blocked */
function isEndedByBlocked({ role, memberCount, last, authors }, blocked) {
  if (role !== 'none' || memberCount > 0) return false;
  const isNamedByBlocked = authors?.nameBy === '' || blocked.includes(authors?.nameBy ?? '');
  return isNamedByBlocked || (last?.kind === 'removed' && blocked.includes(last.sender));
}

/**
 * Finds the message requests for the groups and channels to which a blocked user has added the user. Lists show them
 * apart. They must stay unanswered, because declining one would reveal the block. Removing the user or deleting the
 * chat ends a request, so a blocked user's chats in which the user no longer is are also set apart.
 */
export class HiddenRequests {
  /** Changes when has() may return another result for the same chat. */
  version = 0;
  /** @type {Map<string, string>} Chat ID -> the user who added this user, or '' if that is unknown. */
  #adders = new Map();
  #owner;

  /** @param {Viewer & {changed(): void}} owner */
  constructor(owner) {
    this.#owner = owner;
  }

  /** A request whose sender is unknown, as before its summary arrives, is hidden too. @param {Chat} chat */
  has(chat) {
    const { id, kind, channel, request, last, authors } = chat;
    const blocked = hiddenUsers(this.#owner);
    if (!request) this.#adders.delete(id);
    if (kind !== 'group' || blocked.length === 0) return false;
    if (!request) return isEndedByBlocked(chat, blocked);
    if (authors?.requestBy) return blocked.includes(authors.requestBy);
    // The summary is still loading, or the request predates feature level 17.
    if (last && !channel && this.#addsMe(last)) this.#adders.set(id, last.sender);
    if (!channel && !this.#adders.has(id) && this.#owner.client.connection.live) this.#findAdder(id);
    const adder = this.#adders.get(id);
    return !adder || blocked.includes(adder);
  }

  /** Drops the threads of hidden requests. @param {readonly import('../index.js').Thread[]} threads */
  visibleThreads(threads) {
    return threads.filter((item) => {
      const chat = this.#owner.client.chat(item.chat);
      return !chat || !this.has(chat);
    });
  }

  /** @param {Message} entry */
  #addsMe({ kind, users }) {
    return kind === 'created' || (kind === 'added' && users?.includes(this.#owner.client.user));
  }

  /** @param {string} id */
  async #findAdder(id) {
    this.#adders.set(id, '');
    try {
      const { messages } = await this.#owner.client.history(id, { limit: LOOK_BACK });
      this.#adders.set(id, messages.findLast((entry) => this.#addsMe(entry))?.sender ?? '');
      this.version++;
      this.#owner.changed();
    } catch (error) {
      if (isTemporary(error)) this.#adders.delete(id); // the next call of has() tries again
    }
  }
}
