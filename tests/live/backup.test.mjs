// Tests backup and restore: takes an online backup, discards the cluster and restores the backup into a new one.
// Messages acknowledged before the backup must survive. Messages missing from the backup must be missing for all
// members, and must not be confused with new messages.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, parley, run, until } from '../lib/cluster.mjs';
import { Load } from '../lib/load.mjs';
import { checkHistory } from '../lib/recorder.mjs';

const SIZE = { edges: 1, routers: 2, shards: 2, replicas: 3, env: { all: { STORE_FREE_MIN_MIB: 0 } } };
let old, load, dir, acked, cursors, fresh;
const clients = [];

before(async () => {
  old = await Cluster.up(SIZE);
  load = await Load.start(old, { users: 5, devices: [2], seed: 9, pause: 30 });
  dir = join(old.data, 'backup');
  load.talk();
  await load.acked(300);
});

after(async () => {
  load?.stop();
  for (const client of clients) client.stop();
  await fresh?.stop({ quiet: true });
  await old?.stop({ quiet: true });
});

function restore(cluster) {
  return spawnSync(parley, ['restore', dir, '--data', cluster.data], { encoding: 'utf8' });
}

test('an interrupted backup fails the check and can be rerun', async () => {
  const child = run(parley, ['backup', '--data', old.data, '--to', dir], { stdio: 'ignore' });
  await until(
    'the backup has started writing',
    () => existsSync(join(dir, 'shard-0.incoming')) || existsSync(join(dir, 'shard-0')),
  );
  child.kill('SIGKILL');
  await child.ended;
  rmSync(join(dir, 'manifest'), { force: true }); // if the backup finished before the kill, make it incomplete
  const checked = spawnSync(parley, ['backup', '--check', dir], { encoding: 'utf8' });
  assert.equal(checked.status, 1);
  assert.match(checked.stderr, /not a backup/);
  await load.acked(50);
});

test('an online backup passes the check and is never overwritten', async () => {
  acked = load.recorder.rows();
  const child = run(parley, ['backup', '--data', old.data, '--to', dir], { stdio: ['ignore', 'pipe', 'pipe'] });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (part) => (text += part));
  const { code } = await child.ended;
  assert.equal(code, 0, text);
  assert.match(text, /^backup done: /m);
  const checked = spawnSync(parley, ['backup', '--check', dir], { encoding: 'utf8' });
  assert.equal(checked.status, 0, checked.stderr);
  assert.match(checked.stdout.trimEnd().split('\n').at(-1), /^backup good: /);
  const again = spawnSync(parley, ['backup', '--data', old.data, '--to', dir], { encoding: 'utf8' });
  assert.equal(again.status, 1);
  assert.match(again.stderr, /already contains a backup/);
  await load.acked(100);
  await load.settle();
  await load.check();
  assert.ok(
    acked.length > 50 && load.recorder.rows().length > acked.length + 50,
    `${acked.length} acks before the backup, ${load.recorder.rows().length} in total`,
  );
  cursors = new Map(load.clients.map((client) => [client, { ...client.cursor }]));
  load.stop();
});

test('restore rejects a cluster that has data, and gives a new cluster the hash key of the backup', async () => {
  await Promise.all(old.names().map((name) => old.kill(name)));
  const full = restore(old);
  assert.equal(full.status, 1);
  assert.match(full.stderr, /already contains data/);
  fresh = await Cluster.make(SIZE);
  const key = /^hash_key (.*)$/m.exec(readFileSync(join(dir, 'manifest'), 'utf8'))[1];
  const conf = () => readFileSync(join(fresh.data, 'cluster.conf'), 'utf8');
  const was = conf();
  const made = restore(fresh);
  assert.equal(made.status, 0, made.stderr);
  assert.equal(conf(), was.replace(/hash_key = .*/, `hash_key = "${key}"`));
  console.log(`# ${made.stdout.trimEnd().split('\n').join('; ')}`);
  for (const name of fresh.names()) fresh.start(name);
  await fresh.wait();
});

let restored; // chat -> messages

test('every message acknowledged before the backup is restored with its seq', async () => {
  const made = Object.fromEntries(
    Object.entries(load.members).filter(([chat]) => acked.some((row) => row.chat === chat) || chat === load.group),
  );
  restored = await checkHistory(
    fresh,
    acked,
    Object.fromEntries(Object.entries(made).map(([chat, users]) => [chat, users[0]])),
  );
  const kept = Object.values(restored).flat().length;
  console.log(
    `# ${acked.length} acks before the backup, ${load.recorder.rows().length} in total, ${kept} entries restored`,
  );
});

test('devices with newer cursors get a resync, and their chat lists match the restored chats', async () => {
  for (const [was, cursor] of cursors) {
    const client = new Client(fresh, was.user, { device: was.device, cursor });
    clients.push(client);
    await client.start();
    await until(
      'a resync',
      () => client.seen.resyncs === 1,
      60000,
      () => JSON.stringify(client.seen),
    );
    assert.notEqual(client.cursor.era, cursor.era);
  }
  for (const client of clients) {
    await until(`the chat list of ${client.user} is complete`, async () => {
      const { chats = [] } = await client.request('chats', { limit: 100 });
      return Object.entries(restored).every(
        ([chat, messages]) =>
          !load.members[chat].includes(client.user) ||
          chats.some((one) => one.chat === chat && one.last?.seq === messages.at(-1).seq),
      );
    });
  }
});

test('seqs continue after a restore, and the retry of a lost message is stored as a new one', async () => {
  const lost = load.recorder
    .rows()
    .find(
      (row) =>
        restored[row.chat] &&
        !restored[row.chat].some((m) => m.sender === row.user && m.client_msg_id === row.client_msg_id),
    );
  const heads = Object.fromEntries(Object.entries(restored).map(([chat, messages]) => [chat, messages.at(-1).seq]));
  const of = (user) => clients.find((client) => client.user === user);
  for (const chat of Object.keys(restored)) {
    for (const user of load.members[chat]) {
      const ack = await of(user).send({ chat }, `after ${user}`, `after-${user}`);
      assert.equal(ack.seq, ++heads[chat]);
      assert.ok(!ack.dup);
    }
  }
  assert.ok(lost, 'expected a message that was sent after the backup');
  const ack = await of(lost.user).send({ chat: lost.chat }, 'said again', lost.client_msg_id);
  assert.ok(!ack.dup);
  assert.equal(ack.seq, ++heads[lost.chat]);
  const bodies = (client, chat) =>
    client.entries.filter((e) => e.chat === chat && (e.body?.startsWith('after ') || e.body === 'said again'));
  for (const client of clients) {
    for (const chat of Object.keys(restored).filter((one) => load.members[one].includes(client.user))) {
      const want = load.members[chat].length + (chat === lost.chat ? 1 : 0);
      await until(
        `${client.user}/${client.device} has the new messages of ${chat}`,
        () => bodies(client, chat).length >= want,
        60000,
        () => fresh.tails(),
      );
      assert.deepEqual(
        bodies(client, chat).map((e) => e.seq),
        Array.from({ length: want }, (_, i) => heads[chat] - want + 1 + i),
      );
    }
    assert.deepEqual([client.seen.holes, client.seen.repeats], [0, 0]);
  }
});

test('the other replicas join automatically, and the restored cluster can be backed up', async () => {
  await until(
    'all six stores are voters',
    () => (fresh.metrics().match(/^parley_store_votes\{[^}]*\} 1$/gm) ?? []).length === 6,
    60000,
    () => fresh.tails(),
  );
  const to = join(fresh.data, 'backup');
  execFileSync(parley, ['backup', '--data', fresh.data, '--to', to], { encoding: 'utf8' });
  execFileSync(parley, ['backup', '--check', to]);
  for (const client of clients) client.stop();
  await fresh.stop();
});
