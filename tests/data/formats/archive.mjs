// Helpers for the scripts that create the data sets. archive() writes a set's tar file.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir, userInfo } from 'node:os';
import { basename, join } from 'node:path';
import { parley, sleep, tempDir } from '../../lib/cluster.mjs';
import { readRows } from '../../lib/rows.mjs';

// Release 1.0.0 added the features of level10.mjs, 1.1.0 those of level11.mjs, and so on. 2.0.0 follows 1.5.0.
const version = execFileSync(parley, ['version'], { encoding: 'utf8' });
const [major, minor] = /(\d+)\.(\d+)/.exec(version).slice(1).map(Number);
/** Returns true if the old version has the features of levelN.mjs. @param {number} level */
export const hasLevel = (level) => major > 0 && (major === 1 ? 10 : 16) + minor >= level;

// The search indexer logs a checkpoint 10 s after its progress, and a store keeps rows in memory for up to a second.
export const checkpointWritten = () => sleep(13000);
export const rowsWritten = () => sleep(2000);

/**
 * Calls create() until each shard has a row of this table for one of the returned IDs. Returns one such ID per shard.
 * @param {import('../../lib/cluster.mjs').Cluster} cluster Has one store per shard.
 * @param {string} table @param {(index: number) => Promise<string>} create
 */
export async function onePerShard(cluster, table, create) {
  const ids = [];
  for (;;) {
    for (let i = 0; i < 3; i++) ids.push(await create(ids.length));
    await rowsWritten();
    const found = cluster.names('store').map((store) => {
      const keys = [...readRows(join(cluster.data, store)).keys()];
      return ids.find((id) => keys.some((key) => key[0] === table && key.slice(3) === `default/${id}`));
    });
    if (found.every(Boolean)) return found;
  }
}

// The nodes' logs, the audit log, LevelDB's diagnostics, and the file that only reserves disk space.
const OMITTED = /^(log|audit\.log|LOG|LOG\.old|reserve)$/i;

// Removes the absolute paths from the config of a data directory.
export function removeHostPaths(data) {
  const config = readFileSync(join(data, 'cluster.conf'), 'utf8')
    .replace(/^ *web_dir = .*\n/m, '')
    .replace(/(token_key_file = ").*\//, '$1');
  writeFileSync(join(data, 'cluster.conf'), config);
}

// Archives a copy of a data directory or another folder, with all host-specific information removed.
export function archive(data, file) {
  const copy = tempDir('archive');
  cpSync(data, copy, { recursive: true, filter: (path) => !statSync(path).isSocket() && !OMITTED.test(basename(path)) });
  if (existsSync(join(copy, 'cluster.conf'))) removeHostPaths(copy);
  // Shorter strings occur in binary files by chance.
  const hostDetails = [tmpdir(), process.cwd(), hostname(), userInfo().username].filter((text) => text.length >= 4);
  for (const name of readdirSync(copy, { recursive: true })) {
    if (!statSync(join(copy, name)).isFile()) continue;
    const content = readFileSync(join(copy, name));
    for (const text of hostDetails) assert.ok(!content.includes(text), `${name} contains "${text}"`);
  }
  const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--sort=name'];
  execFileSync('tar', [...anonymous, '-czf', file, '-C', copy, '.']);
}
