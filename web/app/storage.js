// Access to sessionStorage (per tab) and localStorage (all tabs). If the browser blocks storage, in-memory fallbacks
// are used and `hasStorage` is false.

/** An in-memory substitute for Storage. */
class MemoryStorage {
  /** @type {Record<string, string>} */
  #values = {};
  /** @param {string} key */
  getItem(key) {
    return this.#values[key] ?? null;
  }
  /**
   * @param {string} key
   * @param {string} value
   */
  setItem(key, value) {
    this.#values[key] = value;
  }
  /** @param {string} key */
  removeItem(key) {
    delete this.#values[key];
  }
}

/**
 * @param {'sessionStorage' | 'localStorage'} name
 * @returns {Storage | undefined}
 */
function allowed(name) {
  try {
    return globalThis[name] ?? undefined;
  } catch {
    return undefined; // the browser blocks storage and threw a SecurityError
  }
}

/** localStorage, or undefined if the browser blocks it. */
export const storage = allowed('localStorage');
export const hasStorage = Boolean(storage && allowed('sessionStorage'));
/** @typedef {Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>} KeyValueStore */
/** @type {KeyValueStore} */
export const tabStorage = allowed('sessionStorage') ?? new MemoryStorage();
/** @type {KeyValueStore} */
export const browserStorage = storage ?? new MemoryStorage();

/** Writes a value to localStorage as JSON. Returns false if that is full. @param {string} key @param {unknown} value */
export function tryToStore(key, value) {
  try {
    browserStorage.setItem(key, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
}
