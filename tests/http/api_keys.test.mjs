// Tests API keys: `parley key`, acting as a user, permissions, revocation and the audit log. Also tests read-only user
// tokens.
import assert from 'node:assert/strict';
import { chmodSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT } from 'jose';
import { until } from '../lib/cluster.mjs';
import '../lib/crypto.mjs';
import { startServer } from '../lib/server.mjs';

const keys = {};
let server, file;

const command = (...args) => server.command('key', ...args);

// Sends SIGHUP, and waits until the server has logged both `event` and the audit record of the reload.
async function reload(event = 'api_keys_read') {
  const from = server.log.length;
  await server.reload(`event=${event}`);
  await server.logged(/ by=SIGHUP action=reload on=keys .*\n/, from);
}

before(async () => {
  server = await startServer({ settings: { LOG_LEVEL: 'debug' } });
  file = join(server.data, 'api.keys');
  keys.all = command('make', 'backend', '--rights', 'read,send,manage,as');
  keys.bot = command('make', 'bot', '--rights', 'send', '--user', 'shop');
  keys.reader = command('make', 'reader', '--rights', 'read,as');
  keys.import = command('make', 'importer', '--rights', 'read,import,as');
  await reload();
});

after(() => server.stop());

const call = async (key, type, fields, query = '') => {
  const { status, frame } = await server.call(key, type + query, fields);
  return { status, ...frame };
};
const callOk = async (...args) => {
  const response = await call(...args);
  assert.equal(response.status, 200, JSON.stringify(response));
  return response;
};

test('a backend sends and reads messages on behalf of users', async () => {
  const message = { as: 'ann', as_name: 'Ann', to: 'bob', client_msg_id: 'k-1', body: 'hi' };
  const { chat, seq } = await callOk(keys.all, 'send', message);
  assert.equal((await callOk(keys.all, 'send', message)).dup, true);
  assert.equal((await call(keys.all, 'send', { ...message, body: 'ho' })).name, 'conflict');
  await callOk(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'k-1', body: 'hi, too' });
  const { messages } = await callOk(keys.reader, 'history', undefined, `?as=bob&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.map(({ sender, sender_name, body }) => [sender, sender_name, body]),
    [
      ['ann', 'Ann', 'hi'],
      ['bob', undefined, 'hi, too'],
    ],
  );
  await callOk(keys.all, 'read', { as: 'bob', chat, seq });
  assert.equal((await callOk(keys.reader, 'chats', undefined, '?as=ann')).chats[0].peer, 'bob');
  // A key that acts as cyd can read only cyd's chats, and cyd is not a member of this one.
  assert.equal((await call(keys.reader, 'history', undefined, `?as=cyd&chat=${encodeURIComponent(chat)}`)).status, 404);
});

test('without `as`, a key creates chats, manages members and sends messages as the app', async () => {
  const { chat } = await callOk(keys.all, 'chat.create', {
    client_msg_id: 'g-1',
    name: 'Order 17',
    members: ['ann', 'bob'],
  });
  assert.equal(
    (await callOk(keys.all, 'chat.create', { client_msg_id: 'g-1', name: 'Order 17', members: ['ann', 'bob'] })).chat,
    chat,
  );
  await callOk(keys.all, 'send', { chat, client_msg_id: 'g-2', as_name: 'The shop', body: 'It is on its way.' });
  await callOk(keys.all, 'chat.add', { chat, client_msg_id: 'g-3', members: ['cyd'] });
  await callOk(keys.all, 'chat.remove', { chat, client_msg_id: 'g-4', members: ['bob'] });
  const { members } = await callOk(keys.all, 'members', undefined, `?chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    members.map(({ user, role }) => [user, role]),
    [
      ['ann', 'member'],
      ['app', 'owner'],
      ['cyd', 'member'],
    ],
  );
  const { messages } = await callOk(keys.all, 'history', undefined, `?as=cyd&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.filter(({ body }) => body).map(({ sender, sender_name }) => [sender, sender_name]),
    [['app', 'The shop']],
  );
  await callOk(keys.bot, 'send', { to: 'ann', client_msg_id: 'b-1', body: 'Welcome!' });
  assert.ok((await callOk(keys.reader, 'chats', undefined, '?as=ann')).chats.some(({ peer }) => peer === 'shop'));
});

test('imported history keeps its timestamps and senders and does not count as unread', async () => {
  const old = Date.UTC(2019, 0, 1);
  const { chat } = await callOk(keys.all, 'chat.create', { client_msg_id: 'i-1', as: 'ann', members: ['bob'] });
  const message = (i) => ({
    as: i % 2 ? 'bob' : 'ann',
    chat,
    client_msg_id: `old-${i}`,
    body: `old ${i}`,
    ts_ms: old + i * 1000,
  });
  for (let i = 0; i < 6; i++) await callOk(keys.import, 'send', message(i));
  assert.equal((await callOk(keys.import, 'send', message(5))).dup, true); // an import is idempotent
  const { messages } = await callOk(
    keys.import,
    'history',
    undefined,
    `?as=bob&chat=${encodeURIComponent(chat)}&after=1`,
  );
  assert.deepEqual(
    messages.map(({ sender, body, ts_ms }) => [sender, body, ts_ms]),
    [0, 1, 2, 3, 4, 5].map((i) => [i % 2 ? 'bob' : 'ann', `old ${i}`, old + i * 1000]),
  );
  const unread = async () =>
    (await callOk(keys.import, 'chats', undefined, '?as=ann')).chats.find((one) => one.chat === chat).unread;
  assert.equal(await unread(), 0);
  const assertRejected = async (key, fields, status, reason) => {
    const response = await call(key, 'send', { ...message(9), ...fields });
    assert.equal(response.status, status, JSON.stringify(response));
    assert.match(response.message, reason);
  };
  await assertRejected(keys.all, {}, 403, /lacks the `import` permission/);
  await assertRejected(server.token('bob'), {}, 403, /requires an API key/);
  await assertRejected(keys.import, { ts_ms: undefined }, 403, /lacks the `send` permission/);
  await assertRejected(keys.import, { ts_ms: Date.now() + 3600000 }, 400, /./);
  await assertRejected(keys.import, { silent: true }, 400, /cannot be combined/);
  await assertRejected(keys.import, { as: undefined }, 404, /./);
  await callOk(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'new', body: 'new' });
  assert.equal(await unread(), 1);
  await assertRejected(keys.import, {}, 403, /already has new messages/);
});

test('a request is rejected if the API key is invalid or lacks a permission', async () => {
  const rows = [
    [
      await call(keys.bot, 'send', { as: 'ann', to: 'bob', client_msg_id: 'r', body: 'x' }),
      403,
      /lacks the `as` permission/,
    ],
    [await call(keys.bot, 'chats'), 403, /lacks the `read` permission/],
    [
      await call(keys.bot, 'chat.create', { client_msg_id: 'r', members: ['ann'] }),
      403,
      /lacks the `manage` permission/,
    ],
    [
      await call(keys.reader, 'send', { as: 'ann', to: 'bob', client_msg_id: 'r', body: 'x' }),
      403,
      /lacks the `send` permission/,
    ],
    [await call(keys.reader, 'read.all', { as: 'ann' }), 403, /lacks the `manage` permission/],
    [
      await call(keys.all, 'send', { as: 'a b', to: 'bob', client_msg_id: 'r', body: 'x' }),
      400,
      /as: must be .*\bid\b/i,
    ],
    [await call(keys.all, 'send', { as: '', to: 'bob', client_msg_id: 'r', body: 'x' }), 400, /as: must be .*\bid\b/i],
    [await call(keys.all, 'send', { as: 7, to: 'bob', client_msg_id: 'r', body: 'x' }), 400, /as must be a string/],
    [
      await call(keys.all, 'send', { as_name: 'x'.repeat(65), to: 'bob', client_msg_id: 'r', body: 'x' }),
      400,
      /as_name: is 65 characters long; the limit is 64/,
    ],
    [await call(keys.all, 'send', { to: 'bob', client_msg_id: 'r', body: 'x' }, '?as=ann'), 400, /fields in the body/],
    [await call(keys.all, 'poll', { type: 'hello', device: 'd' }), 401, /connections need a user token/],
    [await call(`${keys.all}0`, 'chats'), 401, /unknown or has been revoked/],
    [
      await call(
        keys.all.replace(/.$/, (last) => (last === '0' ? '1' : '0')),
        'chats',
      ),
      401,
      /API key is unknown/,
    ],
    [await call(keys.all.replace('backend', 'nobody'), 'chats'), 401, /API key is unknown/],
    [await call('parley_', 'chats'), 401, /not a JWT/],
  ];
  for (const [response, status, reason] of rows) {
    assert.equal(response.status, status, JSON.stringify(response));
    assert.match(response.message, reason);
  }
});

test('forwarding needs both the read and the send permission', async () => {
  const { chat, seq } = await callOk(keys.all, 'send', {
    as: 'ann',
    to: 'shop',
    client_msg_id: 'f-1',
    body: 'my address',
  });
  const forward = { to: 'eve', client_msg_id: 'f-2', forward: { chat, seq } };
  for (const [key, fields, right] of [
    [keys.bot, forward, 'read'],
    [keys.reader, { ...forward, as: 'shop', app_user: true }, 'send'],
    [keys.all, { ...forward, as: 'shop', app_user: true, ts_ms: Date.UTC(2019, 0, 1) }, 'import'],
  ]) {
    const { status, message } = await call(key, 'send', fields);
    assert.deepEqual([status, message], [403, `This API key lacks the \`${right}\` permission.`]);
  }
  await callOk(keys.all, 'profile', { as: 'shop', app_user: true, name: 'The shop' });
  const ack = await callOk(keys.all, 'send', { ...forward, as: 'shop', app_user: true });
  const { messages } = await callOk(keys.reader, 'history', undefined, `?as=eve&chat=${encodeURIComponent(ack.chat)}`);
  assert.ok(!ack.dup);
  assert.deepEqual(
    messages.map(({ sender_name, body }) => [sender_name, body]),
    [['The shop', 'my address']],
  );
});

test("a request names a key's user only with app_user, also after the key's revocation", async () => {
  const key = command('make', 'gdpr', '--rights', 'read,send,import,as,users,export,erase');
  command('make', 'retired', '--rights', 'send', '--user', 'old-bot');
  command('revoke', 'retired');
  await reload();
  const { chat } = await callOk(keys.bot, 'send', { to: 'ann', client_msg_id: 'named', body: 'Your code is 1234' });
  const old = { client_msg_id: 'old', ts_ms: Date.UTC(2019, 0, 1), body: 'old' };
  for (const user of ['app', 'shop', 'old-bot']) {
    for (const [type, fields] of [
      ['chats', { as: user }],
      ['chats', { as: user, app_user: false }],
      [`chats?as=${user}`],
      ['chat.import', { chat, as: 'ann', messages: [old, { ...old, as: user }] }],
      ['account.logout', { as: user, all: true }],
      ...['user.export', 'user.erase', 'user.ban'].map((type) => [type, { user }]),
    ]) {
      const { name, message } = await call(key, type, fields);
      assert.equal(name, 'denied', `${type} for ${user}`);
      assert.match(message, RegExp(`: ${user} is the user of an API key. Set app_user`));
    }
  }
  const { messages } = await callOk(key, `history?as=shop&app_user=true&chat=${encodeURIComponent(chat)}`);
  assert.equal(messages.at(-1).body, 'Your code is 1234');
  assert.equal((await call(key, 'chats', { as: 'shop', app_user: 'true' })).name, 'malformed');
  await callOk(key, 'user.set', { user: 'old-bot', name: 'Old bot' });
  await callOk(key, 'user.ban', { user: 'old-bot', off: true, app_user: true });
  await callOk(key, 'user.export', { user: 'shop', app_user: true });

  const exporting = ['user', 'export', '--user', 'shop', '--to', join(server.data, 'shop.jsonl')];
  for (const args of [exporting, ['user', 'erase', '--user', 'shop']])
    assert.throws(() => server.command(...args), /shop is the user of an API key. Pass --app/);
  server.command(...exporting, '--app');
  await callOk(key, 'user.erase', { user: 'old-bot', app_user: true });
  command('revoke', 'gdpr');
});

test('`key make --user` refuses an ID that is in use, but works for a rotation, a bot, and offline', async (t) => {
  const own = await startServer({ settings: { CLUSTER_TENANTS: 'default org-*' } });
  t.after(() => own.stop());
  const make = (name, user, ...args) => own.command('key', 'make', name, '--rights', 'send', '--user', user, ...args);
  make('early', 'early-bot', '--tenant', 'org-*'); // the server may not have indexed its tenants yet
  own.command('key', 'revoke', 'early');
  const ann = own.token('ann', { tenant: 'org-2' });
  const send = async (token, to) => (await own.call(token, 'send', { to, client_msg_id: to, body: 'hi' })).status;
  await own.call(ann, 'profile', { name: 'Ann' });
  await send(ann, 'bob');
  await own.until('Bob has the chat', async () => {
    return (await own.call(own.token('bob', { tenant: 'org-2' }), 'chats')).frame.chats;
  });
  for (const user of ['ann', 'bob'])
    for (const tenant of ['org-2', 'org-*'])
      assert.throws(() => make('mistake', user, '--tenant', tenant), RegExp(`ID ${user} is in use in tenant org-2`));
  assert.equal(own.command('key', 'list'), '');
  make('namesake', 'ann');
  make('bot', 'bob', '--tenant', 'org-*', '--app');
  own.command('key', 'revoke', 'bot');
  make('rotated', 'bob', '--tenant', 'org-*');
  assert.equal(await send(ann, 'cat'), 200);

  await own.kill('SIGTERM');
  assert.match(make('offline', 'helper'), /^parley_offline_/);
});

test('the secret of an API key appears in no file or log', () => {
  const text = readFileSync(file, 'utf8');
  for (const key of Object.values(keys)) {
    const secret = key.split('_').at(-1);
    assert.match(secret, /^[0-9a-f]{64}$/);
    assert.ok(!text.includes(secret) && !server.log.includes(secret));
    assert.ok(!command('list').includes(secret));
  }
  assert.ok(server.log.includes('reason=api_key'));
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.match(command('list'), /^backend +\d{4}-\d\d-\d\d {2}default\/app {2}read,send,manage,as$/m);
});

test('new and revoked keys take effect without SIGHUP', async () => {
  const short = command('make', 'short', '--rights', 'read');
  await callOk(short, 'chats');
  command('revoke', 'short');
  await until('the revoked key is rejected', async () => (await call(short, 'chats')).status === 401);
  await server.logged(/ event=audit by=file action=key-gone on=key:short /);
});

test('a new key works at once, also with a large body, a reused name, or after an unknown key', async () => {
  const make = () => command('make', 'fresh', '--rights', 'send');
  const send = (key, id, body = 'x') => call(key, 'send', { to: 'dan', client_msg_id: id, body });
  const first = make();
  assert.equal((await send(first, 'n-1', 'x'.repeat(50000))).status, 200);
  command('revoke', 'fresh');
  const second = make();
  assert.equal((await send(`${second}0`, 'n-2')).status, 401);
  assert.equal((await send(second, 'n-2')).status, 200);
  assert.equal((await send(first, 'n-3')).status, 401);
  command('revoke', 'fresh');
  await reload();
  assert.equal((await send(second, 'n-3')).status, 401);
});

test('a first key stops working if its file is deleted between two checks', async (t) => {
  const fresh = await startServer();
  t.after(() => fresh.stop());
  const key = fresh.command('key', 'make', 'once', '--rights', 'read');
  assert.equal((await fresh.call(key, 'chats')).status, 200);
  rmSync(join(fresh.data, 'api.keys'));
  await until('the key is rejected', async () => (await fresh.call(key, 'chats')).status === 401);
});

test('unknown keys do not make the edge read an unchanged key file again', async () => {
  const [requests, padding] = [20, 120000];
  const bytesRead = () => Number(/^rchar: (\d+)/m.exec(readFileSync(`/proc/${server.child.pid}/io`, 'utf8'))[1]);
  const text = readFileSync(file, 'utf8');
  writeFileSync(file, text + '\n'.repeat(padding));
  const before = bytesRead();
  for (let i = 0; i < requests; i++) assert.equal((await call(`parley_unknown_${i}`, 'chats')).status, 401);
  const reads = (bytesRead() - before) / padding;
  writeFileSync(file, text);
  assert.ok(reads < requests / 2, `the edge read ${reads} times the size of the file`);
});

test('SIGHUP applies a revocation, and an invalid key file is ignored', async () => {
  const old = command('make', 'old', '--rights', 'read');
  await reload();
  await callOk(old, 'chats');
  chmodSync(file, 0o640); // an edge that runs as another OS user needs group read access
  command('revoke', 'old');
  assert.equal(statSync(file).mode & 0o777, 0o640);
  await reload();
  assert.equal((await call(old, 'chats')).status, 401);
  const text = readFileSync(file, 'utf8');
  const next = text.split('\n').length;
  for (const [broken, reason] of [
    [`${text}nonsense\n`, RegExp(`line ${next} is not in the format`)],
    [text + text, RegExp(`line ${next + 1} is not in the format`)],
    ['x'.repeat(131073), /more than 100 keys/],
  ]) {
    writeFileSync(file, broken);
    await reload('token_keys_kept');
    assert.match(server.log, reason);
    await callOk(keys.all, 'chats');
  }
  writeFileSync(file, text);
});

test('`parley key` explains invalid arguments', () => {
  for (const [args, reason, status = 2] of [
    [['make'], /a key name is required/],
    [['make', 'x'], /--rights must list one or more of/],
    [['make', 'x', '--rights', 'read,fly'], /--rights must list one or more of/],
    [['make', 'x', '--rights', 'read,'], /--rights must list one or more of/],
    [['make', 'x_y', '--rights', 'read'], /invalid key name/],
    [['make', 'bot', '--rights', 'read'], /key 'bot' already exists/],
    [['make', 'x', '--rights', 'read', '--user', 'a b'], /invalid user ID/],
    [['make', 'x', '--rights', 'read', '--tenant', 'else'], /unknown tenant 'else': add it to cluster\.tenants/],
    [['revoke', 'nobody'], /key 'nobody' not found/, 1],
    [['list', 'bot'], /list does not take a key name/],
    [['steal', 'bot'], /make, list or revoke/],
  ])
    assert.throws(
      () => command(...args),
      (error) => error.status === status && reason.test(error.stderr),
      String(args),
    );
});

test('a read_only token cannot change anything that other users see', async () => {
  const secret = Buffer.from(readFileSync(join(server.data, 'token.key'), 'utf8').trim());
  const mint = (rights) =>
    new SignJWT({ sub: 'ann', rights })
      .setProtectedHeader({ alg: 'HS256' })
      .setIssuedAt()
      .setExpirationTime('1h')
      .sign(secret);
  const message = { to: 'bob', client_msg_id: 'read-only', body: 'x' };
  for (const rights of ['read_only', 'openid read_only', ['other', 'read_only']]) {
    const token = await mint(rights);
    const { chats } = await callOk(token, 'chats');
    await callOk(token, 'read', { chat: chats[0].chat, seq: 1 });
    for (const [type, fields] of [
      ['send', message],
      ['chat.create', { client_msg_id: 'r', members: ['bob'] }],
      ['profile', { name: 'x' }],
      ['card.set', { locale: 'de' }],
    ]) {
      const rejected = await call(token, type, fields);
      assert.equal(rejected.status, 403);
      assert.match(rejected.message, /read_only/);
    }
  }
  assert.equal((await call(await mint(7), 'chats')).status, 401);
  assert.equal((await call(await mint([7]), 'chats')).status, 401);
  const plain = await mint('openid');
  await callOk(plain, 'send', { ...message, as: 'ann' });
  const other = await call(plain, 'send', { ...message, as: 'bob' });
  assert.equal(other.status, 403);
  assert.match(other.message, /only an API key can act for other users/);
});

test('the audit log records requests on behalf of users, without message text or names', async () => {
  const from = server.log.length;
  const { chat } = await callOk(keys.all, 'send', {
    as: 'ann',
    as_name: 'Ann Canary',
    to: 'bob',
    client_msg_id: 'a-1',
    body: 'a canary',
  });
  await callOk(keys.reader, 'history', undefined, `?as=bob&chat=${encodeURIComponent(chat)}`);
  assert.equal(
    (await call(keys.reader, 'send', { as: 'bob', chat, client_msg_id: 'a-2', body: 'a canary' })).status,
    403,
  );
  // sending without `as` is not written to the audit log
  await callOk(keys.bot, 'send', { to: 'ann', client_msg_id: 'a-3', body: 'as itself' });
  assert.equal(
    (await call(keys.bot, 'send', { as: 'bob', to: 'ann', client_msg_id: 'a-4', body: 'as another' })).status,
    403,
  );
  await server.logged(/ event=audit by=key:bot .* result=403/, from);
  const lines = [...server.log.slice(from).matchAll(/ event=audit by=key:(.*)$/gm)].map(([, line]) => line);
  assert.deepEqual(lines, [
    'backend as=default/ann action=send on=bob result=200',
    `reader as=default/bob action=history on=${chat} result=200`,
    `reader as=default/bob action=send on=${chat} result=403`,
    'bot as=default/bob action=send on=ann result=403',
  ]);
  assert.ok(!server.log.includes('anary'));
  command('revoke', 'bot');
  await reload();
  assert.match(server.log, / event=audit by=file action=key-gone on=key:bot as=default\/shop rights=send$/m);
  assert.match(server.log, / event=audit by=SIGHUP action=reload on=keys result=done$/m);
});
