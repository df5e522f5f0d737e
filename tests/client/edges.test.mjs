// Edge discovery with the `region` option, for clusters without a load balancer.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

test('the client connects to the discovered edge, and reuses it when discovery is down', {
  timeout: 120000,
}, async () => {
  const real = await Real.up();
  const asked = [];
  const first = createServer((request, response) => {
    asked.push(request.url);
    response.end(JSON.stringify({ type: 'connect', edges: [{ url: `http://127.0.0.1:${real.port}`, region: 'eu' }] }));
  }).listen(0, '127.0.0.1');
  await once(first, 'listening');
  const ann = real.client('ann', { url: `ws://127.0.0.1:${first.address().port}`, region: 'eu' });
  try {
    await ann.connect();
    await ann.live();
    assert.deepEqual(asked, ['/v1/connect?region=eu']);
    first.close();
    first.closeAllConnections();
    await real.kill();
    await until('the client is offline', () => !ann.connection.live);
    await real.start();
    await ann.live();
  } finally {
    await ann.close();
    first.close();
    await real.stop();
  }
});

test('the client connects to an edge that lists only itself', async () => {
  const real = await Real.up();
  const bob = real.client('bob', { region: '' });
  await bob.connect();
  await bob.live();
  await bob.close();
  await real.stop();
});
