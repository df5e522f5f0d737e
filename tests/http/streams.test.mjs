// Tests streamed messages at the protocol level, with both webhooks.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { post, Session } from '../lib/old_data.mjs';
import { startServer } from '../lib/server.mjs';

const checked = [];
const events = [];
const sessions = [];
let server, backend;

function verdict({ body = '' }) {
  checked.push(body);
  if (body.includes('forbidden')) return { refuse: 'Not here.' };
  if (body.includes('confidential')) return { body: '[removed]' };
  return body.includes('darn') ? { body: body.replaceAll('darn', '*') } : {};
}

before(async () => {
  backend = createServer(async (request, response) => {
    const hook = JSON.parse(Buffer.concat(await request.toArray()));
    for (const event of hook.events ?? []) events.push({ chat: hook.chat, ...event });
    const failure = hook.before?.stream === 'finished' && /^status (\d+)/.exec(hook.before.body);
    if (failure) response.statusCode = Number(failure[1]);
    response.end(JSON.stringify(hook.before ? verdict(hook.before) : {}));
  });
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  const settings = { EDGE_STREAM_MESSAGES: 'anyone', EDGE_ENCRYPT_CHATS: 'anyone', PUSH_ALLOW: '127.0.0.0/8' };
  server = await startServer({ settings });
  writeFileSync(join(server.data, 'hook.key'), `whsec_${randomBytes(32).toString('base64')}\n`, { mode: 0o600 });
  const target = `url = "http://127.0.0.1:${backend.address().port}/"\n        secret_file = hook.key`;
  appendFileSync(
    join(server.data, 'cluster.conf'),
    `
hook
    moderation
        ${target}
        before_default = refuse
        before_ms = 5000
    app
        ${target}
        events = "message changed stream"
`,
  );
  await server.restart();
});

after(async () => {
  for (const session of sessions) session.close();
  await server?.stop();
  backend.closeAllConnections();
  backend.close();
});

const call = (user, type, fields) => post(server, type, { client_msg_id: randomUUID(), ...fields }, server.token(user));
const error = async (...args) => (await call(...args)).name;

async function ok(...args) {
  const frame = await call(...args);
  assert.notEqual(frame.type, 'error', JSON.stringify(frame));
  return frame;
}

const create = async (options) => (await ok('ann', 'chat.create', { members: ['bob', 'cat'], ...options })).chat;

async function start(chat, options) {
  const at = { chat, seq: (await ok('ann', 'send', { chat, stream: true, ...options })).seq };
  let index = 0;
  return {
    at,
    append: (text) => call('ann', 'stream.append', { ...at, index: ++index, text }),
    finish: () => ok('ann', 'stream.finish', at),
    read: async (user = 'bob') => (await ok(user, 'history', { chat, around: at.seq, limit: 1 })).messages[0],
  };
}

async function connect(user, hello) {
  const session = await Session.open(server, user, `d${sessions.length}`, hello);
  sessions.push(session);
  return session;
}

/** Opens the chat, and returns a function that waits for the piece with a given index. */
async function watch(user, stream) {
  const session = await connect(user, { features: ['streams', 'channels'] });
  const pieces = () => session.ofType('stream.piece');
  await session.request('focus', { chat: stream.at.chat });
  await server.until('the focus applies', async () => (await stream.append('')) && pieces().length);
  return async (index) => {
    await server.until('the piece arrives', () => pieces().at(-1).index === index);
    return pieces().at(-1);
  };
}

for (const channel of [false, true]) {
  test(`readers of a ${channel ? 'channel' : 'group'} see each piece, and one message`, async () => {
    const chat = await create({ channel });
    const stream = await start(chat);
    const piece = await watch('bob', stream);
    const long = 'x'.repeat(8193);
    for (const text of ['Grüße, ze', 'bra '])
      assert.equal((await piece((await stream.append(text)).pieces)).text, text);
    const { index, reload } = await piece((await stream.append(long)).pieces);
    const open = await stream.read('cat');
    assert.deepEqual([reload, open.stream, open.pieces, open.body], [true, 'open', index, `Grüße, zebra ${long}`]);
    await stream.finish();
    const final = await stream.read();
    assert.deepEqual([final.stream, final.body, final.edited_ms], ['finished', open.body, undefined]);
    assert.equal((await ok('bob', 'chat.get', { chat })).unread, 1);
    assert.equal((await ok('bob', 'search', { chat, query: 'zebra' })).messages.length, 1);
  });
}

test('a patch is part of its piece, hidden from later members, and adds no webhook event', async () => {
  const app = (type, fields) => post(server, type, fields, server.token('ann', { app: true }));
  const chat = await create({ history: 'from_join' });
  await app('send', { chat, client_msg_id: 'silent', body: 'opened', silent: true });
  const stream = await start(chat);
  const piece = await watch('bob', stream);
  const index = (await stream.append('')).pieces + 1;
  const first = { ...stream.at, index, text: 'a', metadata_patch: { tool: 1 } };
  assert.equal(await error('ann', 'stream.append', first), 'denied');
  assert.equal(await error('ann', 'stream.finish', { ...stream.at, metadata_patch: first.metadata_patch }), 'denied');
  for (const _ of ['first', 'retry']) assert.equal((await app('stream.append', first)).pieces, index);
  assert.equal((await app('stream.append', { ...first, metadata_patch: { tool: 2 } })).name, 'conflict');
  assert.deepEqual((await piece(index)).metadata, { tool: 1 });

  await ok('ann', 'chat.add', { chat, members: ['eve'] });
  await app('stream.append', { ...stream.at, index: index + 1, metadata_patch: { tool: 3 } });
  const { reload, metadata } = await piece(index + 1);
  assert.deepEqual([reload, metadata], [true, undefined]);
  const finish = (source) => app('stream.finish', { ...stream.at, metadata_patch: { source } });
  assert.match((await finish('x'.repeat(8175))).message, /result exceeds/);
  await finish('x');
  await ok('ann', 'send', { chat, body: 'last' });
  const own = () => events.filter((event) => event.chat === chat && event.type === 'message');
  await server.until('the events arrive', () => own().at(-1)?.body === 'last');
  const [silent, end, ...rest] = own();
  assert.deepEqual([silent.silent, silent.imported], [true, undefined]);
  assert.deepEqual([end.metadata, rest.length], [{ source: 'x', tool: 3 }, 1]);
});

test('a patch after the end is stored, reported or rejected', async () => {
  const app = (type, fields) => post(server, type, fields, server.token('ann', { app: true }));
  const chat = await create();
  const stored = async ({ seq }) => (await ok('bob', 'history', { chat, around: seq, limit: 1 })).messages[0];

  const stream = await start(chat);
  const { at } = stream;
  const piece = { ...at, index: 1, text: 'a', metadata_patch: { tool: 1 } };
  await app('stream.append', piece);
  await ok('bob', 'stream.stop', at);
  const late = await app('stream.append', { ...piece, index: 2, metadata_patch: { tool: 2 } });
  assert.deepEqual([late.state, late.pieces, late.patch_ignored], ['stopped', 1, true]);
  const finish = () => app('stream.finish', { ...at, metadata_patch: { tool: null, cite: 1 } });
  for (const _ of ['first', 'retry']) {
    const { state, patch_ignored } = await finish();
    assert.deepEqual([state, patch_ignored], ['stopped', undefined]);
  }
  assert.equal((await app('stream.append', piece)).patch_ignored, true);
  const { body, metadata, stream: state } = await stored(at);
  assert.deepEqual([body, metadata, state], ['a', { cite: 1 }, 'stopped']);
  await app('message.edit', { ...at, client_msg_id: 'later', metadata_only: true, metadata_patch: { cite: 2 } });
  assert.equal((await finish()).patch_ignored, true);
  assert.deepEqual((await stored(at)).metadata, { cite: 2 });

  const finished = await start(chat);
  await finished.append('b');
  await ok('ann', 'stream.finish', finished.at);
  const { name, message } = await app('stream.append', { ...finished.at, index: 2, metadata_patch: { tool: 3 } });
  assert.deepEqual([name, /message\.edit/.test(message)], ['conflict', true]);
  assert.equal((await stored(finished.at)).metadata, undefined);
  await app('message.edit', { ...finished.at, client_msg_id: 'edit', metadata_only: true, metadata_patch: { a: 2 } });
  const retry = await app('stream.finish', { ...finished.at, metadata_patch: { a: 1 } });
  assert.deepEqual([retry.state, retry.patch_ignored], ['finished', true]);
});

test('a device that catches up gets the final text, whatever its features', async () => {
  const first = await connect('dan', {});
  await server.until('the device is live', () => first.ofType('live').length);
  const { era, inbox_seq } = first.ofType('live')[0];
  const stream = await start(await create({ members: ['dan'] }));
  for (const text of ['one ', 'two']) await stream.append(text);
  await stream.finish();
  await server.until('the end is delivered', () => first.ofType('message').length === 3);
  const texts = (session) =>
    session
      .ofType('message')
      .filter(({ body }) => body)
      .map(({ kind, body }) => `${kind}: ${body}`);
  assert.deepEqual(texts(first), ['text: one two']);
  for (const [features, kinds] of [
    [['streams'], ['edited']],
    [['edits'], ['text', 'edited']],
    [[], ['text']],
  ]) {
    const session = await connect('dan', { features, cursor: { era, inbox_seq } });
    await server.until('the device has caught up', () => session.ofType('live').length);
    assert.deepEqual(
      texts(session),
      kinds.map((kind) => `${kind}: one two`),
    );
  }
});

test('a piece is stored once and in order, also across a crash', async () => {
  const { at, append, read } = await start(await create());
  await append('one');
  await server.kill();
  await server.start();
  assert.equal((await ok('ann', 'stream.append', { ...at, index: 1, text: 'one' })).pieces, 1);
  for (const [index, name] of [
    [0, 'invalid'],
    [1, 'conflict'],
    [3, 'conflict'],
  ])
    assert.equal(await error('ann', 'stream.append', { ...at, index, text: 'other' }), name);
  assert.equal((await append('x'.repeat(99998))).name, 'text_too_long');
  assert.equal((await read()).body, 'one');
});

test('moderation checks the accumulated text, and can rewrite or reject it', async () => {
  const stream = await start(await create());
  const piece = await watch('bob', stream);
  assert.equal((await piece((await stream.append('darn da')).pieces)).text, '* da');
  assert.equal((await piece((await stream.append('rn forb')).pieces)).reload, true);
  assert.equal((await stream.append('idden')).message, 'Not here.');
  assert.deepEqual(checked.slice(-3), ['darn da', '* darn forb', '* * forbidden']);
  const message = await stream.read();
  assert.deepEqual([message.stream, message.body], ['interrupted', '* * forb']);
});

test('a stream that its sender hides continues for the others, and is still moderated', async () => {
  const chat = await create();
  const stream = await start(chat);
  await stream.append('oh da');
  await ok('ann', 'message.delete', { chat, seq: (await stream.read()).seq, for_me: true });
  assert.equal((await stream.append('rn')).pieces, 2);
  assert.equal((await stream.read()).body, 'oh *');
});

test('the webhook gets one event, in order, with a seq that requests accept', async () => {
  const chat = await create();
  const stream = await start(chat);
  await stream.append('answer');
  await ok('bob', 'send', { chat, body: 'meanwhile' });
  await stream.finish();
  const received = () => events.filter((event) => event.chat === chat && event.type === 'message');
  await server.until('the event arrives', () => received().some(({ seq }) => seq === 4));
  assert.deepEqual(
    received().map((event) => [event.seq, event.kind, event.body, event.ref_seq, event.stream]),
    [
      [3, 'text', 'meanwhile', undefined, undefined],
      [4, 'text', 'answer', 2, 'finished'],
    ],
  );
  await ok('bob', 'send', { chat, body: 'thanks', reply_to: 4 });
  assert.equal((await stream.read()).replies, 1);
  await ok('ann', 'message.delete', { chat, seq: 4 });
  assert.equal((await stream.read()).deleted, true);
});

test('a reader stops a stream; in a channel, only the one who asked', async () => {
  for (const channel of [false, true]) {
    const chat = await create({ channel });
    await ok('ann', 'chat.rules', { chat, post: 'member' });
    const { seq } = await ok('bob', 'send', { chat, body: 'question' });
    const { at, append, read } = await start(chat, { reply_to: seq });
    await append('kept');
    assert.equal(await error('cat', 'stream.stop', at), channel ? 'denied' : undefined);
    await ok('bob', 'stream.stop', at);
    assert.equal((await append(' dropped')).state, 'stopped');
    assert.equal((await read()).body, 'kept');
  }
});

test('other members cannot write to a stream, and muted ones cannot stop it', async () => {
  const { at, read } = await start(await create());
  await ok('ann', 'chat.ban', { chat: at.chat, user: 'cat', mute: true });
  assert.equal(await error('bob', 'stream.append', { ...at, index: 1, text: 'x' }), 'denied');
  assert.equal(await error('bob', 'stream.finish', at), 'denied');
  assert.equal(await error('cat', 'stream.stop', at), 'denied');
  assert.equal((await read()).stream, 'open');
});

test('an open stream cannot be edited or forwarded, and deletion ends it', async () => {
  const { at, append } = await start(await create());
  assert.match((await call('ann', 'message.edit', { ...at, body: 'x' })).message, /until its stream has ended/);
  assert.match((await call('bob', 'send', { to: 'cat', forward: at })).message, /until its stream has ended/);
  assert.equal(await error('ann', 'send', { chat: at.chat, stream: true, body: 'x' }), 'invalid');
  await ok('ann', 'message.delete', at);
  assert.equal((await append('late')).name, 'not_found');
});

test('pieces reach neither former members nor those who may not read the message', async () => {
  const chat = await create({ history: 'from_join' });
  const stream = await start(chat);
  await ok('ann', 'chat.remove', { chat, members: ['cat'] });
  await stream.append('secret');
  assert.equal((await stream.read('cat')).body, undefined);
  await ok('ann', 'chat.add', { chat, members: ['eve'] });
  const piece = await watch('eve', stream);
  assert.equal((await piece((await stream.append('secret')).pieces)).text, undefined);
  assert.equal((await piece((await stream.append('')).pieces)).reload, undefined);
});

test('encryption interrupts a stream and rejects new ones', async () => {
  const chat = await create({ history: 'from_join' });
  const stream = await start(chat);
  await stream.append('early');
  await ok('ann', 'chat.rules', { chat, encrypted: 'on' });
  assert.equal((await stream.append('plain')).name, 'encryption_required');
  assert.equal((await stream.read()).stream, 'interrupted');
  assert.equal(await error('ann', 'send', { chat, stream: true }), 'encryption_required');
});

test('history omits the known text, unless the offset is wrong or moderation has changed that text', async () => {
  const { at, append, finish } = await start(await create());
  const rest = async (known_pieces, known_bytes) => {
    const page = await ok('bob', 'history', { chat: at.chat, around: at.seq, limit: 1, known_pieces, known_bytes });
    return `${page.body_from ?? 0}:${page.messages[0].body ?? ''}`;
  };
  for (const text of ['ä', 'da']) await append(text);
  assert.deepEqual([await rest(1, 2), await rest(2, 4)], ['2:da', '4:']);
  assert.deepEqual([await rest(1, 1), await rest(2, 5), await rest(3, 2)], Array(3).fill('0:äda'));
  for (const text of ['rn it', '!']) await append(text);
  assert.deepEqual([await rest(2, 4), await rest(3, 6)], ['0:ä* it!', '6:!']);
  await finish();
  assert.equal(await rest(3, 6), '0:ä* it!');
});

test('a moderated writer can replay its pieces, but gets no success for another text', async () => {
  const { at, append } = await start(await create());
  const replay = (index, text) => error('ann', 'stream.append', { ...at, index, text });
  for (const text of ['one', 'two']) await append(text);
  assert.deepEqual([await replay(1, 'one'), await replay(1, 'other')], [undefined, 'conflict']);
  for (const text of ['darn', 'four']) await append(text);
  assert.equal(await replay(3, 'darn'), undefined);
  // After a rewrite, only `pieces` shows that the request stored nothing.
  assert.equal((await ok('ann', 'stream.append', { ...at, index: 1, text: 'other' })).pieces, 4);
});

test('the event `stream` has the new text while the stream is open', async () => {
  const { at, append } = await start(await create());
  const received = () => events.filter(({ chat }) => chat === at.chat);
  for (const text of ['ä', 'da', 'rn']) {
    const { pieces } = await append(text);
    await server.until('the event arrives', () => received().length === pieces);
  }
  assert.deepEqual(
    received().map(({ type, user, seq, text_from = 0, text }) => `${type} ${user} ${seq} ${text_from}:${text}`),
    ['stream ann 2 0:ä', 'stream ann 2 2:da', 'stream ann 2 0:ä*'],
  );
});

test('config check warns if streams can bypass the message webhook', (t) => {
  const path = join(server.data, 'cluster.conf');
  const warns = (env) => {
    const options = { env: { ...server.env, ...env }, encoding: 'utf8' };
    const { stdout, stderr } = spawnSync(server.binary, ['config', 'check', path], options);
    return /tenant default: a user can stream/.test(stdout + stderr);
  };
  assert.equal(warns(), false);
  const conf = readFileSync(path, 'utf8');
  t.after(() => writeFileSync(path, conf));
  writeFileSync(path, conf.replace('changed stream', 'changed'));
  assert.deepEqual([warns(), warns({ PARLEY_EDGE_STREAM_MESSAGES: undefined })], [true, false]);
});

for (const channel of [false, true])
  test(`slow mode in a ${channel ? 'channel' : 'group'} leaves streams to its admins`, async () => {
    const chat = await create({ channel });
    await ok('ann', 'chat.rules', { chat, post: 'member' });
    const { seq } = await ok('bob', 'send', { chat, stream: true });
    await ok('ann', 'chat.rules', { chat, slow_s: 3600 });
    assert.match((await call('bob', 'stream.append', { chat, seq, index: 1, text: 'x' })).message, /Slow mode/);
    assert.equal(await error('cat', 'send', { chat, stream: true }), 'unsupported');
    await ok('cat', 'send', { chat, body: 'instead' });
    assert.equal((await (await start(chat)).append('x')).pieces, 1);
  });

test('with stream_overlap, moderation gets a window for each piece and the whole text at the end', async () => {
  await server.restart({ EDGE_STREAM_OVERLAP: 3 });
  const chat = await create();
  const stream = await start(chat);
  for (const text of ['one 😀da', 'rn two', '!']) await stream.append(text);
  for (let i = 0; i < 2; i++) await stream.finish();
  assert.deepEqual(checked.slice(-4), ['one 😀da', '😀darn two', 'two!', 'one 😀* two!']);
  assert.equal((await stream.read()).body, 'one 😀* two!');

  const [rewritten, refused] = [await start(chat), await start(chat)];
  for (const text of ['confid', 'ential!']) await rewritten.append(text);
  await rewritten.finish();
  assert.equal((await rewritten.read()).body, '[removed]');
  for (const text of ['forbid', 'den']) await refused.append(text);
  assert.equal((await call('ann', 'stream.finish', refused.at)).message, 'Not here.');
  assert.equal((await refused.read()).deleted, true);
});

test('a failure of the final moderation call keeps the approved text', async () => {
  const finishWith = async (status) => {
    const { at, append, read } = await start(await create());
    const text = `status ${status}`.padEnd(17000, '.');
    await append(text);
    const { state, name } = await call('ann', 'stream.finish', at);
    assert.equal((await read()).body, text);
    return state ?? name;
  };
  assert.deepEqual([await finishWith(413), await finishWith(500)], ['finished', 'unavailable']);
  const path = join(server.data, 'cluster.conf');
  writeFileSync(path, readFileSync(path, 'utf8').replace('before_default = refuse', 'before_default = allow'));
  await server.restart({ EDGE_STREAM_OVERLAP: 3 });
  for (const status of [400, 413, 500]) assert.equal(await finishWith(status), 'finished');
});

test('stream_messages = backend rejects the streams of users, including open ones', async () => {
  const { at, append, finish } = await start(await create());
  const key = server.command('key', 'make', 'bot', '--rights', 'send,as');
  await server.restart({ EDGE_STREAM_MESSAGES: 'backend' });
  assert.equal(await error('ann', 'send', { chat: at.chat, stream: true }), 'denied');
  assert.equal((await append('x')).name, 'denied');
  await finish();
  const sent = await post(server, 'send', { chat: at.chat, as: 'ann', client_msg_id: 'key', stream: true }, key);
  assert.equal(sent.type, 'ack');
  await server.restart({ EDGE_STREAM_MESSAGES: 'anyone' });
});

test('pieces count against the rate limit', async () => {
  const { at } = await start(await create());
  await server.restart({ EDGE_RATE: 1, EDGE_BURST: 5 });
  const errors = await Promise.all(
    Array.from({ length: 30 }, () => error('ann', 'stream.append', { ...at, index: 1, text: 'x' })),
  );
  assert.ok(errors.includes('rate_limited'));
});
