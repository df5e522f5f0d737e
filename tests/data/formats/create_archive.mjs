// Creates a data set with an old version's continuous archive and backup, and the data directory that they belong to:
// archive-COMMIT.tar.gz and .json in this folder. See README.md.
//
//   PARLEY=OLD_BINARY node tests/data/formats/create_archive.mjs COMMIT
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Site } from '../../lib/archive_site.mjs';
import { freePort, parley, tempDir } from '../../lib/cluster.mjs';
import { offload, UNLIMITED } from '../../lib/cold.mjs';
import { writeHistory } from '../../lib/level10.mjs';
import * as v11 from '../../lib/level11.mjs';
import * as v12 from '../../lib/level12.mjs';
import * as v13 from '../../lib/level13.mjs';
import * as v14 from '../../lib/level14.mjs';
import * as v15 from '../../lib/level15.mjs';
import * as v16 from '../../lib/level16.mjs';
import { readRows } from '../../lib/rows.mjs';
import { archive, checkpointWritten, hasLevel, removeHostPaths } from './archive.mjs';

assert.ok(process.argv[2], 'usage: PARLEY=OLD_BINARY node tests/data/formats/create_archive.mjs COMMIT');
const output = fileURLToPath(new URL(`archive-${process.argv[2]}`, import.meta.url));

// The archive and the backup contain the config, so it must have no absolute path from the start.
const cwd = tempDir('old-archive');
const exec = (...args) => execFileSync(parley, [...args, '--data', 'data'], { cwd, stdio: 'inherit' });
const settings = { ...UNLIMITED, MEDIA_FREE_MIN_MIB: 1 };
const site = new Site({ cwd, data: 'data', settings, port: await freePort(0) });
Object.assign(site, { where: ['--archive', join(cwd, 'archive')], key: join(cwd, 'backup.key') });
await site.start();
const key = v11.makeKey(site.data);
const level13 = hasLevel(13) ? { key: v13.addFamily(site.data), histories: [], features: [] } : undefined;
const level14 = hasLevel(14) ? { key: v14.addPlan(site.data), features: [] } : undefined;
const level15 = hasLevel(15) ? { key: level14.key, features: [] } : undefined;
const level16 = hasLevel(16) ? { key, features: [], versions: [] } : undefined;
if (level16) Object.assign(site.settings, (await v16.Journal.start({ isDown: true })).settings);
await site.kill('SIGTERM');
const config = join(site.data, 'cluster.conf');
appendFileSync(config, 'backup\n    interval_s = 1\n');
removeHostPaths(site.data);
await site.start();

const set = { histories: [], level11: [], level12: [], level13, level14, level15, level16 };
async function write(tag) {
  set.histories.push(await writeHistory(site, tag));
  level13?.histories.push(await v13.writeHistory(site, level13.key, tag));
  assert.ok((await offload(site)) > 0);
  set.level11.push(await v11.writeFeatures(site, key, tag));
  set.level12.push(await v12.writeFeatures(site, key, tag));
  await v12.assertFeatures(site, set.level12.at(-1));
  level13?.features.push(await v13.writeFeatures(site, level13.key, tag));
  if (level14) {
    level14.features.push(await v14.writeFeatures(site, level14.key, tag));
    await v14.assertFeatures(site, level14.features.at(-1));
  }
  if (level15) {
    level15.features.push(await v15.writeFeatures(site, level15.key, tag));
    await v15.assertFeatures(site, level15.features.at(-1));
  }
  if (level16) {
    level16.features.push(await v16.writeFeatures(site, key, tag));
    await v16.assertFeatures(site, level16.features.at(-1));
    level16.versions.push(await v16.writeVersions(site, tag));
  }
}

await write('base');
if (level15) {
  level15.badMessage = await v15.writeBadMessage(site, 'base');
  await site.kill('SIGTERM');
  v15.spoil(join(site.data, 'store1'), level15.badMessage);
  await site.start();
  await v15.findBadMessage(site, level15.badMessage);
}
await site.say('in the base');
if (level14) await checkpointWritten();
await site.kill('SIGTERM');
exec('archive', 'init', '--to', 'archive');
writeFileSync(config, readFileSync(config, 'utf8').replace(`${cwd}/archive`, '../archive'));
copyFileSync(join(site.data, 'backup.key'), site.key);
await site.start();
await site.archived();

// The base has the bad row, and the log has its repair.
if (level15) await v15.replaceBadMessage(site, level15.badMessage);
set.earlierMs = await site.say('in the log');
await write('log');
await site.say('last');
exec('backup', '--to', 'backup');
await site.archived();
assert.equal((await site.kill('SIGTERM')).code, 0);
if (level13) v13.assertOffloaded(join(site.data, 'store1'), level13.histories);
if (level14) {
  v14.assertTableFormat(join(site.data, 'store1'));
  v14.assertInTables(join(cwd, 'backup/shard-0'), level14.features.at(-1));
}
if (level16) assert.ok(v16.hasArchiveMark(readRows(join(site.data, 'store1'))));
archive(cwd, `${output}.tar.gz`);
writeFileSync(`${output}.json`, `${JSON.stringify(set, null, 1)}\n`);
