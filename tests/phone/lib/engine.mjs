// The JavaScript runtime of a phone: its tasks, timers and errors, on V8 or on the real Hermes.
import { HermesRealm } from '../hermes/realm.mjs';
import { V8Realm } from './v8.mjs';

export const FRAME_MS = 16;
const REALMS = { v8: V8Realm, hermes: HermesRealm };

export class Engine {
  isStopped = false;
  /** Counts the tasks other than timers. It stops growing when the phone is idle. */
  activity = 0;
  #onProblem;
  #timers = new Map();
  #lastTimer = 0;
  #origin = performance.now();
  #arePaused = false;

  constructor({ engine = process.env.PHONE_ENGINE ?? 'v8', locale, timeZone }, onProblem) {
    this.#onProblem = onProblem;
    this.realm = new REALMS[engine](locale, (reason) => this.report(`unhandled rejection: ${reason?.stack ?? reason}`));
    this.global = this.realm.global;
    if (timeZone) this.realm.setTimeZone(timeZone);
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

  evaluate(source) {
    return this.realm.evaluate(source);
  }

  /** Only for Hermes. */
  cpuMs() {
    return this.realm.cpuMs();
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
    return this.realm.copyIn(value);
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
    this.realm.stop?.();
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
