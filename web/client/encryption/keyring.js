// Supervises the device for the engine: starts it, calls it one method at a time, keeps it in step with the server, and
// retries after failures.
import { backoff } from '../backoff.js';
import { ParleyError } from '../errors.js';
import { isFull } from './full.js';
import { recoveryKeySource } from './deadline.js';
import { recoveryKeyOf } from './random.js';
import { startThread } from './thread.js';

/**
 * @typedef {import('../index.js').EncryptionStatus} Status
 * @typedef {import('./device/device.js').Device} Device
 */

const RETRY_BASE_MS = 200;
const RETRY_CAP_MS = 30000;
const RESEND_MS = 100; // the pause before each round of resent keys
const RESEND_RETRY_MS = 4000;
// Errors that need a change of the application, the server or the token, so callers do not wait for a retry.
const PERMANENT = /^(unsupported|unknown_type|invalid|denied|closed)$/;

export class Keyring {
  /** @type {Status} */
  status = { state: 'loading', recovery: false };
  isBackupFull = false;
  #context;
  #events;
  #recoveryKey;
  /** @type {import('./internal.js').Thread | undefined} */
  #thread;
  /** @type {Promise<unknown>} The tail of the queue of calls. */
  #last = Promise.resolve();
  /** @type {import('../internal.js').Promised[]} The callers of loaded(). */
  #waiting = [];
  #isStarted = false;
  #isUpdateQueued = false;
  #needsCheck = true;
  #isClosed = false;
  #failures = 0;
  /** @type {any} */
  #timer;
  /** @type {{timer: any, delayMs: number} | undefined} */
  #resend;

  /**
   * @param {import('./internal.js').CipherContext} context
   * @param {{ready: () => void, synced: () => void, keys: (chats: string[]) => void,
   *   clearsBackup: () => Promise<void>}} events
   */
  constructor(context, events) {
    this.#context = context;
    this.#events = events;
    this.#recoveryKey = recoveryKeySource(context);
  }

  start() {
    if (this.#isStarted || this.#context.isPaused) return;
    this.#isStarted = true;
    this.update();
  }

  /** @returns {Promise<Status['state']>} */
  loaded() {
    this.start();
    return new Promise((done, fail) => {
      this.#waiting.push({ done, fail });
      this.#settle();
    });
  }
  #settle() {
    const { state, error } = this.status;
    if (state !== 'loading') for (const { done } of this.#waiting.splice(0)) done(state);
    else if (error && PERMANENT.test(error.name)) this.abandon(error);
  }
  /** @param {import('../index.js').ErrorData} error The reason with which loaded() rejects. */
  abandon(error) {
    for (const { fail } of this.#waiting.splice(0)) fail(new ParleyError(error));
  }

  /** Compares the device with the server, which may have removed it or been restored from a backup. */
  check() {
    this.#needsCheck = true;
    this.update();
  }

  /** Reads the mailbox soon. Calls are merged until then. */
  update() {
    if (!this.#isStarted || this.#isUpdateQueued || this.#isClosed) return;
    this.#context.clock.clear(this.#timer);
    this.#isUpdateQueued = true;
    this.#enqueue(() => this.#update().catch((error) => this.#retry(error)));
  }

  async #update() {
    this.#isUpdateQueued = false;
    const { device } = await this.#open();
    if (!this.#context.isOnline()) return; // the next connection calls check()
    const needsCheck = this.#needsCheck;
    this.#needsCheck = false;
    await (needsCheck ? device.check() : device.sync());
    this.#failures = 0;
    this.#resendAfter(0);
  }

  /** @param {number} delayMs */
  #resendAfter(delayMs) {
    if (this.#isClosed || (this.#resend?.delayMs ?? Infinity) <= delayMs) return;
    const { clock, isOnline } = this.#context;
    clock.clear(this.#resend?.timer);
    const run = async () => {
      this.#resend = undefined;
      if (!isOnline() || this.status.state !== 'ready') return;
      this.#resendAfter(await this.#run((device) => device.resend()).catch(() => RESEND_RETRY_MS));
    };
    this.#resend = { timer: clock.set(run, RESEND_MS + delayMs), delayMs };
    this.#resend.timer?.unref?.();
  }

  /** @param {ParleyError} error */
  #retry(error) {
    const { name, message, code = 0 } = error;
    this.#reportIfFull(error);
    if (this.#isClosed) return;
    if (name === 'crashed') this.#stop();
    if (name !== 'stale_device') this.#setStatus({ ...this.status, error: { name, message, code } });
    if (this.#failures++ === 0) return this.check();
    this.#needsCheck = true;
    this.#timer = this.#context.clock.set(() => this.check(), backoff(this.#failures, RETRY_BASE_MS, RETRY_CAP_MS));
    this.#timer?.unref?.();
  }

  /** The library's databases share the quota of the engine's. @param {unknown} error */
  #reportIfFull(error) {
    if (isFull(error)) this.#context.failed(error);
  }

  /** @template T @param {() => Promise<T>} work */
  #enqueue(work) {
    const result = this.#last.then(work);
    this.#last = result.catch(() => {});
    return result;
  }

  /**
   * Uses the device once it has loaded, after all earlier calls.
   * @template T
   * @param {(device: Device) => Promise<T>} work
   */
  async use(work) {
    await this.loaded();
    return this.#run(work).finally(() => this.#resendAfter(0));
  }

  /** @template T @param {(device: Device) => Promise<T>} work */
  #run(work) {
    return this.#enqueue(async () => {
      try {
        return await work((await this.#open()).device);
      } catch (error) {
        const { name } = /** @type {Error} */ (error);
        this.#reportIfFull(error);
        if (name === 'crashed') this.#stop();
        if (/^(stale_device|crashed|offline)$/.test(name)) this.check();
        throw error;
      }
    });
  }

  /**
   * Decrypts with the keys at hand, ahead of the queue. Returns no results if the device is not running.
   * @param {import('./internal.js').Ciphertext[]} messages
   */
  async decrypt(messages) {
    return (await this.#thread?.device.decrypt(messages).catch(() => this.check())) ?? [];
  }

  async #open() {
    if (this.#isClosed) throw new ParleyError({ name: 'closed', message: 'the client was closed' });
    if (this.#thread) return this.#thread;
    if (!globalThis.crypto?.subtle)
      throw new ParleyError({ name: 'unsupported', message: 'encryption needs HTTPS or localhost' });
    const thread = startThread(this.#host());
    this.#thread = thread;
    const { user, store, options } = this.#context;
    await thread.device.open(user, store, options.keepSessions).catch((error) => {
      this.#stop();
      throw error;
    });
    return thread;
  }

  /** @returns {import('./internal.js').Host} */
  #host() {
    const { ask, rows, emit, options, login, failed } = this.#context;
    return {
      ask,
      login: async () => login,
      load: async (key) => (await rows.get([`e/${key}`]))[0],
      list: (prefix) => rows.range(`e/${prefix}`, `e/${prefix}\uffff`),
      save: async (key, value) => {
        if (this.#isClosed) throw new ParleyError({ name: 'closed', message: 'the client was closed' });
        await rows.write({ put: [[`e/${key}`, value]] }).catch((error) => {
          failed(error);
          throw error;
        });
      },
      key: async () => {
        const { recoveryKey: given } = options;
        if (!given) return given === false ? false : undefined;
        return recoveryKeyOf(/** @type {string} */ (await this.#recoveryKey()));
      },
      emit: async (event, detail) => void emit(event, detail),
      report: async (status, isBackupFull) => {
        this.isBackupFull = isBackupFull;
        this.#setStatus(status);
        this.#events.synced();
      },
      keysArrived: async (chats) => this.#events.keys(chats),
      clearsBackup: () => this.#events.clearsBackup(),
    };
  }

  /** @param {Status} status */
  #setStatus(status) {
    if (this.#isClosed || JSON.stringify(status) === JSON.stringify(this.status)) return;
    const becomesReady = status.state === 'ready' && this.status.state !== 'ready';
    this.status = status;
    this.#context.emit('encryption', status);
    this.#settle();
    if (becomesReady) this.#events.ready();
  }

  #stop() {
    this.#thread?.stop();
    this.#thread = undefined;
  }

  close() {
    this.#isClosed = true;
    this.#context.clock.clear(this.#timer);
    this.#context.clock.clear(this.#resend?.timer);
    this.#stop();
    this.status = { ...this.status, error: { name: 'closed', message: 'the client was closed', code: 0 } };
    this.#settle();
  }
}
