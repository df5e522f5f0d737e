// Loses a cluster of two shards repeatedly, and restores it from its archive each time.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { appendFileSync, cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { objectsOf } from '../lib/archive_site.mjs';
import { untilArchived } from '../lib/archive_times.mjs';
import { Cluster, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { Api, attempt, command, UNLIMITED } from '../lib/cold.mjs';

test('a restored cluster of two shards is protected again', async (t) => {
  const cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED } });
  const dir = tempDir('archive');
  const source = ['--archive', dir, '--key', join(cluster.data, 'backup.key')];
  const ann = new Api(cluster, cluster.token('ann'));
  const chats = [];
  let archiver, log;
  t.after(() => archiver.kill('SIGKILL'));
  t.after(() => cluster.stop({ quiet: true }));

  function startArchiver() {
    log = '';
    archiver = run(parley, ['archive', '--data', cluster.data], { stdio: ['ignore', 'ignore', 'pipe'] });
    archiver.stderr.on('data', (data) => (log += data));
  }
  const logged = (pattern) =>
    until(
      `the archiver logs ${pattern}`,
      () => pattern.test(log),
      undefined,
      () => log,
    );
  async function stopArchiver(signal = 'SIGTERM') {
    archiver.kill(signal);
    await archiver.ended;
  }
  async function lose() {
    for (const name of cluster.names()) if (cluster.nodes[name].child) await cluster.kill(name);
    for (const name of cluster.names('store')) rmSync(join(cluster.data, name), { recursive: true });
  }
  async function start() {
    for (const name of cluster.names()) cluster.start(name);
    await cluster.wait();
  }
  async function archive(body) {
    const sent = await Promise.all(chats.map((chat) => ann.call('send', { client_msg_id: body, chat, body })));
    // An idle archive advances only every 5 minutes.
    const ticks = setInterval(() => ann.once('send', { client_msg_id: randomUUID(), to: 'cid', body }), 500);
    await untilArchived(cluster, Math.max(...sent.map(({ ts_ms }) => Number(ts_ms)))).finally(() =>
      clearInterval(ticks),
    );
  }
  async function assertTexts(expected) {
    for (const chat of chats) {
      const texts = (await ann.history(chat)).flatMap(({ body }) => body || []);
      assert.deepEqual(texts, expected);
    }
  }

  appendFileSync(join(cluster.data, 'cluster.conf'), 'backup\n    interval_s = 1\n');
  await command(cluster, 'archive', 'init', '--to', dir);
  startArchiver();
  for (let i = 0; i < 16; i++) {
    chats.push((await ann.call('chat.create', { client_msg_id: `g${i}`, name: 'g', members: ['bob'] })).chat);
  }
  await archive('first');
  await stopArchiver();

  await t.test('it adopts the archive after its pause, without a gap', async () => {
    await lose();
    assert.match(await command(cluster, 'restore', ...source), /adopts the archive by itself/);
    const before = objectsOf(dir);
    cluster.start('store1');
    cluster.start('store2');
    startArchiver();
    await cluster.metric(/^parley_store_paused\S* 1$/m); // without a router, the pause lasts
    await cluster.metric(/^parley_store_archive_running\S*shard="1"\S* 1$/m);
    assert.deepEqual(objectsOf(dir), before);
    cluster.start('router1');
    cluster.start('edge1');
    await cluster.wait();
    await archive('second');
    await stopArchiver();
    assert.match(log, /event=archive_adopted.*event=archive_finished/s);
    assert.doesNotMatch(log, /archive_foreign|archive_gap/);
    await command(cluster, 'archive', 'check');
  });

  await t.test('a second loss takes nothing, and an interrupted adoption continues', async () => {
    await lose();
    assert.match(await command(cluster, 'restore', ...source), /adopts the archive by itself/);
    await start();
    await assertTexts(['first', 'second']);

    const [before, owner] = [objectsOf(dir), join(tempDir('owner'), 'owner')];
    cpSync(join(dir, 'owner'), owner);
    await command(cluster, 'archive', 'adopt');
    cpSync(owner, join(dir, 'owner'));
    const markers = objectsOf(dir).filter((name) => !before.includes(name));
    assert.equal(markers.length, 2);
    rmSync(join(dir, markers[1]));

    startArchiver();
    // Before both new bases, the shards have no time in common.
    await logged(/event=archive_adopted.*event=archive_base_done.*event=archive_base_done/s);
    await archive('third');
    await cluster.kill('store1'); // for the next test, shard 0's archive must end before shard 1's
    await stopArchiver();
  });

  await t.test('after a loss before all bases are complete, the restore offers a time that works', async () => {
    await lose();
    await command(cluster, 'restore', ...source);
    await start();
    await command(cluster, 'archive', 'adopt');
    await cluster.kill('store2'); // only shard 0 gets a base
    startArchiver();
    await logged(/event=archive_base_done/);
    await stopArchiver('SIGKILL');
    await lose();

    const checked = await attempt(cluster, 'archive', 'check');
    assert.equal(checked.code, 1, checked.text);
    assert.match(checked.text, /^shard 1 +has no complete base after its last gap or adoption/m);
    const { code, text } = await attempt(cluster, 'restore', ...source);
    assert.equal(code, 1, text);
    assert.match(text, /was adopted by another copy of the cluster, which has not completed its first base/);
    const [, time] = /repeat the command with --at (\S+)/.exec(text);
    await command(cluster, 'restore', ...source, '--at', time);
    for (const name of cluster.names()) cluster.start(name);
    await cluster.green();
    await command(cluster, 'tenant', 'resume', 'default');
    await cluster.wait();
    await assertTexts(['first', 'second', 'third']);
  });
});
