#!/usr/bin/env node
// Runs the same workloads against parley and ejabberd in turns, and writes the results as JSON.
// scripts/peers/README.md describes the method. PARLEY selects the binary.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, totalmem } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { tempDir } from '../../tests/lib/cluster.mjs';
import { formatNumber } from '../lib/svg_plot.mjs';
import ejabberd from './ejabberd.mjs';
import parley from './parley.mjs';
import { WORKLOADS } from './workloads.mjs';

const PRODUCTS = { parley, ejabberd };
const SIZES = {
  rounds: 3,
  seconds: 20,
  warmup: 5,
  users: 10000,
  pairs: 200,
  window: 4,
  rate: 500,
  members: 100,
  logins: 5000,
  connections: 10000,
  idle: 100,
  pool: 32,
};
const QUICK = { rounds: 1, seconds: 4, warmup: 2, connections: 5000, idle: 8 };

/** @param {Record<string, number>} sizes */
const asOptions = (sizes) =>
  Object.entries(sizes)
    .map(([name, value]) => `--${name} ${value}`)
    .join(' ');

const USAGE = `usage: bench.mjs [--quick] [--only WORKLOAD,…] [--out FILE] [--SIZE N]…

  --rounds               runs of each workload on each server
  --seconds, --warmup    seconds of measured load, and of unmeasured load before it
  --users                users in the workload "many"
  --pairs, --window      senders, and messages in flight per sender
  --rate                 messages per second in "latency"
  --members              size of the group
  --logins               users in "logins"
  --connections, --idle  users and idle seconds in "memory"
  --pool                 ejabberd's connections to PostgreSQL
  --out                  the result file (default build/bench-peers.json)

defaults: ${asOptions(SIZES)}
with --quick: ${asOptions(QUICK)}
workloads: ${Object.keys(WORKLOADS).join(', ')}`;

function readArguments() {
  if (process.argv.includes('--help')) {
    console.log(USAGE);
    process.exit(0);
  }
  /** @type {import('node:util').ParseArgsConfig['options']} */
  const known = { quick: { type: 'boolean' }, only: { type: 'string' }, out: { type: 'string' } };
  for (const name of Object.keys(SIZES)) known[name] = { type: 'string' };
  const { quick, only, out = 'build/bench-peers.json', ...given } = parseArgs({ options: known }).values;
  const options = { ...SIZES, ...(quick ? QUICK : {}) };
  for (const [name, text] of Object.entries(given)) {
    const min = ['members', 'users'].includes(name) ? 2 : 1;
    if (!/^\d+$/.test(String(text)) || Number(text) < min)
      throw new Error(`--${name} must be an integer of ${min} or more`);
    options[name] = Number(text);
  }
  const workloads = only === undefined ? Object.keys(WORKLOADS) : String(only).split(',');
  const unknown = workloads.find((name) => !Object.hasOwn(WORKLOADS, name));
  if (unknown !== undefined) throw new Error(`unknown workload '${unknown}': use ${Object.keys(WORKLOADS).join(', ')}`);
  return { options, workloads, out: String(out) };
}

/**
 * Runs one workload on a new server with no data.
 * @param {string} product
 * @param {string} workload
 * @param {import('./types.js').Options} options
 * @returns {Promise<import('./types.js').Result>}
 */
async function runTurn(product, workload, options) {
  const dir = tempDir('peers');
  const server = await PRODUCTS[product].start(dir, options);
  const clients = [];
  try {
    return await new Promise((done, fail) => WORKLOADS[workload]({ server, options, clients, fail }).then(done, fail));
  } catch (error) {
    throw new Error(`${workload} on ${product}: ${error.message}`);
  } finally {
    for (const client of clients) client.close();
    await server.stop();
    rmSync(dir, { recursive: true });
  }
}

async function main() {
  const { options, workloads, out } = readArguments();
  const versions = { parley: parley.version(), ejabberd: ejabberd.version() };
  const machine = `${availableParallelism()} cores (${cpus()[0].model}), ${Math.round(totalmem() / 2 ** 30)} GiB`;
  const results = existsSync(out) ? JSON.parse(readFileSync(out, 'utf8')) : {};
  for (const workload of workloads) {
    const entry = { versions, machine, options, load_before: loadavg()[0], parley: [], ejabberd: [] };
    for (let round = 0; round < options.rounds; round++) {
      for (const product of round % 2 ? ['ejabberd', 'parley'] : ['parley', 'ejabberd']) {
        const result = await runTurn(product, workload, options);
        entry[product].push(result);
        const figures = Object.entries(result).map(([name, value]) => `${name}=${formatNumber(value)}`);
        console.log(workload.padEnd(11) + product.padEnd(9) + figures.join(' '));
      }
    }
    results[workload] = entry;
    mkdirSync(dirname(out), { recursive: true });
    writeFileSync(out, `${JSON.stringify(results, null, 2)}\n`);
  }
  console.log(`wrote ${out}`);
}

main().catch((error) => {
  console.error(`bench-peers: ${error.message}`);
  process.exit(1);
});
