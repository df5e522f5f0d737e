// Runs a bundle in a V8 context that has only the globals of React Native 0.79, with substitutes for native modules.
import { EventEmitter } from 'node:events';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { createContext, runInContext } from 'node:vm';
import { put } from '../../../web/client/transport/node_put.js';
import { NodeWebSocket } from '../../../web/client/transport/node_websocket.js';
import { require } from './bundle.mjs';

// A new context has no web API, such as crypto, TextDecoder or structuredClone. It gets no URL either, because most
// getters of React Native's class throw. These parts of the language are missing from at least some versions of Hermes.
const REMOVE_BUILT_INS = `
  for (const name of ['WebAssembly', 'FinalizationRegistry', 'SharedArrayBuffer', 'Atomics', 'Iterator'])
    delete globalThis[name];
  for (const name of ['Segmenter', 'PluralRules', 'RelativeTimeFormat', 'ListFormat', 'DisplayNames', 'Locale'])
    delete Intl[name];
  for (const name of ['toSorted', 'toReversed', 'toSpliced', 'with']) delete Array.prototype[name];
  for (const name of ['isWellFormed', 'toWellFormed']) delete String.prototype[name];
  delete Object.groupBy, delete Map.groupBy, delete Array.fromAsync;
  const real = Symbol;
  Symbol = function (name) { return real(name); };
  for (const name of Object.getOwnPropertyNames(real)) if (name !== 'asyncIterator') Symbol[name] = real[name];
  globalThis.window = globalThis.self = globalThis.global = globalThis;`;

/** The API of expo-sqlite on real SQLite files. It waits for `beforeStatement`. */
export function expoSqlite(folder, beforeStatement = () => {}) {
  const { Database } = require('node-sqlite3-wasm');
  const opened = [];
  return {
    closeAll: () => opened.filter((db) => db.isOpen).forEach((db) => db.close()),
    deleteDatabaseAsync: async (name) => beforeStatement('') ?? rmSync(join(folder, name)),
    async openDatabaseAsync(name) {
      const db = new Database(join(folder, name));
      opened.push(db);
      const method = (how) => async (sql, parameters) => {
        await new Promise(setImmediate);
        return beforeStatement(sql) ?? db[how](sql, parameters && [...parameters]);
      };
      return {
        execAsync: method('exec'),
        runAsync: method('run'),
        getAllAsync: method('all'),
        closeAsync: method('close'),
      };
    },
  };
}

class Upload {
  upload = {};
  #headers = {};
  #method;
  #url;
  #offset;
  #abort = new AbortController();

  open(method, url) {
    this.#method = method;
    this.#url = url;
  }
  setRequestHeader(name, value) {
    this.#headers[name] = value;
  }
  getResponseHeader(name) {
    return name === 'Upload-Offset' ? (this.#offset?.toString() ?? null) : null;
  }
  abort() {
    this.#abort.abort();
  }
  send(bytes) {
    const onSent = (loaded) => this.upload.onprogress({ loaded });
    const options = { method: this.#method, headers: this.#headers, signal: this.#abort.signal, onSent };
    put(this.#url, Buffer.from(bytes ?? []), options).then(
      ({ status, text, offset }) => {
        this.#offset = offset;
        Object.assign(this, { status, responseText: text }).onload();
      },
      () => this.onerror(),
    );
  }
}

export class Phone {
  events = new EventEmitter();
  /** The frames that the app has sent. */
  frames = [];
  warnings = [];
  #isOnline;
  #isKilled = false;
  #sockets = [];
  #sqlite;

  constructor(code, folder, { isOnline = true, state = 'active' } = {}) {
    this.#isOnline = isOnline;
    this.#sqlite = expoSqlite(folder, () => (this.#isKilled ? new Promise(() => {}) : undefined));
    this.globals = createContext({
      console: { ...console, warn: (text) => this.warnings.push(text) },
      ...{ queueMicrotask, clearTimeout, TextEncoder, atob, btoa },
      setTimeout: (call, ms) => Number(setTimeout(() => this.#isKilled || call(), ms).unref()),
      setImmediate: queueMicrotask,
      performance: { now: () => performance.now() },
      navigator: { product: 'ReactNative' },
      // React Native's fetch accepts its own kind of signal, and Node's does not.
      fetch: (url, { signal, ...options } = {}) =>
        this.#isOnline ? fetch(url, options) : Promise.reject(new TypeError('Network request failed')),
      WebSocket: new Proxy(NodeWebSocket, { construct: (_, args) => this.#openSocket(...args) }),
      XMLHttpRequest: Upload,
      nativeModules: this.#nativeModules(state),
    });
    runInContext(REMOVE_BUILT_INS, this.globals);
    runInContext(code, this.globals);
    this.app = this.globals.app;
  }

  #nativeModules(currentState) {
    const listen = (event, listener) => {
      this.events.on(event, listener);
      return () => this.events.off(event, listener);
    };
    const AppState = { currentState, addEventListener: (event, listener) => ({ remove: listen(event, listener) }) };
    return {
      'react-native': { AppState, View: 'View', Text: 'Text', Button: 'Button' },
      'expo-sqlite': this.#sqlite,
      '@react-native-community/netinfo': {
        addEventListener: (listener) => {
          listener(this.#network);
          return listen('network', listener);
        },
      },
    };
  }

  #openSocket(url, protocols) {
    if (!this.#isOnline) {
      const failed = { close() {} };
      setImmediate(() => failed.onclose({ code: 1006 }));
      return failed;
    }
    const socket = new NodeWebSocket(url, protocols);
    const send = socket.send.bind(socket);
    socket.send = (text) => {
      this.frames.push(...text.split('\n').map((line) => JSON.parse(line)));
      send(text);
    };
    this.#sockets.push(socket);
    return Object.defineProperty(socket, 'bufferedAmount', { value: undefined });
  }

  get #network() {
    return { type: this.#isOnline ? 'wifi' : 'none', isConnected: this.#isOnline };
  }

  setOnline(isOnline) {
    this.#isOnline = isOnline;
    for (const socket of this.#sockets.splice(0)) socket.close();
    this.events.emit('network', this.#network);
  }

  /** Stops the app's timers, network and database without telling the client. */
  kill() {
    this.#isKilled = true;
    this.setOnline(false);
    this.#sqlite.closeAll();
  }
}
