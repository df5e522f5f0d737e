// The loop around one instance of the native library. See sdk/crypto/API.md.
import { decode, toWireNames } from '../../codec.js';
import { ParleyError, report } from '../../errors.js';

/**
 * @typedef {import('../../react-native/encryption.js').CryptoModule} CryptoModule
 * @typedef {object} Handlers
 * @property {(type: string, fields: any) => Promise<unknown>} ask
 * @property {(event: string, detail: any) => void} event
 * @property {(ms: number) => void} wake
 */

const closed = () => new ParleyError({ name: 'closed', message: 'the client was closed' });

/** Names are in camel case on this side, and in snake case in the library. */
export class Library {
  #module;
  #handlers;
  #core;
  /** @type {Promise<unknown>} The tail of the queue of steps. */
  #last;
  /** @type {Map<number, import('../../internal.js').Promised>} */
  #calls = new Map();
  #lastId = 0;
  #isClosed = false;

  /** @param {CryptoModule} module @param {Handlers} [handlers] Needed unless the calls ask for nothing. */
  constructor(module, handlers) {
    this.#module = module;
    this.#handlers = handlers;
    this.#core = (async () => module.create())();
    this.#last = this.#core.catch(() => {});
  }

  /** @param {string} call @param {object} [args] @returns {Promise<any>} */
  call(call, args = {}) {
    return new Promise((done, fail) => {
      if (this.#isClosed) throw closed();
      const id = ++this.#lastId;
      this.#step({ id, call, args });
      this.#calls.set(id, { done, fail });
    });
  }

  /** Starts a call whose outcome has no use. @param {string} call @param {object} [args] */
  notify(call, args = {}) {
    this.#step({ call, args });
  }

  /** @param {any} input */
  #step(input) {
    const text = JSON.stringify(toWireNames(input));
    const step = async () => {
      if (this.#isClosed) return;
      /** @type {any[]} */
      const [items] = decode(await this.#module.step(await this.#core, text));
      for (const item of this.#isClosed ? [] : items) this.#handle(item);
    };
    // The library reports its own failures, so this is one of the module.
    this.#last = this.#last.then(step).catch((error) => {
      this.#failAll(new ParleyError({ name: 'unsupported', message: `the encryption module has failed: ${error}` }));
    });
  }

  /** @param {Record<string, any>} item */
  #handle({ id, ask, fields, result, error, event, detail, wakeMs }) {
    if (ask) this.#perform(id, ask, fields);
    else if (event) this.#emit(event, detail);
    else if (wakeMs) this.#handlers?.wake(wakeMs);
    else {
      if (error) this.#calls.get(id)?.fail(new ParleyError(error));
      else this.#calls.get(id)?.done(result);
      this.#calls.delete(id);
    }
  }

  /** @param {string} event @param {object} detail */
  #emit(event, detail) {
    try {
      this.#handlers?.event(event, detail);
    } catch (error) {
      report(error); // the library would wait forever for the step's remaining requests
    }
  }

  /** @param {number} id @param {string} type @param {object} fields */
  async #perform(id, type, fields) {
    try {
      this.#step({ id, reply: await this.#handlers?.ask(type, fields) });
    } catch (error) {
      const { name = 'error', message = `${error}`, code, afterMs, chatLimit, restriction } = Object(error);
      this.#step({ id, failed: { name, message, code: Number(code) || 0, afterMs, chatLimit, restriction } });
    }
  }

  /** @param {Error} error */
  #failAll(error) {
    for (const { fail } of this.#calls.values()) fail(error);
    this.#calls.clear();
  }

  /** Resolves when the key file has been released. */
  close() {
    if (!this.#isClosed) this.#last = this.#last.then(async () => this.#module.close(await this.#core)).catch(() => {});
    this.#isClosed = true;
    this.#failAll(closed());
    return this.#last;
  }
}

/**
 * Makes one call that needs neither a key file nor the server, in an instance of its own.
 * @param {CryptoModule} module @param {string} call @param {object} args
 */
export function callOnce(module, call, args) {
  const library = new Library(module);
  return library.call(call, args).finally(() => library.close());
}
