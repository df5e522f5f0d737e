// @parley/client/server: tokens, the backend API and webhooks, against a real server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';
import * as python from '../../scripts/generate/python-sdk.mjs';
import { generate } from '../../scripts/generate/sdk-types.mjs';
import { Backend, ParleyError, signToken, verifyWebhook } from '../../web/client/server/index.js';
import { until } from '../lib/cluster.mjs';
import { assertLoginAfterRevocation } from '../lib/revocation.mjs';
import { assertUlid } from '../lib/ulid.mjs';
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
const RATE_LIMITED = { type: 'error', name: 'rate_limited', code: 400, retry: 'same' };
const limited = (afterMs, chatLimit) => (response) =>
  response.writeHead(429).end(JSON.stringify({ ...RATE_LIMITED, after_ms: afterMs, chat_limit: chatLimit }));

test('the generated types match the OpenAPI document', async () => {
  for (const [name, text] of Object.entries(generate((await real.call(null, 'openapi.json')).frame))) {
    const stored = readFileSync(new URL(`../../web/client/server/generated/${name}`, import.meta.url), 'utf8');
    assert.ok(stored === text, `${name} is out of date; run make generate`);
  }
});

test('the generated files of the Python SDK match the OpenAPI document', async () => {
  for (const [name, text] of Object.entries(python.generate((await real.call(null, 'openapi.json')).frame)))
    assert.ok(
      readFileSync(new URL(name, python.PACKAGE), 'utf8') === text,
      `${name} is out of date; run make generate`,
    );
});

test('the server accepts a signed token and applies its claims', async () => {
  const secret = readFileSync(`${real.data}/token.key`, 'utf8');
  const send = (token) => real.call(token, 'send', { to: 'tom', client_msg_id: '1', body: 'hi' });
  const token = signToken(secret, 'tia', { name: 'Tía', expiresInS: 60 });
  const { chat } = (await send(token)).frame;
  assert.equal((await backend.call('history', { as: 'tom', chat })).messages.at(-1).senderName, 'Tía');
  const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
  assert.equal(exp - Math.floor(iat), 60);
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
  assert.deepEqual(bodies, Array(3).fill({ to: 'ann', body: 'once', strict: true, client_msg_id: clientMsgId }));
});

test('a generated idempotency key is a ULID with the current time', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  t.mock.method(Date, 'now', () => 1469918176385);
  const send = async () => (await backend.call('send', { to: 'ann', body: 'timed' })).clientMsgId;
  const ids = [await send(), await send()];
  for (const id of ids) assertUlid(id, Date.now(), Date.now());
  assert.notEqual(ids[0], ids[1]);
});

test('a retry waits for after_ms, and a longer delay than retryForMs rejects at once', async (t) => {
  const { backend, bodies } = await proxy(t, [limited(300), limited(3600000)]);
  const start = performance.now();
  await assert.rejects(backend.call('chats'), { name: 'rate_limited', afterMs: 3600000 });
  assert.ok(performance.now() - start >= 299);
  assert.deepEqual(bodies, [{ strict: true }, { strict: true }]);
});

test("a post that its channel's limit rejects is not retried after five seconds", async (t) => {
  const { backend } = await proxy(t, [limited(6000, 'channel_posts'), pass]);
  await assert.rejects(backend.call('send', { to: 'ann', body: 'late' }), { chatLimit: 'channel_posts' });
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
  for (const thread of [2, 3, 4]) await backend.call('thread.follow', { as: 'm2', chat, thread });
  await until('all threads are listed', async () => (await list('threads', { as: 'm2' }, 'thread')).length === 3);
  assert.deepEqual(await list('threads', { as: 'm2' }, 'thread'), [4, 3, 2]);
  assert.equal((await list('chat.list', { kind: 'group' }, 'chat')).length, 5);
  assert.deepEqual(await list('search', { chat, query: 'm' }, 'seq'), [6, 5, 4, 3, 2]);
  assert.deepEqual(await list('blocks', {}, 'user'), []);
  const exported = await all(backend.list('user.export', { user: 'm1' }));
  assert.deepEqual(exported.map(({ body }) => body).filter(Boolean), members);
});

test('a backend replies in threads, and lists, reads and unfollows them for a user', async () => {
  const { chat } = await backend.call('chat.create', { members: ['asker', 'helper'] });
  const roots = [];
  for (const body of 'abc') roots.push((await backend.call('send', { chat, body, as: 'asker' })).seq);
  for (const replyTo of roots) await backend.call('send', { chat, body: 'x', as: 'helper', replyTo, threadOnly: true });
  const list = async (type, fields, field) => (await all(backend.list(type, fields))).map((item) => item[field]);
  const threads = async (fields) => (await list('threads', { as: 'asker', limit: 1, ...fields }, 'thread')).join();
  assert.deepEqual(await list('history', { chat, main: true, limit: 2 }, 'seq'), [4, 3, 2, 1]);
  assert.deepEqual(await list('history', { chat, thread: 2, limit: 1 }, 'threadOnly'), [true, undefined]);
  await until('the author follows the threads', async () => (await threads()) === '4,3,2');
  await backend.call('thread.read', { chat, thread: 2, seq: 5, as: 'asker' });
  await backend.call('thread.follow', { chat, thread: 3, off: true, as: 'asker' });
  await until('one thread is unread', async () => (await threads({ unread: true })) === '4');
  assert.equal(await threads(), '4,2');
  const active = await backend.call('chat.threads', { chat, limit: 2, as: 'asker' });
  assert.equal(active.threads.map(({ thread, lastSeq }) => `${thread}:${lastSeq}`).join(), '4:7,3:6');
  assert.equal((await backend.call('unread', { as: 'asker' })).threads, 1);
  assert.deepEqual(
    (await list('user.export', { user: 'helper' }, 'kind')).filter((kind) => kind !== 'created'),
    ['text', 'text', 'text'],
  );
});

test('a search continues through empty pages and rate limits, and ends when its signal aborts', async (t) => {
  const page = (fields) => (response) => response.end(JSON.stringify({ type: 'search', ...fields }));
  const first = page({ next: 'a', incomplete: true });
  const { bodies, backend } = await proxy(t, [first, limited(1), page({ messages: [{ seq: 1 }], next: 'b' })]);
  const controller = new AbortController();
  const pages = backend.pages('search', { query: 'pizza' }, { signal: controller.signal });
  assert.equal((await pages.next()).value.incomplete, true);
  assert.deepEqual((await pages.next()).value.messages, [{ seq: 1 }]);
  controller.abort();
  await assert.rejects(pages.next(), { name: 'AbortError' });
  assert.deepEqual(
    bodies.map(({ after }) => after),
    [undefined, 'a', 'a'],
  );
});

test('list() yields strings, accepts snake_case, and pages forward from after: 0', async () => {
  for (const user of ['b1', 'b2', 'b3']) await backend.call('block', { as: 'blocker', user });
  assert.deepEqual(await all(backend.list('blocks', { as: 'blocker', limit: 2 })), ['b1', 'b2', 'b3']);
  const { chat } = await backend.call('chat.create', { name: 'Pages' });
  for (const body of 'ab') await backend.call('send', { chat, body });
  for (const start of [{ after: 0 }, { from_start: true }]) {
    const messages = await all(backend.list('history', { chat, limit: 2, ...start }));
    assert.equal(messages.map(({ seq }) => seq).join(), '1,2,3');
  }
  await assert.rejects(all(backend.list('history', { chat, around: 1, limit: 1, strict: true })), /newer pages/);
});

test('an idempotency key in snake_case is kept', async () => {
  const send = () => backend.call('send', { to: 'ann', client_msg_id: 'paid-17', body: 'paid' });
  assert.deepEqual([(await send()).clientMsgId, (await send()).dup], ['paid-17', true]);
});

test('a value that would not reach the server is rejected before the request', async (t) => {
  const { backend, bodies } = await proxy(t, [pass]);
  for (const [fields, message] of [
    [{ untilMs: Number.NaN }, /untilMs: JSON cannot represent NaN/],
    [{ untilMs: new Date() }, /convert the Date/],
    [{ untilMs: Date.now }, /Function/],
    [{ untilMs: 1, until_ms: 2 }, /both camelCase and snake_case/],
    [{ metadata: { prices: [1 / 0] } }, /metadata.prices.0: .* Infinity/],
    [{ metadata: { at: new Date('never') } }, /Invalid Date/],
    [{ metadata: new Map([['a', 1]]) }, /Map/],
    [{ reason: '\ud83d', strict: true }, /surrogate/],
    ['eve', /must be an object/],
  ])
    await assert.rejects(backend.call('user.ban', fields), { name: 'invalid', message });
  assert.deepEqual(bodies, []);
  await backend.call('send', { to: 'ann', body: 'x', replyTo: null, metadata: { paid_at: new Date(0), a: undefined } });
  assert.deepEqual(bodies[0].metadata, { paid_at: '1970-01-01T00:00:00.000Z' });
});

test('0 turns a rule off, and archived: false filters', async () => {
  const { chat } = await backend.call('chat.create', { name: 'Rules', as: 'rita' });
  const call = (type, fields) => backend.call(type, { as: 'rita', ...(type !== 'chats' && { chat }), ...fields });
  await call('chat.rules', { slowS: 60, disappearS: 60 });
  await call('chat.rules', { slowS: 0, disappear_s: 0 });
  const { rules } = await call('chat.get');
  assert.deepEqual([rules.slowS, rules.disappearS], [undefined, undefined]);
  await assert.rejects(call('chat.rules', { keepDays: 0, strict: true }), /36500/);
  await until('the chat is listed', async () => (await call('chats')).chats);
  await call('chat.archive');
  assert.equal((await call('chats', { archived: false })).chats, undefined);
});

test('an argument without effect causes a warning', async (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const lenient = new Backend({ url: `${real.url}?a=1`, key, timeout: 1, strict: false });
  await backend.call('send', { to: 'ann', body: 'a\0' });
  await backend.call('chats', { limt: 1, strict: false }, { as: 'bob' });
  assert.deepEqual(await all(lenient.list('blocks', { limt: 1 })), []);
  signToken('secret', 'ann', { name: 'x'.repeat(65) });
  assert.match(mock.calls.map((call) => call.arguments[0]).join(), /timeout.*query.*NUL.*option as.*limt.*name:/);
});

test('an unknown field or option is rejected, and the request tells the server so', async (t) => {
  const { backend, bodies } = await proxy(t, [pass]);
  const invalid = { name: 'invalid' };
  assert.throws(() => new Backend({ url: real.url, key, tenant: 'other' }), invalid);
  await assert.rejects(backend.call('chats', {}, { as: 'eve' }), invalid);
  await assert.rejects(backend.eraseTenant('default', { confirm: true, dryRun: true }), invalid);
  await assert.rejects(backend.call('chats', { limt: 1 }), invalid);
  assert.deepEqual(bodies, [{ limt: 1, strict: true }]);
});

test('a strict request may have a whole ack in `forward`, an unneeded ID, and its own tenant', async (t) => {
  const { backend, bodies } = await proxy(t, [pass]);
  const ack = await backend.call('send', { to: 'ann', body: 'Hi' });
  const { chat, seq } = await backend.call('send', { to: 'bob', forward: ack });
  const { messages } = await backend.call('history', { chat, around: seq, limit: 1 });
  assert.equal(messages[0].body, 'Hi');
  await backend.call('send', { to: 'cat', forward: messages[0] });
  bodies.length = 0;
  await backend.tenant('default').call('chats', { clientMsgId: 'a' });
  assert.deepEqual(bodies, [{ tenant: 'default', client_msg_id: 'a', strict: true }]);
  await assert.rejects(backend.call('chats', { tenant: 'other' }), { name: 'denied' });
});

test('a request with `changed` is sent only once the upgrade is known to be finalized', async (t) => {
  const paths = [];
  let features = ['moderated'];
  t.mock.method(globalThis, 'fetch', async (url) => {
    paths.push(url.split('/').at(-1));
    return Response.json(url.endsWith('ping') ? { type: 'pong', key_features: features } : { type: 'done' });
  });
  const backend = new Backend({ url: real.url, key, strict: false });
  for (const fields of [{ requests: true }, { changed: ['requests'] }])
    await assert.rejects(backend.call('settings', fields), { name: 'unsupported', message: /finalize/ });
  await backend.call('status', {});
  assert.deepEqual(paths.splice(0), ['ping', 'ping', 'status']);
  features = ['moderated', 'erase_chats'];
  await backend.call('settings', { requests: true });
  await backend.tenant('default').call('card.set', { locale: 'de' });
  assert.deepEqual(paths, ['ping', 'settings', 'card.set']);
});

test('the features of a starting edge are checked again before a retry', async (t) => {
  const responses = [
    { type: 'pong', key_features: ['moderated', 'erase_chats'] },
    { type: 'error', name: 'unavailable', retry: 'same' },
    { type: 'pong', key_features: ['moderated'] },
  ];
  t.mock.method(globalThis, 'fetch', async () => Response.json(responses.shift()));
  const backend = new Backend({ url: real.url, key });
  await assert.rejects(backend.call('settings', { requests: true }), { name: 'unsupported' });
  assert.deepEqual(responses, []);
});

test('a field that confines a request must have a value, even with strict: false', async (t) => {
  const { backend: client, bodies } = await proxy(t, [pass], { strict: false });
  const { chat } = await backend.call('chat.create', { members: ['ann'] });
  for (const blank of [undefined, null, ''])
    for (const use of [
      () => client.call('send', { chat, body: 'Hi', as: blank }),
      () => client.call('chats', Object.create({ as: 'ann' })),
      () => client.tenant('default').call('chats', { as: blank }),
      () => all(client.list('history', { chat, as: blank })),
      () => all(client.pages('user.export', { user: 'ann', tenant: blank })),
      () => client.stream({ chat, as: blank }, ['Hi']),
      () => client.call('chat.import', { chat, messages: [{ as: blank }] }),
      () => client.call('user.revoke', { user: 'ann', device: blank }),
      () => client.call('user.revoke', { user: 'ann', jti: blank }),
      () => client.call('account.logout', { as: 'ann', device: blank }),
      () => all(client.list('search', { query: 'code', chat: blank })),
      () => all(client.list('threads', { chat: blank })),
    ])
      await assert.rejects(use, { name: 'invalid', message: /must not be undefined, null or empty/ });
  assert.deepEqual(bodies, []);
  await client.call('user.revoke', { user: 'ann', device: undefined, jti: 'one' });
  assert.equal((await client.stream({ chat }, ['Hi'])).state, 'finished');
  assert.equal((await client.stream({ chat, as: 'ann' }, ['Hi'])).state, 'finished');
});

test('the path of the base URL is kept', async (t) => {
  const { mock } = t.mock.method(globalThis, 'fetch', async () => new Response('{"type":"chats"}'));
  for (const prefix of ['', '/chat', '/v1/chat'])
    for (const end of ['', '/', '/v1', '/v1/', '/v1/ws']) {
      await new Backend({ url: real.url + prefix + end, key }).call('chats');
      assert.equal(mock.calls.at(-1).arguments[0], `${real.url}${prefix}/v1/chats`);
    }
});

test('signToken keeps a claim, or rejects one that the server would reject', (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const claims = { sub: 'ann', iat: 1700000000, exp: 1700000060, plan: 'pro' };
  assert.deepEqual(JSON.parse(Buffer.from(signToken('secret', 'ann', claims).split('.')[1], 'base64url')), claims);
  assert.match(mock.calls[0].arguments[0], /already expired/);
  for (const options of [{ nbf: Number.NaN }, { nbf: Date.now() }, { rights: [1] }, { rights: true }])
    assert.throws(() => signToken('secret', 'ann', options), new RegExp(`${Object.keys(options)}: must be`));
});

test('signToken rejects a restriction that the server would ignore', () => {
  const misspelled = [['readonly'], ['guest'], 'editor read-only', ['parley-guest', 'readOnly'], ['parley_guest']];
  for (const options of [...misspelled.map((rights) => ({ rights })), { readOnly: true }, { read_only: true }])
    assert.throws(() => signToken('secret', 'ann', options), new RegExp(`${Object.keys(options)}: must be`));
  for (const rights of ['read_only parley-guest', ['read_only', 'editor'], []]) signToken('secret', 'ann', { rights });
});

test('signToken rejects a tenant without a value, which would select the default tenant', () => {
  for (const options of [...[undefined, null, ''].map((tenant) => ({ tenant })), Object.create({ tenant: 'org-1' })])
    assert.throws(() => signToken('secret', 'ann', options), /^TypeError: tenant: must be/);
});

test('signToken takes the lifetime from expiresIn, and warns about a string without a unit', (t) => {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  const lifetimes = [90, '120', '5m', '1.5h', '2 Days'].map((expiresIn) => {
    const { iat, exp } = JSON.parse(Buffer.from(signToken('secret', 'ann', { expiresIn }).split('.')[1], 'base64url'));
    return exp - Math.floor(iat);
  });
  assert.deepEqual(lifetimes, [90, 120, 300, 5400, 172800]);
  assert.equal(mock.callCount(), 1);
  assert.match(mock.calls[0].arguments[0], /expiresIn: '120' means seconds/);
});

test('signToken warns of a claim without effect, and the token works', async (t) => {
  const secret = readFileSync(`${real.data}/token.key`, 'utf8');
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  for (const options of [
    { sub: 'bob' },
    { exp: Date.now() },
    { exp: 1, expiresInS: 3600 },
    { iat: new Date() },
    { device: 'my phone' },
    { jti: 7 },
    { name: 7 },
    { rights: ['editor'] },
    { app: 'true' },
    { plan: new Set() },
    { expiresIn: 'soon' },
    { expiresIn: 60, expiresInS: 3600 },
    { ttl: 60 },
    60,
  ]) {
    mock.resetCalls();
    const token = signToken(secret, 'ann', options);
    assert.match(mock.calls[0].arguments[0], new RegExp(`${Object.keys(options)[0] ?? 'options'}: `));
    const { sub, iat, exp } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
    assert.deepEqual([sub, exp - Math.floor(iat)], ['ann', 3600]);
    assert.equal((await real.call(token, 'chats')).frame.type, 'chats');
  }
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

/** Runs the first program after a heading of the guide, and returns its output. @param {string} heading */
function runSample(heading) {
  const guide = readFileSync(new URL('../../docs/clients/server-sdk.md', import.meta.url), 'utf8');
  const program = /```js\n(.*?)```/s
    .exec(guide.slice(guide.indexOf(heading)))[1]
    .replace('http://127.0.0.1:8090', real.url)
    .replace('data/token.key', `${real.data}/token.key`);
  const options = { env: { ...process.env, PARLEY_KEY: key }, encoding: 'utf8' };
  const cwd = new URL('../../web/client', import.meta.url); // the package can import itself by name
  return execFileSync(process.execPath, ['--input-type=module', '-e', program], { ...options, cwd });
}

test("a token from the guide's first program is valid after a revocation", () =>
  assertLoginAfterRevocation(real, () => runSample('# Server SDK').trim().split('\n').at(-1)));

test("the guide's bulk job notifies each user once, even if it is repeated", async () => {
  runSample('### Bulk jobs');
  runSample('### Bulk jobs');
  for (const user of ['ann', 'bob']) {
    const { chat } = await backend.call('send', { to: user, body: 'The end.' });
    const bodies = (await all(backend.list('history', { chat }))).map(({ body }) => body);
    assert.equal(bodies.filter((body) => body === 'We have moved.').length, 1);
  }
});

test('a signed token is valid right after a revocation', () => {
  const secret = readFileSync(`${real.data}/token.key`, 'utf8');
  return assertLoginAfterRevocation(real, () => signToken(secret, 'rex'), { exact: true });
});
