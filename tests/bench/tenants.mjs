// Compares the server's CPU time for a message among many tenants of 4 users with that in one tenant, and measures the
// cost of listing a small tenant.
// usage: PARLEY=BINARY node tests/bench/tenants.mjs [TENANTS [ROUNDS]]
// example: make bench-tenants TENANTS_ARGS="500 5"    (default: 5,000 tenants, 21 rounds)
//
// This compares the CPU time of two `parley serve` for a direct message. One has 5,000 tenants of the family `org-*`
// with 4 users each, and the other has all 20,000 users in one tenant. Every user has logged in and has a chat. Two of
// each four stay connected. In each round, one of them sends a message to the other, with 100 in flight in total. A
// round ends when all messages are acknowledged and delivered. The servers take turns, and the result is the median
// ratio of their rounds.
//
// The benchmark then lists one small tenant 9 times with an API key, and reports the server's CPU time for all pages.
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { withRange } from '../../scripts/bench/figures.mjs';
import { cpuSeconds } from '../../scripts/size/cluster.mjs';
import { Connection } from '../lib/connection.mjs';
import { startServer } from '../lib/server.mjs';

const TENANTS = Number(process.argv[2] ?? 5000);
const ROUNDS = Number(process.argv[3] ?? 21);
const IN_FLIGHT = 100;
const LISTINGS = 9;

/** A minimal client, because the timers of ../lib/client.mjs are too expensive for 10,000 sockets. */
class User {
  /** @type {Map<number, (event: any) => void>} */
  #pending = new Map();
  #lastId = 0;
  #connection;
  onMessage = () => {};

  /** @param {import('../lib/server.mjs').Server} server @param {string} tenant @param {string} id */
  constructor(server, tenant, id) {
    Object.assign(this, { server, id, token: server.token(id, { tenant, name: `Name of ${id}` }) });
  }

  async connect() {
    await new Promise((open) => {
      this.#connection = new Connection(this.server.address(), {
        open,
        text: (text) => {
          for (const line of text.split('\n')) if (line) this.#receive(JSON.parse(line));
        },
        close: (code) => assert.fail(`the connection of ${this.id} closed with ${code}`),
      });
    });
    await this.request('hello', { token: this.token, device: 'phone' });
  }

  close() {
    this.#connection.close();
  }

  /** @param {string} type @param {object} fields */
  async request(type, fields) {
    const id = ++this.#lastId;
    this.#connection.send(JSON.stringify({ type, id, ...fields }));
    const event = await new Promise((done) => this.#pending.set(id, done));
    if (event.retry === 'same') {
      await sleep(event.after_ms);
      return this.request(type, fields);
    }
    assert.notEqual(event.type, 'error', JSON.stringify(event));
    return event;
  }

  /** Resolves when the message is acknowledged and delivered. @param {User} to */
  send(to) {
    const fields = { to: to.id, client_msg_id: `m${this.#lastId}`, body: 'A message of an ordinary length.' };
    return Promise.all([this.request('send', fields), new Promise((done) => (to.onMessage = done))]);
  }

  /** @param {any} event */
  #receive(event) {
    if (event.type === 'message' && event.inbox_seq) {
      this.#connection.send(JSON.stringify({ type: 'ack', inbox_seq: event.inbox_seq }));
      if (event.sender !== this.id) this.onMessage();
    }
    this.#pending.get(event.id)?.(event);
    this.#pending.delete(event.id);
  }
}

/** @type {<T>(items: T[], work: (item: T) => Promise<unknown>) => Promise<unknown>} */
function forEach(items, work) {
  const rest = items.values();
  async function keepWorking() {
    for (const item of rest) await work(item);
  }
  return Promise.all(Array.from({ length: IN_FLIGHT }, keepWorking));
}

/**
 * Runs one server and its clients, and measures on request. Each side is a process, because of its 10,000 sockets.
 * @param {boolean} isFamily
 */
async function runSide(isFamily) {
  const settings = { CLUSTER_TENANTS: isFamily ? 'default org-*' : 'default', EDGE_USER_SEARCH: 1, LOG_LEVEL: 'warn' };
  const server = await startServer({ settings });
  const tenantOf = (i) => (isFamily ? `org-${i}` : 'default');
  const teams = Array.from({ length: TENANTS }, (_, i) =>
    ['a', 'b', 'c', 'd'].map((letter) => new User(server, tenantOf(i), `${letter}${i}`)),
  );
  await forEach(teams, async ([a, b, c, d]) => {
    await Promise.all([a, b, c, d].map((user) => user.connect()));
    await Promise.all([a.send(b), c.send(d)]);
    c.close();
    d.close();
  });
  const tenant = tenantOf(TENANTS >> 1);
  const key = server.command('key', 'make', 'bench', '--tenant', tenant, '--rights', 'admin,read');
  server.child.kill('SIGHUP');
  await server.until('the key works', async () => (await server.call(key, 'chats')).status === 200);

  // Returns the microseconds of CPU time for each of `count` operations.
  async function cost(count, work) {
    const before = cpuSeconds(server.child.pid);
    await work();
    return (1e6 * (cpuSeconds(server.child.pid) - before)) / count;
  }

  const send = () => cost(TENANTS, () => forEach(teams, ([a, b]) => a.send(b)));

  async function list(type) {
    let [requests, items, after] = [0, 0, ''];
    const us = await cost(1, async () => {
      do {
        const fields = { after, ...(type === 'user.search' && { prefix: 'name' }) };
        const { frame } = await server.call(key, type, fields);
        assert.notEqual(frame.type, 'error', JSON.stringify(frame));
        requests++;
        items += (frame.users ?? frame.chats ?? []).length;
        after = frame.next;
      } while (after);
    });
    return { us, requests, items };
  }

  process.on('message', async (type) => process.send(await (type === 'send' ? send() : list(type))));
  process.send('ready');
  await once(process, 'disconnect');
  for (const [a, b] of teams) {
    a.close();
    b.close();
  }
  await server.stop();
}

/** @param {import('node:child_process').ChildProcess} side @param {string} type */
async function measure(side, type) {
  side.send(type);
  return (await once(side, 'message'))[0];
}

/** @param {string} name */
async function startSide(name) {
  const side = fork(new URL(import.meta.url), [TENANTS, ROUNDS, name].map(String));
  side.on('exit', (code) => assert.equal(code, 0));
  await once(side, 'message');
  await measure(side, 'send'); // warms up
  return side;
}

async function compare() {
  const sides = [await startSide('one'), await startSide('family')];
  const costs = [[], []];
  for (let round = 0; round < ROUNDS; round++)
    for (const i of round % 2 ? [1, 0] : [0, 1]) costs[i].push(await measure(sides[i], 'send'));
  console.log(`CPU time of a message, median and range of ${ROUNDS} rounds`);
  console.log(`1 tenant of ${4 * TENANTS} users: ${withRange(costs[0])} us`);
  console.log(`${TENANTS} tenants of 4 users: ${withRange(costs[1])} us`);
  console.log(`ratio: ${withRange(costs[1].map((cost, i) => cost / costs[0][i]))}`);

  console.log(`CPU time of all pages for one of the small tenants, median and range of ${LISTINGS} listings`);
  for (const type of ['user.list', 'user.search', 'chat.list']) {
    const results = [];
    while (results.length < LISTINGS) {
      results.push(await measure(sides[1], type));
      await sleep(250); // stays within the tenant's rate limit
    }
    const [{ items, requests }] = results;
    console.log(`${type}: ${withRange(results.map(({ us }) => us / 1000))} ms, ${items} items, ${requests} requests`);
  }
  for (const side of sides) side.disconnect();
}

await (process.argv[4] ? runSide(process.argv[4] === 'family') : compare());
