// A cluster from `parley init --regions`, whose hosts are network namespaces with the delays of tests/lib/wan.c between
// them. Clients and operator commands run in the test's namespace, which is next to every host. Call isolateHosts() of
// hosts.mjs first, and run one such cluster at a time.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { get } from 'node:http';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { Cluster, run, tempDir } from './cluster.mjs';

/** @typedef {{ region: string, address: string }} Host */

export const REGIONS = ['home', 'near', 'far'];
/** The name of the test's own place, for cut(). */
export const CLIENTS = 'clients';
/** @type {Record<string, number>} */
const ROUND_TRIPS_MS = { 'home near': 12, 'far home': 110, 'far near': 120 };
const CHECK_MS = 1000;

const ip = (/** @type {string} */ words) => execFileSync('ip', words.split(' '), { stdio: 'pipe' });

export class Regions extends Cluster {
  /** @type {Host[]} The index is the number of the device. The last one is the test's. */
  hosts = [];
  /** @type {Set<string>} The addresses of the edges that have passed their last health check. */
  healthy = new Set();
  /** @type {Map<string, number>} The load balancer's port for the clients of each region. */
  fronts = new Map();
  /** @type {(() => unknown)[]} Each closes a connection to an edge outside the client's region. */
  #detours = [];
  /** @type {(() => unknown)[]} */
  #cleanups = [];
  /** @type {import('node:stream').Writable | undefined} */
  #wan;
  /** The key names two regions, in alphabetical order. */
  #roundTripsMs = ROUND_TRIPS_MS;

  /**
   * Creates a cluster with one host for each replica, without starting it.
   * @param {{ replicas: number, shards: number, env: object, roundTripsMs?: Record<string, number> }} options
   */
  static async create({ replicas, shards, env, roundTripsMs = ROUND_TRIPS_MS }) {
    const places = [...Array.from({ length: replicas }, (_, i) => REGIONS[i % REGIONS.length]), CLIENTS];
    const hosts = places.map((region, i) => ({ region, address: `10.78.0.${i + 1}` }));
    const list = hosts.slice(0, -1).map(({ region, address }) => `${address}@${region}`);
    const init = ['--hosts', list.join(), '--regions'];
    /** @type {Regions} */
    const c = await Regions.make({ edges: replicas, routers: replicas, shards, replicas, env, init });
    c.hosts = hosts;
    c.#roundTripsMs = roundTripsMs;
    await c.#createNetwork();
    for (const name of c.names()) c.wrap[name] = ['ip', 'netns', 'exec', c.hostOf(name).address];
    for (const region of REGIONS) await c.#openFront(region);
    const timer = setInterval(() => c.#checkEdges(), CHECK_MS);
    c.#cleanups.push(() => clearInterval(timer));
    return c;
  }

  /** @param {string} name */
  hostOf(name) {
    const host = this.hosts.find(({ address }) => existsSync(join(this.data, 'hosts', address, `keys/${name}.key`)));
    assert.ok(host, `no host has ${name}`);
    return host;
  }

  async #createNetwork() {
    const program = join(tempDir('wan'), 'wan');
    execFileSync('gcc', ['-D_GNU_SOURCE', '-O2', '-o', program, 'tests/lib/wan.c']);
    const wan = run(program, [this.hosts.length], { stdio: ['pipe', 'pipe', 'inherit'] });
    assert.equal(String(await Promise.race([once(wan.stdout, 'data'), wan.ended])), 'ready\n');
    this.#wan = wan.stdin;
    this.#cleanups.push(() => wan.stdin.end() && wan.ended);
    for (const [i, { region, address }] of this.hosts.entries()) {
      const inside = region === CLIENTS ? '' : `-n ${address} `;
      if (inside) {
        ip(`netns add ${address}`);
        ip(`link set wan${i} netns ${address}`);
        this.#cleanups.push(() => ip(`netns del ${address}`));
      }
      ip(`${inside}addr add ${address}/24 dev wan${i}`);
      for (const device of ['lo', `wan${i}`]) ip(`${inside}link set ${device} up`);
    }
    this.cut([]);
  }

  /** Drops all packets between each pair of places, and restores all other links. @param {string[][]} pairs */
  cut(pairs) {
    const keyOf = (/** @type {string[]} */ pair) => [...pair].sort().join(' ');
    for (const [i, from] of this.hosts.entries()) {
      for (const [j, to] of this.hosts.entries()) {
        const key = keyOf([from.region, to.region]);
        const delayUs = pairs.map(keyOf).includes(key) ? -1 : 500 * (this.#roundTripsMs[key] ?? 0);
        this.#wan?.write(`${i} ${j} ${delayUs}\n`);
      }
    }
  }

  #checkEdges() {
    for (const { address } of this.hosts.slice(0, -1)) {
      const options = { host: address, port: this.port, path: '/healthz', agent: false };
      get({ ...options, signal: AbortSignal.timeout(CHECK_MS) }, (response) => {
        if (response.resume().statusCode === 200) this.healthy.add(address);
        else this.healthy.delete(address);
      }).on('error', () => this.healthy.delete(address));
    }
  }

  // Like DNS failover, the balancer chooses only for new connections. It prefers a healthy edge of the client's region.
  /** @param {string} region */
  async #openFront(region) {
    const front = createServer({ noDelay: true }, (client) => {
      const healthy = this.hosts.filter(({ address }) => this.healthy.has(address));
      const host = healthy.find((one) => one.region === region) ?? healthy[0] ?? this.hosts[0];
      const edge = connect({ host: host.address, port: this.port, noDelay: true });
      client.on('error', () => edge.destroy()).pipe(edge);
      edge.on('error', () => client.destroy()).pipe(client);
      const close = () => client.destroy() && edge.destroy();
      this.#cleanups.push(close);
      if (host.region !== region) this.#detours.push(close);
    });
    await once(front.listen(0, '127.0.0.1'), 'listening');
    this.fronts.set(region, /** @type {import('node:net').AddressInfo} */ (front.address()).port);
    this.#cleanups.push(() => front.close());
  }

  /** Makes the clients that have left their region connect again. */
  endDetours() {
    for (const close of this.#detours.splice(0)) close();
  }

  /** The user `uN` of load.mjs is in region number N. @param {{ user: string }} [client] */
  address(client) {
    const region = REGIONS[Number(client?.user.slice(1) ?? 0) % REGIONS.length];
    return { host: '127.0.0.1', port: this.fronts.get(region) };
  }

  /** @param {{ quiet?: boolean }} [options] */
  async stop(options) {
    this.cut([]);
    try {
      await super.stop(options);
    } finally {
      for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
    }
  }
}
