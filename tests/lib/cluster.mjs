// Runs a cluster of real processes in a temporary directory and cleans up when the test ends. Also has the basic
// helpers of all Node tests: until(), run() and freePort(). For a single `parley serve` process, see server.mjs.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import { setFlagsFromString } from 'node:v8';
import './ending.mjs';
import { checkExit, failFile } from './sanitizers.mjs';

// fetch() parses HTTP with a WebAssembly module. Turn off V8's optimizing compiler for WebAssembly, because optimizing
// that module takes longer than all the parsing in a test.
setFlagsFromString('--liftoff-only');

export const parley = resolve(process.env.PARLEY ?? 'build/asan/parley');
export const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
// Resolves with the result of the promise, or with undefined after `ms`.
export function within(promise, ms) {
  let timer;
  const late = new Promise((done) => (timer = setTimeout(done, ms)));
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
export const now = () => performance.now();

export const LONG_MS = 60000; // long enough for a heavily loaded machine

// Polls check() until it returns a truthy value, and returns that value. On timeout, the error includes details(). Pass
// a shorter `ms` only to test a documented time limit; otherwise a busy machine causes false failures.
export async function until(what, check, ms = LONG_MS, details = () => '') {
  const start = now();
  for (;;) {
    const got = await check();
    if (got) return got;
    if (now() > start + ms) throw new Error(`timed out after ${ms} ms waiting for: ${what}\n${details()}`);
    await sleep(Math.min(20 + (now() - start) / 20, 100)); // a long wait must not keep a core busy
  }
}

const RESERVATION_OFFSET = 13000;
// Not one of the source addresses of `parley load`, whose closed connections block their ports during TIME_WAIT.
const RESERVATION_HOST = '127.0.1.9';
const listen = (port, host) =>
  new Promise((done) => {
    const server = createServer();
    server.once('error', () => done(null));
    server.listen({ port, host }, () => done(server));
  });

// Reserves a port so that other test processes do not pick it. Returns false if the port is already reserved or in use.
// The reservation is a listening socket on port + RESERVATION_OFFSET, held until this process exits.
async function reserve(port) {
  const mine = await listen(port + RESERVATION_OFFSET, RESERVATION_HOST);
  const probe = mine && (await listen(port, '127.0.0.1'));
  mine?.unref();
  if (probe) await new Promise((done) => probe.close(done));
  return Boolean(probe);
}

// Returns a free port for the edges. Also reserves two ranges of `nodes` ports: one for node links at port + 1000, and
// one for hints (updates that may be lost, such as typing indicators) at port + 2000. All these ports are below the
// kernel's ephemeral range.
export async function freePort(nodes) {
  for (let tries = 0; tries < 200; tries++) {
    const port = 20000 + Math.floor(Math.random() * 10000);
    const all = [port, ...Array.from({ length: 2 * nodes }, (_, i) => port + 1000 * (1 + (i % 2)) + (i >> 1))];
    if ((await Promise.all(all.map(reserve))).every(Boolean)) return port;
  }
  throw new Error('no free port');
}

const children = new Set(); // processes to kill on exit
const directories = new Set();
process.on('exit', () => {
  for (const child of children) signal(child, 'SIGKILL');
  for (const dir of directories) rmSync(dir, { recursive: true, force: true });
});
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => process.exit(1));

// Signals the whole process group, which includes a process traced by strace.
function signal(child, name) {
  try {
    process.kill(-child.pid, name);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

// Starts a child process in its own process group. The child is killed when the test process ends, even if the test
// process receives SIGKILL.
export function run(command, args, options) {
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', command, ...args], { ...options, detached: true });
  children.add(child);
  child.ended = new Promise((done) => {
    child.once('error', (error) => done({ error }));
    // Node can report the exit before it has read the last output, so let the event loop poll once more. The event
    // `close` would also wait for other processes that have inherited the pipes.
    child.once('exit', (code, signal) => setImmediate(() => setImmediate(done, { code, signal })));
  }).finally(() => children.delete(child));
  return child;
}

// Creates a temporary directory that is removed when the test process exits.
export function tempDir(name) {
  const dir = mkdtempSync(join(tmpdir(), `parley-${name}-`));
  directories.add(dir);
  return dir;
}

// Returns the environment of this process plus `settings`, such as { EDGE_RATE: 10 }. Each name gets the prefix
// PARLEY_, unless it already has it or is a sanitizer variable such as ASAN_OPTIONS.
export function environment(settings) {
  const env = { ...process.env };
  for (const [name, value] of Object.entries(settings))
    env[/^PARLEY_|OPTIONS/.test(name) ? name : `PARLEY_${name}`] = String(value);
  return env;
}

// Signs an HS256 JWT with the key in the directory `data`. Does not use `parley token`, so that the server's validation
// is tested against an independent implementation. Options other than `seconds` and `name` become additional claims.
export function signToken(data, user, { seconds = 3600, name, ...extra } = {}) {
  const part = (object) => Buffer.from(JSON.stringify(object)).toString('base64url');
  const claims = { sub: user, exp: Math.floor(Date.now() / 1000) + seconds, ...(name && { name }), ...extra };
  const head = `${part({ alg: 'HS256', typ: 'JWT' })}.${part(claims)}`;
  const key = readFileSync(join(data, 'token.key'), 'utf8').trimEnd();
  return `${head}.${createHmac('sha256', key).update(head).digest('base64url')}`;
}

export class Cluster {
  // Creates a cluster without starting it.
  // env: settings such as { STORE_FREE_MIN_MIB: 0 }, keyed by node name, role or `all`.
  // binary: used for nodes and commands. c.binaries[name] overrides it from the next start of that node.
  // init: further arguments of `parley init`.
  static async make({
    edges = 2,
    routers = 2,
    shards = 1,
    replicas = 1,
    push = 0,
    env = {},
    binary = parley,
    init = [],
  } = {}) {
    const c = new this();
    c.binary = binary;
    c.binaries = {};
    c.data = tempDir('live');
    c.port = await freePort(routers + shards * replicas + push + 1);
    c.env = env;
    c.nodes = {}; // name -> { role, child }
    c.wrap = {}; // name -> wrapper command, such as strace
    c.exits = []; // unexpected node exits
    execFileSync(binary, [
      'init',
      '--data',
      c.data,
      '--edges',
      edges,
      '--routers',
      routers,
      '--shards',
      shards,
      '--replicas',
      replicas,
      ...(push ? ['--push', push] : []),
      '--port',
      c.port,
      ...init,
    ]);
    mkdirSync(join(c.data, 'log'));
    for (const line of execFileSync(binary, ['config', 'nodes', join(c.data, 'cluster.conf')], {
      encoding: 'utf8',
    }).split('\n')) {
      const [name, role, , shard] = line.trim().split(/\s+/);
      if (['store', 'router', 'push', 'edge'].includes(role))
        c.nodes[name] = { role, child: null, ...(role === 'store' && { shard: Number(shard) }) };
    }
    return c;
  }

  // Creates and starts a cluster, and waits until it delivers a message. The caller must call stop().
  static async up(options) {
    const c = await this.make(options);
    try {
      for (const name of c.names()) c.start(name);
      await c.wait();
    } catch (error) {
      await c.stop({ quiet: true });
      throw error;
    }
    return c;
  }

  names(role) {
    // Sorted in startup order.
    const order = ['store', 'router', 'push', 'edge'];
    return Object.keys(this.nodes)
      .filter((name) => !role || this.nodes[name].role === role)
      .sort((a, b) => order.indexOf(this.nodes[a].role) - order.indexOf(this.nodes[b].role));
  }

  // Starts a node. `extra.env` adds settings and `extra.keys` replaces the key directory, for this start only.
  start(name, extra = {}) {
    const node = this.nodes[name];
    assert.ok(!node.child, `${name} is already running`);
    const env = environment({ ...this.env.all, ...this.env[name], ...this.env[node.role], ...extra.env });
    const words = [
      ...(this.wrap[name] ?? []),
      this.binaries[name] ?? this.binary,
      node.role,
      '--conf',
      join(this.data, 'cluster.conf'),
      '--keys',
      extra.keys ?? join(this.data, 'keys'),
      '--node',
      name,
      '--data',
      this.data,
    ];
    const logStart = this.log(name).length;
    const log = openSync(this.logFile(name), 'a');
    const child = run(words[0], words.slice(1), { env, stdio: ['ignore', log, log] });
    closeSync(log);
    node.child = child;
    node.ended = child.ended.then((how) => {
      if (node.child === child) node.child = null;
      if (!child.expected) this.exits.push({ name, ...how });
      checkExit(name, how, this.log(name).slice(logStart), child.mustSucceed);
      return how;
    });
    return child;
  }

  // Returns the address for clients. All edges share one port.
  address() {
    return { host: '127.0.0.1', port: this.port };
  }

  // Waits until the cluster delivers a probe message (`parley wait`).
  async wait() {
    const { host, port } = this.address();
    const child = run(
      this.binary,
      ['wait', '--data', this.data, '--url', `ws://${host}:${port}/v1/ws`, '--limit', 60],
      { stdio: ['ignore', 'ignore', 'inherit'] },
    );
    const { code } = await child.ended;
    if (code !== 0) throw new Error(`the cluster did not deliver the probe message\n${this.tails()}`);
  }

  // Waits until `parley cluster status` finds no problem. After wait(), some nodes may still be starting or joining.
  async green() {
    let report;
    const isGreen = () =>
      new Promise((done) => {
        execFile(this.binary, ['cluster', 'status', '--data', this.data], (error, out, err) => {
          report = out + err;
          done(!error);
        });
      });
    await until('the cluster is green', isGreen, undefined, () => report);
  }

  // Sends a signal that does not terminate the node, such as SIGSTOP or SIGCONT.
  signal(name, what) {
    signal(this.nodes[name].child, what);
  }

  // Sends SIGKILL and resolves with { code, signal } when the node has exited.
  async kill(name) {
    const { child, ended } = this.nodes[name];
    child.expected = true;
    signal(child, 'SIGKILL');
    return ended;
  }

  // Sends SIGTERM, and SIGKILL after 40 s. Resolves with { code, signal, ms } when the node has exited.
  // The test file fails if the status is nonzero or the node must be killed, unless `quiet` is set.
  async term(name, { quiet = false } = {}) {
    const { child, ended } = this.nodes[name];
    const begin = now();
    child.expected = true;
    child.mustSucceed = !quiet;
    // A test may have left the node paused. SIGCONT must come first: LeakSanitizer stops the threads at exit with
    // SIGSTOP, and waits forever if a SIGCONT cancels that signal.
    signal(child, 'SIGCONT');
    signal(child, 'SIGTERM');
    const timer = setTimeout(() => {
      if (!quiet) failFile(`${name} did not stop after SIGTERM`, this.tail(name));
      signal(child, 'SIGKILL');
    }, 40000);
    const how = await ended;
    clearTimeout(timer);
    return { ...how, ms: Math.round(now() - begin) };
  }

  // Resolves when the node exits on its own. Rejects after `ms`.
  async gone(name, ms = 20000) {
    const { child, ended } = this.nodes[name];
    child.expected = true;
    let timer;
    const late = new Promise((_, fail) => {
      timer = setTimeout(() => fail(new Error(`${name} did not exit within ${ms} ms\n${this.tail(name)}`)), ms);
    });
    return Promise.race([ended, late]).finally(() => clearTimeout(timer));
  }

  // Returns true if this store leads its shard, that is, if it has logged `event=leading` with the shard's highest
  // term.
  leads(name) {
    const { shard } = this.nodes[name];
    if (shard === undefined) return false;
    const term = (store) =>
      Number([...this.log(store).matchAll(/ event=leading shard=\d+ term=(\d+)/g)].at(-1)?.[1] ?? 0);
    const terms = this.names('store')
      .filter((store) => this.nodes[store].shard === shard)
      .map(term);
    return term(name) > 0 && term(name) === Math.max(...terms);
  }

  logFile(name) {
    return join(this.data, 'log', `${name}.log`);
  }

  log(name) {
    return existsSync(this.logFile(name)) ? readFileSync(this.logFile(name), 'utf8') : '';
  }

  // Waits until a node's log matches `pattern`. On a busy machine, a line can arrive after the response that follows it.
  logged(name, pattern) {
    const matches = () => pattern.test(this.log(name));
    return until(`${name} logs ${pattern}`, matches, undefined, () => this.tail(name));
  }

  tail(name, lines = 12) {
    return `--- ${name}\n${this.log(name).trimEnd().split('\n').slice(-lines).join('\n')}\n`;
  }

  tails() {
    return this.names()
      .map((name) => this.tail(name))
      .join('');
  }

  token(user, options) {
    return signToken(this.data, user, options);
  }

  // Returns the metrics of all reachable nodes in Prometheus text format.
  metrics() {
    return execFileSync(this.binary, ['status', '--metrics', '--data', this.data], { encoding: 'utf8' });
  }

  // Waits until the metrics match `pattern`, and resolves with the match. metrics() omits a node that responds late.
  metric(pattern) {
    return until(`the metrics match ${pattern}`, () => pattern.exec(this.metrics()));
  }

  // Stops all nodes and removes the data. Fails if a node exits with a nonzero status or exited unexpectedly. A sanitizer
  // report fails the file.
  // quiet: ignore the nodes' exit statuses. With `keep`, kill the nodes, so that the data is that of a crash.
  // keep: keep the data until this process exits or stop() is called again.
  async stop({ quiet = false, keep = false } = {}) {
    const bad = [];
    const stopNode = async (name) => {
      // A killed node does not check for leaks.
      const how = await (quiet && keep ? this.kill(name) : this.term(name, { quiet }));
      if (how.code !== 0) bad.push(`${name} exited with ${how.code ?? how.signal}`);
    };
    for (const role of ['edge', 'router', 'push', 'store']) {
      const running = this.names(role).filter((name) => this.nodes[name].child);
      await Promise.all(running.map(stopNode));
    }
    for (const { name, code, signal, error } of this.exits)
      bad.push(`${name} exited unexpectedly: ${error ?? code ?? signal}`);
    const tails =
      bad.length > 0
        ? this.names()
            .map((name) => this.tail(name, 60))
            .join('')
        : '';
    if (!keep) {
      rmSync(this.data, { recursive: true, force: true });
      directories.delete(this.data);
    }
    if (!quiet) assert.ok(bad.length === 0, `${bad.join('\n')}\n${tails}`);
  }
}

// Sends GET `path` on a new connection, so any edge may serve it. Resolves with { status, head, body }.
export function get(port, path) {
  return new Promise((done, fail) => {
    let text = '';
    const socket = connect(port, '127.0.0.1', () =>
      socket.write(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n`),
    );
    socket.setEncoding('utf8');
    socket.on('data', (chunk) => (text += chunk));
    socket.on('error', fail);
    socket.on('close', () => {
      const at = text.indexOf('\r\n\r\n');
      done({ status: Number(text.slice(9, 12)), head: text.slice(0, at), body: text.slice(at + 4) });
    });
  });
}
