// Tests fetching a JWK Set from an identity provider. The provider is a local HTTPS server that returns valid and
// invalid responses.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SignJWT, exportJWK, generateKeyPair } from 'jose';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-jwks-'));
const keys = {};
let answer,
  asked = 0,
  provider,
  port,
  server,
  log = '';

const set =
  (...kids) =>
  (_, response) =>
    response.end(JSON.stringify({ keys: kids.map((kid) => keys[kid].jwk) }));
const mint = (kid) =>
  new SignJWT({ sub: 'ann', aud: 'parley' })
    .setProtectedHeader({ alg: 'ES256', kid })
    .setExpirationTime('1h')
    .sign(keys[kid].privateKey);
const ask = async (kid) =>
  (await fetch(`http://127.0.0.1:${port}/v1/chats`, { headers: { Authorization: `Bearer ${await mint(kid)}` } }))
    .status;

function start(settings) {
  const env = {
    ...process.env,
    PARLEY_EDGE_TOKEN_JWKS_URL: `https://localhost:${provider.address().port}/jwks`,
    PARLEY_EDGE_TOKEN_JWKS_CA_FILE: join(dir, 'cert.pem'),
    ...settings,
  };
  server = run(parley, ['serve', '--data', join(dir, 'data'), '--port', port], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  server.stderr.setEncoding('utf8').on('data', (text) => (log += text));
  return until(
    'parley serve answers',
    () =>
      fetch(`http://127.0.0.1:${port}/healthz`).then(
        (r) => r.ok,
        () => false,
      ),
    60000,
    () => log,
  );
}

async function stop() {
  server.kill('SIGTERM');
  await server.ended;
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
  answer = set('one');
  provider = https.createServer(
    { key: readFileSync(join(dir, 'key.pem')), cert: readFileSync(join(dir, 'cert.pem')) },
    (request, response) => {
      asked++;
      answer(request, response);
    },
  );
  await new Promise((done) => provider.listen(0, '127.0.0.1', done));
  port = await freePort(0);
});

after(async () => {
  await stop();
  provider.closeAllConnections();
  provider.close();
  rmSync(dir, { recursive: true, force: true });
});

test('a JWKS URL with a private address is not fetched unless it is allowed', async () => {
  await start({});
  await until(
    'it says so',
    () => /token_keys_not_fetched.*not public/.test(log),
    60000,
    () => log.slice(-2000),
  );
  assert.equal(asked, 0);
  assert.equal(await ask('one'), 401);
  await stop();
});

test('the last valid keys stay in use when the provider returns an invalid response', async () => {
  await start({ PARLEY_EDGE_TOKEN_JWKS_ALLOW: '127.0.0.1' });
  await until(
    'the keys are loaded',
    async () => (await ask('one')) === 200,
    60000,
    () => log.slice(-2000),
  );
  const bad = [
    [(_, response) => response.writeHead(302, { Location: '/elsewhere' }).end(), /the answer is 302/],
    [(_, response) => response.writeHead(500).end(), /the answer is 500/],
    [(_, response) => response.end(' '.repeat(65537)), /longer than 64 KiB/],
    [(_, response) => response.end('{"keys":['), /no JSON/],
    [(_, response) => response.end('{"keys":[]}'), /the list of keys is empty/],
    [(request) => request.socket.destroy(), /token_keys_not_fetched/],
  ];
  for (const [how, why] of bad) {
    const [from, before] = [log.length, asked];
    answer = how;
    server.kill('SIGHUP');
    await until(
      String(why),
      () => why.test(log.slice(from)),
      60000,
      () => log.slice(from),
    );
    assert.equal(asked, before + 1);
    assert.equal(await ask('one'), 200);
  }
  answer = set('two');
  server.kill('SIGHUP');
  await until(
    'the new keys are loaded',
    async () => (await ask('two')) === 200,
    60000,
    () => log.slice(-2000),
  );
  assert.equal(await ask('one'), 401);
});
