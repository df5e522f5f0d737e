// Shares one engine between all tabs of a browser. The tab that holds a lock is the leader and runs the engine. The
// other tabs call the engine and receive its events over a BroadcastChannel. When the leader is closed or frozen,
// another tab takes over. Unanswered calls are repeated on the new leader, which is safe because they are idempotent.
import { ParleyError } from './errors.js';
import { locks } from './storage/locks.js';
import { mismatch, peekToken, tenantOf } from './tenant.js';

/**
 * @typedef {import('./engine.js').Engine} Engine
 * @typedef {import('./internal.js').Call} Call
 * @typedef {import('./internal.js').EngineOwner} Owner
 * @typedef {import('./internal.js').Resolve} Resolve
 */

// Interval at which each visible tab asks the leader to run the engine's timers. The leader tab may be hidden, and
// browsers throttle timers in hidden tabs.
const TICK_MS = 1000;
const PAUSE_MS = 100;
const sleep = (ms = PAUSE_MS) => new Promise((done) => setTimeout(done, ms));
const LEADER_TIMEOUT_MS = 6000; // a tab takes over if the leader is silent for this long
// Events that the leader tab also accepts from the engine of another tab. While the leader changes, the previous engine
// may still emit these events. It has already persisted their data, so the new engine will not emit them again. All
// other events of the previous engine are dropped, because the new engine's snapshot includes their effect.
const FORWARDED = new Set(['message', 'changed']);

/** Returns true if a call on an engine that has been replaced must be repeated. @param {any} [error] Its error. */
const mustRepeat = (error) => Boolean(error) && error.name !== 'cancelled';

/** Runs an engine that is not shared, as in Node. */
export class LocalEngine {
  #owner;
  /** @type {Engine | null} */
  #engine = null;
  #isClosed = false;
  #waiting = 0; // calls waiting for an engine
  /** @type {Promise<void> | undefined} */
  #restarting;
  /** @type {Resolve} */
  #begun = () => {};
  /**
   * Resolves when the first engine has started, or its replacement after a storage failure. Also resolves if no engine
   * will be started.
   * @type {Promise<void>}
   */
  #ready = new Promise((done) => (this.#begun = done));

  /** @param {Owner} owner */
  constructor(owner) {
    this.#owner = owner;
  }
  async start() {
    try {
      if (!this.#isClosed) await this.#start();
    } catch (error) {
      this.#isClosed = true;
      throw error;
    } finally {
      this.#begun();
    }
  }
  async #start() {
    const { start, take, begin } = this.#owner;
    /** @type {boolean | undefined} Set if the engine breaks. */
    let keepsStorage;
    const engine = await start(take, (keeps) => {
      keepsStorage = keeps;
      this.#replace(keeps);
    });
    if (this.#isClosed) return engine.close();
    this.#engine = engine;
    begin(engine.snapshot());
    if (keepsStorage !== undefined) this.#replace(keepsStorage);
  }
  /** @param {boolean} keepsStorage */
  #replace(keepsStorage) {
    const engine = this.#engine;
    if (!engine) return;
    this.#engine = null;
    const closed = engine.close(keepsStorage).catch(() => {});
    this.#ready = this.#restarting = closed.then(() => this.#start());
  }
  /**
   * Calls an engine method. If the engine is replaced during the call, the call is repeated on the new one.
   * @param {string} method
   * @param {any[]} args
   * @returns {Promise<any>}
   */
  async call(method, args) {
    const engine = this.#engine;
    try {
      if (engine) return await engine.call(method, args);
    } catch (error) {
      if (engine === this.#engine || this.#isClosed || !mustRepeat(error)) throw error;
    }
    this.#waiting++;
    await this.#ready;
    this.#waiting--;
    if (!this.#engine) throw new ParleyError({ name: 'closed', message: 'the client is closed' });
    return this.call(method, args);
  }
  /**
   * Stops the engine after the calls that are already waiting.
   * @param {boolean} isErased
   */
  async stop(isErased) {
    if (this.#waiting > 0 || (this.#restarting && !this.#engine)) await this.#ready.catch(() => {});
    this.#isClosed = true;
    if (!isErased) await this.#engine?.finish();
    if (this.#restarting && !this.#engine) await this.#restarting.catch(() => {}); // it releases the storage
    await this.#engine?.close();
    this.#engine = null;
  }
}

/** Runs the engine while this tab is the leader, and otherwise forwards calls to the leader. */
export class SharedEngine {
  #owner;
  #name;
  #tab;
  #channel;
  /** @type {Engine | null} */
  #engine = null;
  /** @type {Map<number, Call>} Calls that have no result yet. */
  #calls = new Map();
  #lastCall = 0;
  #leaderSeenAt = 0;
  #lockRequest = new AbortController(); // aborts the pending lock request
  #isStealing = false;
  #isTakingOver = false; // from the decision to steal the lock until this tab's engine runs
  #release = () => {};
  #term = 0; // counts how often this tab has stepped down
  /** @type {Promise<void> | undefined} */
  #restarting;
  #leave = () => {};
  /** @type {Resolve} */
  #begun = () => {};
  /** @type {ReturnType<typeof setInterval> | undefined} */
  #ticker;
  #isClosed = false;
  /** @type {Promise<void>} Resolves when this tab has received its first snapshot. */
  #ready = Promise.resolve();
  // True if the browser blocks storage. There are no locks then, so each tab runs its own engine.
  #isAlone = false;
  /** @type {Resolve} */
  #arrive = () => {};
  /**
   * Resolves once this tab holds the lock that is named after it. The leader waits for the release of that lock to
   * detect that the tab has closed.
   * @type {Promise<void>}
   */
  #hasOwnLock = new Promise((done) => (this.#arrive = done));
  /** @type {Set<string>} The other tabs that this leader monitors. */
  #others = new Set();
  #isAdmitted; // this tab may use another tab's engine
  #token = ''; // this tab's own, which tells its tenant
  /** @type {import('./internal.js').TenantState} */
  #leaderTenant = {};
  /** @type {import('./internal.js').OnError} */
  #notBegun = () => {};

  /**
   * @param {Owner} owner
   * @param {string} name The name of the channel and lock, the same in all tabs that share an engine.
   * @param {string} tab
   */
  constructor(owner, name, tab) {
    this.#owner = owner;
    this.#isAdmitted = !owner.token;
    this.#name = name;
    this.#tab = tab;
    this.#channel = new BroadcastChannel(name);
  }

  start() {
    const begun = new Promise((/** @type {Resolve} */ done) => (this.#begun = done));
    this.#ready = begun;
    // Start listening here and not in the constructor. When the constructor runs, this page's previous Client may still
    // be closing and sending messages.
    this.#channel.onmessage = ({ data }) => this.#receive(data);
    const stays = new Promise((/** @type {Resolve} */ done) => (this.#leave = done));
    const stay = () => {
      this.#arrive();
      return stays;
    };
    locks.request(`${this.#name} ${this.#tab}`, {}, stay).catch(() => (this.#isAlone = true));
    this.#leaderSeenAt = performance.now();
    this.#ticker = setInterval(() => this.#tick(), TICK_MS);
    this.#compete();
    this.#greet();
    return Promise.race([begun, new Promise((_, fail) => (this.#notBegun = fail))]);
  }

  // Announces this tab. The leader responds with a snapshot and starts monitoring the tab.
  async #greet() {
    await this.#hasOwnLock;
    if (!this.#isClosed) this.#channel.postMessage({ hello: this.#tab });
  }

  /** @param {string} method @param {any[]} args @returns {Promise<any>} */
  call(method, args) {
    if (this.#isClosed) return Promise.reject(new ParleyError({ name: 'closed', message: 'the client is closed' }));
    return new Promise((done, fail) => {
      const n = ++this.#lastCall;
      this.#calls.set(n, { method, args, done, fail });
      this.#send(n);
    });
  }

  /**
   * Sends pending mutations, then stops. While the mutations are being sent, the engine keeps serving the other tabs.
   * @param {boolean} isErased True if the storage is being erased. All tabs are then stopping, and none may take over.
   *   A tab of another tenant passes it too, because it must not send anything.
   */
  async stop(isErased) {
    if (!isErased && this.#calls.size > 0) await Promise.race([this.#ready, sleep(LEADER_TIMEOUT_MS)]);
    if (!isErased) await this.#engine?.finish();
    this.#isClosed = true;
    this.#leave();
    clearInterval(this.#ticker);
    this.#lockRequest.abort();
    const engine = this.#engine;
    this.#engine = null;
    await (engine?.close() ?? this.#restarting);
    for (let ms = 0; isErased && this.#others.size > 0 && ms < LEADER_TIMEOUT_MS; ms += PAUSE_MS) await sleep();
    this.#release();
    if (!engine) this.#channel.postMessage({ bye: this.#tab });
    this.#channel.close();
    for (const { fail } of this.#calls.values())
      fail(new ParleyError({ name: 'closed', message: 'the client was closed' }));
    this.#calls.clear();
    this.#begun(); // release callers that still wait for start()
  }

  // ---- leader election ----

  // Waits for the lock, runs the engine while holding it, and repeats.
  async #compete() {
    while (!this.#isClosed) {
      const options = this.#isStealing ? { steal: true } : { signal: this.#lockRequest.signal };
      this.#isStealing = false;
      try {
        const lead = () => this.#lead('steal' in options);
        await (this.#isAlone ? lead() : locks.request(this.#name, options, lead));
      } catch (error) {
        if (error instanceof ParleyError && error.name === 'wrong_user') return this.#notBegun(error);
        await this.#stepDown(); // another tab stole the lock, or this tab is about to steal it
        await sleep();
      }
    }
  }

  /**
   * Runs the engine. The lock is held until the returned promise settles.
   * @param {boolean} isStolen The previous leader may resume, and other tabs may be stealing the lock too.
   */
  async #lead(isStolen) {
    if (this.#isClosed) return;
    const held = new Promise((/** @type {Resolve} */ done) => (this.#release = done));
    await this.#run(isStolen);
    return held;
  }

  /** @param {boolean} isStolen */
  async #run(isStolen, term = this.#term) {
    const { start, begin, take } = this.#owner;
    /** @type {boolean | undefined} Set if the engine breaks. */
    let keepsStorage;
    const engine = await start(
      (event, detail) => {
        if (!this.#isClosed) this.#channel.postMessage({ event, detail });
        return take(event, detail);
      },
      (keeps) => {
        keepsStorage = keeps;
        this.#replace(keeps);
      },
    );
    if (this.#isClosed || term !== this.#term) return engine.close();
    if (isStolen) engine.expectRival();
    this.#engine = engine;
    this.#isTakingOver = false;
    this.#token = '';
    begin(engine.snapshot());
    this.#begun();
    this.#channel.postMessage({ leader: this.#tab });
    for (const n of this.#calls.keys()) this.#send(n);
    if (keepsStorage !== undefined) this.#replace(keepsStorage);
  }

  /** @param {boolean} keepsStorage If so, this tab also keeps the lock, because only its memory may have unsent work. */
  #replace(keepsStorage) {
    const [engine, term] = [this.#engine, this.#term];
    if (!engine) return;
    if (!keepsStorage) return void this.#stepDown();
    this.#engine = null;
    this.#leaderSeenAt = performance.now();
    this.#restarting = engine
      .close(true)
      .then(() => this.#run(false, term))
      .catch(() => void this.#stepDown());
  }

  async #stepDown() {
    this.#term++;
    const engine = this.#engine;
    if (engine) this.#isAdmitted = !engine.context.tenant.refusal;
    this.#engine = null;
    await (engine?.close().catch(() => {}) ?? this.#restarting);
    this.#release();
    this.#leaderSeenAt = performance.now();
    this.#greet();
  }

  #tick() {
    if (this.#engine || document.hidden) {
      this.#leaderSeenAt = performance.now();
      return;
    }
    this.#channel.postMessage({ tick: this.#tab });
    if (performance.now() - this.#leaderSeenAt >= LEADER_TIMEOUT_MS) this.#takeOver();
  }

  #takeOver() {
    this.#leaderSeenAt = performance.now();
    this.#isStealing = this.#isTakingOver = true;
    this.#lockRequest.abort();
    this.#lockRequest = new AbortController();
  }

  // ---- the tenant of a tab that is not the leader ----

  /** @param {import('./internal.js').Snapshot} snapshot */
  async #admit(snapshot) {
    this.#leaderTenant = snapshot.tenant;
    await peekToken(this.#owner.token ?? (() => ''), (token) => {
      this.#token = token;
      this.#checkTenant();
    });
    this.#isAdmitted = !this.#isClosed;
    this.#greet(); // for a current snapshot
  }

  #checkTenant(state = this.#leaderTenant) {
    this.#leaderTenant = state;
    const own = tenantOf(this.#token, state);
    if (!own || this.#engine || this.#isClosed) return;
    const refusal = mismatch(state.tenant, own);
    if (refusal) {
      this.#isAdmitted = false;
      this.#owner.refuse(refusal);
    } else if (state.refusal && !this.#isTakingOver) this.#takeOver(); // the leader is the tab of another tenant
  }

  // ---- messages between tabs ----

  /** @param {number} n */
  async #send(n) {
    const call = this.#calls.get(n);
    if (!call || !(this.#engine || this.#isAdmitted)) return;
    const { method, args } = call;
    if (!this.#engine) return this.#channel.postMessage({ call: n, tab: this.#tab, method, args });
    const engine = this.#engine;
    const result = await invoke(engine, method, args);
    if (engine === this.#engine || !mustRepeat(result.error)) this.#settle(n, result);
  }

  /** @param {number} n @param {{value?: any, error?: import('./index.js').ErrorData}} result */
  #settle(n, { value, error }) {
    const call = this.#calls.get(n);
    this.#calls.delete(n);
    if (error) call?.fail(new ParleyError(error));
    else call?.done(value);
  }

  /** @param {any} message */
  #receive(message) {
    if (this.#isAlone || (this.#isClosed && !this.#isAdmitted)) return;
    if (this.#engine && FORWARDED.has(message.event)) this.#owner.take(message.event, message.detail);
    if (this.#engine) return void this.#serve(this.#engine, message);
    if (message.leader || message.tock || message.event || message.to === this.#tab)
      this.#leaderSeenAt = performance.now();
    if (message.leader) this.#greet();
    if (message.event && (this.#isAdmitted || message.event === 'erased'))
      this.#owner.take(message.event, message.detail);
    if (message.event === 'tenant') this.#checkTenant(message.detail);
    if (message.to !== this.#tab) return;
    if (message.result) return this.#settle(message.n, message.result);
    if (!this.#isAdmitted) return void this.#admit(message.snapshot);
    this.#checkTenant(message.snapshot.tenant);
    if (this.#isClosed || (this.#isTakingOver && this.#leaderTenant.refusal)) return;
    this.#owner.begin(message.snapshot);
    this.#begun();
    for (const n of this.#calls.keys()) this.#send(n);
  }

  /**
   * Handles a message from another tab while this tab is the leader.
   * @param {Engine} engine
   * @param {any} message
   */
  async #serve(engine, { leader, hello, bye, tick, call, tab, method, args }) {
    if (leader && engine.connection.storageError) return this.#stepDown(); // it cannot check the fencing token
    if (leader) {
      engine.expectRival();
      return engine.check();
    }
    if (bye) return engine.screen(bye, null);
    if (tick) {
      engine.tick();
      return this.#channel.postMessage({ tock: true });
    }
    if (hello) {
      this.#channel.postMessage({ to: hello, snapshot: engine.snapshot() });
      return this.#monitor(hello);
    }
    if (!call) return;
    const term = this.#term;
    const result = await invoke(engine, method, args);
    // The next leader must not get a cancelled request again.
    const isValid = result.error ? !mustRepeat(result.error) : term === this.#term;
    const isFinal = this.#engine === engine || (isValid && !this.#isClosed);
    if (isFinal) this.#channel.postMessage({ to: tab, n: call, result });
  }

  /**
   * Waits until a tab closes, then removes its open chats and watched users.
   * @param {string} tab
   */
  async #monitor(tab) {
    if (this.#others.has(tab)) return;
    this.#others.add(tab);
    await locks.request(`${this.#name} ${tab}`, {}, async () => {});
    this.#others.delete(tab);
    this.#engine?.screen(tab, null);
  }
}

/** @param {Engine} engine @param {string} method @param {any[]} args */
async function invoke(engine, method, args) {
  try {
    return { value: await engine.call(method, args) };
  } catch (error) {
    const { name, message, code = 0, afterMs, chatLimit, restriction } = /** @type {ParleyError} */ (error);
    return { error: { name, message, code, afterMs, chatLimit, restriction } };
  }
}
