// Tests that requests which remove access or data work while the stores of two shards are low on disk space.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, readdirSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, parley, until } from '../lib/cluster.mjs';

const FREE_MIN_MIB = 1048576; // the highest value
const { bavail, bsize } = statfsSync(tmpdir());
const skip = bavail * bsize >= FREE_MIN_MIB * 2 ** 20 && 'the disk has over 1 TiB of free space';
const members = Array.from({ length: 12 }, (_, i) => `m${i}`); // enough to have some on each shard
const secret = randomBytes(24).toString('hex');
let cluster, chat, doomed, seq, invite;
let ids = 0;

const command = (...words) => execFileSync(parley, [...words, '--data', cluster.data], { encoding: 'utf8' });
const ask = async (user, type, fields) =>
  (await callApi(cluster, cluster.token(user), type, { client_msg_id: `${++ids}`, ...fields })).frame;

async function must(user, type, fields) {
  const frame = await ask(user, type, fields);
  assert.notEqual(frame.type, 'error', `${type}: ${JSON.stringify(frame)}`);
  return frame;
}

// Restarts a store so that its disk counts as low.
async function makeLow(name) {
  await cluster.term(name);
  cluster.start(name, { env: { STORE_FREE_MIN_MIB: FREE_MIN_MIB, STORE_FORGET_S: 6 } });
  await until(`${name} is low`, () => cluster.log(name).includes('event=space_low'));
}

function isOnDisk(text) {
  const holds = (path) => {
    try {
      return readFileSync(path).includes(text);
    } catch (error) {
      if (error.code !== 'ENOENT' && error.code !== 'EISDIR') throw error;
      return error.code === 'ENOENT'; // a compaction may have moved the text, so look again
    }
  };
  const dirs = cluster.names('store').map((name) => join(cluster.data, name));
  return dirs.some((dir) => readdirSync(dir).some((name) => name !== 'RESERVE' && holds(join(dir, name))));
}

describe('a low disk', { skip }, () => {
  before(async () => {
    cluster = await Cluster.up({
      edges: 1,
      routers: 1,
      shards: 2,
      env: { all: { EDGE_RATE: 10000, CLUSTER_ACCOUNTS: 'known' } },
    });
    ({ chat } = await must('ann', 'chat.create', { name: 'g', members }));
    ({ chat: doomed } = await must('ann', 'chat.create', { name: 'd', members }));
    ({ seq } = await must('ann', 'send', { chat, body: secret }));
    invite = await must('ann', 'chat.invite', { chat });
    for (const user of members) await must(user, 'send', { chat, body: `from ${user}` });
    for (const name of cluster.names('store')) await makeLow(name);
  });
  after(() => cluster?.stop());

  test('a deleted message is purged from both shards', async () => {
    assert.ok(isOnDisk(secret));
    await must('ann', 'message.delete', { chat, seq });
    await until('the text is gone', () => !isOnDisk(secret));
  });

  test('users can remove, ban, block, leave and delete', async () => {
    await must('ann', 'chat.remove', { chat, members: ['m0'] });
    await must('ann', 'chat.ban', { chat, user: 'm1', delete_messages: true });
    await must('ann', 'chat.uninvite', { chat, invite_id: invite.invite_id });
    await must('m2', 'chat.leave', { chat });
    await must('m3', 'block', { user: 'ann' });
    await must('ann', 'chat.delete', { chat: doomed });
    for (const user of members) {
      const isListed = async () =>
        (await must(user, 'chats')).chats.some((row) => row.chat === doomed && row.role !== 'none');
      await until(`${user} has lost the chat`, async () => !(await isListed()));
    }
  });

  test('the operator can revoke and erase', async () => {
    const token = cluster.token('m4');
    command('revoke', '--user', 'm4');
    await until('the token is rejected', async () => (await callApi(cluster, token, 'chats', {})).status === 401);
    command('user', 'erase', '--user', 'm5');
    const { messages } = await must('ann', 'history', { chat });
    assert.ok(!messages.some(({ body }) => body === 'from m5'));
  });

  test("a backend's first request can be a ban, although it registers the key's user", async () => {
    const key = command('key', 'make', 'backend', '--rights', 'users').trim();
    const ban = () => callApi(cluster, key, 'user.ban', { user: 'm7' });
    await until('the edge knows the key', async () => (await ban()).status !== 401);
    assert.equal((await ban()).frame.type, 'done');
  });

  test('requests that add access or data are rejected', async () => {
    for (const [user, type, fields] of [
      ['ann', 'send', { chat, body: 'more' }],
      ['m6', 'message.edit', { chat, seq: seq + 7, body: 'more' }],
      ['ann', 'chat.invite', { chat }],
      ['ann', 'chat.ban', { chat, user: 'm1', off: true }],
      ['m3', 'block', { user: 'ann', off: true }],
    ])
      assert.equal((await ask(user, type, fields)).name, 'disk_full', type);
  });
});
