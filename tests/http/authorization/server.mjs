// One `parley serve` for the authorization matrix, with accounts, files, push notifications and two tenants.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort, parley, run, until } from '../../lib/cluster.mjs';
import { request } from '../../lib/poller.mjs';

export const OTHER_TENANT = 'other';

export class Server {
  keys = new Map(); // API keys by the name of their credential
  #backendKeys = {}; // by tenant
  #agent = new Agent({ keepAlive: true });
  #log = '';

  async start() {
    this.data = mkdtempSync(join(tmpdir(), 'parley-authorization-'));
    this.port = await freePort(0);
    this.env = {
      ...process.env,
      ...(await this.#startPushGateway()),
      PARLEY_CLUSTER_ACCOUNTS: 'on',
      PARLEY_CLUSTER_USERS: 'known',
      PARLEY_CLUSTER_TENANTS: `default ${OTHER_TENANT}`,
      PARLEY_EDGE_RATE: '1000000',
      PARLEY_EDGE_BURST: '1000000',
      PARLEY_MEDIA_FREE_MIN_MIB: '1',
      PARLEY_ROUTER_TTL_MS: '60000', // these two prevent `unavailable` on a busy machine
      PARLEY_STORE_LEASE_MS: '60000',
    };
    this.child = run(parley, ['serve', '--data', join(this.data, 'server'), '--port', this.port], {
      env: this.env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.child.stderr.setEncoding('utf8').on('data', (text) => (this.#log += text));
    await this.#until('the server is ready', () =>
      this.request('/healthz').then(
        ({ status }) => status === 200,
        () => false,
      ),
    );
    this.tokenKey = readFileSync(join(this.data, 'server', 'token.key'), 'utf8').trim();
    this.code = await this.command('token', 'invited', '--once');
  }

  // `device.push` needs a configured platform. Its gateway is a local socket that drops every connection.
  async #startPushGateway() {
    this.gateway = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(this.gateway, 'listening');
    const url = `https://127.0.0.1:${this.gateway.address().port}`;
    const file = join(this.data, 'apns.p8');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
    return {
      PARLEY_PUSH_APNS_KEY_FILE: file,
      PARLEY_PUSH_APNS_KEY_ID: 'ABC123DEFG',
      PARLEY_PUSH_APNS_TEAM: 'DEF123GHIJ',
      PARLEY_PUSH_APNS_APPS: 'com.example.chat',
      PARLEY_PUSH_APNS_URL: url,
      PARLEY_PUSH_APNS_SANDBOX_URL: url,
    };
  }

  async stop() {
    this.#agent.destroy();
    this.gateway.close();
    this.child.kill('SIGTERM');
    const { code } = await this.child.ended;
    rmSync(this.data, { recursive: true, force: true });
    assert.equal(code, 0, this.#log.slice(-4000));
  }

  #until(what, check) {
    return until(what, check, undefined, () => this.#log.slice(-2000));
  }

  async command(...args) {
    const { stdout } = await promisify(execFile)(parley, [...args, '--data', join(this.data, 'server')], {
      env: this.env,
    });
    return stdout.trim();
  }

  // Creates the API keys of these credentials. A key that is to be rejected works once and is then revoked.
  async createKeys(credentials, allPermissions) {
    const created = new Map();
    const create = async (permissions, tenant, revoke = false) => {
      const id = `${permissions} ${tenant} ${revoke}`;
      const name = revoke ? 'revoked' : `key${created.size}`;
      if (!created.has(id))
        created.set(id, await this.command('key', 'make', name, '--rights', permissions.join(), '--tenant', tenant));
      return created.get(id);
    };
    for (const tenant of ['default', OTHER_TENANT]) this.#backendKeys[tenant] = await create(allPermissions, tenant);
    for (const { name, permissions, foreign, rejected } of credentials) {
      this.keys.set(name, await create(permissions, foreign ? OTHER_TENANT : 'default', Boolean(rejected)));
    }
    const revoked = this.keys.get(credentials.find(({ rejected }) => rejected).name);
    await this.#reloadUntil(revoked, 200);
    await this.command('key', 'revoke', 'revoked');
    await this.#reloadUntil(revoked, 401);
  }

  #reloadUntil(key, status) {
    this.child.kill('SIGHUP');
    return this.#until(
      `the API key gets status ${status}`,
      async () => (await this.post(key, 'chats', {})).status === status,
    );
  }

  sign(claims, key = this.tokenKey) {
    const text = [{ alg: 'HS256' }, claims]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    return `${text}.${createHmac('sha256', key).update(text).digest('base64url')}`;
  }

  request(path, { token, headers, ...options } = {}) {
    return request(this.port, path, {
      ...options,
      agent: this.#agent,
      headers: { ...headers, ...(token && { Authorization: `Bearer ${token}` }) },
    });
  }

  async post(token, type, fields) {
    const { status, text } = await this.request(`/v1/${type}`, { token, method: 'POST', body: JSON.stringify(fields) });
    return { status, frame: JSON.parse(text) };
  }

  // Sends a request with an API key that has all permissions. It must succeed, or fail with the tolerated error.
  async backend(type, fields, { tenant = 'default', tolerated } = {}) {
    const { status, frame } = await this.post(this.#backendKeys[tenant], type, fields);
    if (status !== 200 && frame.name !== tolerated)
      assert.fail(`${type} ${JSON.stringify(fields)}: ${JSON.stringify(frame)}\n${this.#log.slice(-2000)}`);
    return frame;
  }
}
