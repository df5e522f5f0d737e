// Creates a data set from an old version's cluster of three shards, which is killed while one of them is paused for a
// reconciliation: paused-COMMIT.tar.gz and .json in this folder. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_paused.mjs COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster, parley } from '../../lib/cluster.mjs';
import { assertPaused, Session, untilPaused } from '../../lib/old_data.mjs';
import { archive, onePerShard, rowsWritten } from './archive.mjs';

assert.ok(process.argv[2], 'usage: PARLEY=OLD_BINARY node tests/data/formats/create_paused.mjs COMMIT');
const output = fileURLToPath(new URL(`paused-${process.argv[2]}`, import.meta.url));

const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 3 });
const phones = {};
const users = await onePerShard(cluster, 'h', async (i) => {
  phones[`user${i}`] = await Session.open(cluster, `user${i}`, 'phone');
  return `user${i}`;
});
const groups = await onePerShard(cluster, 'c', async (i) => {
  const fields = { client_msg_id: `group-${i}`, name: `Group ${i}`, members: users.slice(1) };
  return (await phones[users[0]].request('chat.create', fields)).chat;
});

const acknowledged = [];
const cursors = {};
// Sends a message to each group, and waits until every phone has it.
async function sendToAll(body) {
  for (const chat of groups) {
    const [sender, client_msg_id] = [users[0], `send-${acknowledged.length}-id`];
    const { seq, message_id } = await phones[sender].request('send', { chat, client_msg_id, body });
    acknowledged.push({ sender, chat, seq, message_id, client_msg_id, body });
    for (const user of users) {
      const isEntry = (frame) => frame.inbox_seq && frame.message_id === message_id;
      const { era, inbox_seq } = await phones[user].frame('the new entry', isEntry);
      cursors[user] = { era, inbox_seq };
    }
  }
}

// Shard 1 goes back to a copy from before the last messages.
const [store, copy] = ['store2', 'copy'].map((name) => join(cluster.data, name));
await sendToAll('Before the copy');
await cluster.term('store2');
cpSync(store, copy, { recursive: true });
cluster.start('store2');
await cluster.green();
const copied = acknowledged.length;
for (const body of ['After the copy', 'The last message']) await sendToAll(body);
for (const phone of Object.values(phones)) phone.close();
const lost = acknowledged.slice(copied).filter(({ chat }) => chat === groups[1]);

// Shard 2 stays down, so the pause cannot end.
await Promise.all([cluster.term('store2'), cluster.term('store3')]);
rmSync(store, { recursive: true });
renameSync(copy, store);
execFileSync(parley, ['store', 'new-era', store]);
cluster.start('store2');
await untilPaused(cluster);
await rowsWritten();
await cluster.stop({ quiet: true, keep: true });

assertPaused(cluster.data);
archive(cluster.data, `${output}.tar.gz`);
const kept = acknowledged.filter((message) => !lost.includes(message));
writeFileSync(`${output}.json`, `${JSON.stringify({ port: cluster.port, users, cursors, kept, lost }, null, 1)}\n`);
