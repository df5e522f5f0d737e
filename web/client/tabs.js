// One engine for all tabs of a browser. The tab that holds a lock has it; the others call it over a BroadcastChannel and hear
// its events. When that tab is closed, or the browser has put it to sleep, another one takes over and the calls without
// an answer are made again there, which does nothing twice.
import { ParleyError } from './errors.js';
import { locks } from './storage/locks.js';

/**
 * @typedef {import('./engine.js').Engine} Engine
 * @typedef {{method: string, args: any[], done: (value: any) => void, fail: (error: Error) => void}} Call
 * What client.js gives. begin: everything as it is now. take: what is new. broken: start again.
 * @typedef {{start: (emit: import('./internal.js').Emit, broken: (error: Error) => void) => Promise<Engine>,
 *   begin: (snapshot: import('./internal.js').Snapshot) => void, take: import('./internal.js').Emit}} Owner
 */

const TICK_MS = 1000; // a tab that somebody looks at keeps the engine awake: browsers slow down timers of the others
const PAUSE_MS = 100;
const pause = (ms = PAUSE_MS) => new Promise((done) => setTimeout(done, ms));
const ASLEEP_MS = 6000; // without a word from the engine's tab so long, this one takes over
// While an engine moves there are two for a moment. What the other one tells is on the device already, so it comes only once; all else is
// in the next snapshot.
const TAKEN = new Set(['message', 'changed']);

/** The engine of a program, or of the only tab. */
export class Alone {
  #owner;
  /** @type {Engine | null} */
  #engine = null;
  #isOver = false;
  #waiting = 0; // calls
  /** @type {() => void} */
  #begun = () => {};
  /** @type {Promise<void>} there is an engine, the first or the next one after one whose rows took no more, or there will be none */
  #ready = new Promise((done) => (this.#begun = done));

  /** @param {Owner} owner */
  constructor(owner) {
    this.#owner = owner;
  }
  async start() {
    try {
      await this.#start();
    } catch (error) {
      this.#isOver = true;
      throw error;
    } finally {
      this.#begun();
    }
  }
  async #start() {
    const { start, take, begin } = this.#owner;
    if (this.#isOver) return;
    const engine = await start(take, () => (this.#ready = this.#restart()));
    if (this.#isOver) return engine.close();
    this.#engine = engine;
    begin(engine.snapshot());
  }
  async #restart() {
    const engine = this.#engine;
    this.#engine = null;
    await engine?.close().catch(() => {});
    await this.#start();
  }
  // What an engine leaves without an answer at its end is done by the next one: it does nothing twice.
  /** @param {string} method @param {any[]} args @returns {Promise<any>} */
  async call(method, args) {
    const engine = this.#engine;
    try {
      if (engine) return await /** @type {any} */ (engine)[method](...args);
    } catch (error) {
      if (engine === this.#engine || this.#isOver) throw error;
    }
    this.#waiting++;
    await this.#ready;
    this.#waiting--;
    if (!this.#engine) throw new ParleyError({ name: 'closed', message: 'the client is closed' });
    return this.call(method, args);
  }
  /** What was called before is done first. @param {boolean} isErased */
  async stop(isErased) {
    if (this.#waiting > 0) await this.#ready;
    this.#isOver = true;
    if (!isErased) await this.#engine?.finish();
    await this.#engine?.close();
    this.#engine = null;
  }
}

export class Shared {
  #owner;
  #name;
  #tab;
  #channel;
  /** @type {Engine | null} */
  #engine = null;
  /** @type {Map<number, Call>} without an answer */
  #calls = new Map();
  #lastCall = 0;
  #heard = 0;
  #asking = new AbortController(); // for the lock
  #isStealing = false;
  #release = () => {};
  #leave = () => {};
  /** @type {() => void} */
  #begun = () => {};
  /** @type {ReturnType<typeof setInterval> | undefined} */
  #ticker;
  #isOver = false;
  /** @type {Promise<void>} this tab knows what the engine has */
  #ready = Promise.resolve();
  #isAlone = false; // where the browser forbids a site to keep anything there are no locks: each tab has an engine of its own
  /** @type {(value?: void) => void} */
  #arrive = () => {};
  /** @type {Promise<void>} this tab has a lock by which others notice its end */
  #isHere = new Promise((done) => (this.#arrive = done));
  /** @type {Set<string>} tabs whose end is waited for */
  #others = new Set();

  /** @param {Owner} owner @param {string} name the same in all tabs that share @param {string} tab */
  constructor(owner, name, tab) {
    this.#owner = owner;
    this.#name = name;
    this.#tab = tab;
    this.#channel = new BroadcastChannel(name);
  }

  start() {
    const begun = new Promise((/** @type {(value: void) => void} */ done) => (this.#begun = done));
    this.#ready = begun;
    this.#channel.onmessage = ({ data }) => this.#receive(data); // until now the last client of this page may still be closing
    const stays = new Promise((/** @type {(value: void) => void} */ done) => (this.#leave = done)); // or until the tab ends
    const stay = () => (this.#arrive(), stays);
    locks.request(`${this.#name} ${this.#tab}`, {}, stay).catch(() => (this.#isAlone = true));
    this.#heard = performance.now();
    this.#ticker = setInterval(() => this.#tick(), TICK_MS);
    this.#compete();
    this.#greet();
    return begun;
  }

  // Who hears it gives the snapshot, and waits for the end of this tab.
  async #greet() {
    await this.#isHere;
    if (!this.#isOver) this.#channel.postMessage({ hello: this.#tab });
  }

  /** @param {string} method @param {any[]} args @returns {Promise<any>} */
  call(method, args) {
    if (this.#isOver) return Promise.reject(new ParleyError({ name: 'closed', message: 'the client is closed' }));
    return new Promise((done, fail) => {
      const n = ++this.#lastCall;
      this.#calls.set(n, { method, args, done, fail });
      this.#send(n);
    });
  }

  /**
   * What was written is sent first; until then the engine works for the other tabs, too.
   * @param {boolean} isErased all tabs end: none of them is to take over
   */
  async stop(isErased) {
    if (!isErased && this.#calls.size > 0) await Promise.race([this.#ready, pause(ASLEEP_MS)]);
    if (!isErased) await this.#engine?.finish();
    this.#isOver = true;
    this.#leave();
    clearInterval(this.#ticker);
    this.#asking.abort();
    const engine = this.#engine;
    this.#engine = null;
    await engine?.close();
    for (let ms = 0; isErased && this.#others.size > 0 && ms < ASLEEP_MS; ms += PAUSE_MS) await pause();
    this.#release();
    if (!engine) this.#channel.postMessage({ bye: this.#tab });
    this.#channel.close();
    for (const { fail } of this.#calls.values())
      fail(new ParleyError({ name: 'closed', message: 'the client was closed' }));
    this.#calls.clear();
    this.#begun(); // who still waits for the beginning
  }

  // ---- which tab has the engine ----

  // Wait for the lock, have the engine while it is held, and wait again.
  async #compete() {
    while (!this.#isOver) {
      const options = this.#isStealing ? { steal: true } : { signal: this.#asking.signal };
      this.#isStealing = false;
      try {
        const lead = () => this.#lead();
        await (this.#isAlone ? lead() : locks.request(this.#name, options, lead));
      } catch {
        await this.#unseat(); // another tab took over while this one slept, or this one is about to
        await pause();
      }
    }
  }

  /** Holds the lock until the returned promise ends. @returns {Promise<void>} */
  async #lead() {
    if (this.#isOver) return;
    const held = new Promise((/** @type {(value: void) => void} */ done) => (this.#release = done));
    const { start, begin, take } = this.#owner;
    const engine = await start(
      (event, detail) => {
        if (!this.#isOver) this.#channel.postMessage({ event, detail });
        return take(event, detail);
      },
      () => this.#unseat(),
    );
    if (this.#isOver) return engine.close();
    this.#engine = engine;
    begin(engine.snapshot());
    this.#begun();
    this.#channel.postMessage({ leader: this.#tab });
    for (const n of this.#calls.keys()) this.#send(n);
    return held;
  }

  async #unseat() {
    const engine = this.#engine;
    this.#engine = null;
    await engine?.close().catch(() => {});
    this.#release();
    this.#heard = performance.now();
    this.#greet();
  }

  #tick() {
    if (this.#engine || document.hidden) {
      this.#heard = performance.now();
      return;
    }
    this.#channel.postMessage({ tick: this.#tab });
    if (performance.now() - this.#heard < ASLEEP_MS) return;
    this.#heard = performance.now();
    this.#isStealing = true;
    this.#asking.abort();
    this.#asking = new AbortController();
  }

  // ---- between tabs ----

  /** @param {number} n */
  async #send(n) {
    const call = this.#calls.get(n);
    if (!call) return;
    const { method, args } = call;
    if (!this.#engine) return this.#channel.postMessage({ call: n, tab: this.#tab, method, args });
    const engine = this.#engine;
    const result = await answerOf(engine, method, args);
    if (engine === this.#engine || !result.error) this.#take(n, result);
  }

  /** @param {number} n @param {{value?: any, error?: import('./index.js').ErrorData}} result */
  #take(n, { value, error }) {
    const call = this.#calls.get(n);
    this.#calls.delete(n);
    if (error) call?.fail(new ParleyError(error));
    else call?.done(value);
  }

  /** @param {any} message */
  #receive(message) {
    if (this.#isAlone) return;
    if (this.#engine && TAKEN.has(message.event)) this.#owner.take(message.event, message.detail);
    if (this.#engine) return void this.#serve(this.#engine, message);
    if (message.leader || message.tock || message.event || message.to === this.#tab) this.#heard = performance.now();
    if (message.leader) this.#greet();
    if (message.event) this.#owner.take(message.event, message.detail);
    if (message.to !== this.#tab) return;
    if (message.result) return this.#take(message.n, message.result);
    this.#owner.begin(message.snapshot);
    this.#begun();
    for (const n of this.#calls.keys()) this.#send(n);
  }

  // What other tabs want of the engine here.
  /** @param {Engine} engine @param {any} message */
  async #serve(engine, { leader, hello, bye, tick, call, tab, method, args }) {
    if (leader) return engine.check();
    if (bye) return engine.screen(bye, null);
    if (tick) {
      engine.tick();
      return this.#channel.postMessage({ tock: true });
    }
    if (hello) {
      this.#channel.postMessage({ to: hello, snapshot: engine.snapshot() });
      return this.#await(hello);
    }
    if (!call) return;
    const result = await answerOf(engine, method, args);
    if (this.#engine === engine) this.#channel.postMessage({ to: tab, n: call, result });
  }

  /** When a tab is gone, what it showed does not count any more. @param {string} tab */
  async #await(tab) {
    if (this.#others.has(tab)) return;
    this.#others.add(tab);
    await locks.request(`${this.#name} ${tab}`, {}, async () => {});
    this.#others.delete(tab);
    this.#engine?.screen(tab, null);
  }
}

/** @param {Engine} engine @param {string} method @param {any[]} args */
async function answerOf(engine, method, args) {
  try {
    return { value: await /** @type {any} */ (engine)[method](...args) };
  } catch (error) {
    const { name, message, code = 0, afterMs } = /** @type {ParleyError} */ (error);
    return { error: { name, message, code, afterMs } };
  }
}
