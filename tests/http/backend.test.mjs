// Tests the backend API with the setting `users = known`: registering users, revoking tokens, and importing, exporting
// and erasing data. Also tests the daily quotas for directory lookups and uploads.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { startServer } from '../lib/server.mjs';

const keys = {};
let server;

// Unlike server.token(), `parley token` sets `iat`, which revocation depends on.
const token = (user) => server.command('token', user);

before(async () => {
  server = await startServer({
    settings: (data) => ({
      CLUSTER_USERS: 'known',
      EDGE_LOOKUPS: 250,
      MEDIA_DIR: join(data, 'media'),
      MEDIA_USER_MIB: 2,
    }),
  });
  keys.all = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,export,erase');
  keys.weak = server.command('key', 'make', 'weak', '--rights', 'read,send,manage,import');
  await server.reload('event=api_keys_read');
});

after(() => server.stop());

// Sends a POST request, or a GET request if there are no fields. `after` in the result is the Retry-After header.
async function call(key, type, fields) {
  const { status, headers, frame } = await server.call(key, type, fields);
  return { status, after: headers.get('retry-after'), ...frame };
}
async function callOk(...args) {
  const response = await call(...args);
  assert.equal(response.status, 200, JSON.stringify(response));
  return response;
}
async function assertRejected(status, reason, ...args) {
  const response = await call(...args);
  assert.equal(response.status, status, JSON.stringify(response));
  assert.match(response.message, reason);
  return response;
}
const card = async (user) => {
  const { status, after, type, ...shown } = await callOk(keys.all, `card?user=${user}`);
  return shown;
};

test('user.set registers a user and updates the profile', async () => {
  await assertRejected(404, /The user does not exist/, keys.all, 'card?user=ann');
  const ann = { user: 'ann', name: 'Ann', avatar: 'a/1', locale: 'de', zone: 'Europe/Berlin' };
  await callOk(keys.all, 'user.set', ann);
  assert.deepEqual(await card('ann'), ann);
  await callOk(keys.all, 'user.set', { user: 'ann', avatar: 'a/2' });
  assert.deepEqual(await card('ann'), { ...ann, avatar: 'a/2' });
  await callOk(keys.all, 'user.set', { user: 'ann', avatar: '', locale: null });
  const { avatar, ...rest } = ann;
  assert.deepEqual(await card('ann'), rest, 'an empty avatar clears it, and null changes nothing');
  await callOk(keys.all, 'user.set', ann);
  for (const user of ['bob', 'cyd', 'true']) await callOk(keys.all, 'user.set', { user });
  assert.deepEqual(await card('true'), { user: 'true' });
  await callOk(keys.all, 'send', { to: 'ann', client_msg_id: 'm', body: 'Welcome!' });
  await callOk(token('ann'), 'send', { to: 'app', client_msg_id: 'm', body: 'Thanks!' });
  // the user `app` counts as registered, although no user.set created it
  await callOk(token('bob'), 'send', { to: 'app', client_msg_id: 'm', body: 'Hello?' });
});

test('a message from or to an unknown user is rejected', async () => {
  await assertRejected(404, /User zeo does not exist/, keys.all, 'send', {
    as: 'zeo',
    to: 'ann',
    client_msg_id: 'z',
    body: 'hi',
  });
  await assertRejected(404, /User zeo does not exist/, keys.all, 'send', {
    as: 'ann',
    to: 'zeo',
    client_msg_id: 'z',
    body: 'hi',
  });
});

test('user.revoke revokes the tokens of a user, of a device or by jti', async () => {
  const old = token('cyd');
  await callOk(old, 'ping');
  await callOk(keys.all, 'user.revoke', { user: 'cyd' });
  await until('the token is revoked', async () => (await call(old, 'ping')).status === 401);
  await until('a newer token is accepted', async () => (await call(token('cyd'), 'ping')).status === 200);
  await callOk(keys.all, 'user.revoke', { user: 'cyd', device: 'phone' });
  assert.equal((await callOk(keys.all, 'user.revoke', { user: 'cyd', jti: 'a name' })).never_came, undefined);
  assert.equal(
    (await callOk(keys.all, 'user.revoke', { user: 'cdy' })).never_came,
    true,
    'an unknown user is reported',
  );
});

test('chat.import stores a batch of messages in order and stops at the first invalid one', async () => {
  const { chat } = await callOk(keys.all, 'chat.create', { as: 'ann', client_msg_id: 'i', members: ['bob'] });
  const old = Date.UTC(2019, 0, 1);
  const messages = Array.from({ length: 200 }, (_, i) => ({
    as: i % 2 ? 'bob' : 'ann',
    client_msg_id: `o-${i}`,
    body: `old ${i}`,
    ts_ms: old + i,
  }));
  const first = await callOk(keys.all, 'chat.import', { chat, messages: messages.slice(0, 50) });
  assert.deepEqual(
    first.messages.map(({ seq }) => seq),
    Array.from({ length: 50 }, (_, i) => i + 2),
  );
  // Message 60 replies to a missing message, so the import stops there.
  const wrong = messages.map((message, i) => (i === 60 ? { ...message, reply_to: 999 } : message));
  await assertRejected(404, /^messages\[60\]: /, keys.all, 'chat.import', { chat, messages: wrong });
  const all = await callOk(keys.all, 'chat.import', { chat, messages });
  assert.equal(all.messages.filter(({ dup }) => dup).length, 60);
  const page = await callOk(keys.all, `history?as=bob&chat=${encodeURIComponent(chat)}&limit=200`);
  assert.deepEqual(
    page.messages.map(({ body, sender, ts_ms }) => [body, sender, ts_ms]),
    messages.map(({ body, as, ts_ms }) => [body, as, ts_ms]),
  );
  await until('each message has the current name of its sender', async () => {
    const { messages: now } = await callOk(keys.all, `history?as=bob&chat=${encodeURIComponent(chat)}&limit=200`);
    return now.every(({ sender, sender_name }) => sender_name === { ann: 'Ann' }[sender]);
  });
  const listed = (await callOk(keys.all, 'chats?as=ann')).chats.find((one) => one.chat === chat);
  assert.deepEqual([listed.unread, listed.imported_ms], [0, old + 199]);
  assert.equal(all.warning, undefined);
  const one = (fields) => ({ chat, messages: [messages[0], { ...messages[1], client_msg_id: 'new', ...fields }] });
  await assertRejected(404, /^messages\[1\]: .*`reply_to`/, keys.all, 'chat.import', one({ reply_to: 999 }));
  const {
    messages: [, reply],
    warning,
  } = await callOk(keys.all, 'chat.import', one({ client_msg_id: 'reply', reply_to: 2 }));
  assert.equal(reply.seq, 202);
  assert.match(reply.warning, /^ts_ms: .* older than the one before it/);
  assert.match(warning, /^messages\[1\]: ts_ms: .* 1 of 2 messages/);
  await assertRejected(400, /messages: must not be empty/, keys.all, 'chat.import', { chat });
  await assertRejected(400, /messages: has 201 items; the limit is 200/, keys.all, 'chat.import', {
    chat,
    messages: [...messages, messages[0]],
  });
  await assertRejected(400, /^messages\[1\]: as: must be .*\bid\b/i, keys.all, 'chat.import', one({ as: 'b b' }));
  await assertRejected(400, /^messages\[1\]: as_name: /, keys.all, 'chat.import', one({ as_name: '\u0007' }));
  await assertRejected(400, /^messages\[1\]: ts_ms: /, keys.all, 'chat.import', one({ ts_ms: 0 }));
  await assertRejected(
    400,
    /^messages\[1\]: ts_ms: must be in milliseconds/,
    keys.all,
    'chat.import',
    one({ ts_ms: 1546300800 }),
  );
  await assertRejected(400, /^messages\[1\]: body: /, keys.all, 'chat.import', one({ body: '' }));
  await assertRejected(
    413,
    /^messages\[1\]: body: is 100001 characters long/,
    keys.all,
    'chat.import',
    one({ body: 'x'.repeat(100001) }),
  );
  await assertRejected(400, /^messages\[1\]: /, keys.all, 'chat.import', one({ ts_ms: Date.now() + 3600000 }));
  await assertRejected(413, /total bytes\): is \d+; the limit is 921600/, keys.all, 'chat.import', {
    chat,
    messages: messages.slice(0, 12).map((m) => ({ ...m, body: 'x'.repeat(90000) })),
  });
  await assertRejected(403, /^messages\[0\]: This API key lacks the `as` permission/, keys.weak, 'chat.import', {
    chat,
    messages,
  });
  await callOk(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'now', body: 'now' });
  await assertRejected(403, /^messages\[1\]: ts_ms: .* already has new messages/, keys.all, 'chat.import', one({}));
});

test('an imported direct chat is created by its first message', async () => {
  for (const name of ['Eva', 'Ivo']) await callOk(keys.all, 'user.set', { user: name.toLowerCase(), name });
  const first = { as: 'eva', to: 'ivo', client_msg_id: 'o-1', body: 'old', ts_ms: Date.UTC(2019, 0, 1) };
  const { chat } = await callOk(keys.all, 'send', first);
  await callOk(keys.all, 'chat.import', {
    chat,
    messages: [
      { ...first, to: undefined },
      { as: 'ivo', client_msg_id: 'o-2', body: 'older?', ts_ms: first.ts_ms + 1 },
    ],
  });
  const { messages } = await callOk(keys.all, `history?as=ivo&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.map(({ sender, body }) => [sender, body]),
    [
      ['eva', 'old'],
      ['ivo', 'older?'],
    ],
  );
});

test('cards returns the registered users of an address book, up to the daily quota', async () => {
  const userToken = token('bob');
  const found = await callOk(userToken, 'cards', { users: ['zeo', 'cyd', 'ann'] });
  assert.deepEqual(found.cards.map(({ user }) => user).sort(), ['ann', 'cyd']);
  assert.deepEqual(
    found.cards.find(({ user }) => user === 'ann'),
    await card('ann'),
  );
  const many = Array.from({ length: 200 }, (_, i) => `n${i}`);
  assert.equal((await callOk(userToken, 'cards', { users: many })).cards, undefined);
  await callOk(userToken, 'cards', { users: many }); // repeating a lookup does not count towards the quota
  const limited = await assertRejected(429, /./, userToken, 'cards', { users: many.map((id) => `${id}x`) });
  assert.ok(limited.after > 86000 && limited.after <= 86400, limited.after);
  assert.equal((await callOk(keys.all, 'cards', { users: many })).type, 'cards'); // the backend has no quota
  for (let left = 250 - 203; left > 0; left--) assert.equal((await call(userToken, `card?user=m${left}`)).status, 404);
  // `card` shares the quota of `cards`
  for (const user of ['ann', 'zeo']) await assertRejected(429, /./, userToken, `card?user=${user}`);
  await callOk(userToken, 'card?user=bob'); // the user's own profile is exempt
  await assertRejected(400, /users: must be a valid ID/, userToken, 'cards', { users: ['a b'] });
  await assertRejected(400, /users: must not be empty/, userToken, 'cards', {});
  await assertRejected(400, /users: has 201 items; the limit is 200/, userToken, 'cards', { users: [...many, 'ann'] });
});

test('uploads are limited by a daily quota per user', async () => {
  const userToken = token('ann');
  const file = (size) => ({ to: 'bob', content_type: 'image/png', size });
  await callOk(userToken, 'upload', file(1 << 20));
  await callOk(userToken, 'upload', file(1 << 20));
  const limited = await assertRejected(429, /./, userToken, 'upload', file(1));
  assert.ok(limited.after > 86000, limited.after);
  await assertRejected(
    400,
    /daily upload quota\): is 3145728; the limit is 2097152/,
    userToken,
    'upload',
    file(3 << 20),
  );
  await callOk(token('bob'), 'upload', file(1 << 20));
  await callOk(keys.all, 'upload', { as: 'ann', ...file(3 << 20) }); // the backend has no quota
});

async function exported(user) {
  const lines = [];
  let state = 0,
    pages = 0,
    next = '';
  do {
    const page = await callOk(keys.all, `user.export?user=${user}&after=${encodeURIComponent(next)}`);
    lines.push(...(page.messages ?? []));
    state += page.state ? 1 : 0;
    next = page.next;
    pages++;
  } while (next);
  return { lines, state, pages };
}

test('user.export returns everything that a user wrote, and user.erase removes it', async () => {
  for (let i = 0; i < 5; i++) {
    const { chat } = await callOk(keys.all, 'chat.create', { as: 'cyd', client_msg_id: `e-${i}`, members: ['ann'] });
    for (const as of ['ann', 'cyd'])
      await callOk(keys.all, 'send', { as, chat, client_msg_id: `said-${i}`, body: `from ${as} ${i}` });
  }
  const { lines, state, pages } = await exported('ann');
  assert.ok(state >= 1);
  assert.ok(pages <= 3, `${pages} pages for a few short chats`);
  assert.ok(lines.every(({ sender, body }) => sender === 'ann' || !body));
  assert.equal(
    lines.filter(({ sender, kind, users }) => sender === 'cyd' && kind === 'created' && users[0] === 'ann').length,
    5,
  );
  const bodies = lines.map(({ body }) => body).filter(Boolean);
  assert.equal(bodies.filter((body) => body.startsWith('from ann')).length, 5);
  assert.equal(bodies.filter((body) => body.startsWith('old')).length, 100);
  assert.equal(new Set(bodies).size, bodies.length);
  assert.equal((await callOk(keys.all, 'user.erased?user=ann')).began_ms, undefined);
  const userToken = token('ann');
  const erasure = await callOk(keys.all, 'user.erase', { user: 'ann' });
  assert.equal(erasure.type, 'user.erased');
  assert.ok(erasure.began_ms > 0);
  await until('the erasure is complete', async () => (await callOk(keys.all, 'user.erased?user=ann')).done);
  assert.deepEqual(
    (await exported('ann')).lines.filter(({ body }) => body),
    [],
  );
  await assertRejected(404, /The user does not exist/, keys.all, 'card?user=ann');
  await until('the token is revoked', async () => (await call(userToken, 'ping')).status === 401);
  await callOk(keys.all, 'user.erase', { user: 'ann' }); // idempotent
  for (const type of ['user.export', 'user.erase'])
    assert.match(server.log, new RegExp(`event=audit by=key:backend as=default/app action=${type} on=ann result=200`));
});

test('each backend request checks its permission, HTTP method and fields', async () => {
  const types = {
    'user.set': 'users',
    'user.revoke': 'users',
    'user.erase': 'erase',
    'user.erased': 'erase',
    'user.export': 'export',
  };
  for (const [type, permission] of Object.entries(types)) {
    await assertRejected(403, new RegExp(`lacks the \`${permission}\` permission`), keys.weak, type, { user: 'bob' });
    await assertRejected(
      403,
      new RegExp(`requires an API key with the \`${permission}\` permission`),
      token('bob'),
      type,
      {
        user: 'bob',
      },
    );
    await assertRejected(400, /user: must be .*\bid\b/i, keys.all, type, { user: 'b b' });
  }
  await assertRejected(403, /requires an API key with the `import` permission/, token('bob'), 'chat.import', {
    chat: 'c',
  });
  for (const type of ['user.set', 'user.revoke', 'user.erase'])
    await assertRejected(405, /POST/, keys.all, `${type}?user=bob`);
  await assertRejected(400, /name: /, keys.all, 'user.set', { user: 'bob', name: 'x'.repeat(65) });
  await assertRejected(400, /zone: /, keys.all, 'user.set', { user: 'bob', zone: 'Berlin, perhaps' });
  await assertRejected(400, /device, jti/, keys.all, 'user.revoke', { user: 'bob', device: 'd', jti: 'j' });
  await assertRejected(400, /device: /, keys.all, 'user.revoke', { user: 'bob', device: 'd d' });
  for (const after of ['x', 'm.0.1.', 'c.0.0.a b', 's.1.x.', 'q.0.0.'])
    await assertRejected(400, /after: /, keys.all, 'user.export', { user: 'bob', after });
});
