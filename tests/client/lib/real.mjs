// Runs a real `parley serve` that a test can kill and restart, and creates clients for it.
import { createHmac } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from '../../../web/client/node.js';
import { freePort, parley, run, until } from '../../lib/cluster.mjs';

export class Real {
  // Starts a server. `settings` receives the data directory and returns extra environment variables.
  static async up(settings = () => ({})) {
    const real = new Real();
    real.data = mkdtempSync(join(tmpdir(), 'parley-client-'));
    real.env = { ...process.env, ...settings(real.data) };
    real.port = await freePort(0);
    real.url = `ws://127.0.0.1:${real.port}/v1/ws`;
    await real.start();
    return real;
  }

  async start() {
    this.child = run(parley, ['serve', '--data', this.data, '--port', this.port, ...(this.args ?? [])], {
      stdio: 'ignore',
      env: this.env,
    });
    await until('the server is healthy', () =>
      fetch(`http://127.0.0.1:${this.port}/healthz`).then(
        (answer) => answer.ok,
        () => false,
      ),
    );
  }
  async kill() {
    this.child.kill('SIGKILL');
    await this.child.ended;
  }
  async stop() {
    this.child.kill('SIGTERM');
    await this.child.ended;
    rmSync(this.data, { recursive: true, force: true });
  }

  token(user, seconds = 3600) {
    const part = (object) => Buffer.from(JSON.stringify(object)).toString('base64url');
    const head = `${part({ alg: 'HS256', typ: 'JWT' })}.${part({ sub: user, exp: Math.floor(Date.now() / 1000) + seconds })}`;
    const key = readFileSync(join(this.data, 'token.key'), 'utf8').trimEnd();
    return `${head}.${createHmac('sha256', key).update(head).digest('base64url')}`;
  }

  // Creates a client that records the body of each received message in `told`.
  client(user, options = {}, Kind = Client) {
    const client = new Kind({ url: this.url, user, token: () => this.token(user), ...options });
    client.told = [];
    client.on('message', (message) => void client.told.push(message.body ?? message.kind));
    return client;
  }

  // Creates a client, connects it and waits until it has caught up.
  async enter(user, options) {
    const client = this.client(user, options);
    await client.connect();
    await client.live();
    return client;
  }
}
