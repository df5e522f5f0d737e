// A real server with SDK clients that use encryption. Records all frames, and can change those that a client receives.
import assert from 'node:assert/strict';
import { createHash, randomUUID } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { BaseClient } from '../../../../web/client/client.js';
import { MemoryRows } from '../../../../web/client/storage/memory.js';
import { nodeSocketClass } from '../../../../web/client/transport/node_builtin.js';
import { put } from '../../../../web/client/transport/node_put.js';
import { openSocket } from '../../../../web/client/transport/websocket.js';
import { Client as WireClient } from '../../../lib/client.mjs';
import { until } from '../../../lib/cluster.mjs';
import { startServer } from '../../../lib/server.mjs';
import { encryption } from './devices.mjs';

// cluster.mjs turns off the optimizing compiler for WebAssembly, but these tests spend most of their time there.
setFlagsFromString('--no-liftoff-only --wasm-tier-up --wasm-dynamic-tiering');

export const SETTINGS = {
  EDGE_RATE: 100000,
  EDGE_BURST: 100000,
  EDGE_ENCRYPT_CHATS: 'anyone',
  EDGE_STREAM_MESSAGES: 'anyone',
};

export const recoveryKeyOf = (user) => createHash('sha256').update(`recovery key of ${user}`).digest('base64url');

export class Site {
  requests = []; // the frames that SDK clients have sent, each with the sender in `by`
  responses = []; // the frames that the server has sent to them
  #clients = [];
  #wireClients = [];

  static async up(t, settings) {
    return new Site(t, await startServer({ settings: { ...SETTINGS, ...settings } }));
  }

  // `server` is a Server or a Cluster. It is stopped after the test `t`.
  constructor(t, server) {
    this.server = server;
    t.after(async () => {
      await Promise.all(this.#clients.map((client) => client.close()));
      for (const client of this.#wireClients) client.stop();
      await this.server.stop();
    });
  }

  get url() {
    return `ws://127.0.0.1:${this.server.port}/v1/ws`;
  }

  // Returns a client that has caught up and loaded its keys. It lists its text messages in `received`. If set, its
  // function `tamper` modifies each incoming frame in place, and `delay` may return a promise for which an outgoing
  // frame waits. Other options are those of encryption().
  async login(user, options) {
    const client = this.client(user, options);
    await client.connect();
    await client.live();
    await client.encryption.loaded();
    return client;
  }

  // Like login(), but does not connect. `Client` and `createEngine` may be those of another release.
  client(user, { Client = BaseClient, createEngine, ...given } = {}) {
    const { rows = new MemoryRows(), tamper, delay, isPlain = false, token, ...options } = given;
    const client = new Client(
      {
        url: this.url,
        user,
        token: token ?? (() => this.server.token(user)),
        encryption: isPlain ? undefined : encryption({ recoveryKey: recoveryKeyOf(user), ...options }, rows),
      },
      {
        newId: randomUUID,
        put,
        createEngine,
        rows: async () => rows,
        open: (url, events) => this.#open(client, url, events),
      },
    );
    this.#clients.push(Object.assign(client, { rows, tamper, delay, received: [] }));
    client.on('message', (message) => void (message.kind === 'text' && client.received.push(message)));
    client.firstMissedKeys = new Promise((done) => client.on('missedKeys', done));
    return client;
  }

  async logins(users, options) {
    const clients = [];
    for (const user of users) clients.push(await this.login(user, options));
    return clients;
  }

  // Returns a client that speaks the protocol without the SDK.
  async wire(user) {
    const client = new WireClient(this.server, user, { device: randomUUID(), patient: true });
    this.#wireClients.push(client);
    await client.start();
    return client;
  }

  // Returns every to-device message that an SDK client has sent, oldest first.
  toDeviceMessages() {
    return this.requests
      .filter(({ type }) => type === 'keys.send')
      .flatMap(({ by, to }) => to.flatMap(({ user, messages }) => messages.map((one) => ({ by, user, ...one }))));
  }

  // Returns a message as the server stores it.
  async stored(member, { chat, seq }) {
    const { messages } = await (await this.wire(member)).history(chat);
    return { chat, ...messages.find((message) => message.seq === seq) };
  }

  #open(client, url, events) {
    const parse = (text) => text.split('\n').flatMap((line) => (line ? [JSON.parse(line)] : []));
    const text = (received) => {
      const frames = parse(received);
      this.responses.push(...frames);
      for (const frame of frames) client.tamper?.(frame);
      events.text(frames.map((frame) => JSON.stringify(frame)).join('\n'));
    };
    const socket = openSocket(url, { ...events, text }, nodeSocketClass(url));
    const { send } = socket;
    socket.send = (sent) => {
      this.requests.push(...parse(sent).map((frame) => ({ ...frame, by: client.user })));
      const waits = parse(sent).flatMap((frame) => client.delay?.(frame) || []);
      if (waits.length > 0) Promise.all(waits).then(() => send(sent));
      else send(sent);
    };
    return socket;
  }
}

export async function createGroup(owner, ...members) {
  const users = members.map(({ user }) => user);
  return (await owner.createGroup('Team', users, { encrypted: true })).chat;
}

export const deviceOf = async (client) => (await client.encryption.devices()).find(({ current }) => current).id;

// Returns the text of a message, or the reason why it has none, such as "<no_key>".
export const textOf = ({ body, undecryptable }) => (undecryptable ? `<${undecryptable}>` : body);

// Waits until the client has received a message and no longer waits for its key, and returns the message.
export function receive(client, { chat, seq }) {
  return until(`${client.user} receives message ${seq} of ${chat}`, async () => {
    let message = client.received.findLast((one) => one.chat === chat && one.seq === seq);
    if (message?.undecryptable === 'waiting')
      [message] = (await client.history(chat, { before: seq + 1, limit: 1 })).messages;
    return message?.undecryptable !== 'waiting' && message;
  });
}

// Sends a text, asserts that all readers decrypt it, and returns the ack.
export async function deliver(sender, chat, body, ...readers) {
  const sent = await sender.send({ chat, body });
  for (const reader of readers) {
    const message = await receive(reader, sent);
    assert.deepEqual([textOf(message), message.encrypted], [body, true]);
  }
  return sent;
}

// Returns the texts of a whole chat, once none of them waits for its key.
export function readHistory(client, chat) {
  return until(`${client.user} has the keys of ${chat}`, async () => {
    const all = [];
    for (let page = { hasMore: true }; page.hasMore; all.unshift(...page.messages))
      page = await client.history(chat, { before: all[0]?.seq, limit: 200 });
    const texts = all.filter(({ kind }) => kind === 'text').map(textOf);
    return !texts.includes('<waiting>') && texts;
  });
}

// Runs `change`, and waits until it has reached the chat, which then has a new epoch.
export async function changeEpoch(member, chat, change) {
  const epoch = async () => (await member.request('keys.query', { chat })).epoch;
  const before = await epoch();
  await change();
  await until('the chat has a new epoch', async () => (await epoch()) !== before);
}

// Waits until the client shows exactly these texts. Unlike readHistory(), this also waits for keys that are sent late.
export async function eventuallyReads(client, chat, expected) {
  let texts;
  const isEqual = async () => {
    texts = await readHistory(client, chat);
    return texts.join() === expected.join();
  };
  await until(`${client.user} reads ${chat}`, isEqual, 60000).catch((error) => {
    if (texts) assert.deepEqual(texts, expected, `${client.user} reads ${texts} instead of ${expected}`);
    throw error;
  });
}

// Uses up the sender's share of a device's mailbox.
export async function fillMailbox(sender, chat, user, device) {
  const to = [{ user, messages: Array(1000).fill({ device, body: '{}' }) }];
  await until('the mailbox is full', async () => (await sender.request('keys.send', { chat, to })).full?.length);
}
