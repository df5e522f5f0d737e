// Tests that a restored server is protected without a remembered step, and that this costs its original nothing.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { objectsOf, Site } from '../lib/archive_site.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { attempt, command } from '../lib/cold.mjs';
import { fakeTime } from '../lib/fake_time.mjs';

const ADOPTS = /adopts the archive by itself/;
const contentsOf = (site) => objectsOf(site.dir).map((name) => [name, readFileSync(join(site.dir, name))]);

// Kills a server together with its archiver, which would otherwise release the lease.
async function crash(site) {
  const { pid } = site.child;
  const archiver = Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
  assert.ok(archiver > 0);
  process.kill(archiver, 'SIGSTOP');
  const killed = site.kill();
  process.kill(archiver, 'SIGKILL');
  await killed;
}

// Starts a restored server, and asserts that it leaves the archive alone.
async function assertForeign(site, copy) {
  const before = contentsOf(site);
  await copy.start();
  await copy.logged('event=archive_foreign');
  await copy.kill('SIGTERM');
  assert.deepEqual(contentsOf(site), before);
}

test('a restored server adopts the archive, and the returning original takes it back without loss', async (t) => {
  const site = await Site.archiving(t);
  await site.say('common');
  await site.kill('SIGTERM');

  const { copy, text } = await site.restore(t);
  assert.match(text, ADOPTS);
  await copy.start();
  await copy.archived();
  const inCopy = await copy.say('only in the copy');
  await copy.archived();
  assert.match(copy.log, /event=archive_adopted/);
  assert.doesNotMatch(copy.log, /archive_foreign|archive_gap/);
  assert.deepEqual(await site.restoredTexts(t), ['common', 'only in the copy']);

  const file = randomBytes(1000);
  await site.start();
  await site.sendFile(file);
  await site.logged(/event=archive_foreign .*a restored copy/);
  await site.says(['cluster', 'status'], 1, /a restored copy has adopted the archive/);
  await site.says(['doctor'], 1, /^problem +archive .*take the archive back/m);
  await site.says(['archive', 'adopt'], 1, /another archiver has written/);
  await copy.kill('SIGTERM');
  await command(site, 'archive', 'adopt');
  await site.archived();
  await site.says(['cluster', 'status'], 0, /green/);
  await site.kill('SIGTERM');

  await assertForeign(site, copy);
  assert.deepEqual(await site.restoredTexts(t, '--at', `${inCopy}`), ['common', 'only in the copy']);
  const { copy: last } = await site.restore(t, '--trial');
  await last.start();
  assert.deepEqual(await last.texts(), ['common', 'a file']);
  const { chat, seq, attachments } = (await last.messages()).at(-1);
  const { url } = await last.ask('download', { chat, seq, ref: attachments[0].ref });
  assert.deepEqual(Buffer.from(await (await fetch(new URL(url, last.url))).arrayBuffer()), file);
});

test('a restored server adopts only an unchanged archive whose lease has ended', async (t) => {
  const site = await Site.archiving(t);
  await site.kill('SIGTERM');

  await t.test('not with --no-adopt', async (t) => {
    const { copy, text } = await site.restore(t, '--no-adopt');
    assert.match(text, /archives nothing until you run: parley archive adopt/);
    await assertForeign(site, copy);
  });

  await t.test('not if the original has run since the restore', async (t) => {
    const { copy } = await site.restore(t);
    await site.start();
    await site.say('later');
    await site.archived();
    await crash(site);
    await assertForeign(site, copy);
  });

  const { wrap, setOffset } = fakeTime();
  const copy = await Site.make(t, { wrap });
  const backup = join(tempDir('backup'), 'early');
  Object.assign(copy, { where: site.where, key: site.key });

  await t.test('not while the lease of a crashed original lasts', async () => {
    assert.match(await command(copy, 'restore', ...site.where, '--key', site.key), ADOPTS);
    const before = contentsOf(site);
    await copy.start();
    await copy.logged('event=archive_standby');
    await command(copy, 'backup', '--to', backup);
    await copy.kill('SIGTERM');
    assert.deepEqual(contentsOf(site), before);
  });

  setOffset(151);
  await t.test('not after the restore of a backup, even of a server that may adopt', async (t) => {
    const other = await Site.make(t, { wrap, settings: { BACKUP_DIR: site.dir } });
    assert.doesNotMatch(await command(other, 'restore', backup), ADOPTS);
    await assertForeign(site, other);
  });

  await t.test('but once the lease has ended', async () => {
    await copy.start();
    await copy.logged('event=archive_adopted');
    await copy.archived();
  });
});

test('doctor warns after a week without a backup or an archive', async (t) => {
  const warning = /^warning +backup .*no archive, and no backup from the last 7 days/m;
  const { wrap, setOffset } = fakeTime();
  const site = await Site.make(t, { wrap });
  setOffset(-8 * 86400);
  await site.start();
  await site.say('a week ago');
  setOffset(0);
  await site.restart();
  await site.says(['doctor', '--strict'], 0, warning);

  writeFileSync(join(site.data, 'demo'), '');
  assert.doesNotMatch(await site.says(['doctor'], 0, /^warning +demo/m), warning);
  rmSync(join(site.data, 'demo'));
  await command(site, 'backup', '--to', join(tempDir('backup'), 'first'));
  assert.doesNotMatch((await attempt(site, 'doctor')).text, warning);
});
