// Tests a store with low disk space (the free-space watermark), a full disk, a slow disk and a failing disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  statfsSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, now, sleep, until } from '../lib/cluster.mjs';
import { mountTmpfs, noMounts } from '../lib/mounts.mjs';
import { Recorder, checkHistory } from '../lib/recorder.mjs';

const DISK_MIB = 48;
const mounts = [];
process.on('exit', () => {
  for (const dir of mounts.splice(0)) unmount(dir);
});

// Mounts a small tmpfs. Requires root.
function mount() {
  const dir = mkdtempSync(join(tmpdir(), 'parley-disk-'));
  mountTmpfs(dir, DISK_MIB);
  mounts.push(dir);
  return dir;
}

function unmount(dir) {
  execFileSync('umount', ['-l', dir]);
  rmSync(dir, { recursive: true });
}

const freeMib = (dir) => {
  const { bavail, bsize } = statfsSync(dir);
  return (bavail * bsize) / 2 ** 20;
};

// Fills the disk until `left` MiB are free. With 0, writes until ENOSPC.
function fill(dir, left) {
  const fd = openSync(join(dir, 'filler'), 'a');
  const piece = Buffer.alloc(left === 0 ? 4096 : 65536, 0x55);
  try {
    while (left === 0 || freeMib(dir) > left) writeSync(fd, piece);
  } catch (error) {
    assert.equal(error.code, 'ENOSPC');
  }
  closeSync(fd);
}

const empty = (dir) => rmSync(join(dir, 'filler'), { force: true });

// A conversation in which ann sends messages to bob. Every ack is recorded.
class Talk {
  static async start(cluster) {
    const talk = new Talk();
    talk.cluster = cluster;
    talk.recorder = new Recorder(cluster.data);
    talk.ann = new Client(cluster, 'ann', { recorder: talk.recorder });
    talk.bob = new Client(cluster, 'bob');
    await Promise.all([talk.ann.start(), talk.bob.start()]);
    talk.n = 0;
    return talk;
  }

  // Sends one message and resolves with its ack. On rejection, `error.event` is the error frame.
  send(size = 100) {
    const n = this.n++;
    return this.ann.send({ to: 'bob' }, `${n} ${'x'.repeat(size)}`, `ann-${n}`).then((ack) => {
      this.chat = ack.chat;
      return ack;
    });
  }

  async sendMany(n, size) {
    for (let i = 0; i < n; i++) await this.send(size);
  }

  // Sends until a message is rejected, and returns the error frame. The store may need a while to notice the full disk.
  async sendUntilRejected() {
    let rejection;
    await until(
      'a send is rejected',
      () =>
        this.send(2000).then(
          () => false,
          (error) => {
            rejection = error.event;
            return true;
          },
        ),
      60000,
      () => this.cluster.tail('store1'),
    );
    return rejection;
  }

  async expectRecovery() {
    await until(
      'a send is accepted',
      () =>
        this.send().then(
          () => true,
          (error) => {
            assert.ok(error.event, error);
            return false;
          },
        ),
      60000,
      () => this.cluster.tail('store1'),
    );
    await this.sendMany(20);
    await this.checkAcks();
  }

  async checkAcks() {
    const rows = this.recorder.rows();
    await checkHistory(this.cluster, rows, { [this.chat]: 'bob' });
    await until(
      'bob has every acknowledged message',
      () => rows.every(({ seq }) => this.bob.entries.some((e) => e.seq === seq)),
      60000,
      () => this.cluster.tails(),
    );
    for (const [i, entry] of this.bob.entries.entries()) assert.equal(entry.seq, i + 1, "bob's entries");
  }

  stop() {
    this.ann?.stop();
    this.bob?.stop();
    this.recorder?.close();
  }
}

// Checks that a new login fails with disk_full promptly, instead of timing out.
async function expectLoginRejected(cluster) {
  const begin = now();
  const late = new Client(cluster, 'carl');
  late.start().catch(() => {});
  await until(
    'hello fails with disk_full',
    () => late.seen.errors.includes('disk_full'),
    60000,
    () => JSON.stringify(late.seen),
  );
  late.stop();
  assert.ok(now() - begin < 5000, `${now() - begin} ms`);
}

function fixture(env) {
  const s = {};
  before(async () => {
    s.disk = mount();
    s.cluster = await Cluster.up({
      edges: 1,
      routers: 1,
      env: { store: { STORE_PATH: s.disk, STORE_WRITE_BUFFER_MIB: 2, ...env } },
    });
    s.talk = await Talk.start(s.cluster);
    await s.talk.sendMany(20);
  });
  after(async () => {
    s.talk?.stop();
    await s.cluster?.stop({ quiet: true });
    for (const dir of mounts.splice(0)) unmount(dir);
  });
  return s;
}

describe('with a free-space watermark', { skip: noMounts }, () => {
  const s = fixture({ STORE_FREE_MIN_MIB: 24 });

  test('writes fail with disk_full below the watermark and resume above it, while reads continue', async () => {
    const { disk, cluster, talk } = s;
    fill(disk, 20);
    const rejection = await talk.sendUntilRejected();
    assert.equal(rejection.name, 'disk_full');
    assert.equal(rejection.code, 403);
    assert.equal(rejection.retry, 'later');
    assert.ok(rejection.after_ms >= 1000, JSON.stringify(rejection));
    await cluster.logged('store1', /event=space_low .*store.free_min_mib=24 writes=refused/);
    await assert.rejects(talk.send(), (error) => error.event.name === 'disk_full', 'the next send is also rejected');
    const { messages } = await talk.bob.history(talk.chat);
    assert.equal(messages.length, talk.recorder.acks);
    // Registering a session writes a row, so the store may reject this login now. The client must log in once space is
    // available.
    const late = new Client(cluster, 'bob', { device: 'late' });
    late.start().catch(() => {});
    assert.ok(((await talk.ann.request('chats')).chats ?? []).length === 1);
    empty(disk);
    await talk.expectRecovery();
    await late.ready();
    late.stop();
    await cluster.logged('store1', /event=space_back .*writes=taken/);
    assert.ok(freeMib(disk) > 24);
    talk.stop();
    await cluster.stop();
  });
});

describe('without a watermark', { skip: noMounts }, () => {
  const s = fixture({ STORE_FREE_MIN_MIB: 0 });

  test('a full disk stops acks and is logged, and writes resume without data loss when space is freed', async () => {
    const { disk, cluster, talk } = s;
    fill(disk, 0);
    const rejection = await talk.sendUntilRejected();
    console.log(`# ${talk.recorder.acks} acks before the disk was full`);
    assert.ok(['disk_full', 'unavailable'].includes(rejection.name), JSON.stringify(rejection));
    await until(
      'disk_full is logged',
      () => /event=disk_full /.test(cluster.log('store1')),
      60000,
      () => cluster.tail('store1'),
    );
    const acks = talk.recorder.acks;
    await assert.rejects(talk.send(), (error) => error.event.name === 'disk_full');
    await expectLoginRejected(cluster);
    await sleep(1500); // let the store retry while the disk is still full
    await assert.rejects(talk.send(), (error) => error.event.name === 'disk_full');
    assert.equal(talk.recorder.acks, acks, 'a message was acknowledged while the disk was full');
    empty(disk);
    await talk.expectRecovery();
    await cluster.kill('store1'); // restart, so that the next check reads from disk and not from the store's cache
    cluster.start('store1');
    await talk.expectRecovery();
    talk.stop();
    await cluster.stop();
  });
});

describe('three replicas without a watermark', { skip: noMounts }, () => {
  let cluster;
  after(async () => {
    await cluster?.stop({ quiet: true });
    for (const dir of mounts.splice(0)) unmount(dir);
  });

  test('logins fail with disk_full while all disks are full, and writes resume when space is freed', async () => {
    const disks = [mount(), mount(), mount()];
    const env = Object.fromEntries(disks.map((disk, i) => [`store${i + 1}`, { STORE_PATH: disk }]));
    cluster = await Cluster.up({
      edges: 1,
      routers: 1,
      replicas: 3,
      env: { ...env, all: { STORE_FREE_MIN_MIB: 0, STORE_WRITE_BUFFER_MIB: 2 } },
    });
    await cluster.green(); // the first store serves alone until the others have joined
    const talk = await Talk.start(cluster);
    await talk.sendMany(5);
    for (const disk of disks) fill(disk, 0);
    await talk.sendUntilRejected();
    await until(
      'a send fails with disk_full',
      () =>
        talk.send().then(
          () => false,
          (error) => error.event?.name === 'disk_full',
        ),
      60000,
      () => cluster.tails(),
    );
    await expectLoginRejected(cluster);
    disks.forEach(empty);
    await talk.expectRecovery();
    talk.stop();
    await cluster.stop();
  });
});

// Starts a cluster whose store runs under strace, which injects the fault `inject` into fdatasync calls. Turns off
// LeakSanitizer, which does not work under ptrace.
async function traced(inject) {
  const cluster = await Cluster.make({ edges: 1, routers: 1 });
  cluster.env.store = { ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:detect_leaks=0` };
  cluster.wrap.store1 = [
    'strace',
    '-f',
    '-q',
    '-o',
    '/dev/null',
    '-e',
    'trace=fdatasync',
    '-e',
    `inject=fdatasync:${inject}`,
  ];
  for (const name of cluster.names()) cluster.start(name);
  return cluster;
}

describe('a slow disk', () => {
  const SYNC_MS = 150;
  let cluster, talk;
  after(async () => {
    talk?.stop();
    await cluster?.stop({ quiet: true });
  });

  test('acks wait for the sync, and concurrent sends share one sync', async () => {
    cluster = await traced(`delay_enter=${SYNC_MS * 1000}`);
    await cluster.wait();
    talk = await Talk.start(cluster);
    for (let i = 0; i < 5; i++) {
      const begin = now();
      await talk.send();
      assert.ok(now() - begin >= SYNC_MS, `acked after ${now() - begin} ms, but a sync takes ${SYNC_MS} ms`);
    }
    const syncs = async () => Number((await cluster.metric(/^parley_store_kv_syncs_total\S* (\d+)$/m))[1]);
    const before = await syncs();
    await Promise.all(Array.from({ length: 50 }, () => talk.send()));
    const all = (await syncs()) - before;
    console.log(`# 50 sends at once: ${all} syncs`);
    assert.ok(all > 0 && all < 25, `${all} syncs`);
    await talk.checkAcks();
    talk.stop();
    await cluster.stop();
  });
});

describe('a failing disk', () => {
  let cluster, talk;
  after(async () => {
    talk?.stop();
    await cluster?.stop({ quiet: true });
  });

  test('a failed sync stops acks and the store, and all acknowledged messages survive the restart', async () => {
    cluster = await traced('error=EIO:when=60+');
    await cluster.wait();
    talk = await Talk.start(cluster);
    let failed = false;
    const gone = cluster.gone('store1', 40000).then((how) => {
      failed = true;
      return how;
    });
    let acks = 0;
    const talking = (async () => {
      while (!failed) {
        await talk.send();
        acks++;
        if (acks > 500) throw new Error('no sync has failed');
      }
    })();
    talking.catch(() => {});
    const { code, signal } = await gone;
    console.log(`# ${acks} acks before the failed sync`);
    assert.ok(code > 0, `exited with ${code ?? signal}`);
    assert.match(cluster.log('store1'), /level=error .*event=disk_failed .*error=/);
    const acked = talk.recorder.acks;
    await sleep(300);
    assert.equal(talk.recorder.acks, acked, 'a message was acknowledged after the store exited');
    cluster.wrap = {};
    cluster.start('store1');
    await talking; // the send that was in flight completes now
    await talk.sendMany(10);
    await talk.checkAcks();
    talk.stop();
    await cluster.stop();
  });
});

test('a store without replicas refuses to start on a truncated table file and logs its name', async () => {
  const cluster = await Cluster.up({ edges: 1, routers: 1 });
  const dir = join(cluster.data, 'store1');
  await cluster.kill('store1');
  cluster.start('store1'); // a restart flushes the log to a table file
  await until(
    'the store has restarted',
    () => cluster.log('store1').split(' event=store_started ').length === 3,
    60000,
    () => cluster.tails(),
  );
  await cluster.kill('store1');
  const table = join(
    dir,
    readdirSync(dir).find((file) => file.endsWith('.ldb')),
  );
  truncateSync(table, statSync(table).size - 1);
  const was = readdirSync(dir).sort();
  cluster.start('store1');
  assert.equal((await cluster.gone('store1')).code, 2, cluster.tails());
  assert.match(cluster.log('store1'), /event=data_refused .*\.ldb: truncated to \d+ of \d+ bytes/);
  assert.deepEqual(readdirSync(dir).sort(), was);
  await cluster.stop({ quiet: true });
});

test('systemd restarts nodes without limit and starts a store only after its disk is mounted', () => {
  const units = new URL('../../scripts/systemd/', import.meta.url);
  const names = readdirSync(units).filter((name) => name.endsWith('.service'));
  assert.ok(names.includes('parley.service'));
  for (const name of names) {
    const unit = readFileSync(new URL(name, units), 'utf8').split('[Service]')[0];
    assert.match(unit, /^StartLimitIntervalSec=0$/m, name);
    assert.equal(/^RequiresMountsFor=\/var\/lib\/parley\/%i$/m.test(unit), name === 'parley-store@.service');
  }
});
