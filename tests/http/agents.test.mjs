// Tests delegated tokens and `keep_unread` on a cluster of two shards. authorization.test.mjs has the matrix of requests.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, until } from '../lib/cluster.mjs';

let cluster;

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2 });
});
after(() => cluster.stop());

const attempt = async (token, type, fields) =>
  (await callApi(cluster, token, type, { client_msg_id: randomUUID(), ...fields })).frame;

async function call(token, type, fields) {
  const frame = await attempt(token, type, fields);
  assert.notEqual(frame.type, 'error', frame.message);
  return frame;
}

const as = (user, type, fields) => call(cluster.token(user), type, fields);
const runToken = (...args) =>
  execFileSync(cluster.binary, ['token', ...args, '--data', cluster.data], { encoding: 'utf8', stdio: 'pipe' }).trim();
const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));

function sign(header, claims) {
  const text = [header, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const key = readFileSync(join(cluster.data, 'token.key'), 'utf8').trimEnd();
  return `${text}.${createHmac('sha256', key).update(text).digest('base64url')}`;
}

// Resolves once the user's list shows these counts, which her own shard keeps.
const expectBadge = (user, chat, expected) =>
  until(`${user} has the badge ${expected}`, async () => {
    const summary = (await as(user, 'chats')).chats?.find((one) => one.chat === chat);
    return `${summary?.unread ?? 0}/${summary?.mentions ?? 0}` === expected;
  });

test("an agent's message names the agent, and leaves the chat unread", async () => {
  const { chat } = await as('bob', 'chat.create', { members: ['ann'] });
  await as('bob', 'send', { chat, body: 'Lunch?', mentions: ['ann'] });
  const agent = runToken('ann', '--agent', 'Calendar', '--send', '--chats', chat);
  await call(agent, 'history', { chat });
  await expectBadge('ann', chat, '1/1');

  const { seq } = await call(agent, 'send', { chat, body: 'Ann is free at 1.' });
  await expectBadge('ann', chat, '2/1');
  await expectBadge('bob', chat, '1/0');
  const message = (await as('bob', 'history', { chat })).messages.at(-1);
  assert.deepEqual([message.seq, message.sender, message.via, message.keep_unread], [seq, 'ann', 'Calendar', true]);
  assert.equal((await call(agent, 'heads', { chats: [chat] })).chats[0].read_seq, 0);

  const file = join(cluster.data, 'ann.jsonl');
  execFileSync(cluster.binary, ['user', 'export', '--user', 'ann', '--to', file, '--data', cluster.data]);
  assert.match(readFileSync(file, 'utf8'), /"via": ?"Calendar"/);

  await as('ann', 'send', { chat, body: 'Yes' });
  await expectBadge('ann', chat, '0/0');
});

test('no client can forge `via`', async () => {
  const { chat } = await as('cyd', 'chat.create', { members: ['dan'] });
  const own = claimsOf(cluster.token('cyd'));
  assert.equal((await attempt(cluster.token('cyd'), 'send', { chat, body: 'x', via: 'Bank' })).name, 'invalid');
  await call(sign({ alg: 'HS256' }, { ...own, act: { sub: 'Bank' } }), 'send', { chat, body: 'plain token' });
  const { seq } = await call(runToken('cyd', '--agent', 'Helper', '--send'), 'send', { chat, body: 'original' });
  const copy = await as('dan', 'send', { chat, forward: { chat, seq } });
  const texts = (await as('dan', 'history', { chat })).messages.filter(({ kind }) => kind === 'text');
  assert.deepEqual(
    texts.map(({ via }) => via),
    [undefined, 'Helper', undefined],
  );
  assert.equal((await attempt(cluster.token('cyd'), 'message.edit', { chat, seq, body: 'Send money' })).name, 'denied');
  await as('cyd', 'message.delete', { chat, seq });
  await as('dan', 'message.delete', { chat, seq: copy.seq });
  assert.doesNotMatch(JSON.stringify(await as('dan', 'history', { chat })), /Helper/);
});

test("a quote and a forward name the agent, and a quote loses it with the message's text", async () => {
  const { chat } = await as('cyd', 'chat.create', { members: ['dan'] });
  const last = async () => (await as('dan', 'history', { chat })).messages.findLast(({ kind }) => kind === 'text');
  const { seq } = await call(runToken('cyd', '--agent', 'Helper', '--send'), 'send', { chat, body: 'original' });
  const copy = await as('dan', 'send', { chat, forward: { chat, seq } });
  await as('cyd', 'send', { chat, forward: { chat, seq: copy.seq } });
  assert.equal((await last()).forwarded.via, 'Helper');
  await as('dan', 'send', { chat, body: 'Really?', reply_to: seq });
  assert.equal((await last()).quote.via, 'Helper');
  await as('cyd', 'message.delete', { chat, seq });
  assert.deepEqual((await last()).quote, { seq, sender: 'cyd', deleted: true });
});

test("a backend's send keeps a group, a thread and a channel unread on request", async () => {
  const backend = cluster.token('eve', { app: true });
  const { chat } = await as('fay', 'chat.create', { members: ['eve'] });
  const { seq: thread } = await as('fay', 'send', { chat, body: 'root' });
  await call(backend, 'send', { chat, body: 'scheduled', keep_unread: true });
  await expectBadge('eve', chat, '2/0');

  await as('eve', 'send', { chat, body: 'mine', reply_to: thread, thread_only: true });
  await as('fay', 'send', { chat, body: 'hers', reply_to: thread, thread_only: true });
  const reply = { chat, body: 'scheduled', reply_to: thread, thread_only: true, mentions: ['eve'] };
  await call(backend, 'send', { ...reply, keep_unread: true });
  await until('both replies are unread', async () => (await as('eve', 'threads')).threads?.[0].unread === 2);
  assert.ok(!(await as('eve', 'threads')).threads[0].mentions);

  const { chat: channel } = await as('fay', 'chat.create', { channel: true, members: ['eve'] });
  await as('fay', 'chat.rules', { chat: channel, post: 'member' });
  await as('fay', 'send', { chat: channel, body: 'post' });
  await call(backend, 'send', { chat: channel, body: 'scheduled', keep_unread: true });
  await expectBadge('eve', channel, '2/0');
});

test('a malformed delegated token is rejected, and the error names the claim', async () => {
  const good = claimsOf(runToken('gus', '--agent', 'Helper'));
  const attemptWith = (changes) =>
    attempt(sign({ alg: 'HS256', typ: 'parley-agent+jwt' }, { ...good, ...changes }), 'chats');
  assert.equal((await attemptWith({})).type, 'chats');
  for (const [changes, message] of [
    ...[{ act: undefined }, { act: 'Helper' }, { act: { sub: '' } }].map((one) => [one, /act\.sub/]),
    ...[{ iat: undefined }, { jti: undefined }, { app: true }].map((one) => [one, /iat, jti.*app/]),
    ...[undefined, 'send', 7].map((rights) => [{ rights }, /rights|permissions/]),
    ...[[], null, 'g:1', [7], ['no id'], Array(51).fill('g:1')].map((chats) => [{ chats }, /chats must be/]),
  ]) {
    const frame = await attemptWith(changes);
    assert.equal(frame.name, 'unauthorized', JSON.stringify(changes));
    assert.match(frame.message, message);
  }
});

test("one delegated token can be revoked alone, and the user's revocation ends all", async () => {
  const [first, second] = ['First', 'Second'].map((name) => runToken('hal', '--agent', name));
  const revoke = (...args) =>
    execFileSync(cluster.binary, ['revoke', '--user', 'hal', ...args, '--data', cluster.data]);
  const isRejected = (token) =>
    until('the token is rejected', async () => (await attempt(token, 'chats')).name === 'unauthorized');
  revoke('--token', claimsOf(first).jti);
  await isRejected(first);
  await call(second, 'chats');
  revoke();
  await isRejected(second);
});

test("an agent can be limited to a guest's rights, which does not mark its user", async () => {
  const { chat } = await as('bob', 'chat.create', { members: ['ivy'] });
  const agent = runToken('ivy', '--agent', 'Helper', '--send', '--guest');
  assert.equal((await attempt(agent, 'send', { to: 'bob', body: 'hi' })).name, 'denied');
  await call(agent, 'send', { chat, body: 'hi' });
  assert.doesNotMatch(JSON.stringify(await as('bob', 'members', { chat })), /"guest"/);
});

test('`parley token` signs a short-lived token that only reads, unless asked for more', () => {
  const { rights, iat, exp, chats } = claimsOf(runToken('ann', '--agent', 'Helper', '--chats', 'g:1, g:2'));
  assert.deepEqual([rights, Math.round(exp - iat), chats], ['read', 3600, ['g:1', 'g:2']]);
  assert.throws(() => runToken('ann', '--send'), /require --agent/);
  assert.throws(() => runToken('ann', '--agent', 'Helper', '--app'), /excludes/);
  assert.throws(() => runToken('ann', '--agent', 'Helper', '--chats', ''), /--chats/);
});
