// Tests threads through the public interfaces: requests, older clients, import, export, webhooks and push payloads
// (docs/guides/threads.md). tests/simulation/test_threads.c tests the counts.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { appendFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { startServer } from '../lib/server.mjs';
import { readExport } from '../lib/user_export.mjs';
import { Gateway, apns, environment } from '../push/lib.mjs';

const PAST_MS = Date.UTC(2019, 0, 1);
const events = [];
const backend = createServer(async (request, response) => {
  const call = await json(request);
  events.push(...call.events.map((event) => ({ ...event, chat: call.chat })));
  response.end();
});
let gateway, server, key;

before(async () => {
  gateway = await Gateway.open(() => ({ status: 200 }));
  await new Promise((done) => backend.listen(0, '127.0.0.1', done));
  const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  const settings = { ...Object.fromEntries(push), PUSH_CHAT_IDS: 'on', PARLEY_PUSH_ALLOW: '127.0.0.0/8' };
  server = await startServer({ settings });
  key = server.command('key', 'make', 'threads', '--rights', 'read,send,manage,import,as,export');
  writeFileSync(join(server.data, 'hook.key'), `whsec_${btoa('s'.repeat(32))}\n`, { mode: 0o600 });
  const hook = `hook
    backend
        url = "http://127.0.0.1:${backend.address().port}/"
        secret_file = hook.key
        events = message changed
`;
  appendFileSync(join(server.data, 'cluster.conf'), hook);
  await server.restart();
});
after(async () => {
  await server.stop();
  gateway.close();
  backend.close();
  backend.closeAllConnections();
});

const attempt = async (token, type, fields) => (await server.call(token, type, fields)).frame;
async function call(user, type, fields = {}) {
  const frame = await attempt(user === key ? key : server.token(user), type, {
    client_msg_id: randomUUID(),
    ...fields,
  });
  assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
  return frame;
}

/** Creates a group of three new users, in which `author` has sent the message `thread`. */
async function newThread() {
  const [author, replier, other] = ['author', 'replier', 'other'].map((name) => `${name}-${randomUUID()}`);
  const { chat } = await call(author, 'chat.create', { name: 'group', members: [replier, other] });
  const { seq: thread } = await call(author, 'send', { chat, body: 'root' });
  const reply = (fields) =>
    call(replier, 'send', { chat, body: 'reply', reply_to: thread, thread_only: true, ...fields });
  return { author, replier, other, chat, thread, reply };
}

async function connect(t, user, device, features) {
  const client = new Client(server, user, { device, features });
  t.after(() => client.stop());
  await client.start();
  await server.until('the device has a cursor', () => client.cursor);
  return client;
}

const followed = (user, check, fields) =>
  server.until('the list of threads changes', async () => {
    const { threads = [] } = await call(user, 'threads', fields);
    return check(threads) && threads;
  });
const seqs = ({ messages }) => messages.map(({ seq }) => seq);

test('a thread-only reply is in its thread and in search, but not in the timeline or the chat list', async () => {
  const { replier, other, chat, thread, reply } = await newThread();
  const deleted = await reply();
  await call(replier, 'message.delete', { chat, seq: deleted.seq });
  const { seq, ts_ms } = await reply({ body: 'needle' });

  const timeline = await call(other, 'history', { chat, main: true });
  assert.deepEqual([seqs(timeline), timeline.last_seq], [[1, thread], seq]);
  const { replies, deleted_replies, last_reply_ms } = timeline.messages[1];
  assert.deepEqual([replies, deleted_replies, last_reply_ms], [2, 1, ts_ms]);
  assert.deepEqual(seqs(await call(other, 'history', { chat, main: true, around: seq })), [1, thread]);
  assert.deepEqual(seqs(await call(other, 'history', { chat, thread })), [thread, deleted.seq, seq]);
  const [found] = (await call(other, 'search', { chat, query: 'needle' })).messages;
  assert.deepEqual([found.thread, found.thread_only], [thread, true]);
  const summary = await server.until('the chat is listed', async () => (await call(other, 'chats')).chats?.[0]);
  assert.deepEqual([summary.last.seq, summary.unread], [thread, 1]);
});

test('malformed requests are rejected', async () => {
  const { replier, chat, thread, reply } = await newThread();
  const { seq } = await reply({ client_msg_id: 'once' });
  const message = { chat, body: 'reply', client_msg_id: 'bad' };
  for (const [type, fields, error] of [
    ['send', { ...message, thread_only: true }, 'invalid'],
    ['send', { ...message, thread_only: true, reply_to: thread, mention_all: true }, 'invalid'],
    ['send', { ...message, reply_to: thread, client_msg_id: 'once' }, 'conflict'],
    ['history', { chat, thread, main: true }, 'invalid'],
    ['thread.follow', { chat }, 'invalid'],
    ['thread.follow', { chat, thread: seq }, 'not_found'],
    ['thread.follow', { chat, thread: 1 }, 'not_found'],
    ['thread.follow', { chat, thread: 1000 }, 'not_found'],
    ['thread.follow', { chat, thread, message_id: '1' }, 'not_found'],
    ['thread.read', { chat, thread }, 'invalid'],
    ['threads', { limit: 501 }, 'invalid'],
    ['threads', { before: 'nonsense' }, 'invalid'],
  ]) {
    const { name } = await attempt(server.token(replier), type, fields);
    assert.equal(name, error, `${type} ${JSON.stringify(fields)}`);
  }
});

test('`threads` pages from the latest reply, and filters', async () => {
  const { author, replier, chat, thread, reply } = await newThread();
  const roots = [thread];
  while (roots.length < 3) roots.push((await call(author, 'send', { chat, body: 'root' })).seq);
  for (const root of roots) await reply({ reply_to: root });
  await call(author, 'thread.read', { chat, thread: roots[1], seq: 1000 });
  const unread = await followed(
    author,
    (all) => all.length === 2 && all[1].thread === thread && all[0].thread === roots[2],
    { unread: true },
  );
  assert.deepEqual(
    unread.map((item) => item.unread),
    [1, 1],
  );
  await followed(replier, (all) => all.length === 3);
  const first = await call(replier, 'threads', { limit: 2 });
  const second = await call(replier, 'threads', { limit: 2, before: first.next });
  assert.deepEqual(
    [...first.threads, ...second.threads].map((item) => item.thread),
    roots.reverse(),
  );
  assert.equal(second.next, undefined);
  assert.equal((await call(replier, 'threads', { chat: 'unknown' })).threads, undefined);
});

test('a client without the feature gets silent messages and empty notices', async (t) => {
  const { author, chat, thread, reply } = await newThread();
  await call(author, 'send', { chat, body: 'second' });
  const [old, current] = [await connect(t, author, 'old', ['edits']), await connect(t, author, 'new', ['threads'])];
  const { seq } = await reply();
  const received = (client, wanted) =>
    server.until('the entry arrives', () => client.entries.find((entry) => entry.seq === wanted));
  const shape = ({ silent, thread_only, count }) => ({ silent, thread_only, count });
  assert.deepEqual(shape(await received(old, seq)), { silent: true, thread_only: undefined, count: 1 });
  assert.deepEqual(shape(await received(current, seq)), { silent: undefined, thread_only: true, count: 2 });
  assert.equal((await received(old, 0)).thread_state, undefined);
  const { thread_state: state } = await received(current, 0);
  assert.deepEqual([state.chat, state.thread, state.last_seq, state.unread], [chat, thread, seq, 1]);
  assert.equal((await old.request('chats')).chats[0].last.seq, seq);
  assert.equal((await current.request('chats')).chats[0].last.seq, seq - 1);
});

test('imported replies stay out of the timeline, and make nobody follow', async () => {
  const { chat } = await call(key, 'chat.create', { as: 'importer', members: ['imported'] });
  const message = (id, fields) => ({ as: 'imported', client_msg_id: id, ts_ms: PAST_MS, body: id, ...fields });
  const { messages } = await call(key, 'chat.import', { chat, messages: [message('root')] });
  const thread = messages[0].seq;
  await call(key, 'chat.import', { chat, messages: [message('reply', { reply_to: thread, thread_only: true })] });
  assert.deepEqual(seqs(await call('importer', 'history', { chat, main: true })), [1, thread]);
  assert.equal((await call('importer', 'history', { chat, thread })).messages[1].thread_only, true);
  assert.equal((await call('imported', 'threads')).threads, undefined);
});

test('the backend follows for a user, exports the follow, and receives events', async () => {
  const { replier, other, chat, thread, reply } = await newThread();
  await call(key, 'thread.follow', { as: other, chat, thread });
  const { seq } = await reply();
  const threads = await followed(other, ([item]) => item?.unread === 1);
  const exported = [];
  for (let page = {}, first = true; first || page.next; first = false) {
    page = await call(key, 'user.export', { user: other, after: page.next });
    exported.push(...(page.threads?.threads ?? []));
  }
  assert.deepEqual(exported, threads);
  const file = join(server.data, 'export.jsonl');
  server.command('user', 'export', '--user', other, '--to', file);
  assert.deepEqual(readExport(file).threads, threads);

  const event = (wanted) => server.until('the event', () => events.find((e) => e.chat === chat && e.seq === wanted));
  assert.deepEqual([(await event(seq)).thread, (await event(seq)).thread_only], [thread, true]);
  assert.equal((await event((await call(replier, 'message.delete', { chat, seq })).seq)).thread, thread);
});

test('a push notification names the thread, and counts it apart from the badge', async (t) => {
  const { author, chat, thread, reply } = await newThread();
  const phone = await connect(t, author, 'phone', ['threads']);
  await phone.request('device.push', { platform: 'apns', token: 'ab'.repeat(16) });
  phone.stop();
  const { seq } = await reply();
  const payload = JSON.parse((await server.until('a notification', () => gateway.requests[0])).body);
  assert.deepEqual([payload.chat_id, payload.seq, payload.thread, payload.threads], [chat, seq, thread, 1]);
  assert.equal(payload.aps.badge, 0);
});
