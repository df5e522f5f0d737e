// Tests that the commands of the chart's jobs fit into the memory that it requests for them. They see a pretended limit,
// and the test watches the memory that the kernel could not reclaim.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { untilArchived } from '../../lib/archive_times.mjs';
import { Cluster, environment, parley, run, tempDir } from '../../lib/cluster.mjs';
import { command, UNLIMITED } from '../../lib/cold.mjs';

const LIMIT_MIB = 128;
const ROWS_MIN = 250000; // in each shard
const [archive, backup] = [tempDir('archive'), join(tempDir('backup'), 'backup')];
let cluster, archiver, middle;

const load = () =>
  command(cluster, ...'load direct --users 5000 --rate 20000 --in-flight 500 --duration 10s --size 400'.split(' '));

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED } });
  await load();
  await command(cluster, 'archive', 'init', '--to', archive);
  const env = environment({ BACKUP_INTERVAL_S: 1 });
  archiver = run(parley, ['archive', '--data', cluster.data], { env, stdio: 'ignore' });
  await untilArchived(cluster, Date.now());
  await load();
  middle = new Date().toISOString();
  await load();
  await untilArchived(cluster, Date.now());
});
after(async () => {
  archiver?.kill('SIGKILL');
  await cluster?.stop();
});

/** Returns the anonymous memory of a process and its descendants. */
function usedMib(pid) {
  try {
    const [, kib] = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [0, 0];
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return children.reduce((sum, child) => sum + usedMib(child), kib / 1024);
  } catch {
    return 0; // it has just ended
  }
}

/** Runs a command that sees a limit. Resolves with its output and its highest memory use. */
async function limited(mib, words) {
  const pretend = `mount -t tmpfs none /sys/fs/cgroup && (cd /sys/fs/cgroup && mkdir memory &&
    echo ${mib << 20} | tee memory.max >memory/memory.limit_in_bytes) && exec "$@" 2>&1`;
  const child = run('unshare', ['--mount', 'sh', '-c', pretend, '-', parley, ...words]);
  let [text, peak] = ['', 0];
  child.stdout.on('data', (chunk) => (text += chunk));
  const timer = setInterval(() => (peak = Math.max(peak, usedMib(child.pid))), 10);
  const code = await new Promise((done) => child.once('close', done));
  clearInterval(timer);
  assert.equal(code, 0, text);
  return { text, peak };
}

async function assertFits(t, words, othersMib = 0) {
  const { text, peak } = await limited(LIMIT_MIB, words);
  t.diagnostic(`${Math.round(peak)} MiB, and ${Math.round(othersMib)} MiB for other processes`);
  assert.ok(peak > 0 && peak + othersMib < LIMIT_MIB, `it has used ${peak} MiB`);
  assert.doesNotMatch(text, /memory limit/);
  return text;
}

const fromArchive = () => ['--archive', archive, '--key', join(cluster.data, 'backup.key')];
const restore = (...words) => ['restore', ...words, '--trial', '--data', join(tempDir('restored'), 'data')];

test('a restore from the archive fits, and has the same result as with ample memory', async (t) => {
  const shardsOf = (text) => [...text.matchAll(/^shard \d rebuilt: .* (\d+) rows, digest \w+$/gm)];
  const tight = shardsOf(await assertFits(t, restore(...fromArchive(), '--at', middle)));
  const ample = await limited(2047, restore(...fromArchive(), '--at', middle));
  t.diagnostic(`${Math.round(ample.peak)} MiB with ample memory; ${tight.map(([, rows]) => rows).join(' and ')} rows`);
  assert.ok(tight.length === 2 && tight.every(([, rows]) => rows >= ROWS_MIN), `${tight}`);
  assert.equal(`${tight}`, `${shardsOf(ample.text)}`);
});

test('a check of the archive fits beside the archiver', async (t) => {
  const words = ['archive', 'check', ...fromArchive(), '--temp', tempDir('check')];
  assert.match(await assertFits(t, words, usedMib(archiver.pid)), /^archive good/m);
});

test('a backup and its restore fit', async (t) => {
  await assertFits(t, ['backup', '--data', cluster.data, '--to', backup]);
  await assertFits(t, restore(backup));
});

test('a limit that is too low causes a warning at the start', async () => {
  const { text } = await limited(64, restore(...fromArchive()));
  assert.match(text, /^parley: warning: the memory limit is 64 MiB.*at least 128 MiB/m);
});
