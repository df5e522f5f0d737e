// Tests that every kind of damage to an archive is named, and that a restore offers the last good time.
import assert from 'node:assert/strict';
import {
  copyFileSync,
  cpSync,
  existsSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cli, objectsOf, Site } from '../lib/archive_site.mjs';
import { tempDir } from '../lib/cluster.mjs';
import { offload } from '../lib/cold.mjs';
import { fakeTime } from '../lib/fake_time.mjs';

function alter(path) {
  const bytes = readFileSync(path);
  bytes[bytes.length - 20] ^= 1;
  writeFileSync(path, bytes);
}

function swap(a, b) {
  renameSync(a, `${a}.new`);
  renameSync(b, a);
  renameSync(`${a}.new`, b);
}

test('a damaged archive', async (t) => {
  const site = await Site.archiving(t);
  const original = site.dir;
  const names = (pattern) => objectsOf(original).filter((name) => pattern.test(name));
  await site.sendFile(Buffer.from('a file'));
  for (let i = 0; i < 130; i++) await site.ask('send', { to: 'cid', body: 'old' });
  await offload(site);
  await site.until('the file is archived', () => names(/^media-/).length === 3);
  await site.say('before');
  await site.archived();
  const good = names(/^log-/).length;
  for (const body of ['after', 'much later']) {
    await site.say(body);
    await site.archived();
  }
  await site.kill('SIGTERM');
  const earlierOwner = readFileSync(join(original, 'owner'));
  await site.start(); // a second run
  await site.archived();
  await site.kill('SIGTERM');
  const logs = names(/^log-/);
  const [earlier, victim, next] = logs.slice(good - 1);
  const start = (name) => name.replace(/-\d+$/, '');

  // Damages a copy of the archive, and checks that `archive check` names the object.
  async function damage(change, name) {
    site.dir = join(tempDir('damaged'), 'archive');
    site.where = ['--archive', site.dir];
    cpSync(original, site.dir, { recursive: true });
    change((object) => join(site.dir, object));
    const { code, text } = await cli('archive', 'check', ...site.where, '--key', site.key, '--temp', tempDir('check'));
    assert.ok(code === 1 && text.split('\n').some((line) => line.startsWith('damaged: ') && line.includes(name)), text);
  }

  async function offered(name) {
    const { code, text } = await site.restore(t);
    assert.ok(code === 1 && text.includes(name), text);
    return /repeat the command with --at (\S+)/.exec(text)[1];
  }

  for (const [kind, change] of Object.entries({
    missing: (at) => rmSync(at(victim)),
    truncated: (at) => truncateSync(at(victim), 60),
    altered: (at) => alter(at(victim)),
    swapped: (at) => swap(at(victim), at(next)),
    replayed: (at) => copyFileSync(at(earlier), at(victim)),
  })) {
    await t.test(`has a log object that is ${kind}`, async () => {
      await damage(change, start(victim));
      const time = await offered(start(victim));
      assert.equal(Date.parse(time), Number(earlier.split('-').at(-1)));
      if (['missing', 'altered'].includes(kind))
        assert.deepEqual(await site.restoredTexts(t, '--at', time), ['a file', 'before']);
    });
  }

  const [firstRun, lastRun] = names(/^runs/);
  const endOfFirstRun = logs.findLast((name) => name.startsWith(firstRun.replace('runs/', 'log-')));
  for (const name of [logs.at(-1), endOfFirstRun, lastRun]) {
    await t.test(`lacks its last object of a kind: ${name.slice(0, 3)}`, async () => {
      const shown = name === lastRun ? name : start(name);
      await damage((at) => rmSync(at(name)), shown);
      await offered(shown);
    });
  }

  await t.test('has several damaged objects, or a copy of one under a later time', async () => {
    await damage((at) => [earlier, logs.at(-1)].forEach((name) => alter(at(name))), logs.at(-1));
    await damage((at) => copyFileSync(at(victim), at(`${start(victim)}-9999999999999`)), '-9999999999999');
  });

  await t.test('has an earlier version of its owner object, or lacks a manifest', async () => {
    await damage((at) => writeFileSync(at('owner'), earlierOwner), 'owner was replaced');
    await damage((at) => rmSync(at(names(/^bases/)[0])), names(/^bases/)[0]);
  });

  await t.test('has an altered part in its only base', async () => {
    const [part] = names(/^base-/);
    await damage((at) => alter(at(part)), part);
    const { code, text } = await site.restore(t);
    assert.ok(code === 1 && text.includes(part) && text.includes('no complete base'), text);
  });

  await t.test('has damaged files, which the restore leaves out', async () => {
    const [segment] = names(/^cold-/);
    const [file] = names(/^media-.*-0000000006-/);
    await damage((at) => rmSync(at(segment)), segment.slice(0, 30));
    assert.match((await site.restore(t)).text, /lacks segments of cold storage/);
    await damage((at) => alter(at(file)), file);
    const { code, text } = await site.restore(t);
    assert.ok(code === 0 && text.includes(file), text);
    await damage((at) => rmSync(at(file)), 'the copy of media/');
    assert.match((await site.restore(t)).text, /has no intact copy of media\//);
  });

  await t.test('lacks its config', async () => {
    await damage((at) => rmSync(at('config'), { recursive: true }), 'config/');
  });

  await t.test('shows in doctor, and gets a new base and new copies of its files', async () => {
    Object.assign(site, { dir: original, where: ['--archive', original] });
    for (const name of [victim, names(/^media-/)[0]]) alter(join(original, name));
    await site.start();
    await site.says(['archive', 'check'], 1, new RegExp(victim));
    await site.says(['doctor'], 1, /parley archive check/);
    await site.logged('event=archive_base_done');
    await site.archived();
    await site.says(['archive', 'check'], 1, /has 1 damaged/);
    assert.deepEqual(await site.restoredTexts(t), ['a file', 'before', 'after', 'much later']);

    alter(join(original, names(/^base-/).at(-1)));
    alter(join(original, victim)); // intact again
    assert.deepEqual(await site.restoredTexts(t), ['a file', 'before', 'after', 'much later']);
  });
});

test('the archiver replaces a lost config, and doctor reports a lost key and a damaged older config', async (t) => {
  const site = await Site.archiving(t);
  const configs = () => objectsOf(site.dir).filter((name) => name.startsWith('config/'));
  const [first] = configs();
  rmSync(join(site.dir, first));
  await site.until('the config is back', () => existsSync(join(site.dir, first)));

  const key = join(site.data, 'backup.key');
  writeFileSync(key, `${'ab'.repeat(32)}\n`);
  await site.says(['doctor'], 1, /^problem +archive .*its key/m);
  await site.logged(/event=archive_failed .*backup\.key has changed/);
  rmSync(key);
  await site.logged(/event=archive_failed .*backup\.key cannot be read/);
  await site.say('without the key file');
  await site.archived();
  cpSync(site.key, key);
  await site.says(['doctor'], 0, /^ok +archive/m);
  assert.deepEqual(await site.restoredTexts(t), ['without the key file']);

  await site.kill('SIGTERM');
  writeFileSync(join(site.dir, first), 'damaged');
  await site.start();
  await site.until('the config has a new copy', () => configs().length > 1);
  await site.restart(); // each start has a review
  await site.says(['doctor'], 1, /^problem +archive .*damaged/m);
});

test('a missing older config is reported, and no other copy passes for it', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const site = await Site.archiving(t, { wrap });
  const configs = () => objectsOf(site.dir).filter((name) => name.startsWith('config/'));
  const times = [await site.say('first')];
  for (const count of [2, 3]) {
    writeFileSync(join(site.data, 'api.keys'), `# ${count}\n`);
    await site.until('the change is archived', () => configs().length === count);
    times.push(await site.say('later'));
  }
  await site.archived();
  await site.kill('SIGTERM');
  async function assertLacks(time) {
    const { code, text } = await site.restore(t, '--at', `${time}`, '--earlier-settings');
    assert.ok(code === 1 && /lacks the config of that time/.test(text), text);
  }

  const middle = join(site.dir, configs()[1]);
  alter(middle);
  await assertLacks(times[1]);
  rmSync(middle);
  await assertLacks(times[1]);
  await site.says(['archive', 'check'], 1, /^damaged: config\/\d+-\* is missing/m);

  for (const name of [...configs(), 'damage']) rmSync(join(site.dir, name));
  setOffset(3600);
  await site.start();
  await site.until('the config has a new copy', () => configs().length > 0);
  await site.restart(); // each start has a review
  await site.logged(/event=archive_damaged .*lacks the copy for the oldest base/);
  await site.kill('SIGTERM');
  await assertLacks(times[0]);
});

test('a session that begins without a base copies the config with its first one', async (t) => {
  const site = await Site.archiving(t);
  await site.kill('SIGTERM');
  for (const name of objectsOf(site.dir)) if (/^(base|owner)/.test(name)) rmSync(join(site.dir, name));
  await site.start();
  await site.until('the config has a new copy', () => objectsOf(site.dir).filter((n) => /^config/.test(n)).length > 1);
});
