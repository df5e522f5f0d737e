// What a block hides in groups and channels. The server still delivers a blocked user's messages there.
import { textOf } from './format.js';
import { isTemporary } from './retry.js';
import { t } from './texts.js';

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Client} Client */
/** @typedef {Partial<import('../index.js').Message>} Message A message, or a quote with the ID of its chat. */

const LOOK_BACK = 200; // the entries that are searched for the one that added the user

/**
 * Returns true for a message whose content is hidden. A direct chat has only the messages from before the block.
 * @param {Client} client
 * @param {Message | null} [message]
 */
export function isFromBlocked(client, message) {
  const { chat = '', sender = '', kind = 'text', deleted, system } = message ?? {};
  if (kind !== 'text' || deleted || system) return false;
  return client.me.blocked.includes(sender) && client.chat(chat)?.kind === 'group';
}

/** Like textOf(), but hides a blocked user's text. @param {Client} client @param {Message} message */
export const visibleText = (client, message) => (isFromBlocked(client, message) ? t.blockedMessage : textOf(message));

/** @param {Client} client @param {string[]} users */
export const withoutBlocked = (client, users) => users.filter((user) => !client.me.blocked.includes(user));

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

  /** @param {{client: Client, changed(): void}} owner */
  constructor(owner) {
    this.#owner = owner;
  }

  /** A request whose sender is unknown, as in a channel or before a look-up ends, is hidden too. @param {Chat} chat */
  has({ id, kind, channel, request, last }) {
    const { me, connection } = this.#owner.client;
    if (!request) this.#adders.delete(id);
    if (!request || kind !== 'group' || me.blocked.length === 0) return false;
    if (!me.settings.requests) return true; // only a block can have caused this request
    if (last && !channel && this.#addsMe(last)) this.#adders.set(id, last.sender);
    if (!channel && !this.#adders.has(id) && connection.live) this.#findAdder(id);
    const adder = this.#adders.get(id);
    return !adder || me.blocked.includes(adder);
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
