// Seeded random operations of several users, through their clients and the backend API.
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
};
const THREAD_WEIGHTS = { threadReply: 14, follow: 3, readThread: 3 };

export class Workload {
  log = []; // one line per operation, for the failure message
  #chats = []; // { id, owner, messages: [{ seq, sender, thread }] }
  #operations; // each name is repeated by its weight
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
    const name = this.#chats.length < 2 ? 'create' : this.#pick(this.#operations);
    const chat = this.#encrypts && this.#random() < 0.5 ? this.#chats[0] : this.#pick(this.#chats);
    const message = this.#pick(chat?.messages.slice(-6) ?? []) ?? { seq: 1 };
    const byAuthor = name === 'edit' || (name === 'delete' && this.#random() < 0.8);
    const byOwner = ['add', 'remove', 'rename', 'role', 'pin', 'delete', 'encrypt'].includes(name);
    const wanted = byAuthor ? message.sender : byOwner ? chat.owner : undefined;
    const user = this.#clients.has(wanted) ? wanted : this.#user();
    const other = this.#user();
    const result = await this.#run(name, this.#clients.get(user), chat, message, other).catch((error) => {
      if (!EXPECTED_ERRORS.has(error.name)) throw error;
      return { seq: error.name };
    });
    this.log.push(`${user} ${name} ${result?.chat ?? chat?.id} seq=${message.seq} other=${other} -> ${result?.seq}`);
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
    };
    return await operations[name]();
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
    this.#chats.find(({ id }) => id === sent.chat).messages.push({ seq: sent.seq, sender: client.user, thread });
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
    // The erased user has no keys, so an encrypted direct message to that user waits until it is cancelled.
    for (const client of this.#clients.values()) {
      client.on('pending', (pending) => {
        for (const { id, delay } of pending) if (delay?.name === 'no_keys') client.cancel(id);
      });
    }
    await this.#backend('user.erase', { user });
    await until('the erasure is done', async () => (await this.#backend('user.erased', { user })).done);
    this.log.push(`${user} erased`);
  }
}
