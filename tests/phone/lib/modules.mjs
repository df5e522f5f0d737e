// Installs the substitutes in native/ as React Native's and Expo's native modules.
//
// The default export of each file there takes the phone, and returns any of these:
//   modules       React Native's modules by name; null for one that a release build for Android lacks
//   expoModules   the same for Expo's modules, which may also contain subclasses of SharedObject
//   views         subclasses of View by the name of the native component
//   controls      methods and fields to add to the phone, for tests
//   stop()        releases sockets and files when the runtime ends
//   kill()        releases what lasts until the process ends
//
// An `async` method runs in a later task, as if on a native thread. Results and errors are copied into the engine.
import { randomUUID } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { types } from 'node:util';
import { SharedObject } from './shared_object.mjs';

const FOLDER = new URL('native/', import.meta.url);
const SUBSTITUTES = await Promise.all(readdirSync(FOLDER).map((file) => import(new URL(file, FOLDER))));
// Libraries read these to find out what kind of object they have.
const PROBES = ['then', 'toJSON', '$$typeof', '__esModule'];

/** Returns a stand-in for a method or class without a substitute. It fails the test even if the app catches the error. */
function unknown(engine, name) {
  return function fail() {
    const message = `${name} has no substitute; add one in tests/phone/lib/native`;
    engine.report(message);
    throw new engine.global.Error(message);
  };
}

function exposeFunction(engine, call) {
  if (!types.isAsyncFunction(call)) {
    return function callNow(...args) {
      try {
        return engine.isStopped ? undefined : engine.copyIn(call.apply(this, args));
      } catch (error) {
        throw engine.copyIn(error);
      }
    };
  }
  return function callLater(...args) {
    return new engine.global.Promise((resolve, reject) => {
      const deliver = (settle) => (result) => engine.post(() => settle(engine.copyIn(result)));
      engine.post(() => call.apply(this, args).then(deliver(resolve), deliver(reject)));
    });
  };
}

// Each phone has its own classes, so they can be changed in place. `static missing` names methods without a substitute.
function exposeClass(engine, Class, exposed) {
  if (Class === SharedObject || exposed.has(Class)) return;
  exposed.add(Class);
  exposeClass(engine, Object.getPrototypeOf(Class), exposed);
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(Class.prototype)))
    if (name !== 'constructor' && typeof value === 'function') Class.prototype[name] = exposeFunction(engine, value);
  for (const name of Class.missing ?? []) Class.prototype[name] = unknown(engine, `${Class.name}.${name}`);
}

function exposeModule(engine, name, members, module) {
  const classes = new Set();
  for (const [key, member] of Object.entries(members)) {
    const isClass = member?.prototype instanceof SharedObject;
    if (isClass) exposeClass(engine, member, classes);
    module[key] = typeof member === 'function' && !isClass ? exposeFunction(engine, member) : engine.copyIn(member);
  }
  const isKnown = (key) => key in module || typeof key === 'symbol' || PROBES.includes(key);
  return new Proxy(module, { get: (_, key) => (isKnown(key) ? module[key] : unknown(engine, `${name}.${key}`)) });
}

/** A module without a substitute can be imported, but any call to it fails. */
function registry(engine, substitutes, newModule) {
  const modules = {};
  return new Proxy(modules, {
    get(_, name) {
      if (typeof name === 'symbol' || PROBES.includes(name)) return undefined;
      const members = substitutes[name];
      if (members === null) return null;
      modules[name] ??= types.isProxy(members) ? members : exposeModule(engine, name, members ?? {}, newModule());
      return modules[name];
    },
  });
}

/** Returns the view classes, and the functions that stop all substitutes. */
export function installModules(phone) {
  const { engine } = phone;
  const parts = SUBSTITUTES.map((substitute) => substitute.default(phone));
  const merged = (kind) => Object.assign({}, ...parts.map((part) => part[kind]));
  for (const { controls = {} } of parts) Object.defineProperties(phone, Object.getOwnPropertyDescriptors(controls));

  const expoModules = merged('expoModules');
  // Expo looks for a module that it lacks among those of React Native.
  const absent = Object.entries(expoModules).filter(([, members]) => members === null);
  const modules = { ...Object.fromEntries(absent), ...merged('modules') };
  // Android's modules emit their events whether or not anything listens.
  const newModule = () => ({ addListener() {}, removeListeners() {} });
  engine.global.nativeModuleProxy = registry(engine, modules, newModule);
  engine.global.expo = {
    EventEmitter: SharedObject,
    NativeModule: SharedObject,
    SharedObject,
    SharedRef: SharedObject,
    modules: registry(engine, expoModules, () => new SharedObject()),
    uuidv4: () => randomUUID(),
    getViewConfig: () => ({ validAttributes: {}, directEventTypes: {} }),
    cacheDir: `${pathToFileURL(phone.folder)}/cache/`,
    documentsDir: `${pathToFileURL(phone.folder)}/files/`,
  };
  const callAll = (name) => () => parts.forEach((part) => part[name]?.());
  return { views: merged('views'), stop: callAll('stop'), kill: callAll('kill') };
}
