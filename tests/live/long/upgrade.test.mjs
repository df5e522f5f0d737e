// Rolls a cluster under load from the previous version to this one, back, and forward again, and then finalizes it. The
// cluster has 2 shards of 3 stores, 3 routers, 2 edges and a push node.
//
// Each mix of versions runs for a while, during which leaders are killed, slots are moved and replicas are rebuilt.
// Afterwards, histories and inboxes are compared with the recorded acks, and the replicas of each shard with each
// other. Messages are also replied to, edited and deleted in each phase, while their readers are offline. Each phase
// also uses the features of level10.mjs to level16.mjs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, now, parley, run, sleep, until } from '../../lib/cluster.mjs';
import { figure } from '../../lib/cold.mjs';
import { tourFeatures } from '../../lib/feature_tour.mjs';
import * as level10 from '../../lib/level10.mjs';
import * as level11 from '../../lib/level11.mjs';
import * as level12 from '../../lib/level12.mjs';
import * as level13 from '../../lib/level13.mjs';
import * as level14 from '../../lib/level14.mjs';
import * as level15 from '../../lib/level15.mjs';
import * as level16 from '../../lib/level16.mjs';
import { Load } from '../../lib/load.mjs';
import { MessageChanges } from '../../lib/message_changes.mjs';
import { numbers, previousCommit, version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');
const apart = version('apart').binary;
const talks = ['2004-12-25.train-c.txt', '2017-07-15.train-c.txt'].map((name) => `tests/data/ubuntu-irc/${name}`);
const SPEED = 12; // chat log lines replayed per second; at this speed, one replay lasts for half of the test's steps
const HOLD_MS = Number(process.env.HOLD_MS ?? 3000); // minimum duration of each mix of versions
const PHASES = ['previous', 'old-edges', 'new-edges', 'all-new', 'downgraded', 'finalized'];
const histories = []; // one cold chat for each phase to recall, and one that stays cold
const features = [];
const features11 = [];
const features12 = [];
const histories13 = []; // like `histories`, with timed IDs and filter packs
const features13 = [];
const features14 = [];
const features15 = [];
const features16 = [];
const webhookVersions = [];
const begin = now();
let cluster,
  key,
  familyKey,
  planKey,
  journal,
  load,
  changes,
  replay,
  over,
  broken,
  copies = 0;

const log = (text) => console.log(`# ${((now() - begin) / 1000).toFixed(1).padStart(6)} ${text}`);
const details = () => load?.describe() ?? cluster.tails();

// ---- operator actions ----

// Restarts the node with the currently installed binary whenever it exits, like systemd with Restart=always. A node
// that exits with status 2 (data refused) stays down.
function supervise(name) {
  const { child, ended } = cluster.nodes[name];
  child.expected = true;
  ended.then(({ code, signal }) => {
    if (over || cluster.nodes[name].held) return;
    if (code !== 0 && signal !== 'SIGKILL') cluster.exits.push({ name, code, signal });
    if (code === 2) return;
    cluster.start(name);
    supervise(name);
  });
}

function command(binary, ...words) {
  return new Promise((done) => {
    execFile(binary, [...words, '--data', cluster.data], { encoding: 'utf8' }, (error, out, err) =>
      done({ code: error?.code ?? 0, out, err }),
    );
  });
}

async function done(binary, ...words) {
  const { code, out, err } = await command(binary, ...words);
  assert.equal(code, 0, `${words.join(' ')}: ${out}${err}${details()}`);
  log(`${words.slice(1).join(' ')}: ${out.trimEnd().split('\n').at(-1)}`);
  return out;
}

const status = async (binary = parley) => JSON.parse((await command(binary, 'cluster', 'status', '--json')).out);
const green = (what) => until(`green: ${what}`, async () => (await status()).green, 60000, details);
const leader = async (shard) =>
  until(`shard ${shard} has a leader`, async () => (await status()).shards[shard].leader, 60000, details);
const stores = (shard) => cluster.names('store').filter((name) => cluster.nodes[name].shard === shard);
const others = async (shard) => {
  const first = await leader(shard);
  return stores(shard).filter((name) => name !== first);
};
const words = (binary) =>
  new Promise((found) =>
    execFile(binary, ['version'], { encoding: 'utf8' }, (_, out) => found(out.trim().split(' ')[1])),
  );

function install(binary, names = cluster.names()) {
  for (const name of names) cluster.binaries[name] = binary;
}

// Upgrades one node as `cluster roll` does.
async function swap(name, binary) {
  install(binary, [name]);
  await done(parley, 'cluster', 'drain', name);
  await green(`${name} is back`);
}

async function kill(name) {
  await cluster.kill(name);
  log(`${name} was killed`);
}

// Kills a shard's leader, and keeps it down until another store leads, because it could otherwise win the election.
async function depose(shard, name) {
  cluster.nodes[name].held = true;
  await kill(name);
  await until(`${name} has a successor`, async () => (await leader(shard)) !== name, 60000, details);
  cluster.nodes[name].held = false;
  cluster.start(name);
  supervise(name);
}

// Wipes the node's data, so that it must rebuild from the other replicas.
async function rebuild(name) {
  const node = cluster.nodes[name];
  node.held = true;
  if (node.child) await cluster.kill(name);
  rmSync(join(cluster.data, name), { recursive: true });
  node.held = false;
  cluster.start(name);
  supervise(name);
  await until(
    `${name} is a voter again`,
    () => new RegExp(`^parley_store_votes\\{node="${name}"\\} 1`, 'm').test(cluster.metrics()),
    60000,
    details,
  );
  await green(`${name} is rebuilt`);
  log(`${name} was rebuilt from the other replicas`);
}

// ---- checks for every mix of versions ----

// Checks that `cluster status`, run with either version, shows every node at its installed version. Also checks that
// messages are still being acknowledged.
async function mixed(what, installed) {
  await green(what);
  const { acks } = load.recorder;
  for (const binary of [parley, previous]) {
    const { nodes } = await until(
      `${what}: green for both operators`,
      async () => {
        const seen = await status(binary);
        return seen.green && seen;
      },
      60000,
      details,
    );
    for (const { name, version: found } of nodes) {
      assert.equal(found, await words(installed(name)), `${name} does not run the installed version`);
    }
  }
  await sleep(HOLD_MS);
  await until('acks continue', () => load.recorder.acks > acks + 50, 60000, details);
  assert.equal(load.failed, undefined, details());
  log(`${what}: ${load.recorder.acks - acks} acks`);
}

const asInstalled = (name) => cluster.binaries[name] ?? cluster.binary;

// Returns the index and row digest of a replica, taken from a backup of it.
async function rows(name) {
  const dir = join(cluster.data, `copy${copies++}`);
  // Leave out cold storage, because its check adds a log entry and no two backups would have the same index.
  const { code, err } = await command('env', 'PARLEY_COLD_DIR=', parley, 'backup', '--to', dir, '--from', name);
  assert.ok(code === 0 || /the config has neither cold.dir/.test(err), err + details());
  const manifest = readFileSync(join(dir, 'manifest'), 'utf8');
  rmSync(dir, { recursive: true });
  return /^shard \d+ index (\d+) era \w+ (rows .*)$/m.exec(manifest).slice(1).join(' ');
}

// Without load, checks that the replicas of each shard reach the same index and then hold identical rows.
async function compareReplicas(what) {
  for (const shard of [0, 1]) {
    const seen = [];
    const texts = await until(
      'the replicas are at the same index',
      async () => {
        // The backups start together, because a cluster without load still adds a log entry every few seconds.
        const found = await Promise.all(stores(shard).map(rows));
        seen.push(found.map((text) => text.split(' ')[0]));
        return new Set(seen.at(-1)).size === 1 && found;
      },
      30000,
      () => `indexes of shard ${shard}: ${seen.join(' ')}\n${details()}`,
    );
    assert.equal(new Set(texts).size, 1, `${what}: shard ${shard}'s replicas differ:\n${texts.join('\n')}`);
  }
  log(`${what}: the replicas of each shard hold the same rows`);
}

// Runs the row check, in which the replicas compare their rows with each other.
async function checkRows(binary) {
  assert.match((await command(binary, 'doctor', '--check-rows')).out, /^ok +rows +all rows were read and compared /m);
}

function play(file) {
  const child = run(
    parley,
    ['replay', file, '--speed', SPEED, '--port', cluster.port, '--data', cluster.data, '--patience', '60'],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  );
  replay = { child, text: '' };
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (part) => (replay.text += part));
}

// Waits for the replay to finish, and checks that every message was stored and delivered.
async function verifyMessages(what) {
  await replay.child.ended;
  const last = replay.text
    .trimEnd()
    .split('\n')
    .find((line) => line.startsWith('replayed'));
  assert.match(
    last ?? '',
    /^replayed \d+ lines, [1-9]\d* deliveries, 0 missing, 0 doubled, 0 reordered$/,
    `${replay.text}${details()}`,
  );
  await load.settle(120000);
  const messages = await load.check();
  log(`${what}: ${last}; ${messages} background messages, ${load.recorder.acks} acked, each stored once and in order`);
}

// Waits until every store, router and edge uses this level.
async function atLevel(level) {
  const expected = Array(6 * 2 + 3 + 2)
    .fill(level)
    .join();
  const levels = () =>
    [...cluster.metrics().matchAll(/^parley_(?:\w+_cluster|store)_level\{.*\} (\d+)$/gm)].map(([, n]) => n).join();
  await until(`all nodes are at level ${level}`, () => levels() === expected, 60000, levels);
}

async function assertFeaturesIntact() {
  for (const history of histories) await level10.assertHistory(cluster, history);
  for (const written of features) await level10.assertFeatures(cluster, written);
  for (const written of features11) await level11.assertFeatures(cluster, written);
  for (const written of features12) await level12.assertFeatures(cluster, written);
  for (const history of histories13) await level13.assertHistory(cluster, history);
  for (const written of features13) await level13.assertFeatures(cluster, written);
  for (const written of features14) await level14.assertFeatures(cluster, written);
  for (const written of features15) await level15.assertFeatures(cluster, written);
  for (const written of features16) await level16.assertFeatures(cluster, written);
  for (const written of webhookVersions) await level16.assertDelivered(journal, written);
  await level11.assertOwnsStores(cluster);
}

// Uses all features, and checks what the earlier phases have stored.
async function useFeatures(phase) {
  await tourFeatures(cluster, phase);
  await level10.editHistory(cluster, histories[PHASES.indexOf(phase)]);
  features.push(await level10.writeFeatures(cluster, phase));
  features11.push(await level11.writeFeatures(cluster, key, phase));
  for (const written of features12) await level12.finishUpload(cluster, written);
  features12.push(await level12.writeFeatures(cluster, key, phase));
  await level13.assertDeduplicated(cluster, histories13[PHASES.indexOf(phase)]);
  features13.push(await level13.writeFeatures(cluster, familyKey, phase));
  // The next phase continues this phase's records.
  for (const [level, records] of [
    [level14, features14],
    [level15, features15],
  ]) {
    for (const begun of records.filter(({ isContinued }) => !isContinued)) await level.continueFeatures(cluster, begun);
    records.push(await level.beginFeatures(cluster, planKey, phase));
  }
  for (const begun of features16.filter(({ isContinued }) => !isContinued))
    await level16.finishFeatures(cluster, await level16.continueFeatures(cluster, begun));
  features16.push(await level16.beginFeatures(cluster, key, phase));
  webhookVersions.push(await level16.writeVersions(cluster, phase));
  await assertFeaturesIntact();
}

// Writes to the features of levels 11 to 16 again and again while action() runs. Returns the result of action().
async function writeDuring(tag, action) {
  let running = true;
  async function write() {
    for (let round = 0; running; round++) {
      features11.push(await level11.writeFeatures(cluster, key, `${tag}${round}`));
      features12.push(await level12.writeFeatures(cluster, key, `${tag}${round}`));
      features13.push(await level13.writeFeatures(cluster, familyKey, `${tag}${round}`));
      features14.push(await level14.writeFeatures(cluster, planKey, `${tag}${round}`));
      features15.push(await level15.writeFeatures(cluster, planKey, `${tag}${round}`));
      features16.push(await level16.writeFeatures(cluster, key, `${tag}${round}`));
      webhookVersions.push(await level16.writeVersions(cluster, `${tag}${round}`));
      await sleep(2000);
    }
  }
  const [result] = await Promise.all([action().finally(() => (running = false)), write()]);
  return result;
}

// Restarts all nodes on `binary`, while all features are in use.
function roll(binary, tag) {
  install(binary);
  const restart = () => done(binary, 'cluster', 'roll');
  return level10.streamDuring(cluster, tag, () => writeDuring(tag, restart));
}

// ---- steps ----

// Defines a test that continues from the previous step, and is skipped if that step failed.
function step(name, go) {
  test(name, { skip }, async (t) => {
    if (broken) return t.skip('an earlier step failed');
    broken = true;
    await go();
    broken = false;
  });
}

before(async () => {
  if (skip) return;
  journal = await level16.Journal.start();
  cluster = await Cluster.make({
    shards: 2,
    replicas: 3,
    routers: 3,
    edges: 2,
    push: 1,
    binary: previous,
    env: { all: { STORE_FREE_MIN_MIB: 0, ...journal.settings }, edge: { EDGE_DRAIN_MS: 2000 } },
  });
  appendFileSync(
    join(cluster.data, 'cluster.conf'),
    'cold\n    dir = cold\nmedia\n    dir = media\n    free_min_mib = 1\n',
  );
  key = level11.makeKey(cluster.data, previous);
  familyKey = level13.addFamily(cluster.data, previous);
  planKey = level14.addPlan(cluster.data, previous);
  for (const name of cluster.names()) {
    cluster.start(name);
    supervise(name);
  }
  await cluster.wait();
  // Offload before the load starts, because a device that has not received an offloaded message resyncs.
  for (const tag of [...PHASES, 'never']) {
    histories.push(await level10.writeHistory(cluster, `cold-${tag}`));
    histories13.push(await level13.writeHistory(cluster, familyKey, tag));
  }
  assert.match(await done(previous, 'cold', 'offload', '--older-than', '0'), /^offloaded [1-9]/);
  load = await Load.start(cluster, { users: 6, devices: [2, 2], seed: 17, pause: 100, patient: true });
  load.talk();
  play(talks[0]);
});

after(async () => {
  over = true;
  load?.stop();
  changes?.stop();
  await cluster?.stop({ quiet: true });
});

step('the cluster runs on the previous version', async () => {
  await mixed('all previous', () => previous);
  changes = await MessageChanges.start(cluster, { rounds: 6, devices: ['after-roll', 'after-restart'] });
  await changes.round('before');
  await useFeatures('previous');
});

step('a roll to an incompatible release stops at the first node', async () => {
  install(apart);
  const { code, err } = await command(previous, 'cluster', 'roll', '--wait', '6');
  assert.equal(code, 1);
  assert.match(err, /push1 is down/);
  assert.match(err, /roll: stopped: 6 s after push1 was restarted the cluster is not healthy/);
  install(previous);
  await cluster.kill('push1');
  await mixed('push1 is rolled back', () => previous);
});

step('the cluster works with one upgraded router', async () => {
  await swap('router1', parley);
  await mixed('router1 new, all else old', asInstalled);
});

step('a shard works with an old leader and new followers', async () => {
  const old = await leader(0);
  for (const name of await others(0)) await swap(name, parley);
  assert.equal(await leader(0), old);
  await mixed('shard 0: leader old, followers new', asInstalled);
  await rebuild((await others(0))[0]);
  assert.equal(await leader(0), old);
  await depose(0, old);
  await green('another store is the leader');
  assert.notEqual(await leader(0), old);
  await mixed('shard 0: leader new, one follower old', asInstalled);
  await rebuild(old);
});

step('a shard works with a new leader and old followers', async () => {
  const [first] = await others(1);
  await swap(first, parley);
  await done(parley, 'cluster', 'transfer-leader', '1', first);
  await mixed('shard 1: leader new, followers old', asInstalled);
  await changes.round('mixed stores');
  await useFeatures('old-edges');
});

step('slots move between mixed-version shards while a leader is killed', async () => {
  await done(parley, 'cluster', 'move-slots', '--to', '1', '--count', '24');
  await done(previous, 'cluster', 'move-slots', '--to', '0', '--slots', '2048-2071');
  const moving = done(parley, 'cluster', 'move-slots', '--to', '1', '--count', '60');
  const first = await leader(1);
  await depose(1, first);
  await moving;
  await green('the move has finished');
  assert.notEqual(await leader(1), first);
  await mixed('shard 1: leader old again', asInstalled);
});

step('the cluster works with one upgraded edge', async () => {
  await swap('edge1', parley);
  await mixed('edge1 new, edge2 old, routers and stores mixed', asInstalled);
});

step('finalize names the nodes that run the previous version', async () => {
  for (const name of [...cluster.names('edge'), ...cluster.names('router')]) {
    if (asInstalled(name) !== parley) await swap(name, parley);
  }
  const { code, err } = await command(parley, 'cluster', 'finalize');
  assert.equal(code, 1);
  for (const name of cluster.names()) assert.equal(err.includes(`${name} runs`), asInstalled(name) === previous, err);
  assert.match(await done(parley, 'cluster', 'status'), /^partly upgraded, not finalized.* previous release: 4\.$/m);
  await useFeatures('new-edges');
  await changes.round('new edges and routers');
});

step('replicas of both versions hold the same rows', async () => {
  await verifyMessages('mixed');
  await compareReplicas('mixed');
  for (const binary of [previous, parley]) await checkRows(binary);
  load.talk();
  play(talks[1]);
  // The new replay's logins can briefly overload a busy machine. Wait until the cluster status is green again, because
  // `cluster roll` in the next step requires that.
  await mixed('another talk', asInstalled);
});

step('parley cluster roll upgrades all nodes and keeps the level', async () => {
  const pending = /(^| {2})upgraded, not finalized: .*`parley cluster finalize`/m;
  const [out] = await Promise.all([roll(parley, 'forward'), changes.round('rolling')]);
  assert.match(out, pending);
  await kill(await leader(0));
  await rebuild((await others(1))[0]);
  await mixed('all new', () => parley);
  await useFeatures('all-new');
  assert.match(await done(parley, 'cluster', 'status'), pending);
  assert.match((await command(parley, 'doctor')).out, pending);
  await checkRows(parley);
  await atLevel(numbers(previousCommit()).level);
  for (const store of cluster.names('store')) assert.doesNotMatch(cluster.log(store), /data_upgraded/);
});

step('the cluster rolls back to the previous version with all data', async () => {
  await Promise.all([roll(previous, 'back'), changes.round('rolling back')]);
  await kill(await leader(1));
  await mixed('all previous again', () => previous);
  await useFeatures('downgraded');
  await verifyMessages('after the downgrade');
  await compareReplicas('after the downgrade');
  load.talk();
});

step('the cluster rolls forward again', async () => {
  await roll(parley, 'again');
  await mixed('all new again', () => parley);
});

step('finalize survives the loss of the leader, and can be repeated', async () => {
  const first = await leader(0);
  const child = run(parley, ['cluster', 'finalize', '--data', cluster.data], { stdio: ['ignore', 'pipe', 'inherit'] });
  assert.match(String(await Promise.race([once(child.stdout, 'data'), child.ended])), /cannot be undone/);
  await kill(first);
  assert.equal((await child.ended).code, 0, details());
  await atLevel(numbers().level);
  await green('finalized');
  assert.match(await done(parley, 'cluster', 'finalize'), /^already finalized/);
  assert.doesNotMatch(await done(parley, 'cluster', 'status'), /not finalized/);
  await useFeatures('finalized');
});

step('the row check finds no difference between the replicas', () => checkRows(parley));

step('devices that were offline during the upgrade receive only current text', async () => {
  await changes.round('after');
  await changes.changeMessagesOfFormerMembers();
  log(`offline devices received ${await changes.checkCatchUp('after-roll')} entries`);
});

// Checks that the raised cluster level also prevents the downgrade of a router, although a router has no data.
async function expectOldRouterRejected(name) {
  const refusals = () =>
    cluster.names('store').flatMap((store) => cluster.log(store).match(/event=hello_refused/g) ?? []);
  await green('all nodes are up');
  const earlier = refusals().length;
  install(previous, [name]);
  await kill(name);
  await until(`a store rejects ${name}`, () => refusals().length > earlier, 60000, details);
  install(parley, [name]);
  await kill(name);
}

step('the previous version is rejected after finalize', async () => {
  const [name] = await others(0);
  const node = cluster.nodes[name];
  node.held = true;
  await cluster.term(name);
  install(previous, [name]);
  cluster.start(name);
  assert.equal((await cluster.gone(name, 30000)).code, 2, details());
  assert.match(cluster.tail(name), /event=data_refused .*downgrade is not possible.*run that version/, details());
  install(parley, [name]);
  node.held = false;
  cluster.start(name);
  supervise(name);
  await expectOldRouterRejected('router3');
  await mixed('upgraded again', () => parley);
});

step('the cluster restarts on this version after a full stop', async () => {
  for (const role of ['edge', 'router', 'push', 'store']) {
    await Promise.all(
      cluster.names(role).map(async (name) => {
        cluster.nodes[name].held = true;
        assert.equal((await cluster.term(name)).code, 0, details());
      }),
    );
  }
  install(parley);
  for (const name of cluster.names()) {
    cluster.nodes[name].held = false;
    cluster.start(name);
    supervise(name);
  }
  await mixed('all new', () => parley);
  await load.settle(120000);
  await load.check();
  await changes.checkCatchUp('after-restart');
  await assertFeaturesIntact();
  assert.ok((await figure(cluster, 'entries')) > 0);
  await done(parley, 'cold', 'check');
  await compareReplicas('at the end');
  over = true;
  load.stop();
  changes.stop();
  await cluster.stop();
});
