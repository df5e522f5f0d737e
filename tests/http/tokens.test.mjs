// Tests JWT validation with tokens signed by the jose library, reloading the JWK Set on SIGHUP, and `parley revoke`.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT, UnsecuredJWT, exportJWK, exportSPKI, generateKeyPair } from 'jose';
import { Connection } from '../lib/connection.mjs';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-tokens-'));
const data = join(dir, 'data');
const set = join(dir, 'jwks.json');
const ALGORITHMS = ['RS256', 'ES256', 'EdDSA'];
const keys = {}; // kid -> { alg, privateKey, publicKey, jwk }
let port,
  server,
  log = '';

async function makeKey(kid, alg) {
  const pair = await generateKeyPair(alg, { extractable: true });
  keys[kid] = { alg, ...pair, jwk: { ...(await exportJWK(pair.publicKey)), kid, alg, use: 'sig' } };
}
const writeSet = (...kids) => writeFileSync(set, JSON.stringify({ keys: kids.map((kid) => keys[kid].jwk) }));

const inAnHour = () => Math.floor(Date.now() / 1000) + 3600;
const mint = (kid, claims = {}, header = {}) =>
  new SignJWT({ sub: 'ann', iss: 'https://id.example', aud: 'parley', exp: inAnHour(), ...claims })
    .setProtectedHeader({ alg: keys[kid].alg, kid, ...header })
    .sign(keys[kid].privateKey);

async function ask(token) {
  const answer = await fetch(`http://127.0.0.1:${port}/v1/chats`, { headers: { Authorization: `Bearer ${token}` } });
  return answer.ok ? 'good' : (await answer.json()).message;
}

// Opens a WebSocket session and sends `hello` with ID 1. `closed` is the close code, or null while it is open.
async function connect(token, device = 'd') {
  const session = {
    events: [],
    closed: null,
    say: (request) => socket.send(JSON.stringify(request)),
    close: () => socket.close(),
  };
  let opened;
  const open = new Promise((done) => (opened = done));
  const socket = new Connection(
    { host: '127.0.0.1', port },
    {
      open: opened,
      text: (text) =>
        session.events.push(
          ...text
            .split('\n')
            .filter(Boolean)
            .map((line) => JSON.parse(line)),
        ),
      close: (code) => (session.closed = code ?? 0),
    },
  );
  await open;
  session.say({ type: 'hello', id: 1, token, device });
  session.heard = (id) => until(`the response to request ${id}`, () => session.events.find((event) => event.id === id));
  return session;
}

async function reload(event) {
  const from = log.length;
  server.kill('SIGHUP');
  await until(
    event,
    () => log.slice(from).includes(`event=${event}`),
    60000,
    () => log.slice(-2000),
  );
}

before(async () => {
  for (const alg of ALGORITHMS) await makeKey(`${alg}-1`, alg);
  await makeKey('next', 'ES256');
  writeSet(...ALGORITHMS.map((alg) => `${alg}-1`));
  port = await freePort(0);
  const env = {
    ...process.env,
    PARLEY_EDGE_TOKEN_JWKS_FILE: set,
    PARLEY_EDGE_TOKEN_ISSUER: 'https://id.example parley-test',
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
});

after(async () => {
  server.kill('SIGTERM');
  await server.ended;
  rmSync(dir, { recursive: true, force: true });
});

test('a token of each supported algorithm is accepted', async () => {
  for (const alg of ALGORITHMS) assert.equal(await ask(await mint(`${alg}-1`)), 'good', alg);
});

test("the server's own tokens stay valid when a JWK Set is configured", async () => {
  assert.equal(await ask(execFileSync(parley, ['token', 'ann', '--data', data], { encoding: 'utf8' }).trim()), 'good');
});

test('an invalid token is rejected with the reason', async () => {
  const good = await mint('RS256-1');
  const [head, claims, signature] = good.split('.');
  const base64 = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const hmac = (secret) => {
    const text = `${base64({ alg: 'HS256', kid: 'RS256-1' })}.${claims}`;
    return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
  };
  const stranger = (await generateKeyPair('RS256')).privateKey;
  const rows = [
    [new UnsecuredJWT({ sub: 'ann' }).setExpirationTime('1h').encode(), /not a JWT/], // alg none, no signature
    [`${base64({ alg: 'none' })}.${claims}.${signature}`, /alg must be/],
    // Algorithm confusion: HS256 must use only token.key, never a public key.
    [hmac(await exportSPKI(keys['RS256-1'].publicKey)), /signed with another key/],
    [hmac(Buffer.alloc(0)), /signed with another key/],
    [await mint('RS256-1', { exp: undefined }), /exp is missing/],
    [await mint('RS256-1', { iss: 'https://else.example' }), /iss/],
    [await mint('RS256-1', { iss: undefined }), /iss/],
    [await mint('RS256-1', { aud: 'shop' }), /aud/],
    [await mint('RS256-1', {}, { kid: 'gone' }), /no key with its kid/],
    [await mint('ES256-1', {}, { kid: 'RS256-1' }), /no key with its kid/],
    [await mint('RS256-1', {}, { typ: 'logout+jwt' }), /typ/],
    [
      await new SignJWT({ sub: 'ann', iss: 'https://id.example' })
        .setProtectedHeader({ alg: 'RS256', kid: 'RS256-1' })
        .setExpirationTime('1h')
        .sign(stranger),
      /signed with another key/,
    ],
    [
      await new SignJWT({ sub: 'ann' })
        .setProtectedHeader({ alg: 'HS512' })
        .setExpirationTime('1h')
        .sign(randomBytes(64)),
      /alg must be/,
    ],
    [`${head}.${base64({ sub: 'bob', exp: 9e9, iss: 'https://id.example' })}.${signature}`, /signed with another key/],
  ];
  for (const [token, reason] of rows) assert.match(await ask(token), reason, token);
});

test('SIGHUP reloads the keys without dropping sessions', async () => {
  const old = await connect(await mint('ES256-1'));
  assert.equal((await old.heard(1)).type, 'welcome');
  const next = await mint('next');
  assert.match(await ask(next), /no key with its kid/);
  writeSet('ES256-1', 'next'); // both keys are valid during a rotation
  await reload('token_keys_read');
  assert.equal(await ask(next), 'good');
  writeSet('next');
  await reload('token_keys_read');
  assert.match(await ask(await mint('ES256-1')), /no key with its kid/);
  old.say({ type: 'refresh', id: 2, token: await mint('ES256-1') });
  assert.match((await old.heard(2)).message, /no key with its kid/);
  old.say({ type: 'refresh', id: 3, token: next });
  assert.equal((await old.heard(3)).type, 'done');
  writeFileSync(set, '{"keys":[');
  await reload('token_keys_kept');
  assert.equal(await ask(next), 'good');
  assert.equal(old.closed, null);
  old.close();
});

test('the log contains no token or key', () => {
  const secret = readFileSync(join(data, 'token.key'), 'utf8').trim();
  assert.ok(log.includes('event=token_refused'));
  assert.ok(!/eyJ/.test(log));
  for (const word of [secret, ...Object.values(keys).map(({ jwk }) => jwk.x ?? jwk.n)]) assert.ok(!log.includes(word));
});

const revoke = (...args) =>
  execFileSync(parley, ['revoke', '--data', data, ...args], { encoding: 'utf8', stdio: 'pipe' });
const SOON_MS = 15000; // 5 s plus a margin for load; test_edge_api_request.c checks the exact time
const closed = (session) => until('the session is closed', () => session.closed !== null, SOON_MS);
const nextSecond = () => new Promise((done) => setTimeout(done, 1100)); // `iat` has a resolution of one second
const issued = (claims) => mint('next', { iat: Math.floor(Date.now() / 1000), ...claims });

test('a revoked token is rejected within 5 s', async () => {
  writeSet('next');
  await reload('token_keys_read');
  const old = await issued({ sub: 'bob' });
  const session = await connect(old);
  assert.equal((await session.heard(1)).type, 'welcome');
  assert.equal(await ask(old), 'good');
  revoke('--user', 'bob');
  await closed(session);
  assert.equal(session.closed, 4300);
  assert.match(session.events.at(-1).message, /revoked/);
  await until('HTTP requests are rejected', async () => /revoked/.test(await ask(old)), SOON_MS);
  const again = await connect(old);
  assert.match((await again.heard(1)).message, /revoked/);
  await nextSecond();
  const fresh = await issued({ sub: 'bob' });
  assert.equal(await ask(fresh), 'good');
  const next = await connect(fresh);
  assert.equal((await next.heard(1)).type, 'welcome');
  next.say({ type: 'refresh', id: 2, token: old }); // the store also validates a refreshed token
  await closed(next);
  assert.equal(next.closed, 4300);
});

test('revoking one device or one token leaves the others valid', async () => {
  const [one, two] = [await issued({ sub: 'cyd', jti: 'one' }), await issued({ sub: 'cyd', jti: 'two' })];
  const sessions = [await connect(one, 'phone'), await connect(one, 'tab'), await connect(two, 'desk')];
  for (const session of sessions) assert.equal((await session.heard(1)).type, 'welcome');
  revoke('--user', 'cyd', '--device', 'phone');
  await closed(sessions[0]);
  revoke('--user', 'cyd', '--token', 'one');
  await closed(sessions[1]);
  sessions[2].say({ type: 'chats', id: 2 });
  assert.equal((await sessions[2].heard(2)).type, 'chats');
  assert.equal(sessions[2].closed, null);
  sessions[2].close();
  assert.match(await ask(one), /revoked/);
  assert.equal(await ask(two), 'good');
});

test('`parley revoke` explains invalid arguments', () => {
  for (const [args, why] of [
    [[], /--user is missing/],
    [['--user', 'a b'], /no user id/],
    [['--user', 'ann', '--device', 'a b'], /no device id/],
    [['--user', 'ann', '--device', 'd', '--token', 't'], /do not go together/],
    [['--user', 'ann', '--token', 'x'.repeat(256)], /up to 255 bytes/],
  ])
    assert.throws(
      () => revoke(...args),
      ({ stderr, status }) => status === 2 && why.test(stderr),
      String(args),
    );
});
