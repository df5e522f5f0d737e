// The long polling transport, and the fallback between WebSocket and long polling.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { BaseClient } from '../../web/client/client.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { withFallback } from '../../web/client/transport/fallback.js';
import { openPoll } from '../../web/client/transport/poll.js';
import { sleep, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

class PollingClient extends BaseClient {
  constructor(options) {
    super(options, { newId: randomUUID, open: openPoll, rows: async () => new MemoryRows() });
  }
}

test('polling and WebSocket clients exchange messages across a server crash', async () => {
  const real = await Real.up();
  const clients = [];
  try {
    const ann = real.client('ann', {}, PollingClient);
    const bob = real.client('bob');
    clients.push(ann, bob);
    for (const client of clients) {
      await client.connect();
      await until('the client is live', () => client.connection.live);
    }
    const told = [];
    ann.on('message', ({ body }) => void told.push(body));
    const { chat } = await ann.send({ to: 'bob', body: 'a0' });
    bob.open(chat);
    ann.open(chat);
    const sent = ['a0'];
    for (let i = 1; i <= 30; i++) {
      if (i === 15) await real.kill();
      ann.send({ chat, body: `a${i}` });
      bob.send({ chat, body: `b${i}` });
      sent.push(`a${i}`, `b${i}`);
      await sleep(20); // spreads the messages over several polls
      if (i === 15) await real.start();
    }
    await until(
      'all messages arrive',
      () => told.length === sent.length && bob.told.length === sent.length,
      60000,
      () => JSON.stringify([told, bob.told]),
    );
    assert.deepEqual(told, bob.told);
    assert.deepEqual([...told].sort(), [...sent].sort());
    assert.deepEqual(
      told.filter((body) => body.startsWith('a')),
      sent.filter((body) => body.startsWith('a')),
    );
    let typing = false;
    ann.on('typing', ({ users }) => (typing ||= users.includes('bob')));
    await until('ann sees bob typing', () => {
      bob.typing(chat);
      return typing;
    });
    await ann.read(chat);
    await until('bob gets the read receipt', () => bob.chat(chat).othersReadSeq === bob.chat(chat).last.seq);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await real.stop();
  }
});

test('polling starts after two failed WebSockets, and the transports alternate if both fail', () => {
  const ways = [];
  const way = (name) => (_, events) => {
    ways.push({ name, events });
    return { send() {}, close() {}, buffered: 0 };
  };
  const open = withFallback(way('socket'), way('poll'));
  const next = (isHeard, code = 1006) => {
    const wire = open('', { opened() {}, text() {}, closed() {} });
    const { name, events } = ways.at(-1);
    if (isHeard) events.text('');
    events.closed(code, '');
    wire.close(); // like a real session, close the transport after it fails
    return name;
  };
  assert.deepEqual([next(true), next(true), next(true)], ['socket', 'socket', 'socket']);
  assert.deepEqual(
    [next(false), next(false), next(true), next(true), next(false)],
    ['socket', 'socket', 'poll', 'poll', 'poll'],
  );
  assert.deepEqual(
    [next(false), next(false), next(false), next(true), next(true)],
    ['socket', 'poll', 'socket', 'poll', 'poll'],
  );
});

test('an HTTP error from a proxy is reported as the close reason', async () => {
  const closed = await new Promise((done) => {
    const wire = openPoll(
      'ws://host/v1/ws',
      { opened: () => wire.send('{"type":"hello","attempt":1}'), text() {}, closed: (...why) => done(why) },
      async () => new Response('<h1>Bad gateway</h1>', { status: 502 }),
    );
  });
  assert.deepEqual(closed, [4101, 'the server responded with HTTP 502']);
});

test('WebSockets are probed even if polling keeps reconnecting', async () => {
  const sockets = [];
  const openSocket = (_, events) => {
    sockets.push(events);
    return { send() {}, close() {}, buffered: 0 };
  };
  const openPoll = (_, events) => {
    setTimeout(() => {
      events.text('');
      events.closed(4101, '');
    }, 400);
    return { send() {}, close() {}, buffered: 0 };
  };
  const open = withFallback(openSocket, openPoll);
  const begin = () => open('', { opened() {}, text() {}, closed: () => isOver || setTimeout(begin, 1) });
  let isOver = false;
  begin();
  sockets[0].closed(1006, '');
  await until('a second WebSocket is opened', () => sockets.length === 2);
  sockets[1].closed(1006, '');
  await until('a WebSocket is probed', () => sockets.length > 2, 8000);
  isOver = true;
});

test('a WebSocket takes over from polling after a short server outage', async () => {
  const sockets = [];
  const told = [];
  const openSocket = (_, events) => {
    const socket = { events, said: [], send: (text) => socket.said.push(text), close() {}, buffered: 0 };
    sockets.push(socket);
    return socket;
  };
  const open = withFallback(openSocket, () => ({ send() {}, close: () => told.push('no more polls'), buffered: 0 }));
  const begin = () =>
    open('', { opened: () => told.push('opened'), text: (text) => told.push(text), closed: (code) => told.push(code) });
  for (let i = 0; i < 2; i++) {
    begin();
    sockets[i].events.closed(1006, ''); // the server is down
  }
  const wire = begin(); // uses long polling
  assert.equal(sockets.length, 2);
  await until('a WebSocket is probed', () => sockets.length === 3);
  sockets[2].events.opened();
  assert.deepEqual(told.splice(0), [1006, 1006], 'a probe that has only opened must not take over');
  sockets[2].events.text('{"type":"error"}');
  assert.deepEqual(told.splice(0), ['no more polls', 'opened'], 'the owner sees a new transport and no disconnect');
  wire.send('hello');
  sockets[2].events.text('welcome');
  assert.deepEqual([sockets[2].said.at(-1), told.splice(0)], ['hello', ['welcome']]);
  sockets[2].events.closed(1006, '');
  assert.deepEqual(told, [1006]);
  begin().close();
  assert.equal(sockets.length, 4, 'the next transport is a WebSocket');
});
