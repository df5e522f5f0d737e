// Tests what regular backups rely on: the record of the last one, the chart's job, and the free space of the stores.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { assertStorageAlerts } from '../lib/alerts.mjs';
import { Cluster, parley, tempDir, until } from '../lib/cluster.mjs';
import { Api, attempt, command, UNLIMITED } from '../lib/cold.mjs';
import { fakeTime } from '../lib/fake_time.mjs';
import { mountTmpfs, noMounts } from '../lib/mounts.mjs';
import { startServer } from '../lib/server.mjs';

const MIB = 1 << 20;
const newBackup = () => join(tempDir('schedule'), 'backup');

async function backupFinding(site) {
  const { findings } = JSON.parse((await attempt(site, 'doctor', '--json')).text);
  const finding = findings.find(({ check }) => check === 'backup');
  return `${finding?.severity}: ${finding?.text}`;
}

// Sends a message with a file, and returns the file's path.
async function share(server, size) {
  const [ann, file] = [new Api(server, server.token('ann')), { content_type: 'image/png', size }];
  const { url, ref } = await ann.call('upload', { to: 'bob', ...file });
  assert.ok((await fetch(server.url + url, { method: 'PUT', body: randomBytes(size) })).ok);
  const [id] = /\w{32}/.exec(ref);
  await ann.call('send', { to: 'bob', client_msg_id: id, attachments: [{ ref, ...file }] });
  return join(server.data, 'media', id.slice(-2), id);
}

test('an old backup is a warning and an alert only with an expected age, and an incomplete one does not count', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const server = await startServer({ wrap, settings: { MEDIA_FREE_MIN_MIB: 1 } });
  t.after(() => server.stop());
  const path = await share(server, 10);
  assert.equal(await backupFinding(server), 'ok: no complete backup is recorded');
  await assertStorageAlerts(server, []);
  await server.restart({ BACKUP_MAX_AGE_HOURS: 20 });
  assert.match(await backupFinding(server), /^warning: no complete backup is recorded/);
  await assertStorageAlerts(server, ['ParleyBackupLate']);

  await command(server, 'backup', '--to', newBackup());
  assert.match(await backupFinding(server), /^ok: the last complete backup started at \S+, 0 h ago$/);
  await assertStorageAlerts(server, [], { parley_store_backup_timestamp_seconds: 6 * 3600 });
  await assertStorageAlerts(server, ['ParleyBackupLate'], { parley_store_backup_timestamp_seconds: 3 * 3600 });

  setOffset(21 * 3600);
  await server.restart();
  assert.match(await backupFinding(server), /^ok: .* 21 h ago$/);
  await server.restart({ BACKUP_MAX_AGE_HOURS: 20 });
  fs.rmSync(path);
  assert.match((await attempt(server, 'backup', '--to', newBackup())).text, /backup incomplete/);
  assert.match(await backupFinding(server), /^warning: .* 21 h ago. A backup is overdue/);
});

test('partial backups count once every shard has one, and the record survives a failover', async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, replicas: 3 });
  t.after(() => cluster.stop());
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const says = (pattern) => until(`doctor says ${pattern}`, async () => pattern.test(await backupFinding(cluster)));
  await command(cluster, 'backup', '--shard', '0', '--to', newBackup());
  await says(/^ok: no complete backup of shard 1 is recorded/);
  await command(cluster, 'backup', '--shard', '1', '--to', newBackup());
  await says(/^ok: the last complete backup of shard 0 started/);
  await cluster.green(); // a failover needs all replicas to be voters
  const { shards } = JSON.parse((await attempt(cluster, 'cluster', 'status', '--json')).text);
  await cluster.kill(shards[0].leader);
  await says(/^ok: the last complete backup of shard 0 started/);
});

// Returns the script of the chart's backup job, for the release `chat` with backup.keep = 1.
function jobScript(data, backups) {
  const [, script] = /- \|\n(.*?)\n +volumeMounts:/s.exec(
    fs.readFileSync('packaging/helm/templates/backup.yaml', 'utf8'),
  );
  return script
    .replaceAll('{{ $name }}', 'chat')
    .replaceAll('{{ int .Values.backup.keep }}', '1')
    .replace(/ \/(data|backups)\b/g, (_, name) => ` ${{ data, backups }[name]}`);
}

async function setUpJob(t) {
  const server = await startServer({ settings: { MEDIA_FREE_MIN_MIB: 1 } });
  t.after(() => server.stop());
  const backups = tempDir('job');
  const list = () => fs.readdirSync(join(backups, 'chat')).filter((name) => /^\d/.test(name));
  // Returns the name of the new backup, if there is one.
  const job = (status, pattern, data = server.data) => {
    const env = { PATH: `${dirname(parley)}:${process.env.PATH}` };
    const result = spawnSync('sh', ['-ec', jobScript(data, backups)], { encoding: 'utf8', env });
    assert.equal(result.status, status, result.stdout + result.stderr);
    assert.match(result.stdout, pattern);
    assert.doesNotMatch(result.stdout, /backup done: .*incomplete/);
    return /restore.from=chat\/(.*)\n$/.exec(result.stdout)?.[1];
  };
  return { server, backups, list, job };
}

test("the chart's job keeps incomplete backups, and deletes nothing before a complete one", async (t) => {
  const { server, backups, list, job } = await setUpJob(t);
  const path = await share(server, 10);
  const complete = job(0, /backup done/);
  fs.renameSync(path, `${path}-away`);
  const incomplete = job(1, /^backup incomplete/m);
  assert.match(incomplete, /Z-incomplete$/);
  assert.deepEqual(list().sort(), [complete, incomplete].sort());

  // An earlier version of the job has left its only restorable backup under the working name.
  fs.renameSync(join(backups, 'chat', incomplete), join(backups, 'chat', 'incomplete'));
  assert.equal(job(1, /^backup failed/m, tempDir('empty')), undefined);
  const [kept] = list().filter((name) => name !== complete);
  assert.equal(list().length, 2);
  await command({ data: join(tempDir('job'), 'new') }, 'restore', join(backups, 'chat', kept));

  fs.renameSync(`${path}-away`, path);
  assert.deepEqual([job(0, /backup done/)], list());
});

test("the chart's job keeps the first and the newest of the backups that lack the same data", async (t) => {
  const { server, list, job } = await setUpJob(t);
  const paths = [await share(server, 10), await share(server, 10)];
  const complete = job(0, /backup done/);
  const attempts = () => [1, 2, 3].map(() => job(1, /^backup incomplete/m));
  fs.rmSync(paths[0]);
  const [first, , last] = attempts();
  fs.rmSync(paths[1]);
  const [firstWorse, , lastWorse] = attempts();
  assert.deepEqual(list().sort(), [complete, first, last, firstWorse, lastWorse].sort());
});

test("a backup stops before it fills a store's disk, and frees its space", { skip: noMounts }, async (t) => {
  const [disk, other] = [tempDir('disk'), tempDir('other')];
  mountTmpfs(disk, 64);
  mountTmpfs(other, 16);
  const settings = { ...UNLIMITED, STORE_FREE_MIN_MIB: 16, MEDIA_FREE_MIN_MIB: 1 };
  const server = await startServer({ data: join(disk, 'data'), settings });
  t.after(() => server.stop().then(() => execFileSync('umount', ['-l', disk, other])));
  const ann = new Api(server, server.token('ann'));
  const send = (id) => ann.call('send', { to: 'bob', client_msg_id: id, body: randomBytes(4000).toString('base64') });
  const filler = join(disk, 'filler');
  const leaveFree = (mib) => {
    fs.rmSync(filler, { force: true });
    const free = Number(execFileSync('df', ['-B1', '--output=avail', disk], { encoding: 'utf8' }).split('\n')[1]);
    fs.writeFileSync(filler, Buffer.alloc(free - mib * MIB));
  };
  const assertRefused = (where, ...words) => {
    assert.throws(
      () => server.command('backup', '--to', join(disk, 'backup'), ...words),
      new RegExp(`/${where} is on the disk of a store`),
    );
    assert.deepEqual(fs.readdirSync(join(disk, 'backup')), []);
  };
  await share(server, 10 * MIB);
  leaveFree(25);
  assertRefused('backup');
  assert.match(server.command('backup', '--to', join(disk, 'rows'), '--no-media'), /backup done/);

  for (let i = 0; i < 200; i++) await send(`m${i}`);
  leaveFree(21);
  assertRefused('shard-0', '--no-media', '--shard-to', join(disk, 'shard{shard}'));
  assert.ok(!fs.existsSync(join(disk, 'shard0')));
  assert.match(server.command('backup', '--to', join(other, 'backup')), /backup done/);
  await send('last');
  assert.doesNotMatch(server.log, /writes=refused/);
});
