// Backs up the data set of COMMIT with the version that wrote it: backup-COMMIT.tar.gz in this folder. This is for the
// versions that have no archive set. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_backup.mjs COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parley, run, tempDir } from '../../lib/cluster.mjs';
import { setOf, unpack } from '../../lib/old_data.mjs';
import { startServer } from '../../lib/server.mjs';
import { archive } from './archive.mjs';

const commit = process.argv[2];
assert.ok(commit, 'usage: PARLEY=OLD_BINARY node tests/data/formats/create_backup.mjs COMMIT');

// Relative paths keep the temporary directory's name out of the files.
const cwd = tempDir('old-backup');
for (const name of ['data', 'set']) mkdirSync(join(cwd, name));
const { settings } = unpack(setOf(commit), join(cwd, 'data'));
const command = (...args) => execFileSync(parley, args, { cwd, stdio: 'inherit' });

// The version of format 2 cannot back up `parley serve`, so its store runs as the node of a cluster.
async function backUpStore() {
  const [served, config] = ['data', 'cluster'].map((name) => join(cwd, name, 'cluster.conf'));
  const hashKey = /hash_key = .*/;
  command('init', '--data', 'cluster', '--edges', '1', '--routers', '1');
  writeFileSync(config, readFileSync(config, 'utf8').replace(hashKey, readFileSync(served, 'utf8').match(hashKey)[0]));
  renameSync(join(cwd, 'data/store1'), join(cwd, 'cluster/store1'));
  const store = run(parley, ['store', '--node', 'store1', '--data', 'cluster'], { cwd, stdio: 'inherit' });
  command('backup', '--to', 'set/backup', '--data', 'cluster');
  store.kill();
  await store.ended;
}

async function backUpServer() {
  const ready = ({ output }) => output.includes('parley is up');
  const server = await startServer({ cwd, data: 'data', settings, ready });
  command('backup', '--to', 'set/backup', '--data', 'data');
  await server.stop();
}

await (commit === '0f31460' ? backUpStore() : backUpServer());
archive(join(cwd, 'set'), fileURLToPath(new URL(`backup-${commit}.tar.gz`, import.meta.url)));
