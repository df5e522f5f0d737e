// Starts the current version on clusters with several shards: one of release 1.2.0 and its backup, and one of 2.0.0
// with a paused shard. Each shard has one of the users and one of their groups. tests/data/formats/README.md describes
// the data sets.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, parley, tempDir } from '../lib/cluster.mjs';
import { Api, attempt, command } from '../lib/cold.mjs';
import * as v16 from '../lib/level16.mjs';
import {
  assertLevel,
  assertPaused,
  assertUndelivered,
  assertUpgradeLogged,
  LEVELS,
  readRecoveries,
  Session,
  unpack,
  unpackCluster,
  untilPaused,
} from '../lib/old_data.mjs';
import { numbers } from '../lib/versions.mjs';

const COMMIT = '5a4a4759';
const SET = `shards-${COMMIT}`;
const PAUSED_COMMIT = 'b4ca7592';

const chatsOf = (messages) => new Set(messages.map(({ chat }) => chat));

// Returns the set's messages among a chat's entries.
const texts = (entries, chat) =>
  entries
    .filter((entry) => (entry.chat ?? chat) === chat && /^send-/.test(entry.client_msg_id))
    .map(({ sender, seq, message_id, body }) => ({ sender, seq, message_id, body }));

async function makeCluster(t, shards = 2) {
  const cluster = await Cluster.make({ edges: 1, routers: 1, shards });
  t.after(() => cluster.stop());
  return cluster;
}

// Starts the stopped nodes, and checks that the cluster has exactly these messages, and that its chats work before and
// after finalize. Returns the sessions of the users' phones, which have connected with their old cursors.
async function checkCluster(t, cluster, { users, cursors }, messages, commit = COMMIT) {
  for (const name of cluster.names()) if (!cluster.nodes[name].child) cluster.start(name);
  await cluster.green();
  await t.test('all shards are at the minimum level, and log it if they have risen', async () => {
    await assertLevel(cluster, numbers().level_min);
    await assertUpgradeLogged(cluster, LEVELS[commit]);
  });

  const phones = {};
  for (const user of users) phones[user] = await Session.open(cluster, user, 'phone', { cursor: cursors[user] });
  const history = (phone, chat) => phone.request('history', { chat, from_start: true, limit: 200 });

  await t.test('all users have every message in their histories', async () => {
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
  await t.test('new messages continue each chat, and reach all shards', () => sendEverywhere('upgraded'));
  await t.test('the features of level 16 work before finalize', async () => {
    const features = await v16.writeFeatures(cluster, undefined, 'new');
    await v16.assertFeatures(cluster, features);
    await v16.assertFeatures(cluster, await v16.finishFeatures(cluster, features));
  });
  await t.test('finalize raises all shards, and their chats still work', async () => {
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

test(`the first start on ${SET} brings the retention periods into effect in both shards`, async (t) => {
  const cluster = await makeCluster(t);
  unpackCluster(SET, cluster);
  cluster.env = { all: { ...v16.LONG_PERIODS, MEDIA_DIR: join(cluster.data, 'media') } };
  for (const name of cluster.names()) cluster.start(name);
  await v16.assertPeriodsInEffect(join(cluster.data, 'store1'));
  await v16.assertPeriodsInEffect(join(cluster.data, 'store2'), { hasFiles: false });
});

for (const store of ['store1', 'store2']) {
  test(`${store} is recovered from its copy of ${COMMIT} after the upgrade is finalized`, async (t) => {
    const cluster = await makeCluster(t);
    const { users, acknowledged } = unpackCluster(SET, cluster);
    const [data, copy] = [store, 'copy'].map((name) => join(cluster.data, name));
    cpSync(data, copy, { recursive: true });
    for (const name of cluster.names()) cluster.start(name);
    await cluster.green();
    await assertLevel(cluster, numbers().level_min);
    await command(cluster, 'cluster', 'finalize');

    async function sendEverywhere(body) {
      const phones = await Promise.all(users.map((user) => Session.open(cluster, user, body)));
      for (const chat of chatsOf(acknowledged)) {
        const ack = await new Api(cluster, cluster.token(users[0])).call('send', { chat, client_msg_id: body, body });
        for (const phone of phones) await phone.frame('the new entry', (entry) => entry.message_id === ack.message_id);
      }
      for (const phone of phones) phone.close();
    }
    await sendEverywhere('lost');
    await cluster.term(store);
    rmSync(data, { recursive: true });
    renameSync(copy, data);
    execFileSync(parley, ['store', 'new-era', data]);
    cluster.start(store);
    await cluster.green();
    if (store === 'store1') await command(cluster, 'cluster', 'finalize'); // shard 0 holds the cluster's level
    await assertLevel(cluster, numbers().level);
    await sendEverywhere('recovered');
  });
}

test(`a shard that ${PAUSED_COMMIT} has paused stays paused, until its reconciliation is finished`, async (t) => {
  const cluster = await makeCluster(t, 3);
  const set = unpackCluster(`paused-${PAUSED_COMMIT}`, cluster);
  const [{ sender, chat, seq }] = set.lost;
  assertPaused(cluster.data);

  await t.test('the shard refuses writes while another shard is down', async () => {
    for (const name of cluster.names()) if (name !== 'store3') cluster.start(name);
    await untilPaused(cluster);
    const api = new Api(cluster, cluster.token(sender));
    const { frame } = await api.once('send', { chat, client_msg_id: 'paused', body: 'Refused' });
    assert.equal(frame.name, 'unavailable');
  });

  const phones = await checkCluster(t, cluster, set, set.kept, PAUSED_COMMIT);
  await t.test('every device resyncs, and then receives the message that reuses a lost seq', () => {
    for (const phone of phones) {
      assert.notDeepEqual(phone.ofType('resync'), []);
      const reused = phone.ofType('message').filter((entry) => entry.chat === chat && entry.seq === seq);
      assert.deepEqual(
        reused.map(({ body }) => body),
        ['upgraded'],
      );
    }
  });

  await t.test('every shard has stored the end of the reconciliation', async () => {
    await cluster.stop({ keep: true });
    assert.deepEqual(
      readRecoveries(cluster.data),
      ['none', 'done', 'none'].map((state) => ({ state, phases: ['finished'] })),
    );
  });
});
