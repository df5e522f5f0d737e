// The server of one part of features.mjs, and the measurement of its costs.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../lib/client.mjs';
import { Cluster, LONG_MS, now, sleep, until } from '../../lib/cluster.mjs';
import { Api, command, UNLIMITED } from '../../lib/cold.mjs';
import { startServer } from '../../lib/server.mjs';
import { SlowLink } from '../../lib/slow_link.mjs';

/**
 * @typedef {{ cpuMs: number, work: number, wallMs: number }} Cost
 * @typedef {object} Part
 * @property {string} name
 * @property {[number, number]} sizes
 * @property {string} unit What the sizes count.
 * @property {number} [level] The feature level that the part needs.
 * @property {boolean} [waits] The part mostly waits for timers, so both sizes run at the same time.
 * @property {number} [roundTripMs] Runs separate nodes, with this round trip between the edge and the router.
 * @property {(site: Site) => object | Promise<object>} [settings] Called before the server starts.
 * @property {(site: Site, size: number) => Promise<unknown>} run Creates the input, and calls `site.measure()`.
 */

const SETTINGS = { ...UNLIMITED, EDGE_ADDRESS_HELLOS: 0, EDGE_NEW_CHATS: 0, EDGE_INVITATIONS: 0 };
const MAKE_KEY = ['key', 'make', 'bench', '--rights', 'read,send,manage,import,as,users,export,erase,admin'];
const IN_FLIGHT = 16;
const IMPORT_MESSAGES = 200; // per request
const QUIET_MS = 40;
const QUIET_CPU_MS = 1; // an idle server uses less than this in QUIET_MS

export const BODY = 'Are we still meeting at the station tomorrow morning?';

/** @type {<T>(n: number, item: (i: number) => T) => T[]} */
export const range = (n, item) => Array.from({ length: n }, (_, i) => item(i));
export const userOf = (/** @type {number} */ i) => `user${i}`;

/** Runs `action` for 0 to n - 1, several at a time. @param {number} n @param {(i: number) => Promise<unknown>} action */
export async function fill(n, action) {
  let next = 0;
  const work = async () => {
    while (next < n) await action(next++);
  };
  await Promise.all(range(IN_FLIGHT, work));
}

/** Like until(), but polls often enough for a measurement of wall time. @param {string} what @param {() => boolean} check */
export async function promptly(what, check) {
  for (const end = now() + LONG_MS; !check(); await sleep(1)) assert.ok(now() < end, `timed out waiting for: ${what}`);
}

/** @param {number} pid */
function cpuMsOf(pid) {
  const nanoseconds = (/** @type {string} */ task) => {
    try {
      return Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10);
    } catch {
      return 0; // the thread has just exited
    }
  };
  return readdirSync(`/proc/${pid}/task`).reduce((sum, task) => sum + nanoseconds(task), 0) / 1e6;
}

export class Site {
  /** @type {Map<string, Cost>} */
  costs = new Map();
  /** @type {any} A Server, or a Cluster if the part has `roundTripMs`. */
  server;
  key = '';
  /** @type {(() => unknown)[]} */
  #cleanups = [];

  /** @param {Part} part */
  static async start(part) {
    const site = new Site();
    const settings = { ...SETTINGS, ...(await part.settings?.(site)) };
    if (part.roundTripMs) await site.#startNodes(settings, part.roundTripMs);
    else await site.#startServe(settings);
    return site;
  }

  /** @param {object} settings */
  async #startServe(settings) {
    this.server = await startServer({ settings });
    this.defer(() => this.server.stop());
    this.key = this.server.command(...MAKE_KEY);
    await this.server.restart();
  }

  /** Only the edge reads the config that has the proxy as the router. @param {object} all @param {number} roundTripMs */
  async #startNodes(all, roundTripMs) {
    const cluster = await Cluster.up({ edges: 1, routers: 1, env: { all } });
    this.server = cluster;
    this.key = /** @type {string} */ ((await command(cluster, ...MAKE_KEY)).split('\n')[0]);
    await cluster.term('edge1');
    const file = join(cluster.data, 'cluster.conf');
    const config = readFileSync(file, 'utf8');
    const [, start, port] = /(role = router\s+endpoint = "\S+:)(\d+)/.exec(config) ?? [];
    const link = await SlowLink.open(Number(port), roundTripMs);
    this.defer(() => link.close());
    this.defer(() => cluster.stop());
    writeFileSync(file, config.replace(start + port, start + link.port));
    cluster.start('edge1');
    await cluster.wait();
  }

  /** Runs `cleanup` at stop(), before those that were added earlier. @param {() => unknown} cleanup */
  defer(cleanup) {
    this.#cleanups.unshift(cleanup);
  }

  async stop() {
    for (const cleanup of this.#cleanups) await cleanup();
  }

  // ---- requests ----

  /** @param {string | null} credential @param {string} type @param {object} [fields] @returns {Promise<any>} */
  call(credential, type, fields) {
    return new Api(this.server, credential).call(type, { client_msg_id: randomUUID(), ...fields });
  }

  /** @param {string} user @param {string} type @param {object} [fields] */
  user(user, type, fields) {
    return this.call(this.server.token(user), type, fields);
  }

  /** @param {string} type @param {object} [fields] */
  backend(type, fields) {
    return this.call(this.key, type, fields);
  }

  /** Creates a group that ann owns. @param {string[]} members @param {object} [fields] @returns {Promise<string>} */
  async group(members, fields) {
    return (await this.backend('chat.create', { as: 'ann', name: 'Team', members, ...fields })).chat;
  }

  /** Imports old messages from ann. @param {string} chat @param {number} count */
  async importInto(chat, count) {
    const message = (/** @type {number} */ i) => ({ as: 'ann', client_msg_id: `m${i}`, ts_ms: 1.5e12 + i, body: BODY });
    for (let first = 0; first < count; first += IMPORT_MESSAGES) {
      const messages = range(Math.min(IMPORT_MESSAGES, count - first), (i) => message(first + i));
      await this.backend('chat.import', { chat, messages });
    }
  }

  /** @param {string} user @param {string} [device] */
  async connect(user, device) {
    const client = new Client(this.server, user, { device, features: ['state', 'edits'] });
    this.defer(() => client.stop());
    await client.start();
    clearInterval(client.timer); // the server's CPU time would include the pings
    return client;
  }

  // ---- costs ----

  /** Returns a function that reads a metric `parley_store_NAME`. */
  async metrics() {
    const text = await command(this.server, 'status', '--metrics');
    return (/** @type {string} */ name) => Number(text.match(`\nparley_store_${name}\\b\\S* (\\d+)`)?.[1]);
  }

  #cpuMs() {
    const nodes = this.server.nodes ? Object.values(this.server.nodes) : [this.server];
    return nodes.reduce((sum, { child }) => sum + cpuMsOf(child.pid), 0);
  }

  /** Waits until the server is idle, and returns its CPU time and work so far. */
  #settle() {
    return until('the server is idle', async () => {
      const cpuMs = this.#cpuMs();
      await sleep(QUIET_MS);
      if (this.#cpuMs() - cpuMs > QUIET_CPU_MS) return false;
      const metric = await this.metrics();
      return metric('outbox_items') === 0 && { cpuMs, work: metric('work_total') };
    });
  }

  /**
   * Runs `action` for 0 to count - 1, and records its mean cost.
   * @param {string} operation
   * @param {number} count
   * @param {(i: number) => Promise<unknown>} action
   */
  async measure(operation, count, action) {
    await until('the search index is current', async () => (await this.metrics())('search_index_backlog') === 0);
    const { work } = await this.#settle();
    const [cpuMs, began] = [this.#cpuMs(), now()];
    for (let i = 0; i < count; i++) await action(i);
    const wallMs = (now() - began) / count;
    const end = await this.#settle();
    this.costs.set(operation, { cpuMs: (end.cpuMs - cpuMs) / count, work: (end.work - work) / count, wallMs });
  }
}
