// The workloads of `make bench-peers`. This file knows neither protocol, so both servers get the same load.
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../tests/lib/cluster.mjs';
import { cpuSeconds, memoryBytes } from './process.mjs';

/** @typedef {import('./types.js').Client} Client */
/** @typedef {import('./types.js').Flow} Flow */
/** @typedef {import('./types.js').Options} Options */
/** @typedef {import('./types.js').Result} Result */
/** @typedef {import('./types.js').Server} Server */
/** @typedef {import('./types.js').Turn} Turn */

const LOGINS_IN_FLIGHT = 500;
const MANY_IN_FLIGHT = 500;
const GROUP_SENDERS = 20;
const BASE_SECONDS_MAX = 30;
const RETRY_MS = 100;

/**
 * Starts to measure CPU use. The returned function gives the elapsed time and the average number of busy cores.
 * @param {Server} server
 */
function meter({ pids }) {
  const [server, generator, start] = [cpuSeconds(pids), process.cpuUsage(), performance.now()];
  return () => {
    const seconds = (performance.now() - start) / 1000;
    const { user, system } = process.cpuUsage(generator);
    return {
      seconds,
      server_cores: (cpuSeconds(pids) - server) / seconds,
      generator_cores: (user + system) / 1e6 / seconds,
    };
  };
}

/**
 * Logs in `count` new users. The tokens are signed before the measurement starts.
 * @param {Turn} turn
 * @param {number} count
 */
async function login({ server, clients, fail }, count) {
  const first = clients.length;
  const tokens = Array.from({ length: count }, (_, i) => server.token(`u${first + i}`));
  const stop = meter(server);
  const worker = async () => {
    while (clients.length < first + count) {
      const client = server.connect(`u${clients.length}`, fail);
      await client.login(tokens[clients.push(client) - 1 - first]);
    }
  };
  await Promise.all(Array.from({ length: LOGINS_IN_FLIGHT }, worker));
  return stop();
}

// Sends messages and tracks each one until all of its recipients have it.
class Traffic {
  /** @type {Map<number, { flow: Flow, sentAt: number, seen: Set<Client> }>} */
  #inFlight = new Map();
  #nextId = 10; // lower IDs belong to the clients' own requests
  completed = 0;
  deliveries = 0;
  retries = 0;
  /** @type {(flow: Flow, ms: number) => void} */
  onComplete = () => {};

  /** @param {Turn} turn */
  constructor(turn) {
    this.server = turn.server;
    for (const client of turn.clients) {
      client.onMessage = (id) => this.#delivered(client, id);
      client.onRetry = (id) => {
        const { address } = this.#inFlight.get(id)?.flow ?? {};
        this.retries++;
        if (address) setTimeout(() => client.send(address, id), RETRY_MS);
      };
    }
  }

  /** @param {Flow} flow */
  send(flow) {
    this.#inFlight.set(this.#nextId, { flow, sentAt: performance.now(), seen: new Set() });
    flow.sender.send(flow.address, this.#nextId++);
  }

  /**
   * Records a delivery. A sender's copy of its own message does not count.
   * @param {Client} client
   * @param {number} id
   */
  #delivered(client, id) {
    const message = this.#inFlight.get(id);
    if (!message || message.flow.sender === client || message.seen.has(client)) return;
    this.deliveries++;
    if (message.seen.add(client).size < message.flow.recipients) return;
    this.#inFlight.delete(id);
    this.completed++;
    this.onComplete(message.flow, performance.now() - message.sentAt);
  }

  // Fails unless every message arrives and is stored.
  async drain() {
    const missing = () => `${this.#inFlight.size} messages are missing`;
    await until('every message is delivered', () => this.#inFlight.size === 0, undefined, missing);
    const archived = this.server.archived?.() ?? this.completed;
    if (archived < this.completed) throw new Error(`only ${archived} of ${this.completed} messages were archived`);
  }
}

/** @type {(turn: Turn) => Promise<Flow[]>} */
async function pairs(turn) {
  const { clients, options } = turn;
  await login(turn, 2 * options.pairs);
  const senders = clients.slice(0, options.pairs);
  return senders.map((sender, i) => ({ sender, address: clients[options.pairs + i].address, recipients: 1 }));
}

/**
 * Sends a message on each of `flows`, and another one whenever a message has arrived.
 * @param {Turn} turn
 * @param {Flow[]} flows
 * @param {(flow: Flow) => Flow} next selects the flow of the next message
 * @returns {Promise<Result>}
 */
async function saturate(turn, flows, next) {
  const { seconds, warmup } = turn.options;
  const traffic = new Traffic(turn);
  traffic.onComplete = (flow) => traffic.send(next(flow));
  for (const flow of flows) traffic.send(flow);
  await sleep(warmup * 1000);
  const [stop, before] = [meter(turn.server), traffic.deliveries];
  await sleep(seconds * 1000);
  const usage = stop();
  const rate = (traffic.deliveries - before) / usage.seconds;
  traffic.onComplete = () => {};
  await traffic.drain();
  return { rate, server_us: (1e6 * usage.server_cores) / rate, retries: traffic.retries, ...usage };
}

/** @type {(turn: Turn, flows: Flow[]) => Promise<Result>} Keeps `window` messages in flight for each sender. */
function pipeline(turn, flows) {
  const first = flows.flatMap((flow) => Array(turn.options.window).fill(flow));
  return saturate(turn, first, (flow) => flow);
}

/** @type {(turn: Turn) => Promise<Result>} Each message goes from a random user to the other user of the pair. */
async function many(turn) {
  const { clients, options } = turn;
  await login(turn, options.users - (options.users % 2));
  const flows = clients.map((sender, i) => ({ sender, address: clients[i ^ 1].address, recipients: 1 }));
  const pick = () => flows[Math.floor(Math.random() * flows.length)];
  return saturate(turn, Array.from({ length: MANY_IN_FLIGHT }, pick), pick);
}

/** @type {(turn: Turn) => Promise<Result>} Sends at a fixed rate, whether or not earlier messages have arrived. */
async function latency(turn) {
  const { seconds, warmup, rate } = turn.options;
  const flows = await pairs(turn);
  const traffic = new Traffic(turn);
  const sendFor = async (/** @type {number} */ duration) => {
    const start = performance.now();
    for (let sent = 0; sent < duration * rate; await sleep(1)) {
      const due = Math.min((performance.now() - start) / 1000, duration) * rate;
      while (sent < due) traffic.send(flows[sent++ % flows.length]);
    }
  };
  await sendFor(warmup);
  await traffic.drain();
  const samples = [];
  traffic.onComplete = (_, ms) => samples.push(ms);
  const stop = meter(turn.server);
  await sendFor(seconds);
  await sleep(100); // the last messages must arrive before reading /proc blocks the event loop
  const usage = stop();
  await traffic.drain();
  samples.sort((a, b) => a - b);
  const percentile = (/** @type {number} */ share) => samples[Math.ceil(share * samples.length) - 1];
  return { p50_ms: percentile(0.5), p99_ms: percentile(0.99), retries: traffic.retries, ...usage };
}

/** @type {(turn: Turn) => Promise<Result>} */
async function group(turn) {
  const { clients, options } = turn;
  await login(turn, options.members);
  const address = await clients[0].createGroup(clients);
  const recipients = clients.length - 1;
  const flows = clients.slice(0, GROUP_SENDERS).map((sender) => ({ sender, address, recipients }));
  return pipeline(turn, flows);
}

/** @type {(turn: Turn) => Promise<Result>} */
async function logins(turn) {
  await login(turn, 10); // loads the code that a login needs
  const usage = await login(turn, turn.options.logins);
  return { rate: turn.options.logins / usage.seconds, ...usage };
}

/** @type {(server: Server, seconds: number) => Promise<number>} */
async function lowestMemory({ pids }, seconds) {
  let lowest = Number.POSITIVE_INFINITY;
  for (let second = 0; second < seconds; second++) {
    await sleep(1000);
    lowest = Math.min(lowest, memoryBytes(pids));
  }
  return lowest;
}

/** @type {(turn: Turn) => Promise<Result>} Both readings wait for the server to release unused memory. */
async function memory(turn) {
  const { server, options } = turn;
  await login(turn, 10);
  const base = await lowestMemory(server, Math.min(options.idle, BASE_SECONDS_MAX));
  await login(turn, options.connections);
  const stop = meter(server);
  const loaded = await lowestMemory(server, options.idle);
  return { kib: (loaded - base) / options.connections / 1024, base_mib: base / 2 ** 20, ...stop() };
}

/** @type {Record<string, (turn: Turn) => Promise<Result>>} */
export const WORKLOADS = {
  many,
  throughput: async (turn) => pipeline(turn, await pairs(turn)),
  latency,
  group,
  logins,
  memory,
};
