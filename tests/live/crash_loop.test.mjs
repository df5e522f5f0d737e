// Follows docs/operations/crash-loop.md after a send has crashed every store. The injected bug stays in place, and the
// sender keeps retrying.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Client } from '../lib/client.mjs';
import { Cluster, freePort, parley, tempDir, until } from '../lib/cluster.mjs';
import { Load } from '../lib/load.mjs';
import { checkHistory } from '../lib/recorder.mjs';
import { Server, startServer } from '../lib/server.mjs';

const ABORTED = 134;
const FATAL = { to: 'victim', client_msg_id: 'fatal', body: 'some fatal-text' };
const CRASH =
  / event=store_crashed signal=SIGABRT index=(\d+) during=request type=send user=default\/eve chat=\S+ next=/;

const library = join(tempDir('abort'), 'abort_on_text.so');
execFileSync('gcc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, 'tests/lib/abort_on_text.c']);
const withBug = ['env', `ASAN_OPTIONS=${process.env.ASAN_OPTIONS}:verify_asan_link_order=0`, `LD_PRELOAD=${library}`];

const runWithBug = (...args) => spawnSync(withBug[0], [...withBug.slice(1), parley, ...args], { encoding: 'utf8' });

function crashIndex(log) {
  assert.match(log, CRASH);
  assert.doesNotMatch(log, /fatal-text/);
  return CRASH.exec(log)[1];
}

// Sends the fatal message while other users are talking. The client repeats it after every reconnect.
async function sendFatalUnderLoad(t, target) {
  const load = await Load.start(target, { pause: 20, patient: true });
  const eve = new Client(target, 'eve', { patient: true });
  t.after(() => {
    load.stop();
    eve.stop();
  });
  await eve.start();
  load.talk();
  await load.acked(50);
  eve.send({ to: FATAL.to }, FATAL.body, FATAL.client_msg_id).catch(() => {}); // it never gets an ack
  return load;
}

function salvage(data, store, index, load) {
  const [from, to] = [join(data, store), join(data, `${store}.salvaged`)];
  const unaided = runWithBug('store', 'salvage', from, to);
  assert.equal(unaided.status, ABORTED, unaided.stdout + unaided.stderr);
  assert.equal(crashIndex(unaided.stderr), index);
  rmSync(to, { recursive: true });

  const acks = load.recorder.plain(join(data, 'acks.plain'));
  const { status, stdout, stderr } = runWithBug('store', 'salvage', from, to, '--before', index, '--acks', acks);
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, new RegExp(`^discarded: entries ${index} to \\d+ of the log$`, 'm'));
  assert.match(stdout, /^salvaged: \d+ rows, 0 missing$/m);
  renameSync(from, `${from}.bad`);
  renameSync(to, from);
}

async function banSender(data, port) {
  const key = execFileSync(parley, ['key', 'make', 'crash', '--rights', 'users', '--data', data], { stdio: 'pipe' });
  const edge = { address: () => ({ host: '127.0.0.1', port }) };
  // A running edge needs a moment to load the new key.
  const ban = () => callApi(edge, String(key).trim(), 'user.ban', { user: 'eve' }).catch(() => null);
  await until('the sender is banned', async () => (await ban())?.status === 200);
  execFileSync(parley, ['key', 'revoke', 'crash', '--data', data], { stdio: 'pipe' });
}

async function assertRecovered(target, load) {
  const retry = await callApi(target, target.token('eve'), 'send', FATAL);
  assert.equal(retry.frame.name, 'banned', retry.text);
  await load.acked(20);
  load.talking = false;
  await until('every send has a response', () => load.clients.every((client) => client.pending.size === 0));
  await load.running;
  assert.ifError(load.failed);
  // After a resync, a device gets earlier messages only from the history.
  const readers = Object.entries(load.members).map(([chat, users]) => [chat, users[0]]);
  await checkHistory(target, load.recorder.rows(), Object.fromEntries(readers));
}

test('the runbook brings back three replicas with every acknowledged message', async (t) => {
  const cluster = await Cluster.make({ edges: 1, routers: 1, replicas: 3 });
  t.after(() => cluster.stop());
  const stores = cluster.names('store');
  for (const store of stores) cluster.wrap[store] = withBug;
  for (const name of cluster.names()) cluster.start(name);
  await cluster.green();
  const load = await sendFatalUnderLoad(t, cluster);

  // A follower may not learn that the entry is committed. It crashes once it becomes the leader.
  await until('two stores have crashed', () => cluster.exits.length >= 2);
  for (const name of cluster.names()) if (cluster.nodes[name].child) await cluster.kill(name);
  const crashed = cluster.exits.splice(0);
  const index = crashIndex(cluster.log(crashed[0].name));
  for (const { name, code } of crashed) {
    assert.equal(code, ABORTED);
    assert.equal(crashIndex(cluster.log(name)), index);
    assert.match(cluster.log(name), new RegExp(`^level=error node=${name} event=store_crashed `, 'm'));
  }

  const chosen = crashed.at(-1).name;
  salvage(cluster.data, chosen, index, load);
  for (const store of stores.filter((name) => name !== chosen))
    renameSync(join(cluster.data, store), join(cluster.data, `${store}.bad`));
  for (const name of [...stores, 'router1']) cluster.start(name);
  const privatePort = await freePort(0);
  cluster.start('edge1', { env: { EDGE_PORT: privatePort } });
  await banSender(cluster.data, privatePort);
  await cluster.term('edge1');
  cluster.start('edge1');
  await cluster.green();
  await assertRecovered(cluster, load);
});

test('the runbook brings back parley serve with every acknowledged message', async (t) => {
  const server = await startServer({ wrap: withBug });
  t.after(() => server.stop());
  const load = await sendFatalUnderLoad(t, server);
  assert.equal((await server.child.ended).code, ABORTED);
  const index = crashIndex(server.log);
  await server.start().catch((error) => assert.match(error.message, /exited during startup/));
  assert.equal((await server.child.ended).code, ABORTED);
  assert.equal(crashIndex(server.log), index);

  salvage(server.data, 'store1', index, load);
  const hidden = new Server({ data: server.data, port: await freePort(0), wrap: withBug });
  t.after(() => hidden.stop());
  await hidden.start();
  await banSender(server.data, hidden.port);
  await hidden.stop();
  await server.start();
  await assertRecovered(server, load);
});
