// Tests the container image's entry point, labels and environment without a container. tests/dist runs its files.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, realpathSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { Site } from '../lib/archive_site.mjs';
import { parley, tempDir } from '../lib/cluster.mjs';
import { noMounts } from '../lib/mounts.mjs';
import { startServer } from '../lib/server.mjs';

const lastStage = readFileSync('packaging/Containerfile', 'utf8')
  .replaceAll('\\\n', '')
  .split(/^FROM /m)
  .at(-1);
/** @type {(name: string) => string} */
const instruction = (name) => new RegExp(`^${name} (.*)`, 'm').exec(lastStage)?.[1] ?? '';
const variables = Object.fromEntries(
  instruction('ENV')
    .split(' ')
    .filter((pair) => pair.startsWith('PARLEY_'))
    .map((pair) => pair.split('=')),
);

test('the entry point runs a program as it is, and passes other words to parley', () => {
  const bin = tempDir('image');
  symlinkSync(resolve(parley), join(bin, 'parley'));
  const [program, ...args] = JSON.parse(instruction('ENTRYPOINT'));
  /** @type {(...words: string[]) => string} */
  const run = (...words) =>
    execFileSync(program, [...args, ...words], { encoding: 'utf8', env: { PATH: `${bin}:/usr/bin` } });
  assert.match(run('--version'), /^parley \d/);
  assert.equal(run('parley', '--version'), run('--version'));
  for (const word of ['doctor', 'wait']) assert.match(run(word, '--help'), new RegExp(`^usage: parley ${word}`));
  assert.match(run('help'), /^usage: parley COMMAND/);
  assert.match(run('install', '--version'), /coreutils/);
  assert.equal(run('/usr/bin/printf', '%s|', 'a b', '', '*'), 'a b||*|');
  assert.equal(run('sh', '-c', 'echo $PPID'), `${process.pid}\n`, 'no shell remains to intercept signals');
});

test('the image has the version as a label, and Compose an init process and log rotation', () => {
  const [, version] = /MESH_VERSION "(.*)"/.exec(readFileSync('mesh/version.h', 'utf8'));
  assert.ok(instruction('LABEL').includes(`org.opencontainers.image.version="${version}"`));
  assert.match(readFileSync('packaging/compose.yaml', 'utf8'), /init: true.*max-size/s);
});

test("backups and archives report the operator's variables, but not the image's", async (t) => {
  const site = await Site.archiving(t, { settings: variables });
  const backup = () => site.command('backup', '--to', join(tempDir('image'), 'backup'));
  await site.logged(/archive_lacks.*PARLEY_MEDIA_FREE_MIN_MIB/);
  assert.doesNotMatch(backup() + site.log, /PARLEY_EDGE_HOST|PARLEY_MOUNT_POINTS/);
  site.env.PARLEY_EDGE_HOST = '127.0.0.1';
  assert.match(backup(), /^missing: PARLEY_EDGE_HOST/m);
});

test('health checks write nothing to the log', async (t) => {
  const server = await startServer();
  t.after(() => server.stop());
  const [, ...words] = JSON.parse(instruction('HEALTHCHECK .* CMD'));
  server.command('wait');
  server.command(...words);
  await server.stop();
  assert.doesNotMatch(server.log, /operator/);
});

test('a mount point of the image accepts files only while a volume is mounted', async (t) => {
  assert.match(lastStage, /install -d -o 1000 -g 0 -m 770 \/data \/backups \/archive/);
  assert.deepEqual([variables.PARLEY_MOUNT_POINTS, instruction('VOLUME')], ['/backups:/archive', '/data']);
  const top = realpathSync(tempDir('image'));
  const [backups, archive, volume] = ['backups', 'archive', 'backups-volume'].map((name) => join(top, name));
  for (const dir of [backups, archive, volume]) mkdirSync(dir);
  symlinkSync(backups, join(top, 'link'));
  const server = await startServer({ settings: { MOUNT_POINTS: `${backups}:${archive}` } });
  t.after(() => server.stop());
  for (const words of [
    `backup --to ${backups}/today`,
    `backup --to ${top}/link`,
    `backup --to ${top}/parts --shard-to ${backups}/{shard}`,
    `user export --user ann --to ${backups}/ann.json`,
    `archive init --to ${archive}/a/b`,
  ])
    assert.throws(() => server.command(...words.split(' ')), { status: 1, stderr: /no volume is mounted at / }, words);
  await server.restart({ BACKUP_DIR: archive, BACKUP_KEY_FILE: join(top, 'key'), BACKUP_CREATE: 'on' });
  await server.logged(/archive_failed.*no volume is mounted/);
  assert.deepEqual([readdirSync(backups), readdirSync(archive)], [[], []]);
  await server.restart();
  assert.match(server.command('backup', '--to', join(volume, 'elsewhere')), /backup done/);

  await t.test('a bind mount of the same file system counts', { skip: noMounts }, () => {
    const script = `mount --bind ${volume} ${backups} && "$0" backup --to ${backups}/today --data ${server.data}`;
    const result = spawnSync('unshare', ['--mount', 'sh', '-c', script, parley], { env: server.env, encoding: 'utf8' });
    assert.match(result.stdout, /backup done/, result.stderr);
  });
});
