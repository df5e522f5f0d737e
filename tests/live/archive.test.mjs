// Tests continuous archiving under `parley serve`: what a restore brings back, who may write to an archive, and what
// expires. archive_damage.test.mjs and archive_outage.test.mjs cover failures of the archive itself.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cli, objectsOf, Site } from '../lib/archive_site.mjs';
import { parley, tempDir } from '../lib/cluster.mjs';
import { attempt, command, offload } from '../lib/cold.mjs';
import { fakeTime } from '../lib/fake_time.mjs';

const DAY_S = 86400;
const iso = (ms) => new Date(ms).toISOString();
const named = (site, pattern) => objectsOf(site.dir).filter((name) => pattern.test(name));

async function download(site, message) {
  const { url } = await site.ask('download', { chat: message.chat, seq: message.seq, ref: message.attachments[0].ref });
  return Buffer.from(await (await fetch(new URL(url, site.url))).arrayBuffer());
}

test('the archive and its key restore a lost disk, with files, old messages and secrets', async (t) => {
  const site = await Site.archiving(t);
  const file = randomBytes(2 * 1024 * 1024 + 5); // two parts
  for (let i = 0; i < 130; i++) await site.ask('send', { to: 'bob', body: `old secret ${i}` });
  assert.ok((await offload(site)) >= 128);
  await site.sendFile(file);
  await site.say('the last secret');
  await site.until('the file is archived', () => named(site, /^media-/).length >= 4);
  await site.archived();
  const [before, token] = [await site.messages(), site.token('ann')];
  const tokenKey = readFileSync(join(site.data, 'token.key'), 'utf8').trim();
  await site.kill();
  rmSync(site.data, { recursive: true });

  for (const name of objectsOf(site.dir)) {
    const bytes = readFileSync(join(site.dir, name));
    assert.ok(![tokenKey, 'secret', file.subarray(0, 32)].some((plain) => bytes.includes(plain)), name);
  }
  const { copy, code, text } = await site.restore(t);
  assert.equal(code, 0, text);
  assert.match(text, /^restored to \d{4}-.*Z$/m);
  assert.match(text, /adopts the archive by itself/);
  assert.doesNotMatch(text, /warning|undone/);
  await copy.start();
  assert.equal((await copy.call(token, 'chats', {})).status, 200);
  assert.deepEqual(await copy.messages(), before);
  assert.deepEqual(await download(copy, before.at(-2)), file);
  await command(copy, 'cold', 'check');
  await command(copy, 'media', 'check');
});

test('after `--at`, a cluster writes to the archive only after `adopt`, and both histories stay restorable', async (t) => {
  const site = await Site.archiving(t);
  const first = await site.say('first');
  const second = await site.say('only in the original');
  await site.archived();
  await site.kill('SIGTERM');

  const { copy } = await site.restore(t, '--at', iso(first));
  const untouched = objectsOf(site.dir);
  await copy.start();
  await copy.says(['doctor'], 1, /parley archive adopt/);
  assert.deepEqual(objectsOf(site.dir), untouched);
  await command(copy, 'archive', 'adopt');
  await copy.say('only in the copy');
  await copy.archived();
  assert.deepEqual(await site.restoredTexts(t), ['first', 'only in the copy']);
  assert.deepEqual(await site.restoredTexts(t, '--at', iso(second)), ['first', 'only in the original']);
  assert.match((await site.restore(t, '--at', iso(first))).text, /lacks the removals from there on/);
  const manifest = join(site.dir, named(site, /^bases/).at(-1));
  renameSync(manifest, `${manifest}.new`);
  assert.match((await site.restore(t)).text, /has not completed its first base.* The last good time/);
  renameSync(`${manifest}.new`, manifest);

  await site.start();
  await site.logged('event=archive_foreign');
  const refused = await attempt(site, 'archive', 'adopt');
  assert.ok(refused.code === 1 && /another archiver has written/.test(refused.text), refused.text);
});

test('a restore does not mistake the copy of the key in the working directory for the restored one', async (t) => {
  const site = await Site.archiving(t);
  await site.kill('SIGTERM');
  const cwd = tempDir('restore');
  cpSync(site.key, join(cwd, 'backup.key'));
  const args = ['restore', ...site.where, '--key', 'backup.key', '--data', 'new'];
  const { status, stderr } = spawnSync(parley, args, { cwd, encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  assert.doesNotMatch(stderr, /working directory/);
  assert.deepEqual(readFileSync(join(cwd, 'new/backup.key')), readFileSync(site.key));
});

test('a time outside the archive, a wrong key and a wrong place are explained', async (t) => {
  const site = await Site.archiving(t);
  const otherKey = join(tempDir('key'), 'other.key');
  writeFileSync(otherKey, `${'ab'.repeat(32)}\n`);
  for (const [options, code, pattern] of [
    [['--at', '2020-01-01 00:00 UTC'], 1, /the earliest time that the archive has of shard 0 is 20/],
    [['--at', iso(Date.now() + 3600000)], 1, /ends before that time.*The last good time is \S+Z/],
    [['--at', '03/04/2026 10:00'], 2, /--at: /],
    [['--key', otherKey], 1, /was encrypted with another key/],
    [['--key', 'README.md'], 1, /64 hex digits/],
    [['--archive', tempDir('empty')], 1, /contains no archive/],
    [['--archive', 's3://bucket'], 2, /neither a directory nor a bucket URL/],
  ]) {
    const given = new Map([site.where, ['--key', site.key], options]);
    const data = join(tempDir('restore'), 'data');
    const result = await cli('restore', '--data', data, ...[...given].flat());
    assert.ok(result.code === code && pattern.test(result.text), result.text);
    assert.deepEqual(existsSync(data) ? readdirSync(data) : [], []);
  }
  assert.match((await attempt(site, 'restore', ...site.where, '--key', site.key)).text, /already contains data/);

  const saved = `\ufeff ${readFileSync(site.key, 'utf8').trim().toUpperCase()}\r\n`;
  writeFileSync(otherKey, Buffer.from(saved, 'utf16le'));
  assert.equal((await cli('archive', 'list', '--archive', `${site.dir}/`, '--key', otherKey)).code, 0);
});

test('a second archiver, a clone and an empty server neither write to the archive nor expire it', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const site = await Site.archiving(t);
  assert.match((await attempt(site, 'archive')).text, /another archiver is already running/);
  await site.say('common');
  await site.kill('SIGTERM');
  const [clone, empty] = [await Site.make(t, { wrap }), await Site.make(t, { wrap })];
  cpSync(site.data, clone.data, { recursive: true, filter: (path) => !path.includes('/operator/') });
  const kept = (path) => /data(\/(cluster\.conf|\w+\.key))?$/.test(path);
  cpSync(site.data, empty.data, { recursive: true, filter: kept });
  await site.start();
  const beforeAdoption = await site.say('only in the original');
  await site.archived();
  await site.kill('SIGTERM');

  const contents = () => objectsOf(site.dir).map((name) => [name, readFileSync(join(site.dir, name))]);
  const before = contents();
  setOffset(60 * DAY_S);
  for (const other of [clone, empty]) {
    await other.start();
    for (let i = 0; i < 30; i++) await other.say('diverged');
    await other.logged('event=archive_foreign');
    await other.restart(); // its log is now longer than the archived one
    await other.logged('event=archive_foreign');
    if (other === empty) await other.says(['archive', 'adopt'], 1, /has the history of another cluster.*--force/);
    await other.kill('SIGTERM');
    assert.match(other.log, /event=archive_incomplete .*another history/);
  }
  assert.deepEqual(contents(), before);
  assert.deepEqual(await site.restoredTexts(t), ['common', 'only in the original']);

  await empty.start();
  await command(empty, 'archive', 'adopt', '--force');
  await empty.kill('SIGTERM');
  assert.match(empty.log, /event=archive_finished/);

  const { copy } = await site.restore(t, '--at', iso(beforeAdoption));
  await copy.start();
  await command(copy, 'archive', 'adopt');
  assert.match((await cli('store', 'bootstrap', join(empty.data, 'store1'))).text, /archive adopt.*\n.*--force/);
});

test('the archive keeps its window, and then forgets deleted text and files', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const site = await Site.archiving(t, { wrap });
  await site.sendFile(Buffer.from('deleted on day 0'));
  await site.until('the file is archived', () => named(site, /^media-/).length === 3);
  const [shelf] = named(site, /^media-/)[0].split('/');
  await site.says(['doctor'], 0, /only this cluster claims the file store/);
  const times = [await site.say('day 0')];
  await site.archived();
  await site.kill('SIGTERM');
  rmSync(join(site.data, 'media', shelf.slice(-2)), { recursive: true });

  async function runOn(day, isDone = () => true) {
    setOffset(day * DAY_S);
    await site.start();
    await site.logged('event=archive_base_done');
    await site.logged(/event=archive_reviewed .*media=owned/);
    await site.until(`the archive has expired what is due on day ${day}`, isDone);
    times.push(await site.say(`day ${day}`));
    await site.archived();
    await site.kill('SIGTERM');
  }
  await runOn(8);
  await runOn(16);
  assert.equal(named(site, /^bases/).length, 3, 'only the base of day 0 covers day 2');
  assert.equal(named(site, /^media-.*gone/).length, 3);
  assert.deepEqual(await site.restoredTexts(t, '--at', iso(times[0])), ['a file', 'day 0']);
  assert.match(await command(site, 'archive', 'check'), /bases 3 .* 2 later bases match/);

  const [oldest] = named(site, /^runs/);
  await runOn(24, () => !named(site, /^runs/).includes(oldest));
  assert.equal(named(site, /^bases/).length, 3);
  assert.match((await site.restore(t, '--at', iso(times[0]))).text, /the earliest time/);
  assert.deepEqual(await site.restoredTexts(t, '--at', iso(times[1])), ['a file', 'day 0', 'day 8']);
  await runOn(32, () => named(site, /^media-/).length === 0);
  await command(site, 'archive', 'check');

  const kept = named(site, /^bases/);
  const configMs = () => Number(/\d+/.exec(named(site, /^config/).at(-1))[0]);
  const before = configMs();
  await runOn(80); // a wrong clock
  await runOn(33);
  for (const name of kept) assert.ok(existsSync(join(site.dir, name)), name);
  assert.equal((await site.restoredTexts(t, '--at', iso(times[2]))).at(-1), 'day 16');
  assert.equal((await site.restoredTexts(t, '--at', iso(times[4]))).at(-1), 'day 32');
  assert.equal(configMs(), before + 2, 'each base adds a config, which the wrong clock does not date');
  assert.ok(named(site, /^config/).length >= 2);
});

test('a clean stop archives the last messages, files and secrets', async (t) => {
  const site = await Site.archiving(t);
  const file = randomBytes(1000);
  await site.restart({ BACKUP_INTERVAL_S: 60 });
  await site.say('right after the start');
  await site.restart({ BACKUP_INTERVAL_S: 60 });
  await site.logged('event=archive_started');

  // Like systemd or a terminal, signal the archiver too. The server acknowledges requests until it has drained.
  const { pid } = site.child;
  process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGTERM');
  writeFileSync(join(site.data, 'api.keys'), '# the last change\n');
  await site.sendFile(file);
  await site.kill('SIGTERM');
  assert.match(site.log, /event=archive_finished/);
  assert.doesNotMatch(site.log, /archive_incomplete|archiver_ended/);

  const { copy, code, text } = await site.restore(t);
  assert.equal(code, 0, text);
  assert.equal(readFileSync(join(copy.data, 'api.keys'), 'utf8'), '# the last change\n');
  await copy.start();
  assert.deepEqual(await copy.texts(), ['right after the start', 'a file']);
  assert.deepEqual(await download(copy, (await copy.messages()).at(-1)), file);
});

test('a broken config, a vanished secret and an empty mount point replace nothing in the archive', async (t) => {
  const site = await Site.archiving(t);
  const [conf, tokenKey] = ['cluster.conf', 'token.key'].map((name) => join(site.data, name));
  const [text, key] = [readFileSync(conf), readFileSync(tokenKey)];
  await site.say('kept');
  appendFileSync(conf, 'store\n    forget_s = 6o\n');
  rmSync(tokenKey);
  writeFileSync(join(site.data, 'api.keys'), '# changed\n');
  await site.until('the change is archived', () => named(site, /^config/).length === 2);
  writeFileSync(tokenKey, key);
  const { copy, code, text: output } = await site.restore(t);
  assert.equal(code, 0, output);
  assert.deepEqual(readFileSync(join(copy.data, 'token.key')), key);
  writeFileSync(conf, text);

  await site.kill('SIGTERM');
  renameSync(site.dir, `${site.dir}.volume`);
  mkdirSync(site.dir);
  await site.start();
  await site.logged(/event=archive_failed .*is empty/);
  assert.deepEqual(objectsOf(site.dir), []);
  renameSync(`${site.dir}.volume`, site.dir);
  await site.archived();
  assert.deepEqual(await site.restoredTexts(t), ['kept']);
});
