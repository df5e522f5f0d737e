// The Client for browsers and React Native. The elements import it from here, so that they bundle nothing else of index.js.
import { BaseClient } from './client.js';
import { report } from './errors.js';
import { newId } from './id.js';
import { deleteDatabases, unfinishedErasures } from './storage/erasure.js';
import { IndexedRows } from './storage/indexeddb.js';
import { MemoryRows } from './storage/memory.js';
import { OwnRows } from './storage/own.js';
import { sendLegacyOutbox } from './storage/tab.js';
import { withFallback } from './transport/fallback.js';
import { openPoll } from './transport/poll.js';
import { put } from './transport/put.js';
import { builtInInflate, openSocket } from './transport/websocket.js';

const IDLE_MS = 50; // Delay used for idle work in browsers without requestIdleCallback.

/** @type {import('./client.js').Platform} */
const browser = {
  newId,
  idle: () =>
    new Promise((done) =>
      typeof requestIdleCallback === 'function' ? requestIdleCallback(() => done()) : setTimeout(done, IDLE_MS),
    ),
  put,
  open: withFallback((url, events) => openSocket(url, events, WebSocket, builtInInflate()), openPoll),
  rows: async (name, { file, storage, user }) => {
    if (file === null) return new MemoryRows();
    try {
      return await (storage ? OwnRows.open(storage, user, newId()) : IndexedRows.open(name, newId()));
    } catch (error) {
      if (storage) report(error);
      // A private window may block storage. The client then works in memory until the page is closed.
      const erase = () => deleteDatabases(name).catch(() => {}); // an earlier page may have had a database
      return Object.assign(new MemoryRows(), !storage && { erase });
    }
  },
  unfinishedErasures,
  sendLegacyOutbox,
};

export class Client extends BaseClient {
  static platform = browser;
  /** @param {import('./index.js').Options} options */
  constructor(options) {
    super(options, browser);
  }
}
