// Starts the current version on clusters of earlier versions whose stores were killed with unapplied log entries.
// tests/data/formats/README.md describes the data sets.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster } from '../lib/cluster.mjs';
import * as v14 from '../lib/level14.mjs';
import * as v15 from '../lib/level15.mjs';
import * as v16 from '../lib/level16.mjs';
import {
  assertCrashed,
  assertFeaturesUnapplied,
  assertUpgradeLogged,
  checkFinalize,
  clockOf,
  LEVELS,
  Session,
  unpackCluster,
} from '../lib/old_data.mjs';
import { assertSameRows, readRows, stopAndCompareReplicas, storeMetric } from '../lib/rows.mjs';

// Returns the texts among a chat's entries. The send that the old leader could not commit may or may not survive.
const texts = (entries, chat) =>
  entries
    .filter((entry) => (entry.chat ?? chat) === chat && /^send-/.test(entry.client_msg_id))
    .map(({ seq, message_id, body, editedBody }) => ({ seq, message_id, body: editedBody ?? body }));

// From level 16 on, the sets have a push node for their webhook.
const makeCluster = (commit, replicas, env) =>
  Cluster.make({ edges: 1, routers: 1, replicas, push: LEVELS[commit] >= 16 ? 1 : 0, env });

async function checkSet(t, commit, replicas) {
  const cluster = await makeCluster(commit, replicas);
  const sessions = [];
  t.after(() => {
    for (const session of sessions) session.close();
    return cluster.stop({ quiet: true });
  });
  const set = unpackCluster(`crashed-${commit}-${replicas}`, cluster);
  const { positions, cursor, bobsChats, acknowledged } = set;
  const stores = cluster.names('store');
  const chats = new Set(acknowledged.map(({ chat }) => chat));

  await t.test('the set has acknowledged messages that are not applied', () => {
    assert.deepEqual(assertCrashed(cluster.data, stores, acknowledged), positions);
    assertFeaturesUnapplied(cluster.data, set);
    if (replicas > 1) assert.throws(() => assertSameRows(stores.map((store) => join(cluster.data, store))), /indexes/);
  });

  if (set.level14) {
    await t.test('each store has rows of level 14 in table files of format 2', () => {
      for (const store of stores) v14.assertInTables(join(cluster.data, store), set.level14.features[0]);
    });
  }

  if (set.level15 && replicas > 1) {
    await t.test("the old leader was killed during a ban's clean-up", () => {
      const rows = stores.map((store) => readRows(join(cluster.data, store)));
      assert.ok(rows.some((ofStore) => v15.hasUnfinishedCleanUp(ofStore, set.level15.features.at(-1))));
    });
  }

  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green(); // finalize needs every replica
  sessions.push(await Session.open(cluster, 'ann', 'laptop'), await Session.open(cluster, 'bob', 'phone', { cursor }));
  const [ann, phone] = sessions;
  const history = (chat) => ann.request('history', { chat, from_start: true, limit: 200 });

  await t.test('every acknowledged message is at its seq', async () => {
    for (const chat of chats) assert.deepEqual(texts((await history(chat)).messages, chat), texts(acknowledged, chat));
  });

  await t.test('a retry of each send is recognised as a duplicate', async () => {
    for (const { chat, client_msg_id, body, seq } of acknowledged) {
      const ack = await ann.request('send', { chat, client_msg_id, body });
      assert.deepEqual([ack.seq, ack.dup], [seq, true]);
    }
  });

  await t.test('new messages continue the sequence of each chat', async () => {
    for (const chat of chats) {
      const { last_seq } = await history(chat);
      const ack = await ann.request('send', { chat, client_msg_id: 'new', body: 'After the upgrade' });
      assert.equal(ack.seq, last_seq + 1);
      if (bobsChats.includes(chat))
        await phone.frame('the new entry', ({ message_id }) => message_id === ack.message_id);
    }
  });

  await t.test('an offline device receives every message after its cursor once, without a resync', () => {
    assert.deepEqual(phone.ofType('resync'), []);
    for (const chat of bobsChats)
      assert.deepEqual(texts(phone.ofType('message'), chat), texts(acknowledged.slice(1), chat));
  });

  for (const session of sessions) session.close();
  await checkFinalize(t, cluster, set);
  await t.test('the rise to the minimum level is logged once, if the data was below it', () =>
    assertUpgradeLogged(cluster, LEVELS[commit]),
  );

  if (replicas > 1) {
    await t.test('the replicas derive identical rows from the log', async () => {
      // A snapshot would make the rows identical even if the versions applied an entry differently.
      for (const store of stores) {
        const [line] = await cluster.metric(new RegExp(`^parley_store_copy_begun_total\\{node="${store}".*`, 'm'));
        assert.equal(storeMetric(line, store, 'copy_begun_total'), 0);
      }
      await stopAndCompareReplicas(cluster);
    });
  }
  await cluster.stop();
}

// Of each message's four versions, the killed store has copied two, and has the others only in its log.
async function checkVersions(t, commit, replicas) {
  const journal = await v16.Journal.start();
  const cluster = await makeCluster(commit, replicas, { all: journal.settings });
  t.after(() => cluster.stop());
  const { versions } = unpackCluster(`crashed-${commit}-${replicas}`, cluster).level16;
  // The old leader has applied all entries, so it stays down.
  const killed = versions.map(({ killed }) => killed);
  for (const name of cluster.names().filter((name) => killed.includes(name) || !name.startsWith('store'))) {
    cluster.wrap[name] = clockOf(versions);
    cluster.start(name);
  }
  for (const written of versions) await v16.assertDelivered(journal, written);
}

for (const [commit, level] of Object.entries(LEVELS)) {
  test(`a killed store of ${commit} opens`, (t) => checkSet(t, commit, 1));
  test(`three killed replicas of ${commit} open`, (t) => checkSet(t, commit, 3));
  if (level < 16) continue;
  test(`a killed store of ${commit} delivers its webhook versions`, (t) => checkVersions(t, commit, 1));
  test(`two killed followers of ${commit} deliver their webhook versions`, (t) => checkVersions(t, commit, 3));
}
