// Measures a cluster in three regions, on the simulated network of tests/lib/regions.mjs. Run it as root with
// `make bench-regions`. Each region has an edge, a router and a replica of three shards.
//
// - Latency: in each of three rounds, `parley load direct --receipts` runs for 10 s at one edge after the other, with
//   200 users and 300 messages a second. Sender and recipient share the edge.
// - Failover: the same load runs at the near region's edge, and the home is cut off after 3 s. The result is the
//   slowest delivery. Each of three rounds has a new cluster.
import { setTimeout as sleep } from 'node:timers/promises';
import { load } from '../../scripts/bench/workloads.mjs';
import { flags } from '../../scripts/size/cluster.mjs';
import { parley, until } from '../lib/cluster.mjs';
import { command } from '../lib/cold.mjs';
import { isolateHosts } from '../lib/hosts.mjs';
import { REGIONS, Regions } from '../lib/regions.mjs';
import { put } from './results.mjs';

const ROUNDS = 3;
const CUT_AFTER_MS = 3000;
const NETWORKS = {
  close: { 'home near': 12, 'far home': 70, 'far near': 80 },
  distant: { 'home near': 70, 'far home': 200, 'far near': 150 },
};

/** @param {Regions} cluster */
async function isAtHome(cluster) {
  /** @type {{nodes: {name: string, live?: boolean}[], shards: {leader: string}[]}} */
  const { nodes, shards } = JSON.parse(await command(cluster, 'cluster', 'status', '--json'));
  const workers = [...shards.map(({ leader }) => leader), ...nodes.filter(({ live }) => live).map(({ name }) => name)];
  return workers.every((name) => name && cluster.hostOf(name).region === 'home');
}

/** @param {Record<string, number>} roundTripsMs @param {(cluster: Regions) => Promise<void>} measure */
async function withCluster(roundTripsMs, measure) {
  const env = { all: { STORE_BALANCE_LEADERS_S: 5 } };
  const cluster = await Regions.create({ replicas: REGIONS.length, shards: 3, env, roundTripsMs });
  try {
    for (const name of cluster.names()) cluster.start(name);
    await cluster.green();
    await until('the leaders and the ring are at home', () => isAtHome(cluster), 120000);
    await measure(cluster);
  } finally {
    await cluster.stop();
  }
}

/** @param {Regions} cluster @param {string} region @returns {Promise<Record<string, number>>} */
async function deliveryAt(cluster, region) {
  const url = `ws://${cluster.hosts[REGIONS.indexOf(region)].address}:${cluster.port}`;
  const words = flags({ data: cluster.data, url, users: 200, rate: 300, duration: '10s' });
  const { result } = await load(parley, ['direct', '--receipts', ...words], []);
  return result.latency.delivery;
}

const obstacle = isolateHosts();
if (obstacle) throw new Error(obstacle);

for (const [network, roundTripsMs] of Object.entries(NETWORKS)) {
  await withCluster(roundTripsMs, async (cluster) => {
    for (let round = 0; round < ROUNDS; round++) {
      for (const region of REGIONS)
        put(`regions_${network}_${region}`, (await deliveryAt(cluster, region)).p50_ms, 'ms');
    }
  });
}

for (let round = 0; round < ROUNDS; round++) {
  await withCluster(NETWORKS.close, async (cluster) => {
    const cutOffHome = () => cluster.cut(REGIONS.slice(1).map((other) => ['home', other]));
    const [delivery] = await Promise.all([deliveryAt(cluster, 'near'), sleep(CUT_AFTER_MS).then(cutOffHome)]);
    put('regions_failover', delivery.max_ms / 1000, 's');
  });
}
