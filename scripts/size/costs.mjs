// Measures the CPU, memory and network costs of each role, on one shard that is not saturated.
import { cpus } from 'node:os';
import { command, Overloaded, ROLES, rounded, runTrial } from './cluster.mjs';

const SHAPE = { edges: 1, routers: 1, shards: 1, replicas: 3 };
const NODES = { edge: 1, router: 1, leader: 1, follower: 2 };
const LINKS = { edge: 1, router: 4, leader: 3, follower: 3 };
const RATES = [250, 1000, 2000, 3000];
const RATES_MIN = 2; // a small host may not sustain the rest
const LATENCY_MAX_MS = 200; // of the 99th percentile, as in `parley load --find-max`
const USERS = 10000;
const SECONDS = 10;
// With thousands of sockets, `ss` takes several seconds and slows the cluster, so the traffic has trials of its own.
const TRAFFIC = { users: 500, rate: 300, seconds: 8, network: true };
const IDLE_USERS = 5000;
// The idle trial shortens the heartbeat interval, so that it observes whole intervals.
const HEARTBEAT_MS = 2000;
const AUTO_BUFFER_MIB = 64; // the write buffer of a small store if store.write_buffer_mib is 0

/** @type {(name: string) => number} */
const setting = (name) => Number(new RegExp(`^\\s*${name} = "?(\\d+)`, 'm').exec(command('config', 'defaults'))[1]);

/**
 * Returns each role's traffic per message on one shard, and its factor for a message across shards. That comes from a
 * cluster of twice the size with twice the load, in which half of the inboxes are not on their chat's shard.
 */
async function measureTraffic() {
  const one = await runTrial({ ...SHAPE, ...TRAFFIC });
  const doubled = { edges: 2, routers: 2, shards: 2, users: 2 * TRAFFIC.users, rate: 2 * TRAFFIC.rate };
  const two = await runTrial({ ...SHAPE, ...TRAFFIC, ...doubled });
  const costsOf = (role) => {
    const [within, mixed] = [one, two].map(({ usage, rate }) => usage[role].network / NODES[role] / rate);
    return { network_bytes: rounded(within), cross_shard_factor: rounded(Math.max(1, (2 * mixed) / within - 1)) };
  };
  return Object.fromEntries(ROLES.map((role) => [role, costsOf(role)]));
}

/** @type {(rate: number) => Promise<any>} */
async function runUnsaturated(rate) {
  const trial = await runTrial({ ...SHAPE, users: USERS, rate, seconds: SECONDS });
  if (trial.latencyMs > LATENCY_MAX_MS) throw new Overloaded(`the p99 latency was ${trial.latencyMs} ms`);
  return trial;
}

/** @type {(role: string, idle: any, trials: any[]) => object} */
function roleCosts(role, idle, trials) {
  const nodes = NODES[role];
  const empty = idle.empty[role];
  const last = trials.at(-1);
  const perSocket = (key) => Math.max(0, idle.usage[role][key] - empty[key]) / nodes / IDLE_USERS;
  const socketCores = (perSocket('cores') * HEARTBEAT_MS) / setting('heartbeat_ms');
  const growth = (last.usage[role].memory - empty.memory) / nodes - USERS * perSocket('memory');
  // LevelDB has a block cache and two write buffers. Other nodes keep nothing per message, so their buffers are full.
  const storeBuffers = 2 ** 20 * (setting('block_cache_mib') + 2 * (setting('write_buffer_mib') || AUTO_BUFFER_MIB));
  const isStore = role === 'leader' || role === 'follower';
  return {
    cpu: trials.map(({ rate, usage }) => ({
      rate,
      cores: rounded((usage[role].cores - empty.cores) / nodes - socketCores * USERS),
    })),
    link_cores: rounded(empty.cores / nodes / LINKS[role]),
    socket_cores: rounded(socketCores),
    base_bytes: rounded(empty.memory / nodes),
    socket_bytes: rounded(perSocket('memory')),
    message_bytes: rounded(growth / last.messages),
    buffer_bytes: rounded(isStore ? storeBuffers + 1024 * setting('log_trail_kib') : growth),
  };
}

/**
 * Returns the source and the roles of a costs file.
 * @param {number} scale Multiplies the message rates.
 */
export async function measureNodes(scale) {
  const idle = await runTrial({
    ...SHAPE,
    users: IDLE_USERS,
    rate: 0,
    seconds: 8,
    heartbeatMs: HEARTBEAT_MS,
    idle: true,
  });
  const trials = [];
  for (const rate of RATES.map((base) => Math.ceil(base * scale))) {
    try {
      trials.push(await runUnsaturated(rate));
    } catch (error) {
      if (!(error instanceof Overloaded) || trials.length < RATES_MIN) throw error;
      console.error(`The costs omit ${rate} messages/s and higher rates: ${error.message}`);
      break;
    }
  }
  const traffic = await measureTraffic();
  return {
    source: `${cpus().length} cores of ${cpus()[0].model.trim()}; 1 edge, 1 router, 1 shard of 3 replicas; ${USERS} users`,
    ...Object.fromEntries(ROLES.map((role) => [role, { ...roleCosts(role, idle, trials), ...traffic[role] }])),
  };
}
