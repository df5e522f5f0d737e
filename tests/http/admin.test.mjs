// Tests the `admin` permission of API keys, and how chats treat the app user. The cluster has two shards.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { after, before, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, environment, parley, until } from '../lib/cluster.mjs';

const keys = {};
let cluster;

async function call(who, type, fields = {}) {
  const token = keys[who] ?? cluster.token(who);
  const { status, frame } = await callApi(cluster, token, type, { client_msg_id: randomUUID(), ...fields });
  return { status, ...frame };
}
async function ok(...args) {
  const response = await call(...args);
  assert.equal(response.status, 200, JSON.stringify(response));
  return response;
}
const refused = async (name, ...args) => assert.equal((await call(...args)).name, name, JSON.stringify(args));
const roles = async (chat) => (await ok('admin', 'members', { chat })).members.map((m) => `${m.user}:${m.role}`).join();
const last = async (who, chat) => (await ok(who, 'history', { chat })).messages.at(-1);
const summary = (who, chat) =>
  until(`${who} lists ${chat}`, async () => (await ok(who, 'chats')).chats?.find((listed) => listed.chat === chat));

before(async () => {
  const all = { CLUSTER_TENANTS: 'default other' };
  cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env: { all } });
  for (const [name, ...args] of [
    ['admin', '--rights', 'read,send,manage,as,export,admin'],
    ['plain', '--rights', 'read,send,manage'],
    ['auditor', '--rights', 'read,admin'],
    ['foreign', '--rights', 'read,send,manage,admin', '--tenant', 'other'],
  ]) {
    const options = { encoding: 'utf8', env: environment(all), stdio: 'pipe' };
    keys[name] = execFileSync(parley, ['key', 'make', name, ...args, '--data', cluster.data], options).trim();
  }
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await until('admin access is available', async () => (await call('admin', 'chats')).status === 200);
});

after(() => cluster.stop());

test('an admin key reads, posts to and moderates a direct chat without joining it', async () => {
  const { chat, seq } = await ok('ann', 'send', { to: 'bob', body: 'call 555 0100' });
  assert.equal((await last('admin', chat)).body, 'call 555 0100');
  assert.equal((await ok('admin', 'who', { chat, seq })).users[0].user, 'bob');
  const warning = { chat, client_msg_id: 'w', body: 'No phone numbers.', system: true, reply_to: seq };
  await ok('admin', 'send', warning);
  assert.equal((await ok('admin', 'send', warning)).dup, true);
  const { sender, system, by_admin } = await last('bob', chat);
  assert.deepEqual({ sender, system, by_admin }, { sender: 'app', system: true, by_admin: true });
  await ok('admin', 'message.pin', { chat, seq: seq + 1 });
  await refused('denied', 'admin', 'message.edit', { chat, seq, body: 'forged' });
  await ok('admin', 'message.delete', { chat, seq });
  assert.equal((await ok('bob', 'history', { chat })).messages[0].deleted, true);
  await ok('admin', 'chat.rules', { chat, keep_days: 30 });
  await refused('denied', 'admin', 'chat.add', { chat, members: ['cat'] });
  await refused('denied', 'admin', 'chat.ban', { chat, user: 'ann' });
  await refused('denied', 'admin', 'chat.invite', { chat });
  await refused('denied', 'admin', 'chat.convert', { chat, channel: true });
  await refused('not_found', 'admin', 'chat.leave', { chat });
  assert.equal(await roles(chat), 'ann:member,bob:member');
  const { peer, member_count } = await summary('ann', chat);
  assert.deepEqual([peer, member_count], ['bob', 2]);
  assert.equal((await ok('admin', 'chat.get', { chat })).rules.keep_days, 30);
  assert.match(JSON.stringify(await ok('admin', 'search', { chat, query: 'phone' })), /No phone numbers/);
  await ok('admin', 'chat.delete', { chat });
  await refused('not_found', 'admin', 'send', { chat, body: 'x' });
  await refused('not_found', 'admin', 'chat.get', { chat });
});

for (const channel of [false, true])
  test(`an admin key outranks the owner of a ${channel ? 'channel' : 'group'}`, async () => {
    const { chat } = await ok('ann', 'chat.create', { name: 'Ours', members: ['bob', 'cat'], channel });
    const { seq } = await ok('ann', 'send', { chat, body: 'spam' });
    await ok('admin', 'chat.rules', { chat, post: 'owner', slow_s: 60 });
    await ok('admin', 'send', { chat, body: 'one', mention_all: true });
    await ok('admin', 'send', { forward: { chat, seq }, to: 'moderator' });
    await ok('admin', 'message.react', { chat, seq, reaction: '👀' });
    await ok('admin', 'chat.update', { chat, name: 'Renamed' });
    await ok('admin', 'chat.add', { chat, members: ['dan'] });
    await ok('admin', 'chat.role', { chat, user: 'bob', role: 'owner' });
    assert.equal(await roles(chat), 'ann:admin,bob:owner,cat:member,dan:member');
    await refused('denied', 'admin', 'chat.role', { chat, user: 'bob', role: 'member' });
    await ok('admin', 'chat.remove', { chat, members: ['bob'] });
    assert.equal(await roles(chat), 'ann:owner,cat:member,dan:member');
    await ok('admin', 'chat.ban', { chat, user: 'ann', delete_messages: true });
    assert.equal((await ok('admin', 'chat.bans', { chat })).bans[0].user, 'ann');
    const isDeleted = async () => (await ok('admin', 'history', { chat })).messages[seq - 1].deleted;
    await until('the spam is deleted', isDeleted);
    await ok('eve', 'chat.join', { invite: (await ok('admin', 'chat.invite', { chat })).invite });
    await ok('admin', 'chat.role', { chat, user: 'eve', role: 'owner' });
    await ok('admin', 'chat.convert', { chat, channel: !channel });
    assert.doesNotMatch(await roles(chat), /app/);
  });

test('only the own user of an admin key of the same tenant has admin access', async () => {
  const { chat } = await ok('ann', 'chat.create', { members: ['bob'], history: 'from_join' });
  const claims = { admin: true, api_key: { user: 'default/app', admin: true } };
  keys.token = cluster.token('app', { app: true, ...claims });
  for (const [who, fields] of [
    ['plain'],
    ['foreign'],
    ['token', { ...claims, strict: false }],
    ['admin', { as: 'eve' }],
  ]) {
    await refused('not_found', who, 'history', { chat, ...fields });
    for (const type of ['chat.get', 'chat.delete']) await refused('not_found', who, type, { chat, ...fields });
    await refused('not_found', who, 'send', { chat, body: 'x', ...fields });
    await refused('not_found', who, 'chat.remove', { chat, members: ['bob'], ...fields });
  }
  for (const [who, fields] of [['plain'], ['ann'], ['admin', { as: 'ann' }]]) {
    const { status, message } = await call(who, 'send', { chat, body: 'x', system: true, ...fields });
    assert.equal(status, 403);
    assert.match(message, /`admin` permission/);
  }
  assert.equal((await last('auditor', chat)).kind, 'created');
  await refused('denied', 'auditor', 'send', { chat, body: 'x' });
});

test('the audit log records the reads and sends of an admin key', async () => {
  const { chat } = await ok('ann', 'send', { to: 'cat', body: 'hi' });
  await ok('auditor', 'history', { chat });
  await ok('admin', 'send', { chat, body: 'hello' });
  for (const line of ['auditor as=default/app action=history', 'admin as=default/app action=send'])
    await until(line, () => cluster.log(cluster.names('edge')[0]).includes(`by=key:${line} on=${chat} result=200`));
});

test('receipts and the member count ignore the app, which stays a member', async () => {
  const { chat } = await ok('plain', 'chat.create', { members: ['buyer', 'seller'] });
  assert.deepEqual((await last('buyer', chat)).apps, ['app']);
  assert.equal((await summary('buyer', chat)).member_count, 2);
  const { members } = await ok('buyer', 'members', { chat });
  assert.deepEqual(
    members.map(({ user, app }) => [user, app]),
    [
      ['app', true],
      ['buyer', undefined],
      ['seller', undefined],
    ],
  );
  const { seq } = await ok('buyer', 'send', { chat, body: 'Is it still for sale?' });
  await until('the app receives the message', async () => (await summary('plain', chat)).last.seq === seq);
  await until('the buyer receives the message', async () => (await summary('buyer', chat)).last.seq === seq);
  await ok('seller', 'read', { chat, seq });
  assert.deepEqual(
    (await ok('buyer', 'who', { chat, seq })).users.map(({ user }) => user),
    ['seller'],
  );
  // The read receipt must reach the buyer even though the buyer has never connected a device.
  await until('the buyer has the read receipt', async () => {
    const { state } = await ok('admin', 'user.export', { user: 'buyer' });
    return state.chats?.some((item) => item.chat === chat && item.others_read_seq === seq);
  });
  await ok('plain', 'chat.leave', { chat });
  assert.equal((await summary('buyer', chat)).member_count, 2);
});
