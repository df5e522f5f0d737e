// The disasters of docs/operations/recovery.md. Each drill checks the diagnosis, and then runs the page's commands as
// written. drill_keys.test.mjs has the drill for leaked keys.
import assert from 'node:assert/strict';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { Cluster, tempDir, until } from '../../lib/cluster.mjs';
import { Api, attempt, command, UNLIMITED } from '../../lib/cold.mjs';
import { commandsOf, runAsWritten } from '../../lib/drill.mjs';

let ids = 0;

class Drill {
  static async begin(t, shape) {
    const d = new Drill();
    d.cluster = await Cluster.make({ edges: 1, routers: 1, env: { all: UNLIMITED }, ...shape });
    t.after(() => d.cluster.stop({ quiet: true }));
    d.cwd = tempDir('drill');
    symlinkSync(d.cluster.data, join(d.cwd, 'data'));
    mkdirSync(join(d.cwd, 'backups'));
    mkdirSync(join(d.cluster.data, 'media'));
    appendFileSync(join(d.cluster.data, 'cluster.conf'), 'media\n    dir = media\n    free_min_mib = 1\n');
    appendFileSync(join(d.cluster.data, 'cluster.conf'), 'cold\n    dir = cold\n');
    d.start(...d.cluster.names());
    await d.green();
    d.ann = new Api(d.cluster, d.cluster.token('ann'));
    return d;
  }

  start(...names) {
    for (const name of names) this.cluster.start(name);
  }

  stop(...names) {
    return Promise.all(names.map((name) => this.cluster.kill(name)));
  }

  dir(store) {
    return join(this.cluster.data, store);
  }

  async loseDisks(...stores) {
    await this.stop(...stores);
    for (const store of stores) rmSync(this.dir(store), { recursive: true });
  }

  call(type, fields) {
    return this.ann.call(type, { client_msg_id: `m${++ids}`, ...fields });
  }

  async group(body) {
    const { chat } = await this.call('chat.create', { name: 'g', members: ['bob'] });
    await this.call('send', { chat, body });
    return chat;
  }

  async texts(chat) {
    return (await this.ann.history(chat)).map(({ body }) => body).filter(Boolean);
  }

  backup() {
    return command(this.cluster, 'backup', '--to', join(this.cwd, 'backups/today'));
  }

  async says(words, code, pattern) {
    let last;
    const matches = async () => {
      last = await attempt(this.cluster, ...words);
      return last.code === code && pattern.test(last.text);
    };
    await until(`${words.join(' ')} says ${pattern}`, matches, undefined, () => last.text + this.cluster.tails());
  }

  green() {
    return this.says(['cluster', 'status'], 0, /^green/);
  }

  diagnosed(pattern) {
    return this.says(['doctor'], 1, pattern);
  }

  async run(...lines) {
    for (const line of lines) {
      const { code, text } = await runAsWritten(line, this.cwd);
      assert.equal(code, 0, `${line}\n${text}`);
    }
  }
}

const STORES = ['store1', 'store2', 'store3'];

// Restores onto store1 while the other hosts have no power, and lets them return.
async function restoreWithReplicasAway(t) {
  const d = await Drill.begin(t, { replicas: 3 });
  const chat = await d.group('in the backup');
  await d.backup();
  await d.call('send', { chat, body: 'only on the old replicas' });
  const synced = async () => /lag 0\n.*lag 0\n.*lag 0\n/.test(await command(d.cluster, 'cluster', 'status'));
  await until('all replicas have the message', synced);
  await d.stop(...d.cluster.names());
  for (const store of STORES) renameSync(d.dir(store), join(d.cwd, store));
  await command(d.cluster, 'restore', join(d.cwd, 'backups/today'));
  d.start('store1', 'router1', 'edge1');
  await d.cluster.wait();
  await d.call('send', { chat, body: 'after the restore' });
  for (const store of STORES.slice(1)) renameSync(join(d.cwd, store), d.dir(store));
  d.start('store2', 'store3');
  await d.says(['cluster', 'status'], 1, /store2 has an older generation.*store3 has an older generation/s);
  await d.diagnosed(/parley cluster rebuild-store store2.*"Outdated replicas"/);
  return { d, chat };
}

test('outdated replicas are named, and rejoin the restored shard', async (t) => {
  const { d, chat } = await restoreWithReplicasAway(t);
  await d.run(...commandsOf('Outdated replicas'));
  await d.green();
  assert.ok(readdirSync(d.dir('store2')).some((name) => name.startsWith('quarantine-')));
  await d.stop('store1');
  assert.deepEqual(await d.texts(chat), ['in the backup', 'after the restore']);
});

test('the data of an outdated replica can replace the restored copy', async (t) => {
  const { d, chat } = await restoreWithReplicasAway(t);
  const [newEra, ...rebuilds] = commandsOf('Returning to the old data');
  await d.stop('store2');
  await d.run(newEra);
  d.start('store2');
  await d.diagnosed(/rebuild-store store1.*rebuild-store store3/s);
  await d.run(...rebuilds);
  await d.green();
  await d.call('send', { chat, body: 'back' });
  assert.deepEqual(await d.texts(chat), ['in the backup', 'only on the old replicas', 'back']);
});

test('the survivor of three disks is salvaged', async (t) => {
  const d = await Drill.begin(t, { replicas: 3 });
  await until(
    'store1 leads',
    async () => (await attempt(d.cluster, 'cluster', 'transfer-leader', '0', 'store1')).code === 0,
  );
  const chat = await d.group('acknowledged');
  await d.loseDisks('store2', 'store3');
  await d.diagnosed(/Only 1 of the 3 replicas.*Start the others.*parley store salvage` on store1/);
  d.start('store2', 'store3');
  await d.diagnosed(/Only 1 of the 3 replicas of shard 0 have data.*parley store salvage` on store1/);
  await d.stop('store1');
  await d.run(...commandsOf('A majority of the disks is lost'));
  d.start('store1');
  await d.green();
  await d.call('send', { chat, body: 'later' });
  assert.deepEqual(await d.texts(chat), ['acknowledged', 'later']);
});

test('the survivor is salvaged after it has copied its log to an empty store', async (t) => {
  // With this timeout, store1 still leads when the others return.
  const d = await Drill.begin(t, { replicas: 3, env: { all: { ...UNLIMITED, PARLEY_STORE_ELECTION_MS: '5000' } } });
  const chat = await d.group('acknowledged');
  await d.loseDisks('store2', 'store3');
  d.start('store2', 'store3');
  await d.says(['status', '--metrics'], 0, /^parley_store_last_index\{node="store[23]"\} [1-9]/m);
  await d.diagnosed(/Only 1 of the 3 replicas of shard 0 have data.*parley store salvage` on store1/);
  await d.stop('store1');
  await d.run(...commandsOf('Salvage a store', 'which-restore').slice(0, 2));
  d.start('store1');
  await d.diagnosed(/rebuild-store store[23]/);
  const { text } = await attempt(d.cluster, 'doctor');
  await d.run(/`(parley cluster rebuild-store \w+)`/.exec(text)[1]);
  await d.green();
  await d.call('send', { chat, body: 'later' });
  assert.deepEqual(await d.texts(chat), ['acknowledged', 'later']);
});

for (const lost of [1, 0]) {
  test(`shard ${lost} is restored beside the newer data of the other one`, async (t) => {
    const d = await Drill.begin(t, { shards: 2 });
    const store = `store${lost + 1}`;
    const chats = [];
    for (let i = 0; i < 24; i++) chats.push(await d.group('old'));
    await d.backup();
    for (const chat of chats) await d.call('send', { chat, body: 'new' });
    const segment = join(d.cluster.data, 'cold/0001/0123');
    mkdirSync(dirname(segment));
    writeFileSync(segment, 'newer than the backup');
    await d.loseDisks(store);
    d.start(store);
    await d.diagnosed(new RegExp(`No store has the data of shard ${lost}.*parley restore --newest`));

    const [backup, setAside] = commandsOf('Restore one shard', 'which-restore').filter((line) => !line.startsWith('#'));
    await d.stop('edge1', 'router1');
    await d.run(backup.replace('--skip-shard 1', `--skip-shard ${lost}`));
    await d.stop('store1', 'store2');
    rmSync(segment);
    await d.run(setAside, ...commandsOf('One shard from a backup', 'which-restore'));
    assert.equal(readFileSync(segment, 'utf8'), 'newer than the backup');
    d.start(...d.cluster.names());
    await d.green();
    const bob = new Api(d.cluster, d.cluster.token('bob'));
    const outcomes = new Set();
    for (const chat of chats) {
      const { seq } = await d.call('send', { chat, body: 'after' });
      outcomes.add((await d.texts(chat)).join(' '));
      const listed = async () => (await bob.call('chats', { limit: 50 })).chats.find((each) => each.chat === chat);
      await until("the new message is in bob's chat list", async () => (await listed())?.last.seq === seq);
    }
    assert.deepEqual([...outcomes].sort(), ['old after', 'old new after']);
  });
}

test('a shard without data starts empty only on command', async (t) => {
  const d = await Drill.begin(t, { replicas: 3 });
  const chat = await d.group('lost');
  await d.loseDisks(...STORES);
  d.start(...STORES);
  await d.diagnosed(/No store has the data of shard 0/);
  await d.run(...commandsOf('Starting a shard empty'));
  await d.green();
  assert.equal((await d.ann.once('history', { chat })).frame.name, 'not_found');
  assert.deepEqual(await d.texts(await d.group('new')), ['new']);
});

test('a shard whose replicas have all quarantined their data starts empty once the markers are deleted', async (t) => {
  const d = await Drill.begin(t, { replicas: 3 });
  await d.group('lost');
  await d.loseDisks(...STORES);
  for (const store of STORES) writeFileSync(`${d.dir(store)}.lost`, '');
  d.start(...STORES);
  await d.diagnosed(/No store has the data of shard 0/);
  await d.stop(...STORES);
  for (const store of STORES) {
    for (const path of [d.dir(store), `${d.dir(store)}.lost`]) rmSync(path, { recursive: true });
  }
  d.start(...STORES);
  await d.green();
  assert.deepEqual(await d.texts(await d.group('new')), ['new']);
});
