// Restores and continues the continuous archives and the backups that earlier releases wrote.
// tests/data/formats/README.md describes the data sets. Run these tests after a change to command/archive,
// command/restore or store/archive.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { cli, Site } from '../lib/archive_site.mjs';
import { freePort, tempDir } from '../lib/cluster.mjs';
import { command, UNLIMITED } from '../lib/cold.mjs';
import { assertHistory } from '../lib/level10.mjs';
import * as v11 from '../lib/level11.mjs';
import * as v12 from '../lib/level12.mjs';
import * as v13 from '../lib/level13.mjs';
import * as v14 from '../lib/level14.mjs';
import * as v15 from '../lib/level15.mjs';
import * as v16 from '../lib/level16.mjs';
import { assertLevel, assertUpgradeLogged, clockOf, LEVELS, unpack } from '../lib/old_data.mjs';
import { readRows } from '../lib/rows.mjs';
import { numbers } from '../lib/versions.mjs';

const ARCHIVES = Object.entries(LEVELS).filter(([, level]) => level >= 12); // release 1.2.0 added the archive
const TEXTS = ['in the base', 'in the log', 'last'];

/** Unpacks a set, and returns it with its server, which is not running. @param {string} commit */
async function open(t, commit) {
  const folder = tempDir('old-archive');
  const set = unpack(`archive-${commit}`, folder);
  const dir = join(folder, 'archive');
  const settings = { ...UNLIMITED, MEDIA_FREE_MIN_MIB: 1 };
  const site = new Site({ data: join(folder, 'data'), settings, port: await freePort(0) });
  t.after(() => site.stop());
  Object.assign(site, { dir, where: ['--archive', dir], key: join(folder, 'backup.key') });
  return { set, site, backup: join(folder, 'backup') };
}

/** Starts a restored server, and checks its data, which had this level. @param {Site} site @param {number} level */
async function assertRestored(site, set, level) {
  await site.start();
  assert.deepEqual(await site.texts(), TEXTS);
  for (const history of set.histories) await assertHistory(site, history);
  for (const features of set.level11) await v11.assertFeatures(site, features);
  for (const features of set.level12) await v12.assertFeatures(site, features, { hasUpload: false });
  for (const features of set.level13?.features ?? []) await v13.assertFeatures(site, features);
  for (const history of set.level13?.histories ?? []) {
    await v13.assertHistory(site, history);
    await v13.assertDeduplicated(site, history);
  }
  for (const features of set.level14?.features ?? []) await v14.assertFeatures(site, features);
  for (const features of set.level15?.features ?? []) await v15.assertFeatures(site, features);
  if (set.level15) await v15.assertReplaced(site, set.level15.badMessage);
  for (const features of set.level16?.features ?? []) await v16.assertFeatures(site, features);
  await assertLevel(site, numbers().level_min);
  await assertUpgradeLogged(site, level);
}

/** Asserts that `archive check` accepts the archive, and that a restore has these texts. @param {Site} site */
async function assertArchived(t, site, texts) {
  await site.archived();
  assert.deepEqual(await site.stop(), { code: 0, signal: null }, site.log);
  const { code, text } = await cli('archive', 'check', ...site.where, '--key', site.key);
  assert.equal(code, 0, text);
  assert.deepEqual(await site.restoredTexts(t), texts);
}

for (const [commit, level] of ARCHIVES) {
  test(`the archive of ${commit} is restored to an earlier time`, async (t) => {
    const { set, site } = await open(t, commit);
    assert.deepEqual(await site.restoredTexts(t, '--at', `${set.earlierMs}`), TEXTS.slice(0, -1));
  });

  test(`a server that is restored from the archive of ${commit} adopts and continues it`, async (t) => {
    const { set, site } = await open(t, commit);
    const { copy, code, text } = await site.restore(t);
    assert.equal(code, 0, text);
    copy.settings.BACKUP_DIR = site.dir;
    await assertRestored(copy, set, level);
    await copy.logged('event=archive_adopted');
    await copy.say('adopted');
    await assertArchived(t, copy, [...TEXTS, 'adopted']);
  });

  test(`an upgraded server continues its archive of ${commit} through finalize`, async (t) => {
    const { site } = await open(t, commit);
    await site.start();
    await site.say('upgraded');
    await assertUpgradeLogged(site, level);
    await site.archived();
    await site.kill('SIGTERM');
    assert.ok(v16.hasArchiveMark(readRows(join(site.data, 'store1'))), 'the archive mark must not need finalize');
    await site.start();
    await command(site, 'cluster', 'finalize');
    await site.say('finalized');
    await assertArchived(t, site, [...TEXTS, 'upgraded', 'finalized']);
  });

  test(`the backup of ${commit} is restored`, async (t) => {
    const { set, backup } = await open(t, commit);
    if (set.level14) v14.assertInTables(join(backup, 'shard-0'), set.level14.features.at(-1));
    const { code, text } = await cli('backup', '--check', backup);
    assert.equal(code, 0, text);
    const restored = await Site.make(t);
    await command(restored, 'restore', backup);
    await assertRestored(restored, set, level);
  });

  if (level < 16) continue;
  test(`the archive and the backup of ${commit} have the pending webhook versions`, async (t) => {
    const { set, site, backup } = await open(t, commit);
    const { versions } = set.level16;
    for (const source of [[...site.where, '--key', site.key], [backup]]) {
      const journal = await v16.Journal.start();
      const restored = await Site.make(t, { wrap: clockOf(versions), settings: journal.settings });
      await command(restored, 'restore', ...source);
      await restored.start();
      for (const written of versions) await v16.assertDelivered(journal, written);
      await restored.stop();
    }
  });
}
