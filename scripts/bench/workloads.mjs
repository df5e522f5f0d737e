// The workloads of the main figures. All but `disk` run `parley load` against a new cluster, and measure the nodes
// meanwhile.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { environment, freePort, run, sleep, until } from '../../tests/lib/cluster.mjs';
import { SickHost } from '../../tests/lib/sick.mjs';
import {
  connectedBy,
  cpuSeconds,
  create,
  flags,
  kill,
  memoryBytes,
  SETTINGS,
  start,
  sum,
  transport,
} from '../size/cluster.mjs';
import { CHECK_SETTINGS, whileCheckingRows } from './row_check.mjs';

const WARM_UP_S = 2;
const SAMPLE_MS = 50;
const LONG_FACTOR = 2.5;
const VISITS_AT_ONCE = 64;
const NO_RATE_LIMIT = { EDGE_RATE: 1000000, EDGE_BURST: 1000000 }; // a few users generate the load of many
const ONE_SHARD = { edges: 1, routers: 1, shards: 1, replicas: 1 };
const PRODUCTION = { edges: 2, routers: 2, shards: 1, replicas: 3 }; // any one node may fail
const TWO_SHARDS = { edges: 2, routers: 2, shards: 2, replicas: 3 };
const MANY = 'direct --receipts --rate 20000 --in-flight 500';
const BUSY = 'direct --rate 100000 --in-flight 400';

/**
 * @typedef {{ at: number, cpu: number[], memory: number }} Sample CPU seconds per node, and the bytes of all nodes.
 * @typedef {{ rate: number, deliveries: number, cores: number, storeCores: number, bytes: number,
 *   latency: Record<string, number> }} Measured Rates are per second, and `bytes` is the memory added per user.
 */

/** @type {(m: Measured) => Record<string, number>} */
const throughput = (m) => ({ '': m.rate, _cpu: (1e6 * m.cores) / m.rate });
/** @type {(m: Measured) => Record<string, number>} */
const withStores = (m) => ({ ...throughput(m), _store_cpu: (1e6 * m.storeCores) / m.rate });
/** @type {(m: Measured) => Record<string, number>} */
const latencies = (m) => ({ _p50: m.latency.p50_ms, _p99: m.latency.p99_ms });

/** @type {(delays: Delays) => Workload} */
const inCloud = (delays) => ({
  load: 'direct --receipts --rate 300',
  users: 10000,
  shape: PRODUCTION,
  long: true,
  delays,
  results: latencies,
});

/**
 * A workload without `shape` runs `parley serve`. A `long` one must include the stores' periodic writes. One with a
 * `control` also runs without TLS, at the same time. `results` returns the values by the suffix of their names.
 * @typedef {{ load: string, users: number, shape?: import('../size/cluster.mjs').Shape, long?: boolean, tls?: boolean,
 *   control?: boolean, delays?: Delays, results: (m: Measured, control?: Measured) => Record<string, number> }} Workload
 * @typedef {{ syncMs: number, hopMs: number }} Delays They are added to each sync, and to each frame between nodes.
 * @typedef {{ server: string, generator: string, seconds: number, quick: boolean, dir: string,
 *   checksRows?: boolean }} Options
 */

/** @type {Record<string, Workload>} */
const WORKLOADS = {
  production: { load: MANY, users: 10000, shape: PRODUCTION, tls: true, long: true, results: throughput },
  tls: {
    load: MANY,
    users: 5000,
    tls: true,
    control: true,
    long: true,
    results: (m, control) => ({ _cost: throughput(m)._cpu / throughput(control)._cpu }),
  },
  many_serve: { load: MANY, users: 10000, long: true, results: throughput },
  no_receipts: { load: 'direct --rate 20000 --in-flight 500', users: 10000, long: true, results: throughput },
  many: { load: MANY, users: 10000, shape: ONE_SHARD, long: true, results: withStores },
  many_replicas: { load: MANY, users: 10000, shape: { ...ONE_SHARD, replicas: 3 }, long: true, results: withStores },
  mix: { load: 'mix --rate 20000 --in-flight 500', users: 4000, shape: ONE_SHARD, long: true, results: withStores },
  direct: { load: BUSY, users: 200, shape: ONE_SHARD, results: throughput },
  group: {
    load: 'group --group-size 100 --rate 20000 --in-flight 64',
    users: 100,
    shape: ONE_SHARD,
    results: (m) => ({ '': m.deliveries }),
  },
  cluster: { load: BUSY, users: 200, shape: TWO_SHARDS, results: throughput },
  paced: {
    load: 'direct --rate 1000',
    users: 200,
    shape: ONE_SHARD,
    results: (m) => ({ _cpu: m.cores, ...latencies(m) }),
  },
  local_disks: inCloud({ syncMs: 0, hopMs: 0 }),
  cloud_disks: inCloud({ syncMs: 2, hopMs: 0 }),
  cloud_zones: inCloud({ syncMs: 2, hopMs: 1 }),
  idle: { load: 'idle', users: 10000, shape: ONE_SHARD, results: (m) => ({ '': m.bytes }) },
};

export const NAMES = [...Object.keys(WORKLOADS), 'disk'];

/** Returns the command that runs a node with these delays. @param {Delays} delays */
function withDelays({ syncMs, hopMs }) {
  const host = new SickHost();
  host.delayDisk('*', syncMs, ['sync']);
  host.delayNetwork(hopMs);
  return host.wrap;
}

/** @param {string} server @param {string} dir @param {object} settings @param {Workload} workload */
async function startCluster(server, dir, settings, { shape, delays }) {
  const cluster = await create(shape, server, dir);
  start(cluster.data, cluster.nodes, { ...NO_RATE_LIMIT, ...settings }, server, delays && withDelays(delays));
  return cluster;
}

/** @param {string} server @param {string} dir @param {object} settings */
async function startServe(server, dir, settings) {
  const [data, port] = [join(dir, 'data'), await freePort(0)];
  const env = environment({ ...SETTINGS, ...settings });
  const child = run(server, ['serve', ...flags({ data, port })], { env, stdio: 'ignore' });
  await until('the server', async () => (await fetch(`http://127.0.0.1:${port}/healthz`).catch(() => null))?.ok);
  return { data, port, nodes: [{ name: 'serve', role: 'serve', shard: '', child }] };
}

/**
 * Runs `parley load`, and records the CPU time and memory of the nodes meanwhile.
 * @param {string} generator the binary
 * @param {string[]} words
 * @param {import('../size/cluster.mjs').ClusterNode[]} nodes
 * @param {NodeJS.ProcessEnv} [env]
 */
export async function load(generator, words, nodes, env = process.env) {
  /** @type {Sample[]} */
  const samples = [];
  const pids = nodes.map(({ child }) => child.pid);
  const sample = () => samples.push({ at: Date.now(), cpu: pids.map(cpuSeconds), memory: sum(pids.map(memoryBytes)) });
  sample();
  const timer = setInterval(sample, SAMPLE_MS);
  const child = run(generator, ['load', ...words, '--json', '--quiet'], { env, stdio: 'pipe' });
  const [json, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  clearInterval(timer);
  sample();
  const result = json && JSON.parse(json);
  if (!result.passed) throw new Error(`parley load failed: ${result.failures?.join('; ') ?? errors}`);
  return { result, samples };
}

/**
 * @param {Workload} workload
 * @param {Options} options
 * @param {number} [startAt] the Unix time at which the users begin to send
 * @returns {Promise<Measured>}
 */
async function runWorkload(workload, { server, generator, seconds, dir, checksRows }, startAt) {
  const { users, shape } = workload;
  const end = WARM_UP_S + Math.ceil(workload.long ? LONG_FACTOR * seconds : seconds);
  const parent = mkdtempSync(join(dir, 'parley-bench-'));
  const { settings, scheme, env } = transport(workload.tls);
  const allSettings = { ...settings, ...(checksRows && CHECK_SETTINGS) };
  const { data, port, nodes } = await (shape ? startCluster : startServe)(server, parent, allSettings, workload);
  try {
    execFileSync(server, ['wait', '--data', data]);
    const url = `${scheme}://localhost:${port}`;
    const words = flags({ data, url, users, duration: `${end}s`, ...(startAt && { 'start-at': startAt }) });
    const runLoad = () => load(generator, [...workload.load.split(' '), ...words], nodes, env);
    const { result, samples } = await (checksRows ? whileCheckingRows(server, data, runLoad) : runLoad());
    if (result.started_ms > 1000 * (startAt + WARM_UP_S)) throw new Error('the host is too busy: users connected late');
    const perSecond = (counts) => sum(counts.slice(WARM_UP_S, end)) / (end - WARM_UP_S);
    const [first, last] = [WARM_UP_S, end].map((s) => samples.findLast(({ at }) => at <= result.started_ms + 1000 * s));
    const cores = nodes.map((_, i) => (1000 * (last.cpu[i] - first.cpu[i])) / (last.at - first.at));
    return {
      rate: perSecond(result.timeline.acknowledged),
      deliveries: perSecond(result.timeline.delivered),
      cores: sum(cores),
      storeCores: sum(cores.filter((_, i) => nodes[i].role === 'store')),
      bytes: (last.memory - samples[0].memory) / users,
      latency: result.latency.delivery,
    };
  } finally {
    await kill(nodes);
    rmSync(parent, { recursive: true });
  }
}

/**
 * Measures the visits per second of users whose data is not in memory, on a simulated disk with reads of 1 ms.
 * @param {Options} options
 */
async function runDisk({ server, seconds, quick, checksRows }) {
  // Only this workload needs the npm packages of tests/http.
  const { SETTLE_MS, USERS, withDiskServer } = await import('../../tests/bench/disk_server.mjs');
  const plan = { binary: resolve(server), root: resolve('build/disk'), count: quick ? USERS / 10 : USERS };
  const visits = { atOnce: VISITS_AT_ONCE, warmUpSeconds: WARM_UP_S, seconds: LONG_FACTOR * seconds };
  return withDiskServer({ ...plan, readUs: 1000, checksRows }, async (running, users) => {
    await sleep(SETTLE_MS);
    return users.saturate(running, visits);
  });
}

/**
 * @param {string} name one of NAMES
 * @param {Options} options
 * @returns {Promise<Record<string, number>>} the results by name
 */
export async function measure(name, options) {
  if (name === 'disk') return { main_disk: await runDisk(options) };
  const workload = { ...WORKLOADS[name] };
  if (options.quick && workload.users > 1000) workload.users /= 10;
  const variants = workload.control ? [workload, { ...workload, tls: false }] : [workload];
  const startAt = workload.control ? connectedBy(workload.users, true) + WARM_UP_S : undefined;
  const [measured, control] = await Promise.all(variants.map((variant) => runWorkload(variant, options, startAt)));
  const results = Object.entries(workload.results(measured, control));
  return Object.fromEntries(results.map(([suffix, value]) => [`main_${name}${suffix}`, value]));
}
