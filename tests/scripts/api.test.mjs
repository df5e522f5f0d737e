// Tests the request function of the Node tests against a mock of the HTTP API.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { callApi } from '../lib/api.mjs';

const error = (name) => ({ type: 'error', name });

// Starts a server that responds with these frames in order, and records the requests.
async function mock(t, ...frames) {
  const requests = [];
  const server = createServer(async (request, response) => {
    requests.push([request.method, request.url, request.headers.authorization, await text(request)]);
    response.setHeader('Connection', 'close').end(JSON.stringify(frames.shift()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { requests, address: () => ({ host: '127.0.0.1', port: server.address().port }) };
}

test('a request is repeated unchanged after each kind of temporary failure', async (t) => {
  const final = { type: 'chats', chats: [{ chat: 'a' }] };
  const partial = { type: 'chats', chats: [{ chat: 'a' }, { chat: 'b', unavailable: true }] };
  const server = await mock(t, error('busy'), error('unavailable'), partial, final);
  assert.deepEqual((await callApi(server, 'key', 'chats', { client_msg_id: 'm' })).frame, final);
  assert.deepEqual(server.requests, Array(4).fill(['POST', '/v1/chats', 'Bearer key', '{"client_msg_id":"m"}']));
});

test('other errors are not retried, and `retry: false` returns a temporary failure', async (t) => {
  const server = await mock(t, error('rate_limited'), error('busy'));
  assert.equal((await callApi(server, null, 'chats')).frame.name, 'rate_limited');
  assert.equal((await callApi(server, null, 'chats', undefined, { retry: false })).frame.name, 'busy');
  assert.deepEqual(server.requests, Array(2).fill(['GET', '/v1/chats', undefined, '']));
});
