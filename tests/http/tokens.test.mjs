// Tests JWT validation with tokens signed by the jose library, reloading the JWK Set on SIGHUP, and `parley revoke`.
import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT, UnsecuredJWT, exportJWK, exportSPKI, generateKeyPair } from 'jose';
import { Connection } from '../lib/connection.mjs';
import { tempDir, until } from '../lib/cluster.mjs';
import '../lib/crypto.mjs';
import { startServer } from '../lib/server.mjs';

const jwksFile = join(tempDir('tokens'), 'jwks.json');
const ALGORITHMS = ['RS256', 'ES256', 'EdDSA'];
const keys = {}; // kid -> { alg, privateKey, publicKey, jwk }
let server;

async function createKey(kid, alg) {
  const pair = await generateKeyPair(alg, { extractable: true });
  keys[kid] = { alg, ...pair, jwk: { ...(await exportJWK(pair.publicKey)), kid, alg, use: 'sig' } };
}
const writeSet = (...kids) => writeFileSync(jwksFile, JSON.stringify({ keys: kids.map((kid) => keys[kid].jwk) }));

const inAnHour = () => Math.floor(Date.now() / 1000) + 3600;
const mint = (kid, claims = {}, header = {}) =>
  new SignJWT({ sub: 'ann', iss: 'https://id.example', aud: 'parley', exp: inAnHour(), ...claims })
    .setProtectedHeader({ alg: keys[kid].alg, kid, ...header })
    .sign(keys[kid].privateKey);

// Resolves with 'accepted' or with the error message.
async function tryToken(token) {
  const { status, frame } = await server.call(token, 'chats');
  return status === 200 ? 'accepted' : frame.message;
}

// Opens a WebSocket session and sends `hello` with ID 1. `closed` is the close code, or null while it is open.
async function connect(token, device = 'd') {
  const session = {
    events: [],
    closed: null,
    send: (request) => socket.send(JSON.stringify(request)),
    close: () => socket.close(),
  };
  let opened;
  const open = new Promise((done) => (opened = done));
  const socket = new Connection(server.address(), {
    open: opened,
    text: (text) =>
      session.events.push(
        ...text
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line)),
      ),
    close: (code) => (session.closed = code ?? 0),
  });
  await open;
  session.send({ type: 'hello', id: 1, token, device });
  session.response = (id) =>
    until(`the response to request ${id}`, () => session.events.find((event) => event.id === id));
  return session;
}

const reload = (event) => server.reload(`event=${event}`);

before(async () => {
  for (const alg of ALGORITHMS) await createKey(`${alg}-1`, alg);
  await createKey('next', 'ES256');
  writeSet(...ALGORITHMS.map((alg) => `${alg}-1`));
  server = await startServer({
    settings: { EDGE_TOKEN_JWKS_FILE: jwksFile, EDGE_TOKEN_ISSUER: 'https://id.example parley-test' },
  });
});

after(() => server.stop());

test('a token of each supported algorithm is accepted', async () => {
  for (const alg of ALGORITHMS) assert.equal(await tryToken(await mint(`${alg}-1`)), 'accepted', alg);
});

test('null claims count as absent, and nbf can be 0', async () => {
  const claims = { nbf: 0, name: null, tenant: null, rights: null, iat: null };
  assert.equal(await tryToken(await mint('ES256-1', claims, { typ: null })), 'accepted');
});

test('a token of 16 kB works on every transport, and a longer one gets an error that names the limit', async () => {
  const withHello = async (token) => {
    const session = await connect(token, 'long');
    const event = await until('the response to hello', () => session.events[0]);
    session.close();
    return event.message ?? event.type;
  };
  const withPoll = async (token) => {
    const body = JSON.stringify({ type: 'hello', id: 1, device: 'poll' });
    const headers = { Authorization: `Bearer ${token}` };
    return (await fetch(`${server.url}/v1/poll`, { method: 'POST', headers, body })).text();
  };
  const fits = await mint('ES256-1', { sub: 'many', groups: 'g'.repeat(12000) });
  assert.equal(await tryToken(fits), 'accepted');
  assert.equal(await withHello(fits), 'welcome');
  assert.match(await withPoll(fits), /"welcome"/);
  const long = await mint('ES256-1', { groups: 'g'.repeat(13000) });
  for (const send of [tryToken, withHello, withPoll])
    assert.match(await send(long), new RegExp(`token is ${long.length} bytes long; the limit is 16384`));
  assert.match(await withHello('t'.repeat(21000)), /token can be at most 16384 bytes/);
});

test("the server's own tokens stay valid when a JWK Set is configured", async () => {
  assert.equal(await tryToken(server.command('token', 'ann')), 'accepted');
});

test('an invalid token is rejected with the reason', async () => {
  const valid = await mint('RS256-1');
  const [head, claims, signature] = valid.split('.');
  const base64 = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const hmac = (secret) => {
    const text = `${base64({ alg: 'HS256', kid: 'RS256-1' })}.${claims}`;
    return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
  };
  const unknownKey = (await generateKeyPair('RS256')).privateKey;
  const rows = [
    [new UnsecuredJWT({ sub: 'ann' }).setExpirationTime('1h').encode(), /not a JWT/], // alg none, no signature
    [`${base64({ alg: 'none' })}.${claims}.${signature}`, /alg must be/],
    // Algorithm confusion attack: the token is signed with a public key as its HS256 secret. The server must verify
    // HS256 only with token.key.
    [hmac(await exportSPKI(keys['RS256-1'].publicKey)), /signature does not match/],
    [hmac(Buffer.alloc(0)), /signature does not match/],
    [await mint('RS256-1', { exp: undefined }), /exp is missing/],
    [await mint('RS256-1', { iss: 'https://else.example' }), /iss/],
    [await mint('RS256-1', { iss: undefined }), /iss/],
    [await mint('RS256-1', { aud: 'shop' }), /aud/],
    [await mint('RS256-1', {}, { kid: 'gone' }), /no key with this kid/],
    [await mint('ES256-1', {}, { kid: 'RS256-1' }), /no key with this kid/],
    [await mint('RS256-1', {}, { typ: 'logout+jwt' }), /typ/],
    [
      await new SignJWT({ sub: 'ann', iss: 'https://id.example' })
        .setProtectedHeader({ alg: 'RS256', kid: 'RS256-1' })
        .setExpirationTime('1h')
        .sign(unknownKey),
      /signature does not match/,
    ],
    [
      await new SignJWT({ sub: 'ann' })
        .setProtectedHeader({ alg: 'HS512' })
        .setExpirationTime('1h')
        .sign(randomBytes(64)),
      /alg must be/,
    ],
    [`${head}.${base64({ sub: 'bob', exp: 9e9, iss: 'https://id.example' })}.${signature}`, /signature does not match/],
  ];
  for (const [token, reason] of rows) assert.match(await tryToken(token), reason, token);
});

test('SIGHUP reloads the keys without dropping sessions', async () => {
  const old = await connect(await mint('ES256-1'));
  assert.equal((await old.response(1)).type, 'welcome');
  const next = await mint('next');
  assert.match(await tryToken(next), /no key with this kid/);
  writeSet('ES256-1', 'next'); // both keys are valid during a rotation
  await reload('token_keys_read');
  assert.equal(await tryToken(next), 'accepted');
  writeSet('next');
  await reload('token_keys_read');
  assert.match(await tryToken(await mint('ES256-1')), /no key with this kid/);
  old.send({ type: 'refresh', id: 2, token: await mint('ES256-1') });
  assert.match((await old.response(2)).message, /no key with this kid/);
  old.send({ type: 'refresh', id: 3, token: next });
  assert.equal((await old.response(3)).type, 'done');
  writeFileSync(jwksFile, '{"keys":[');
  await reload('token_keys_kept');
  assert.equal(await tryToken(next), 'accepted');
  assert.equal(old.closed, null);
  old.close();
});

test('the log contains no token or key', () => {
  const secret = readFileSync(join(server.data, 'token.key'), 'utf8').trim();
  assert.ok(server.log.includes('event=token_refused'));
  assert.ok(!/eyJ/.test(server.log));
  for (const word of [secret, ...Object.values(keys).map(({ jwk }) => jwk.x ?? jwk.n)])
    assert.ok(!server.log.includes(word));
});

const revoke = (...args) => server.command('revoke', ...args);
const REVOCATION_MS = 15000; // revocation takes up to 5 s; the rest is a margin for a busy machine
const closed = (session) => until('the session is closed', () => session.closed !== null, REVOCATION_MS);
const issued = (claims) => mint('next', { iat: Math.floor(Date.now() / 1000), ...claims });

test('a revoked token is rejected within 5 s', async () => {
  writeSet('next');
  await reload('token_keys_read');
  const old = await issued({ sub: 'bob' });
  const session = await connect(old);
  assert.equal((await session.response(1)).type, 'welcome');
  assert.equal(await tryToken(old), 'accepted');
  revoke('--user', 'bob');
  const revokedAt = Date.now();
  await closed(session);
  assert.equal(session.closed, 4300);
  assert.match(session.events.at(-1).message, /revoked/);
  await until('HTTP requests are rejected', async () => /revoked/.test(await tryToken(old)), REVOCATION_MS);
  const again = await connect(old);
  assert.match((await again.response(1)).message, /revoked/);
  // `iat` has a resolution of one second, so a token issued in the same second as the revocation would count as
  // revoked.
  await until('the next second has begun', () => Math.floor(Date.now() / 1000) * 1000 > revokedAt);
  const fresh = await issued({ sub: 'bob' });
  assert.equal(await tryToken(fresh), 'accepted');
  const next = await connect(fresh);
  assert.equal((await next.response(1)).type, 'welcome');
  next.send({ type: 'refresh', id: 2, token: old }); // the store also validates a refreshed token
  await closed(next);
  assert.equal(next.closed, 4300);
});

test('revoking one device or one token leaves the others valid', async () => {
  const [one, two] = [await issued({ sub: 'cyd', jti: 'one' }), await issued({ sub: 'cyd', jti: 'two' })];
  const phone = await issued({ sub: 'cyd', jti: 'phone' });
  const sessions = [await connect(phone, 'phone'), await connect(one, 'tab'), await connect(two, 'desk')];
  for (const session of sessions) assert.equal((await session.response(1)).type, 'welcome');
  revoke('--user', 'cyd', '--device', 'phone');
  await closed(sessions[0]);
  revoke('--user', 'cyd', '--token', 'one');
  await closed(sessions[1]);
  sessions[2].send({ type: 'chats', id: 2 });
  assert.equal((await sessions[2].response(2)).type, 'chats');
  assert.equal(sessions[2].closed, null);
  sessions[2].close();
  assert.match(await tryToken(one), /revoked/);
  assert.equal(await tryToken(two), 'accepted');
});

test('`parley revoke` explains invalid arguments', () => {
  for (const [args, reason] of [
    [[], /--user is required/],
    [['--user', 'a b'], /invalid user ID/],
    [['--user', 'ann', '--device', 'a b'], /invalid device ID/],
    [['--user', 'ann', '--device', 'd', '--token', 't'], /cannot be used together/],
    [['--user', 'ann', '--token', 'x'.repeat(256)], /at most 255 bytes/],
  ])
    assert.throws(
      () => revoke(...args),
      ({ stderr, status }) => status === 2 && reason.test(stderr),
      String(args),
    );
});
