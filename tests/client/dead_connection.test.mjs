// Detection of a connection that silently drops all data, as when a phone leaves network coverage.
import assert from 'node:assert/strict';
import { connect, createServer } from 'node:net';
import { test } from 'node:test';
import { now, until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

test('a dead connection is detected within 10 s while the user is active', async () => {
  const real = await Real.up();
  const cut = new Set();
  const pairs = [];
  const proxy = createServer((near) => {
    const far = connect(real.port, '127.0.0.1');
    pairs.push(near, far);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ])
      from.on('data', (bytes) => cut.has(from) || to.write(bytes)).on('error', () => {});
  }).listen(0, '127.0.0.1');
  await until('the proxy is listening', () => proxy.address());
  const client = real.client('ann', { url: `ws://127.0.0.1:${proxy.address().port}/v1/ws` });
  try {
    await client.connect();
    client.setActivity('active');
    await until('the client is live', () => client.connection.live);
    for (const socket of pairs) cut.add(socket);
    const begin = now();
    const sent = client.send({ to: 'bob', body: 'into the void' });
    await until('the client opens another connection', () => pairs.length > cut.size);
    const ms = now() - begin;
    console.log(`noticed after ${Math.round(ms)} ms`);
    assert.ok(ms < 10000, `${ms} ms`);
    await sent;
  } finally {
    await client.close();
    for (const socket of pairs) socket.destroy();
    proxy.close();
    await real.stop();
  }
});
