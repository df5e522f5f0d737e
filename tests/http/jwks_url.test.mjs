// Tests fetching a JWK Set from an identity provider. The provider is a local HTTPS server that returns valid and
// invalid responses.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT, exportJWK, generateKeyPair } from 'jose';
import { tempDir } from '../lib/cluster.mjs';
import '../lib/crypto.mjs';
import { Connection } from '../lib/connection.mjs';
import { startServer } from '../lib/server.mjs';

const dir = tempDir('jwks');
const LOCALHOST = '127.0.0.1 ::1'; // the filter must permit each address that libcurl tries
const keys = {};
let respond, provider, server;
let fetches = 0;
const sockets = new Set();

const serveKeys =
  (...kids) =>
  (_, response) =>
    response.end(JSON.stringify({ keys: kids.map((kid) => keys[kid].jwk) }));
const mint = (kid, claims) =>
  new SignJWT({ sub: 'ann', aud: 'parley', ...claims })
    .setProtectedHeader({ alg: 'ES256', kid })
    .setExpirationTime('1h')
    .sign(keys[kid].privateKey);
const statusWithKey = async (kid, claims) => (await server.call(await mint(kid, claims), 'chats')).status;

async function start(t, settings) {
  server = await startServer({
    settings: {
      EDGE_TOKEN_JWKS_URL: `https://localhost:${provider.address().port}/jwks`,
      EDGE_TOKEN_JWKS_CA_FILE: join(dir, 'cert.pem'),
      ...settings,
    },
  });
  t.after(() => server.stop());
}

before(async () => {
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-keyout',
      'key.pem',
      '-out',
      'cert.pem',
      '-subj',
      '/CN=localhost',
      '-addext',
      'subjectAltName=DNS:localhost',
      '-days',
      '2',
    ],
    { cwd: dir, stdio: 'pipe' },
  );
  for (const kid of ['one', 'two']) {
    const pair = await generateKeyPair('ES256', { extractable: true });
    keys[kid] = { ...pair, jwk: { ...(await exportJWK(pair.publicKey)), kid } };
  }
  respond = serveKeys('one');
  provider = https.createServer(
    { key: readFileSync(join(dir, 'key.pem')), cert: readFileSync(join(dir, 'cert.pem')) },
    (request, response) => {
      fetches++;
      sockets.add(request.socket);
      respond(request, response);
    },
  );
  await new Promise((done) => provider.listen(0, '127.0.0.1', done));
});

after(() => {
  provider.closeAllConnections();
  provider.close();
});

test('a JWKS URL with a private address is not fetched unless it is allowed', async (t) => {
  await start(t, {});
  await server.logged(/token_keys_not_fetched.*not public/);
  assert.equal(fetches, 0);
  assert.equal(await statusWithKey('one'), 401);
});

test('the last valid keys stay in use when the provider returns an invalid response', async (t) => {
  await start(t, { EDGE_TOKEN_JWKS_ALLOW: LOCALHOST });
  await server.until('the keys are loaded', async () => (await statusWithKey('one')) === 200);
  const bad = [
    [(_, response) => response.writeHead(302, { Location: '/elsewhere' }).end(), /status is 302/],
    [(_, response) => response.writeHead(500).end(), /status is 500/],
    [(_, response) => response.end(' '.repeat(65537)), /larger than 64 KiB/],
    [(_, response) => response.end('{"keys":['), /invalid JSON/],
    [(_, response) => response.end('{"keys":[]}'), /the list of keys is empty/],
    [(request) => request.socket.destroy(), /token_keys_not_fetched/],
  ];
  for (const [handler, reason] of bad) {
    const before = fetches;
    respond = handler;
    await server.reload(reason);
    assert.equal(fetches, before + 1);
    assert.equal(sockets.size, fetches); // so a connection that hangs fails one fetch only
    assert.equal(await statusWithKey('one'), 200);
  }
  respond = serveKeys('two');
  server.child.kill('SIGHUP');
  await server.until('the new keys are loaded', async () => (await statusWithKey('two')) === 200);
  assert.equal(await statusWithKey('one'), 401);
});

test('a token with an unknown kid causes one fetch, and further ones are rate limited', async (t) => {
  respond = serveKeys('one');
  await start(t, { EDGE_TOKEN_JWKS_ALLOW: LOCALHOST });
  // logged once for the key files, and again for the fetched JWK Set
  await server.logged(/event=token_keys_read[^]*event=token_keys_read/);
  const before = fetches;
  const began = performance.now();
  respond = serveKeys('two');
  assert.equal(await statusWithKey('two'), 200);
  for (let i = 0; i < 20; i++) assert.equal(await statusWithKey('one'), 401);
  const allowed = 1 + Math.floor((performance.now() - began) / 10000);
  assert.ok(fetches - before <= allowed, `${fetches - before} fetches`);
});

// Starts a server that has fetched the key `one`. The provider then publishes the key `two`.
async function startBeforeRotation(t, settings) {
  respond = serveKeys('one');
  await start(t, { EDGE_TOKEN_JWKS_ALLOW: LOCALHOST, ...settings });
  await server.logged(/event=token_keys_read[^]*event=token_keys_read/);
  respond = serveKeys('one', 'two');
}

// Opens a WebSocket and sends each frame as a message. Returns the types of the responses by request ID.
function connect(t, ...frames) {
  const responses = {};
  const connection = new Connection(server.address(), {
    open: () => {
      for (const frame of frames) connection.send(JSON.stringify(frame));
    },
    text: (text) => {
      for (const line of text.split('\n').filter(Boolean)) responses[JSON.parse(line).id] = JSON.parse(line).type;
    },
    close: () => {},
  });
  t.after(() => connection.drop());
  return responses;
}

test('the first tokens with a new key wait for one fetch, on every transport', async (t) => {
  await startBeforeRotation(t);
  const fetching = new Promise((done) => (respond = (_, response) => done(response)));
  const before = fetches;
  const token = await mint('two');
  const hello = (device, token) => ({ type: 'hello', id: 1, device, token });
  const send = { type: 'send', id: 2, to: 'bob', client_msg_id: 'm', body: 'hi' };
  const post = (path, body, options) => fetch(`${server.url}/v1/${path}`, { method: 'POST', body, ...options });
  const headers = { Authorization: `Bearer ${token}` };
  const fresh = connect(t, hello('a', token), send);
  const provided = await fetching;
  const old = connect(t, hello('b', await mint('one')), { type: 'refresh', id: 2, token });
  const large = post('send', JSON.stringify({ to: 'bob', client_msg_id: 'n', body: 'x'.repeat(30000) }), { headers });
  const poll = post('poll', JSON.stringify(hello('c', token)));
  await assert.rejects(post('chats', '{}', { headers, signal: AbortSignal.timeout(200) }), { name: 'TimeoutError' });
  assert.equal(await statusWithKey('one'), 200); // a token with a known key does not wait for the fetch
  serveKeys('one', 'two')(null, provided);
  assert.deepEqual([(await large).status, (await poll).status], [200, 200]);
  await server.until('both WebSockets have their responses', () => fresh[2] && old[2]);
  assert.deepEqual([fresh[1], fresh[2], old[2]], ['welcome', 'ack', 'done']);
  assert.equal(fetches, before + 1);
});

test('a token is rejected after 5 s if the provider does not respond', async (t) => {
  await startBeforeRotation(t);
  respond = () => {};
  assert.equal(await statusWithKey('two'), 401);
  assert.doesNotMatch(server.log, /token_keys_not_fetched/); // the fetch is still running
});

test('keys from a JWKS URL are valid only for its tenants', async (t) => {
  await startBeforeRotation(t, { CLUSTER_TENANTS: 'default acme shop', EDGE_TOKEN_JWKS_URL_TENANTS: 'acme shop' });
  for (const kid of ['one', 'two']) {
    const statuses = [];
    for (const tenant of ['acme', 'shop', 'default', undefined]) statuses.push(await statusWithKey(kid, { tenant }));
    assert.deepEqual(statuses, [200, 200, 401, 401]);
  }
});
