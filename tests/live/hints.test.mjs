// Tests hints (typing indicators and read counts) with real processes, including stalled and crashed nodes.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { WebSocket } from '../../examples/websocket.mjs';
import '../lib/browser_globals.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, sleep, until } from '../lib/cluster.mjs';

let cluster, ann, bob, cat, chat;

// Connects a device to a specific edge. The edges share a port, so this retries until it reaches that edge.
async function deviceAt(edge, user) {
  for (let i = 0; i < 100; i++) {
    const client = new Client(cluster, user, { device: `d${i}` });
    await client.start();
    if (client.node === edge) return client;
    client.stop();
  }
  throw new Error(`no connection reached ${edge}`);
}

const typists = (client) =>
  client.hints.filter((hint) => hint.type === 'typing').map((hint) => (hint.users ?? []).join());
const sendHint = (client, frame) => client.connection.send(JSON.stringify({ chat, ...frame }));

// Waits until the clients see ann typing. Repeats the hint, as clients do, because hints expire and may be lost.
const typeUntilShown = (...clients) =>
  until('ann is shown as typing', async () => {
    sendHint(ann, { type: 'typing' });
    await sleep(200);
    return clients.every((client) => typists(client).at(-1) === 'ann');
  });

before(async () => {
  cluster = await Cluster.up({ edges: 3, routers: 2 });
  await cluster.green();
  ann = await deviceAt('edge1', 'ann');
  bob = await deviceAt('edge2', 'bob');
  cat = await deviceAt('edge3', 'cat');
  ({ chat } = await ann.request('chat.create', { name: 'room', members: ['bob', 'cat'], client_msg_id: 'g' }));
  for (const client of [ann, bob, cat]) await client.request('focus', { chat });
});

after(async () => {
  for (const client of [ann, bob, cat]) client?.stop();
  await cluster?.stop();
});

test('a typing indicator reaches other edges and expires', async () => {
  await typeUntilShown(bob, cat);
  await until('the typing indicator ends', () => typists(bob).at(-1) === '');
  assert.deepEqual(typists(ann), []);
});

test('the sender receives the read count of the last message', async () => {
  const { seq } = await ann.send({ chat }, 'read this');
  for (const client of [bob, cat]) await client.request('read', { chat, seq });
  await until('ann has the read count', () =>
    ann.hints.some((hint) => hint.type === 'read.by' && hint.seq === seq && hint.count === 2),
  );
});

// The WebSocket that web/parley.js needs.
globalThis.WebSocket = class extends WebSocket {
  static OPEN = 1;
  get readyState() {
    return this.socket ? 1 : 0;
  }
};

test('web/parley.js reports typing indicators and read counts', async () => {
  const { Parley } = await import('../../web/parley.js');
  const open = (user) => {
    const parley = new Parley({
      url: `ws://127.0.0.1:${cluster.port}/v1/ws`,
      token: cluster.token(user),
      device: 'web',
      storage: null,
    });
    const [typing, read] = [[], []];
    parley.addEventListener('typing', ({ detail }) => typing.push(detail.users.join()));
    parley.addEventListener('read_by', ({ detail }) => read.push(`${detail.seq} ${detail.count}`));
    parley.focus(chat); // sent once the client is connected
    return new Promise((done) => {
      parley.addEventListener('live', () => done({ parley, typing, read }));
      parley.connect();
    });
  };
  const [one, other] = [await open('ann'), await open('bob')];
  try {
    one.parley.typing(chat);
    await until('bob sees ann typing', () => other.typing.at(-1) === 'ann');
    const { seq } = await one.parley.send({ chat, body: 'typed' });
    await until('the message ends the typing indicator', () => other.typing.at(-1) === '');
    await other.parley.read(chat, seq);
    await until('ann sees that bob has read it', () => one.read.includes(`${seq} 1`));
    assert.deepEqual(one.typing, []);
  } finally {
    one.parley.close();
    other.parley.close();
  }
});

test('a stalled edge does not delay hints for other edges', async () => {
  cluster.signal('edge3', 'SIGSTOP');
  try {
    for (let round = 0; round < 3; round++) {
      await typeUntilShown(bob);
      sendHint(ann, { type: 'typing', off: true });
      await until('the typing indicator ends', () => typists(bob).at(-1) === '');
      // A read count is sent once and does not expire, so nothing can hide its loss.
      const { seq } = await bob.send({ chat }, 'read this');
      await ann.request('read', { chat, seq });
      await until('bob has the read count', () =>
        bob.hints.some((hint) => hint.type === 'read.by' && hint.seq === seq && hint.count === 1),
      );
    }
  } finally {
    cluster.signal('edge3', 'SIGCONT');
  }
});

test('typing indicators recover after a router crash', async () => {
  for (const name of ['router1', 'router2']) {
    await typeUntilShown(bob);
    await cluster.kill(name);
    await until('the typing indicator expires', () => typists(bob).at(-1) === '');
    await typeUntilShown(bob); // through the other router
    sendHint(ann, { type: 'typing', off: true });
    await until('the typing indicator ends', () => typists(bob).at(-1) === '');
    cluster.start(name);
    await cluster.green();
  }
  const [, frames] = await cluster.metric(/^parley_hints_frames_total\{node="edge2",way="in"\} (\d+)$/m);
  assert.ok(Number(frames) > 5);
});
