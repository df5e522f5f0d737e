// Clusters without a proxy in front: the client asks which edge to use.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

test('the client goes to the edge that it is sent to, and finds it again when nobody answers', {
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
    await until('it is offline', () => !ann.connection.live);
    await real.start();
    await ann.live();
  } finally {
    await ann.close();
    first.close();
    await real.stop();
  }
});

test('an edge that names none but itself is the one', async () => {
  const real = await Real.up();
  const bob = real.client('bob', { region: '' });
  await bob.connect();
  await bob.live();
  await bob.close();
  await real.stop();
});
