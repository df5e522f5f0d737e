// Runs `parley load` against a cluster: every scenario, killed nodes, and a proxy that tampers with deliveries.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster, parley, run, tempDir, until } from '../lib/cluster.mjs';
import { tlsServer } from '../lib/tls.mjs';
import { frame, OP } from '../lib/ws.mjs';

let cluster;

before(async () => {
  cluster = await Cluster.up({ env: { edge: { EDGE_NEW_CHATS: 1 } } });
});

after(async () => {
  await cluster?.stop({ quiet: true });
});

// Starts a command. `done` resolves with its exit status and output, and with `result` if the output is JSON.
function start(command, args, env = {}) {
  const child = run(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } });
  const job = { out: '', err: '', child };
  child.stdout.setEncoding('utf8').on('data', (text) => (job.out += text));
  child.stderr.setEncoding('utf8').on('data', (text) => (job.err += text));
  job.done = new Promise((done) =>
    child.once('close', (code) => done({ ...job, code, result: job.out[0] === '{' ? JSON.parse(job.out) : null })),
  );
  return job;
}

const launch = (line, env) => start(parley, ['load', '--data', cluster.data, ...line.split(' ')], env);
const load = (line, env) => launch(line, env).done;

async function passes(line, env) {
  const { code, out, err, result } = await load(`${line} --json`, env);
  assert.equal(code, 0, err + out);
  assert.equal(result.counts.acknowledged, result.counts.scheduled);
  return result;
}

// Starts a proxy that passes each delivered text through change(event, client), which returns the events to forward.
// The proxy also splits every WebSocket message into two fragments.
async function tamperingProxy(change) {
  const server = net.createServer((client) => {
    const edge = net.connect(cluster.port, '127.0.0.1');
    let input = Buffer.alloc(0);
    let upgraded = false;
    client.on('error', () => edge.destroy()).pipe(edge);
    edge.on('error', () => client.destroy());
    edge.on('data', (data) => {
      if (!upgraded) {
        upgraded = true;
        client.write(data);
        return;
      }
      input = Buffer.concat([input, data]);
      while (input.length >= 4) {
        const [head, size] = input[1] === 126 ? [4, input.readUInt16BE(2)] : [2, input[1]];
        if (input.length < head + size) return;
        if ((input[0] & 0x0f) >= OP.close) {
          client.write(input.subarray(0, head + size));
          input = input.subarray(head + size);
          continue;
        }
        const events = input
          .toString('utf8', head, head + size)
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line));
        input = input.subarray(head + size);
        const text = events
          .flatMap((event) => (event.kind === 'text' ? change(event, client) : [event]))
          .map((event) => `${JSON.stringify(event)}\n`)
          .join('');
        client.write(frame(OP.text, Buffer.from(text.slice(0, 5)), { fin: false, masked: false }));
        client.write(frame(OP.cont, Buffer.from(text.slice(5)), { masked: false }));
      }
    });
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  return server;
}

test('the scenarios deliver to every device', { concurrency: true }, async (t) => {
  const scenario = (name, check) => t.test(name, async () => check(await passes(`${name} --duration 1s`)));
  await Promise.all([
    scenario('group --users 6 --group-size 3 --devices 2 --rate 20 --protocol protobuf', (r) =>
      assert.equal(r.counts.delivered, 20 * 6),
    ),
    scenario('channel --subscribers 2001 --viewers 3', (r) => assert.equal(r.counts.delivered, 10 * 3)),
    scenario('idle --users 5', (r) => assert.equal(r.latency.login.count, 5)),
    scenario('storm --users 4 --rate 20', (r) =>
      assert.deepEqual([r.latency.login.count, r.counts.delivered], [4, 40]),
    ),
    scenario('direct --users 2 --rate 2 --size 60000 --receipts', (r) => assert.equal(r.counts.receipts, 2)),
  ]);
});

test('lost, duplicated, reordered and corrupted deliveries are counted and fail the test', async (t) => {
  let victim;
  let n = 0;
  let held;
  const proxy = await tamperingProxy((event, client) => {
    victim ??= client;
    if (client !== victim) return [event];
    n++;
    if (n === 4) held = event;
    const changes = { 1: [], 2: [], 3: [event, event], 4: [], 5: [event, held], 6: [{ ...event, body: 'other' }] };
    return changes[n] ?? [event];
  });
  t.after(() => proxy.close());
  const url = `ws://127.0.0.1:${proxy.address().port}`;
  const { code, out } = await load(`direct --url ${url} --users 2 --rate 20 --duration 500ms --timeout 5s`);
  assert.match(out, /2 lost, 1 duplicated, 1 reordered, 1 corrupted/);
  assert.equal(code, 1);
});

test('clients leave an edge that falls silent long before the heartbeat would', async (t) => {
  let hasVanished = false;
  const proxy = await tamperingProxy((event, client) => {
    if (hasVanished) return [event];
    hasVanished = true;
    client.unpipe().resume();
    client.write = () => true;
    return [];
  });
  t.after(() => void proxy.close());
  const url = `ws://127.0.0.1:${proxy.address().port}`;
  const result = await passes(`direct --users 2 --rate 40 --duration 2s --protocol json --url ${url}`);
  assert.match(JSON.stringify(result.problems), /answered neither a request nor a ping/);
});

test('wss:// verifies the certificate and the host name', async (t) => {
  const dir = tempDir('load');
  const proxy = await tlsServer(dir, cluster.port);
  t.after(() => proxy.close());
  const line = (host) => `direct --users 2 --rate 10 --duration 300ms --url wss://${host}:${proxy.address().port}`;
  const trusted = { SSL_CERT_FILE: join(dir, 'ca.pem') };
  const [, untrusted, misnamed] = await Promise.all([
    passes(line('localhost'), trusted),
    load(line('localhost')),
    load(line('127.0.0.1'), trusted),
  ]);
  assert.deepEqual([untrusted.code, misnamed.code], [1, 1]);
  assert.match(untrusted.err, /certificate/);
  assert.match(misnamed.err, /IP address mismatch/);
});

test('parts of a test merge, and thresholds set the exit status', async () => {
  const dir = tempDir('load');
  const line = `direct --users 9 --rate 20 --duration 2s --start-at ${Math.ceil(Date.now() / 1000) + 1}`;
  const files = await Promise.all(
    [1, 2].map(async (part) => {
      writeFileSync(join(dir, `${part}.json`), JSON.stringify(await passes(`${line} --part ${part}/2`)));
      return join(dir, `${part}.json`);
    }),
  );
  const merged = await passes(`merge ${files.join(' ')} --max-p99 1h --report ${dir}/report.html`);
  assert.deepEqual([merged.plan.users, merged.counts.acknowledged, merged.latency.delivery.count], [9, 40, 40]);
  assert.match(readFileSync(join(dir, 'report.html'), 'utf8'), /2 processes.*<polyline/s);
  const missed = await load(`merge ${files.join(' ')} --max-p99 0.001ms`);
  assert.equal(missed.code, 1);
  assert.match(missed.out, /FAILED +delivery p99 is/);
});

test('--in-flight skips the messages that the cluster has no time for', async () => {
  const result = await passes('direct --users 100 --rate 100000 --duration 300ms --in-flight 1');
  const { scheduled, skipped } = result.counts;
  assert.ok(scheduled > 0 && skipped > scheduled, `${scheduled} sent, ${skipped} skipped`);
  assert.equal(scheduled + skipped, 30000);
  assert.match((await load('direct --in-flight 5 --find-max')).err, /cannot be combined with --in-flight/);

  const file = join(tempDir('load'), 'result');
  writeFileSync(file, JSON.stringify(result));
  assert.match((await load(`merge ${file}`)).out, new RegExp(`skipped +${skipped}, to keep at most 1 `));
});

test('--find-max lowers a rate that misses the thresholds', async () => {
  const { result } = await load('direct --users 2 --rate 2 --duration 100ms --find-max --max-p99 0.001ms --json');
  assert.deepEqual([result.search.max_rate, result.search.steps.map((step) => step.rate)], [0, [2, 1]]);
});

test('a rate limit is named', async (t) => {
  const limited = await Cluster.up({ env: { edge: { EDGE_RATE: 1, EDGE_BURST: 20 } } });
  t.after(() => limited.stop({ quiet: true }));
  // Each message costs about 15 seconds of the rate, so the limit applies however slowly the messages arrive. The timeout
  // ends the retries.
  const args = 'direct --users 2 --rate 100 --size 60000 --duration 100ms --timeout 8s'.split(' ');
  const { out } = await start(parley, ['load', '--data', limited.data, ...args]).done;
  assert.match(out, /limit hit .*edge\.rate/);
});

test('Ctrl-C waits for the messages in flight and fails the test', async () => {
  const job = launch(`direct --users 2 --start-at ${Math.ceil(Date.now() / 1000) + 600} --json`);
  await until('the test waits for its start', () => job.err.includes('for the start') || job.child.exitCode !== null);
  // SIGINT ends the wait. The first message is due at once, so it is still in flight when the sending ends.
  job.child.kill('SIGINT');
  const { code, result } = await job.done;
  assert.deepEqual([code, result.failures], [1, ['the test was interrupted']]);
  assert.equal(result.counts.acknowledged, result.counts.scheduled);
});

test('a used-up quota, a wrong key and a missing target end the test at once', async () => {
  const dir = tempDir('load');
  writeFileSync(join(dir, 'key'), 'a key that this cluster does not know'.repeat(2));
  const cases = [
    // one user creates a direct chat and a group, but EDGE_NEW_CHATS allows one chat
    ['mix --users 10', 1, /rate_limited: .*chats/],
    [`idle --users 2 --key ${dir}/key`, 1, /unauthorized/],
    [`idle --data ${dir}`, 2, /there is no installation/],
    ['direct --duration 5', 2, /with a unit/],
    ['direct --viewers 5', 2, /does not apply/],
    ['group --users 60 --part 1/2', 2, /one chat needs 50/],
    [`idle --users 1 --duration 1ms --report ${dir}/missing/report.html`, 2, /cannot write/],
    [`merge ${dir}/key`, 2, /not a result/],
  ];
  for (const [line, status, message] of cases) {
    const { code, err } = await load(line);
    assert.match(err, message);
    assert.equal(code, status, line);
  }
});

test('the mix loses nothing while edges, a router and the store are killed', async () => {
  cluster.env = {};
  for (const name of cluster.names('edge')) {
    await cluster.kill(name);
    cluster.start(name);
  }
  await cluster.green(); // the command gives up if it cannot connect within 3 s
  // The load must outlast the last kill even after a pause, and leave time for typing indicators and presence.
  const args = ['load', '--data', cluster.data, ...'--users 10 --rate 40 --duration 10s --json'.split(' ')];
  const job = start('scripts/cluster.sh', args, { PARLEY: parley });
  for (const [second, names] of [
    [1, ['edge1', 'edge2']],
    [2, ['router1']],
    [3, ['store1']],
  ]) {
    await until(`second ${second} of the test`, () => job.err.includes(` ${second} s `) || job.child.exitCode !== null);
    for (const name of names) {
      await cluster.kill(name);
      cluster.start(name);
    }
  }
  const { code, out, err, result } = await job.done;
  assert.equal(code, 0, err + out);
  assert.match(err, /stores this test's users and messages, and the messages trigger webhooks/);
  const { counts, latency } = result;
  assert.deepEqual([result.scenario, counts.acknowledged], ['mix', 400]);
  assert.ok(counts.disconnects >= 20 && counts.receipts > 0 && counts.presence_events > 0, out);
  assert.ok(counts.typing_events > 0 && latency.history.count > 0, out);
});
