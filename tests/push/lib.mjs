// Fixtures for push tests: a push node, and fake push services (gateways). A gateway is a local HTTP/2 server with a
// certificate that is generated for the test run.
import { execFileSync, spawn } from 'node:child_process';
import { createECDH, randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import http2 from 'node:http2';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { tempDir, until } from '../lib/cluster.mjs';
import { newKeyPair } from '../lib/crypto.mjs';

export const parley = resolve(process.env.PARLEY ?? 'build/asan/parley');
const program = join(dirname(parley), 'tests/push/stand');

// ---- keys and certificates, generated once per test file ----

export const dir = tempDir('push');
const file = (name) => join(dir, name);
const openssl = (...args) => execFileSync('openssl', args, { cwd: dir, stdio: 'pipe' });

const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
openssl('req', '-x509', ...curve, '-keyout', 'ca.key', '-out', 'ca.pem', '-subj', '/CN=test', '-days', '2');

// Creates a key and a certificate with the subjectAltName `names`, signed by the test CA.
export function certificate(name, names) {
  openssl('req', ...curve, '-keyout', `${name}.key`, '-out', `${name}.csr`, '-subj', '/CN=gateway');
  writeFileSync(file(`${name}.ext`), `subjectAltName=${names}`);
  openssl(
    'x509',
    '-req',
    '-in',
    `${name}.csr`,
    '-CA',
    'ca.pem',
    '-CAkey',
    'ca.key',
    '-CAcreateserial',
    '-days',
    '2',
    '-extfile',
    `${name}.ext`,
    '-out',
    `${name}.pem`,
  );
  return { key: readFileSync(file(`${name}.key`)), cert: readFileSync(file(`${name}.pem`)) };
}
export const localhost = certificate('localhost', 'DNS:localhost,IP:127.0.0.1');
export const authority = readFileSync(file('ca.pem'));

const pem = { format: 'pem', type: 'pkcs8' };
export const apnsKey = newKeyPair('ec', { namedCurve: 'P-256' });
export const sandboxKey = newKeyPair('ec', { namedCurve: 'P-256' });
export const webKey = newKeyPair('ec', { namedCurve: 'P-256' });
export const fcmKey = newKeyPair('rsa', { modulusLength: 2048 });
writeFileSync(file('apns.p8'), apnsKey.privateKey.export(pem));
writeFileSync(file('sandbox.p8'), sandboxKey.privateKey.export(pem));
writeFileSync(file('web.pem'), webKey.privateKey.export(pem));

// ---- fake push service ----

export class Gateway {
  requests = []; // { path, headers, body, session }, in order of arrival
  sessions = new Set();

  // Starts a gateway. respond(request, stream) returns { status, headers, body }, or nothing if it handles the stream
  // itself.
  static async open(respond, options = {}) {
    const gateway = new Gateway();
    gateway.respond = respond;
    gateway.server = http2.createSecureServer({ ...localhost, ...options });
    gateway.server.on('session', (session) => {
      gateway.sessions.add(session);
      session.on('close', () => gateway.sessions.delete(session));
      session.on('error', () => {});
    });
    gateway.server.on('stream', (stream, headers) => gateway.#handle(stream, headers));
    gateway.server.on('sessionError', () => {});
    await new Promise((done) => gateway.server.listen(0, '127.0.0.1', done));
    gateway.port = gateway.server.address().port;
    gateway.url = `https://localhost:${gateway.port}`;
    return gateway;
  }

  async #handle(stream, headers) {
    const parts = [];
    stream.on('error', () => {});
    try {
      for await (const part of stream) parts.push(part);
    } catch {
      return; // the connection closed in mid-request
    }
    const request = { path: headers[':path'], headers, body: Buffer.concat(parts), session: stream.session };
    this.requests.push(request);
    const response = await this.respond(request, stream);
    if (!response || stream.closed || stream.destroyed) return;
    stream.respond({ ':status': response.status ?? 200, ...response.headers });
    stream.end(typeof response.body === 'object' ? JSON.stringify(response.body) : (response.body ?? ''));
  }

  close() {
    for (const session of this.sessions) session.destroy();
    this.server.close();
  }
}

// ---- push node ----

// Returns an environment with these settings of the `push` section. Service URLs default to an unused local port, so
// that a test never contacts a real push service.
export function environment(settings = {}) {
  const nowhere = 'https://localhost:1';
  const all = { ca_file: file('ca.pem'), apns_url: nowhere, apns_sandbox_url: nowhere, fcm_url: nowhere, ...settings };
  const named = Object.entries(all).map(([name, value]) => [`PARLEY_PUSH_${name.toUpperCase()}`, String(value)]);
  return { ...process.env, ...Object.fromEntries(named) };
}

export async function run(args, env) {
  const child = spawn(parley, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr, code] = await Promise.all([
    child.stdout.toArray(),
    child.stderr.toArray(),
    new Promise((done) => child.on('close', done)),
  ]);
  return { code, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() };
}

export class Node {
  log = '';
  #waiting = new Map();
  #stats = [];
  #corr = 0;

  // Starts a push node with the test driver tests/push/stand.c. `settings` are those of the config's `push` section,
  // named without the `push.` prefix. `variables` adds to its environment.
  constructor(settings = {}, variables = {}) {
    const env = { PARLEY_CLUSTER_HASH_KEY: '0'.repeat(32), ...environment(settings), ...variables };
    this.process = spawn(program, { env, stdio: ['pipe', 'pipe', 'pipe'] });
    this.process.stderr.on('data', (text) => (this.log += text));
    // Resolves with the exit code or signal, once the process has ended and its log is complete.
    this.ended = new Promise((done) => this.process.on('close', (code, signal) => done(code ?? signal)));
    createInterface(this.process.stdout).on('line', (line) => {
      const found = JSON.parse(line);
      if (found.stats) return this.#stats.shift()(found.stats);
      this.#waiting.get(found.corr)(found);
      this.#waiting.delete(found.corr);
    });
  }

  // Submits a job and resolves with its delivery results (`fates`).
  submit(job) {
    const corr = ++this.#corr;
    this.process.stdin.write(`${JSON.stringify({ corr, user: 'default/ann', badge: 1, chats: [chat()], ...job })}\n`);
    return new Promise((done) => this.#waiting.set(corr, done));
  }
  // Submits a job for one device and resolves with its delivery result.
  async notify(device, more = {}) {
    return (await this.submit({ devices: [{ device: 'phone', number: 1, ...device }], ...more })).fates[0];
  }
  stats() {
    this.process.stdin.write('\n');
    return new Promise((done) => this.#stats.push(done));
  }
  // Waits for a log line. The line can arrive after the delivery result that it describes, because the log and the
  // results use separate pipes.
  logged(line) {
    return until(
      String(line),
      () => line.test(this.log),
      60000,
      () => this.log,
    );
  }
  async stop() {
    this.process.stdin.end();
    return this.ended;
  }
}

export const chat = (more) => ({ chat: 'default/g:team', messages: 1, sender: 'default/bob', text: 'hello', ...more });

export const apns = (gateway) => ({
  apns_key_file: file('apns.p8'),
  apns_key_id: 'ABC123DEFG',
  apns_team: 'DEF123GHIJ',
  apns_apps: 'com.example.chat',
  apns_url: gateway.url,
  apns_sandbox_url: gateway.url,
});

export const apnsSandbox = { apns_sandbox_key_file: file('sandbox.p8'), apns_sandbox_key_id: 'SANDBOX123' };

// Returns the FCM settings. `access` is the gateway that issues access tokens.
export function fcm(gateway, access = gateway) {
  const account = {
    type: 'service_account',
    project_id: 'demo',
    client_email: 'push@demo.example.com',
    private_key: fcmKey.privateKey.export(pem),
    token_uri: `${access.url}/token`,
  };
  const name = file(`account${gateway.port}.json`);
  writeFileSync(name, JSON.stringify(account));
  return { fcm_account_file: name, fcm_url: gateway.url };
}

export const web = () => ({
  web_key_file: file('web.pem'),
  web_contact: 'mailto:admin@example.com',
  allow: '127.0.0.0/8',
});

// ---- browser subscription ----

const receiver = createECDH('prime256v1');
receiver.generateKeys();
export const receiverKeys = { ecdh: receiver, auth: randomBytes(16) };
export const subscription = (gateway, path = '/push/1') => ({
  platform: 'web',
  endpoint: gateway.url + path,
  p256dh: receiver.getPublicKey('base64url'),
  auth: receiverKeys.auth.toString('base64url'),
});
