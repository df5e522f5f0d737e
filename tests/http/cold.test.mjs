// Cold storage as an operator sees it: the commands, failures of the cold store, backups, and the way back.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { assertStorageAlerts } from '../lib/alerts.mjs';
import { callApi } from '../lib/api.mjs';
import { environment, parley, tempDir, until } from '../lib/cluster.mjs';
import {
  Api,
  attempt,
  coldCluster,
  command,
  figure,
  IRC_LOGS,
  ircLines,
  offload,
  replayAndOffload,
  segments,
  UNLIMITED,
} from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';
import { standIn } from '../lib/storage.mjs';

const MESSAGES = 150; // two blocks

async function serve(t, data) {
  const server = await startServer({ data, settings: UNLIMITED });
  t.after(async () => assert.equal((await server.stop()).code, 0, server.log));
  return server;
}

// Fills a chat and offloads it. No block is in the cache afterwards.
async function coldChat(site) {
  const ann = new Api(site, site.token('ann'));
  let chat;
  for (const [i, { body }] of ircLines().slice(0, MESSAGES).entries())
    ({ chat } = await ann.call('send', { to: 'bob', client_msg_id: `m${i}`, body }));
  const history = await ann.history(chat);
  // The search indexer would otherwise fetch the first block after the offload, which puts it into the cache.
  await until('the first block is indexed', async () =>
    /^parley_store_search_blocks_indexed_total\S* [1-9]/m.test(await command(site, 'status', '--metrics')),
  );
  assert.ok((await offload(site)) > 0.9 * MESSAGES);
  return { ann, chat, history };
}

async function assertOnlyOldPagesFail(ann, chat, id) {
  const { status, frame } = await ann.once('history', { chat, before: 50 });
  assert.equal(status, 503);
  assert.match(JSON.stringify(frame), /"unavailable"/);
  await ann.call('send', { chat, client_msg_id: id, body: id });
  assert.equal((await ann.once('chats')).frame.chats.length, 1);
}

async function backUpAndRestore(site) {
  const dir = tempDir('cold');
  const data = join(dir, 'data');
  await command(site, 'backup', '--to', join(dir, 'backup'));
  return { data, text: await command({ data }, 'restore', join(dir, 'backup')) };
}

// Moves the date until which the bucket keeps a backup's segments into the past, and updates the checksums.
function expire(backup) {
  const digest = (input) => spawnSync('b2sum', ['-l', '256'], { input, encoding: 'utf8' }).stdout.slice(0, 64);
  const read = (name) => readFileSync(join(backup, name), 'utf8');
  const contents = read('contents').replace(/until \d{4}/, 'until 2001');
  const manifest = read('manifest').replace(/^contents .*/ms, `contents ${digest(contents)}\n`);
  writeFileSync(join(backup, 'contents'), contents);
  writeFileSync(join(backup, 'manifest'), `${manifest}end ${digest(manifest)}\n`);
}

test('an offloaded IRC log is unchanged after every store is killed', async (t) => {
  const log = join(tempDir('irc'), 'log.txt');
  writeFileSync(log, `${readFileSync(IRC_LOGS[0], 'utf8').split('\n').slice(0, 250).join('\n')}\n`);
  await replayAndOffload(await coldCluster(t, { replicas: 3 }), [log]);
});

test('replicated stores compare the ID of a cold message before they change it', async (t) => {
  const { ann, chat, history } = await coldChat(await coldCluster(t, { replicas: 3 }));
  const [{ seq, message_id }, other] = history;
  const request = { chat, seq, client_msg_id: 'delete' };
  const { frame } = await callApi(ann.site, ann.credential, 'message.delete', {
    ...request,
    message_id: other.message_id,
  });
  assert.equal(frame.name, 'not_found');
  assert.ok(!(await ann.call('message.delete', { ...request, message_id })).dup);
  assert.equal((await ann.history(chat))[0].deleted, true);
});

test('a backup has the segments, and recall_all makes them unnecessary', async (t) => {
  const original = await serve(t);
  const { chat, history } = await coldChat(original);
  const { data } = await backUpAndRestore(original);
  await original.stop();

  const server = await serve(t, data);
  const ann = new Api(server, server.token('ann'));
  await command(server, 'user', 'export', '--user', 'ann', '--to', join(data, 'export'));
  assert.ok(readFileSync(join(data, 'export'), 'utf8').includes(ircLines()[1].body));
  assert.deepEqual(await ann.history(chat), history);
  assert.ok((await figure(server, 'slots to adopt')) > 0);
  assert.match((await attempt(server, 'doctor')).text, /parley cold adopt/);
  assert.match(await command(server, 'cold', 'adopt'), /^adopted [1-9]/);
  assert.equal(await figure(server, 'slots to adopt'), 0);

  await server.restart({ COLD_DIR: '' });
  assert.match((await attempt(server, 'doctor')).text, /problem +cold storage/);
  await assertStorageAlerts(server, ['ParleyColdStoreDown']);

  await server.restart({ COLD_RECALL_ALL: 1 });
  await until('everything is recalled', async () => (await figure(server, 'entries')) === 0);
  await server.restart({ COLD_DIR: '' });
  assert.deepEqual(await ann.history(chat), history);
});

test('a damaged or lost segment is named, fails only its own pages, and can be dropped', async (t) => {
  const server = await serve(t);
  const { ann, chat } = await coldChat(server);
  const dir = join(server.data, 'cold');
  const [segment] = segments(server);
  const assertNamed = async (...args) => {
    const { code, text } = await attempt(server, ...args);
    assert.ok(code === 1 && text.includes(segment), text);
  };
  renameSync(dir, `${dir}.away`);
  assert.match((await attempt(server, 'cold', 'check')).text, /cold\.dir: No such file/);
  renameSync(`${dir}.away`, dir);

  const bytes = readFileSync(join(dir, segment));
  bytes[100] ^= 1;
  writeFileSync(join(dir, segment), bytes);
  await assertOnlyOldPagesFail(ann, chat, 'damaged');
  await assertNamed('cold', 'check');
  await server.restart();
  assert.match((await attempt(server, 'doctor')).text, /Segments are missing or damaged/);
  await assertStorageAlerts(server, ['ParleyColdSegmentMissing']);

  rmSync(join(dir, segment));
  await assertOnlyOldPagesFail(ann, chat, 'lost');
  await assertNamed('cold', 'status');
  await assertNamed('backup', '--to', join(tempDir('cold'), 'backup'));
  assert.match((await attempt(server, 'doctor')).text, /Segments are missing/);

  assert.match(await command(server, 'cold', 'drop', segment, '--dry-run'), /destroys \d+ entries.*seq 2 to 128/s);
  const onTerminal = ['-qec', `'${parley}' cold drop ${segment} --data '${server.data}'`, '/dev/null'];
  assert.match(
    spawnSync('script', onTerminal, { input: 'n\n', encoding: 'utf8' }).stdout,
    /y\/N.*nothing was dropped/s,
  );
  await command(server, 'cold', 'drop', segment);
  await server.logged(`action=cold-drop on=${segment} result=done`);
  assert.equal((await attempt(server, 'cold', 'drop', segment)).code, 1);
  await command(server, 'cold', 'check');
  assert.equal((await ann.history(chat)).at(-1).body, 'lost');
});

test('an empty directory in place of the cold store is an outage until the operator accepts the loss', async (t) => {
  const server = await serve(t);
  const { ann, chat } = await coldChat(server);
  const [segment] = segments(server);
  await assertStorageAlerts(server, []);
  await assertStorageAlerts(server, ['ParleyColdPassLate', 'ParleyColdVerificationLate'], {
    parley_store_cold_pass_age_seconds: 4 * 86400,
    parley_store_cold_verification_age_seconds: 61 * 86400,
  });
  rmSync(join(server.data, 'cold'), { recursive: true });
  await server.restart();
  await assertOnlyOldPagesFail(ann, chat, 'unmounted');
  for (const id of 'abc') await ann.call('send', { to: 'cyd', client_msg_id: id, body: id });
  for (const args of [['status'], ['offload', '--older-than', 0], ['drop', segment], ['adopt']]) {
    const { code, text } = await attempt(server, 'cold', ...args);
    assert.ok(code === 1 && text.includes('owner object is missing'), text);
  }
  assert.deepEqual(readdirSync(join(server.data, 'cold')), []);
  await assertStorageAlerts(server, ['ParleyColdStoreDown', 'ParleyDeletionStopped', 'ParleyColdJobsWaiting'], {
    parley_store_cold_waiting_jobs: 1,
  });

  assert.match((await attempt(server, 'cold', 'adopt', '--force')).text, /missing or damaged/);
  await command(server, 'cold', 'drop', segment);
  assert.ok((await offload(server)) > 0);
  assert.match(await command(server, 'cold', 'status'), /owner +this cluster/);
});

test('an outage of the bucket fails only old pages, and a restored copy shares the bucket', async (t) => {
  const bucket = await standIn();
  const cluster = await coldCluster(t, { bucket });
  const { ann, chat, history } = await coldChat(cluster);

  const { data, text } = await backUpAndRestore(cluster);
  assert.match(text, /keeps them at least until \d{4}-/);
  assert.doesNotMatch(text, /older than cold.trash_days/);
  const backup = join(data, '../backup');
  expire(backup);
  assert.match(await command({ data: `${data}-late` }, 'restore', backup), /warning: .* older than cold.trash_days/);
  const copy = await serve(t, data);
  assert.deepEqual(await new Api(copy, copy.token('ann')).history(chat), history);

  bucket.down = true;
  await assertOnlyOldPagesFail(ann, chat, 'down');
  assert.match((await attempt(cluster, 'cold', 'check')).text, /HTTP 503/);
  bucket.down = false;
  await ann.call('history', { chat, before: MESSAGES, limit: 5 });
  bucket.hangs = true;
  await assertOnlyOldPagesFail(ann, chat, 'hanging');
});

test('invalid settings and arguments are explained', async () => {
  const site = { data: tempDir('cold') };
  for (const args of [['thaw'], ['drop'], ['offload'], ['status', 'x'], ['offload', '--older-than', '-1']])
    assert.equal((await attempt(site, 'cold', ...args)).code, 2, String(args));
  await command(site, 'init', '--replicas', 3);
  const file = join(site.data, 'cluster.conf');
  writeFileSync(file, readFileSync(file, 'utf8').replace('127.0.0.1', 'other.example'));
  const check = (settings) =>
    spawnSync(parley, ['config', 'check', file], { env: environment(settings), encoding: 'utf8' }).stderr;
  assert.doesNotMatch(check({}), /cold\./);
  assert.match(check({ COLD_DIR: 'cold', COLD_AFTER_DAYS: 34 }), /at least 35.*different hosts/s);
  assert.match(check({ COLD_DIR: 'cold', COLD_S3_URL: 'b.example' }), /only one.*bucket URL.*s3_key_file: not set/s);
});
