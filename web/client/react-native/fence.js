// Stops a client whose storage a newer one has taken over. Both are the same device, with the same outbox.
import { ParleyError } from '../errors.js';

/** @typedef {import('../internal.js').OpenTransport} OpenTransport */
/** @typedef {import('../internal.js').EngineOptions} EngineOptions */

export class Fenced extends ParleyError {
  /** The client closes, instead of continuing in memory. */
  isFinal = true;

  /** @param {string} message */
  constructor(message) {
    super({ name: 'storage', message });
  }
}

/**
 * Holds a connection's first frames until `check` has finished, because a login would disconnect the newer client.
 * @param {OpenTransport} open @param {() => Promise<boolean>} check @returns {OpenTransport}
 */
const sendingAfter = (open, check) => (url, events) => {
  /** @type {string[] | undefined} */
  let held;
  function opened() {
    /** @type {string[]} */
    const frames = [];
    held = frames;
    check().then((maySend) => {
      if (held !== frames || !maySend) return;
      held = undefined;
      for (const frame of frames) transport.send(frame);
    });
    events.opened();
  }
  const transport = open(url, { ...events, opened });
  return {
    send: (frame) => (held ? held.push(frame) : transport.send(frame)),
    close() {
      held = undefined;
      transport.close();
    },
    get buffered() {
      return transport.buffered;
    },
    get isSocket() {
      return transport.isSocket;
    },
    get inflates() {
      return transport.inflates;
    },
  };
};

/** Returns options with which the engine stops at the first `Fenced`. @param {EngineOptions} options @returns {EngineOptions} */
export function withFence(options) {
  const { rows, open, broken } = options;
  let isOver = false;
  /** @param {unknown} error @returns {never} */
  function failed(error) {
    if (error instanceof Fenced && !isOver) {
      isOver = true;
      broken(error);
    }
    throw error;
  }
  const get = (/** @type {string[]} */ keys) => rows.get(keys).catch(failed);
  async function isOwner() {
    if (!isOver) await get(['k/user']).catch(() => {}); // the next write reports any other error
    return !isOver;
  }
  return {
    ...options,
    open: sendingAfter(open, isOwner),
    rows: {
      get,
      range: (from, to, limit) => rows.range(from, to, limit).catch(failed),
      // Engine.check() writes `{}`, which would not reach the storage.
      write: (batch) => (batch.put || batch.clear ? rows.write(batch).catch(failed) : isOwner().then(() => {})),
      close() {
        isOver = true;
        return rows.close();
      },
      erase: () => rows.erase(),
    },
  };
}
