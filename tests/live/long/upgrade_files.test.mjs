// Switches between this version and release 1.1.0, which writes no checksums for attachments.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parley } from '../../lib/cluster.mjs';
import { assertHealthy, doctorSays, download, newBackup, newSite, share } from '../../lib/media_site.mjs';
import { version } from '../../lib/versions.mjs';
import { RELEASES } from '../../sdk/lib/releases.mjs';

const old = version(RELEASES['1.1.0']);

test('files stay valid through an upgrade and a downgrade', { skip: old.skip }, async (t) => {
  const site = await newSite(t, old.binary);
  const startWith = (binary) => Object.assign(site, { binary }).startOn(0);
  const older = await share(site, 100);
  await startWith(parley);
  const newer = await share(site, 100);
  await assertHealthy(site);
  assert.deepEqual(await download(site, older), older.bytes);
  await doctorSays(site, /^ok +backup +backups are recorded once the upgrade is finalized/m);
  await startWith(old.binary);
  assert.deepEqual(await download(site, newer), newer.bytes);
  const backup = newBackup();
  site.command('backup', '--to', backup);
  assert.ok(fs.existsSync(join(backup, 'media', newer.id.slice(-2), `${newer.id}.sum`)));
  await startWith(parley);
  fs.rmSync(older.path);
  await doctorSays(site, /1 attachment is missing or damaged/);
});
