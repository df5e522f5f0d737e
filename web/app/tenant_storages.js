// Records which storage each tenant of one user ID has in this browser. The first tenant gets the storage '', whose
// database and keys name no tenant. Releases up to 1.3.0 kept any tenant's data there, and it cannot be renamed.
import { browserStorage, tryToStore } from './storage.js';

/** Names a user in the keys of localStorage. No user ID has a tab. @param {string} user @param {string} storage */
export const ownerIn = (user, storage) => (storage ? `${user}\t${storage}` : user);

export class TenantStorages {
  #key;

  /** @param {string} user */
  constructor(user) {
    this.#key = `tenants ${user}`;
  }

  /** @returns {Map<string, string>} Tenant -> storage. Other tabs change it too. */
  get all() {
    return new Map(JSON.parse(browserStorage.getItem(this.#key) ?? '[]'));
  }

  /**
   * Returns the tenant's storage, and assigns one if it has none.
   * @param {string} tenant
   * @param {string} [shared] The storage that the tenant already has under another name.
   */
  assign(tenant, shared) {
    const { all } = this;
    const own = tenant === 'default' ? '(default)' : tenant; // the SDK omits `default` from a database's name
    const storage = all.get(tenant) ?? shared ?? ([...all.values()].includes('') ? own : '');
    if (!all.has(tenant)) this.#write([...all, [tenant, storage]]);
    return storage;
  }

  /** Frees a storage that has been erased. @param {string} storage */
  release(storage) {
    this.#write([...this.all].filter(([, one]) => one !== storage));
  }

  /** @param {[string, string][]} entries */
  #write(entries) {
    if (entries.length > 0) tryToStore(this.#key, entries);
    else browserStorage.removeItem(this.#key);
  }
}
