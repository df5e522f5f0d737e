// Creates a data set from a cluster of an old version whose stores are killed with unapplied log entries:
// crashed-COMMIT-REPLICAS.tar.gz and .json in this folder. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_crashed.mjs FORMAT COMMIT REPLICAS
import assert from 'node:assert/strict';
import { appendFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Cluster, run, sleep, until } from '../../lib/cluster.mjs';
import { command, offload } from '../../lib/cold.mjs';
import { beginFeatures, continueFeatures, editHistory, writeHistory } from '../../lib/level10.mjs';
import * as v11 from '../../lib/level11.mjs';
import * as v12 from '../../lib/level12.mjs';
import * as v13 from '../../lib/level13.mjs';
import * as v14 from '../../lib/level14.mjs';
import * as v15 from '../../lib/level15.mjs';
import * as v16 from '../../lib/level16.mjs';
import { assertCrashed, assertFeaturesUnapplied, hasLoggedFilter, Session } from '../../lib/old_data.mjs';
import { archive, checkpointWritten, hasLevel, rowsWritten } from './archive.mjs';

const [format, commit, replicas] = [Number(process.argv[2]), process.argv[3], Number(process.argv[4])];
assert.ok(format >= 2 && [1, 3].includes(replicas), 'usage: PARLEY=OLD_BINARY node create_crashed.mjs FORMAT COMMIT 1|3');
const output = fileURLToPath(new URL(`crashed-${commit}-${replicas}`, import.meta.url));

// A webhook needs a push node.
const env = hasLevel(16) ? { all: (await v16.Journal.start({ isDown: true })).settings } : {};
const cluster = await Cluster.make({ edges: 1, routers: 1, replicas, push: hasLevel(16) ? 1 : 0, env });
if (hasLevel(10)) appendFileSync(join(cluster.data, 'cluster.conf'), 'cold\n    dir = cold\n');
if (hasLevel(11)) appendFileSync(join(cluster.data, 'cluster.conf'), 'media\n    dir = media\n    free_min_mib = 1\n');
const level11 = hasLevel(11) ? { key: v11.makeKey(cluster.data), features: [] } : undefined;
const level12 = hasLevel(12) ? { key: level11.key, features: [] } : undefined;
const level13 = hasLevel(13) ? { key: v13.addFamily(cluster.data), histories: [], features: [] } : undefined;
const level14 = hasLevel(14) ? { key: v14.addPlan(cluster.data), features: [] } : undefined;
const level15 = hasLevel(15) ? { key: level14.key, features: [] } : undefined;
const level16 = hasLevel(16) ? { key: level11.key, features: [], versions: [] } : undefined;
for (const name of cluster.names()) cluster.start(name);
await cluster.wait();
const stores = cluster.names('store');
await sleep(5000); // lets the shard reach its highest level
const ann = await Session.open(cluster, 'ann', 'laptop');

const acknowledged = [];
let writes = 0;
const write = (type, fields) => ann.request(type, { client_msg_id: `write-${++writes}`, ...fields });

async function send(target, body) {
  const client_msg_id = `send-${++writes}-id`;
  const { chat, seq, message_id } = await ann.request('send', { ...target, client_msg_id, body });
  acknowledged.push({ chat, seq, message_id, client_msg_id, body });
  return acknowledged.at(-1);
}

// Delays the store's writes to LevelDB, as a slow disk would. This leaves time to kill the store between an ack and the
// write of the rows. The requests of level 10 need several round trips, and so a longer delay.
async function slowDown(store) {
  const directory = join(cluster.data, store);
  const log = join(directory, readdirSync(directory).findLast((name) => name.endsWith('.log')));
  const inject = ['-e', 'trace=write', '-e', `inject=write:delay_enter=${hasLevel(10) ? 5000 : 200}ms`, '-P', log];
  // Trace only the worker threads. On a busy machine, a traced event loop misses its heartbeats.
  const tasks = `/proc/${cluster.nodes[store].child.pid}/task`;
  const workers = readdirSync(tasks).filter((id) => readFileSync(join(tasks, id, 'wchan'), 'utf8').includes('futex'));
  const strace = run('strace', ['-o', '/dev/null', ...inject, '-p', workers.join()]);
  let messages = '';
  strace.stderr.on('data', (text) => (messages += text));
  await until('strace is attached', () => messages.includes('attached'), undefined, () => messages);
}

// Offload first, because a device that has not received an offloaded message resyncs.
const level10 = hasLevel(10) ? { histories: [], features: [] } : undefined;
if (level10) {
  for (const tag of ['before', 'after', 'colddan', 'coldeve']) level10.histories.push(await writeHistory(cluster, tag));
  for (const tag of ['before', 'after', 'dan', ...(replicas > 1 ? ['eve'] : [])])
    level13?.histories.push(await v13.writeHistory(cluster, level13.key, tag));
  assert.ok((await offload(cluster)) > 0);
}
if (level16) level16.features = await v16.writeForDataSet(cluster, level16.key);
if (level15) {
  level15.features = await v15.writeForDataSet(cluster, level15.key);
  level15.badMessage = await v15.writeBadMessage(cluster, 'old');
  await rowsWritten();
  await Promise.all(stores.map((store) => cluster.term(store)));
  for (const store of stores) v15.spoil(join(cluster.data, store), level15.badMessage);
  for (const store of stores) cluster.start(store);
  await cluster.green();
  await v15.findBadMessage(cluster, level15.badMessage, stores);
}
if (level14) {
  level14.features = await v14.writeForDataSet(cluster, level14.key);
  await checkpointWritten();
  // A restart makes LevelDB flush its log to a table file.
  for (const store of stores) {
    await cluster.term(store);
    cluster.start(store);
    await cluster.green();
  }
}
if (level11) await v11.assertOwnsStores(cluster);

// Bob's phone acks the first message and goes offline. Cat has connected before, and the other members never have.
(await Session.open(cluster, 'cat', 'laptop')).close();
const phone = await Session.open(cluster, 'bob', 'phone');
const first = await send({ to: 'bob' }, 'Hello, Bob');
const { era, inbox_seq } = await phone.frame('the first entry', ({ message_id }) => message_id === first.message_id);
phone.connection.send(JSON.stringify({ type: 'ack', inbox_seq }));
await phone.request('read', { chat: first.chat, seq: first.seq });
phone.close();
const { chat } = await write('chat.create', { name: 'Lunch', members: ['bob', 'cat'] });
await rowsWritten();

// Makes the leader write a new value to its claim on the cold store, and records the value.
async function renewClaim(features) {
  await command(cluster, 'cold', 'status');
  features.claim = v11.readClaim(cluster.data, 'cold');
}

// The leader logs the search filter of a block a second after the block is full.
async function continueLevel12(store, features) {
  await v12.continueFeatures(cluster, features);
  await until('the filter is logged', () => hasLoggedFilter(join(cluster.data, store), features.search.filled));
}

// Sends a burst of writes, and kills the store as soon as all are acknowledged.
async function writeAndKill(store, newcomer) {
  if (level12) {
    const features = await v12.beginFeatures(cluster, level12.key, newcomer);
    await v12.assertIndexed(cluster, features, features.search.indexed);
    level12.features.push({ ...features, killed: store });
  }
  level13?.features.push({ ...(await v13.beginFeatures(cluster, level13.key, newcomer)), killed: store });
  if (level14) {
    level14.features.push({ ...(await v14.beginFeatures(cluster, level14.key, newcomer)), killed: store });
    await v14.assertFeatures(cluster, level14.features.at(-1));
  }
  if (level15) {
    level15.features.push({ ...(await v15.beginFeatures(cluster, level15.key, newcomer)), killed: store });
    await v15.assertFeatures(cluster, level15.features.at(-1));
  }
  if (level16) {
    level16.features.push({ ...(await v16.beginFeatures(cluster, level16.key, newcomer)), killed: store });
    await v16.assertFeatures(cluster, level16.features.at(-1));
    level16.versions.push({ ...(await v16.beginVersions(cluster, newcomer)), killed: store });
  }
  level10?.features.push({ ...(await beginFeatures(cluster, newcomer)), killed: store });
  level11?.features.push({ ...(await v11.beginFeatures(cluster, level11.key, newcomer)), killed: store });
  const typo = await send({ chat }, 'A tpyo');
  const { seq } = typo;
  await rowsWritten();
  await slowDown(store);
  const burst = [
    write('chat.add', { chat, members: [newcomer] }),
    write('chat.update', { chat, name: `Lunch with ${newcomer}` }),
    ann.request('read', { chat, seq }),
  ];
  if (format >= 3) {
    typo.editedBody = 'A typo';
    burst.push(write('message.edit', { chat, seq, body: typo.editedBody }));
    burst.push(write('message.react', { chat, seq, reaction: '👍' }), ann.request('contact.add', { user: newcomer }));
  }
  if (level10) {
    const history = level10.histories.find(({ tag }) => tag === `cold${newcomer}`);
    burst.push(continueFeatures(cluster, level10.features.at(-1)), editHistory(cluster, history));
  }
  if (level11) burst.push(v11.continueFeatures(cluster, level11.features.at(-1)), renewClaim(level11.features.at(-1)));
  if (level12) burst.push(continueLevel12(store, level12.features.at(-1)));
  if (level13) {
    const history = level13.histories.find(({ tag }) => tag === newcomer);
    burst.push(v13.continueFeatures(cluster, level13.features.at(-1)), v13.editHistory(cluster, history));
  }
  if (level14) burst.push(v14.continueFeatures(cluster, level14.features.at(-1)));
  if (level16) {
    burst.push(v16.continueFeatures(cluster, level16.features.at(-1)));
    burst.push(v16.continueVersions(cluster, level16.versions.at(-1)));
  }
  burst.push(send({ to: newcomer }, 'A new chat'), send({ to: 'bob' }, 'A long text. '.repeat(100)));
  for (const body of ['One', 'Two', 'Grüße, 你好, 👋']) burst.push(send({ chat }, body));
  await Promise.all(burst);
  if (level15) await v15.continueFeatures(cluster, level15.features.at(-1)); // last, to interrupt the ban's clean-up
  await cluster.kill(store);
}

if (replicas === 1) {
  await writeAndKill(stores[0], 'dan');
} else {
  // Each follower is needed for the quorum just before it is killed, so its log has all entries acknowledged until then.
  const [early, late] = stores.filter((store) => !cluster.leads(store));
  cluster.signal(late, 'SIGSTOP');
  await writeAndKill(early, 'dan');
  cluster.signal(late, 'SIGCONT');
  await rowsWritten();
  await writeAndKill(late, 'eve');
  // The leader writes its rows, which the test compares with those that the followers derive from the log. Its own log
  // ends with an entry that it cannot commit.
  ann.connection.send(JSON.stringify({ type: 'send', id: 999, chat, client_msg_id: 'unacknowledged', body: 'Late' }));
  await rowsWritten();
}
await cluster.stop({ quiet: true, keep: true });
ann.close();

const positions = assertCrashed(cluster.data, stores, acknowledged);
const levels = { level10, level11, level12, level13, level14, level15, level16 };
assertFeaturesUnapplied(cluster.data, levels);
if (level14) for (const store of stores) v14.assertInTables(join(cluster.data, store), level14.features[0]);
if (level15) for (const store of stores) v15.assertFindingStored(join(cluster.data, store), level15.badMessage);
archive(cluster.data, `${output}.tar.gz`);
const set = { port: cluster.port, positions, cursor: { era, inbox_seq }, bobsChats: [first.chat, chat], acknowledged };
writeFileSync(`${output}.json`, `${JSON.stringify({ ...set, ...levels }, null, 1)}\n`);
console.log(positions);
