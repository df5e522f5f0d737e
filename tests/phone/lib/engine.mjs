// A V8 context in the role of Hermes: its globals, its timers, and the passage of values and errors to and from it.
import { types } from 'node:util';
import vm from 'node:vm';

export const FRAME_MS = 16;

// Runs inside the engine.
function becomeHermes(locale, host) {
  for (const name of ['WebAssembly', 'FinalizationRegistry', 'SharedArrayBuffer', 'Atomics', 'Iterator', 'console'])
    delete globalThis[name];
  const kept = ['Collator', 'DateTimeFormat', 'NumberFormat', 'getCanonicalLocales'];
  for (const name of Object.getOwnPropertyNames(Intl)) if (!kept.includes(name)) delete Intl[name];
  delete Array.prototype.toSorted;
  delete Array.fromAsync;
  delete Object.groupBy;
  delete Map.groupBy;

  // The default locale is the phone's, and not that of this process.
  const localized = ([locales = locale, ...rest]) => [locales, ...rest];
  const withLocale = {
    apply: (target, self, args) => target.apply(self, localized(args)),
    construct: (Target, args) => new Target(...localized(args)),
  };
  for (const name of ['Collator', 'DateTimeFormat', 'NumberFormat']) Intl[name] = new Proxy(Intl[name], withLocale);
  for (const name of ['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'])
    Date.prototype[name] = new Proxy(Date.prototype[name], withLocale);
  Number.prototype.toLocaleString = new Proxy(Number.prototype.toLocaleString, withLocale);

  Object.assign(globalThis, {
    HermesInternal: { hasPromise: () => true },
    atob: host.atob,
    btoa: host.btoa,
    TextEncoder: class TextEncoder {
      encoding = 'utf-8';
      encode(text = '') {
        return new Uint8Array(host.encoder.encode(text));
      }
      encodeInto(text, bytes) {
        return host.encoder.encodeInto(text, bytes);
      }
    },
  });
}

// node:test fails a file for any unhandled rejection. Those of an engine go to its phone, which may expect them.
const engines = new WeakMap();
let isRouting = false;
function routeRejections() {
  if (isRouting) return;
  isRouting = true;
  const others = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection');
  process.on('unhandledRejection', (reason, promise) => {
    const engine = engines.get(Object.getPrototypeOf(promise));
    if (engine) engine.report(`unhandled rejection: ${reason?.stack ?? reason}`);
    else if (others.length === 0) throw reason;
    else for (const listener of others) listener(reason, promise);
  });
}

export class Engine {
  isStopped = false;
  /** Counts the tasks other than timers. It stops growing when the phone is idle. */
  activity = 0;
  #onProblem;
  #context = vm.createContext(vm.constants?.DONT_CONTEXTIFY ?? {}); // the former makes globals much faster
  #timers = new Map();
  #lastTimer = 0;
  #origin = performance.now();
  #arePaused = false;

  constructor(locale, onProblem) {
    this.#onProblem = onProblem;
    this.global = this.evaluate('globalThis');
    this.evaluate(`(${becomeHermes})`)(locale, { atob, btoa, encoder: new TextEncoder() });
    engines.set(this.global.Promise.prototype, this);
    routeRejections();
    const clear = (id) => this.#clearTimer(id);
    Object.assign(this.global, {
      setTimeout: (call, ms, ...args) => this.#setTimer(() => call(...args), ms, false),
      setInterval: (call, ms, ...args) => this.#setTimer(() => call(...args), ms, true),
      requestAnimationFrame: (call) => this.#setTimer(() => call(this.now()), FRAME_MS, false),
      clearTimeout: clear,
      clearInterval: clear,
      cancelAnimationFrame: clear,
    });
  }

  /** Runs source text or a vm.Script. */
  evaluate(code) {
    return (typeof code === 'string' ? new vm.Script(code) : code).runInContext(this.#context);
  }

  report(problem) {
    if (!this.isStopped) this.#onProblem(problem);
  }

  /** Runs `call` now, and reports what it throws as an uncaught exception of the app. */
  guard(call) {
    try {
      if (!this.isStopped) call();
    } catch (error) {
      this.report(`uncaught exception: ${error?.stack ?? error}`);
    }
  }

  /** Runs `call` as a task of its own, as all callbacks and events from native code do. */
  post(call) {
    this.activity++;
    setImmediate(() => this.guard(call));
  }

  /** Copies data into the engine, so that `instanceof` works there. Functions and instances are passed as they are. */
  copyIn(value) {
    const { global } = this;
    if (value instanceof Uint8Array) return new global.Uint8Array(value);
    if (value instanceof ArrayBuffer) return new global.Uint8Array(new Uint8Array(value)).buffer;
    if (Array.isArray(value)) return global.Array.from(value, (item) => this.copyIn(item));
    if (value instanceof Error) return Object.assign(new global.Error(value.message), { code: value.code });
    if (!value || types.isProxy(value) || Object.getPrototypeOf(value) !== Object.prototype) return value;
    return global.Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.copyIn(item)]));
  }

  now() {
    return performance.now() - this.#origin;
  }

  /** Returns true if a timeout of at most `ms` is waiting. */
  hasShortTimer(ms) {
    return !this.#arePaused && [...this.#timers.values()].some((timer) => !timer.repeats && timer.ms <= ms);
  }

  /** Android runs no timer with a delay while the app is in the background. */
  pauseTimers(arePaused) {
    this.#arePaused = arePaused;
    for (const id of this.#timers.keys()) this.#arm(id);
  }

  /** Moves performance.now() forward, and runs the timers on the way in their order. */
  async advance(ms) {
    const end = this.now() + ms;
    while (!this.#arePaused) {
      const [next] = [...this.#timers].filter(([, { due }]) => due <= end).sort(([, a], [, b]) => a.due - b.due);
      if (!next) break;
      this.#origin -= Math.max(0, next[1].due - this.now());
      this.#fire(next[0]);
      await new Promise(setImmediate);
    }
    this.#origin -= Math.max(0, end - this.now());
    for (const id of this.#timers.keys()) this.#arm(id);
  }

  stop() {
    this.isStopped = true;
    for (const id of this.#timers.keys()) this.#clearTimer(id);
  }

  #setTimer(call, delay, repeats) {
    const ms = Math.max(0, Number(delay) || 0);
    const id = ++this.#lastTimer;
    if (this.isStopped) return id;
    this.#timers.set(id, { call, ms, repeats, due: this.now() + ms });
    this.#arm(id);
    return id;
  }

  #arm(id) {
    const timer = this.#timers.get(id);
    clearTimeout(timer.handle);
    if (this.#arePaused && (timer.ms > 0 || timer.repeats)) return;
    timer.handle = setTimeout(() => this.#fire(id), Math.max(0, Math.ceil(timer.due - this.now())));
  }

  #fire(id) {
    const timer = this.#timers.get(id);
    if (timer.repeats) {
      timer.due = this.now() + Math.max(1, timer.ms);
      this.#arm(id);
    } else {
      this.#clearTimer(id);
    }
    this.guard(timer.call);
  }

  #clearTimer(id) {
    clearTimeout(this.#timers.get(id)?.handle);
    this.#timers.delete(id);
  }
}
