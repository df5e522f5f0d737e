// @parley/client/server: tokens, the backend API and webhooks, against a real server.
import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import { generate } from '../../scripts/generate-sdk-types.mjs';
import { Backend, ParleyError, signToken, verifyWebhook } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { Real } from './lib/real.mjs';

let real, key, backend;
before(async () => {
  real = await Real.up();
  key = real.command('key', 'make', 'test', '--rights', 'read,send,manage,as,users,export,admin');
  backend = new Backend({ url: real.url, key: `${key}\n` });
  await until('the key is loaded', () => backend.call('chats').catch(() => false));
});
after(() => real?.stop());

async function all(items) {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

// Starts a proxy, and returns a Backend that uses it. Each of `steps` handles one request, in order. The last step also
// handles all further requests.
async function proxy(t, steps, options) {
  const bodies = [];
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    const { authorization } = request.headers;
    const forward = async () =>
      (await fetch(real.url + request.url, { method: 'POST', headers: { authorization }, body })).text();
    steps[Math.min(bodies.push(JSON.parse(body)), steps.length) - 1](response, forward);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { bodies, backend: new Backend({ url: `http://127.0.0.1:${server.address().port}`, key, ...options }) };
}
const pass = async (response, forward) => response.end(await forward());
const limited = (afterMs) => (response) =>
  response
    .writeHead(429)
    .end(JSON.stringify({ type: 'error', name: 'rate_limited', code: 400, retry: 'same', after_ms: afterMs }));

test('the generated types match the OpenAPI document', async () => {
  for (const [name, text] of Object.entries(generate(await (await fetch(`${real.url}/v1/openapi.json`)).json()))) {
    const stored = readFileSync(new URL(`../../web/client/server/generated/${name}`, import.meta.url), 'utf8');
    assert.ok(stored === text, `${name} is out of date; run scripts/generate-sdk-types.mjs`);
  }
});

test('the server accepts a signed token and applies its claims', async () => {
  const secret = readFileSync(`${real.data}/token.key`, 'utf8');
  const send = (token) =>
    fetch(`${real.url}/v1/send`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: '{"to":"tom","client_msg_id":"1","body":"hi"}',
    });
  const token = signToken(secret, 'tia', { name: 'Tía', expiresInS: 60 });
  const { chat } = await (await send(token)).json();
  assert.equal((await backend.call('history', { as: 'tom', chat })).messages.at(-1).senderName, 'Tía');
  const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
  assert.equal(exp - iat, 60);
  assert.equal((await send(signToken(secret, 'tia', { rights: ['read_only'] }))).status, 403);
  assert.throws(() => signToken('', 'tia'), /secret: must be/);
  assert.throws(() => signToken(secret, undefined), /user: must be/);
  assert.throws(() => signToken(secret, 'tia', { expiresInS: '1h' }), /expiresInS: must be/);
});

test('a send whose response is lost is retried and stored once', async (t) => {
  const lose = (response, forward) => forward().then(() => response.destroy());
  const { backend, bodies } = await proxy(t, [lose, (response) => response.writeHead(502).end('<html>'), pass]);
  const { dup, clientMsgId } = await backend.call('send', { to: 'ann', body: 'once' });
  assert.equal(dup, true);
  assert.deepEqual(bodies, Array(3).fill({ to: 'ann', body: 'once', client_msg_id: clientMsgId }));
});

test('a retry waits for after_ms, and a longer delay than retryForMs rejects at once', async (t) => {
  const { backend, bodies } = await proxy(t, [limited(300), limited(3600000)]);
  const start = performance.now();
  await assert.rejects(backend.call('chats'), { name: 'rate_limited', afterMs: 3600000 });
  assert.ok(performance.now() - start >= 299);
  assert.deepEqual(bodies, [{}, {}]);
});

test('a permanent error is not retried', async (t) => {
  const { backend, bodies } = await proxy(t, [pass]);
  const error = await backend.call('send', { chat: 'g:none', body: 'x' }).catch((error) => error);
  assert.ok(error instanceof ParleyError);
  assert.deepEqual([error.name, error.code, bodies.length], ['not_found', 202, 1]);
  assert.equal(error.id, bodies[0].client_msg_id);
});

test('a call without a response times out, and a signal aborts it', async (t) => {
  const silent = await proxy(t, [() => {}], { timeoutMs: 50, retryForMs: 0 });
  await assert.rejects(silent.backend.call('chats'), { name: 'offline' });
  const controller = new AbortController();
  const { backend } = await proxy(t, [() => controller.abort(new Error('stop'))]);
  await assert.rejects(backend.call('chats', {}, { signal: controller.signal }), /stop/);
});

test('a time limit that would overflow a timer is rejected', () => {
  const options = { url: 'http://127.0.0.1', key: 'key' };
  assert.throws(() => new Backend({ ...options, timeoutMs: 2 ** 31 }), /timeoutMs: must be/);
  assert.ok(new Backend({ ...options, timeoutMs: 2 ** 31 - 1 }));
});

test('list() follows every kind of cursor', async () => {
  const members = ['m1', 'm2', 'm3', 'm4', 'm5'];
  const chats = [];
  for (const name of members) chats.unshift((await backend.call('chat.create', { name, members })).chat);
  const [chat] = chats;
  for (const body of members) await backend.call('send', { chat, body, as: 'm1' });
  const list = async (type, fields, field) =>
    (await all(backend.list(type, { limit: 2, ...fields }))).map((item) => item[field]);
  assert.deepEqual(await list('history', { chat }, 'seq'), [6, 5, 4, 3, 2, 1]);
  assert.deepEqual(await list('history', { chat, after: 1 }, 'seq'), [2, 3, 4, 5, 6]);
  assert.deepEqual(await list('history', { chat, fromStart: true }, 'seq'), [1, 2, 3, 4, 5, 6]);
  assert.deepEqual(await list('members', { chat }, 'user'), ['app', ...members]);
  await until('all chats are listed', async () => (await list('chats', { as: 'm2' }, 'chat')).length === 5);
  assert.deepEqual((await list('chats', { as: 'm2' }, 'chat')).sort(), chats.sort());
  assert.equal((await list('chats', { as: 'm2', kind: 'group' }, 'chat')).length, 5);
  assert.equal((await list('chat.list', { kind: 'group' }, 'chat')).length, 5);
  assert.deepEqual(await list('search', { chat, query: 'm' }, 'seq'), [6, 5, 4, 3, 2]);
  assert.deepEqual(await list('blocks', {}, 'user'), []);
  const exported = await all(backend.list('user.export', { user: 'm1' }));
  assert.deepEqual(exported.map(({ body }) => body).filter(Boolean), members);
});

// This test signs its own requests. marketplace.test.mjs covers requests that a real server has signed.
test('verifyWebhook accepts only a recent request with a matching signature', () => {
  const [secret, other] = [randomBytes(32).toString('base64'), randomBytes(32).toString('base64')];
  const body = '{"chat":"g:1","events":[{"sender_name":"Zoë"}]}';
  const signed = (age = 0) => {
    const time = Math.floor(Date.now() / 1000) - age;
    const hash = createHmac('sha256', Buffer.from(secret, 'base64')).update(`m.${time}.${body}`).digest('base64');
    return { 'Webhook-Id': 'm', 'webhook-timestamp': `${time}`, 'webhook-signature': `v1,old v1,${hash}` };
  };
  const payload = { chat: 'g:1', events: [{ senderName: 'Zoë' }] };
  assert.deepEqual(verifyWebhook(`${secret}\n`, body, signed()), payload);
  assert.deepEqual(verifyWebhook(`${other}\n${secret}`, Buffer.from(body), new Headers(signed())), payload);
  for (const [args, message] of [
    [[other, body, signed()], /signature does not match/],
    [[secret, `${body} `, signed()], /signature does not match/],
    [[secret, body, { ...signed(), 'Webhook-Id': 'n' }], /signature does not match/],
    [[secret, body, signed(310)], /timestamp/],
    [[secret, body, signed(-310)], /timestamp/],
    [[secret, body, {}], /webhook-id is missing/],
  ])
    assert.throws(() => verifyWebhook(...args), { name: 'unauthorized', message });
  assert.throws(() => verifyWebhook('', body, signed()), TypeError);
  assert.throws(() => verifyWebhook(secret, JSON.parse(body), signed()), /raw request body/);
});
