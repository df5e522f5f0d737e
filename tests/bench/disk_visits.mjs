// The users of `make bench-disk`: their history, and their visits.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Client } from '../lib/client.mjs';
import { now, sleep, within } from '../lib/cluster.mjs';
import { attempt, ircLines } from '../lib/cold.mjs';
import { startServer } from '../lib/server.mjs';

export const SETTINGS = { EDGE_ADDRESS_HELLOS: 0, STORE_BLOCK_CACHE_MIB: 16 };
const PEERS = [1, 29, 401, 3001]; // a user starts a chat with the users who are this many places further
const MESSAGES_PER_CHAT = 6;
const FILL_AT_ONCE = 100;
const ONLINE_EVERY_MS = 50;
const DRAIN_MS = 15000;

const lines = ircLines();
let linesUsed = 0;
const text = () => lines[linesUsed++ % lines.length].body;

class Device extends Client {
  live = new Promise((done) => (this.isLive = done));

  event(event) {
    if (event.type === 'live') this.isLive();
    super.event(event);
  }
}

export class Users {
  /** @param {Array<object | undefined>} cursors The inbox cursor of each user's device. */
  constructor(cursors) {
    this.cursors = cursors;
    this.devices = new Set();
  }

  // Real IDs are not sorted by the time of their creation.
  name(n) {
    return createHash('sha256')
      .update(String(n % this.cursors.length))
      .digest('hex')
      .slice(0, 32);
  }

  // Logs user `n` in, waits until the device has caught up, runs `work` and disconnects.
  async session(server, n, work) {
    const device = new Device(server, this.name(n), { cursor: this.cursors[n], patient: true, features: ['state'] });
    this.devices.add(device);
    try {
      await device.start();
      await device.live;
      await work(device);
      this.cursors[n] = device.cursor;
    } finally {
      device.stop();
      this.devices.delete(device);
    }
  }

  async everybody(server, work) {
    let next = 0;
    const worker = async () => {
      for (let n = next++; n < this.cursors.length; n = next++) await this.session(server, n, (each) => work(each, n));
    };
    await Promise.all(Array.from({ length: FILL_AT_ONCE }, worker));
  }

  // The `i`th visit: a login, the chat list, a page of history, and 3 messages to a user who is offline.
  visit(server, i) {
    const n = (i * 7919) % this.cursors.length;
    const to = this.name(n + PEERS[i % PEERS.length]);
    return this.session(server, n, async (device) => {
      let { chats } = await device.request('chats');
      while (chats.some(({ unavailable }) => unavailable)) {
        await sleep(2000);
        ({ chats } = await device.request('chats'));
      }
      await device.request('history', { chat: chats.find(({ peer }) => peer === to).chat });
      for (let sent = 0; sent < 3; sent++) await device.send({ to }, text());
    });
  }

  // Starts `rate` visits per second, while a user who is online sends to another. Resolves with the visits that were
  // completed in time and at all, and with the milliseconds of each online send. A lost send takes forever.
  async offer(server, { rate, seconds }) {
    const online = ['ann', 'bob'].map((user) => new Client(server, user));
    await Promise.all(online.map((client) => client.start()));
    await online[0].send({ to: 'bob' }, text());
    const [began, running, sendMs] = [now(), [], []];
    let completed = 0;
    const ticker = setInterval(() => {
      const [at, place] = [now(), sendMs.push(Infinity) - 1];
      running.push(online[0].send({ to: 'bob' }, text()).then(() => (sendMs[place] = now() - at)));
      running.at(-1).catch(() => {});
    }, ONLINE_EVERY_MS);
    for (let i = 0; i < rate * seconds; i++) {
      const earlyMs = began + (1000 * i) / rate - now();
      if (earlyMs > 0) await sleep(earlyMs);
      running.push(this.visit(server, i).then(() => completed++));
      running.at(-1).catch(() => {});
    }
    clearInterval(ticker);
    const perSecond = (1000 * completed) / (now() - began);
    await within(Promise.allSettled(running), DRAIN_MS);
    for (const client of [...online, ...this.devices]) client.stop();
    return { perSecond, completed, sendMs };
  }

  // Keeps `atOnce` visits in progress. Resolves with the visits per second that ended after the warm-up.
  async saturate(server, { atOnce, warmUpSeconds, seconds }) {
    let [started, completed, isOver] = [0, 0, false];
    const visitor = async () => {
      for (; !isOver; completed++) await this.visit(server, started++);
    };
    const visitors = Promise.all(Array.from({ length: atOnce }, visitor));
    const wait = (duration) => Promise.race([sleep(1000 * duration), visitors]);
    try {
      await wait(warmUpSeconds);
      const [began, before] = [now(), completed];
      await wait(seconds);
      return (1000 * (completed - before)) / (now() - began);
    } finally {
      isOver = true;
      for (const device of this.devices) device.stop();
    }
  }
}

// Restarting writes the memtable to a table, which may start a compaction.
async function settleAndStop(server) {
  for (let i = 0; i < 2; i++) {
    await server.restart();
    await sleep(5000);
  }
  await server.stop();
}

async function fill(data, { binary, count }) {
  const server = await startServer({ data, binary, settings: SETTINGS });
  const users = new Users(Array.from({ length: count }));
  await users.everybody(server, () => {});
  await users.everybody(server, (device, n) => {
    const peers = PEERS.flatMap((distance) => Array(MESSAGES_PER_CHAT).fill(users.name(n + distance)));
    return Promise.all(peers.map((to) => device.send({ to }, text())));
  });
  await users.everybody(server, async (device) => {
    const { chats } = await device.request('chats');
    await Promise.all(chats.map(({ chat, last }) => device.request('read', { chat, seq: last.seq })));
  });
  await settleAndStop(server);
  return users.cursors;
}

/**
 * Adds stores to the data directory of a stopped `parley serve`, which has one.
 * @param {string} data
 * @param {{ replicas: number, binary?: string }} options
 */
export async function addReplicas(data, options) {
  const store = (n) =>
    `    store${n}\n        role = store\n        endpoint = "inproc://store${n}"\n        shard = 0\n`;
  const stores = Array.from({ length: options.replicas - 1 }, (_, i) => store(i + 2)).join('');
  const conf = join(data, 'cluster.conf');
  writeFileSync(conf, readFileSync(conf, 'utf8').replace('    router1\n', `${stores}$&`));
  const server = await startServer({ data, binary: options.binary, settings: SETTINGS });
  await server.until('the new replicas vote', async () => (await attempt(server, 'cluster', 'status')).code === 0);
  await settleAndStop(server);
}

async function replicate(data, options) {
  const single = await filled({ ...options, replicas: 1 });
  execFileSync('cp', ['-a', single.data, data]);
  await addReplicas(data, options);
  return single.users.cursors;
}

/** Fills a directory whose name starts with `prefix`, unless an earlier run has. Resolves with it and its users. */
export async function filled(options) {
  const data = `${options.prefix}-${options.count}-users-${options.replicas}-replicas`;
  const file = `${data}.json`;
  if (!existsSync(file)) {
    rmSync(data, { recursive: true, force: true });
    mkdirSync(dirname(data), { recursive: true });
    writeFileSync(file, JSON.stringify(await (options.replicas > 1 ? replicate : fill)(data, options)));
  }
  return { data, users: new Users(JSON.parse(readFileSync(file, 'utf8'))) };
}
