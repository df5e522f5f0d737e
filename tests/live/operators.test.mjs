// Tests operator commands and the audit log. All commands share one key, and concurrent commands must not interfere
// with each other.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Client } from '../lib/client.mjs';
import { Cluster, now, parley, run, until } from '../lib/cluster.mjs';

const BUSY = 4; // number of concurrent `cluster status` loops
let cluster;

before(async () => {
  cluster = await Cluster.up({ edges: 1, routers: 1, env: { all: { STORE_FREE_MIN_MIB: 0 } } });
  await cluster.green();
});
after(() => cluster.stop());

const command = (...words) =>
  new Promise((done) =>
    execFile(parley, [...words, '--data', cluster.data], { encoding: 'utf8' }, (error, out, err) =>
      done({ code: error?.code ?? 0, out, err }),
    ),
  );

test('backups and membership changes succeed while other operators poll the status', async () => {
  const polls = [];
  let ended = false;
  const pollers = Array.from({ length: BUSY }, async () => {
    while (!ended) polls.push(await command('cluster', 'status'));
  });
  const begin = now();
  const done = [];
  for (let i = 0; i < 3; i++)
    done.push(
      await command('backup', '--to', join(cluster.data, `backup-${i}`)),
      await command('cluster', 'add-store', 'store1'),
    );
  ended = true;
  await Promise.all(pollers);
  console.log(`# ${polls.length} status calls, ${Math.round(now() - begin)} ms`);
  for (const { code, out, err } of [...done, ...polls]) assert.equal(code, 0, out + err);
  assert.doesNotMatch(cluster.log('store1') + cluster.log('router1'), /replaced by a new connection/);
});

test('the status waits for an edge that is connected but slow', async (t) => {
  t.after(() => {
    cluster.signal('edge1', 'SIGCONT');
    return cluster.green();
  });
  const begin = now();
  cluster.signal('edge1', 'SIGSTOP');
  const { code, out } = await command('cluster', 'status');
  assert.notEqual(code, 0, out);
  assert.ok(now() - begin > 1000, out);
});

test('SIGHUP does not stop any node', async () => {
  const nodes = ['store1', 'router1', 'edge1'];
  for (const name of nodes) cluster.signal(name, 'SIGHUP');
  const bob = new Client(cluster, 'bob');
  await bob.start();
  await bob.send({ to: 'ann' }, 'still here');
  bob.stop();
  for (const name of nodes) assert.doesNotMatch(cluster.log(name), /stopping|draining|leaving/);
});

test('a backup waits for a shard that has no leader yet', async () => {
  await cluster.kill('store1');
  const backup = run(parley, ['backup', '--to', join(cluster.data, 'backup-late'), '--data', cluster.data], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderr = '';
  backup.stderr.setEncoding('utf8').on('data', (text) => (stderr += text));
  await until('the backup waits for a leader', () => stderr.includes('a shard has no leader'));
  cluster.start('store1');
  assert.equal((await backup.ended).code, 0, stderr);
});

test('a reported message is listed until it is marked as done', async () => {
  const ann = new Client(cluster, 'ann');
  const bob = new Client(cluster, 'bob');
  await Promise.all([ann.start(), bob.start()]);
  const { chat, seq } = await ann.send({ to: 'bob' }, 'an insult');
  await bob.request('report', { chat, seq, reason: 'it is one' });
  ann.stop();
  bob.stop();
  const listed = await command('reports');
  assert.equal(listed.code, 0, listed.err);
  assert.match(listed.out, /"an insult".*bob.*"it is one"/s);
  const done = await command('reports', `default/${chat}`, String(seq), '--done');
  assert.equal(done.code, 0, done.err);
  assert.doesNotMatch((await command('reports')).out, /insult/);
});

test('the audit log records the operator, the action and the result', async () => {
  assert.notEqual((await command('cluster', 'transfer-leader', '0', 'store1')).code, 2);
  await command('revoke', '--user', 'eve');
  await command('cluster', 'remove-store', 'store1'); // rejected, because it is the last replica
  const audit = (name) =>
    [...cluster.log(name).matchAll(/ event=audit by=\S+@\S+ action=(\S+) on=(\S+) result=(\S+)$/gm)].map(
      ([, ...what]) => what.join(' '),
    );
  await cluster.logged('store1', / action=transfer-leader on="" result=(denied|not_found)$/m);
  await cluster.logged('router1', / action=revoke on=default\/eve result=done$/m);
  const [store, router] = [audit('store1'), audit('router1')];
  for (const line of [
    /^backup \S+ done$/,
    /^reports \S+ done$/,
    /^report-done default\/d:\w+#\d+ done$/,
    /^transfer-leader "" (denied|not_found)$/,
  ]) {
    assert.ok(
      store.some((what) => line.test(what)),
      `${line}\n${store.join('\n')}`,
    );
  }
  assert.deepEqual(
    router.filter((what) => what.startsWith('revoke')),
    ['revoke default/eve asked', 'revoke default/eve done'],
  );
});

test('commands that reach no node are recorded in audit.log', async () => {
  const { code, err } = await command('key', 'make', 'backend', '--rights', 'send');
  assert.equal(code, 0, err);
  await command('cluster', 'add-edge', 'edge1'); // fails, because edge1 already exists
  const file = join(cluster.data, 'audit.log');
  const found = [
    ...readFileSync(file, 'utf8').matchAll(
      /^ts=\S+ level=info node=\S+ event=audit by=\S+@\S+ action=(\S+) on=(\S+) result=(\S+)$/gm,
    ),
  ].map(([, ...what]) => what.join(' '));
  assert.deepEqual(found, [
    'key-make backend asked',
    'key-make backend done',
    'add-edge edge1 asked',
    'add-edge edge1 failed',
  ]);
  assert.equal(statSync(file).mode & 0o777, 0o600);
});
