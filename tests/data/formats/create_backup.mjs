// Backs up the data set format-3-COMMIT with the release that wrote it: backup-COMMIT.tar.gz in this folder. This is for
// the releases that have no archive set. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_backup.mjs COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parley, tempDir } from '../../lib/cluster.mjs';
import { unpack } from '../../lib/old_data.mjs';
import { startServer } from '../../lib/server.mjs';
import { archive } from './archive.mjs';

const commit = process.argv[2];
assert.ok(commit, 'usage: PARLEY=OLD_BINARY node tests/data/formats/create_backup.mjs COMMIT');

// Relative paths keep the temporary directory's name out of the files.
const cwd = tempDir('old-backup');
for (const name of ['data', 'set']) mkdirSync(join(cwd, name));
const { settings } = unpack(`format-3-${commit}`, join(cwd, 'data'));
const server = await startServer({ cwd, data: 'data', settings, ready: ({ output }) => output.includes('parley is up') });
execFileSync(parley, ['backup', '--to', 'set/backup', '--data', 'data'], { cwd, stdio: 'inherit' });
await server.stop();
archive(join(cwd, 'set'), fileURLToPath(new URL(`backup-${commit}.tar.gz`, import.meta.url)));
