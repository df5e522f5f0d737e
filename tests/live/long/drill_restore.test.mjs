// Runs each command list of docs/operations/which-restore.md, and checks that the result is archived again.
import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { Site } from '../../lib/archive_site.mjs';
import { untilArchived } from '../../lib/archive_times.mjs';
import { Cluster, parley, run, tempDir, until } from '../../lib/cluster.mjs';
import { Api, command, UNLIMITED } from '../../lib/cold.mjs';
import { commandsOf, runAsWritten } from '../../lib/drill.mjs';

// `cold adopt` may have to be repeated later, as the page says. tests/http/ownership.test.mjs covers that.
const WAITS = /another cluster is active in the \w+ store.*try again in 15 min/;

/**
 * Runs a section's commands, and resolves with their output.
 * @param {string} heading @param {string} cwd
 * @param {() => Record<string, string>} values replace the page's examples
 * @param {(line: string) => Promise<void>} act starts a server, or performs the step in a comment
 */
async function follow(heading, cwd, values, act) {
  let output = '';
  for (const written of commandsOf(heading, 'which-restore')) {
    const line = Object.entries(values()).reduce((text, [from, to]) => text.replace(from, to), written);
    let result;
    const succeeds = async () => (result = await runAsWritten(line, cwd)).code === 0;
    if (/^(parley serve|#)/.test(line)) await act(line);
    else if (line.startsWith('parley doctor')) await until(line, succeeds, undefined, () => result.text);
    else assert.ok((await succeeds()) || WAITS.test(result.text), `${line}\n${result.text}`);
    output += result?.text ?? '';
  }
  return output;
}

/** @param {string} output */
const assertNamesSteps = (output) => assert.match(output, /^next steps.*archive adopt.*cold adopt.*parley doctor/ms);

/** Starts a server with an archive and a message. `finish` stops it, and follows a section of the page. */
async function begin(t) {
  const site = await Site.archiving(t);
  const cwd = dirname(site.data);
  cpSync(site.key, join(cwd, 'backup.key'));
  const at = await site.say('first');
  async function finish(heading, texts, prepare) {
    await site.archived();
    await site.kill('SIGTERM');
    prepare?.();
    let copy;
    const values = () => ({
      '/mnt/archive': site.dir,
      '/backups': 'backups',
      '14:04': `${at}`,
      $EDITOR: 'sed -i /message.delete/d',
      '/usr/share/parley/undo': resolve('scripts/undo'),
      'http://127.0.0.1:8080': copy?.url,
    });
    const output = await follow(heading, cwd, values, (line) => {
      const settings = { ...UNLIMITED, MEDIA_FREE_MIN_MIB: 1 };
      copy = new Site({ data: join(cwd, /--data (\S+)/.exec(line)[1]), port: site.port, settings });
      Object.assign(copy, { where: site.where, key: site.key });
      t.after(() => copy.stop());
      return copy.start();
    });
    assert.deepEqual(await copy.texts(), texts);
    if (heading.includes('trial')) return assert.doesNotMatch(output, /adopt/);
    assertNamesSteps(output);
    await copy.say('afterwards');
    await copy.archived();
    assert.deepEqual(await copy.restoredTexts(t), [...texts, 'afterwards']);
  }
  return { site, cwd, finish };
}

test('the archive is restored', async (t) => {
  const { site, finish } = await begin(t);
  await finish('Restore the archive', ['first'], () => rmSync(site.data, { recursive: true }));
});

test('a backup is restored', async (t) => {
  const { site, cwd, finish } = await begin(t);
  mkdirSync(join(cwd, 'backups'));
  await command(site, 'backup', '--to', join(cwd, 'backups/today'));
  await site.say('after the backup');
  await finish('Restore a backup', ['first']);
});

for (const heading of ['Go back in time', 'Restore a trial copy']) {
  test(`a deleted message returns: ${heading}`, async (t) => {
    const { site, finish } = await begin(t);
    const [{ chat, seq }] = await site.messages();
    await site.ask('message.delete', { chat, seq });
    await site.ask('block', { user: 'eve' });
    await finish(heading, ['first']);
  });
}

test('a store is salvaged', async (t) => {
  const { finish } = await begin(t);
  await finish('Salvage a store', ['first']);
});

test('a copy of a store is restored', async (t) => {
  const { site, cwd, finish } = await begin(t);
  mkdirSync(join(cwd, 'backups'));
  await finish('Restore a copy of a store', ['first'], () =>
    renameSync(join(site.data, 'store1'), join(cwd, 'backups/store1')),
  );
});

test('one shard is restored', async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, shards: 2, env: { all: UNLIMITED } });
  const [cwd, dir] = [tempDir('drill'), tempDir('archive')];
  let archiver;
  t.after(() => archiver.kill('SIGKILL'));
  t.after(() => cluster.stop({ quiet: true }));
  symlinkSync(cluster.data, join(cwd, 'data'));
  for (const path of [join(cwd, 'backups'), join(cluster.data, 'media')]) mkdirSync(path);
  appendFileSync(join(cluster.data, 'cluster.conf'), 'media\n    dir = media\n    free_min_mib = 1\n');
  appendFileSync(join(cluster.data, 'cluster.conf'), 'backup\n    interval_s = 1\n');
  await command(cluster, 'archive', 'init', '--to', dir);
  async function start() {
    for (const name of cluster.names()) cluster.start(name);
    await cluster.wait();
    archiver = run(parley, ['archive', '--data', cluster.data], { stdio: 'ignore' });
  }
  await start();
  const ann = new Api(cluster, cluster.token('ann'));
  const chats = [];
  for (let i = 0; i < 16; i++) {
    chats.push((await ann.call('chat.create', { client_msg_id: `g${i}`, name: 'g', members: ['bob'] })).chat);
  }
  async function sendToAll(body) {
    const send = (client_msg_id) => Promise.all(chats.map((chat) => ann.call('send', { client_msg_id, chat, body })));
    const time = Math.max(...(await send(body)).map(({ ts_ms }) => Number(ts_ms)));
    // An idle archive advances only every 5 minutes.
    const ticks = setInterval(() => ann.once('send', { client_msg_id: `${Date.now()}`, to: 'cid', body }), 500);
    await untilArchived(cluster, time).finally(() => clearInterval(ticks));
  }
  await sendToAll('before');
  await cluster.kill('store2');
  rmSync(join(cluster.data, 'store2'), { recursive: true });

  const steps = [
    () => Promise.all(['edge1', 'router1'].map((name) => cluster.kill(name))),
    () => archiver.kill('SIGTERM') && archiver.ended,
    () => cluster.kill('store1'),
    start,
  ];
  const values = () => ({ '/mnt/archive': dir });
  assertNamesSteps(await follow('Restore one shard', cwd, values, () => steps.shift()()));
  await sendToAll('afterwards'); // waits for the archive, which the cluster adopts by itself
  for (const chat of chats) {
    assert.deepEqual(
      (await ann.history(chat)).flatMap(({ body }) => body || []),
      ['before', 'afterwards'],
    );
  }
});
