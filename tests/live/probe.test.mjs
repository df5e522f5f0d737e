// Tests `parley probe` against a cluster with two shards, and two edges that share a port.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, freePort, parley, run, until } from '../lib/cluster.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.make({ edges: 2, routers: 1, shards: 2 });
  // The moderation webhook is down and is configured to reject messages in that case. Only messages that are exempt
  // from moderation, such as the probe's, get through.
  writeFileSync(join(cluster.data, 'hook.key'), `${'k'.repeat(32)}\n`, { mode: 0o600 });
  appendFileSync(
    join(cluster.data, 'cluster.conf'),
    `
hook
    moderation
        url = "http://127.0.0.1:${await freePort(0)}/"
        secret_file = hook.key
        before_default = refuse
`,
  );
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green();
});
after(() => cluster?.stop());

const command = (...words) => spawnSync(parley, [...words, '--data', cluster.data], { encoding: 'utf8' });
const once = (timeout) => command('probe', '--once', '--name', 'once', '--interval', timeout, '--timeout', timeout);
const withoutTimes = ({ stdout }) =>
  stdout
    .replace(/ in [\d.]+ ms/g, '')
    .trimEnd()
    .split('\n');

test('invalid options are rejected', () => {
  for (const [words, message] of [
    [['--interval', '2', '--timeout', '3'], /--timeout/],
    [['--name', 'a"b'], /invalid name/],
    [['--tenant', 'other'], /no tenant 'other'/],
    [['--url', 'ftp://127.0.0.1'], /invalid URL/],
  ]) {
    const { status, stderr } = command('probe', ...words);
    assert.equal(status, 2);
    assert.match(stderr, message);
  }
});

test('--once probes every edge and shard, and sets a retention period once', async () => {
  for (let round = 0; round < 2; round++) {
    const result = once(30);
    assert.deepEqual(withoutTimes(result), [
      'edge1 shard 0: delivered',
      'edge1 shard 1: delivered',
      'edge2 shard 0: delivered',
      'edge2 shard 1: delivered',
    ]);
    assert.equal(result.status, 0);
  }
  const [, user] = await until('the session is logged', () =>
    /(parley-probe:once:edge1:\d+)/.exec(cluster.log('edge1')),
  );
  const request = async (type, body) => {
    const headers = { authorization: `Bearer ${cluster.token(user)}`, 'content-type': 'application/json' };
    const url = `http://127.0.0.1:${cluster.port}/v1/${type}`;
    return (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json();
  };
  const note = await request('send', { to: user, client_msg_id: 'note', body: 'sent with an ordinary token' });
  assert.equal(note.name, 'unavailable', JSON.stringify(note));
  const { chats } = await request('chats', {});
  const { messages } = await request('history', { chat: chats[0].chat });
  const periods = messages.filter(({ kind }) => kind !== 'text').map((message) => JSON.stringify(message));
  assert.equal(periods.length, 1);
  assert.match(periods[0], /"keep_days":1\b/);
});

test('a stopped shard fails only its own paths, which then recover', async () => {
  const port = await freePort(0);
  const probe = run(parley, ['probe', '--data', cluster.data, '--admin', port, '--interval', 1], { stdio: 'ignore' });
  let text = '';
  const values = (name, labels = '') =>
    [...text.matchAll(new RegExp(`^parley_probe_${name}\\{.*${labels}\\} (\\S+)$`, 'gm'))].map((row) => Number(row[1]));
  const scrape = () => fetch(`http://127.0.0.1:${port}/metrics`).then((response) => response.text());
  const up = (expected) =>
    until(
      `parley_probe_up is ${expected}`,
      async () => {
        text = await scrape().catch(() => '');
        return values('up').join() === expected.join();
      },
      undefined,
      () => text,
    );

  await up([1, 1, 1, 1]);
  assert.ok(values('latency_ms_sum').every((sum) => sum > 0));
  assert.deepEqual(values('latency_ms_bucket', 'le="1000"'), values('latency_ms_count'));

  const store = cluster.names('store').find((name) => cluster.nodes[name].shard === 1);
  await cluster.kill(store);
  await up([1, 0, 1, 0]);
  assert.ok(values('failures_total', 'shard="1",stage=.*').some((count) => count > 0));
  const result = once(1);
  assert.equal(result.status, 1);
  assert.match(result.stdout, /edge1 shard 1: connect failed/);

  cluster.start(store);
  await up([1, 1, 1, 1]);
  probe.kill('SIGTERM');
  assert.equal((await probe.ended).code, 0);
});
