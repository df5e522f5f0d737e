// Tests stores whose data directory cannot be renamed: one is a mount point, the other a symlink to another disk. Both
// must quarantine corrupt data and install a snapshot, keeping all files on their own disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Cluster, until } from '../lib/cluster.mjs';
import { mountTmpfs } from '../lib/mounts.mjs';
import { Load } from '../lib/load.mjs';

const REBUILT_MS = 60000;
let cluster, load, mounted;
const other = mkdtempSync(join(tmpdir(), 'parley-other-'));

const unmount = () => {
  if (mounted) execFileSync('umount', ['-l', mounted]);
  mounted = null;
};
process.on('exit', unmount);

after(async () => {
  load?.stop();
  for (const name of cluster?.names() ?? []) if (cluster.nodes[name].child) await cluster.kill(name);
  unmount();
  await cluster?.stop({ quiet: true });
  rmSync(other, { recursive: true, force: true });
});

// Corrupts a store by removing LevelDB's CURRENT file. The store quarantines its data. It then needs a snapshot,
// because the other replicas have trimmed their logs.
async function rebuilt(name) {
  const dir = join(cluster.data, name);
  const logged = cluster.log(name).length;
  const newLog = () => cluster.log(name).slice(logged);
  load.talk();
  await load.acked(1000);
  await load.settle(); // stop the load, so that no log is trimmed during the snapshot
  await cluster.kill(name);
  rmSync(join(dir, 'CURRENT'));
  cluster.start(name);
  await until(
    'the store has rebuilt its data',
    () => / event=data_rebuilt /.test(newLog()),
    REBUILT_MS,
    () => cluster.tails(),
  );
  await load.settle();
  assert.match(newLog(), / event=data_quarantined .*CURRENT is missing/);
  assert.match(newLog(), / event=database_replaced .*copy=1 error=ok/);
  assert.equal(newLog().match(/ event=copy_begun /g).length, 1, 'expected exactly one snapshot');
  const [kept] = readdirSync(dir).filter((file) => file.startsWith('quarantine-'));
  assert.equal(statSync(join(dir, kept)).dev, statSync(dir).dev);
  assert.ok(
    existsSync(join(dir, 'CURRENT')) && !existsSync(join(dir, 'incoming')) && !existsSync(join(dir, 'outgoing')),
  );
  await load.check();
}

test('a store recovers when its directory is a mount point or a symlink', async (t) => {
  cluster = await Cluster.make({
    edges: 1,
    routers: 1,
    replicas: 3,
    env: { store: { STORE_FREE_MIN_MIB: 0, STORE_LOG_TRAIL_KIB: 16, STORE_LOG_HOLD_MIB: 0 } },
  });
  const mount = join(cluster.data, 'store2');
  const link = join(cluster.data, 'store3');
  mkdirSync(mount);
  symlinkSync(other, link);
  try {
    mountTmpfs(mount, 256);
    mounted = mount;
  } catch (error) {
    t.diagnostic(`skipping the mount point because mounting failed: ${error.message}`);
  }
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  load = await Load.start(cluster, { users: 4, seed: 12, pause: 1 });
  if (mounted) await rebuilt('store2');
  await rebuilt('store3');
  assert.ok(lstatSync(link).isSymbolicLink());
  assert.ok(existsSync(join(other, 'CURRENT')));
});
