// Saturates a new cluster with many users who each send rarely, and measures the throughput and the CPU per message.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { environment, freePort, run, until } from '../../tests/lib/cluster.mjs';
import { cpuSeconds, create, flags, kill, SETTINGS, start, sum } from '../size/cluster.mjs';

const WARM_UP_S = 2;
const SAMPLE_MS = 50;
const SATURATION = { rate: 20000, 'in-flight': 500 };

/**
 * A workload without `replicas` runs `parley serve`.
 * @type {Record<string, { scenario: string[], users: number, replicas?: number }>}
 */
export const WORKLOADS = {
  many_serve: { scenario: ['direct', '--receipts'], users: 10000 },
  many: { scenario: ['direct', '--receipts'], users: 10000, replicas: 1 },
  many_replicas: { scenario: ['direct', '--receipts'], users: 10000, replicas: 3 },
  mix: { scenario: ['mix'], users: 4000, replicas: 1 },
};

/** @param {string} server @param {string} dir @param {number} replicas */
async function startCluster(server, dir, replicas) {
  const cluster = await create({ edges: 1, routers: 1, shards: 1, replicas }, server, dir);
  start(cluster.data, cluster.nodes, {}, server);
  return cluster;
}

/** @param {string} server @param {string} dir */
async function startServe(server, dir) {
  const [data, port] = [join(dir, 'data'), await freePort(0)];
  const child = run(server, ['serve', ...flags({ data, port })], { env: environment(SETTINGS), stdio: 'ignore' });
  await until('the server', async () => (await fetch(`http://127.0.0.1:${port}/healthz`).catch(() => null))?.ok);
  return { data, nodes: [{ name: 'serve', role: 'serve', shard: '', child }] };
}

/**
 * Runs `parley load`, and records the CPU time of each node meanwhile.
 * @param {string} generator the binary
 * @param {string[]} words
 * @param {import('../size/cluster.mjs').ClusterNode[]} nodes
 */
async function load(generator, words, nodes) {
  /** @type {{ at: number, cpu: number[] }[]} */
  const samples = [];
  const sample = () => samples.push({ at: Date.now(), cpu: nodes.map(({ child }) => cpuSeconds(child.pid)) });
  const timer = setInterval(sample, SAMPLE_MS);
  const child = run(generator, ['load', ...words, '--json', '--quiet'], { stdio: 'pipe' });
  const [json, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  clearInterval(timer);
  sample();
  const result = json && JSON.parse(json);
  if (!result.passed) throw new Error(`parley load failed: ${result.failures?.join('; ') ?? errors}`);
  return { result, samples };
}

/**
 * @param {string} name a key of WORKLOADS
 * @param {{ server: string, generator: string, seconds: number, quick: boolean, dir: string }} options
 * @returns {Promise<Record<string, { value: number }>>}
 */
export async function measureManyUsers(name, { server, generator, seconds, quick, dir }) {
  const { scenario, users, replicas } = WORKLOADS[name];
  const parent = mkdtempSync(join(dir, 'parley-bench-'));
  const { data, nodes } = await (replicas ? startCluster(server, parent, replicas) : startServe(server, parent));
  try {
    execFileSync(server, ['wait', '--data', data]);
    const end = WARM_UP_S + seconds;
    const words = flags({ data, users: quick ? users / 10 : users, duration: `${end}s`, ...SATURATION });
    const { result, samples } = await load(generator, [...scenario, ...words], nodes);
    const rate = sum(result.timeline.acknowledged.slice(WARM_UP_S, end)) / seconds;
    const [first, last] = [WARM_UP_S, end].map((s) => samples.findLast(({ at }) => at <= result.started_ms + 1000 * s));
    const us = nodes.map((_, i) => (1e9 * (last.cpu[i] - first.cpu[i])) / (last.at - first.at) / rate);
    const storeUs = sum(us.filter((_, i) => nodes[i].role === 'store'));
    return {
      [`main_${name}`]: { value: rate },
      [`main_${name}_cpu`]: { value: sum(us) },
      ...(replicas && { [`main_${name}_store_cpu`]: { value: storeUs } }),
    };
  } finally {
    await kill(nodes);
    rmSync(parent, { recursive: true });
  }
}
