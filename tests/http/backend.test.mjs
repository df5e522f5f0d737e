// Tests the backend API with `users = known`: registering users, revoking tokens, and importing, exporting and erasing
// data. Also tests the daily quotas for directory lookups and uploads.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const data = mkdtempSync(join(tmpdir(), 'parley-backend-'));
const keys = {};
let port,
  server,
  log = '';

const command = (...args) =>
  execFileSync(parley, [...args, '--data', data], { encoding: 'utf8', stdio: 'pipe' }).trim();
const token = (user) => command('token', user);

before(async () => {
  port = await freePort(0);
  const env = {
    ...process.env,
    PARLEY_CLUSTER_USERS: 'known',
    PARLEY_EDGE_LOOKUPS: 250,
    PARLEY_MEDIA_DIR: join(data, 'media'),
    PARLEY_MEDIA_USER_MIB: 2,
  };
  server = run(parley, ['serve', '--data', data, '--port', port], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  server.stderr.setEncoding('utf8').on('data', (text) => (log += text));
  await until(
    'parley serve answers',
    () =>
      fetch(`http://127.0.0.1:${port}/healthz`).then(
        (r) => r.ok,
        () => false,
      ),
    60000,
    () => log,
  );
  keys.all = command('key', 'make', 'backend', '--rights', 'read,send,manage,import,as,users,export,erase');
  keys.weak = command('key', 'make', 'weak', '--rights', 'read,send,manage,import');
  server.kill('SIGHUP');
  await until(
    'keys are read',
    () => log.includes('event=api_keys_read'),
    60000,
    () => log,
  );
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(data, { recursive: true, force: true });
});

// Sends a POST request, or a GET request if there are no fields. `after` in the result is the Retry-After header.
async function ask(key, type, fields) {
  const answer = await fetch(`http://127.0.0.1:${port}/v1/${type}`, {
    method: fields ? 'POST' : 'GET',
    headers: { Authorization: `Bearer ${key}` },
    body: fields && JSON.stringify(fields),
  });
  return { status: answer.status, after: answer.headers.get('retry-after'), ...(await answer.json()) };
}
async function good(...args) {
  const answer = await ask(...args);
  assert.equal(answer.status, 200, JSON.stringify(answer));
  return answer;
}
async function refused(status, why, ...args) {
  const answer = await ask(...args);
  assert.equal(answer.status, status, JSON.stringify(answer));
  assert.match(answer.message, why);
  return answer;
}
const card = async (user) => {
  const { status, after, type, ...shown } = await good(keys.all, `card?user=${user}`);
  return shown;
};

test('user.set registers a user and updates the profile', async () => {
  await refused(404, /There is no such user/, keys.all, 'card?user=ann');
  const ann = { user: 'ann', name: 'Ann', avatar: 'a/1', locale: 'de', zone: 'Europe/Berlin' };
  await good(keys.all, 'user.set', ann);
  assert.deepEqual(await card('ann'), ann);
  await good(keys.all, 'user.set', { user: 'ann', avatar: 'a/2' });
  assert.deepEqual(await card('ann'), { ...ann, avatar: 'a/2' });
  await good(keys.all, 'user.set', { user: 'ann', avatar: '', locale: null });
  const { avatar, ...rest } = ann;
  assert.deepEqual(await card('ann'), rest, 'an empty avatar clears it, and null changes nothing');
  await good(keys.all, 'user.set', ann);
  for (const user of ['bob', 'cyd', 'true']) await good(keys.all, 'user.set', { user });
  assert.deepEqual(await card('true'), { user: 'true' });
  await good(keys.all, 'send', { to: 'ann', client_msg_id: 'm', body: 'Welcome!' });
  await good(token('ann'), 'send', { to: 'app', client_msg_id: 'm', body: 'Thanks!' });
  await good(token('bob'), 'send', { to: 'app', client_msg_id: 'm', body: 'Hello?' }); // the app is registered too
});

test('a message from or to an unknown user is rejected', async () => {
  await refused(404, /There is no such user: zeo/, keys.all, 'send', {
    as: 'zeo',
    to: 'ann',
    client_msg_id: 'z',
    body: 'hi',
  });
  await refused(404, /There is no such user: zeo/, keys.all, 'send', {
    as: 'ann',
    to: 'zeo',
    client_msg_id: 'z',
    body: 'hi',
  });
});

test('user.revoke revokes the tokens of a user, of a device or by jti', async () => {
  const old = token('cyd');
  await good(old, 'ping');
  await good(keys.all, 'user.revoke', { user: 'cyd' });
  await until('the token is revoked', async () => (await ask(old, 'ping')).status === 401);
  await until('a newer token is accepted', async () => (await ask(token('cyd'), 'ping')).status === 200);
  await good(keys.all, 'user.revoke', { user: 'cyd', device: 'phone' });
  assert.equal((await good(keys.all, 'user.revoke', { user: 'cyd', jti: 'a name' })).never_came, undefined);
  assert.equal((await good(keys.all, 'user.revoke', { user: 'cdy' })).never_came, true, 'an unknown user is reported');
});

test('chat.import stores a batch of messages in order and stops at the first invalid one', async () => {
  const { chat } = await good(keys.all, 'chat.create', { as: 'ann', client_msg_id: 'i', members: ['bob'] });
  const old = Date.UTC(2019, 0, 1);
  const messages = Array.from({ length: 200 }, (_, i) => ({
    as: i % 2 ? 'bob' : 'ann',
    client_msg_id: `o-${i}`,
    body: `old ${i}`,
    ts_ms: old + i,
  }));
  const first = await good(keys.all, 'chat.import', { chat, messages: messages.slice(0, 50) });
  assert.deepEqual(
    first.messages.map(({ seq }) => seq),
    Array.from({ length: 50 }, (_, i) => i + 2),
  );
  // Message 60 is from a non-member, so the import stops there.
  const wrong = messages.with(60, { ...messages[60], as: 'cyd' });
  await refused(404, /^messages\[60\]: /, keys.all, 'chat.import', { chat, messages: wrong });
  const all = await good(keys.all, 'chat.import', { chat, messages });
  assert.equal(all.messages.filter(({ dup }) => dup).length, 60);
  const page = await good(keys.all, `history?as=bob&chat=${encodeURIComponent(chat)}&limit=200`);
  assert.deepEqual(
    page.messages.map(({ body, sender, ts_ms }) => [body, sender, ts_ms]),
    messages.map(({ body, as, ts_ms }) => [body, as, ts_ms]),
  );
  await until('each message has the current name of its sender', async () => {
    const { messages: now } = await good(keys.all, `history?as=bob&chat=${encodeURIComponent(chat)}&limit=200`);
    return now.every(({ sender, sender_name }) => sender_name === { ann: 'Ann' }[sender]);
  });
  assert.equal((await good(keys.all, 'chats?as=ann')).chats.find((one) => one.chat === chat).unread, 0);
  const one = (fields) => ({ chat, messages: [messages[0], { ...messages[1], client_msg_id: 'new', ...fields }] });
  await refused(404, /^messages\[1\]: .*`reply_to`/, keys.all, 'chat.import', one({ reply_to: 999 }));
  const {
    messages: [, reply],
  } = await good(keys.all, 'chat.import', one({ client_msg_id: 'reply', reply_to: 2 }));
  assert.equal(reply.seq, 202);
  await refused(400, /messages: 1 to 200/, keys.all, 'chat.import', { chat });
  await refused(400, /messages: 1 to 200/, keys.all, 'chat.import', { chat, messages: [...messages, messages[0]] });
  await refused(400, /^messages\[1\]: as: must be an id/, keys.all, 'chat.import', one({ as: 'b b' }));
  await refused(400, /^messages\[1\]: as_name: /, keys.all, 'chat.import', one({ as_name: '\u0007' }));
  await refused(400, /^messages\[1\]: ts_ms: /, keys.all, 'chat.import', one({ ts_ms: 0 }));
  await refused(
    400,
    /^messages\[1\]: ts_ms: must be milliseconds/,
    keys.all,
    'chat.import',
    one({ ts_ms: 1546300800 }),
  );
  await refused(400, /^messages\[1\]: body: /, keys.all, 'chat.import', one({ body: '' }));
  await refused(413, /^messages\[1\]: The text is longer/, keys.all, 'chat.import', one({ body: 'x'.repeat(100001) }));
  await refused(400, /^messages\[1\]: /, keys.all, 'chat.import', one({ ts_ms: Date.now() + 3600000 }));
  await refused(413, /at most 900 KiB/, keys.all, 'chat.import', {
    chat,
    messages: messages.slice(0, 12).map((m) => ({ ...m, body: 'x'.repeat(90000) })),
  });
  await refused(403, /^messages\[0\]: this API key lacks the right `as`/, keys.weak, 'chat.import', { chat, messages });
  await good(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'now', body: 'now' });
  await refused(403, /^messages\[1\]: ts_ms: people have written/, keys.all, 'chat.import', one({}));
});

test('an imported direct chat is created by its first message', async () => {
  for (const name of ['Eva', 'Ivo']) await good(keys.all, 'user.set', { user: name.toLowerCase(), name });
  const first = { as: 'eva', to: 'ivo', client_msg_id: 'o-1', body: 'old', ts_ms: Date.UTC(2019, 0, 1) };
  const { chat } = await good(keys.all, 'send', first);
  await good(keys.all, 'chat.import', {
    chat,
    messages: [
      { ...first, to: undefined },
      { as: 'ivo', client_msg_id: 'o-2', body: 'older?', ts_ms: first.ts_ms + 1 },
    ],
  });
  const { messages } = await good(keys.all, `history?as=ivo&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.map(({ sender, body }) => [sender, body]),
    [
      ['eva', 'old'],
      ['ivo', 'older?'],
    ],
  );
});

test('cards returns the registered users of an address book, up to the daily quota', async () => {
  const mine = token('bob');
  const found = await good(mine, 'cards', { users: ['zeo', 'cyd', 'ann'] });
  assert.deepEqual(found.cards.map(({ user }) => user).sort(), ['ann', 'cyd']);
  assert.deepEqual(
    found.cards.find(({ user }) => user === 'ann'),
    await card('ann'),
  );
  const many = Array.from({ length: 200 }, (_, i) => `n${i}`);
  assert.equal((await good(mine, 'cards', { users: many })).cards, undefined);
  await good(mine, 'cards', { users: many }); // a repeated lookup is free
  const late = await refused(429, /./, mine, 'cards', { users: many.map((id) => `${id}x`) });
  assert.ok(late.after > 86000 && late.after <= 86400, late.after);
  assert.equal((await good(keys.all, 'cards', { users: many })).type, 'cards'); // the backend has no quota
  for (let left = 250 - 203; left > 0; left--) assert.equal((await ask(mine, `card?user=m${left}`)).status, 404);
  for (const user of ['ann', 'zeo']) await refused(429, /./, mine, `card?user=${user}`); // same quota
  await good(mine, 'card?user=bob'); // the user's own profile is exempt
  await refused(400, /users: must be ids/, mine, 'cards', { users: ['a b'] });
  await refused(400, /users: 1 to 200/, mine, 'cards', {});
  await refused(400, /users: 1 to 200/, mine, 'cards', { users: [...many, 'ann'] });
});

test('uploads are limited by a daily quota per user', async () => {
  const mine = token('ann');
  const file = (size) => ({ to: 'bob', content_type: 'image/png', size });
  await good(mine, 'upload', file(1 << 20));
  await good(mine, 'upload', file(1 << 20));
  const late = await refused(429, /./, mine, 'upload', file(1));
  assert.ok(late.after > 86000, late.after);
  await refused(400, /more than a user may upload in a day/, mine, 'upload', file(3 << 20));
  await good(token('bob'), 'upload', file(1 << 20));
  await good(keys.all, 'upload', { as: 'ann', ...file(3 << 20) }); // the backend has no quota
});

async function exported(user) {
  const lines = [];
  let state = 0,
    pages = 0,
    next = '';
  do {
    const page = await good(keys.all, `user.export?user=${user}&after=${encodeURIComponent(next)}`);
    lines.push(...(page.messages ?? []));
    state += page.state ? 1 : 0;
    next = page.next;
    pages++;
  } while (next);
  return { lines, state, pages };
}

test('user.export returns everything that a user wrote, and user.erase removes it', async () => {
  for (let i = 0; i < 5; i++) {
    const { chat } = await good(keys.all, 'chat.create', { as: 'cyd', client_msg_id: `e-${i}`, members: ['ann'] });
    for (const as of ['ann', 'cyd'])
      await good(keys.all, 'send', { as, chat, client_msg_id: `said-${i}`, body: `from ${as} ${i}` });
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
  assert.equal((await good(keys.all, 'user.erased?user=ann')).began_ms, undefined);
  const mine = token('ann');
  const told = await good(keys.all, 'user.erase', { user: 'ann' });
  assert.equal(told.type, 'user.erased');
  assert.ok(told.began_ms > 0);
  await until('the erasure is complete', async () => (await good(keys.all, 'user.erased?user=ann')).done);
  assert.deepEqual(
    (await exported('ann')).lines.filter(({ body }) => body),
    [],
  );
  await refused(404, /no such user/, keys.all, 'card?user=ann');
  await until('the token is revoked', async () => (await ask(mine, 'ping')).status === 401);
  await good(keys.all, 'user.erase', { user: 'ann' }); // idempotent
  for (const type of ['user.export', 'user.erase'])
    assert.match(log, new RegExp(`event=audit by=key:backend as=default/app action=${type} on=ann result=200`));
});

test('each backend request checks its permission, HTTP method and fields', async () => {
  const types = {
    'user.set': 'users',
    'user.revoke': 'users',
    'user.erase': 'erase',
    'user.erased': 'erase',
    'user.export': 'export',
  };
  for (const [type, right] of Object.entries(types)) {
    await refused(403, new RegExp(`lacks the \`${right}\` permission`), keys.weak, type, { user: 'bob' });
    await refused(403, new RegExp(`requires an API key with the \`${right}\` permission`), token('bob'), type, {
      user: 'bob',
    });
    await refused(400, /user: must be an id/, keys.all, type, { user: 'b b' });
  }
  await refused(403, /only with an API key that has the right `import`/, token('bob'), 'chat.import', { chat: 'c' });
  for (const type of ['user.set', 'user.revoke', 'user.erase'])
    await refused(405, /POST/, keys.all, `${type}?user=bob`);
  await refused(400, /name: /, keys.all, 'user.set', { user: 'bob', name: 'x'.repeat(65) });
  await refused(400, /zone: /, keys.all, 'user.set', { user: 'bob', zone: 'Berlin, perhaps' });
  await refused(400, /device, jti/, keys.all, 'user.revoke', { user: 'bob', device: 'd', jti: 'j' });
  await refused(400, /device: /, keys.all, 'user.revoke', { user: 'bob', device: 'd d' });
  for (const after of ['x', 'm.0.1.', 'c.0.0.a b', 's.1.x.', 'q.0.0.'])
    await refused(400, /after: /, keys.all, 'user.export', { user: 'bob', after });
});
