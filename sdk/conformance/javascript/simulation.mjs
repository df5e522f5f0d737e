// Runs @parley/client with a fake socket, storage and clock. Each public method is a command of the driver protocol.
import { randomBytes, randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { BaseClient } from '../../../web/client/client.js';
import { OfflineClient } from '../../../web/client/offline/client.js';
import { SessionEnded } from '../../../web/client/offline/engine.js';
import { MemoryRows } from '../../../web/client/storage/memory.js';
import { OwnRows } from '../../../web/client/storage/own.js';
import { threads } from '../../../web/client/threads/index.js';
import { App } from './app.mjs';
import { FakeCrypto } from './encryption.mjs';
import { FakeHttp, filesIn } from './files.mjs';

/** @typedef {import('../runner/match.mjs').Json} Json */

export class Simulation {
  /** @type {Json[]} */
  #effects = [];
  #now = 0;
  #suspendedMs = 0; // counts only on the wall clock
  #wakeups = 0;
  /** @type {Set<{at: number, call: () => void}>} */
  #timers = new Set();
  /** @type {string[]} The completed writes. */
  #log = [];
  /** @type {(() => void)[]} Each function completes one write. */
  #writing = [];
  #app;
  #socket;
  #token;
  #upload;
  #http;
  #crypto;
  #rows;

  // The client has no option for its clock, so this replaces the clock of the whole process.
  constructor() {
    Object.defineProperty(Date, 'now', { value: () => this.#now + this.#suspendedMs });
    Object.defineProperty(performance, 'now', { value: () => this.#now });
    const addTimer = (/** @type {() => void} */ call, ms = 0) => {
      const timer = { at: this.#now + Math.ceil(ms), call };
      this.#timers.add(timer);
      return timer;
    };
    Object.assign(globalThis, {
      setTimeout: addTimer,
      clearTimeout: (timer) => this.#timers.delete(timer),
      setInterval: (call, ms) => {
        const timer = addTimer(() => {
          timer.at = this.#now + ms;
          this.#timers.add(timer);
          call();
        }, ms);
        return timer;
      },
      clearInterval: (timer) => this.#timers.delete(timer),
    });
  }

  /** Executes a command and returns its effects. @param {Json} command */
  async execute(command) {
    await this[command.do](command);
    await this.tick({ ms: 0 });
    return this.#effects.splice(0);
  }

  /** @param {Json} command */
  start(command) {
    const { user, now_ms, random, writes, needs = [], in_background, file_cache_bytes, threads: hasThreads } = command;
    this.#timers.clear(); // the previous client is idle, so it never runs again
    this.#log.length = writes;
    this.#now = now_ms;
    this.#suspendedMs = this.#wakeups = 0;
    Math.random = () => random;
    const token = (...args) =>
      new Promise((resolve, reject) => {
        this.#token = { resolve, reject };
        this.#effects.push({ is: 'token', rejected: args.length > 0 }); // some providers take any argument for that
      });
    const platform = {
      newId: randomUUID,
      randomBytes,
      open: (_, events) => this.#openSocket(events),
      rows: () => OwnRows.open(() => this.#openStorage(command.without_tenant), user),
      put: (url, bytes, options) => this.#put(url, bytes, options),
    };
    this.#http = new FakeHttp((effect) => this.#effects.push(effect));
    globalThis.fetch = this.#http.fetch; // for the files of a forward
    if (needs.includes('resume')) Object.assign(platform, { put: this.#http.put, fetch: this.#http.fetch });
    this.#crypto = new FakeCrypto((effect) => this.#effects.push(effect));
    const options = {
      url: 'ws://parley.invalid/v1/ws',
      user,
      token,
      tenant: command.tenant,
      threads: hasThreads ? threads : undefined,
      encryption: this.#crypto.optionFor(command),
    };
    const prefetchChats = needs.includes('prefetch') ? undefined : 0;
    const pendingInList = needs.includes('pending_list');
    const client =
      needs.length > 0
        ? new OfflineClient({ ...options, prefetchChats, pendingInList, fileCacheBytes: file_cache_bytes }, platform)
        : new BaseClient(options, platform);
    this.#app = new App(client, (effect) => this.#effects.push(effect), in_background);
    this.#app.started.catch(({ name }) => this.#effects.push({ is: 'start_failed', error: name }));
  }

  /** @param {Json} command */
  token({ token, error, ended }) {
    if (token) this.#token.resolve(token);
    else this.#token.reject(ended ? new SessionEnded() : new Error(error));
  }
  opened() {
    this.#socket.opened();
  }
  /** @param {Json} command */
  receive({ text }) {
    this.#socket.text(text);
  }
  /** @param {Json} command */
  closed({ code }) {
    this.#socket.closed(code, '');
  }
  /** @param {Json} command */
  call(command) {
    const { id, method, args } = command;
    if (method === 'unlock_store_key') this.#crypto.isStoreKeyLocked = false;
    else if (method === 'give_recovery_key') this.#crypto.recoveryKeyCalls[args.index ?? 0](args.key);
    else if (method === 'has_key_file') this.#crypto.reportKeyFile(id);
    else this.#app.call(command);
  }
  /** @param {Json} command */
  crypto(command) {
    this.#crypto.receive(command);
  }
  /** @param {Json} command */
  put_progress({ bytes }) {
    this.#upload.onSent(bytes);
  }
  /** @param {Json} command */
  put_done({ status }) {
    if (status) this.#upload.resolve({ status, text: '' });
    else this.#upload.reject(new Error('the connection failed'));
  }
  /** @param {Json} command */
  http(command) {
    this.#http.receive(command);
  }
  view() {
    this.#app.view();
    Object.assign(this.#effects.at(-1)?.value, {
      wakeups: this.#wakeups,
      stored_files: filesIn(this.#rows),
      preview_keys: this.#crypto.previewKeys,
    });
  }
  /** @param {Json} command */
  suspend({ ms }) {
    this.#suspendedMs += ms;
  }

  /** @param {Json} command */
  async tick({ ms }) {
    const end = this.#now + ms;
    do await setImmediate();
    while (this.#fireTimer(this.#now) || this.#completeWrite() || this.#fireTimer(end));
    this.#now = end;
  }

  /** Fires the earliest timer, if it is due by `end`. @param {number} end */
  #fireTimer(end) {
    const [timer] = [...this.#timers].sort((a, b) => a.at - b.at);
    if (!timer || timer.at > end) return false;
    this.#timers.delete(timer);
    if (timer.at > this.#now) this.#wakeups++;
    this.#now = Math.max(this.#now, timer.at);
    timer.call();
    return true;
  }

  #completeWrite() {
    const complete = this.#writing.shift();
    complete?.();
    return Boolean(complete);
  }

  /** @param {import('../../../web/client/internal.js').TransportEvents} events */
  #openSocket(events) {
    this.#socket = events;
    this.#effects.push({ is: 'open' });
    return {
      isSocket: true,
      buffered: 0,
      send: (text) => this.#effects.push({ is: 'send', text }),
      close: () => this.#effects.push({ is: 'close' }),
    };
  }

  /** @param {string} url @param {Uint8Array} bytes @param {Json} options */
  #put(url, bytes, { headers, signal, onSent }) {
    const text = Buffer.from(bytes).toString();
    this.#effects.push({
      is: 'put',
      url,
      content_type: headers['Content-Type'],
      write_once: 'If-None-Match' in headers,
      text,
    });
    return new Promise((resolve, reject) => {
      this.#upload = { resolve, reject, onSent };
      signal.addEventListener('abort', () => {
        this.#effects.push({ is: 'abort' });
        reject(signal.reason);
      });
    });
  }

  #openStorage(lacksTenant = false) {
    const rows = new MemoryRows();
    this.#rows = rows;
    for (const text of this.#log) rows.apply(JSON.parse(text));
    if (lacksTenant) rows.apply({ put: [['k/tenant', undefined]] });
    rows.write = async (batch) => {
      const text = JSON.stringify(batch);
      await new Promise((done) => this.#writing.push(() => done(undefined)));
      rows.apply(JSON.parse(text));
      this.#log.push(text);
      this.#effects.push({ is: 'write', size: text.length });
    };
    return rows;
  }
}
