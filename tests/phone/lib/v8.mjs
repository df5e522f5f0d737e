// A V8 context in the role of Hermes: its globals, and the passage of values and errors to and from it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { types } from 'node:util';
import vm from 'node:vm';
import { bundle } from './bundle.mjs';

const filename = join(bundle('android'), 'index.js');
const script = new vm.Script(readFileSync(filename, 'utf8'), { filename });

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

  // The default locale and time zone are the phone's, and not those of this process.
  const localized = ([locales = locale, options]) => [locales, { timeZone: host.timeZone, ...options }];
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
const handlers = new WeakMap();
let isRouting = false;
function routeRejections() {
  if (isRouting) return;
  isRouting = true;
  const others = process.listeners('unhandledRejection');
  process.removeAllListeners('unhandledRejection');
  process.on('unhandledRejection', (reason, promise) => {
    const handler = handlers.get(Object.getPrototypeOf(promise));
    if (handler) handler(reason);
    else if (others.length === 0) throw reason;
    else for (const listener of others) listener(reason, promise);
  });
}

export class V8Realm {
  #context = vm.createContext(vm.constants?.DONT_CONTEXTIFY ?? {}); // the former makes globals much faster
  #host = { atob, btoa, encoder: new TextEncoder(), timeZone: undefined };

  constructor(locale, onRejection) {
    this.global = this.evaluate('globalThis');
    this.evaluate(`(${becomeHermes})`)(locale, this.#host);
    handlers.set(this.global.Promise.prototype, onRejection);
    routeRejections();
  }

  evaluate(source) {
    return vm.runInContext(source, this.#context);
  }

  runBundle() {
    script.runInContext(this.#context);
  }

  copyIn(value) {
    const { global } = this;
    if (value instanceof Uint8Array) return new global.Uint8Array(value);
    if (value instanceof ArrayBuffer) return new global.Uint8Array(new Uint8Array(value)).buffer;
    if (Array.isArray(value)) return global.Array.from(value, (item) => this.copyIn(item));
    if (value instanceof Error) return Object.assign(new global.Error(value.message), { code: value.code });
    if (!value || types.isProxy(value) || Object.getPrototypeOf(value) !== Object.prototype) return value;
    return global.Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.copyIn(item)]));
  }

  /** Changes the zone of new formatters. Date keeps the zone of the start. */
  setTimeZone(name) {
    this.#host.timeZone = name;
  }
}
