// The driver's part of the capability `encryption`. The runner plays the native module of React Native.
import { toCamel } from '../../../web/client/codec.js';
import { ENCRYPTED_TYPE } from '../../../web/client/encrypted.js';
import { hasKeyFile, nativeEncryption } from '../../../web/client/react-native/encryption.js';

/** @typedef {import('../runner/match.mjs').Json} Json */

const STORE_KEY = Buffer.alloc(32, 7).toString('base64');
const EVENTS = ['identity', 'recipients', 'missed_keys', 'approval', 'keys_dropped'];
let instances = 0;

/** Reports each step as an effect, and takes its output from the command `crypto`. */
export class FakeCrypto {
  isStoreKeyLocked = false;
  /** @type {string | null} */
  previewKeys = null;
  /** @type {((key: string) => void)[]} Each ends one call of the callback `recoveryKey`. */
  recoveryKeyCalls = [];
  #path = '';
  #report;
  /** @type {Map<number, (output: string) => void>} */
  #steps = new Map();

  /** @param {(effect: Json) => void} report */
  constructor(report) {
    this.#report = report;
  }

  /** Returns the client's option `encryption`. @param {Json} start The driver's command. */
  optionFor({ needs, encryption, required, keep_sessions, directory, store_key_locked, asks_for_recovery_key }) {
    if (!needs?.includes('encryption') || encryption === false) return undefined;
    this.isStoreKeyLocked = Boolean(store_key_locked);
    this.#path = `${directory}/keys`;
    const askForKey = () => new Promise((done) => this.recoveryKeyCalls.push(done));
    return nativeEncryption({
      module: this,
      path: this.#path,
      required,
      keepSessions: keep_sessions,
      recoveryKey: asks_for_recovery_key ? askForKey : undefined,
      storeKey: async () => {
        if (this.isStoreKeyLocked) throw Object.assign(new Error('the Keychain is locked'), { name: 'locked' });
        return STORE_KEY;
      },
      onPreviewKeys: (keys) => {
        this.previewKeys = keys;
      },
    });
  }

  /** @param {number} id The call's ID. */
  async reportKeyFile(id) {
    this.#report({ is: 'result', id, value: { exists: await hasKeyFile(this, this.#path) } });
  }

  async create() {
    return ++instances;
  }

  /** @param {number} instance @param {string} input @returns {Promise<string>} */
  step(instance, input) {
    this.#report({ is: 'crypto', instance, input: JSON.parse(input) });
    return new Promise((done) => this.#steps.set(instance, done));
  }

  /** @param {number} instance */
  async close(instance) {
    this.#report({ is: 'crypto_close', instance });
  }

  /** @param {Json} command */
  receive({ instance, output }) {
    this.#steps.get(instance)?.(JSON.stringify(output));
    this.#steps.delete(instance);
  }
}

/** Returns a list that grows with the client's events. @param {any} client */
export function recordEvents(client) {
  /** @type {Json[]} */
  const events = [];
  for (const event of EVENTS) client.on(toCamel(event), (detail) => void events.push({ event, ...detail }));
  return events;
}

/** @param {any} encryption @param {Json} args */
export async function callEncryption(encryption, { name, key, id, accept, user, identity }) {
  const calls = {
    loaded: async () => ({ state: await encryption.loaded() }),
    recovery_key: async () => ({ key: await encryption.recoveryKey() }),
    unlock: () => encryption.unlock(key),
    reset: async () => ({ key: await encryption.reset(key) }),
    clean_backup: async () => ({ count: await encryption.cleanBackup() }),
    discard_key_file: () => encryption.discardKeyFile(),
    devices: async () => ({ devices: await encryption.devices() }),
    remove_device: () => encryption.removeDevice(id),
    request_approval: async () => ({ id: await encryption.requestApproval() }),
    answer_approval: () => encryption.answerApproval(id, accept),
    identity: () => encryption.identity(user),
    verify: () => encryption.verify(user, identity),
  };
  return calls[name]();
}

/**
 * Gives messages the library's form. In this SDK, `encrypted` means `end_to_end`, and a placeholder has no content type.
 * @param {any} value An effect, or a part of one.
 * @returns {any}
 */
export function withLibraryFields(value) {
  if (Array.isArray(value)) return value.map(withLibraryFields);
  if (!value || typeof value !== 'object') return value;
  const copy = Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withLibraryFields(one)]));
  if (!copy.seq) return copy;
  return { ...copy, end_to_end: copy.encrypted, ...(copy.undecryptable && { content_type: ENCRYPTED_TYPE }) };
}
