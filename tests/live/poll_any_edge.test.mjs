// Tests long polling behind a load balancer without sticky sessions, where each poll reaches a different edge. No
// message may be lost, duplicated or delayed. An idle client may cause at most one attach (the registration of a
// session with its router and store) per response.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { callApi } from '../lib/api.mjs';
import { Client } from '../../web/client/node.js';
import { Cluster, freePort, now, parley, run, sleep, until } from '../lib/cluster.mjs';
import { Gateway } from '../lib/gateway.mjs';

// Starts a cluster behind a gateway. Each test needs its own cluster, because the poll and attach counters cover all
// clients.
async function startCluster(t) {
  const cluster = await Cluster.make({ edges: 3 });
  const ports = [];
  for (const name of cluster.names('edge')) {
    ports.push(await freePort(0));
    cluster.env[name] = { EDGE_PORT: ports.at(-1) };
  }
  [cluster.port] = ports;
  for (const name of cluster.names()) cluster.start(name);
  await cluster.wait();
  await cluster.green();
  const gateway = await Gateway.up(ports, 403);
  t.after(async () => {
    await gateway.stop();
    await cluster.stop();
  });
  return { cluster, gateway };
}

async function write(cluster, to, n) {
  const message = { to, client_msg_id: `${to}-${n}`, body: `n${n}.` };
  const { status, text } = await callApi(cluster, cluster.token('ann'), 'send', message, {
    headers: { connection: 'close' },
  });
  assert.equal(status, 200, text);
}

async function attaches(cluster) {
  const samples = await until('every edge reports its attaches', () => {
    const found = [...cluster.metrics().matchAll(/^parley_edge_attaches_total\S* (\d+)/gm)];
    return found.length === cluster.names('edge').length && found;
  });
  return samples.reduce((sum, [, n]) => sum + Number(n), 0);
}

// Checks how many polls and attaches (session registrations) an idle client causes. Then checks the latency and order
// of messages. `received` is the caller's list of the numbers of the messages that the user `to` has received.
async function check({ cluster, gateway }, to, received) {
  await until('the requests of the login have ended', async () => {
    const earlier = await attaches(cluster);
    await sleep(2000);
    return (await attaches(cluster)) === earlier;
  });
  let begun = now();
  let before = { polls: gateway.polls, attaches: await attaches(cluster) };
  await sleep(10000);
  const seconds = (now() - begun) / 1000;
  const idle = { polls: gateway.polls - before.polls, attaches: (await attaches(cluster)) - before.attaches };
  assert.ok(
    idle.polls <= 1 + seconds / 5 && idle.attaches <= 2 + seconds / 5,
    `idle for ${seconds} s: ${JSON.stringify(idle)}`,
  );

  before = { polls: gateway.polls, attaches: await attaches(cluster) };
  const took = [];
  const details = () => `received:  ${received.join()}; ms: ${took.join()}`;
  for (let n = 0; n < 10; n++) {
    begun = now();
    await write(cluster, to, n);
    await until(`${to} has message ${n}`, () => received.includes(n), 60000, details);
    took.push(Math.round(now() - begun));
    await sleep(500);
  }
  const each = { polls: gateway.polls - before.polls, attaches: (await attaches(cluster)) - before.attaches };
  for (let n = 10; n < 60; n++) await write(cluster, to, n);
  await until(`${to} has all messages`, () => received.length >= 60, 60000, details);
  assert.deepEqual(
    received,
    Array.from({ length: 60 }, (_, n) => n),
  );
  took.sort((a, b) => a - b);
  console.log(
    `# ${to}: ${idle.polls} polls and ${idle.attaches} attaches in ${seconds.toFixed(0)} idle seconds; median latency ${took[5]} ms (max ${took[9]}); 10 messages cost ${each.polls} polls, ${each.attaches} attaches`,
  );
  // The median latency must be low. If edges returned empty polls at once, clients would back off for seconds.
  assert.ok(took[5] < 1000, details());
}

describe('polling through a round-robin proxy', { concurrency: true }, () => {
  test('the JavaScript client polls efficiently without sticky sessions', async (t) => {
    const { cluster, gateway } = await startCluster(t);
    const received = [];
    let state = {};
    const client = new Client({
      url: `ws://127.0.0.1:${gateway.port}`,
      user: 'bob',
      token: () => cluster.token('bob'),
    });
    client.on('connection', (now) => (state = now));
    client.on('message', ({ sender, body }) => sender === 'ann' && received.push(Number(body.slice(1, -1))));
    await client.connect();
    await until(
      'bob is connected',
      () => state.live,
      60000,
      () => JSON.stringify(state),
    );
    await check({ cluster, gateway }, 'bob', received);
    await client.close();
  });

  test('the C client polls efficiently without sticky sessions', async (t) => {
    const { cluster, gateway } = await startCluster(t);
    const received = [];
    let out = '';
    const chat = run(
      parley,
      ['chat', '--url', `ws://127.0.0.1:${gateway.port}`, '--token', cluster.token('cyd'), '--chat', '@ann'],
      {
        stdio: ['pipe', 'pipe', 'inherit'],
      },
    );
    chat.stdout.setEncoding('utf8').on('data', (text) => {
      out += text;
      received.splice(0, received.length, ...[...out.matchAll(/(?:^| )n(\d+)\.$/gm)].map(([, n]) => Number(n)));
    });
    await until(
      'cyd is connected',
      () => out.includes('-- @ann --'),
      60000,
      () => out,
    );
    await check({ cluster, gateway }, 'cyd', received);
    chat.stdin.end();
    assert.equal((await chat.ended).code, 0, out);
  });
});
