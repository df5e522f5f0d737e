// What a block hides in groups and channels under the policy `blocks_everywhere`. The server still delivers a blocked
// user's messages there.
import { textOf } from './format.js';
import { isTemporary } from './retry.js';
import { t } from './texts.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {Pick<import('./types.js').Viewer, 'client' | 'policies'>} Viewer */
/** @typedef {Partial<import('../index.js').Message>} Message A message, or a quote with the ID of its chat. */

const LOOK_BACK = 200; // the entries that are searched for the one that added the user
/** @type {readonly string[]} React needs the same value on each call. */
const NOBODY = [];

/** The policy counts as off until it is known. @param {Viewer} viewer */
export const blocksEverywhere = ({ policies }) => policies?.blocksEverywhere === 'on';

/** Returns the users whom a block hides in groups and channels. @param {Viewer} viewer */
export const hiddenUsers = (viewer) => (blocksEverywhere(viewer) ? viewer.client.me.blocked : NOBODY);

/**
 * Returns true for a message whose content is hidden. A direct chat has only the messages from before the block.
 * @param {Viewer} viewer
 * @param {Message | null} [message]
 */
export function isFromBlocked(viewer, message) {
  const { chat = '', sender = '', kind = 'text', deleted, system } = message ?? {};
  if (kind !== 'text' || deleted || system) return false;
  return hiddenUsers(viewer).includes(sender) && viewer.client.chat(chat)?.kind === 'group';
}

/** Like textOf(), but hides a blocked user's text. @param {Viewer} viewer @param {Message} message */
export const visibleText = (viewer, message) => (isFromBlocked(viewer, message) ? t.blockedMessage : textOf(message));

/** @param {Viewer} viewer @param {string[]} users */
export const withoutBlocked = (viewer, users) => users.filter((user) => !hiddenUsers(viewer).includes(user));

/** @param {Chat} chat @returns {Chat} */
export const withoutBadge = (chat) => ({ ...chat, unread: 0, mentions: 0, markedUnread: false });

/**
 * Finds the message requests for the groups and channels to which a blocked user has added the user. Lists show them
 * apart. They must stay unanswered, because declining one would reveal the block.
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

  /** A request whose sender is unknown, as in a channel or before a look-up ends, is hidden too. @param {Chat} chat */
  has({ id, kind, channel, request, last }) {
    const blocked = hiddenUsers(this.#owner);
    if (!request) this.#adders.delete(id);
    if (!request || kind !== 'group' || blocked.length === 0) return false;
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
