// Loads users' public keys from the server into the library.
//
// Each directory's version is stored in the library's own database, so that it is wiped or rolled back with the keys. A
// later start then need not download them again. Versions are only compared for equality, because a restore of the
// server takes them back.
import { isNoAccess, ParleyError } from '../../errors.js';
import { matrix } from '../libraries.js';
import { addressOf, loadValid, objectOf, userIdOf } from './format.js';
import { resultOf, transact } from './library_store.js';

/**
 * @typedef {import('../internal.js').UserDirectory} UserDirectory
 * @typedef {{user: string, version?: string, hasKeys: boolean, devices: string[], fetchedMs: number}} Loaded
 */

const UPDATE_ATTEMPTS = 10;
const KNOWN_MAX = 200; // users or versions per `keys.query`
// The life of a stored version. It limits the effect of a server that once sent wrong keys under the right version.
const STORED_MS = 7 * 24 * 3600 * 1000;
const ROWS = 'parley.directory/';

/** The error after which the device must compare itself with the server again. */
export const staleDevice = () =>
  new ParleyError({ name: 'stale_device', message: "this device no longer matches the user's key directory" });

/** @param {import('../internal.js').Host} host @returns {Promise<import('../internal.js').OwnDirectory>} */
export async function fetchOwn(host) {
  const { members } = await host.ask('keys.query', {});
  return { devices: [], ...members[0] };
}

/**
 * Changes the user's directory with compare-and-set, and starts again after a conflict.
 * @param {import('../internal.js').Host} host
 * @param {(own: import('../internal.js').OwnDirectory, isLastAttempt: boolean) => object | undefined} change Returns the
 *   fields of `keys.set`, or nothing if no change is needed. It may be async.
 */
export async function updateOwn(host, change) {
  for (let attempt = 1; ; attempt++) {
    const own = await fetchOwn(host);
    const fields = await change(own, attempt === UPDATE_ATTEMPTS);
    try {
      return fields && (await host.ask('keys.set', { previous: own.version, ...fields }));
    } catch (error) {
      if (/** @type {Error} */ (error).name !== 'conflict' || attempt === UPDATE_ATTEMPTS) throw error;
    }
  }
}

export class Directory {
  /** @type {Map<string, Loaded>} By user, least recently used first. */
  loaded = new Map();
  /** @type {Map<string, Loaded>} Those of earlier runs. Each moves to `loaded` when the server confirms its version. */
  #stored = new Map();
  #machine;
  #context;
  #store;

  /**
   * @param {matrix.OlmMachine} machine
   * @param {import('../internal.js').DeviceContext} context
   * @param {string} [store] The name of the library's store, unless that is in memory.
   */
  constructor(machine, context, store) {
    this.#store = store;
    this.#machine = machine;
    this.#context = context;
  }

  /** Loads the versions that earlier runs have stored. */
  open() {
    return this.#withRows(async (core) => {
      /** @type {Loaded[]} */
      const rows = await resultOf(core.getAll(IDBKeyRange.bound(ROWS, `${ROWS}\uffff`)));
      for (const row of rows.sort((a, b) => a.fetchedMs - b.fetchedMs)) {
        if (Math.abs(Date.now() - row.fetchedMs) < STORED_MS) this.#stored.set(row.user, row);
        else core.delete(ROWS + row.user);
      }
    });
  }

  /** @param {(core: IDBObjectStore) => Promise<void>} work */
  async #withRows(work) {
    if (this.#store) await transact(this.#store, ['core'], work);
  }

  /**
   * The next query downloads the user's keys, whatever their version.
   * @param {string} user
   */
  forget(user) {
    this.loaded.delete(user);
    this.#stored.delete(user);
    return this.#withRows(async (core) => void core.delete(ROWS + user));
  }

  /**
   * Updates the keys of a chat's members, or of the named current or former members.
   * @param {string} chat
   * @param {string[]} [users]
   * @returns {Promise<{epoch?: string, members: string[]}>}
   */
  async query(chat, users) {
    /** @type {string[] | undefined} Absent before this device's first message to the chat. */
    const expected = users ?? (await this.#context.host.load(`recipients/${chat}`));
    const known = [...this.#stored.values(), ...this.loaded.values()]
      .filter(({ user, version }) => version && (!expected || expected.includes(user)))
      .slice(-KNOWN_MAX)
      .map(({ user, version }) => ({ user, version }));
    let page = await this.#context.host.ask('keys.query', { chat, users, known });
    /** @type {{epoch?: string, members?: UserDirectory[]}} */
    const { epoch, members = [] } = page;
    while (page.next) {
      page = await this.#context.host.ask('keys.query', { chat, users, known, after: page.next });
      members.push(...(page.members ?? []));
    }
    await this.load(members);
    return { epoch, members: members.map(({ user }) => user) };
  }

  /**
   * Updates the keys of senders. If a chat is no longer accessible, its senders stay unverified.
   * @param {{chat?: string, sender: string}[]} messages
   */
  async querySenders(messages) {
    for (const chat of new Set(messages.flatMap((one) => one.chat ?? []))) {
      const senders = new Set(messages.filter((one) => one.chat === chat).map(({ sender }) => sender));
      for (let i = 0; i < senders.size; i += KNOWN_MAX) {
        await this.query(chat, [...senders].slice(i, i + KNOWN_MAX)).catch((error) => {
          if (!isNoAccess(error) && error.name !== 'invalid') throw error;
        });
      }
    }
  }

  /** @param {string} [requestId] The library's request that this answers. */
  async loadOwn(requestId) {
    await this.load([await fetchOwn(this.#context.host)], requestId);
  }

  /** @param {UserDirectory} directory */
  async loadIfChanged(directory) {
    if (directory.version !== this.loaded.get(directory.user)?.version) await this.load([directory]);
  }

  /** @param {UserDirectory[]} directories */
  async load(directories, requestId = 'unsolicited') {
    const { user: me, state } = this.#context;
    // Any other value could have a user's address in the library, but not that user's pin.
    if (directories.some(({ user }) => typeof user !== 'string'))
      throw new ParleyError({ name: 'invalid', message: 'a key directory has no user ID' });
    const changed = directories.filter(({ unchanged }) => !unchanged);
    // The library would adopt the other identity, and give keys to its devices.
    if (state.secrets && changed.some(({ user, identity }) => user === me && identity !== state.secrets?.identity))
      throw staleDevice();
    if (changed.length > 0) await this.#import(changed, requestId);
    // The pins are in another database, which may lack the identity that an earlier run gave to the library.
    const confirmed = directories.filter(({ user, unchanged }) => unchanged && !this.loaded.has(user));
    await Promise.all(confirmed.map(({ user }) => this.#pin(user)));
    for (const one of directories) {
      const entry = one.unchanged ? (this.loaded.get(one.user) ?? this.#stored.get(one.user)) : loadedOf(one);
      this.loaded.delete(one.user);
      this.#stored.delete(one.user);
      if (entry) this.loaded.set(one.user, entry);
    }
  }

  /**
   * Stores the versions last, so that none outlasts a stop or a failure that has lost its keys.
   * @param {UserDirectory[]} directories
   * @param {string} requestId
   */
  async #import(directories, requestId) {
    /** @type {UserDirectory[]} */
    const imported = [];
    // Two directories of one user could let an identity sign keys, and be gone before it is pinned.
    const latest = new Map(directories.map((one) => [one.user, one]));
    await loadValid([...latest.values()], async (some) => {
      await this.#machine.markRequestAsSent(requestId, matrix.RequestType.KeysQuery, await responseOf(some));
      imported.push(...some);
    });
    await Promise.all(directories.map(({ user }) => this.#pin(user)));
    await this.#withRows(async (core) => {
      for (const { user } of directories) core.delete(ROWS + user);
      for (const one of imported) core.put(loadedOf(one), ROWS + one.user);
    });
  }

  /**
   * Returns the devices that the user's identity has signed, except for this one.
   * @param {string} user
   * @param {string[]} [ids] The devices to check.
   * @returns {Promise<import('../internal.js').SignedDevice[]>}
   */
  async signedDevices(user, ids = this.loaded.get(user)?.devices ?? []) {
    const signed = [];
    for (const id of ids) {
      if (user === this.#context.user && id === this.#context.state.device) continue;
      const device = await this.#machine.getDevice(await userIdOf(user), new matrix.DeviceId(id));
      const key = device?.curve25519Key?.toBase64();
      if (key && device?.isCrossSignedByOwner()) signed.push({ id, key, isDehydrated: device.isDehydrated });
      device?.free();
    }
    return signed;
  }

  /**
   * Returns the identity that the library has accepted, which may differ from the server's last response. The library
   * uses the first of several master keys, so the result has all of them.
   * @param {string} user
   */
  async identityOf(user) {
    const identity = await this.#machine.getIdentity(await userIdOf(user));
    if (!identity) return undefined;
    const keys = Object.values(JSON.parse(identity.masterKey).keys);
    identity.free();
    return keys.join(' ');
  }

  /** @param {string} user */
  async #pin(user) {
    const identity = await this.identityOf(user);
    if (identity !== undefined) await this.#context.identities.observe(user, identity);
  }
}

/** @param {UserDirectory} directory @returns {Loaded} */
function loadedOf({ user, version, identity, devices = [] }) {
  const hasKeys = Boolean(identity && devices.length);
  return { user, version, hasKeys, devices: devices.map(({ id }) => id), fetchedMs: Date.now() };
}

/** @param {UserDirectory[]} directories */
async function responseOf(directories) {
  /** @type {Record<string, Record<string, unknown>>} */
  const response = { device_keys: {}, master_keys: {}, self_signing_keys: {}, user_signing_keys: {} };
  for (const { user, identity, devices = [] } of directories) {
    const address = await addressOf(user);
    const signing = objectOf(identity);
    response.device_keys[address] = Object.fromEntries(devices.map(({ id, keys }) => [id, objectOf(keys)]));
    for (const name of ['master_key', 'self_signing_key', 'user_signing_key'])
      response[`${name}s`][address] = signing[name];
  }
  return JSON.stringify(response);
}
