// Tests rate limits per client address and per tenant. curl connects from the address of a trusted proxy and sets the
// client address in X-Forwarded-For.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { request } from '../lib/poller.mjs';

const BURST = 100; // invalid tokens allowed in a burst: 100 seconds' worth at the configured rate of 1 per second
let server, token;

before(async () => {
  server = await startServer({ settings: { EDGE_TRUSTED_PROXIES: '127.0.0.2', EDGE_ADDRESS_REFUSED: 1 } });
  token = server.token('ann');
});

after(() => server.stop());

// Sends n requests in sequence from the client `address` and returns the responses. `wait` is the Retry-After header.
function curl(address, bearer, n = 1) {
  const path = `${server.url}/v1/chats?limit=[1-${n}]`;
  const headers = ['-H', `X-Forwarded-For: ${address}`, '-H', `Authorization: Bearer ${bearer}`];
  const text = execFileSync(
    'curl',
    ['-sS', '--interface', '127.0.0.2', ...headers, '-w', '\n%{http_code} %header{retry-after}\n', path],
    { encoding: 'utf8' },
  );
  const lines = text.split('\n').filter(Boolean);
  return Array.from({ length: n }, (_, i) => {
    const [status, wait] = lines[2 * i + 1].split(' ');
    return { ...JSON.parse(lines[2 * i]), status: Number(status), wait: Number(wait) };
  });
}

test('an address that sends invalid tokens is rate limited, and other addresses are not', () => {
  assert.equal(curl('203.0.113.20', token)[0].status, 200);
  const responses = curl('203.0.113.20', 'bad', BURST + 50);
  assert.ok(responses.slice(0, BURST).every(({ status, name }) => status === 401 && name === 'unauthorized'));
  const limited = responses.filter(({ status }) => status === 429);
  assert.ok(limited.length > 0);
  for (const { name, retry, after_ms, wait } of limited) {
    assert.deepEqual([name, retry, wait], ['rate_limited', 'same', Math.ceil(after_ms / 1000)]);
  }
  assert.equal(curl('203.0.113.20', token)[0].status, 200); // a token that the edge has already accepted still works
  assert.equal(curl('203.0.113.21', 'bad')[0].status, 401);
});

test('the connection share of a tenant is based on the file descriptor limit', async (t) => {
  const own = await startServer({
    settings: { CLUSTER_TENANTS: 'default acme', EDGE_TENANT_SHARE: 50 },
    wrap: ['sh', '-c', 'ulimit -n 120 && exec "$0" "$@"'],
  });
  t.after(() => own.stop());
  await own.logged(/max_sockets=\d+\D/);
  await own.logged(/event=session_ended .*parley-probe/); // the server's check of itself counts towards the share
  const half = Math.ceil(Number(own.log.match(/max_sockets=(\d+)/)[1]) / 2);
  assert.ok(half < 60, own.log);
  const tokens = ['ann', 'bob', 'cyd', 'dan', 'eve', 'fay'].map((user) => own.token(user));
  const connect = async (i) => {
    const headers = { Authorization: `Bearer ${tokens[i % tokens.length]}` };
    return (
      await request(own.port, '/v1/poll', {
        method: 'POST',
        headers,
        body: JSON.stringify({ type: 'hello', device: `d${i}` }),
      })
    ).status;
  };
  for (let i = 0; i < half; i++) assert.equal(await connect(i), 200, `device ${i}`);
  assert.equal(await connect(half), 429);
});

test('tenant limits are reloaded on SIGHUP and do not affect other tenants', async (t) => {
  const own = await startServer({ settings: { CLUSTER_TENANTS: 'default acme' } });
  t.after(() => own.stop());
  // A new store enforces quotas only after it has written the cluster level (the version of store behaviour in use) to
  // its log. At startup, the server checks itself by opening a session, which causes that write. Wait for the session
  // to end.
  await own.logged(/event=session_ended .*parley-probe/);
  const conf = join(own.data, 'cluster.conf');
  const plain = readFileSync(conf, 'utf8');
  let n = 0;
  const send = async (token, to) => {
    const { status, frame } = await own.call(token, 'send', { to, client_msg_id: `m${++n}`, body: 'hi' });
    return { status, ...frame };
  };
  const setLimits = (lines) => {
    writeFileSync(conf, `${plain}tenant\n    acme\n${lines.map((line) => `        ${line}\n`).join('')}`);
    return own.reload('action=reload on=limits result=done');
  };

  const ann = own.token('ann', { tenant: 'acme' });
  const bob = own.token('bob');
  for (const token of [ann, bob]) assert.equal((await send(token, 'zoe')).status, 200);

  await setLimits(['rate = 1']);
  await until('acme is rate limited', async () => (await send(ann, 'zoe')).status === 429);
  const both = await Promise.all(
    Array.from({ length: 60 }, async (_, i) => [i % 2, await send(i % 2 ? ann : bob, 'zoe')]),
  );
  const limited = both.filter(([, { status }]) => status !== 200);
  assert.ok(limited.length > 0);
  for (const [isAnn, { status, name, retry, after_ms }] of limited) {
    assert.deepEqual([isAnn, status, name, retry], [1, 429, 'rate_limited', 'same']);
    assert.ok(after_ms > 0 && after_ms <= 60000, `${after_ms}`);
  }

  await setLimits(['new_chats = 3']); // the chat with zoe uses one of the three
  await until('acme is no longer rate limited', async () => (await send(ann, 'zoe')).status === 200);
  const responses = [];
  for (const to of ['cat', 'dan', 'eve', 'zoe']) responses.push(await send(ann, to));
  assert.deepEqual(
    responses.map(({ status }) => status),
    [200, 200, 429, 200],
  );
  assert.ok(responses[2].after_ms > 23 * 3600 * 1000, JSON.stringify(responses[2]));
  for (const to of ['cat', 'dan', 'eve', 'fay']) assert.equal((await send(bob, to)).status, 200);

  appendFileSync(conf, 'nonsense\n    x = 1\n'); // an invalid config keeps the current limits
  await own.reload('action=reload on=limits result=kept');
  assert.equal((await send(ann, 'fay')).status, 429);
});
