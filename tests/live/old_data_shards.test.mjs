// Starts the current version on a cluster of release 1.2.0 with two shards, and on its backup. Each of the two users is
// on another shard, and each shard has one of their groups. tests/data/formats/README.md describes the data set.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, tempDir } from '../lib/cluster.mjs';
import { attempt, command } from '../lib/cold.mjs';
import {
  assertLevel,
  assertUndelivered,
  assertUpgradeLogged,
  LEVELS,
  Session,
  unpack,
  unpackCluster,
} from '../lib/old_data.mjs';
import { numbers } from '../lib/versions.mjs';

const COMMIT = '5a4a4759';
const SET = `shards-${COMMIT}`;

const chatsOf = (messages) => new Set(messages.map(({ chat }) => chat));

// Returns the set's messages among a chat's entries.
const texts = (entries, chat) =>
  entries
    .filter((entry) => (entry.chat ?? chat) === chat && /^send-/.test(entry.client_msg_id))
    .map(({ sender, seq, message_id, body }) => ({ sender, seq, message_id, body }));

async function makeCluster(t) {
  const cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2 });
  t.after(() => cluster.stop());
  return cluster;
}

// Starts the cluster, and checks that it has exactly these messages, and that its chats work before and after finalize.
// Returns the sessions of the users' phones, which have connected with their old cursors.
async function checkCluster(t, cluster, { users, cursors }, messages) {
  for (const name of cluster.names()) cluster.start(name);
  await cluster.green();
  await t.test('both shards rise to the minimum level, and log that', async () => {
    await assertLevel(cluster, numbers().level_min);
    await assertUpgradeLogged(cluster, LEVELS[COMMIT]);
  });

  const phones = {};
  for (const user of users) phones[user] = await Session.open(cluster, user, 'phone', { cursor: cursors[user] });
  const history = (phone, chat) => phone.request('history', { chat, from_start: true, limit: 200 });

  await t.test('both users have every message in their histories', async () => {
    for (const phone of Object.values(phones))
      for (const chat of chatsOf(messages))
        assert.deepEqual(texts((await history(phone, chat)).messages, chat), texts(messages, chat));
  });

  await t.test('a retry of each send is recognised as a duplicate', async () => {
    for (const { sender, chat, client_msg_id, body, seq } of messages) {
      const ack = await phones[sender].request('send', { chat, client_msg_id, body });
      assert.deepEqual([ack.seq, ack.dup], [seq, true]);
    }
  });

  async function sendEverywhere(body) {
    for (const chat of chatsOf(messages)) {
      for (const sender of Object.values(phones)) {
        const { last_seq } = await history(sender, chat);
        const ack = await sender.request('send', { chat, client_msg_id: body, body });
        assert.equal(ack.seq, last_seq + 1);
        for (const phone of Object.values(phones))
          await phone.frame('the new entry', (frame) => frame.inbox_seq && frame.message_id === ack.message_id);
      }
    }
  }
  await t.test('new messages continue each chat, and reach both shards', () => sendEverywhere('upgraded'));
  await t.test('finalize raises both shards, and their chats still work', async () => {
    await command(cluster, 'cluster', 'finalize');
    await assertLevel(cluster, numbers().level);
    await sendEverywhere('finalized');
    assert.match((await attempt(cluster, 'doctor', '--check-rows')).text, /^ok +rows +all rows were /m);
  });
  for (const phone of Object.values(phones)) phone.close();
  return Object.values(phones);
}

test(`two killed shards of ${COMMIT} open, and complete their deliveries to each other`, async (t) => {
  const cluster = await makeCluster(t);
  const set = unpackCluster(SET, cluster);
  assertUndelivered(cluster.data, set.undelivered);
  for (const phone of await checkCluster(t, cluster, set, set.acknowledged)) {
    assert.deepEqual(phone.ofType('resync'), []);
    for (const chat of chatsOf(set.acknowledged))
      assert.deepEqual(texts(phone.ofType('message'), chat), texts(set.acknowledged, chat));
  }
});

test(`the backup of two shards of ${COMMIT} is restored`, async (t) => {
  const folder = tempDir('old-backup');
  const set = unpack(SET, folder);
  const cluster = await makeCluster(t);
  await command(cluster, 'restore', join(folder, 'backup'));
  for (const phone of await checkCluster(t, cluster, set, set.acknowledged.slice(0, set.backedUp))) {
    const listed = chatsOf(phone.ofType('resync').flatMap(({ chats }) => chats));
    for (const chat of chatsOf(set.acknowledged)) assert.ok(listed.has(chat), `the resync lacks ${chat}`);
  }
});
