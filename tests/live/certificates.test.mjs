// Tests unusable certificate and key files. They must be reported by `parley config check`, at startup and at reload,
// and must never crash a node.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import tls from 'node:tls';
import { Cluster, freePort, parley, until } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';

const dir = mkdtempSync(join(tmpdir(), 'parley-certificates-'));
const at = (name) => join(dir, name);
const openssl = (args, input) =>
  execFileSync('openssl', args, { input, stdio: ['pipe', 'pipe', 'ignore'], encoding: 'utf8' });
const half = (text) => text.slice(0, text.length / 2);

function selfSigned(name, ...newKey) {
  const cert = openssl([
    'req',
    '-x509',
    '-newkey',
    ...newKey,
    '-nodes',
    '-subj',
    `/CN=${name}`,
    '-keyout',
    at('new.key'),
  ]);
  return { cert, key: readFileSync(at('new.key'), 'utf8') };
}

const onCurve = (name, curve) => selfSigned(name, 'ec', '-pkeyopt', `ec_paramgen_curve:${curve}`);
const ec = onCurve('ec', 'P-256');
const rsa = selfSigned('rsa', 'rsa:2048');
const ed25519 = selfSigned('ed25519', 'ed25519');
const encrypted = (key) => openssl(['pkey', '-aes128', '-passout', 'pass:secret'], key);

// Returns a copy of the key in which one bit of the private part is flipped. The public part is unchanged.
function damaged(key) {
  const parsed = createPrivateKey(key);
  const der = parsed.export({ type: 'pkcs8', format: 'der' });
  der[der.indexOf(Buffer.from(parsed.export({ format: 'jwk' }).d, 'base64url')) + 20] ^= 1;
  return `-----BEGIN PRIVATE KEY-----\n${der
    .toString('base64')
    .match(/.{1,64}/g)
    .join('\n')}\n-----END PRIVATE KEY-----\n`;
}

const MISMATCH = ['key', 'the private key does not match the certificate'];
const BAD_CERT = ['cert', 'the file must contain a complete, usable PEM certificate chain'];
const BAD_KEY = ['key', 'the file must contain a complete PEM private key without a passphrase'];
const NO_HANDSHAKE = ['key', 'the private key is damaged or of an unsupported type'];
const unusable = [
  ['an EC certificate with an RSA key', { cert: ec.cert, key: rsa.key }, MISMATCH],
  ['an RSA certificate with an EC key', { cert: rsa.cert, key: ec.key }, MISMATCH],
  ['an EC certificate with an Ed25519 key', { cert: ec.cert, key: ed25519.key }, MISMATCH],
  ['another key of the same type', { cert: ec.cert, key: onCurve('other', 'P-256').key }, MISMATCH],
  ['an empty certificate file', { ...ec, cert: '' }, BAD_CERT],
  ['a truncated certificate', { ...ec, cert: half(ec.cert) }, BAD_CERT],
  ['a truncated chain', { ...ec, cert: ec.cert + half(rsa.cert) }, BAD_CERT],
  ['an empty key file', { ...ec, key: '' }, BAD_KEY],
  ['a truncated key', { ...ec, key: half(ec.key) }, BAD_KEY],
  ['an encrypted key', { ...ec, key: encrypted(ec.key) }, BAD_KEY],
  ['a damaged key', { ...ec, key: damaged(ec.key) }, NO_HANDSHAKE],
  ['a curve that TLS clients do not offer', onCurve('koblitz', 'secp256k1'), NO_HANDSHAKE],
];

const files = { PARLEY_EDGE_TLS_CERT: at('cert.pem'), PARLEY_EDGE_TLS_KEY: at('key.pem') };
let cluster;

function install({ cert, key }) {
  writeFileSync(at('cert.pem'), cert);
  writeFileSync(at('key.pem'), key);
}

const command = (env, ...args) =>
  spawnSync(parley, args, { env: { ...process.env, ...env }, encoding: 'utf8', timeout: 60000 });
const configCheck = (env) => command(env, 'config', 'check', join(cluster.data, 'cluster.conf'));

// Resolves with the common name of the certificate that a new client receives.
const served = () =>
  new Promise((done, fail) => {
    const socket = tls.connect({ host: '127.0.0.1', port: cluster.port, rejectUnauthorized: false }, () => {
      done(socket.getPeerCertificate().subject.CN);
      socket.destroy();
    });
    socket.on('error', fail);
  });

async function reload(expected) {
  const from = cluster.log('edge1').length;
  cluster.nodes.edge1.child.kill('SIGHUP');
  await until(
    `the log has ${expected}`,
    () => expected.test(cluster.log('edge1').slice(from)),
    60000,
    () => cluster.tails(),
  );
}

before(async () => {
  install(rsa);
  cluster = await Cluster.up({
    edges: 1,
    routers: 1,
    env: { edge1: { EDGE_TLS_CERT: at('cert.pem'), EDGE_TLS_KEY: at('key.pem') } },
  });
});

after(async () => {
  await cluster?.stop({ quiet: true });
  rmSync(dir, { recursive: true, force: true });
});

for (const [name, pair, [file, hint]] of unusable) {
  test(`${name} is rejected by config check, at startup and at reload`, async () => {
    const logged = new RegExp(`event=tls_certificate_refused file=\\S*/${file}\\.pem reason=.* hint="${hint}"`);
    install(pair);
    const check = configCheck(files);
    assert.equal(check.status, 1, check.stderr);
    assert.ok(check.stderr.includes(`edge.tls_${file}: ${at(`${file}.pem`)}: ${hint}`), check.stderr);

    await reload(logged);
    assert.equal(await served(), 'rsa');

    const start = command(files, 'serve', '--data', at('serve'), '--port', await freePort(0));
    assert.equal(start.status, 1, start.stderr);
    assert.match(start.stderr, logged);
  });
}

test('a matching pair of any type is accepted and replaces the old certificate', async () => {
  for (const [name, pair] of Object.entries({ ec, ed25519, rsa })) {
    install(pair);
    assert.equal(configCheck(files).status, 0);
    await reload(/event=tls_certificate /);
    assert.equal(await served(), name);
  }
});

test('config check validates CA files and push keys', () => {
  const settings = {
    PARLEY_PUSH_APNS_KEY_ID: 'ABC123DEFG',
    PARLEY_PUSH_APNS_TEAM: 'DEF123GHIJ',
    PARLEY_PUSH_APNS_APPS: 'com.example.chat',
    PARLEY_PUSH_WEB_CONTACT: 'mailto:admin@example.com',
  };
  const account = (key) =>
    JSON.stringify({
      type: 'service_account',
      project_id: 'chat',
      client_email: 'push@example.com',
      private_key: key,
      token_uri: 'https://localhost/token',
    });
  const compressed = openssl(['pkey'], openssl(['ec', '-conv_form', 'compressed'], ec.key));
  const p384 = newKeyPair('ec', { namedCurve: 'P-384' }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  const badP256 = ['', half(ec.key), rsa.key, p384, damaged(ec.key), encrypted(ec.key)];
  const cases = [
    ['push.ca_file', [ec.cert + rsa.cert], ['', ec.key, ec.cert + half(rsa.cert)]],
    ['edge.token_jwks_ca_file', [ec.cert], [half(ec.cert)]],
    ['push.apns_key_file', [ec.key], badP256],
    ['push.web_key_file', [ec.key, compressed], badP256],
    [
      'push.fcm_account_file',
      [account(rsa.key)],
      [half(rsa.key), ec.key, damaged(rsa.key), encrypted(rsa.key)].map(account),
    ],
  ];
  for (const [setting, good, bad] of cases) {
    const env = { ...settings, [`PARLEY_${setting.replace('.', '_').toUpperCase()}`]: at('file') };
    rmSync(at('file'), { force: true });
    assert.equal(configCheck(env).status, 0, `${setting} may exist only on another host`);
    for (const [i, text] of [...good, ...bad].entries()) {
      writeFileSync(at('file'), text);
      const { status, stderr } = configCheck(env);
      assert.deepEqual(
        [status, stderr.includes(setting)],
        i < good.length ? [0, false] : [1, true],
        `${setting}, case ${i}: ${stderr}`,
      );
    }
  }
});

test('a push node reports an unusable CA file at startup', async () => {
  writeFileSync(at('ca.pem'), half(ec.cert));
  const other = await Cluster.make({ edges: 1, routers: 1, push: 1, env: { all: { PUSH_CA_FILE: at('ca.pem') } } });
  try {
    other.start('push1');
    await until(
      'the error is logged',
      () => /event=ca_file_unusable file=\S*ca\.pem/.test(other.log('push1')),
      60000,
      () => other.tails(),
    );
  } finally {
    await other.stop({ quiet: true });
  }
});
