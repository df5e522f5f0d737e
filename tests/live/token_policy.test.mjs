// Tests which JWTs a server accepts. Covers the audience and tenants of an identity provider, the reserved user `app`,
// key rotation and one-time codes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHmac, randomBytes, randomUUID, sign } from 'node:crypto';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Connection } from '../lib/connection.mjs';
import { freePort, parley, until } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';
import { Server } from '../lib/server.mjs';

const PASSWORD = 'correct horse';
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

function jwt(header, claims, signer) {
  const now = Date.now() / 1000;
  const text = `${encode(header)}.${encode({ sub: 'ann', iat: now, exp: now + 600, jti: randomUUID(), ...claims })}`;
  return `${text}.${signer(text).toString('base64url')}`;
}
const hs256 = (key, claims, header) =>
  jwt({ alg: 'HS256', ...header }, claims, (text) => createHmac('sha256', key).update(text).digest());

const provider = newKeyPair('ed25519');
const providerKey = provider.publicKey.export({ format: 'jwk' });
const providerToken = (claims) =>
  jwt({ alg: 'EdDSA' }, claims, (text) => sign(null, Buffer.from(text), provider.privateKey));
const secretKey = (text) => ({ kty: 'oct', k: Buffer.from(text).toString('base64url') });

// A new installation of `parley serve` with accounts, two tenants and the provider's key.
class PolicyServer extends Server {
  static async create(t, settings = {}) {
    const server = new PolicyServer({
      port: await freePort(0),
      settings: (data) => ({
        CLUSTER_ACCOUNTS: 'on',
        CLUSTER_TENANTS: 'default acme',
        EDGE_TOKEN_JWKS_FILE: join(data, 'jwks.json'),
      }),
    });
    t.after(() => server.stop());
    server.writeSet(providerKey);
    await server.start(settings);
    return server;
  }

  path = (name) => join(this.data, name);
  key = () => readFileSync(this.path('token.key'), 'utf8').trim();
  token = (claims) => hs256(this.key(), claims);
  code = (claims) => hs256(this.key(), claims, { crit: ['once'], once: true });
  writeSet = (...keys) => writeFileSync(this.path('jwks.json'), JSON.stringify({ keys }), { mode: 0o600 });
  checkConfig = () =>
    spawnSync(parley, ['config', 'check', this.path('cluster.conf')], { env: this.env, encoding: 'utf8' });

  reload = () => super.reload('on=keys result=done');

  async post(type, fields, token) {
    const { status, frame } = await this.call(token, type, fields);
    return { ...frame, status };
  }

  exchange = (code, fields) => this.post('account.code', { code, client_msg_id: 'first', ...fields });
  send = (token) => this.post('send', { to: 'ann', body: 'hello', client_msg_id: randomUUID() }, token);

  // Resolves with the response to hello. Unlike HTTP requests, hello never uses a cached revocation check.
  async connect(token, device = 'phone') {
    const session = { closed: false };
    await new Promise((resolve) => {
      session.socket = new Connection(this.address(), {
        open: () => session.socket.send(JSON.stringify({ type: 'hello', id: 1, token, device })),
        text: (text) => {
          session.response ??= JSON.parse(text.split('\n')[0]);
          resolve();
        },
        close: () => {
          session.closed = true;
          resolve();
        },
      });
    });
    return session;
  }

  // Connects with the token. Returns 'accepted' or the error message.
  async tryLogin(token, device) {
    const { response, socket } = await this.connect(token, device);
    socket.close();
    return response.type === 'welcome' ? 'accepted' : response.message;
  }
}

test("a provider's keys sign for a family only if the setting says so", async (t) => {
  const CLUSTER_TENANTS = 'default org-* team-*';
  const server = await PolicyServer.create(t, { CLUSTER_TENANTS });
  async function accepted() {
    const all = [];
    for (const tenant of [undefined, 'org-1', 'team-1']) {
      const result = await server.tryLogin(providerToken({ aud: 'parley', tenant }));
      if (result === 'accepted') all.push(tenant ?? 'default');
      else assert.match(result, /not allowed .* this tenant/);
    }
    return all;
  }
  assert.deepEqual(await accepted(), ['default']);
  assert.equal(server.checkConfig().stderr, '');
  assert.equal(await server.tryLogin(server.token({ tenant: 'org-1' })), 'accepted');
  await server.restart({ CLUSTER_TENANTS, EDGE_TOKEN_JWKS_FILE_TENANTS: 'org-*' });
  assert.deepEqual(await accepted(), ['org-1']);
  await server.restart({ CLUSTER_TENANTS, EDGE_TOKEN_JWKS_FILE_TENANTS: '*' });
  assert.deepEqual(await accepted(), ['default', 'org-1', 'team-1']);
});

test('a configured claim is a literal name, or else a dotted path', async (t) => {
  const server = await PolicyServer.create(t, {
    CLUSTER_TENANTS: 'default',
    EDGE_TOKEN_RIGHTS_CLAIM: 'resource_access.chat.example.roles',
    EDGE_TOKEN_NAME_CLAIM: 'person.name',
    EDGE_TOKEN_AUDIENCE_CLAIMS: 'client.id',
  });
  const token = (claims) => providerToken({ sub: 'kim', person: { name: 'Kim' }, client: { id: 'parley' }, ...claims });
  const nested = (roles) => ({ resource_access: { 'chat.example': { roles } } });
  assert.equal(await server.tryLogin(token()), 'accepted');
  assert.equal((await server.post('card', { user: 'kim' }, token())).name, 'Kim');
  await server.tryLogin(server.token()); // registers the recipient
  for (const [claims, status] of [
    [{}, 200],
    [nested(['member']), 200],
    [nested(null), 200],
    [nested(['member', 'read_only']), 403],
    [{ resource_access: { chat: { example: { roles: 'read_only' } } } }, 403],
    [{ ...nested(['member']), 'resource_access.chat.example.roles': ['read_only'] }, 403],
    [{ ...nested(['read_only']), 'resource_access.chat.example.roles': [] }, 200],
    [{ resource_access: JSON.stringify(nested(['read_only']).resource_access) }, 401],
  ])
    assert.equal((await server.send(token(claims))).status, status, JSON.stringify(claims));
});

test('a provider with a list of tenants', async (t) => {
  const server = await PolicyServer.create(t, { EDGE_TOKEN_JWKS_FILE_TENANTS: 'acme' });

  await t.test('has no warnings', () => {
    assert.doesNotMatch(server.log, /token_setting_unsafe/);
    const { status, stderr } = server.checkConfig();
    assert.deepEqual([status, stderr], [0, '']);
  });

  await t.test("requires the audience in a provider's token, but not in the backend's", async () => {
    for (const [claims, expected] of [
      [{}, /aud is missing/],
      [{ aud: null }, /aud is missing/],
      [{ aud: ['shop', 'parley'] }, /accepted/],
      [{ client_id: 'parley' }, /accepted/],
      [{ azp: 'parley' }, /accepted/],
      [{ client_id: 'shop' }, /aud does not include/],
      [{ aud: 'shop', azp: 'parley' }, /aud does not include/],
    ])
      assert.match(await server.tryLogin(providerToken(claims)), expected, JSON.stringify(claims));
    assert.equal(await server.tryLogin(server.token({ azp: 'shop' })), 'accepted');
  });

  await t.test('binds a key set to its tenant', async () => {
    assert.match(
      await server.tryLogin(providerToken({ aud: 'parley', tenant: 'default' })),
      /not allowed .* this tenant/,
    );
    const { chat } = await server.send(providerToken({ aud: 'parley', sub: 'bob' }));
    assert.equal((await server.post('history', { chat }, server.token({ tenant: 'acme' }))).messages.length, 1);
    assert.notEqual((await server.post('history', { chat }, server.token())).status, 200);
  });

  await t.test("reserves an API key's user, including its earlier account, token and session", async () => {
    const account = { user: 'app', password: PASSWORD };
    const { token } = await server.post('account.create', account);
    const session = await server.connect(token);
    assert.equal(session.response.type, 'welcome');
    server.command('key', 'make', 'backend', '--rights', 'read');
    server.command('key', 'make', 'other', '--rights', 'read', '--tenant', 'acme');
    await server.reload();
    await until('the earlier session is closed', () => session.closed, 15000);
    const others = [server.token({ sub: 'app', app: 'true' }), providerToken({ sub: 'app', aud: 'parley', app: true })];
    for (const rejected of [token, server.command('token', 'app'), ...others])
      assert.match(await server.tryLogin(rejected), /reserved for the app/);
    assert.equal((await server.post('chats', {}, token)).status, 401);
    assert.equal((await server.post('account.login', { ...account, user: 'App' })).status, 401);
    assert.equal((await server.post('account.create', account)).status, 409);
    assert.equal((await server.exchange(server.command('token', 'app', '--once'))).status, 401);
  });

  await t.test('accepts the app claim', async () => {
    assert.equal(await server.tryLogin(server.token({ sub: 'app', app: true })), 'accepted');
    assert.equal(await server.tryLogin(server.command('token', 'app', '--app')), 'accepted');
    const { token } = await server.exchange(server.command('token', 'app', '--app', '--once'));
    assert.equal(await server.tryLogin(token), 'accepted');
    const input = '{"type":"send","to":"ann","body":"hello"}\n';
    const chat = (...args) =>
      spawnSync(parley, ['chat', '--user', 'app', '--json', '--data', server.data, ...args], {
        input,
        encoding: 'utf8',
      });
    assert.match(chat('--app').stdout, /"ack"/);
    assert.doesNotMatch(chat().stdout, /"ack"/);
  });

  await t.test('keeps the user reserved after its API key is revoked', async () => {
    server.command('key', 'revoke', 'backend');
    server.command('key', 'revoke', 'other');
    await server.reload();
    assert.match(await server.tryLogin(server.token({ sub: 'app' })), /reserved for the app/);
    assert.equal(await server.tryLogin(server.token({ sub: 'app', app: true })), 'accepted');
  });

  await t.test('gives a token the permissions and the device of its one-time code', async () => {
    const { token } = await server.exchange(server.code({ sub: 'cyd', rights: ['read_only'] }));
    assert.equal((await server.post('chats', {}, token)).status, 200);
    assert.equal((await server.send(token)).status, 403);
    const code = server.code({ sub: 'cyd', device: 'phone' });
    assert.equal((await server.exchange(code, { device: 'laptop' })).status, 401);
    const bound = (await server.exchange(code)).token;
    assert.equal(await server.tryLogin(bound, 'phone'), 'accepted');
    assert.match(await server.tryLogin(bound, 'laptop'), /another device/);
  });

  await t.test('does not let a one-time code undo a logout or a revocation', async () => {
    for (const fields of [{}, { device: 'phone' }]) {
      const code = server.code({ sub: randomUUID() });
      const { token } = await server.exchange(code, fields);
      assert.equal(await server.tryLogin((await server.exchange(code, fields)).token), 'accepted', 'a retry');
      assert.equal((await server.post('account.logout', {}, token)).status, 200);
      assert.match(await server.tryLogin((await server.exchange(code, fields)).token), /revoked/);
      assert.equal((await server.exchange(code, { device: 'laptop' })).status, 409);
    }
    const code = server.code({ sub: 'dan', device: 'phone' });
    assert.throws(
      () => server.command('revoke', '--user', 'dan', '--device', 'phone'),
      /revoked, but has no recorded login/,
    );
    assert.match(await server.tryLogin((await server.exchange(code)).token), /revoked/);
  });

  for (const [where, keep] of [
    ['token.previous.key', () => renameSync(server.path('token.key'), server.path('token.previous.key'))],
    ['the JWK Set', () => server.writeSet(providerKey, secretKey(server.key()))],
  ]) {
    await t.test(`treats the previous key in ${where} like the current key`, async () => {
      const account = { user: randomUUID(), password: PASSWORD };
      const phone = (await server.post('account.create', { ...account, device: 'phone' })).token;
      const loggedOut = (await server.post('account.login', { ...account, device: 'laptop' })).token;
      assert.equal((await server.post('account.logout', {}, loggedOut)).status, 200);
      const [app, code] = [server.token({ sub: 'app', app: true }), server.code()];
      keep();
      writeFileSync(server.path('token.key'), randomBytes(32).toString('hex'), { mode: 0o600 });
      await server.reload();
      assert.equal(await server.tryLogin(phone, 'phone'), 'accepted');
      assert.match(await server.tryLogin(phone, 'tablet'), /another device/);
      const rejected = async () => /revoked/.test((await server.post('chats', {}, loggedOut)).message);
      await until('the cached check of the logged-out token expires', rejected, 15000);
      assert.equal(await server.tryLogin(app), 'accepted');
      const { token } = await server.exchange(code);

      rmSync(server.path('token.previous.key'), { force: true });
      server.writeSet(providerKey);
      await server.reload();
      assert.match(await server.tryLogin(phone, 'phone'), /does not match any of the server's keys/);
      assert.equal(await server.tryLogin(token), 'accepted', 'new tokens are signed with the current key');
    });
  }

  await t.test("does not mistake a provider's secret for a previous key", async () => {
    const [hex, text] = [randomBytes(32).toString('hex'), 'a secret that is not hexadecimal at all'];
    server.writeSet(secretKey(hex), secretKey(text));
    await server.reload();
    assert.match(await server.tryLogin(hs256(hex, { iss: 'https://id.example' })), /aud is missing/);
    assert.match(await server.tryLogin(hs256(text, {})), /aud is missing/);
    assert.match(await server.tryLogin(hs256(text, { aud: 'parley', device: 'phone' }), 'laptop'), /another device/);
    assert.match(server.checkConfig().stderr, /Move it to edge\.token_previous_key_file/);
  });
});

test('a provider without a list of tenants', async (t) => {
  const server = await PolicyServer.create(t, { EDGE_TOKEN_REQUIRE_APP_CLAIM: 'off' });
  server.command('key', 'make', 'backend', '--rights', 'read');
  await server.reload();

  await t.test('signs for none of several tenants, and fails config check', async () => {
    for (const tenant of [undefined, 'default', 'acme'])
      assert.match(await server.tryLogin(providerToken({ aud: 'parley', tenant })), /not allowed .* this tenant/);
    const { status, stderr } = server.checkConfig();
    assert.equal(status, 1);
    for (const text of [stderr, server.log]) assert.match(text, /edge\.token_jwks_file_tenants: .* Set it to/);
    await server.logged(/reason=tenant_denied next=.*edge\.token_jwks_file_tenants/);
  });

  await t.test('logs the remedy for a token without an audience or the app claim', async () => {
    assert.match(await server.tryLogin(providerToken({})), /aud is missing/);
    await server.logged(/reason=aud_missing next=.*edge\.token_audience/);
    assert.match(await server.tryLogin(providerToken({ azp: 'shop' })), /aud does not include/);
    await server.logged(/reason=aud next=.*edge\.token_audience/);
    assert.match(await server.tryLogin(server.token({ sub: 'app' })), /reserved for the app/);
    await server.logged(/reason=app next=.*app = true/);
  });

  await t.test('needs no audience if the setting is *', async () => {
    await server.restart({ EDGE_TOKEN_AUDIENCE: '*', EDGE_TOKEN_JWKS_FILE_TENANTS: 'default' });
    assert.equal(await server.tryLogin(providerToken({})), 'accepted');
  });

  await t.test('requires the audience in the configured claim', async () => {
    await server.restart({
      EDGE_TOKEN_AUDIENCE_CLAIMS: 'azp',
      EDGE_TOKEN_JWKS_FILE_TENANTS: 'default acme',
    });
    assert.match(await server.tryLogin(providerToken({ aud: 'parley' })), /aud is missing/);
    assert.equal(await server.tryLogin(providerToken({ aud: 'account', azp: 'parley' })), 'accepted');
    assert.equal(await server.tryLogin(providerToken({ azp: 'parley', tenant: 'acme' })), 'accepted');
    server.env.PARLEY_EDGE_TOKEN_JWKS_FILE_TENANTS = 'acme typo';
    assert.match(server.checkConfig().stderr, /tenant 'typo' is not in cluster\.tenants/);
  });
});
