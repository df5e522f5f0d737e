// Tests the HTTP API (docs/reference/http-api.md): the curl examples, errors, CORS and server-sent events. Also checks
// the OpenAPI and AsyncAPI documents with third-party validators.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Validator } from '@seriousme/openapi-schema-validator';
import asyncapi from '@asyncapi/specs';
import Draft7 from 'ajv';
import EventSource2 from 'eventsource';
import { EventSource as EventSource3 } from 'eventsource3';
import { EventSource as EventSource4 } from 'eventsource4';
import { EventSource as EventSource5 } from 'eventsource5';
import Ajv from 'ajv/dist/2020.js';
import { untilFinal } from '../lib/api.mjs';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';
import { request } from '../lib/poller.mjs';

const tokens = {};
const NO_ACCOUNTS = 501; // HTTP status of account requests, which are disabled on this server
let port, server, url, key, familyKey;

before(async () => {
  server = await startServer({
    settings: (data) => ({
      CLUSTER_TENANTS: 'default org-*',
      EDGE_ORIGINS: 'https://app.example',
      EDGE_STREAM_MESSAGES: 'anyone',
      EDGE_USER_SEARCH: 1,
      MEDIA_DIR: join(data, 'media'),
    }),
  });
  ({ port, url } = server);
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,export,erase');
  familyKey = server.command('key', 'make', 'customers', '--tenant', 'org-*', '--rights', 'read,as');
  await server.reload('event=api_keys_read');
  for (const user of ['ann', 'bob', 'cyd']) tokens[user] = server.command('token', user);
});

after(() => server.stop());

const as = (user) => ({ Authorization: `Bearer ${tokens[user]}` });
// These tests check the raw response, so they use node:http instead of server.call().
const retried = (path, options) =>
  untilFinal(path, async () => {
    const response = await request(port, `/v1/${path}`, options);
    const isFrame = response.headers['content-type']?.startsWith('application/json');
    return { ...response, frame: isFrame ? JSON.parse(response.text) : {} };
  });
const post = (user, type, fields, headers = {}) =>
  retried(type, {
    method: 'POST',
    headers: { ...as(user), ...headers },
    body: typeof fields === 'string' ? fields : JSON.stringify(fields),
  });
const get = (user, path, headers = {}) => retried(path, { headers: { ...as(user), ...headers } });
const frame = (response) => JSON.parse(response.text);

// Converts a line of documented output to a RegExp, in which … matches anything.
const pattern = (expected) =>
  new RegExp(
    `^${expected
      .split('…')
      .map((part) => part.replace(/[^\w]/g, '\\$&'))
      .join('.*')}$`,
  );

test('the curl examples in the docs print the documented output', () => {
  const lines = ['reference/http-api', 'reference/long-polling', 'guides/backend-api']
    .flatMap((page) => readFileSync(`docs/${page}.md`, 'utf8').split('\n'))
    .map((line) => line.trim());
  const env = { ...process.env, URL: url, TOKEN: tokens.ann, KEY: key, FAMILY_KEY: familyKey };
  let ran = 0;
  lines.forEach((line, i) => {
    if (!line.startsWith('curl ')) return;
    const end = lines.findIndex((expected, j) => j > i && !/^(\{|data: |retry: |id: )/.test(expected));
    const expected = lines.slice(i + 1, end);
    const received = execFileSync('sh', ['-c', line.replace('curl', 'curl -s')], { env, encoding: 'utf8' })
      .split('\n')
      .filter(Boolean);
    assert.equal(received.length, expected.length, `${line}\n${received.join('\n')}`);
    for (const [j, text] of received.entries()) assert.match(text, pattern(expected[j]));
    ran++;
  });
  assert.equal(ran, 18);
});

test('a request without a valid bearer token is rejected', async () => {
  for (const Authorization of [undefined, 'Bearer x', `Bearer ${tokens.ann}x`, 'Basic YTpi']) {
    const response = await request(port, '/v1/chats', { headers: Authorization ? { Authorization } : {} });
    assert.equal(response.status, 401);
    assert.equal(response.headers['www-authenticate'], 'Bearer');
    assert.equal(frame(response).name, 'unauthorized');
  }
  const response = await request(port, `/v1/chats?token=${tokens.ann}`);
  assert.equal(response.status, 400);
  assert.match(frame(response).message, /a token in the URL leaks into logs/);
});

test('an invalid request returns an error frame and a matching HTTP status', async () => {
  const rows = [
    [await post('ann', 'nonsense', {}), 404, 'unknown_type'],
    [await post('ann', 'SEND', {}), 404, 'unknown_type'],
    [await post('ann', 'send/x', {}), 404, 'unknown_type'],
    [await post('ann', 'hello', {}), 404, 'unknown_type'],
    [await post('ann', 'send', 'to=bob'), 400, 'malformed'],
    [await post('ann', 'send', '[]'), 400, 'malformed'],
    [await post('ann', 'send', '{"to":"bob"'), 400, 'malformed'],
    [await post('ann', 'send', '{"to":"bob","to":"cyd"}'), 400, 'malformed'],
    [await post('ann', 'send', '{"type":"profile","name":"x"}'), 400, 'malformed'],
    [await post('ann', 'send', ''), 400, 'invalid'],
    [await post('ann', 'send', { to: 'b b', client_msg_id: 'x', body: 'x' }), 400, 'invalid'],
    [await post('ann', 'send', { to: 'bob', client_msg_id: 'long', body: 'x'.repeat(100001) }), 413, 'text_too_long'],
    [await get('ann', 'send?to=bob&client_msg_id=x&body=x'), 405, 'invalid'],
    [await get('ann', 'history?chat=%zz'), 400, 'malformed'],
    [await get('ann', 'history?chat=c&limit=many'), 400, 'malformed'],
    [await get('ann', 'history?chat=c&limit=201'), 400, 'invalid'],
    [await request(port, '/v1/chats', { method: 'DELETE', headers: as('ann') }), 405, 'invalid'],
  ];
  for (const [response, status, name] of rows)
    assert.deepEqual([response.status, frame(response).name], [status, name], response.text);
  assert.equal((await post('ann', 'send', { to: 'bob', client_msg_id: 'other', body: 'one' })).status, 200);
  assert.equal((await post('ann', 'send', { to: 'bob', client_msg_id: 'other', body: 'two' })).status, 409);
});

test('null counts as absent in a request body', async () => {
  for (const body of ['null', '{"id":null,"type":null,"limit":null}'])
    assert.equal((await post('ann', 'chats', body)).status, 200, body);
});

test('the largest import is within the limit on JSON elements', async () => {
  const file = { ref: 'r', name: 'n', content_type: 'a/b', size: 1, width: 1, height: 1, preview: false };
  const messages = Array(200).fill({ client_msg_id: 'x', ts_ms: 1, body: 'x', attachments: Array(10).fill(file) });
  const response = await post('ann', 'chat.import', { chat: 'c', messages });
  assert.match(frame(response).message, /requires an API key/); // the request was parsed
});

test('responses have Date, Allow and CORS headers where HTTP requires them', async () => {
  const origin = { Origin: 'https://viewer.example' };
  const rows = [
    [await get('ann', 'send?to=bob&client_msg_id=x&body=x'), 'allow', 'POST, OPTIONS'],
    [await request(port, '/v1/chats', { method: 'DELETE' }), 'allow', 'GET, POST, OPTIONS'],
    [await request(port, '/v1/media/x', { method: 'DELETE' }), 'allow', 'GET, HEAD, PUT, PATCH, OPTIONS'],
    [await request(port, '/v1/openapi.json', { headers: origin }), 'access-control-allow-origin', '*'],
    [await request(port, '/v1/asyncapi.json', { headers: origin }), 'access-control-allow-origin', '*'],
  ];
  for (const [{ headers }, name, value] of rows) {
    assert.equal(headers[name], value);
    assert.ok(Math.abs(Date.parse(headers.date) - Date.now()) < 60000, headers.date);
  }
});

test('the size of a request body is limited', async () => {
  const big = JSON.stringify({ to: 'bob', client_msg_id: 'big', body: '\\ud83d\\ude00'.repeat(90000) }).replaceAll(
    '\\\\',
    '\\',
  );
  assert.ok(big.length > 1e6);
  assert.equal((await post('ann', 'send', big)).status, 200);
  assert.equal((await post('ann', 'send', ' '.repeat(1280 * 1024 + 1))).status, 413);
  const anonymous = await request(port, '/v1/send', { method: 'POST', body: ' '.repeat(20481) });
  assert.equal(anonymous.status, 413);
  assert.equal(anonymous.headers.connection, 'close'); // otherwise the rest of the body would be parsed as a request
  const curl = execFileSync(
    'curl',
    [
      '-s',
      '-H',
      `Authorization: Bearer ${tokens.ann}`,
      '-H',
      'Transfer-Encoding: chunked',
      '-H',
      'Expect: 100-continue',
      '-d',
      '@-',
      `${url}/v1/send`,
    ],
    { input: big, encoding: 'utf8' },
  );
  assert.equal(JSON.parse(curl).dup, true); // curl sent the body in chunks, after 100 Continue
});

test('a keep-alive connection serves many requests', async () => {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  const ports = new Set();
  agent.on('free', (socket) => ports.add(socket.localPort));
  for (let i = 0; i < 20; i++) {
    const response = await request(port, '/v1/ping', { agent, headers: as('ann') });
    assert.equal(frame(response).type, 'pong');
    assert.equal(response.headers.connection, 'keep-alive');
  }
  assert.equal(ports.size, 1);
  agent.destroy();
});

test('CORS allows only the configured origins', async () => {
  const Origin = 'https://app.example';
  const preflight = await request(port, '/v1/send', {
    method: 'OPTIONS',
    headers: {
      Origin,
      'Access-Control-Request-Method': 'POST',
      'Access-Control-Request-Headers': 'authorization,content-type',
    },
  });
  assert.equal(preflight.status, 204);
  assert.equal(preflight.headers['access-control-allow-origin'], Origin);
  for (const name of ['Authorization', 'Last-Event-ID'])
    assert.ok(preflight.headers['access-control-allow-headers'].split(', ').includes(name), name);
  assert.equal((await get('ann', 'chats', { Origin })).headers['access-control-allow-origin'], Origin);
  assert.equal((await get('ann', 'chats')).headers['access-control-allow-origin'], undefined);
  assert.equal((await get('ann', 'chats', { Origin: url })).status, 200);
  for (const method of ['GET', 'OPTIONS']) {
    const refused = await request(port, '/v1/chats', {
      method,
      headers: { ...as('ann'), Origin: 'https://evil.example' },
    });
    assert.equal(refused.status, 403);
    assert.equal(refused.headers['access-control-allow-origin'], undefined);
  }
});

// Returns a function that asserts that a value matches a schema, which may refer to `document`.
function schemaAsserter(document) {
  const ajv = new Ajv({ strict: false, formats: { int64: true } });
  ajv.addSchema(document, 'api');
  const compiled = new Map();
  return (schema, value, what) => {
    const text = JSON.stringify(schema).replaceAll('"#/', '"api#/');
    if (!compiled.has(text)) compiled.set(text, ajv.compile(JSON.parse(text)));
    const check = compiled.get(text);
    assert.ok(check(value), `${what}: ${JSON.stringify(value)}\n${JSON.stringify(check.errors)}`);
  };
}

test('requests and responses match /v1/openapi.json', async () => {
  const document = JSON.parse((await request(port, '/v1/openapi.json')).text);
  const checked = await new Validator().validate(structuredClone(document));
  assert.ok(checked.valid, JSON.stringify(checked.errors));
  const assertMatches = schemaAsserter(document);
  const resolve = (node) =>
    node.$ref
      ? node.$ref
          .slice(2)
          .split('/')
          .reduce((at, key) => at[key], document)
      : node;
  const used = new Set();
  const succeeded = new Map(); // type -> a request that succeeded
  const call = async (type, fields, status = 200, headers = {}) => {
    const operation = document.paths[`/v1/${type}`].post;
    assertMatches(operation.requestBody.content['application/json'].schema, fields, `request ${type}`);
    const response = await post('cyd', type, fields, headers);
    assert.equal(response.status, status, response.text);
    const described = resolve(operation.responses[response.status] ?? operation.responses.default);
    assertMatches(described.content['application/json'].schema, frame(response), `response to ${type}`);
    used.add(type);
    if (status === 200) succeeded.set(type, [fields, headers]);
    return frame(response);
  };
  const { chat } = await call('chat.create', { client_msg_id: 'o-1', name: 'a group', members: ['ann', 'bob'] });
  await call('chat.update', { chat, client_msg_id: 'o-2', name: 'the group' });
  await call('chat.role', { chat, client_msg_id: 'o-3', user: 'ann', role: 'admin' });
  await call('chat.rules', { chat, client_msg_id: 'o-4', rename: 'member' });
  await call('chat.remove', { chat, client_msg_id: 'o-5', members: ['bob'] });
  await call('chat.add', { chat, client_msg_id: 'o-6', members: ['bob'] });
  const { seq } = await call('send', {
    chat,
    client_msg_id: 'o-7',
    body: 'hi',
    mentions: ['ann'],
    attachments: [{ ref: 'r', name: 'n', size: 3 }],
  });
  await call('message.edit', { chat, client_msg_id: 'o-8', seq, body: 'hi all' });
  await call('message.react', { chat, client_msg_id: 'o-9', seq, reaction: '👍' });
  await call('message.pin', { chat, client_msg_id: 'o-10', seq });
  await call('send', { chat, client_msg_id: 'o-11', body: 'yes', reply_to: seq });
  const page = await call('history', { chat, before: seq + 4, limit: 1, messages_only: true });
  assert.deepEqual([page.messages[0].seq, page.messages[0].body], [seq, 'hi all']);
  for (const type of ['history', 'members', 'chat.get', 'chat.pin', 'chat.archive', 'chat.unread'])
    await call(type, { chat });
  for (const type of ['chats', 'blocks', 'contacts', 'devices', 'pushes', 'ping', 'read.all']) await call(type, {});
  await call('who', { chat, seq });
  await call('search', { chat, query: 'hi', limit: 5 });
  await call('typing', { chat });
  await call('chat.event', { chat, name: 'progress', data: '50' });
  const stream = { chat, seq: (await call('send', { chat, client_msg_id: 'o-stream', stream: true })).seq };
  await call('stream.append', { ...stream, index: 1, text: 'so far' });
  for (const type of ['stream.stop', 'stream.finish']) await call(type, stream);
  await call('read', { chat, seq });
  await call('thread.follow', { chat, thread: seq });
  await call('thread.read', { chat, thread: seq, seq });
  await call('threads', {});
  await call('chat.threads', { chat });
  await call('chat.mute', { chat, until_ms: 4102444800000 });
  await call('draft', { chat, body: 'and' });
  await call('settings', { hide_read: true });
  await call('profile', { name: 'Cyd' });
  await call('contact.add', { user: 'ann', name: 'A' });
  await call('contacts', {});
  await call('contact.remove', { user: 'ann' });
  await call('audience', { online: { to: 'contacts' } });
  await call('card.set', { avatar: 'a picture', locale: 'de', zone: 'Europe/Berlin' });
  await call('card', { user: 'cyd' });
  await call('connect', { region: 'eu' });
  await call('status', { show: 'busy', text: 'not now' });
  await call('block', { user: 'bob' });
  await call('blocks', {});
  await call('report', { chat, seq, reason: 'a test' });
  const { ref } = await call('upload', { chat, content_type: 'image/png', size: 3 });
  const cat = await call('send', {
    chat,
    client_msg_id: 'o-file',
    attachments: [{ ref, content_type: 'image/png', size: 3 }],
  });
  await call('download', { chat, seq: cat.seq, ref });
  await call('message.delete', { chat, client_msg_id: 'o-12', seq });
  await call('chat.answer', { chat, verdict: 'accept' });
  await call('chat.leave', { chat, client_msg_id: 'o-13' });
  const channel = { chat: (await call('chat.create', { client_msg_id: 'o-channel', name: 'news' })).chat };
  await call('chat.convert', { ...channel, client_msg_id: 'o-convert', channel: true });
  await call('chat.notify', { ...channel, notify: 'all' }, 403); // only subscribers choose their notifications
  await call('heads', { chats: [channel.chat] });
  const { invite, invite_id } = await call('chat.invite', channel);
  await call('chat.peek', { invite });
  await call('chat.preview', { invite });
  await call('chat.join', { invite, client_msg_id: 'o-join' });
  await call('chat.invites', channel);
  await call('chat.uninvite', { ...channel, invite_id });
  await call('chat.ban', { ...channel, client_msg_id: 'o-ban', user: 'bob' });
  await call('chat.bans', channel);
  await call('history', { chat: 'nobodys' }, 404);
  const password = 'a long word';
  const account = {
    create: { user: 'dov', password },
    login: { user: 'dov', password },
    password: { password, new_password: 'a longer word' },
    logout: { all: true },
    delete: { password },
  };
  for (const [what, fields] of Object.entries(account)) await call(`account.${what}`, fields, NO_ACCOUNTS);
  await call('cards', { users: ['ann'] }, 501);
  const backend = { Authorization: `Bearer ${key}` };
  const old = await call('chat.create', { as: 'dov', client_msg_id: 'o-14', members: ['eve'] }, 200, backend);
  await call(
    'chat.import',
    { chat: old.chat, messages: [{ as: 'eve', client_msg_id: 'old', body: 'hi', ts_ms: 1546300800000 }] },
    200,
    backend,
  );
  await call('user.set', { user: 'dov', name: 'Dov', locale: 'de' }, 200, backend);
  await call('user.revoke', { user: 'dov', device: 'phone' }, 200, backend);
  await call('user.ban', { user: 'spammer', reason: 'spam' }, 200, backend);
  await call('user.bans', {}, 200, backend);
  const moderator = {
    Authorization: `Bearer ${server.command('key', 'make', 'moderator', '--rights', 'read,manage,admin')}`,
  };
  await server.reload('event=api_keys_read');
  const [reported] = (await call('reports', {}, 200, moderator)).reports;
  await call('report.resolve', { chat: reported.chat, seq: reported.seq }, 200, moderator);
  await call('tenant.get', {}, 200, moderator);
  const familyKey = server.command('key', 'make', 'plans', '--tenant', 'org-*', '--rights', 'manage,admin');
  for (const type of ['tenant.plan', 'tenant.suspend'])
    await call(type, { tenant: 'org-plans', off: true }, 200, { Authorization: `Bearer ${familyKey}` });
  for (const type of ['user.export', 'user.erase', 'user.erased']) await call(type, { user: 'dov' }, 200, backend);
  const listed = await call('chat.create', { client_msg_id: 'o-listed', name: 'listed', members: ['ann'] });
  await call('chat.tag', { chat: listed.chat, tags: ['work'] });
  await call('unread', {});
  await call('search', { query: 'hi' });
  await call('user.search', { prefix: 'Do' });
  await call('chat.browse', {});
  await call('chat.clear', { chat: listed.chat, seq: listed.seq });
  await call('user.list', {}, 200, moderator);
  await call('chat.list', {}, 200, moderator);
  await call('tenant.usage', {}, 200, moderator);
  await call('user.presence', { users: ['ann'] }, 200, moderator);
  await call('keys.set', { identity: 'i', put: [{ id: 'phone', keys: 'k', one_time_keys: ['once'] }] });
  const [{ user: owner }] = (await call('keys.query', {})).members;
  await call('keys.claim', { devices: [{ user: owner, device: 'phone' }] });
  await call('keys.send', { to: [{ user: owner, messages: [{ device: 'phone', body: 'b' }] }] });
  await call('keys.sync', { device: 'phone', counter: 1 });
  await call('keys.backup', { keys: [{ session: 's', index: 1, data: 'd' }] });
  await call('keys.restore', { sessions: ['s'] });
  await call('typing', { chat: listed.chat });
  await call('chat.event', { chat: listed.chat, name: 'progress', data: '1' });
  await call('chat.delete', { chat: listed.chat, client_msg_id: 'o-delete' });
  await call('about', {});
  await call('device.logout', { device: 'lost' });
  await call('push.remove', { user: owner, device: 'phone', secret: 's'.repeat(32) });
  await call('account.code', { code: 'none', client_msg_id: 'o-14' }, 401);
  const all = Object.keys(document.paths)
    .map((path) => path.slice(4))
    .filter((type) => type !== 'poll' && type !== 'events');
  assert.deepEqual(
    all.filter((type) => !used.has(type)),
    [],
  );
  const publicStatus = {
    connect: 200,
    about: 200,
    'chat.preview': 400,
    'account.code': 400,
    'push.remove': 400,
    'account.create': NO_ACCOUNTS,
    'account.login': NO_ACCOUNTS,
  };
  // A user token cannot act as another user with `as`, so the server returns 403. The requests in publicStatus need no
  // credential and skip this check.
  for (const type of all)
    assert.equal((await post('cyd', type, { as: 'ann' })).status, publicStatus[type] ?? 403, type);

  const schemaOf = (type) => document.paths[`/v1/${type}`].post.requestBody.content['application/json'].schema;
  const needs = (type) => schemaOf(type).allOf.flatMap(({ required }) => required ?? []);
  assert.deepEqual(needs('send'), ['client_msg_id']);
  assert.deepEqual(
    all.filter((type) => !document.paths[`/v1/${type}`].post.summary),
    [],
  );
  for (const [type, [fields, headers]] of succeeded) {
    for (const name of needs(type)) {
      const response = await post('cyd', type, { ...fields, [name]: undefined }, headers);
      assert.equal(response.status, 400, `${type} without ${name}: ${response.text}`);
    }
  }
  assert.throws(() => assertMatches(schemaOf('send'), { to: 'ann', body: 'hi' }, 'send'), /client_msg_id/);
  assert.throws(
    () => assertMatches(schemaOf('send'), { to: 'ann example', client_msg_id: 'm', body: 'hi' }, 'send'),
    /pattern/,
  );
  assert.throws(() => assertMatches(schemaOf('send'), { client_msg_id: 'm', body: 'hi' }, 'send'), /anyOf/);
  assert.throws(() => assertMatches(schemaOf('profile'), { name: 'x'.repeat(257) }, 'profile'), /256/);
  // The schema must accept what the server accepts: 64 characters of two code points each, and an empty optional ID.
  await call('contact.add', { user: 'ann', name: 'e\u0301'.repeat(64) });
  const unknown = { colour: 'red', strict: false };
  const sent = await call('send', { chat: '', to: 'ann', client_msg_id: 'o-ignored', body: 'hi', ...unknown });
  assert.deepEqual(sent.ignored_fields, ['colour']);
});

// A new request type in client.proto gets its HTTP path automatically. The previous test then fails until a call to the
// new path is added to it.
test('every request type has an HTTP path or can be sent in a poll', async () => {
  const members = /^message Request \{.*?oneof body \{\n(.*?)^ {2}\}/ms.exec(
    readFileSync('proto/client.proto', 'utf8'),
  )[1];
  const types = [...members.matchAll(/^ +\w+ (\w+) = \d+;/gm)].map(([, name]) => name.replace('_', '.'));
  assert.ok(types.length > 60);
  const { paths } = JSON.parse((await request(port, '/v1/openapi.json')).text);
  const [, listed] = /^- (`hello`.*?) need a session/ms.exec(readFileSync('docs/reference/http-api.md', 'utf8'));
  const sessionOnly = [...listed.matchAll(/`([\w.]+)`/g)].map(([, type]) => type);
  assert.deepEqual(types.filter((type) => !paths[`/v1/${type}`]).sort(), sessionOnly.sort());

  const { chat } = frame(await post('bob', 'send', { to: 'cyd', client_msg_id: 'poll', body: 'hi' }));
  const fields = {
    ack: { inbox_seq: 0 },
    focus: { chat },
    typing: { chat },
    watch: { users: ['cyd'] },
    refresh: { token: tokens.bob },
  };
  const requests = [...sessionOnly.filter((type) => !['hello', 'typing'].includes(type)), 'typing'].map((type, i) => ({
    type,
    id: i + 2,
    ...fields[type],
  }));
  const response = await post(
    'bob',
    'poll',
    [{ type: 'hello', device: 'all' }, ...requests].map((sent) => JSON.stringify(sent)).join('\n'),
  );
  const responses = response.text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  for (const { type, id } of requests) {
    const got = responses.find((one) => one.id === id);
    if (got?.type === 'error') assert.equal(`${type}: ${got.message}`, 'no error');
  }
});

test('WebSocket frames match /v1/asyncapi.json', async () => {
  const document = JSON.parse((await request(port, '/v1/asyncapi.json')).text);
  const rules = new Draft7({ strict: false, meta: false, validateSchema: false }).compile(asyncapi.schemas['3.0.0']);
  assert.ok(rules(document), JSON.stringify(rules.errors?.slice(0, 5)));
  assert.ok(!rules({ ...document, channels: { socket: 1 } }));
  const assertMatches = schemaAsserter(document);
  const payload = (side, { type }) => document.components.messages[`${side}_${type.replace('.', '_')}`].payload;
  const { WebSocket } = await import('../../examples/websocket.mjs');
  const socket = new WebSocket(`ws://127.0.0.1:${port}/v1/ws`, ['parley.v1.json']);
  const received = [];
  socket.onmessage = ({ data: text }) =>
    received.push(
      ...text
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
    );
  await new Promise((done) => (socket.onopen = done));
  const exchange = async (sent, expected) => {
    assertMatches(payload('client', sent), sent, 'client frame');
    socket.send(JSON.stringify(sent));
    await until(`${expected} after ${sent.type}`, () =>
      expected.every((type) => received.some((got) => got.type === type)),
    );
    for (const got of received.splice(0)) assertMatches(payload('server', got), got, 'server frame');
  };
  await exchange({ type: 'hello', id: 1, device: 'd', token: tokens.bob, features: ['state', 'edits'] }, [
    'welcome',
    'resync',
    'live',
  ]);
  await exchange({ type: 'send', id: 2, to: 'ann', client_msg_id: 'w-1', body: 'hi' }, ['ack', 'message']);
  await exchange({ type: 'watch', id: 3, users: ['ann'] }, ['presence']);
  await exchange({ type: 'history', id: 4, chat: 'nobodys' }, ['error']);
  await exchange({ type: 'ping' }, ['pong']);
  socket.close();
});

const withHeaders = (headers) => ({
  fetch: (to, options) => fetch(to, { ...options, headers: { ...options.headers, ...headers } }),
});
const eventSources = {
  2: (to, headers) => new EventSource2(to, { headers }),
  3: (to, headers) => new EventSource3(to, withHeaders(headers)),
  4: (to, headers) => new EventSource4(to, withHeaders(headers)),
  5: (to, headers) => new EventSource5(to, withHeaders(headers)),
};

for (const [version, open] of Object.entries(eventSources)) {
  test(`eventsource ${version} receives each message exactly once`, async () => {
    const source = open(`${url}/v1/events?device=reader-${version}`, as('cyd'));
    const bodies = [];
    const types = [];
    source.onmessage = ({ data: text }) => {
      const got = JSON.parse(text);
      types.push(got.type);
      if (got.type === 'message') bodies.push(got.body);
    };
    try {
      await until('the stream has caught up', () => types.includes('live'));
      const sent = Array.from({ length: 20 }, (_, i) => `e-${i}`);
      for (const body of sent) {
        assert.equal((await post('ann', 'send', { to: 'cyd', client_msg_id: `${version}-${body}`, body })).status, 200);
        // The server ends each event stream after it has sent its events. Waiting for a message here therefore forces
        // the client to reconnect.
        if (body.endsWith('9')) await server.until(`${body} has arrived`, () => bodies.includes(body));
      }
      // Send one more message. Any duplicate of an earlier message would arrive before it.
      assert.equal(
        (await post('ann', 'send', { to: 'cyd', client_msg_id: `${version}-last`, body: 'last' })).status,
        200,
      );
      await server.until('the last message has arrived', () => bodies.includes('last'));
      assert.deepEqual(bodies, [...sent, 'last']);
      assert.equal(types.filter((type) => type === 'welcome').length, 1); // one session across all reconnects
    } finally {
      source.close();
    }
  });
}

test('an EventSource keeps reconnecting while the edge is full', async (t) => {
  const full = await startServer({ settings: { EDGE_MAX_SOCKETS: 4 } });
  t.after(() => full.kill().then(() => full.stop()));
  // An edge at its socket limit stops listening and rejects the connections in its listen backlog. Pause the server so
  // that all five connections wait in the backlog.
  full.child.kill('SIGSTOP');
  const tasks = `/proc/${full.child.pid}/task`;
  const hasStopped = (task) => /^State:\s+T/m.test(readFileSync(`${tasks}/${task}/status`, 'utf8'));
  await until('every thread has stopped', () => readdirSync(tasks).every(hasStopped));
  const sockets = Array.from({ length: 5 }, () => net.connect(full.port, '127.0.0.1').on('error', () => {}));
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  // The EventSource sends its first request on the fifth connection, which exceeds the limit of four.
  const excess = sockets.pop();
  const agents = [Object.assign(new http.Agent(), { createConnection: () => excess })];
  const source = new EventSource4(`${full.url}/v1/events?device=reader`, {
    async fetch(to, options) {
      const headers = { ...options.headers, Authorization: `Bearer ${full.token('ann')}` };
      const response = await request(full.port, to.pathname + to.search, { headers, agent: agents.pop() });
      return new Response(response.text, response);
    },
  });
  t.after(() => source.close());
  const types = [];
  source.onmessage = ({ data: text }) => types.push(JSON.parse(text).type);
  full.child.kill('SIGCONT');
  await once(source, 'error');
  for (const socket of sockets) socket.destroy();
  assert.deepEqual([source.readyState, types], [source.CONNECTING, []]);
  await full.until('the stream has caught up', () => types.includes('live'));
});

test('an event stream needs a device and ignores an invalid Last-Event-ID', async () => {
  assert.equal((await get('cyd', 'events')).status, 400);
  assert.match((await get('cyd', 'events?device=x', { 'Last-Event-ID': 'nonsense' })).text, /"resync"/);
});
