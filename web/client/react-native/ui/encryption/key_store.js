// What the notices know about keys. A client has one store, so that the notice of the chat list and that of a chat
// agree, and an event reaches a notice that is mounted later. It holds no secret.
import { useSyncExternalStore } from 'react';
import { useClient } from '../../../react/index.js';

/**
 * @typedef {import('../../../index.js').Client} Client
 * @typedef {import('../../../index.js').Identity} Identity
 * @typedef {object} Keys
 * @property {import('../../../index.js').EncryptionStatus} status
 * @property {import('../../../index.js').Approval} [approval] The latest step of approving a new device.
 * @property {string} [savedIdentity] The identity whose recovery key the user has saved since the app started.
 * @property {Map<string, Identity & {isNew?: boolean}>} identities An identity is new until the user has seen it.
 */

class KeyStore {
  /** @type {Keys} */
  #keys;
  /** @type {Set<() => void>} */
  #listeners = new Set();

  /** @param {Client} client */
  constructor(client) {
    const { state, recovery, error } = client.encryption;
    this.#keys = { status: { state, recovery, error }, identities: new Map() };
    client.on('encryption', (status) => this.update({ status }));
    client.on('approval', (approval) => this.update({ approval }));
    client.on('identity', (identity) => this.setIdentity({ ...identity, isNew: true }));
  }

  snapshot = () => this.#keys;

  /** @param {() => void} listener */
  subscribe = (listener) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  /** @param {Partial<Keys>} changes */
  update(changes) {
    this.#keys = { ...this.#keys, ...changes };
    for (const listener of this.#listeners) listener();
  }

  /** Keeps `isNew` unless it is given. @param {Identity & {isNew?: boolean}} identity */
  setIdentity(identity) {
    const { identities } = this.#keys;
    this.update({
      identities: new Map(identities).set(identity.user, { ...identities.get(identity.user), ...identity }),
    });
  }
}

/** @type {WeakMap<Client, KeyStore>} */
const stores = new WeakMap();

export function useKeys() {
  const client = useClient();
  const store = stores.get(client) ?? new KeyStore(client);
  stores.set(client, store);
  return { store, ...useSyncExternalStore(store.subscribe, store.snapshot, store.snapshot) };
}
