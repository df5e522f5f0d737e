// Measures the unit costs of `parley size`.
import { cpus } from 'node:os';
import { command, Overloaded, ROLES, rounded, runTrial } from './cluster.mjs';

const SHAPE = { edges: 2, routers: 2, shards: 3, replicas: 3 };
const NODES = { edge: 2, router: 2, leader: 3, follower: 6 };
const LINKS = { edge: 2, router: 11, leader: 4, follower: 4 };
const RATES = [100, 400, 1200, 2000, 3000, 6000];
const RATES_MIN = 3; // a small host may not sustain the rest
const USERS = 10000;
const BODY_BYTES = 80; // the default of `parley load`
const SECONDS = 10;
// With this many sockets, `ss` takes several seconds and slows the cluster. So only one trial, at a rate that every
// host must sustain, measures the traffic.
const NETWORK_TRIAL = RATES_MIN - 1;
const NETWORK_SECONDS = 30;
const IDLE_USERS = 5000;
// The idle trial shortens the heartbeat interval, so that it observes whole intervals.
const HEARTBEAT_MS = 2000;
const AUTO_BUFFER_MIB = 64; // the write buffer of a small store if store.write_buffer_mib is 0

/** @type {(name: string) => number} */
const setting = (name) => Number(new RegExp(`^\\s*${name} = "?(\\d+)`, 'm').exec(command('config', 'defaults'))[1]);

/** @type {(role: string, idle: any, trials: any[]) => object} */
function roleCosts(role, idle, trials) {
  const nodes = NODES[role];
  const parts = role === 'follower' ? SHAPE.shards : nodes; // every follower has the whole load of its shard
  const copies = nodes / parts;
  const empty = idle.empty[role];
  const last = trials.at(-1);
  const perSocket = (key) => Math.max(0, idle.usage[role][key] - empty[key]) / copies / IDLE_USERS;
  const socketCores = (perSocket('cores') * HEARTBEAT_MS) / setting('heartbeat_ms');
  const growth = (last.usage[role].memory - empty.memory) / copies - USERS * perSocket('memory');
  // LevelDB has a block cache and two write buffers. Other nodes keep nothing per message, so their buffers are full.
  const storeBuffers = 2 ** 20 * (setting('block_cache_mib') + 2 * (setting('write_buffer_mib') || AUTO_BUFFER_MIB));
  const isStore = role === 'leader' || role === 'follower';
  return {
    cpu: trials.map(({ rate, usage }) => ({
      rate: rounded(rate / parts),
      cores: rounded((usage[role].cores - empty.cores) / nodes - (socketCores * USERS) / parts),
    })),
    link_cores: rounded(empty.cores / nodes / LINKS[role]),
    socket_cores: rounded(socketCores),
    base_bytes: rounded(empty.memory / nodes),
    socket_bytes: rounded(perSocket('memory')),
    message_bytes: rounded(growth / last.messages),
    buffer_bytes: rounded(isStore ? storeBuffers + 1024 * setting('log_trail_kib') : growth / parts),
    network_bytes: rounded(trials[NETWORK_TRIAL].usage[role].network / copies / trials[NETWORK_TRIAL].rate),
  };
}

/**
 * Returns the contents of a costs file.
 * @param {number} scale Multiplies the message rates.
 */
export async function measureCosts(scale) {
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
    const network = trials.length === NETWORK_TRIAL;
    const seconds = network ? NETWORK_SECONDS : SECONDS;
    try {
      trials.push(await runTrial({ ...SHAPE, users: USERS, rate, seconds, network }));
    } catch (error) {
      if (!(error instanceof Overloaded) || trials.length < RATES_MIN) throw error;
      console.error(`The costs omit ${rate} messages/s and higher rates: ${error.message}`);
      break;
    }
  }
  const [first, last] = [trials[0], trials.at(-1)];
  const messageBytes = (last.disk - first.disk) / (last.messages - first.messages);
  return {
    format: 1,
    source: `${cpus().length} cores of ${cpus()[0].model.trim()}; 2 edges, 2 routers, 3 shards of 3 replicas; ${USERS} users`,
    ...Object.fromEntries(ROLES.map((role) => [role, roleCosts(role, idle, trials)])),
    disk: {
      body_bytes: BODY_BYTES,
      message_bytes: rounded(messageBytes),
      user_bytes: rounded((first.disk - messageBytes * first.messages) / USERS),
    },
  };
}

/** @type {(costs: any) => string} Returns the costs as a Markdown table. */
export function costsTable(costs) {
  const perMessage = (point) => `${Math.round((1e6 * point.cores) / point.rate)} µs at ${point.rate}/s`;
  const rows = {
    'CPU per message, lowest rate': (c) => perMessage(c.cpu[0]),
    'CPU per message, highest rate': (c) => perMessage(c.cpu.at(-1)),
    'Cores per million idle sockets': (c) => (1e6 * c.socket_cores).toFixed(2),
    'Cores per 1,000 idle links': (c) => (1000 * c.link_cores).toFixed(2),
    'Memory per socket': (c) => `${(c.socket_bytes / 1000).toFixed(1)} kB`,
    'Network per message, in and out': (c) => `${Math.round(c.network_bytes)} B`,
  };
  const lines = Object.entries(rows).map(
    ([name, cell]) => `| ${name} | ${ROLES.map((r) => cell(costs[r])).join(' | ')} |`,
  );
  const { message_bytes: message, user_bytes: user } = costs.disk;
  return [
    `| Cost at one node | ${ROLES.join(' | ')} |\n|---|---|---|---|---|`,
    ...lines,
    `\nIn each replica, a message occupies ${message} bytes of disk, and a user with one direct chat ${user} bytes.`,
    `Measured on ${costs.source}.`,
  ].join('\n');
}
