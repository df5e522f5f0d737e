// Tests rate limits per client address and per tenant. curl connects from the address of a trusted proxy and sets the
// client address in X-Forwarded-For.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort, parley, run, until } from '../lib/cluster.mjs';
import { request } from '../lib/poller.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-limits-'));
const BURST = 100; // burst size per address, in seconds of its rate limit
let server, port, token;

before(async () => {
  port = await freePort(0);
  const env = { ...process.env, PARLEY_EDGE_TRUSTED_PROXIES: '127.0.0.2', PARLEY_EDGE_ADDRESS_REFUSED: 1 };
  server = run(parley, ['serve', '--data', dir, '--port', port], { env, stdio: 'ignore' });
  await until('parley serve answers', () =>
    fetch(`http://127.0.0.1:${port}/healthz`).then(
      (r) => r.ok,
      () => false,
    ),
  );
  token = execFileSync(parley, ['token', 'ann', '--data', dir], { encoding: 'utf8' }).trim();
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(dir, { recursive: true, force: true });
});

// Sends n requests in sequence from the client `address` and returns the responses. `wait` is the Retry-After header.
function curl(address, bearer, n = 1) {
  const path = `http://127.0.0.1:${port}/v1/chats?limit=[1-${n}]`;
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
  const answers = curl('203.0.113.20', 'bad', BURST + 50);
  assert.ok(answers.slice(0, BURST).every(({ status, name }) => status === 401 && name === 'unauthorized'));
  const limited = answers.filter(({ status }) => status === 429);
  assert.ok(limited.length > 0);
  for (const { name, retry, after_ms, wait } of limited) {
    assert.deepEqual([name, retry, wait], ['rate_limited', 'same', Math.ceil(after_ms / 1000)]);
  }
  assert.equal(curl('203.0.113.20', token)[0].status, 200); // a token that was valid before still works
  assert.equal(curl('203.0.113.21', 'bad')[0].status, 401);
});

test('the connection share of a tenant is based on the file descriptor limit', async () => {
  const data = mkdtempSync(join(tmpdir(), 'parley-share-'));
  const at = await freePort(0);
  const env = { ...process.env, PARLEY_CLUSTER_TENANTS: 'default acme', PARLEY_EDGE_TENANT_SHARE: 50 };
  let log = '';
  const own = run('sh', ['-c', 'ulimit -n 120 && exec "$0" "$@"', parley, 'serve', '--data', data, '--port', at], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  own.stderr.setEncoding('utf8').on('data', (text) => (log += text));
  try {
    await until(
      'parley serve answers',
      () =>
        fetch(`http://127.0.0.1:${at}/healthz`).then(
          (r) => r.ok,
          () => false,
        ),
      60000,
      () => log,
    );
    const half = Math.ceil(Number(log.match(/max_sockets=(\d+)/)[1]) / 2);
    assert.ok(half < 60, log);
    const tokens = ['ann', 'bob', 'cyd', 'dan', 'eve', 'fay'].map((user) =>
      execFileSync(parley, ['token', user, '--data', data], { encoding: 'utf8' }).trim(),
    );
    const enter = async (i) => {
      const headers = { Authorization: `Bearer ${tokens[i % tokens.length]}` };
      return (
        await request(at, '/v1/poll', {
          method: 'POST',
          headers,
          body: JSON.stringify({ type: 'hello', device: `d${i}` }),
        })
      ).status;
    };
    for (let i = 0; i < half; i++) assert.equal(await enter(i), 200, `device ${i}`);
    assert.equal(await enter(half), 429);
  } finally {
    own.kill('SIGTERM');
    await own.ended;
    rmSync(data, { recursive: true, force: true });
  }
});

test('tenant limits are reloaded on SIGHUP and do not affect other tenants', async () => {
  const data = mkdtempSync(join(tmpdir(), 'parley-tenants-'));
  const conf = join(data, 'cluster.conf');
  const at = await freePort(0);
  const own = run(parley, ['serve', '--data', data, '--port', at], {
    env: { ...process.env, PARLEY_CLUSTER_TENANTS: 'default acme' },
    stdio: 'ignore',
  });
  const tokenOf = (user, tenant) =>
    execFileSync(parley, ['token', user, '--tenant', tenant, '--data', data], { encoding: 'utf8' }).trim();
  let n = 0;
  const send = async (token, to) => {
    const answer = await request(at, '/v1/send', {
      method: 'POST',
      headers: { Authorization: `Bearer ${token}` },
      body: JSON.stringify({ to, client_msg_id: `m${++n}`, body: 'hi' }),
    });
    return { status: answer.status, ...JSON.parse(answer.text) };
  };
  const limit = (lines) => {
    writeFileSync(conf, `${plain}tenant\n    acme\n${lines.map((line) => `        ${line}\n`).join('')}`);
    own.kill('SIGHUP');
  };
  let plain = '';
  try {
    await until(
      'parley serve answers',
      () =>
        fetch(`http://127.0.0.1:${at}/healthz`).then(
          (r) => r.ok,
          () => false,
        ),
      60000,
    );
    plain = readFileSync(conf, 'utf8');
    const ann = tokenOf('ann', 'acme');
    const bob = tokenOf('bob', 'default');
    for (const token of [ann, bob]) assert.equal((await send(token, 'zoe')).status, 200);

    limit(['rate = 1']);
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

    limit(['new_chats = 3']); // the chat with zoe counts as one
    await until('acme is no longer rate limited', async () => (await send(ann, 'zoe')).status === 200);
    const answers = [];
    for (const to of ['cat', 'dan', 'eve', 'zoe']) answers.push(await send(ann, to));
    assert.deepEqual(
      answers.map(({ status }) => status),
      [200, 200, 429, 200],
    );
    assert.ok(answers[2].after_ms > 23 * 3600 * 1000, JSON.stringify(answers[2]));
    for (const to of ['cat', 'dan', 'eve', 'fay']) assert.equal((await send(bob, to)).status, 200);

    appendFileSync(conf, 'nonsense\n    x = 1\n'); // an invalid config keeps the current limits
    own.kill('SIGHUP');
    assert.equal((await send(ann, 'fay')).status, 429);
  } finally {
    own.kill('SIGTERM');
    await own.ended;
    rmSync(data, { recursive: true, force: true });
  }
});
