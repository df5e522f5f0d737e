// How the cost of the client SDKs grows with the number of chats, and with the length of the open chat.
// usage: [SDKS="dart kotlin swift"] node tests/bench/clients.mjs [SMALL_SIZE]
//
// Each SDK runs in its conformance driver, with a scripted server and a storage in memory. A cost is the CPU time of the
// driver's threads, or the size of the rows written. The drivers are not optimized builds, so compare only the two sizes
// of one SDK. The sizes alternate in one process, and the first round only warms it up. Needs Linux.
import { readdirSync, readFileSync } from 'node:fs';
import { Driver } from '../../sdk/conformance/runner/driver.mjs';
import { Steps } from '../../sdk/conformance/runner/steps.mjs';
import { START_MS, USER, World } from '../../sdk/conformance/runner/world.mjs';
import { DRIVERS } from '../sdk/lib/drivers.mjs';
import { Costs } from './clients_costs.mjs';

/** @typedef {import('../../sdk/conformance/runner/match.mjs').Json} Json */

const SMALL = Number(process.argv[2] ?? 200);
const SIZES = [SMALL, 10 * SMALL];
const ROUNDS = 3;
const OPERATIONS = 50;
const PAGE = 200; // chats in one response
const BATCH = 100; // entries in one WebSocket message, while a chat is filled
const BODY = 'Hello there, how are you doing today?';

/** Returns a function that reads the CPU time of a process in ms. It remembers threads that have ended. */
function cpuClock(/** @type {number} */ pid) {
  /** @type {Map<string, number>} */
  const threads = new Map();
  return () => {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      try {
        threads.set(thread, Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10));
      } catch (error) {
        if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error;
      }
    }
    return threads.values().reduce((sum, ns) => sum + ns, 0) / 1e6;
  };
}

/** A new device of a user whose groups have one message each. */
class Device {
  #steps;
  /** @type {number[]} The last seq of each chat. */
  #seqs;

  /** @param {Driver} driver @param {number} chats */
  constructor(driver, chats) {
    this.world = new World(driver);
    this.#steps = new Steps(this.world);
    this.#seqs = Array(chats).fill(1);
    this.#steps.set({ unanswered: ['chats', 'send', 'ack', 'read'] });
  }

  /** @param {number} index @returns {Json} */
  #summary(index) {
    const chat = `g:${index}`;
    const last = { chat, seq: 1, count: 1, kind: 'text', sender: 'bob', message_id: '1', body: BODY };
    const group = { chat, kind: 'group', name: `Group ${index}`, role: 'member', member_count: 3, read_seq: 1 };
    return { ...group, inbox_seq: this.#seqs.length - index, last: { ...last, ts_ms: START_MS - 1000000 - index } };
  }

  async logIn() {
    const steps = this.#steps;
    const all = this.#seqs.map((_, index) => this.#summary(index));
    /** @param {number} from */
    const page = (from) => ({
      chats: all.slice(from, from + PAGE),
      ...(from + PAGE < all.length && { has_more: true, next_page_token: `${from + PAGE}` }),
    });
    await steps.start({});
    await steps.hello({});
    await steps.welcome({});
    await steps.resync({ inbox_seq: all.length, ...page(0) });
    for (let from = PAGE; from < all.length; from += PAGE) {
      await steps.sent({ type: 'chats' });
      await steps.reply({ type: 'chats', ...page(from) }, {});
    }
  }

  /** Opens the first chat, and lets it grow to `length` messages. @param {number} length */
  async open(length) {
    const summary = this.#summary(0);
    this.#steps.server({ chats: [summary], entries: [summary.last] });
    await this.#steps.call('open', { chat: summary.chat });
    while (this.#seqs[0] < length)
      await this.#steps.deliver(Array.from({ length: Math.min(BATCH, length - this.#seqs[0]) }, () => this.#entry(0)));
    await this.#steps.view({ span: { last: { seq: length } } });
    if (this.world.view.chats.length !== this.#seqs.length) throw new Error('the chat list is incomplete');
  }

  /** @param {number} index @returns {Json} */
  #entry(index) {
    const seq = ++this.#seqs[index];
    return { chat: `g:${index}`, seq, count: seq, body: BODY };
  }

  /** @param {number} index */
  receive(index) {
    return this.#steps.deliver([this.#entry(index)]);
  }

  /** Includes the response and the message's inbox entry. @param {number} index */
  async send(index) {
    const entry = this.#entry(index);
    const client_msg_id = `${index}-${entry.seq}`;
    await this.#steps.call('send', { chat: entry.chat, body: BODY, client_msg_id });
    await this.#steps.sent({ type: 'send', client_msg_id });
    await this.#steps.reply({ type: 'ack', seq: entry.seq }, {});
    await this.#steps.deliver([{ ...entry, sender: USER, client_msg_id }]);
    await this.#steps.result({ value: { seq: entry.seq } });
  }
}

/** @param {Driver} driver @param {() => number} cpuMs @param {Costs} costs @param {number} sizeIndex */
async function round(driver, cpuMs, costs, sizeIndex) {
  const size = SIZES[sizeIndex];
  let device = new Device(driver, size);
  /** @param {string} name @param {number} count @param {() => Promise<unknown>} run */
  const measure = async (name, count, run) => {
    const [ms, written] = [cpuMs(), device.world.written];
    await run();
    costs.add(`${name}: CPU ms`, sizeIndex, (cpuMs() - ms) / count);
    costs.add(`${name}: bytes written`, sizeIndex, (device.world.written - written) / count);
  };
  /** @param {string} name @param {(i: number) => Promise<unknown>} operation */
  const repeat = (name, operation) =>
    measure(name, OPERATIONS, async () => {
      for (let i = 0; i < OPERATIONS; i++) await operation(i);
    });

  await measure('first login with N chats, per chat', size, () => device.logIn());
  await device.open(1);
  await repeat('receive with N chats', (i) => device.receive(1 + (i % (SMALL - 1))));
  await repeat('send with N chats', (i) => device.send(1 + (i % (SMALL - 1))));

  device = new Device(driver, 1);
  await device.logIn();
  await device.open(size);
  await repeat('receive in an open chat of N messages', () => device.receive(0));
  await repeat('send in an open chat of N messages', () => device.send(0));
}

for (const [sdk, build] of Object.entries(DRIVERS)) {
  const driver = new Driver(await build());
  const [cpuMs, costs] = [cpuClock(driver.pid), new Costs()];
  try {
    await round(driver, cpuMs, new Costs(), 1);
    for (let i = 0; i < 2 * ROUNDS; i++) await round(driver, cpuMs, costs, i % 2);
  } finally {
    driver.close();
  }
  costs.print(`${sdk}, N =`, SIZES);
}
