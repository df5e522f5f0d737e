// Streamed messages in both SDKs, against a real server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';
import { startStream, view } from './lib/stream.mjs';

let real;
let backend;
let reader; // unlike `backend`, it may read
const clients = [];
before(async () => {
  real = await Real.up(() => ({ EDGE_STREAM_MESSAGES: 'anyone' }));
  backend = new Backend({ url: real.url, key: real.command('key', 'make', 'bot', '--rights', 'send,as') });
  reader = new Backend({ url: real.url, key: real.command('key', 'make', 'reader', '--rights', 'read,send,as') });
  await real.restart();
});
afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));
after(() => real.stop());

test('every request of a stream keeps appUser', async () => {
  const message = { as: 'app', appUser: true, to: 'flagged', clientMsgId: 'flagged' };
  await reader.stream(message, []);
  const { chat } = await reader.stream(message, ['new'], { restart: true });
  assert.equal((await reader.call('history', { chat, messagesOnly: true })).messages.at(-1).body, 'new');
});

async function enter(user, options) {
  clients.push(await real.enter(user, options));
  return clients.at(-1);
}

async function setUp(create = 'createGroup') {
  const [ann, bob] = [await enter('ann'), await enter('bob')];
  const { chat } = await ann[create]('Help', ['bob']);
  await until('bob has the chat', () => bob.chat(chat));
  return { ann, bob, chat, sees: view(bob, chat) };
}

for (const create of ['createGroup', 'createChannel'])
  test(`${create}: viewers, late viewers and new devices follow the text`, async () => {
    const { ann, bob, chat, sees } = await setUp(create);
    await ann.setRules(chat, { disappearS: 600 });
    const late = await enter('bob');
    const pieces = startStream(ann, { chat, metadata: { model: 'small' } });
    pieces.write('One');
    await sees('One', 'open');
    const all = [sees, view(ann, chat), view(late, chat), view(await enter('bob'), chat)];
    for (const one of all) await one('One', 'open');
    const long = '😀'.repeat(6000);
    pieces.write(long);
    for (const one of all) await one(`One${long}`, 'open');
    pieces.end('.');
    assert.equal(await pieces.result, 'finished');
    for (const one of all) {
      const { editedMs, expiresMs, metadata } = await one(`One${long}.`, 'finished');
      assert.deepEqual([editedMs, expiresMs > 0, metadata], [undefined, true, { model: 'small' }]);
    }
    assert.deepEqual([bob.chat(chat).unread, bob.chat(chat).last.stream], [1, 'finished']);
  });

test('a device that was offline ends up with the final text, also after an edit', async () => {
  const { ann, chat } = await setUp();
  const away = await enter('bob', { file: join(real.data, 'bob.log') });
  const sees = view(away, chat);
  await away.history(chat);
  for (const edit of [undefined, 'edited']) {
    await away.close();
    await ann.send({ chat, body: 'While this is stored, the start and the end arrive as one batch.' });
    const { seq } = await backend.stream({ chat, as: 'ann' }, ['a', 'b']);
    if (edit) await ann.edit(chat, seq, edit);
    await away.connect();
    await sees(edit ?? 'ab', 'finished');
  }
});

test('a stop or a deletion reaches the sender and closes its iterator', async () => {
  const { ann, bob, chat, sees } = await setUp();
  for (const [end, result, ...shown] of [
    [(seq) => bob.stopStream(chat, seq), 'stopped', 'a', 'stopped'],
    [(seq) => ann.remove(chat, seq), 'not_found'],
  ]) {
    const pieces = startStream(backend, { chat, as: 'ann' });
    pieces.write('a');
    await end((await sees('a', 'open')).seq);
    pieces.write('b');
    assert.equal(await pieces.result, result);
    pieces.write('c');
    await until('the iterator is closed', () => pieces.destroyed);
    await sees(...shown);
  }
});

test('a stream ends for a user who leaves, is removed or blocks the sender', async () => {
  const direct = async (user) => {
    const [ann, bob] = [await enter('ann'), await enter(user)];
    const { chat } = await bob.send({ to: 'ann', body: 'Hello' });
    await until('both have the chat', () => ann.chat(chat) && bob.chat(chat));
    return { ann, bob, chat, sees: view(bob, chat) };
  };
  const leave = ({ bob, chat }) => bob.leave(chat);
  for (const [start, end] of [
    [() => setUp(), leave],
    [() => setUp(), ({ ann, chat }) => ann.removeMembers(chat, ['bob'])],
    [() => direct('cem'), leave],
    [() => direct('dan'), ({ bob }) => bob.block('ann')],
  ]) {
    const scene = await start();
    const { ann, bob, chat, sees } = scene;
    const pieces = startStream(ann, { chat });
    pieces.write('a');
    const { seq } = await sees('a', 'open');
    const states = [];
    bob.on('changed', (one) => void (one.chat === chat && states.push(one.stream)));
    await end(scene);
    await until('the stream is reported as ended', () => states.at(-1) === 'interrupted');
    assert.notEqual(bob.chat(chat).last?.stream, 'open');
    const { messages } = await bob.history(chat);
    assert.equal(messages.find((one) => one.seq === seq).stream, 'interrupted');
    pieces.end();
    await pieces.result;
  }
});

test('a failing iterator and an abort mark the message as interrupted', async () => {
  const { ann, chat, sees } = await setUp();
  async function* failing() {
    yield 'a';
    throw new RangeError('the model failed');
  }
  await assert.rejects(ann.stream({ chat }, failing()), RangeError);
  await sees('a', 'interrupted');
  const controller = new AbortController();
  const pieces = startStream(backend, { chat, as: 'ann' }, { signal: controller.signal });
  pieces.write('b');
  await sees('b', 'open');
  controller.abort();
  assert.equal(await pieces.result, 'AbortError');
  await sees('b', 'interrupted');
});

test('a repeated call neither disturbs an open stream nor stores a second message', async () => {
  const { chat, sees } = await setUp();
  const message = { chat, as: 'ann', clientMsgId: 'reply' };
  const pieces = startStream(backend, message);
  for (const text of ['a', 'aa']) {
    pieces.write('a');
    await sees(text, 'open');
    await assert.rejects(backend.stream(message, ['other']), { name: 'conflict' });
  }
  pieces.end();
  const { seq } = await sees('aa', 'finished');
  assert.equal((await backend.stream(message, ['other'])).seq, seq);
});

test('a failure before the first word leaves nothing unread', async () => {
  const { bob, chat } = await setUp();
  async function model() {
    await until('the start is unread', () => bob.chat(chat).unread === 1);
    throw new RangeError('the model failed');
  }
  await assert.rejects(backend.stream({ chat, as: 'ann' }, model), RangeError);
  await until('nothing is unread', () => bob.chat(chat).unread === 0);
});

test('a stop cancels a running tool call', async () => {
  const { bob, chat, sees } = await setUp();
  let cancelled;
  const result = backend.stream({ chat, as: 'ann' }, async function* (signal) {
    yield 'a';
    cancelled = await once(signal, 'abort');
  });
  await bob.stopStream(chat, (await sees('a', 'open')).seq);
  assert.equal((await result).state, 'stopped');
  await until('the tool is cancelled', () => cancelled);
});

for (const kind of ['Backend', 'Client'])
  test(`${kind}: restart replaces open and interrupted replies, and keeps a finished one`, async () => {
    const { ann, bob, chat, sees } = await setUp();
    const [sender, as] = kind === 'Client' ? [ann] : [backend, { as: 'ann' }];
    const [message, options] = [{ chat, clientMsgId: 're', ...as }, { restart: true }];
    const crashed = startStream(sender, message, options);
    crashed.write('first');
    await sees('first', 'open');
    await assert.rejects(sender.stream(message, ['second', {}], options), { name: 'invalid' });
    await sees('second', 'interrupted');
    crashed.write('late');
    assert.equal(await crashed.result, 'not_found');
    const { seq } = await sender.stream(message, ['third'], options);
    assert.equal((await sender.stream(message, assert.fail, options)).seq, seq);
    await sees('third', 'finished');
    await until('one reply is unread', () => bob.chat(chat).unread === 1);
  });

test('Backend: restart replaces a finished reply that is empty, if the key may read it', async () => {
  const { bob, chat, sees } = await setUp();
  const message = { chat, clientMsgId: 're', as: 'ann', moderated: true };
  const { seq } = await reader.stream(message, []);
  assert.equal((await reader.stream(message, ['without restart'])).seq, seq);
  assert.equal((await backend.stream(message, assert.fail, { restart: true })).seq, seq);
  assert.equal((await reader.stream(message, ['new'], { restart: true })).clientMsgId, 're.2');
  assert.equal((await reader.stream(message, assert.fail, { restart: true })).clientMsgId, 're.2');
  await sees('new', 'finished');
  await until('one reply is unread', () => bob.chat(chat).unread === 1);
});

test('Backend: restart keeps a reply with only metadata, a file or edited text, and a stopped or hidden one', async () => {
  const { chat } = await setUp();
  for (const kind of ['metadata', 'file', 'edited', 'hidden', 'stopped']) {
    const attachments = kind === 'file' ? [{ ref: 'app:1', contentType: 'image/png', size: 1 }] : undefined;
    const message = { chat, clientMsgId: kind, as: 'ann', attachments };
    const { seq } = await reader.call('send', { ...message, stream: true });
    const place = { chat, seq, as: 'ann' };
    if (kind === 'stopped') await reader.call('stream.stop', place);
    await reader.call('stream.finish', { ...place, ...(kind === 'metadata' && { metadataPatch: { tool: 'search' } }) });
    if (kind === 'edited' || kind === 'hidden') await reader.call('message.edit', { ...place, body: 'later' });
    if (kind === 'hidden') await reader.call('message.delete', { ...place, forMe: true });
    assert.equal((await reader.stream(message, assert.fail, { restart: true })).seq, seq, kind);
  }
});

// Connects bob through a relay that counts the bytes he downloads. It can hide pieces by changing their type.
async function meteredViewer(t, losesPiece) {
  const meter = { bytes: 0 };
  const url = new URL(real.wsUrl);
  const { port, hostname } = url;
  const relay = createServer((client) => {
    const server = client.pipe(connect(port, hostname));
    for (const socket of [client, server]) socket.on('error', () => {});
    server.on('close', () => client.destroy());
    server.on('data', (bytes) => {
      meter.bytes += bytes.length;
      const text = bytes.toString('latin1').replace(/stream\.piece/g, (type) => (losesPiece() ? 'stream.other' : type));
      client.write(text, 'latin1');
    });
  });
  await once(relay.listen(0, hostname), 'listening');
  t.after(() => void relay.close());
  url.port = relay.address().port;
  return Object.assign(meter, { client: await enter('bob', { url: url.href }) });
}

for (const cause of ['large pieces', 'lost pieces', 'a new member'])
  test(`a viewer downloads at most four times the text despite ${cause}`, async (t) => {
    let hints = 0;
    const ann = await enter('ann');
    const meter = await meteredViewer(t, () => cause === 'lost pieces' && hints++ % 2 === 0);
    const { chat } = await ann.request('chat.create', {
      clientMsgId: cause.replaceAll(' ', '-'),
      members: ['bob'],
      history: 'from_join',
    });
    await until('bob has the chat', () => meter.client.chat(chat));
    const call = (type, fields) => backend.call(type, { chat, as: 'ann', ...fields });
    const { seq } = await call('send', { stream: true });
    if (cause === 'a new member') await ann.addMembers(chat, ['late']);
    let [text, index, shown] = ['', 0];
    meter.client.on('changed', (message) => void (shown = message));
    meter.client.open(chat);
    meter.bytes = 0;
    const append = (piece) => call('stream.append', { seq, index: ++index, text: piece });
    for (const count of [20000, ...Array(5).fill(cause === 'large pieces' ? 2100 : 1)]) {
      text += '😀'.repeat(count);
      await append('😀'.repeat(count));
      await until('bob sees the text', async () => (await append('')) && shown?.body === text);
    }
    await call('stream.finish', { seq });
    await until('bob sees the end', () => shown.stream === 'finished');
    assert.ok(meter.bytes < 4 * Buffer.byteLength(text), `downloaded ${meter.bytes} bytes`);
  });

test('a stream continues after the server is killed', async () => {
  const { ann, chat, sees } = await setUp();
  const pieces = startStream(ann, { chat });
  pieces.write('a');
  await sees('a', 'open');
  pieces.write('b');
  await real.kill();
  pieces.write('c');
  await real.start();
  await sees('abc', 'open');
  pieces.end();
  await sees('abc', 'finished');
});
