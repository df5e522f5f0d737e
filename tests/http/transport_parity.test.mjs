// A request has the same response and the same effect on every transport and in both encodings. The requests are those
// of the authorization matrix, plus values that an encoding could alter. tests/http/README.md lists the intended
// differences.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../lib/cluster.mjs';
import { json, protobuf } from '../lib/frame_codecs.mjs';
import { sized } from '../lib/size.mjs';
import { PERMISSIONS, credentials } from './authorization/credentials.mjs';
import { Fixture } from './authorization/fixture.mjs';
import { rows } from './authorization/requests.mjs';
import { Server } from './authorization/server.mjs';
import { AUTH_ID, longPoll, transports, webSocket } from './authorization/transports.mjs';

const SSE = transports.find(({ name }) => name === 'SSE').exchange;
// HTTP always has these features.
const FEATURES = ['state', 'edits', 'requests', 'channels', 'events', 'streams', 'previews', 'threads'];
const TEXT = 'a "b" \\ & c=d+e%20 / é \u2028 \u007f 👩‍👩‍👧\n\tend';
const METADATA = { z: [1, 19.99, null, {}], a: { text: TEXT }, safe: 2 ** 53 - 1 };
const server = new Server();

// ---- drivers: each sends requests at once, and resolves with their responses ----

const onSession = (exchange) => async (token, requests) => {
  const numbered = requests.map((request, i) => ({ id: AUTH_ID + 1 + i, ...request }));
  const { frames } = await exchange(server, { token, hello: { features: FEATURES } }, numbered);
  return numbered.map(({ id }) => frames.find((frame) => frame.id === id));
};

const overHttp = (call) => (token, requests) =>
  Promise.all(requests.map(async ({ type, ...fields }) => (await call(token, type, fields)).frame));

const post = overHttp((token, type, fields) => server.post(token, type, fields));
const get = overHttp((token, type, fields) => {
  const query = Object.entries(fields).flatMap(([name, value]) => [value].flat().map((item) => [name, item]));
  return server.call(`/v1/${type}?${new URLSearchParams(query)}`, { token });
});

const sessions = {
  'WebSocket, JSON': webSocket(json),
  'WebSocket, protobuf': webSocket(protobuf),
  'long polling, JSON': longPoll(json),
  'long polling, protobuf': longPoll(protobuf),
};
const drivers = Object.fromEntries(Object.entries(sessions).map(([name, exchange]) => [name, onSession(exchange)]));

// ---- requests ----

const row = (name, fields) => ({ name, type: name.split(' ')[0], fields });
const inChat = (name, fields) => row(name, (f) => ({ chat: f.chat, ...fields }));
const onOwn = (name, fields) => row(name, (f) => ({ chat: f.chat, seq: f.own.seq, ...fields }));
const shared = rows.filter(({ via }) => !via);
const isRead = ({ type }) => shared.some((other) => other.type === type && other.get) || /^(heads|cards)$/.test(type);

const reads = [
  ...shared.filter(isRead),
  inChat('history with options', { from_start: true, messages_only: true, limit: 3 }),
  inChat('history with defaults', { before: 0, limit: 0, from_start: false }),
  inChat('history with the largest seq', { before: 2 ** 53 - 1 }),
  inChat('history with too high a limit', { limit: 201 }),
  inChat('history with two positions', { before: 3, after: 1 }),
  inChat('search for special characters', { query: TEXT }),
  row('chats of one kind', () => ({ kind: 'direct' })),
  row('heads of several chats', (f) => ({ chats: [f.chat, f.channel, 'unknown'] })),
  row('cards of several users', (f) => ({ users: [f.peer, f.member, 'a&b=c+d/e,f'] })),
  row('card of an invalid ID', () => ({ user: 'no id' })),
  row('members without a chat', () => ({})),
];

const writes = [
  inChat('send with special characters', { body: TEXT, metadata: METADATA }),
  inChat('send with empty metadata', { body: 'x', metadata: {} }),
  inChat('send with too much metadata', { body: 'x', metadata: { text: 'x'.repeat(9000) } }),
  inChat('send with defaults', { body: 'x', to: '', reply_to: 0, mentions: [], silent: false, content_type: '' }),
  inChat('send without a body', { body: '' }),
  inChat('send with too long a body', { body: 'x'.repeat(100001) }),
  inChat('send with an epoch', { body: 'x', epoch: '18446744073709551615' }),
  row('send with mentions', (f) => ({ chat: f.chat, body: 'x', mentions: [f.peer, f.member] })),
  onOwn('message.edit of the metadata', { metadata: METADATA, metadata_only: true }),
  inChat('chat.update of the metadata', { metadata: METADATA }),
  inChat('draft with special characters', { body: TEXT }),
  inChat('draft that is empty', { body: '' }),
  ...shared.filter((one) => !isRead(one) && !one.quietOnSession),
];

// ---- comparison ----

// Fields that belong to the transport or depend on the time of the request.
const VARYING = ['id', 'ignored_fields', 'inbox_head', 'server_time_ms', 'token_user', 'url'];
// Default values that JSON spells out, and that protobuf cannot encode.
const DEFAULTS = { kind: 'group', unread: 0, read_seq: 0, role: 'none' };

function comparable(value) {
  const isOmitted = (holder, key) =>
    holder[key] === DEFAULTS[key] || (holder.type && VARYING.includes(key)) || (holder.url && key === 'until_ms');
  return JSON.parse(
    JSON.stringify(value, function (key, field) {
      return isOmitted(this, key) ? undefined : field;
    }),
  );
}

// Also replaces the values that differ between two fixtures.
function anonymous(value, fixture) {
  const opaque = /(^|_)ms$|^(message_id|client_msg_id|ref|era|invite|invite_id)$/;
  const text = JSON.stringify(comparable(value), (key, field) => (opaque.test(key) ? typeof field : field));
  const chats = ['chat', 'emptyChat', 'invitation', 'channel'];
  const chatName = (id) => chats.find((name) => fixture[name] === id) ?? id[0];
  return JSON.parse(text.replaceAll(fixture.name, '').replace(/\b[dg]:\w{32}/g, chatName));
}

// Compares the results of `others` with the result of `reference`. Repeats them if the reference has changed meanwhile,
// because inboxes are updated asynchronously.
async function assertSame(reference, others, observe) {
  const results = {};
  const expected = await until('the result is stable', async () => {
    const first = await observe(reference);
    for (const [name, other] of Object.entries(others)) results[name] = await observe(other);
    return isDeepStrictEqual(first, await observe(reference)) && first;
  });
  for (const [name, result] of Object.entries(results)) assertSameParts(result, expected, name);
}

function assertSameParts(actual, expected, driver) {
  for (const key of Object.keys({ ...actual, ...expected }))
    assert.deepEqual({ [driver]: { [key]: actual[key] } }, { [driver]: { [key]: expected[key] } });
}

async function readAll(fixture, token, send) {
  const responses = await send(
    token,
    reads.map(({ type, fields }) => ({ type, ...fields(fixture) })),
  );
  const results = comparable(Object.fromEntries(reads.map(({ name }, i) => [name, responses[i]])));
  // Each session of this comparison is the latest use of a device, so only the form of that list can be the same.
  const [latest] = results.devices.devices ?? [];
  if (latest) results.devices.devices = [typeof latest.device, typeof latest.used_ms];
  return results;
}

// Resolves with the entries of the user's inbox, from the first one.
async function readInbox(token, exchange, features) {
  const { era } = (await sessions['WebSocket, JSON'](server, { token }, [])).frames.find(({ era }) => era);
  const { frames } = await exchange(server, { token, hello: { features, cursor: { era } } }, []);
  const entries = frames.filter(({ type }) => type === 'message');
  assert.ok(entries.some(({ attachments }) => attachments));
  return comparable(entries.map(({ seq, ...entry }) => ({ ...entry, seq: seq || undefined })));
}

// Sends every write to a new fixture. Resolves with the responses, and with what the user and the peer then see.
async function writeAll(credential, send) {
  const fixture = await Fixture.create(server, credential);
  const token = credential.token(fixture);
  const results = {};
  for (const [i, { name, type, fields }] of writes.entries())
    [results[name]] = await send(token, [{ type, client_msg_id: `write${i}`, ...fields(fixture) }]);
  for (const chat of ['chat', 'invitation']) {
    const { messages = [] } = await server.backend('history', { as: fixture.peer, chat: fixture[chat] });
    results[`history of ${chat}`] = messages;
  }
  results.own = await post(token, [{ type: 'blocks' }, { type: 'contacts' }, { type: 'card', user: fixture.user }]);
  return { fixture, token, results: anonymous(results, fixture) };
}

before(async () => {
  await server.start();
  await server.createKeys(
    credentials.filter(({ permissions, rejected }) => permissions && rejected),
    PERMISSIONS,
  );
});
after(() => server.stop());

const users = sized([], ['a read-only token', 'a token of a removed member', 'a token of a demoted owner']);
for (const name of ['a valid token', ...users]) {
  test(`every request has one result with ${name}`, async (t) => {
    const credential = credentials.find((one) => one.name === name);
    const { fixture, token, results: expected } = await writeAll(credential, post);

    await t.test('writes', () =>
      Promise.all(
        Object.entries(drivers).map(async ([driver, send]) =>
          assertSameParts((await writeAll(credential, send)).results, expected, driver),
        ),
      ),
    );
    await t.test('reads', () => assertSame(post, { ...drivers, GET: get }, (send) => readAll(fixture, token, send)));
    await t.test('the inbox', async () => {
      const reference = sessions['WebSocket, JSON'];
      await assertSame(reference, sessions, (exchange) => readInbox(token, exchange, FEATURES));
      await assertSame(reference, { SSE }, (exchange) => readInbox(token, exchange, ['edits']));
    });
  });
}

test("only a session stores the name in a token, and a name from `profile` outranks any token's", async () => {
  const user = 'named';
  const socket = drivers['WebSocket, JSON'];
  let sent = 0;
  async function senderName(send, name) {
    const token = server.sign({ sub: user, name, jti: `token${++sent}`, exp: Math.floor(Date.now() / 1000) + 3600 });
    const [{ chat }] = await send(token, [{ type: 'send', to: user, body: 'x', client_msg_id: `m${sent}` }]);
    return (await server.backend('history', { as: user, chat })).messages.at(-1).sender_name;
  }
  await server.backend('user.set', { user });
  assert.equal(await senderName(post, 'First'), 'First');
  assert.equal(await senderName(socket, 'Second'), 'Second');
  assert.equal(await senderName(post, 'Third'), 'Second');
  await server.backend('profile', { as: user, name: 'Chosen' });
  for (const send of [post, ...Object.values(drivers)]) assert.equal(await senderName(send, 'Fourth'), 'Chosen');
});
