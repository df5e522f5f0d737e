// The methods of Client that send a mutation or a query through the engine. They are declared in index.d.ts.
import { invalid } from './arguments.js';
import { ChannelMethods } from './channels/methods.js';
import { ParleyError } from './errors.js';
import { checkAborted } from './transfer.js';

/**
 * @typedef {import('./protocol.js').Sent} Sent
 * @typedef {import('./protocol.js').Message} Message
 */

const CARDS_PER_REQUEST = 200; // maximum number of users per `cards` request
const DEVICE_CURSOR = 'device:'; // precedes a seq in the cursor of a search of an encrypted chat

export class RequestMethods extends ChannelMethods {
  threadsEnabled = false;
  #client;

  /** @param {import('./internal.js').ClientCalls} client */
  constructor(client) {
    super(client);
    this.#client = client;
  }

  // ---- mutations ----

  /** @param {import('./index.js').NewMessage} message @returns {Promise<Sent>} */
  send({ clientMsgId, ...fields }) {
    return this.#client.write('send', fields, clientMsgId);
  }
  /** @param {string} id @returns {Promise<boolean>} */
  cancel(id) {
    return this.#client.call('cancel', id);
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {string} body
   * @param {Parameters<import('./index.js').Client['edit']>[3]} [options]
   * @returns {Promise<Sent>}
   */
  edit(chat, seq, body, { metadata, messageId, ...options } = {}) {
    const hasMentions = Object.values(options).some((value) => value !== undefined);
    return this.#client.write('message.edit', {
      ...(hasMentions ? options : { keepMentions: true }),
      ...(metadata && { metadata }),
      ...(messageId && { messageId }),
      chat,
      seq,
      body,
    });
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {import('./protocol.js').Metadata} metadata
   * @returns {Promise<Sent>}
   */
  editMetadata(chat, seq, metadata) {
    return this.#client.write('message.edit', { chat, seq, metadata, metadataOnly: true });
  }
  /** @param {string} chat @param {number} seq @param {{forMe?: boolean}} [options] @returns {Promise<Sent>} */
  remove(chat, seq, { forMe } = {}) {
    return this.#client.write('message.delete', { chat, seq, forMe });
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {string} reaction
   * @param {boolean} [on]
   * @returns {Promise<Sent>}
   */
  react(chat, seq, reaction, on = true) {
    return this.#client.write('message.react', { chat, seq, reaction, off: !on });
  }
  /** @param {string} chat @param {number} seq @param {boolean} [on] @returns {Promise<Sent>} */
  pin(chat, seq, on = true) {
    return this.#client.write('message.pin', { chat, seq, off: !on });
  }
  /** @param {string} chat @param {number} seq @param {string} reason */
  report(chat, seq, reason) {
    return this.#client.set('report', { chat, seq, reason });
  }

  /**
   * @param {string} name
   * @param {string[]} members
   * @param {{history?: 'all' | 'from_join', metadata?: import('./protocol.js').Metadata, encrypted?: boolean,
   *   disappearS?: number}} [options]
   * @returns {Promise<Sent>}
   */
  createGroup(name, members, { history, metadata, encrypted, disappearS } = {}) {
    const options = { history, metadata, encrypted: encrypted || undefined };
    return this.#client.write('chat.create', { kind: 'group', name, members, ...options, disappearS });
  }
  /** @type {import('./index.js').Client['createDirect']} */
  createDirect(user, { encrypted, disappearS } = {}) {
    const fields = { kind: 'direct', members: [user], encrypted: encrypted || undefined, disappearS };
    return this.#client.write('chat.create', fields);
  }
  /** @param {string} chat @returns {Promise<Sent>} */
  encryptChat(chat) {
    return this.#client.write('chat.rules', { chat, encrypted: 'on' });
  }
  /** @param {string} chat @param {string} name @returns {Promise<Sent>} */
  rename(chat, name) {
    return this.#client.write('chat.update', { chat, name });
  }
  /** @param {string} chat @param {import('./protocol.js').Metadata} metadata @returns {Promise<Sent>} */
  setMetadata(chat, metadata) {
    return this.#client.write('chat.update', { chat, metadata });
  }
  /**
   * @param {{chat: string, seq?: number}} target
   * @param {import('./protocol.js').Metadata} metadataPatch
   * @param {import('./protocol.js').Metadata} [ifMetadata]
   * @returns {Promise<Sent>}
   */
  patchMetadata({ chat, seq }, metadataPatch, ifMetadata) {
    const fields = { chat, metadataPatch, ifMetadata };
    if (seq === undefined) return this.#client.write('chat.update', fields);
    return this.#client.write('message.edit', { ...fields, seq, metadataOnly: true });
  }
  /** @param {string} chat @returns {Promise<import('./protocol.js').Summary>} */
  getChat(chat) {
    return this.#client.call('query', 'chat.get', { chat });
  }
  /**
   * @param {string} chat
   * @param {import('./protocol.js').Attachment} [picture] The result of `upload`. Omit it to remove the avatar.
   * @returns {Promise<Sent>}
   */
  setPicture(chat, picture) {
    if (picture?.key) return Promise.reject(invalid('setPicture: upload the avatar with `encrypt: false`'));
    return this.#client.write('chat.update', picture ? { chat, picture } : { chat, noPicture: true });
  }
  /** @param {string} chat @param {string[]} members @returns {Promise<Sent>} */
  addMembers(chat, members) {
    return this.#client.write('chat.add', { chat, members });
  }
  /** @param {string} chat @param {string[]} members @returns {Promise<Sent>} */
  removeMembers(chat, members) {
    return this.#client.write('chat.remove', { chat, members });
  }
  /** @param {string} chat @returns {Promise<Sent>} */
  leave(chat) {
    return this.#client.write('chat.leave', { chat });
  }
  /** @param {string} chat @param {{forget?: boolean}} [options] @returns {Promise<Sent>} */
  deleteChat(chat, { forget } = {}) {
    return this.#client.write('chat.delete', { chat, ...(forget && { forget }) });
  }
  /** @param {string} chat @param {string} user @param {import('./protocol.js').Role} role @returns {Promise<Sent>} */
  setRole(chat, user, role) {
    return this.#client.write('chat.role', { chat, user, role });
  }
  /** @param {string} chat @param {import('./protocol.js').ChatRules} rules @returns {Promise<Sent>} */
  setRules(chat, rules) {
    const off = { noSlow: rules.slowS === 0 || undefined, noDisappear: rules.disappearS === 0 || undefined };
    return this.#client.write('chat.rules', { ...rules, ...off, chat });
  }
  /** @param {string} chat @param {boolean} accept */
  answer(chat, accept) {
    return this.#client.set('chat.answer', { chat, verdict: accept ? 'accept' : 'decline' });
  }

  /** @param {string} chat @param {number} [seq] */
  read(chat, seq = this.#client.chat(chat)?.last?.seq) {
    if (seq) return this.#client.set('read', { chat, seq });
    const message = `read: the client has no message of the chat ${chat}; check the ID, or wait for live()`;
    // A chat that was just created is listed before its first entry arrives. Marking it as read succeeds and does
    // nothing.
    const isEmpty = this.#client.chat(chat)?.unavailable === false;
    return isEmpty ? Promise.resolve() : Promise.reject(new ParleyError({ name: 'not_found', message }));
  }
  readAll() {
    return this.#client.set('read.all', {});
  }
  /** @param {string} chat @param {boolean} [on] @param {number} [seq] */
  markUnread(chat, on = true, seq = 0) {
    return this.#client.set('chat.unread', { chat, off: !on, ...(on && seq && { seq }) });
  }
  /** @param {string} chat @param {number} [seq] */
  clearChat(chat, seq) {
    if (seq || this.#client.chat(chat)?.unavailable === false) return this.#client.set('chat.clear', { chat, seq });
    const message = `clearChat: the client has no message of the chat ${chat}; check the ID, or wait for live()`;
    return Promise.reject(new ParleyError({ name: 'not_found', message }));
  }
  /** @param {string} chat @param {number} untilMs */
  muteChat(chat, untilMs) {
    return this.#client.set('chat.mute', { chat, untilMs });
  }
  /** @param {string} chat @param {boolean} [on] */
  pinChat(chat, on = true) {
    return this.#client.set('chat.pin', { chat, off: !on });
  }
  /** @param {string} chat @param {boolean} [on] */
  archiveChat(chat, on = true) {
    return this.#client.set('chat.archive', { chat, off: !on });
  }
  /** @param {string} chat @param {string[]} tags */
  tagChat(chat, tags) {
    return this.#client.set('chat.tag', { chat, tags });
  }
  /** @param {string} chat @param {string} body @param {number} [replyTo] */
  saveDraft(chat, body, replyTo) {
    return this.#client.set('draft', { chat, body, replyTo });
  }

  /** @param {string} user @param {boolean} [on] */
  block(user, on = true) {
    return this.#client.set('block', { user, off: !on });
  }
  /** @param {string} user @param {string} [name] */
  addContact(user, name) {
    return this.#client.set('contact.add', { user, name });
  }
  /** @param {string} user */
  removeContact(user) {
    return this.#client.set('contact.remove', { user });
  }
  /** @param {string} name */
  setName(name) {
    return this.#client.set('profile', { name });
  }
  /** @param {import('./index.js').Card} card */
  setCard(card) {
    return this.#client.set('card.set', card);
  }
  /** @param {import('./protocol.js').Settings} settings */
  saveSettings(settings) {
    return this.#client.set('settings', settings);
  }
  /** @param {import('./protocol.js').Audience} audience */
  setAudience(audience) {
    return this.#client.set('audience', audience);
  }
  /** @param {import('./protocol.js').Status} status */
  setStatus(status) {
    return this.#client.set('status', status);
  }
  /** @param {import('./protocol.js').DevicePush | import('./index.js').PushSubscriptionLike} [registration] */
  registerPush(registration = {}) {
    return this.#client.set('device.push', 'toJSON' in registration ? webPush(registration) : registration);
  }

  // ---- queries ----

  /**
   * @param {string} chat
   * @param {import('./index.js').HistoryOptions} [options]
   * @returns {Promise<import('./index.js').History>}
   */
  history(chat, options = {}) {
    return this.#client.call('history', chat, { ...options, main: this.threadsEnabled && options.main !== false });
  }
  /** @param {string} chat @param {number} after @returns {Promise<{entries: Message[], from?: number}>} */
  storedReactions(chat, after) {
    return this.#client.call('storedReactions', chat, after);
  }
  /** @param {string} words @param {import('./search.js').Options} [options] @returns {Promise<Message[]>} */
  search(words, options = {}) {
    return this.#client.call('search', words, options);
  }
  /**
   * @param {string} words
   * @param {string} chat
   * @param {number} [before]
   * @returns {Promise<import('./index.js').Older>}
   */
  searchOlder(words, chat, before) {
    return this.#client.call('searchOlder', words, chat, before);
  }
  /**
   * @param {string} words
   * @param {import('./index.js').SearchOptions} [options]
   * @returns {Promise<import('./index.js').SearchPage>}
   */
  async searchServer(words, { signal, ...options } = {}) {
    // The server cannot search an encrypted chat, and must not learn the words.
    const searchDevice = () => this.#searchDevice(words, options).finally(() => checkAborted(signal));
    if (this.#client.chat(options.chat ?? '')?.encrypted) return searchDevice();
    const { since, until, ...fields } = options;
    // The server may not have applied a queued clearChat() yet.
    const isUncleared = (/** @type {import('./index.js').Message} */ { chat, seq }) =>
      seq > (this.#client.chat(chat)?.clearedSeq ?? 0);
    return this.#client.ask('search', { ...fields, sinceMs: since, untilMs: until, query: words }, signal).then(
      ({ messages = [], next, incomplete }) => ({
        messages: messages.filter(isUncleared),
        next,
        ...(incomplete && { incomplete }),
      }),
      (error) => (error.name === 'encryption_required' ? searchDevice() : Promise.reject(error)),
    );
  }
  /** @param {string} words @param {import('./index.js').SearchOptions} options */
  async #searchDevice(words, { limit, after, ...options }) {
    limit ??= 50;
    const before = after?.startsWith(DEVICE_CURSOR) ? Number(after.slice(DEVICE_CURSOR.length)) : undefined;
    /** @type {Message[]} */
    const found = await this.#client.call('search', words, { ...options, limit: limit + 1, before });
    const messages = found.slice(0, limit);
    return found.length > limit ? { messages, next: DEVICE_CURSOR + messages.at(-1)?.seq } : { messages };
  }
  /** @param {string} words @param {import('./index.js').SearchOptions} [options] */
  async *searchPages(words, options = {}) {
    let { after } = options;
    do {
      const page = await this.searchServer(words, { ...options, after });
      after = page.next;
      yield page;
    } while (after);
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').WhoList>}
   */
  who(chat, seq, options = {}) {
    return this.#client.call('ask', 'who', { ...options, chat, seq });
  }
  /**
   * @param {string} chat
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').MemberList>}
   */
  members(chat, options = {}) {
    return this.#client.call('ask', 'members', { ...options, chat });
  }
  /** @param {{after?: string, limit?: number}} [options] @returns {Promise<import('./protocol.js').BlockList>} */
  blocks(options = {}) {
    return this.#client.call('ask', 'blocks', options);
  }
  /** @param {{after?: string, limit?: number}} [options] @returns {Promise<import('./protocol.js').ContactList>} */
  contacts(options = {}) {
    return this.#client.call('ask', 'contacts', options);
  }
  /** @returns {ReturnType<import('./index.js').Client['unreadTotals']>} */
  async unreadTotals() {
    return { unread: 0, mentions: 0, chats: 0, approximate: false, ...(await this.#client.call('ask', 'unread', {})) };
  }
  /** @param {import('./index.js').ChatFilter} filter @returns {Promise<import('./protocol.js').ChatList>} */
  filterChats({ archived, ...filter }) {
    return this.#client.call('query', 'chats', { ...filter, archived, noArchived: archived === false });
  }
  /**
   * @param {string} prefix
   * @param {{after?: string, limit?: number}} [options]
   * @returns {Promise<import('./protocol.js').UserPage>}
   */
  searchUsers(prefix, options = {}) {
    return this.#client.call('ask', 'user.search', { ...options, prefix });
  }
  /** @param {string} user @returns {Promise<import('./protocol.js').CardShown>} */
  card(user) {
    return this.#client.call('ask', 'card', { user });
  }
  /** @param {string[]} users @returns {Promise<import('./protocol.js').CardShown[]>} */
  async cards(users) {
    const found = [];
    for (let i = 0; i < users.length; i += CARDS_PER_REQUEST)
      found.push(
        ...((await this.#client.call('ask', 'cards', { users: users.slice(i, i + CARDS_PER_REQUEST) })).cards ?? []),
      );
    return found;
  }
  /** @param {{chat?: string, seq?: number}} [message] @returns {Promise<import('./protocol.js').PushList>} */
  pushes(message = {}) {
    return this.#client.call('ask', 'pushes', message);
  }
  /** @returns {Promise<import('./protocol.js').ListedDevice[]>} */
  async devices() {
    return (await this.#client.call('ask', 'devices', {})).devices ?? [];
  }
  /** It is not queued, because a late logout could end a later login of the device. @param {string} device */
  async logOutDevice(device) {
    const { tokenUnknown = false } = await this.#client.call('ask', 'device.logout', { device });
    return { tokenUnknown };
  }
  /** @param {string} type @param {Record<string, any>} [fields] */
  request(type, fields = {}) {
    return this.#client.ask(type, fields);
  }
}

/** @param {import('./index.js').PushSubscriptionLike} subscription @returns {import('./protocol.js').DevicePush} */
function webPush(subscription) {
  const { p256dh, auth } = subscription.toJSON().keys ?? {};
  const key = new Uint8Array(subscription.options?.applicationServerKey ?? new ArrayBuffer(0));
  const base64 = btoa(String.fromCharCode(...key))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=+$/, '');
  return { platform: 'web', endpoint: subscription.endpoint, p256dh, auth, key: base64 };
}
