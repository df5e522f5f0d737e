// Compression, joined pages of chats and the window for a backlog, on the wire of a real server.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { inflateRawSync } from 'node:zlib';
import { BaseClient } from '../../web/client/client.js';
import { MemoryRows } from '../../web/client/storage/memory.js';
import { openPoll } from '../../web/client/transport/poll.js';
import { sleep, until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { frame, handshake, OP, Raw } from '../lib/ws.mjs';

const LONG = 'a long text '.repeat(400);
const sockets = [];
const repeat = (length, make) => Array.from({ length }, (_, i) => make(i));

// The server stops gracefully, so that a sanitizer can report leaks.
async function start(t, settings) {
  const server = await startServer({ settings });
  t.after(async () => {
    for (const socket of sockets.splice(0)) socket.destroy();
    assert.equal((await server.stop()).code, 0, server.log);
  });
  return server;
}

// Connects a device that never acknowledges. Each of its `events` has the `size` of its message, and `compressed`.
async function login(server, user, features, cursor) {
  const ws = new Raw('127.0.0.1', server.port);
  sockets.push(ws.socket);
  ws.send(handshake('127.0.0.1', { 'Sec-WebSocket-Extensions': 'permessage-deflate' }));
  await ws.head();
  const events = [];
  let ids = 0;
  async function find(matches) {
    while (!events.some(matches)) {
      const { opcode, payload } = await ws.whole();
      const compressed = opcode === OP.binary;
      const bytes = compressed ? inflateRawSync(payload.subarray(4)) : payload;
      if (compressed) assert.equal(payload.readUInt32BE(), bytes.length);
      for (const line of `${bytes}`.split('\n'))
        if (line) events.push({ ...JSON.parse(line), compressed, size: bytes.length });
    }
    return events.find(matches);
  }
  // Sends the requests in one message, and returns the response to the last one.
  async function ask(...requests) {
    const all = requests.map((one) => ({ client_msg_id: randomUUID(), ...one, id: ++ids }));
    ws.send(frame(OP.text, Buffer.from(all.map((one) => JSON.stringify(one)).join('\n'))));
    let response;
    for (const { id } of all) {
      response = await find((event) => event.id === id);
      assert.notEqual(response.type, 'error', response.message);
    }
    return response;
  }
  await ask({ type: 'hello', token: server.token(user), device: randomUUID(), features, cursor });
  return { events, find, ask };
}

const post = (server, user, path, frames, encoding = 'gzip') =>
  fetch(`${server.url}/v1/${path}`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${server.token(user)}`, 'Accept-Encoding': encoding },
    body: frames.map((one) => JSON.stringify(one)).join('\n'),
  }).then(async (response) => ({ gzip: response.headers.has('content-encoding'), text: await response.text() }));

test('downloads', { timeout: 300000 }, async (t) => {
  const server = await start(t, { EDGE_RATE: 100000, EDGE_BURST: 100000 });
  const ann = await login(server, 'ann', ['deflate', 'channels']);
  const plain = await login(server, 'ann', ['channels']);
  const { chat } = await ann.ask({ type: 'chat.create', name: 'Team', members: ['bob'] });
  const history = { type: 'history', chat };

  await t.test('only large responses are compressed, and only on request', async () => {
    assert.equal((await ann.ask(history)).compressed, false);
    await plain.ask({ type: 'send', chat, body: LONG });
    assert.equal((await ann.find(({ body }) => body === LONG)).compressed, false);
    const [packed, text] = [await ann.ask(history), await plain.ask(history)];
    assert.deepEqual([packed.compressed, text.compressed, packed.messages], [true, false, text.messages]);
    const identity = await post(server, 'ann', 'history', [{ chat }], 'identity');
    assert.equal(identity.gzip, false);
    assert.deepEqual(await post(server, 'ann', 'history', [{ chat }]), identity);
    for (const [features, encoding, gzip] of [
      [['deflate'], 'gzip', true],
      [['deflate'], 'gzip;q=0.5, identity', false],
      [['channels'], 'gzip', false],
    ]) {
      const poll = await post(server, 'bob', 'poll', [{ type: 'hello', device: randomUUID(), features }], encoding);
      assert.deepEqual([poll.gzip, poll.text.includes(LONG)], [gzip, true]);
    }
  });
  await t.test('a response says that it varies with Accept-Encoding', async () => {
    const { headers } = await fetch(`${server.url}/v1/chats`);
    assert.match(headers.get('vary'), /Accept-Encoding/);
  });
  await t.test("the SDK's long polls are compressed", async (t) => {
    const encodings = [];
    const spy = async (...args) => {
      const response = await fetch(...args);
      encodings.push(response.headers.get('content-encoding'));
      return response;
    };
    const open = (url, events) => openPoll(url, events, spy);
    const platform = { newId: randomUUID, open, rows: async () => new MemoryRows() };
    const client = new BaseClient({ url: server.url, user: 'bob', token: () => server.token('bob') }, platform);
    t.after(() => client.close());
    await client.connect();
    await until('a poll is compressed', () => encodings.includes('gzip'));
  });
  await t.test('a credential is not compressed with the texts that share its message', async () => {
    const upload = { type: 'upload', id: 1, chat, name: 'a.png', content_type: 'image/png', size: 1 };
    for (const secret of [upload, { type: 'chat.invite', id: 1, client_msg_id: 'i', chat }]) {
      const hello = { type: 'hello', device: secret.type, features: ['deflate'] };
      const poll = async (...frames) => {
        const { gzip, text } = await post(server, 'ann', 'poll', [hello, ...frames]);
        const events = text
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line));
        const { era, inbox_seq } = events.findLast((event) => event.era) ?? hello.cursor;
        const { session, answer } = events.at(-1);
        Object.assign(hello, { cursor: { era, inbox_seq }, last: { session, answer } });
        const hasSecret = events.some(({ url, invite }) => url || invite);
        assert.ok(!(gzip && hasSecret));
        return hasSecret && text.includes(LONG);
      };
      // A pong ends a poll at once, so the other responses accumulate until the next poll.
      await until('the credential shares a response', () => poll({ ...history, id: 2 }, secret, { type: 'ping' }));
    }
    await ann.ask(upload);
    assert.equal((await ann.ask(history)).compressed, true);
  });
  await t.test('up to five pages of chats are joined, and fewer large ones', async () => {
    const cat = await login(server, 'cat', ['deflate', 'channels']);
    await cat.ask(...repeat(13, (i) => ({ type: 'send', to: `peer${i}`, body: 'hi' })));
    const list = (fields) => cat.ask({ type: 'chats', ...fields });
    await until('all are listed', async () => (await list()).chats?.length === 13);
    const { chats } = await list();
    const after = ({ chats, next_page_token }) => ({ before: chats.at(-1).inbox_seq, page_token: next_page_token });
    const first = await list({ limit: 2, pages: 99 });
    const rest = await list({ limit: 2, pages: 5, ...after(first) });
    assert.deepEqual([first.chats, first.has_more], [chats.slice(0, 10), true]);
    assert.deepEqual([rest.chats, rest.has_more], [chats.slice(10), undefined]);
    for (const [encoding, length] of Object.entries({ identity: 2, gzip: 10 })) {
      const { text } = await post(server, 'cat', 'chats', [{ limit: 2, pages: 5 }], encoding);
      assert.equal(JSON.parse(text).chats.length, length);
    }
    await cat.ask(...repeat(3, (i) => ({ type: 'send', to: `peer${i}`, body: 'x'.repeat(90000) })));
    await cat.find(({ inbox_seq }) => inbox_seq === 16);
    const large = await list({ limit: 1, pages: 5 });
    assert.deepEqual([large.chats.length, (await list(after(large))).chats.length], [2, 11]);
  });
  await t.test('the window is larger only for a backlog of small entries', async () => {
    for (const [user, body, hundreds, wide] of [
      ['dan', 'hi', 21, 2048],
      ['eve', 'x'.repeat(1100), 3, 256],
    ]) {
      const writer = await login(server, user, []);
      const { era } = await writer.find(({ type }) => type === 'live');
      for (let i = 0; i < hundreds; i++) await writer.ask(...repeat(100, () => ({ type: 'send', to: user, body })));
      for (const [features, window] of [
        [['deflate', 'backlog'], wide],
        [['deflate'], 256],
      ]) {
        const { events, find, ask } = await login(server, user, features, { era });
        await find(({ inbox_seq }) => inbox_seq === window);
        await sleep(50);
        await ask({ type: 'chats' });
        const entries = events.filter(({ type }) => type === 'message');
        assert.equal(entries.length, window);
        assert.ok(entries.some(({ compressed }) => compressed));
        await ask({ type: 'ack', inbox_seq: window });
        await find(({ inbox_seq }) => inbox_seq === window + 1);
      }
    }
  });
  await t.test('pages whose every character is escaped stay below 5 MiB', async (t) => {
    const fay = await login(server, 'fay', []);
    const send = (to) => fay.ask({ type: 'send', to, body: '\u0001'.repeat(86000) });
    let sent;
    for (const to of ['a', 'b', 'c', 'd', 'd', 'd', 'd']) sent = await send(to);
    for (const request of [{ type: 'history', chat: sent.chat }, { type: 'chats' }]) {
      const { size } = await fay.ask(request);
      t.diagnostic(`${request.type}: ${size} bytes`);
      assert.ok(size > 2 ** 20 && size <= 5 * 2 ** 20);
    }
  });
});

test('compression stops at a rate limit per user, and leaves the one for searches alone', async (t) => {
  const server = await start(t, { EDGE_RATE: 1, EDGE_BURST: 60, EDGE_COMPRESS_HTTP: 'on' });
  const cat = await login(server, 'cat', []);
  const { chat } = await cat.ask({ type: 'chat.create', name: 'Team', members: ['ann', 'bob'] });
  const { chat: empty } = await cat.ask({ type: 'chat.create', name: 'Empty', members: ['bob'] });
  await cat.ask({ type: 'send', chat, body: '\u0001'.repeat(100000) }); // 600 kB of JSON cost 37 messages
  const pages = await Promise.all(['ann', 'ann', 'bob'].map((user) => post(server, user, 'history', [{ chat }])));
  assert.ok(pages.every(({ text }) => text.length > 600000));
  assert.deepEqual([pages[0].gzip !== pages[1].gzip, pages[2].gzip], [true, true]);
  for (let i = 0; i < 10; i++)
    assert.equal(JSON.parse((await post(server, 'bob', 'search', [{ chat: empty, query: 'a' }])).text).type, 'search');
});
