// The methods of Client for channels, invite links and bans. They are declared in index.d.ts.

/**
 * @typedef {import('../index.js').Chat} Chat
 * @typedef {import('../index.js').JoinTarget} JoinTarget
 * @typedef {import('../protocol.js').Sent} Sent
 */

export class ChannelMethods {
  #client;

  /** @param {import('../internal.js').ClientCalls} client */
  constructor(client) {
    this.#client = client;
  }

  /** @param {string} name @param {string[]} [subscribers] @returns {Promise<Sent>} */
  createChannel(name, subscribers) {
    return this.#client.write('chat.create', { kind: 'group', channel: true, name, members: subscribers });
  }
  /** @param {string} chat @param {'channel' | 'group'} to @returns {Promise<Sent>} */
  convert(chat, to) {
    return this.#client.write('chat.convert', { chat, channel: to === 'channel' });
  }
  /** @param {string} chat @param {'all' | 'mentions'} notify */
  setNotify(chat, notify) {
    return this.#client.set('chat.notify', { chat, notify });
  }
  /** @param {string[]} chats @returns {Promise<Chat[]>} */
  async heads(chats) {
    await this.#client.call('heads', chats);
    return chats.map(this.#client.chat).filter((chat) => chat !== undefined);
  }

  /** @param {JoinTarget} target @returns {Promise<Chat>} */
  async join(target) {
    const { chat } = await this.#client.write('chat.join', target);
    return /** @type {Chat} */ (this.#client.chat(chat));
  }
  /** @param {JoinTarget} target @returns {Promise<Chat>} */
  peek(target) {
    return this.#client.call('peek', target);
  }
  /** @type {import('../index.js').Client['browse']} */
  browse(options) {
    return this.#client.call('ask', 'chat.browse', { ...options });
  }
  /**
   * @param {string} chat
   * @param {{untilMs?: number, uses?: number}} [options]
   * @returns {Promise<import('../protocol.js').Invite & {invite: string}>}
   */
  createInvite(chat, options) {
    return this.#client.call('ask', 'chat.invite', { ...options, chat });
  }
  /** @param {string} chat @returns {Promise<import('../protocol.js').Invite[]>} */
  async invites(chat) {
    return (await this.#client.call('ask', 'chat.invites', { chat })).invites ?? [];
  }
  /** @param {string} chat @param {string} inviteId */
  revokeInvite(chat, inviteId) {
    return this.#client.set('chat.uninvite', { chat, inviteId });
  }

  /** @param {string} chat @param {string} user @param {import('../index.js').BanOptions} [options] */
  ban(chat, user, options) {
    return this.#client.set('chat.ban', { ...options, chat, user });
  }
  /** @param {string} chat @param {string} user */
  unban(chat, user) {
    return this.#client.set('chat.ban', { chat, user, off: true });
  }
  /**
   * @param {string} chat
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('../protocol.js').BanList>}
   */
  bans(chat, options) {
    return this.#client.call('ask', 'chat.bans', { ...options, chat });
  }
}
