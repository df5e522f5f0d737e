// Seeded random operations of several users, through their clients and the backend API.
import assert from 'node:assert/strict';
import { NOT_CONVERTED } from '../../../web/client/conversions.js';
import { composePoll, POLL_EMOJI } from '../../../web/client/view/polls.js';
import { until } from '../../lib/cluster.mjs';
import { randomFrom } from './world.mjs';

// A reply that quotes one of the long texts truncates it. The long texts use characters of 1, 2, 3 and 4 bytes, so that
// the cut is tested with each size.
const TEXTS = ['hi', 'lunch?', 'x'.repeat(300), `a${'é'.repeat(300)}`, '語'.repeat(300), `a${'😀'.repeat(300)}`];
// The operations do not check permissions first, so the server rejects some of them.
const EXPECTED_ERRORS = new Set(['denied', 'not_found', 'invalid', 'cancelled']);
const WEIGHTS = {
  send: 5,
  reply: 5,
  mention: 4,
  direct: 2,
  edit: 4,
  delete: 3,
  deleteForMe: 2,
  react: 3,
  pin: 3,
  read: 3,
  add: 3,
  remove: 1,
  leave: 1,
  rename: 1,
  role: 1,
  readAll: 1,
  import: 1,
  block: 3,
  clear: 2,
  poll: 3,
  vote: 6,
  forward: 2,
  forwardAndRemove: 2,
  leaveAndClear: 1,
  channel: 1,
  convert: 3,
  join: 1,
  ban: 2,
  avatar: 2,
  chatSetting: 2,
  ownSetting: 3,
  deleteChat: 1,
};
const BY_OWNER = /^(add|remove|rename|role|pin|delete|encrypt|convert|ban|avatar|chatSetting|deleteChat)$/;
// These need a connection, or wait for a response between their requests.
const NOT_QUEUED = /^(import|avatar|channel|leaveAndClear|forwardAndRemove)$/;
const QUEUED = 4; // operations of a device that is offline
const BANS = [{}, { mute: true }, { deleteMessages: true }];
const AVATAR = Uint8Array.of(1, 2, 3);
const AS_AVATAR = { contentType: 'image/png', encrypt: false };
const LUNCH = composePoll({ question: 'Lunch?', options: ['Pizza', 'Sushi'] });
const THREAD_WEIGHTS = { threadReply: 14, follow: 3, readThread: 3 };

function expected(error) {
  const isBehindFailedConversion = error.message === NOT_CONVERTED.message; // both were queued offline
  if (!EXPECTED_ERRORS.has(error.name) && !isBehindFailedConversion) throw error;
  return { seq: error.name };
}

// An erased user has no keys, so an encrypted direct message to that user waits until it is cancelled.
function cancelMessagesWithoutKeys(client) {
  return client.on('pending', (pending) => {
    for (const { id, delay } of pending) if (delay?.name === 'no_keys') client.cancel(id);
  });
}

export class Workload {
  log = []; // one line per operation, for the failure message
  #chats = []; // { id, owner, messages: [{ seq, sender, thread, isPoll }] }
  #operations; // each name is repeated by its weight
  #hasErased = false;
  #random;
  #clients;
  #backend;
  #encrypts;

  // `clients` maps user IDs to connected clients. `backend(type, fields)` sends a request with an API key. With
  // `encrypts`, the first group is encrypted and gets half of the operations, and some other chats are converted.
  constructor(seed, clients, backend, { encrypts, hasThreads }) {
    const weights = { ...WEIGHTS, ...(encrypts && { encrypt: 4 }), ...(hasThreads && THREAD_WEIGHTS) };
    this.#operations = Object.entries(weights).flatMap(([name, weight]) => Array(weight).fill(name));
    this.#encrypts = encrypts;
    this.#random = randomFrom(seed);
    this.#clients = clients;
    this.#backend = backend;
  }

  #pick(list) {
    return list[Math.floor(this.#random() * list.length)];
  }
  #user() {
    return this.#pick([...this.#clients.keys()]);
  }

  async step() {
    await this.#perform(['create', 'create', 'channel'][this.#chats.length] ?? this.#pick(this.#operations));
  }

  // Queues operations on a device that is offline, and then calls `reconnect`. Resolves when all have a result.
  async queue(device, reconnect) {
    const stopCancelling = this.#hasErased ? cancelMessagesWithoutKeys(device) : undefined;
    const chat = this.#pick(this.#chats);
    const { results } = await this.#forwardAndRemove(device, chat);
    const names = this.#operations.filter((name) => !NOT_QUEUED.test(name));
    const queued = Array.from({ length: QUEUED }, () => this.#perform(this.#pick(names), device));
    reconnect();
    await Promise.all([results, ...queued]);
    stopCancelling?.();
  }

  async #perform(name, device) {
    const pollChats =
      name === 'vote' ? this.#chats.filter(({ messages }) => messages.some(({ isPoll }) => isPoll)) : [];
    const anyChat = this.#encrypts && this.#random() < 0.5 ? this.#chats[0] : this.#pick(this.#chats);
    const chat = this.#pick(pollChats) ?? anyChat;
    const messages = chat?.messages.filter(({ isPoll }) => isPoll || name !== 'vote') ?? [];
    const message = this.#pick(messages.slice(-6)) ?? { seq: 1 };
    const byAuthor = name === 'edit' || (name === 'delete' && this.#random() < 0.8);
    const wanted = byAuthor ? message.sender : BY_OWNER.test(name) || name === 'poll' ? chat.owner : undefined;
    const client = device ?? this.#clients.get(wanted) ?? this.#clients.get(this.#user());
    const other = this.#user();
    const result = await this.#run(name, client, chat, message, other).catch(expected);
    const actor = `${client.user}${device ? ' offline' : ''}`;
    this.log.push(`${actor} ${name} ${result?.chat ?? chat?.id} seq=${message.seq} other=${other} -> ${result?.seq}`);
  }

  async #run(name, client, chat, { seq, thread = seq }, other) {
    const id = chat?.id;
    const body = this.#pick(TEXTS);
    const coin = this.#random() < 0.7;
    const operations = {
      create: () => this.#create(client, coin ? 'all' : 'from_join', other),
      import: () => this.#import(client.user, other),
      send: () => this.#send(client, { chat: id, body }),
      reply: () => this.#send(client, { chat: id, body, replyTo: seq }, thread),
      threadReply: () => {
        const mentions = this.#random() < 0.5 ? [other] : [];
        return this.#send(client, { chat: id, body, replyTo: seq, thread, alsoToChat: !coin, mentions }, thread);
      },
      follow: () => client.followThread(id, thread, coin),
      readThread: () => client.readThread(id, thread, coin ? undefined : seq),
      mention: () => this.#send(client, { chat: id, body, mentions: [other] }),
      direct: () => this.#send(client, { to: other, body }),
      edit: () => client.edit(id, seq, body, coin ? undefined : { mentions: [other] }),
      delete: () => client.remove(id, seq),
      deleteForMe: () => client.remove(id, seq, { forMe: true }),
      react: () => client.react(id, seq, this.#pick(['👍', '🎉']), coin),
      pin: () => client.pin(id, seq, coin),
      read: () => client.read(id, seq),
      add: () => client.addMembers(id, [other]),
      remove: () => client.removeMembers(id, [other]),
      leave: () => client.leave(id),
      role: () => client.setRole(id, other, this.#pick(['admin', 'member', 'owner'])),
      block: () => (other === client.user ? undefined : client.block(other, !client.me.blocked.includes(other))),
      encrypt: () => client.encryptChat(id),
      readAll: () => client.readAll(),
      rename: () => client.rename(id, `name ${this.log.length}`),
      clear: () => client.clearChat(id, coin ? undefined : seq),
      poll: () => this.#send(client, { chat: id, ...LUNCH }),
      vote: () => client.react(id, seq, POLL_EMOJI[this.#pick([0, 1])], coin),
      forward: () => this.#send(client, { chat: this.#pick(this.#chats).id, forward: { chat: id, seq } }),
      forwardAndRemove: async () => (await this.#forwardAndRemove(client, chat)).results,
      leaveAndClear: () => this.#leaveAndClear(client, id),
      channel: () => this.#createChannel(client, other),
      convert: () => client.convert(id, client.chat(id)?.channel ? 'group' : 'channel'),
      join: () => client.join({ chat: id }),
      ban: () => (coin ? client.ban(id, other, this.#pick(BANS)) : client.unban(id, other)),
      avatar: async () =>
        client.setPicture(id, coin ? await client.upload({ chat: id }, AVATAR, AS_AVATAR) : undefined),
      deleteChat: () => (coin ? undefined : client.deleteChat(id, { forget: this.#random() < 0.5 })),
      chatSetting: this.#pick([
        () => client.setRules(id, { post: 'member', join: 'anyone' }),
        () => client.setMetadata(id, { coin }),
        () => client.patchMetadata({ chat: id }, { other }),
        () => client.editMetadata(id, seq, { coin }),
      ]),
      ownSetting: this.#pick([
        () => client.markUnread(id, coin, seq),
        () => client.muteChat(id, coin ? Date.UTC(2100, 0) : 0),
        () => client.pinChat(id, coin),
        () => client.archiveChat(id, coin),
        () => client.tagChat(id, coin ? [other] : []),
        () => client.setNotify(id, coin ? 'mentions' : 'all'),
        () => (coin ? client.addContact(other, `my ${other}`) : client.removeContact(other)),
      ]),
    };
    return await operations[name]();
  }

  // Forwards a chat's newest messages, and at once removes the originals. The user's connected device first forwards
  // each of them, which shows that the server accepts it.
  async #forwardAndRemove(device, { id, messages }) {
    const to = device.user;
    const forward = (client, seq) => this.#send(client, { to, forward: { chat: id, seq } });
    const seqs = [];
    const connected = this.#clients.get(to);
    for (const { seq } of messages.slice(-3)) {
      // A device copies an encrypted message from its own cache, which can be out of date.
      const page = await connected.request('history', { chat: id, before: seq + 1, limit: 1 }).catch(expected);
      if (page.messages?.some((one) => one.seq === seq && !one.deleted))
        await forward(connected, seq).then(() => seqs.push(seq), expected);
    }
    const [how, remove] = this.#pick(
      Object.entries({
        clear: () => device.clearChat(id),
        delete: () => device.remove(id, seqs.at(-1) ?? 1, { forMe: true }),
        leave: () => Promise.all([device.leave(id), device.clearChat(id)].map((one) => one.catch(expected))),
      }),
    );
    this.log.push(`${to} forwards ${id} seqs=${seqs}, then ${how}`);
    const lost = (error) => assert.fail(`a forward failed: ${error.name}: ${error.message}\n\n${this.log.join('\n')}`);
    return { results: Promise.all([...seqs.map((seq) => forward(device, seq).catch(lost)), remove().catch(expected)]) };
  }

  async #leaveAndClear(client, id) {
    await client.leave(id);
    await client.clearChat(id);
    if (client.chat(id).kind === 'group') await until(`${id} has ended`, () => client.chat(id).ended);
  }

  async #createChannel(client, absent) {
    const subscribers = [...this.#clients.keys()].filter((user) => user !== client.user && user !== absent);
    const { chat } = await client.createChannel('channel', subscribers);
    this.#chats.push({ id: chat, owner: client.user, messages: [] });
    return this.#send(client, { chat, ...LUNCH });
  }

  async #create(client, history, absent) {
    const members = [...this.#clients.keys()].filter((user) => user !== client.user && user !== absent);
    const options = this.#encrypts && this.#chats.length === 0 ? { encrypted: true } : { history };
    const sent = await client.createGroup('group', members, options);
    this.#chats.push({ id: sent.chat, owner: client.user, messages: [] });
    return sent;
  }

  async #send(client, fields, thread) {
    const sent = await (fields.thread ? client.replyInThread(fields) : client.send(fields));
    if (!this.#chats.some(({ id }) => id === sent.chat)) this.#chats.push({ id: sent.chat, messages: [] });
    const message = { seq: sent.seq, sender: client.user, thread, isPoll: Boolean(fields.poll) };
    this.#chats.find(({ id }) => id === sent.chat).messages.push(message);
    return sent;
  }

  // Creates a chat whose last message is from a random day of 2020.
  async #import(user, other) {
    const id = `import-${user}-${this.log.length}`;
    const members = [...new Set([user, other])];
    const { chat } = await this.#backend('chat.create', { client_msg_id: id, name: 'imported', members });
    const start = Date.UTC(2020, 0, 1 + Math.floor(this.#random() * 365), 0, this.log.length);
    const old = members.map((as, i) => ({
      as,
      as_name: as,
      client_msg_id: `${id}-${i}`,
      body: 'old',
      ts_ms: start + i,
    }));
    const { messages } = await this.#backend('chat.import', { chat, messages: old });
    // A membership change after the import must not move the chat in the chat list.
    if (user !== other) await this.#backend('chat.remove', { client_msg_id: `${id}-end`, chat, members: [other] });
    this.#chats.push({ id: chat, messages: messages.map(({ seq }, i) => ({ seq, sender: members[i] })) });
    return { chat, seq: messages.at(-1).seq };
  }

  // Erases a random user, who takes no further part.
  async erase() {
    const user = this.#user();
    await this.#create(this.#clients.get(user), 'all'); // devices learn of an erasure only through a shared chat
    await this.#clients.get(user).close();
    this.#clients.delete(user);
    this.#hasErased = true;
    for (const client of this.#clients.values()) cancelMessagesWithoutKeys(client);
    await this.#backend('user.erase', { user });
    await until('the erasure is done', async () => (await this.#backend('user.erased', { user })).done);
    this.log.push(`${user} erased`);
  }
}
