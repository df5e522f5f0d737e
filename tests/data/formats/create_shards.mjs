// Creates a data set from an old version's cluster of two shards, which is killed while each shard has deliveries for
// the other: shards-COMMIT.tar.gz and .json in this folder. The set also has an earlier backup. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_shards.mjs COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Cluster, parley } from '../../lib/cluster.mjs';
import { caller } from '../../lib/level10.mjs';
import { assertUndelivered, Session } from '../../lib/old_data.mjs';
import { archive, onePerShard, removeHostPaths, rowsWritten } from './archive.mjs';

assert.ok(process.argv[2], 'usage: PARLEY=OLD_BINARY node tests/data/formats/create_shards.mjs COMMIT');
const output = fileURLToPath(new URL(`shards-${process.argv[2]}`, import.meta.url));

// The long lease keeps the router in service while shard 0 is down.
const cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env: { all: { STORE_LEASE_MS: 30000 } } });
removeHostPaths(cluster.data); // the backup contains the config
for (const name of cluster.names()) cluster.start(name);
await cluster.wait();
const stores = cluster.names('store');

const sessions = {};
const users = await onePerShard(cluster, 'h', async (i) => {
  sessions[`user${i}`] = await Session.open(cluster, `user${i}`, 'laptop');
  return `user${i}`;
});
const groups = await onePerShard(cluster, 'c', async (i) => {
  const fields = { client_msg_id: `group-${i}`, name: `Group ${i}`, members: [users[1]] };
  return (await sessions[users[0]].request('chat.create', fields)).chat;
});

// Each user's phone goes offline before the first message.
const cursors = {};
for (const user of users) {
  const phone = await Session.open(cluster, user, 'phone');
  const { era, inbox_seq } = phone.ofType('live')[0];
  cursors[user] = { era, inbox_seq };
  phone.close();
}

const acknowledged = [];
async function send(sender, target, body) {
  const client_msg_id = `send-${acknowledged.length}-id`;
  const { chat, seq, message_id } = await caller(cluster, cluster.token(sender))('send', { ...target, client_msg_id, body });
  acknowledged.push({ sender, chat, seq, message_id, client_msg_id, body });
  return acknowledged.at(-1);
}

// Another shard stores its own copy of an entry, and that of a long entry in a separate row.
const BODIES = ['Grüße, 你好, 👋', 'A long text. '.repeat(100)];
for (const [i, user] of users.entries()) {
  await send(user, { to: users[1 - i] }, `Hello from shard ${i}`);
  for (const chat of groups) await send(user, { chat }, BODIES[i]);
}
await rowsWritten();
execFileSync(parley, ['backup', '--to', 'backup', '--data', '.'], { cwd: cluster.data }); // records these paths
const backedUp = acknowledged.length;

// Each shard in turn accepts messages while the other is down, and is then killed too.
const undelivered = [];
await cluster.kill(stores[0]);
for (const shard of [1, 0]) {
  if (shard === 0) cluster.start(stores[0]);
  for (const body of BODIES) {
    const { chat, seq } = await send(users[shard], { chat: groups[shard] }, `Undelivered: ${body}`);
    undelivered.push({ chat, seq, from: stores[shard], to: stores[1 - shard] });
  }
  await rowsWritten();
  await cluster.kill(stores[shard]);
}
await cluster.stop({ quiet: true, keep: true });
for (const session of Object.values(sessions)) session.close();

assertUndelivered(cluster.data, undelivered);
archive(cluster.data, `${output}.tar.gz`);
const set = { port: cluster.port, users, cursors, acknowledged, backedUp, undelivered };
writeFileSync(`${output}.json`, `${JSON.stringify(set, null, 1)}\n`);
