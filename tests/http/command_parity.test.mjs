// The operations that exist both as a command and as an HTTP request have the same effect. Each scenario runs with both
// drivers. For exports, see tests/live/export.test.mjs.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { parley, run, until } from '../lib/cluster.mjs';
import { UNLIMITED } from '../lib/cold.mjs';
import { Poller } from '../lib/poller.mjs';
import { startServer } from '../lib/server.mjs';

const TENANT = 'shop';
let server, key;

before(async () => {
  server = await startServer({ settings: { ...UNLIMITED, CLUSTER_TENANTS: `default ${TENANT}` } });
  key = server.command('key', 'make', 'all', '--rights', 'read,send,manage,as,users,erase,admin', '--tenant', TENANT);
  await until('the edge has the key', async () => (await server.call(key, 'ping')).status === 200);
});
after(() => server.stop());

const attempt = async (type, fields) =>
  (await server.call(key, type, { client_msg_id: randomUUID(), ...fields })).frame;
async function call(type, fields) {
  const frame = await attempt(type, fields);
  assert.notEqual(frame.type, 'error', frame.message);
  return frame;
}

// Runs a command without blocking the other tests.
function start(...args) {
  const child = run(parley, [...args, '--data', server.data], { env: server.env, stdio: ['ignore', 'pipe', 'pipe'] });
  const result = async () => {
    const [{ code }, stdout, stderr] = await Promise.all([child.ended, text(child.stdout), text(child.stderr)]);
    return { code, stdout, stderr };
  };
  return { child, result };
}
const command = (...args) => start(...args).result();

// revoke() resolves with 'done', 'unknown user' or 'invalid', and resolve() with whether the report was open.
const drivers = {
  http: {
    async revoke(user, fields) {
      const frame = await attempt('user.revoke', { user, ...fields });
      return frame.name ?? (frame.never_came ? 'unknown user' : frame.type);
    },
    async erase(user) {
      await call('user.erase', { user });
      await until('the erasure is complete', async () => (await call('user.erased', { user })).done);
    },
    async reports(chat) {
      const { reports = [] } = await call('reports');
      return reports
        .filter((report) => report.chat === chat)
        .map(({ seq, message, reporters }) => ({
          seq,
          sender: message.sender,
          body: message.body,
          reporters: reporters.map(({ user, reason, versions = [] }) => [user, reason, ...versions.map((v) => v.body)]),
        }));
    },
    resolve: async (chat, seq) => (await attempt('report.resolve', { chat, seq })).type === 'done',
    resolveSender: async (user) => (await call('report.resolve', { user })).closed ?? 0,
  },
  command: {
    async revoke(user, { device, jti } = {}) {
      const options = [...(device ? ['--device', device] : []), ...(jti ? ['--token', jti] : [])];
      const { code, stderr } = await command('revoke', '--user', user, '--tenant', TENANT, ...options);
      return { 0: /has never connected/.test(stderr) ? 'unknown user' : 'done', 2: 'invalid' }[code];
    },
    async erase(user) {
      assert.equal((await command('user', 'erase', '--user', user, '--tenant', TENANT)).code, 0);
    },
    async reports(chat) {
      const quoted = (line) => [...line.matchAll(/"(.*?)"/g)].map(([, inner]) => inner);
      const userOf = (line) => line.match(/Z {2}shop\/(\S+)/)[1];
      return (await command('reports')).stdout
        .split(/\n(?! )/)
        .filter((report) => report.startsWith(`${TENANT}/${chat} `))
        .map((report) => report.split('\n'))
        .map(([message, ...reporters]) => ({
          seq: Number(message.split(' ')[1]),
          sender: userOf(message),
          body: quoted(message)[0],
          reporters: reporters.map((line) => [userOf(line), ...quoted(line)]),
        }));
    },
    resolve: async (chat, seq) => (await command('reports', `${TENANT}/${chat}`, String(seq), '--done')).code === 0,
    async resolveSender(user) {
      const { stdout } = await command('reports', '--user', user, '--tenant', TENANT, '--done');
      return Number(/^closed reports: (\d+)$/m.exec(stdout)[1]);
    },
  },
};

// Returns true if a token from a minute ago opens a session. Unlike a single request, a session uses no token cache.
async function connects(user, { device, jti = randomUUID(), tenant = TENANT } = {}) {
  const poller = new Poller(server, user, { device: device ?? randomUUID() });
  poller.token = server.token(user, { tenant, jti, iat: Math.floor(Date.now() / 1000) - 60 });
  const status = await until('the poll has a final response', async () => {
    const { status } = await poller.poll();
    return status !== 503 && status;
  });
  return status === 200;
}

const scenarios = {
  async 'revokes one token, one device and all tokens, in one tenant'(driver, user) {
    const accepted = async () => [
      await connects(user, { jti: 'stolen' }),
      await connects(user, { device: 'phone' }),
      await connects(user),
      await connects(user, { tenant: 'default' }),
    ];
    assert.deepEqual(await accepted(), [true, true, true, true]);
    assert.equal(await driver.revoke(user, { jti: 'stolen' }), 'done');
    assert.deepEqual(await accepted(), [false, true, true, true]);
    assert.equal(await driver.revoke(user, { device: 'phone' }), 'done');
    assert.deepEqual(await accepted(), [false, false, true, true]);
    assert.equal(await driver.revoke(user), 'done');
    assert.deepEqual(await accepted(), [false, false, false, true]);
  },

  async 'rejects an invalid revocation, and points out an unknown user'(driver, user) {
    for (const fields of [{ device: 'no id' }, { device: 'phone', jti: 'x' }, { jti: 'x'.repeat(1000) }])
      assert.equal(await driver.revoke(user, fields), 'invalid');
    assert.equal(await driver.revoke('no id'), 'invalid');
    assert.equal(await driver.revoke(user), 'unknown user');
  },

  async "erases a user's messages, profile, memberships and tokens"(driver, user) {
    await call('user.set', { user, name: 'Ann', locale: 'de' });
    const { chat } = await call('chat.create', { as: user, name: 'g', members: ['bob'] });
    await call('send', { as: user, chat, body: 'erased' });
    await call('send', { as: 'bob', chat, body: 'kept' });
    assert.ok(await connects(user));
    await driver.erase(user);
    const { messages } = await call('history', { as: 'bob', chat });
    const texts = messages.filter(({ kind }) => kind === 'text').map(({ body }) => body);
    assert.deepEqual(texts, [undefined, 'kept']);
    const { members } = await call('members', { as: 'bob', chat });
    assert.deepEqual(
      members.map(({ user, role }) => [user, role]),
      [['bob', 'owner']],
    );
    const { name, locale } = await call('card', { as: 'bob', user });
    assert.deepEqual([name, locale], [undefined, undefined]);
    assert.ok((await call('user.erased', { user })).done);
    assert.ok(!(await connects(user)));
  },

  async 'lists and resolves reports'(driver, user) {
    const { chat } = await call('chat.create', { as: user, name: 'g', members: ['bob', 'cat'] });
    const { seq } = await call('send', { as: user, chat, body: 'rude' });
    await call('report', { as: 'bob', chat, seq, reason: 'insult' });
    await call('message.edit', { as: user, chat, seq, body: 'ruder' });
    await call('report', { as: 'cat', chat, seq, reason: 'worse' });
    await call('message.delete', { as: user, chat, seq });
    const reporters = [
      ['bob', 'insult'],
      ['cat', 'worse', 'ruder'],
    ];
    assert.deepEqual(await driver.reports(chat), [{ seq, sender: user, body: 'rude', reporters }]);
    assert.deepEqual([await driver.resolve(chat, seq), await driver.resolve(chat, seq)], [true, false]);
    assert.deepEqual(await driver.reports(chat), []);
  },

  async 'closes the reports about one sender, and not those by that user'(driver, user) {
    const { chat } = await call('chat.create', { as: user, name: 'g', members: ['bob'] });
    for (const [sender, reporter] of [
      [user, 'bob'],
      ['bob', user],
      [user, 'bob'],
    ]) {
      const { seq } = await call('send', { as: sender, chat, body: 'rude' });
      await call('report', { as: reporter, chat, seq });
    }
    assert.deepEqual([await driver.resolveSender(user), await driver.resolveSender(user)], [2, 0]);
    assert.deepEqual(
      (await driver.reports(chat)).map(({ sender }) => sender),
      ['bob'],
    );
  },
};

describe('both drivers', { concurrency: true }, () => {
  for (const [name, driver] of Object.entries(drivers))
    for (const [title, scenario] of Object.entries(scenarios))
      test(`${name}: ${title}`, () => scenario(driver, `user|${randomUUID()}`));
});

test('the quote of a reported reply shows the current state of the quoted message', async () => {
  const { chat, seq } = await call('send', { as: 'ann', to: 'bob', body: 'question' });
  const reply = await call('send', { as: 'bob', chat, body: 'rude', reply_to: seq });
  await call('report', { as: 'ann', chat, seq: reply.seq });
  const quote = async () => (await call('reports')).reports.find((report) => report.chat === chat).message.quote;
  assert.equal((await quote()).body, 'question');
  await call('message.edit', { as: 'ann', chat, seq, body: 'edited' });
  assert.equal((await quote()).body, 'edited');
  await call('message.delete', { as: 'ann', chat, seq });
  const { body, deleted } = await quote();
  assert.deepEqual({ body, deleted }, { body: undefined, deleted: true });
});

test('an interrupted `parley reports` fails, because its list is incomplete', async () => {
  // Each report fills a page, and the output is more than a pipe holds.
  for (let i = 0; i < 8; i++) {
    const { chat, seq } = await call('send', { as: 'cat', to: 'dan', body: '"'.repeat(100000) });
    await call('report', { as: 'dan', chat, seq });
  }
  const { child, result } = start('reports');
  await once(child.stdout, 'readable');
  child.kill('SIGINT');
  assert.equal((await result()).code, 1);
});

test('`parley user` warns about a tenant that is not configured', async () => {
  const exportFrom = (tenant) =>
    command('user', 'export', '--user', 'ann', '--tenant', tenant, '--to', `${server.data}/${tenant}.jsonl`);
  assert.match((await exportFrom('shpo')).stderr, /^warning: tenant shpo is not in cluster.tenants/m);
  assert.doesNotMatch((await exportFrom(TENANT)).stderr, /warning/);
});
