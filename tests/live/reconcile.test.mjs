// One shard returns from an older copy. tests/simulation/test_reconcile.c has the rest.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { untilArchived } from '../lib/archive_times.mjs';
import { Cluster, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { UNLIMITED, attempt, command } from '../lib/cold.mjs';

const USERS = ['a', 'b', 'c', 'd', 'e', 'f'];

test('doctor names the shard that prolongs the pause, and reused seqs reach every inbox', async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 3, env: { edge: UNLIMITED } });
  t.after(() => cluster.stop());
  async function call(user, type, fields) {
    const { frame } = await callApi(cluster, cluster.token(user), type, { client_msg_id: randomUUID(), ...fields });
    assert.notEqual(frame.type, 'error', `${type}: ${frame.message}`);
    return frame;
  }
  const chats = [];
  for (let i = 0; i < 40; i++) chats.push((await call('ann', 'chat.create', { name: 'Team', members: USERS })).chat);
  // Resolves with the seqs, once each user's inbox has every message. The unread count comes from the inbox.
  async function sendToAll(body) {
    const seqs = [];
    for (const chat of chats) seqs.push((await call('ann', 'send', { chat, body })).seq);
    const expected = seqs.reduce((sum, seq) => sum + seq - 1, 0);
    for (const user of USERS)
      await until(`${user} has "${body}"`, async () => (await call(user, 'unread', {})).unread === expected);
    return seqs;
  }
  const [store, copy] = ['store2', 'copy'].map((name) => join(cluster.data, name));

  await sendToAll('kept');
  await cluster.term('store2');
  cpSync(store, copy, { recursive: true });
  cluster.start('store2');
  await sendToAll('lost');
  await sendToAll('also lost');
  await Promise.all([cluster.term('store2'), cluster.term('store3')]);
  rmSync(store, { recursive: true });
  renameSync(copy, store);
  execFileSync(parley, ['store', 'new-era', store], { stdio: 'pipe' });
  cluster.start('store2');

  const says = (pattern, ...words) =>
    until(`${words.join(' ')} says ${pattern}`, async () => pattern.test((await attempt(cluster, ...words)).text));
  await says(/Shard 1 is paused until shard 2 has reconciled with it\. That shard has no leader/, 'doctor');
  await says(/shard 1 was recovered, and refuses writes to its chats until shard 2 .*no leader/, 'cluster', 'status');
  cluster.start('store3');
  await cluster.green();
  assert.deepEqual(new Set(await sendToAll('new')), new Set([3, 5]));
});

test('doctor and archive check fail if a recovery has lost a slot', async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2 });
  t.after(() => cluster.stop());
  const [store, copy] = ['store2', 'copy'].map((name) => join(cluster.data, name));
  const moveTo = (shard) => command(cluster, 'cluster', 'move-slots', '--to', shard, '--slots', '4000-4000');

  await moveTo('0');
  await cluster.term('store2');
  cpSync(store, copy, { recursive: true });
  cluster.start('store2');
  await cluster.green();
  await moveTo('1');
  await cluster.term('store2');
  rmSync(store, { recursive: true });
  renameSync(copy, store);
  execFileSync(parley, ['store', 'new-era', store], { stdio: 'pipe' });
  cluster.start('store2');
  await cluster.green();

  const doctor = await attempt(cluster, 'doctor');
  assert.match(doctor.text, /No shard serves 1 of the slots, such as slot 4000\./);
  assert.equal(doctor.code, 1);

  await command(cluster, 'archive', 'init', '--to', join(tempDir('archive'), 'archive'));
  const archiver = run(parley, ['archive', '--data', cluster.data], { stdio: 'ignore' });
  t.after(() => archiver.kill('SIGKILL'));
  await untilArchived(cluster, 1);
  const check = await attempt(cluster, 'archive', 'check');
  assert.match(check.text, /the shards have disagreed on their slots since 2\S+Z, so no later time can be restored/);
  assert.doesNotMatch(check.text, /archive good/);
  assert.equal(check.code, 1);
});
