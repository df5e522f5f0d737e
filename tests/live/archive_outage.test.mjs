// Tests an archive in a bucket that fails, and one lost shard of a cluster.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { objectsOf, Site } from '../lib/archive_site.mjs';
import { Cluster, freePort, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { Api, attempt, command, UNLIMITED } from '../lib/cold.mjs';
import { startProvider } from '../lib/credentials.mjs';
import { fakeTime } from '../lib/fake_time.mjs';
import { standIn } from '../lib/storage.mjs';

async function bucketOf(t) {
  const bucket = await standIn();
  t.after(() => setTimeout(bucket.stop).unref()); // after the servers
  return { bucket, where: ['--archive', bucket.url, '--s3-region', bucket.region, '--s3-prefix', 'chat/archive'] };
}

async function siteWithBucket(t, options) {
  const { bucket, where } = await bucketOf(t);
  const keyFile = join(tempDir('s3'), 's3.key');
  writeFileSync(keyFile, `${bucket.key.accessKeyId}\n${bucket.key.secretAccessKey}\n`);
  return { bucket, site: await Site.archiving(t, { where: [...where, '--s3-key-file', keyFile], ...options }) };
}

// Writes about `mib` MiB to the log.
async function fill(site, mib) {
  for (let i = 0; i < mib * 256; i += 16) {
    const send = () => site.ask('send', { to: 'cid', body: randomBytes(2000).toString('hex') });
    await Promise.all(Array.from({ length: 16 }, send));
  }
}

test('the stores keep their log during an outage, and the archiver continues without a gap', async (t) => {
  const { bucket, site } = await siteWithBucket(t, { settings: { STORE_LOG_TRAIL_KIB: 16 } });
  bucket.down = true;
  const during = await site.say('during the outage');
  await fill(site, 3); // more than the archiver buffers
  await site.says(['doctor'], 1, /^problem +archive .*cannot use the archive/m);
  bucket.down = false;
  await site.say('afterwards');
  await site.archived();
  assert.doesNotMatch(site.log, /archive_gap/);
  assert.deepEqual(await site.restoredTexts(t, '--at', `${during}`), ['during the outage']);

  bucket.hangs = true;
  await site.say('while the bucket hangs');
  assert.equal((await site.kill('SIGTERM')).code, 0);
  assert.match(site.log, /event=archive_incomplete .*shard=0 archived_ms=\d+ entries=[1-9]/);
  bucket.hangs = false;
  await site.start();
  await site.archived();
  assert.equal((await site.restoredTexts(t)).length, 3);
});

test('an outage does not delay the purge, and then ends in a new base and a reported gap', async (t) => {
  const admin = await freePort(0);
  const { bucket, site } = await siteWithBucket(t, { settings: { STORE_FORGET_S: 6 }, args: ['--admin', admin] });
  await site.say('before');
  bucket.down = true;
  await fill(site, 5);
  const lost = await site.say('in the gap');
  const { chat, seq } = await site.ask('send', { to: 'cid', body: 'purged' });
  await site.ask('message.delete', { chat, seq });
  const metrics = async () => (await fetch(`http://127.0.0.1:${admin}/metrics`)).text();
  const forgetting = async () => /^parley_store_forgetting\S* 1/m.test(await metrics());
  await site.until('the purge has begun', forgetting);
  await site.until('the purge has ended although nothing is archived', async () => !(await forgetting()));
  bucket.down = false;
  await site.logged('event=archive_gap');
  await site.archived();
  await site.says(['doctor', '--strict'], 1, /warn\w* +archive .*gap/i);
  assert.match((await site.restore(t, '--at', `${lost}`)).text, /has a gap there.*last good time/);
  assert.deepEqual(await site.restoredTexts(t), ['before', 'in the gap']);
});

test('a bucket is archived to and restored from with temporary credentials', async (t) => {
  const { bucket, where } = await bucketOf(t);
  const provider = await startProvider(tempDir('identity'), bucket);
  t.after(provider.stop);
  const site = await Site.archiving(t, { where: [...where, '--s3-credentials', 'web_identity'] });
  await site.say('kept');
  await site.archived();
  assert.deepEqual(await site.restoredTexts(t), ['kept']);
});

test('one lost shard is restored from the archive beside the survivor', async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED } });
  t.after(() => cluster.stop({ quiet: true }));
  const [dir, survivors] = [tempDir('archive'), join(tempDir('backup'), 'survivors')];
  appendFileSync(join(cluster.data, 'cluster.conf'), 'backup\n    interval_s = 1\n');
  await command(cluster, 'archive', 'init', '--to', dir);
  const archiver = run(parley, ['archive', '--data', cluster.data], { stdio: 'ignore' });
  t.after(() => archiver.kill('SIGKILL'));
  const ann = new Api(cluster, cluster.token('ann'));
  const chats = [];
  let last;
  for (let i = 0; i < 16; i++) {
    chats.push((await ann.call('chat.create', { client_msg_id: `g${i}`, name: 'g', members: ['bob'] })).chat);
    last = await ann.call('send', { client_msg_id: `a${i}`, chat: chats[i], body: 'archived' });
  }
  await until('both shards are archived', async () => {
    // An idle archive advances only every 5 minutes, and one shard may have been read just before the last message.
    await ann.call('send', { client_msg_id: randomUUID(), to: 'cid', body: 'tick' });
    const times = [...(await attempt(cluster, 'archive', 'list')).text.matchAll(/ to (\S+Z)/g)];
    return times.length === 2 && times.every(([, to]) => Date.parse(to) > Number(last.ts_ms));
  });
  archiver.kill('SIGTERM');
  assert.equal((await archiver.ended).code, 0);
  for (const chat of chats) await ann.call('send', { client_msg_id: `b${chat}`, chat, body: 'later' });

  for (const name of ['edge1', 'router1', 'store2']) await cluster.kill(name);
  rmSync(join(cluster.data, 'store2'), { recursive: true });
  await command(cluster, 'backup', '--skip-shard', '1', '--to', survivors);
  await cluster.kill('store1');
  renameSync(join(cluster.data, 'store1'), join(tempDir('before'), 'store1'));
  await command(cluster, 'restore', survivors, '--archive', dir, '--key', join(cluster.data, 'backup.key'));
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  const histories = await Promise.all(chats.map((chat) => ann.history(chat)));
  const outcomes = histories.map((messages) => messages.flatMap(({ body }) => body || []).join(' '));
  assert.deepEqual([...new Set(outcomes)].sort(), ['archived', 'archived later']);
});

test('an archive that rejects every write still expires, and one that hangs does not keep the server running', async (t) => {
  const { wrap, setOffset } = fakeTime();
  const site = await Site.archiving(t, { wrap });
  for (const day of [8, 16]) {
    setOffset(day * 86400);
    await site.restart();
    await site.logged('event=archive_base_done');
  }
  await site.kill('SIGTERM');
  const bases = () => objectsOf(site.dir).filter((name) => name.startsWith('bases/')).length;
  assert.equal(bases(), 3);
  mkdirSync(join(site.dir, 'owner.new/full'), { recursive: true });
  await site.start({ BACKUP_KEEP_DAYS: 7 });
  await site.logged('event=archive_failed');
  await site.until('the oldest base is gone', () => bases() === 2);

  await site.kill('SIGTERM');
  rmSync(join(site.dir, 'owner'));
  execFileSync('mkfifo', [join(site.dir, 'owner')]);
  await site.start();
  const isLocked = () => spawnSync('flock', ['--nonblock', '--shared', site.data, 'true']).status === 1;
  await site.until('the archiver has started', isLocked);
  assert.equal((await site.kill('SIGTERM')).code, 0);
  assert.match(site.log, /event=archive_incomplete .*hangs/);
});
