// Tests that no thread badge sticks after one of two shards is salvaged from an outdated copy. With several chats and
// followers, the salvaged shard holds the chat of some follows and the user of others.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Cluster, parley, until } from '../lib/cluster.mjs';

const USERS = ['a', 'b', 'c', 'd', 'e', 'f'];
const CHATS = 6;

test('after a salvage, the threads of all users agree with their chats', async (t) => {
  const env = { edge: { EDGE_RATE: 1000000, EDGE_BURST: 1000000 } };
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env });
  t.after(() => cluster.stop());
  const attempt = async (user, type, fields) =>
    (await callApi(cluster, cluster.token(user), type, { client_msg_id: randomUUID(), ...fields })).frame;
  async function call(user, type, fields) {
    const frame = await attempt(user, type, fields);
    assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
    return frame;
  }
  const reply = ({ chat, thread }) =>
    call('ann', 'send', { chat, body: 'reply', reply_to: thread, thread_only: true, mentions: USERS });
  async function startThread(chat) {
    const { seq: thread } = await call('ann', 'send', { chat, body: 'root' });
    const { seq, message_id } = await reply({ chat, thread });
    return { chat, thread, seq, message_id };
  }
  // Waits until every user has this many unread replies; null means that the users do not follow the thread.
  async function badgesBecome({ chat, thread }, unread) {
    for (const user of USERS) {
      await until(`${user} has ${unread} unread replies`, async () => {
        const { threads = [] } = await call(user, 'threads', { chat });
        const state = threads.find((one) => one.thread === thread);
        return (state ? (state.unread ?? 0) : null) === unread;
      });
    }
  }
  async function whileStopped(action) {
    await cluster.term('store2');
    action();
    cluster.start('store2'); // callApi retries until the store is back
  }
  const [store, outdated, salvaged] = ['store2', 'outdated', 'salvaged'].map((name) => join(cluster.data, name));

  const early = [];
  for (let i = 0; i < CHATS; i++)
    early.push(await startThread((await call('ann', 'chat.create', { name: 'Team', members: USERS })).chat));
  for (const thread of early) await badgesBecome(thread, 1);
  await whileStopped(() => cpSync(store, outdated, { recursive: true }));
  const late = [];
  for (const thread of early) {
    await reply(thread);
    late.push(await startThread(thread.chat));
    await badgesBecome(thread, 2);
    await badgesBecome(late.at(-1), 1);
  }
  await whileStopped(() => {
    execFileSync(parley, ['store', 'salvage', outdated, salvaged, '--node', 'store2'], { stdio: 'pipe' });
    rmSync(store, { recursive: true });
    renameSync(salvaged, store);
  });

  for (const [i, thread] of early.entries()) {
    const isLost = (await call('ann', 'history', { chat: thread.chat })).last_seq === thread.seq;
    await badgesBecome(thread, isLost ? 1 : 2);
    for (const user of USERS) {
      const { name } = await attempt(user, 'thread.read', late[i]);
      assert.equal(name, isLost ? 'not_found' : undefined);
    }
    await badgesBecome(late[i], isLost ? null : 0);
  }
});
