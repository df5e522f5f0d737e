// Runs `parley load` against a new cluster with one process per node, and measures what each role uses.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { environment, freePort, now, parley, run, sleep, tempDir, until } from '../../tests/lib/cluster.mjs';
import { authority, certificate } from '../../tests/lib/tls.mjs';

export const ROLES = ['edge', 'router', 'leader', 'follower'];
export const SETTINGS = { EDGE_ADDRESS_HELLOS: 0, LOG_LEVEL: 'error' };
const WARM_UP_MS = 1500;
const IDLE_MS = 2000;
const TICKS_PER_SECOND = 100; // of the times in /proc
const LOGINS_PER_S = { plain: 1000, tls: 300 }; // what a slow host achieves

/** The host did not sustain the load of a trial. */
export class Overloaded extends Error {}

/**
 * @typedef {{edges: number, routers: number, shards: number, replicas: number}} Shape
 * @typedef {Shape & {users: number, rate: number, seconds: number, heartbeatMs?: number, idle?: boolean,
 *   network?: boolean, disk?: boolean, tls?: boolean, startAt?: number}} Trial
 *   With a rate of 0 the users only stay connected. `idle` also measures the cluster before the users connect.
 *   Without `network` and `disk`, these are reported as 0. `startAt` is the Unix time at which the users begin to send.
 * @typedef {{name: string, role: string, shard: string, child: any}} ClusterNode
 * @typedef {{cores: number, memory: number, network: number}} Usage Memory is in bytes, network in bytes per second.
 */

/** @type {(values: number[]) => number} */
export const sum = (values) => values.reduce((total, value) => total + value, 0);
/** @type {(value: number) => number} */
export const rounded = (value) => Number(Math.max(0, value).toPrecision(3));
/** @type {(binary: string, ...words: any[]) => string} */
const outputOf = (binary, ...words) => execFileSync(binary, words.map(String), { encoding: 'utf8', stdio: 'pipe' });
/** @type {(...words: any[]) => string} */
export const command = (...words) => outputOf(parley, ...words);
/** @type {(object: object) => string[]} */
export const flags = (object) => Object.entries(object).flatMap(([name, value]) => [`--${name}`, String(value)]);
/** @type {(shape: Shape) => Shape} */
export const shapeOf = ({ edges, routers, shards, replicas }) => ({ edges, routers, shards, replicas });

/** @type {(users: number, tls?: boolean) => number} Returns the Unix time by which the users will have connected. */
export const connectedBy = (users, tls) =>
  Math.ceil(Date.now() / 1000 + 1 + users / LOGINS_PER_S[tls ? 'tls' : 'plain']);

/**
 * Returns the edges' settings, and the URL scheme and environment for `parley load`. With `tls`, it creates a certificate.
 * @param {boolean} [tls]
 */
export function transport(tls) {
  if (!tls) return { settings: {}, scheme: 'ws', env: environment({}) };
  const dir = tempDir('tls');
  const env = { ...environment({}), SSL_CERT_FILE: authority(dir) };
  certificate(dir, 'localhost');
  return { settings: { EDGE_TLS_CERT: join(dir, 'cert.pem'), EDGE_TLS_KEY: join(dir, 'key.pem') }, scheme: 'wss', env };
}

/** @type {(pid: number, task: string) => number} */
function threadSeconds(pid, task) {
  try {
    return Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10) / 1e9;
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return 0; // the thread has just ended
    throw error;
  }
}

/** @type {(pid: number) => number} The threads' counters are exact, but only the process's include ended threads. */
export function cpuSeconds(pid) {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ').slice(11, 13);
  const ofThreads = sum(readdirSync(`/proc/${pid}/task`).map((task) => threadSeconds(pid, task)));
  return Math.max(ofThreads, (Number(user) + Number(system)) / TICKS_PER_SECOND);
}

/** @type {(pid: number) => number} Excludes the program's code and the page cache, which nodes share. */
export const memoryBytes = (pid) =>
  1024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);

/** @type {(nodes: ClusterNode[]) => {at: number, bytes: number[]}} TCP payload that each node sent and received. */
function traffic(nodes) {
  const at = now();
  const sockets = execFileSync('ss', ['-tinpHO'], { encoding: 'utf8', maxBuffer: 2 ** 28 }).split('\n');
  const bytesOf = (line) => sum([...line.matchAll(/bytes_(?:sent|received):(\d+)/g)].map((match) => Number(match[1])));
  return {
    at,
    bytes: nodes.map(({ child }) => sum(sockets.filter((s) => s.includes(`pid=${child.pid},`)).map(bytesOf))),
  };
}

/**
 * Returns the total usage of each role during the next `ms`. The busiest store of a shard counts as its leader.
 * @type {(nodes: ClusterNode[], ms: number, network?: boolean) => Promise<Record<string, Usage>>}
 */
async function observe(nodes, ms, network) {
  const readTraffic = () => (network ? traffic(nodes) : { at: now(), bytes: nodes.map(() => 0) });
  const before = readTraffic();
  const start = now();
  const cpu = nodes.map(({ child }) => cpuSeconds(child.pid));
  const windowMs = ms - 3 * (start - before.at); // leaves time to read the traffic again
  if (windowMs < ms / 5) throw new Overloaded('the host is too busy: reading the traffic left no time to measure CPU');
  await sleep(windowMs);
  const cores = nodes.map(({ child }, i) => ((cpuSeconds(child.pid) - cpu[i]) * 1000) / (now() - start));
  const after = readTraffic();
  const usage = Object.fromEntries(ROLES.map((role) => [role, { cores: 0, memory: 0, network: 0 }]));
  for (const [i, { role, shard, child }] of nodes.entries()) {
    const follows = nodes.some((other, j) => other.role === 'store' && other.shard === shard && cores[j] > cores[i]);
    if (after.bytes[i] < before.bytes[i]) throw new Overloaded('the host is too busy: connections closed too early');
    const total = usage[role !== 'store' ? role : follows ? 'follower' : 'leader'];
    total.cores += cores[i];
    total.memory += memoryBytes(child.pid);
    total.network += ((after.bytes[i] - before.bytes[i]) * 1000) / (after.at - before.at);
  }
  return usage;
}

/** @type {(shape: Shape, binary?: string, dir?: string) => Promise<{data: string, port: number, nodes: ClusterNode[]}>} */
export async function create(shape, binary = parley, dir = tempDir('size')) {
  const data = join(dir, 'data');
  const port = await freePort(shape.routers + shape.shards * shape.replicas);
  outputOf(binary, 'init', ...flags({ data, port, ...shapeOf(shape) }));
  const rows = outputOf(binary, 'config', 'nodes', join(data, 'cluster.conf')).trim().split('\n');
  const nodes = rows
    .map((row) => row.split(/\s+/))
    .map(([name, role, , shard]) => ({ name, role, shard, child: null }));
  return { data, port, nodes: nodes.filter(({ role }) => role !== 'operator') };
}

/**
 * @param {string} data
 * @param {ClusterNode[]} nodes
 * @param {object} [settings]
 * @param {string} [binary]
 * @param {string[]} [wrap] a command that runs the binary
 */
export function start(data, nodes, settings, binary = parley, wrap = []) {
  const [program, ...args] = [...wrap, binary];
  for (const node of nodes) {
    const words = flags({ conf: join(data, 'cluster.conf'), keys: join(data, 'keys'), node: node.name, data });
    const env = environment({ ...SETTINGS, ...settings });
    node.child = run(program, [...args, node.role, ...words], { env, stdio: 'ignore' });
  }
}

/** @type {(nodes: ClusterNode[]) => Promise<unknown>} */
export const kill = (nodes) => Promise.all(nodes.map(({ child }) => child.kill('SIGKILL') && child.ended));

/** @type {(dir: string, suffix: string) => number} */
function fileBytes(dir, suffix) {
  const bytesOf = (entry) => {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) return fileBytes(path, suffix);
    return entry.name.endsWith(suffix) ? (statSync(path, { throwIfNoEntry: false })?.size ?? 0) : 0;
  };
  return sum(readdirSync(dir, { withFileTypes: true }).map(bytesOf));
}

/**
 * Returns the size of one copy of the data in LevelDB's tables. After a short run a store's files consist mostly of
 * logs, whose size is bounded. A restored backup has only the rows that remain, and opening it compresses them.
 * @type {(shape: Shape, backup: string) => Promise<number>}
 */
async function retainedBytes(shape, backup) {
  const { data, nodes } = await create({ ...shape, replicas: 1 });
  const stores = nodes.filter(({ role }) => role === 'store');
  command('restore', backup, '--data', data);
  start(data, stores);
  await until('the stores to write their tables', () => fileBytes(data, '.log') < 4096 * stores.length, 10000);
  await kill(stores);
  return fileBytes(data, '.ldb');
}

/** @type {(result: any, rate: number, startAt: number) => string | null} Says how the load fell behind its plan. */
function overloadOf({ counts, problems, started_ms: startedMs, messages_per_s: achieved }, rate, startAt) {
  const lateMs = startedMs - startAt * 1000;
  if (counts.errors > 0) return `${counts.errors} requests failed with ${problems.map(({ name }) => name).join(', ')}`;
  if (lateMs > WARM_UP_MS) return `the users connected ${lateMs} ms late`;
  return achieved < 0.9 * rate ? `it reached ${achieved} messages/s` : null;
}

/**
 * Runs one trial. It fails unless every message was acknowledged and delivered at the planned rate.
 * @param {Trial} trial
 */
export async function runTrial(trial) {
  const { users, rate, seconds, heartbeatMs } = trial;
  const { data, port, nodes } = await create(trial);
  const { settings, scheme, env } = transport(trial.tls);
  start(data, nodes, { ...settings, ...(heartbeatMs && { EDGE_HEARTBEAT_MS: heartbeatMs }) });
  command('wait', '--data', data);
  await until('a healthy cluster', () => isGreen(data));
  const empty = trial.idle ? await observe(nodes, IDLE_MS) : null;

  const startAt = trial.startAt ?? connectedBy(users, trial.tls);
  const options = flags({
    data,
    url: `${scheme}://localhost:${port}`,
    users,
    rate,
    duration: `${seconds}s`,
    'start-at': startAt,
  });
  const scenario = rate > 0 ? ['direct', '--receipts'] : ['idle'];
  const load = run(parley, ['load', ...scenario, ...options, '--json', '--quiet'], { env, stdio: 'pipe' });
  const output = Promise.all([text(load.stdout), text(load.stderr)]);
  await sleep(startAt * 1000 + WARM_UP_MS - Date.now());
  const usage = await observe(nodes, seconds * 1000 - WARM_UP_MS - 700, trial.network);
  const [json, errors] = await output;
  if (!json) throw new Error(`parley load failed: ${errors}`);
  const result = JSON.parse(json);
  if (!result.passed) throw new Error(`parley load failed: ${result.failures.join('; ')}`);
  const cause = overloadOf(result, rate, startAt);
  if (cause) throw new Overloaded(`the host is too busy for ${users} users and ${rate} messages/s: ${cause}`);

  const backup = join(data, 'backup');
  if (trial.disk) command('backup', '--data', data, '--to', backup);
  await kill(nodes);
  const disk = trial.disk ? await retainedBytes(trial, backup) : 0;
  rmSync(data, { recursive: true });
  const latencyMs = result.latency.delivery?.p99_ms ?? 0;
  const cores = ROLES.map((role) => `${role} ${usage[role].cores.toFixed(3)}`).join(', ');
  console.error(`${users} users, ${rate} messages/s: ${cores} cores; p99 ${latencyMs} ms`);
  return { ...trial, empty, usage, latencyMs, messages: result.counts.acknowledged, disk };
}

/** @type {(data: string) => boolean} */
function isGreen(data) {
  try {
    return command('cluster', 'status', '--data', data).includes('green');
  } catch (error) {
    if (error.status === 1) return false;
    throw error;
  }
}
