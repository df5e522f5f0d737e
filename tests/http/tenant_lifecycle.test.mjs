// Plans and suspension, through the server SDK and `parley tenant`. authorization.test.mjs sends every request as a
// suspended user, and tests/simulation/test_tenant_table.c covers notifications and failures.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { Backend } from '../../web/client/server/index.js';
import { Connection } from '../lib/connection.mjs';
import { startServer } from '../lib/server.mjs';
import { needs, oldClient, PREVIOUS } from '../sdk/lib/releases.mjs';

const PASSWORD = 'correct horse';
const SECTIONS = `
tenant
    org-*
        create_chats = anyone
        change_name = off
        recreate_chats = off
    org-special
        create_chats = anyone
plan
    free
        create_chats = backend
        sockets = 1
    pro
        recreate_chats = on
    empty
`;
let server, backend, config, familyKey, customerKey;

before(async () => {
  const settings = { CLUSTER_TENANTS: 'default org-*', CLUSTER_ACCOUNTS: 'known', MEDIA_FREE_MIN_MIB: 1 };
  server = await startServer({ settings });
  config = join(server.data, 'cluster.conf');
  appendFileSync(config, SECTIONS);
  const rights = 'read,send,manage,as,users,erase,admin';
  familyKey = server.command('key', 'make', 'backend', '--tenant', 'org-*', '--rights', rights);
  customerKey = server.command('key', 'make', 'customer', '--tenant', 'org-own', '--rights', rights);
  await server.restart();
  backend = new Backend({ url: server.url, key: familyKey });
});
after(() => server.stop());

const userOf = (tenant, user = 'ann') => new Backend({ url: server.url, key: server.token(user, { tenant }) });
const resultOf = (call) =>
  call.then(
    ({ type }) => type,
    ({ name }) => name,
  );
const untilResult = (expected, call) => server.until(expected, async () => (await resultOf(call())) === expected);

async function setSuspended(tenant, on) {
  await backend.tenant(tenant).call('tenant.suspend', { off: !on });
  await untilResult(on ? 'suspended' : 'pong', () => userOf(tenant, 'observer').call('ping'));
}

/** Opens a WebSocket, and waits for the response to `hello`. */
async function connect(t, tenant, device = 'phone') {
  const session = { frames: [] };
  const hello = { type: 'hello', id: 1, device, features: ['state', 'edits'], token: server.token('ann', { tenant }) };
  const socket = new Connection(server.address(), {
    open: () => socket.send(JSON.stringify(hello)),
    text: (text) =>
      session.frames.push(
        ...text
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      ),
    close: (code) => (session.code = code),
  });
  t.after(() => socket.drop());
  const responseTo = (id) => server.until('a response', () => session.frames.find((frame) => frame.id === id));
  let id = 1;
  session.call = async (type, fields) => {
    socket.send(JSON.stringify({ type, id: ++id, client_msg_id: `m${id}`, ...fields }));
    const frame = await responseTo(id);
    if (frame.type === 'error') throw frame;
    return frame;
  };
  session.greeting = await responseTo(1);
  return session;
}

test('the SDK and the command read and set the same row', async () => {
  const tenant = backend.tenant('org-row');
  const type = 'tenant.state';
  assert.deepEqual(await tenant.call('tenant.get'), { type });
  assert.deepEqual(await tenant.call('tenant.plan', { plan: 'empty' }), { type, plan: 'empty' });
  assert.equal(
    server.command('tenant', 'suspend', 'org-row'),
    'tenant: org-row\nplan: empty\nsuspended: yes\nerasing: no',
  );
  await server.logged('action=tenant-suspend on=org-row result=done');
  server.command('tenant', 'plan', 'org-row', 'pro');
  assert.deepEqual(await tenant.call('tenant.get'), { type, plan: 'pro', suspended: true });
  assert.deepEqual(await backend.tenant('org-row-2').call('tenant.get'), { type });
  server.command('tenant', 'resume', 'org-row');
  assert.match(server.command('tenant', 'show', 'org-row'), /plan: pro\nsuspended: no/);
  server.command('tenant', 'plan', 'org-row', '--off');
  assert.deepEqual(await tenant.call('tenant.get'), { type });
});

test('a mistaken request changes nothing', async () => {
  const tenant = backend.tenant('org-typo');
  await tenant.call('tenant.plan', { plan: 'pro' });
  for (const fields of [{}, { plan: 'gold' }, { plan: 'x'.repeat(100) }, { plan: 'free', off: true }])
    await assert.rejects(tenant.call('tenant.plan', fields), { name: 'invalid' });
  await assert.rejects(tenant.call('tenant.suspend', { as: 'ann' }), { name: 'denied' });
  for (const [args, error] of [
    ['plan org-typo gold', /unknown plan 'gold'/],
    ['plan org-typo', /either the name of a plan or --off/],
    ['suspend org-typo --off', /only the action plan/],
    ['suspend org-typo --erasing', /only the action resume/],
    ['suspend typo', /not in cluster.tenants/],
  ])
    assert.throws(() => server.command('tenant', ...args.split(' ')), error);
  assert.deepEqual(await tenant.call('tenant.get'), { type: 'tenant.state', plan: 'pro' });
});

test("a customer's own key changes neither its plan nor its suspension, but suspends for an erasure", async () => {
  const customer = new Backend({ url: server.url, key: customerKey });
  await backend.tenant('org-own').call('tenant.plan', { plan: 'free' });
  const state = await backend.tenant('org-own').call('tenant.suspend');
  await assert.rejects(customer.call('tenant.plan', { plan: 'pro' }), { name: 'denied' });
  await assert.rejects(customer.call('tenant.plan', { off: true }), { name: 'denied' });
  await assert.rejects(customer.call('tenant.suspend', { off: true }), { name: 'denied' });
  assert.deepEqual(await customer.call('tenant.suspend', { erasing: true }), { ...state, erasing: true });
  await customer.call('tenant.suspend', { erasing: true, off: true });
  assert.deepEqual(await customer.call('tenant.get'), state);
});

test('an erased name stays closed to tokens and keys, until the command reopens it', async (t) => {
  const name = 'org-gone';
  const tenant = backend.tenant(name);
  const unused = userOf(name, 'never-came');
  const create = () => tenant.call('chat.create', { name: 'New customer' });
  await create();
  await backend.eraseTenant(name, { confirm: true });
  await untilResult('denied', () => tenant.call('chats'));
  await tenant.call('tenant.suspend', { off: true });
  await tenant.call('tenant.suspend', { erasing: true, off: true });
  assert.match(server.command('tenant', 'resume', name), /erased: yes/);
  await backend.eraseTenant(name, { confirm: true });
  assert.deepEqual(await tenant.call('tenant.get'), { type: 'tenant.state', erased: true });

  for (const call of [create, () => tenant.call('user.set', { user: 'ann' }), () => tenant.call('ping', { as: 'ann' })])
    await assert.rejects(call(), { name: 'denied', message: /org-gone has been erased/ });
  await assert.rejects(unused.call('chats'), { name: 'unauthorized', loggedOut: true });
  assert.equal((await connect(t, name)).greeting.logged_out, true);

  assert.throws(() => server.command('tenant', 'reopen', name), /warning: .* inherits .*nothing was changed/s);
  assert.doesNotMatch(server.command('tenant', 'reopen', name, '--yes'), /erased: yes/);
  await server.logged('action=tenant-reopen on=org-gone result=done');
  await untilResult('chats', () => unused.call('chats'));
  await create();
});

test('lifting `erasing` closes the name only if the erasure has left no chat and no user', async () => {
  const tenant = backend.tenant('org-lifted');
  async function isClosedAfter(step) {
    await tenant.call('tenant.suspend', { erasing: true });
    await step();
    const { erasing, erased = false } = await tenant.call('tenant.suspend', { erasing: true, off: true });
    assert.equal(erasing, undefined);
    return erased;
  }
  async function erase(user) {
    await tenant.call('user.erase', { user });
    await server.until(`${user} is erased`, async () => (await tenant.call('user.erased', { user })).done);
  }
  assert.equal(await isClosedAfter(() => {}), false, 'a new tenant');
  for (const user of ['ann', 'bob']) await tenant.call('user.set', { user, name: user });
  assert.equal(await isClosedAfter(() => erase('ann')), false, 'a user is left');
  const { chat } = await tenant.call('chat.create', { name: 'Last' });
  assert.equal(await isClosedAfter(() => erase('bob')), false, 'a chat is left');
  await tenant.call('chat.delete', { chat });
  assert.equal((await tenant.call('tenant.suspend', { erasing: true, off: true })).erased, undefined, 'no erasure');
  assert.equal(await isClosedAfter(() => {}), true);
});

test(`an erasure by the SDK of ${PREVIOUS.release} closes the name`, needs(PREVIOUS.commit), async () => {
  const old = await import(join(oldClient(PREVIOUS.commit), 'server/index.js'));
  const tenant = backend.tenant('org-old-sdk');
  await tenant.call('user.set', { user: 'ann', name: 'Ann' });
  await tenant.call('chat.create', { name: 'Team', members: ['ann'] });
  await new old.Backend({ url: server.url, key: familyKey }).eraseTenant('org-old-sdk', { confirm: true });
  assert.deepEqual(await tenant.call('tenant.get'), { type: 'tenant.state', erased: true });
});

test("a tenant's erasure erases the app user at once, without app_user", async () => {
  const tenant = backend.tenant('org-listed');
  await assert.rejects(tenant.call('user.erase', { user: 'app' }), { name: 'denied' });
  await tenant.call('tenant.suspend', { erasing: true });
  await tenant.call('user.erase', { user: 'app' });
});

test("only a family's key with `erase` reopens a tenant, which is then suspended", async () => {
  const keyOf = (name, ...args) => new Backend({ url: server.url, key: server.command('key', 'make', name, ...args) });
  const own = keyOf('closing', '--tenant', 'org-closing', '--rights', 'manage,admin,erase');
  const weak = keyOf('weak', '--tenant', 'org-*', '--rights', 'manage,admin').tenant('org-closing');
  const family = backend.tenant('org-closing');
  await assert.rejects(weak.call('tenant.suspend', { close: true }), { name: 'denied' });
  assert.equal((await own.call('tenant.suspend', { close: true })).erased, true);
  for (const key of [own, weak]) await assert.rejects(key.call('tenant.suspend', { reopen: true }), { name: 'denied' });
  await assert.rejects(family.call('tenant.suspend', { reopen: true, off: true }), { name: 'invalid' });
  assert.deepEqual(await family.call('tenant.suspend', { reopen: true }), { type: 'tenant.state', suspended: true });
});

test("a plan overrides the family but not the tenant's section, also in open sessions", async (t) => {
  const session = await connect(t, 'org-plan');
  const create = () => session.call('chat.create', { name: 'Chat' });
  await create();
  for (const name of ['org-special', 'org-plan']) await backend.tenant(name).call('tenant.plan', { plan: 'free' });
  await untilResult('denied', create);
  assert.equal((await connect(t, 'org-plan', 'laptop')).greeting.name, 'rate_limited');
  const { policies } = (await connect(t, 'org-special')).greeting;
  assert.deepEqual([policies.create_chats, policies.change_name], ['anyone', 'off']);
  server.command('tenant', 'plan', 'org-plan', '--off');
  await untilResult('ack', create);
});

test("stores apply a plan's policies", async () => {
  await backend.tenant('org-pro').call('tenant.plan', { plan: 'pro' });
  for (const [name, expected] of Object.entries({ 'org-pro': 'ack', 'org-none': 'conflict' })) {
    const create = () => backend.tenant(name).call('chat.create', { chat: 'general', name: 'General' });
    await create();
    await backend.tenant(name).call('chat.delete', { chat: 'general' });
    assert.equal(await resultOf(create()), expected);
  }
});

test('a reload adds a plan, and a removed plan has no effect', async () => {
  const original = readFileSync(config, 'utf8');
  const create = () => userOf('org-reload').call('chat.create', { name: 'Chat' });
  appendFileSync(config, '    trial\n        create_chats = backend\n');
  server.child.kill('SIGHUP');
  await untilResult('tenant.state', () => backend.tenant('org-reload').call('tenant.plan', { plan: 'trial' }));
  await untilResult('denied', create);
  writeFileSync(config, original);
  await server.reload('event=plan_unknown tenant=org-reload plan=trial');
  await create();
});

test("a suspension closes only its tenant's sessions, and survives a crash", async (t) => {
  const [session, neighbor] = [await connect(t, 'org-late'), await connect(t, 'org-late-2')];
  await backend.tenant('org-late').call('user.ban', { user: 'mallory' });
  await setSuspended('org-late', true);
  assert.equal(await server.until('the session is closed', () => session.code), 4105);
  const { name, retry } = session.frames.at(-1);
  assert.deepEqual([name, retry], ['suspended', 'later']);
  await neighbor.call('chats');
  await server.kill();
  await server.start();
  assert.equal((await connect(t, 'org-late')).greeting.name, 'suspended');
  await setSuspended('org-late', false);
  assert.equal((await connect(t, 'org-late')).greeting.type, 'welcome');
  await assert.rejects(userOf('org-late', 'mallory').call('chats'), { name: 'banned' });
});

test('passwords, codes, invites and download links are rejected, and work again afterwards', async () => {
  const tenant = 'org-doors';
  const [ann, admin] = [userOf(tenant), backend.tenant(tenant)];
  await admin.call('account.password', { as: 'bob', newPassword: PASSWORD });
  const code = server.command('token', 'cat', '--once', '--tenant', tenant);
  const { chat } = await ann.call('chat.create', { name: 'Chat' });
  const { invite } = await ann.call('chat.invite', { chat });
  const statusOf = async ({ url }, options) => (await fetch(new URL(url, server.url), options)).status;
  const file = { contentType: 'text/plain', size: 3 };
  const put = async (link) => assert.ok((await statusOf(link, { method: 'PUT', body: 'cat' })) < 300);
  const [first, second] = [await ann.call('upload', { chat, ...file }), await ann.call('upload', { chat, ...file })];
  await put(first);
  const { seq } = await ann.call('send', { chat, attachments: [{ ref: first.ref, ...file }] });
  const place = { chat, seq, ref: first.ref };
  const link = await ann.call('download', place);
  const logIn = (password) => resultOf(backend.call('account.login', { tenant, user: 'bob', password }));
  const results = async () => [
    await logIn(PASSWORD),
    await resultOf(backend.call('account.code', { code })),
    await resultOf(backend.call('chat.preview', { tenant, invite })),
    await statusOf(link),
  ];

  await setSuspended(tenant, true);
  assert.deepEqual(await results(), ['suspended', 'suspended', 'suspended', 403]);
  assert.equal(await logIn('a wrong guess'), 'unauthorized');
  assert.equal(await statusOf(await admin.call('download', { as: 'ann', ...place })), 200);
  await put(second);
  await setSuspended(tenant, false);
  assert.deepEqual(await results(), ['account', 'account', 'chat', 200]);
});

test('a logout during a suspension revokes the token', async () => {
  const tenant = 'org-logout';
  await backend.tenant(tenant).call('account.password', { as: 'bob', newPassword: PASSWORD });
  const { token } = await backend.call('account.login', { tenant, user: 'bob', password: PASSWORD });
  const bob = new Backend({ url: server.url, key: token });
  await setSuspended(tenant, true);
  const disguised = await server.call(token, 'account.logout', { type: 'chats', device: 'other' });
  assert.notEqual(disguised.frame.type, 'chats');
  await assert.rejects(bob.call('chats'), { name: 'suspended' });
  await bob.call('account.logout');
  await setSuspended(tenant, false);
  await untilResult('unauthorized', () => bob.call('chats'));
});

async function proxyWithoutWebSockets(t) {
  const proxy = createServer((from, to) => {
    const forwarded = request(server.url + from.url, { method: from.method, headers: from.headers });
    forwarded.on('response', (response) => response.pipe(to.writeHead(response.statusCode, response.headers)));
    forwarded.on('error', () => to.destroy());
    to.on('close', () => forwarded.destroy());
    from.pipe(forwarded);
  });
  proxy.on('upgrade', (_, socket) => socket.destroy());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close().closeAllConnections());
  return `http://127.0.0.1:${proxy.address().port}`;
}

for (const { release, commit } of [{ release: 'this release' }, PREVIOUS]) {
  for (const transport of ['websocket', 'poll']) {
    test(
      `a client of ${release} sends its messages after a suspension, by ${transport}`,
      commit ? needs(commit) : {},
      async (t) => {
        const { Client } = await import(resolve(commit ? oldClient(commit) : 'web/client', 'node.js'));
        const tenant = `org-${commit ? 'old' : 'new'}-${transport}`;
        const url = transport === 'poll' ? await proxyWithoutWebSockets(t) : server.url;
        const client = new Client({ url, user: 'ann', token: () => server.token('ann', { tenant }) });
        t.after(() => client.close());
        let rejections = 0;
        client.on('connection', ({ state, error }) => {
          if (state === 'offline' && error?.name === 'suspended') rejections++;
        });
        await client.connect();
        const { chat } = await client.send({ to: 'bob', body: 'before' });
        const bodies = async () => {
          const { messages } = await backend.tenant(tenant).call('history', { chat });
          return messages.map(({ body }) => body).filter(Boolean);
        };
        await setSuspended(tenant, true);
        const sends = Promise.all(['one', 'two'].map((body) => client.send({ chat, body })));
        await server.until('the client is rejected again', () => rejections >= 2);
        assert.deepEqual(await bodies(), ['before']);
        await setSuspended(tenant, false);
        await sends;
        assert.deepEqual(await bodies(), ['before', 'one', 'two']);
      },
    );
  }
}
