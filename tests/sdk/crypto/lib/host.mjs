// The smallest host of the encryption library, as a bot has it. It works with the wire format, and without the SDK.
import { callApi } from '../../../lib/api.mjs';
import { LibraryProcess } from './process.mjs';

/** Returns a function that performs the library's requests over HTTP, for a host that stores no messages. */
export const overHttp = (server, user) => async (type, fields) =>
  /^(stored|placeholders|refetch)$/.test(type) ? {} : (await callApi(server, server.token(user), type, fields)).frame;

export class Host {
  /** The events so far. */
  events = [];
  /** The delay of the last timer. */
  wakeMs = 0;
  #calls = new Map();
  #lastId = 0;
  #timer;
  #isClosed = false;

  /** @param {(type: string, fields: object) => Promise<object>} [ask] May resolve with an error frame. */
  constructor(ask, process = new LibraryProcess()) {
    this.ask = ask;
    this.process = process;
  }

  call(call, args) {
    const id = ++this.#lastId;
    return new Promise((done, fail) => {
      this.#calls.set(id, { done, fail });
      this.#step({ id, call, args });
    });
  }

  async #step(input) {
    if (this.#isClosed) return;
    try {
      for (const item of JSON.parse(await this.process.step(JSON.stringify(input)))) this.#handle(item);
    } catch (error) {
      for (const { fail } of this.#calls.values()) fail(error);
    }
  }

  #handle({ id, ask, fields, result, error, event, detail, wake_ms }) {
    if (ask) this.#perform(id, ask, fields);
    else if (event) this.events.push({ event, detail });
    else if (wake_ms) {
      this.wakeMs = wake_ms;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#step({ call: 'wake' }), wake_ms).unref();
    } else if (error) this.#calls.get(id).fail(Object.assign(new Error(), error));
    else this.#calls.get(id).done(result);
  }

  async #perform(id, type, fields) {
    const reply = await this.ask(type, fields).catch(({ message }) => ({ type: 'error', name: 'offline', message }));
    await this.#step(reply.type === 'error' ? { id, failed: reply } : { id, reply });
  }

  close() {
    this.#isClosed = true;
    return this.process.between(() => this.process.close());
  }
}
