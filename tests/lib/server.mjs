// Starts a single-process server (`parley serve`) for a test. For a cluster of several processes, see cluster.mjs.
//
//   const server = await startServer({ settings: { EDGE_RATE: 10 } });
//   after(() => server.stop());
//   const { status, frame } = await server.call(server.token('ann'), 'chats', { limit: 10 });
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { callApi } from './api.mjs';
import { environment, freePort, parley, run, signToken, tempDir, until, within } from './cluster.mjs';
import { checkExit } from './sanitizers.mjs';

/**
 * @typedef {object} ServerOptions
 * @property {object | ((data: string) => object)} [settings] Settings such as { EDGE_RATE: 10 }; the prefix PARLEY_ is
 *   optional. A function receives the data directory.
 * @property {string} [data] Data directory, owned by the caller. Default: a temporary one, which stop() removes.
 * @property {string} [binary] Default: the binary under test. `server.binary` can be changed between starts.
 * @property {number} [port] Default: a free port.
 * @property {Array<string | number>} [args] Additional arguments of `parley serve`.
 * @property {string[]} [wrap] Command that runs the binary, such as ['strace', '-f'].
 * @property {string} [cwd] Working directory of the server. `data` may be relative to it.
 * @property {(server: Server) => unknown} [ready] Readiness check, polled until it is truthy. Default: GET /healthz
 *   succeeds over plain HTTP.
 */

/**
 * Starts `parley serve` and resolves when it is ready. Rejects with the server's log if it exits first.
 *
 * @param {ServerOptions} [options]
 */
export async function startServer(options = {}) {
  const server = new Server({ ...options, port: options.port ?? (await freePort(0)) });
  await server.start();
  return server;
}

const isHealthy = (server) =>
  fetch(`${server.url}/healthz`, { signal: AbortSignal.timeout(10000) }).then(
    (response) => response.ok,
    () => false,
  );

export class Server {
  log = ''; // standard error since the last start
  output = ''; // standard output since the last start
  child = null; // `child.ended` resolves with { code, signal }
  #options;

  /** @param {ServerOptions & { port: number }} options */
  constructor(options) {
    this.#options = options;
    this.data = options.data ? resolve(options.cwd ?? '.', options.data) : tempDir('serve');
    this.binary = options.binary ?? parley;
    this.port = options.port;
    this.url = `http://127.0.0.1:${this.port}`;
    this.wsUrl = `ws://127.0.0.1:${this.port}/v1/ws`;
    this.args = options.args ?? [];
    this.settings = typeof options.settings === 'function' ? options.settings(this.data) : { ...options.settings };
  }

  get running() {
    return this.child !== null && this.child.exitCode === null && this.child.signalCode === null;
  }

  // Starts the process, with the same port and data as before. `settings` override this.settings for this run only.
  async start(settings = {}) {
    const { data = this.data, wrap = [], cwd, ready = isHealthy } = this.#options;
    const [command, ...args] = [...wrap, this.binary, 'serve', '--data', data, '--port', this.port, ...this.args];
    this.env = environment({ ...this.settings, ...settings });
    this.log = '';
    this.output = '';
    this.child = run(command, args, { cwd, env: this.env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.child.stdout.setEncoding('utf8').on('data', (text) => (this.output += text));
    this.child.stderr.setEncoding('utf8').on('data', (text) => (this.log += text));
    const { child } = this;
    child.ended.then((how) => checkExit('parley serve', how, this.log, child.mustSucceed));
    await this.until('parley serve is ready', () => {
      if (!this.running) throw new Error(`parley serve exited during startup\n${this.log}`);
      return ready(this);
    });
  }

  // Sends a signal if the process is running and resolves with { code, signal } when it has exited. Keeps the data.
  // The test file fails if the process responds to the signal with a nonzero status.
  async kill(signal = 'SIGKILL') {
    if (!this.child) return undefined;
    if (this.running) {
      this.child.mustSucceed = true;
      this.child.kill(signal);
    }
    const status = await within(this.child.ended, 60000);
    if (!status) throw new Error(`parley serve is still running 60 s after ${signal}\n${this.log}`);
    return status;
  }

  // Shuts down gracefully and starts again.
  async restart(settings) {
    await this.kill('SIGTERM');
    await this.start(settings);
  }

  // Shuts down gracefully, removes a temporary data directory and resolves with { code, signal }.
  async stop() {
    const status = await this.kill('SIGTERM');
    if (!this.#options.data) rmSync(this.data, { recursive: true, force: true });
    return status;
  }

  // Sends SIGHUP and waits until the server logs `expected` (a string or RegExp) in response.
  async reload(expected) {
    const from = this.log.length;
    this.child.kill('SIGHUP');
    await this.logged(expected, from);
  }

  // Waits until the log contains `expected` (a string or RegExp) at or after the offset `from`.
  async logged(expected, from = 0) {
    const matches = (text) => (typeof expected === 'string' ? text.includes(expected) : expected.test(text));
    await this.until(`the log contains ${expected}`, () => matches(this.log.slice(from)));
  }

  // Like until() of cluster.mjs, but a timeout error includes the server's log.
  until(what, check, ms) {
    return until(what, check, ms, () => this.log);
  }

  // Runs `parley ARGS --data DATA` with the server's settings and returns its trimmed output. Throws if it fails.
  command(...args) {
    const options = { env: this.env, encoding: 'utf8', stdio: 'pipe', timeout: 120000 };
    return execFileSync(this.binary, [...args, '--data', this.data], options).trim();
  }

  // Returns a JWT for `user` without starting a process. See signToken() for the options.
  token(user, options) {
    return signToken(this.data, user, options);
  }

  // Sends a request to the HTTP API, and retries it after a temporary failure. See callApi().
  call(token, type, fields, options) {
    return callApi(this, token, type, fields, options);
  }

  tails() {
    return this.log;
  }

  // With token() and tails(), this lets a Client or a Load use a Server in place of a Cluster.
  address() {
    return { host: '127.0.0.1', port: this.port };
  }
}
