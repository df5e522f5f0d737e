// Runs the server SDK on the vectors that it shares with sdk/python/tests/test_vectors.py.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Backend, signToken, verifyWebhook } from '../../web/client/server/index.js';

const vectors = JSON.parse(readFileSync(new URL('../data/server_sdk_vectors.json', import.meta.url), 'utf8'));

function each(kind, check) {
  for (const vector of vectors[kind])
    test(`${kind}: ${vector.name}`, (t) => {
      t.mock.method(Date, 'now', () => vectors.now * 1000);
      const [urls, bodies] = [[], []];
      t.mock.method(globalThis, 'fetch', async (url, { body }) => {
        urls.push(url);
        bodies.push(JSON.parse(body));
        return new Response(JSON.stringify({ type: 'done', ...vector.pages?.[bodies.length - 1] }));
      });
      return check(vector, { urls, bodies });
    });
}
const backend = (url = 'http://127.0.0.1:1') => new Backend({ url, key: 'key' });

each('tokens', ({ secret, user, claims, expires_in: expiresInS, token }) =>
  assert.equal(signToken(secret, user, { ...claims, expiresInS }), token),
);

each('webhooks', ({ secret, body, headers, error }) => {
  const verify = () => verifyWebhook(secret, body, headers);
  if (error) assert.throws(verify, { name: 'unauthorized', message: new RegExp(error) });
  else assert.deepEqual(verify(), JSON.parse(body));
});

each('urls', async ({ name, target }, { urls }) => {
  await backend(name).call('ping');
  assert.deepEqual(urls, [target]);
});

each('requests', async ({ type, fields, sent }, { bodies }) => {
  await backend().call(type, fields);
  assert.deepEqual(bodies, [sent]);
});

each('pagination', async ({ type, fields, sent, items }, { bodies }) => {
  const found = [];
  for await (const item of backend().list(type, fields)) found.push(item);
  assert.deepEqual([bodies, found], [sent, items]);
});
