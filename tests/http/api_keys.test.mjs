// Tests API keys: `parley key`, acting as a user, permissions, revocation and the audit log. Also tests read-only user
// tokens.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT } from 'jose';
import { freePort, parley, run, until } from '../lib/cluster.mjs';
import { request } from '../lib/poller.mjs';

const data = mkdtempSync(join(tmpdir(), 'parley-keys-'));
const file = join(data, 'api.keys');
const keys = {};
let port,
  server,
  log = '';

const command = (...args) =>
  execFileSync(parley, ['key', ...args, '--data', data], { encoding: 'utf8', stdio: 'pipe' });
async function reload(event = 'api_keys_read') {
  const from = log.length;
  server.kill('SIGHUP');
  await until(
    event,
    () => log.slice(from).includes(`event=${event}`) && / by=SIGHUP action=reload on=keys .*\n/.test(log.slice(from)),
    60000,
    () => log.slice(-2000),
  );
}

before(async () => {
  port = await freePort(0);
  server = run(parley, ['serve', '--data', data, '--port', port], {
    env: { ...process.env, PARLEY_LOG_LEVEL: 'debug' },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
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
  keys.all = command('make', 'backend', '--rights', 'read,send,manage,as').trim();
  keys.bot = command('make', 'bot', '--rights', 'send', '--user', 'shop').trim();
  keys.reader = command('make', 'reader', '--rights', 'read,as').trim();
  keys.import = command('make', 'importer', '--rights', 'read,import,as').trim();
  await reload();
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(data, { recursive: true, force: true });
});

const ask = async (key, type, fields, query = '') => {
  const answer = await request(port, `/v1/${type}${query}`, {
    method: fields ? 'POST' : 'GET',
    headers: { Authorization: `Bearer ${key}` },
    body: fields && JSON.stringify(fields),
  });
  return { status: answer.status, ...JSON.parse(answer.text) };
};
const good = async (...args) => {
  const answer = await ask(...args);
  assert.equal(answer.status, 200, JSON.stringify(answer));
  return answer;
};

test('a backend sends and reads messages on behalf of users', async () => {
  const message = { as: 'ann', as_name: 'Ann', to: 'bob', client_msg_id: 'k-1', body: 'hi' };
  const { chat, seq } = await good(keys.all, 'send', message);
  assert.equal((await good(keys.all, 'send', message)).dup, true);
  assert.equal((await ask(keys.all, 'send', { ...message, body: 'ho' })).name, 'conflict');
  await good(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'k-1', body: 'hi, too' });
  const { messages } = await good(keys.reader, 'history', undefined, `?as=bob&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.map(({ sender, sender_name, body }) => [sender, sender_name, body]),
    [
      ['ann', 'Ann', 'hi'],
      ['bob', undefined, 'hi, too'],
    ],
  );
  await good(keys.all, 'read', { as: 'bob', chat, seq });
  assert.equal((await good(keys.reader, 'chats', undefined, '?as=ann')).chats[0].peer, 'bob');
  // cyd's membership counts, not the key
  assert.equal((await ask(keys.reader, 'history', undefined, `?as=cyd&chat=${encodeURIComponent(chat)}`)).status, 404);
});

test('without `as`, a key creates chats, manages members and sends messages as the app', async () => {
  const { chat } = await good(keys.all, 'chat.create', {
    client_msg_id: 'g-1',
    name: 'Order 17',
    members: ['ann', 'bob'],
  });
  assert.equal(
    (await good(keys.all, 'chat.create', { client_msg_id: 'g-1', name: 'Order 17', members: ['ann', 'bob'] })).chat,
    chat,
  );
  await good(keys.all, 'send', { chat, client_msg_id: 'g-2', as_name: 'The shop', body: 'It is on its way.' });
  await good(keys.all, 'chat.add', { chat, client_msg_id: 'g-3', members: ['cyd'] });
  await good(keys.all, 'chat.remove', { chat, client_msg_id: 'g-4', members: ['bob'] });
  const { members } = await good(keys.all, 'members', undefined, `?chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    members.map(({ user, role }) => [user, role]),
    [
      ['ann', 'member'],
      ['app', 'owner'],
      ['cyd', 'member'],
    ],
  );
  const { messages } = await good(keys.all, 'history', undefined, `?as=cyd&chat=${encodeURIComponent(chat)}`);
  assert.deepEqual(
    messages.filter(({ body }) => body).map(({ sender, sender_name }) => [sender, sender_name]),
    [['app', 'The shop']],
  );
  await good(keys.bot, 'send', { to: 'ann', client_msg_id: 'b-1', body: 'Welcome!' });
  assert.ok((await good(keys.reader, 'chats', undefined, '?as=ann')).chats.some(({ peer }) => peer === 'shop'));
});

test('imported history keeps its timestamps and senders and does not count as unread', async () => {
  const old = Date.UTC(2019, 0, 1);
  const { chat } = await good(keys.all, 'chat.create', { client_msg_id: 'i-1', as: 'ann', members: ['bob'] });
  const message = (i) => ({
    as: i % 2 ? 'bob' : 'ann',
    chat,
    client_msg_id: `old-${i}`,
    body: `old ${i}`,
    ts_ms: old + i * 1000,
  });
  for (let i = 0; i < 6; i++) await good(keys.import, 'send', message(i));
  assert.equal((await good(keys.import, 'send', message(5))).dup, true); // an import is idempotent
  const { messages } = await good(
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
    (await good(keys.import, 'chats', undefined, '?as=ann')).chats.find((one) => one.chat === chat).unread;
  assert.equal(await unread(), 0);
  const refuse = async (key, fields, status, reason) => {
    const answer = await ask(key, 'send', { ...message(9), ...fields });
    assert.equal(answer.status, status, JSON.stringify(answer));
    assert.match(answer.message, reason);
  };
  await refuse(keys.all, {}, 403, /lacks the right `import`/);
  await refuse(
    execFileSync(parley, ['token', 'bob', '--data', data], { encoding: 'utf8' }).trim(),
    {},
    403,
    /only with an API key/,
  );
  await refuse(keys.import, { ts_ms: undefined }, 403, /lacks the right `send`/);
  await refuse(keys.import, { ts_ms: Date.now() + 3600000 }, 400, /./);
  await refuse(keys.import, { mentions: ['ann'] }, 400, /not with mentions/);
  await refuse(keys.import, { as: 'cyd' }, 404, /./);
  await good(keys.all, 'send', { as: 'bob', chat, client_msg_id: 'new', body: 'new' });
  assert.equal(await unread(), 1);
  await refuse(keys.import, {}, 403, /people have written here already/);
});

test('a request is rejected if the API key is invalid or lacks a permission', async () => {
  const rows = [
    [await ask(keys.bot, 'send', { as: 'ann', to: 'bob', client_msg_id: 'r', body: 'x' }), 403, /lacks the right `as`/],
    [await ask(keys.bot, 'chats'), 403, /lacks the right `read`/],
    [await ask(keys.bot, 'chat.create', { client_msg_id: 'r', members: ['ann'] }), 403, /lacks the right `manage`/],
    [
      await ask(keys.reader, 'send', { as: 'ann', to: 'bob', client_msg_id: 'r', body: 'x' }),
      403,
      /lacks the right `send`/,
    ],
    [await ask(keys.reader, 'read.all', { as: 'ann' }), 403, /lacks the right `manage`/],
    [await ask(keys.all, 'send', { as: 'a b', to: 'bob', client_msg_id: 'r', body: 'x' }), 400, /as: must be an id/],
    [await ask(keys.all, 'send', { as: '', to: 'bob', client_msg_id: 'r', body: 'x' }), 400, /as: must be an id/],
    [await ask(keys.all, 'send', { as: 7, to: 'bob', client_msg_id: 'r', body: 'x' }), 400, /as must be a string/],
    [
      await ask(keys.all, 'send', { as_name: 'x'.repeat(65), to: 'bob', client_msg_id: 'r', body: 'x' }),
      400,
      /as_name: 1 to 64/,
    ],
    [await ask(keys.all, 'send', { to: 'bob', client_msg_id: 'r', body: 'x' }, '?as=ann'), 400, /fields in the body/],
    [await ask(keys.all, 'poll', { type: 'hello', device: 'd' }), 401, /connections need a user's token/],
    [await ask(`${keys.all}0`, 'chats'), 401, /not known here, or was revoked/],
    [
      await ask(
        keys.all.replace(/.$/, (last) => (last === '0' ? '1' : '0')),
        'chats',
      ),
      401,
      /not known here/,
    ],
    [await ask(keys.all.replace('backend', 'nobody'), 'chats'), 401, /not known here/],
    [await ask('parley_', 'chats'), 401, /not a JWT/],
  ];
  for (const [answer, status, reason] of rows) {
    assert.equal(answer.status, status, JSON.stringify(answer));
    assert.match(answer.message, reason);
  }
});

test('forwarding needs both the read and the send permission', async () => {
  const { chat, seq } = await good(keys.all, 'send', {
    as: 'ann',
    to: 'shop',
    client_msg_id: 'f-1',
    body: 'my address',
  });
  const forward = { to: 'eve', client_msg_id: 'f-2', forward: { chat, seq } };
  for (const [key, fields, right] of [
    [keys.bot, forward, 'read'],
    [keys.reader, { ...forward, as: 'shop' }, 'send'],
    [keys.all, { ...forward, as: 'shop', ts_ms: Date.UTC(2019, 0, 1) }, 'import'],
  ]) {
    const { status, message } = await ask(key, 'send', fields);
    assert.deepEqual([status, message], [403, `This API key lacks the \`${right}\` permission.`]);
  }
  await good(keys.all, 'profile', { as: 'shop', name: 'The shop' });
  const ack = await good(keys.all, 'send', { ...forward, as: 'shop' });
  const { messages } = await good(keys.reader, 'history', undefined, `?as=eve&chat=${encodeURIComponent(ack.chat)}`);
  assert.ok(!ack.dup);
  assert.deepEqual(
    messages.map(({ sender_name, body }) => [sender_name, body]),
    [['The shop', 'my address']],
  );
});

test('the secret of an API key appears in no file or log', () => {
  const text = readFileSync(file, 'utf8');
  for (const key of Object.values(keys)) {
    const secret = key.split('_').at(-1);
    assert.match(secret, /^[0-9a-f]{64}$/);
    assert.ok(!text.includes(secret) && !log.includes(secret));
    assert.ok(!command('list').includes(secret));
  }
  assert.ok(log.includes('reason=api_key'));
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.match(command('list'), /^backend +\d{4}-\d\d-\d\d {2}default\/app {2}read,send,manage,as$/m);
});

test('new and revoked keys take effect without SIGHUP', async () => {
  const short = command('make', 'short', '--rights', 'read').trim();
  const status = async () => (await ask(short, 'chats')).status;
  await until('the new key is accepted', async () => (await status()) === 200);
  command('revoke', 'short');
  await until('the revoked key is rejected', async () => (await status()) === 401);
  assert.match(log, / event=audit by=file action=key-gone on=key:short /);
});

test('SIGHUP applies a revocation, and an invalid key file is ignored', async () => {
  const old = command('make', 'old', '--rights', 'read').trim();
  await reload();
  await good(old, 'chats');
  chmodSync(file, 0o640); // as needed by an edge that runs as another user
  command('revoke', 'old');
  assert.equal(statSync(file).mode & 0o777, 0o640);
  await reload();
  assert.equal((await ask(old, 'chats')).status, 401);
  const text = readFileSync(file, 'utf8');
  for (const [broken, reason] of [
    [`${text}nonsense\n`, /line 6 is not as/],
    [text + text, /line 7 is not as/],
    ['x'.repeat(65537), /more than 100 keys/],
  ]) {
    writeFileSync(file, broken);
    await reload('token_keys_kept');
    assert.match(log, reason);
    await good(keys.all, 'chats');
  }
  writeFileSync(file, text);
});

test('`parley key` explains invalid arguments', () => {
  for (const [args, why, status = 2] of [
    [['make'], /the name of the key is missing/],
    [['make', 'x'], /--rights: some of/],
    [['make', 'x', '--rights', 'read,fly'], /--rights: some of/],
    [['make', 'x', '--rights', 'read,'], /--rights: some of/],
    [['make', 'x_y', '--rights', 'read'], /is no name of a key/],
    [['make', 'bot', '--rights', 'read'], /there is a key 'bot' already/],
    [['make', 'x', '--rights', 'read', '--user', 'a b'], /is no user id/],
    [['make', 'x', '--rights', 'read', '--tenant', 'else'], /no tenant 'else'/],
    [['revoke', 'nobody'], /there is no key 'nobody'/, 1],
    [['list', 'bot'], /list takes no name/],
    [['steal', 'bot'], /make, list or revoke/],
  ])
    assert.throws(
      () => command(...args),
      (error) => error.status === status && why.test(error.stderr),
      String(args),
    );
});

test('a read_only token cannot change anything that other users see', async () => {
  const secret = Buffer.from(readFileSync(join(data, 'token.key'), 'utf8').trim());
  const mint = (rights) =>
    new SignJWT({ sub: 'ann', rights })
      .setProtectedHeader({ alg: 'HS256' })
      .setIssuedAt()
      .setExpirationTime('1h')
      .sign(secret);
  const message = { to: 'bob', client_msg_id: 'read-only', body: 'x' };
  for (const rights of ['read_only', 'openid read_only', ['other', 'read_only']]) {
    const token = await mint(rights);
    const { chats } = await good(token, 'chats');
    await good(token, 'read', { chat: chats[0].chat, seq: 1 });
    for (const [type, fields] of [
      ['send', message],
      ['chat.create', { client_msg_id: 'r', members: ['bob'] }],
      ['profile', { name: 'x' }],
      ['card.set', { locale: 'de' }],
    ]) {
      const refused = await ask(token, type, fields);
      assert.equal(refused.status, 403);
      assert.match(refused.message, /read_only/);
    }
  }
  assert.equal((await ask(await mint(7), 'chats')).status, 401);
  assert.equal((await ask(await mint([7]), 'chats')).status, 401);
  const plain = await mint('openid');
  await good(plain, 'send', { ...message, as: 'ann' });
  const other = await ask(plain, 'send', { ...message, as: 'bob' });
  assert.equal(other.status, 403);
  assert.match(other.message, /only an API key may act for other users/);
});

test('the audit log records requests on behalf of users, without message text or names', async () => {
  const from = log.length;
  const { chat } = await good(keys.all, 'send', {
    as: 'ann',
    as_name: 'Ann Canary',
    to: 'bob',
    client_msg_id: 'a-1',
    body: 'a canary',
  });
  await good(keys.reader, 'history', undefined, `?as=bob&chat=${encodeURIComponent(chat)}`);
  assert.equal(
    (await ask(keys.reader, 'send', { as: 'bob', chat, client_msg_id: 'a-2', body: 'a canary' })).status,
    403,
  );
  await good(keys.bot, 'send', { to: 'ann', client_msg_id: 'a-3', body: 'as itself' }); // not audited
  assert.equal(
    (await ask(keys.bot, 'send', { as: 'bob', to: 'ann', client_msg_id: 'a-4', body: 'as another' })).status,
    403,
  );
  await until(
    'the last request is audited',
    () => / event=audit by=key:bot .* result=403/.test(log.slice(from)),
    60000,
    () => log.slice(from),
  );
  const lines = [...log.slice(from).matchAll(/ event=audit by=key:(.*)$/gm)].map(([, line]) => line);
  assert.deepEqual(lines, [
    'backend as=default/ann action=send on=bob result=200',
    `reader as=default/bob action=history on=${chat} result=200`,
    `reader as=default/bob action=send on=${chat} result=403`,
    'bot as=default/bob action=send on=ann result=403',
  ]);
  assert.ok(!log.includes('anary'));
  command('revoke', 'bot');
  await reload();
  assert.match(log, / event=audit by=file action=key-gone on=key:bot as=default\/shop rights=send$/m);
  assert.match(log, / event=audit by=SIGHUP action=reload on=keys result=done$/m);
});
