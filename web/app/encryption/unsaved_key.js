// Finds out whether this browser has the only copy of the recovery key. It needs neither the encryption library nor
// ui.js, which may not have loaded, and no connection.
import { browserStorage } from '../storage.js';

/** @typedef {import('../../client/index.js').Client} Client */
/** @typedef {{key: string, identity: string}} StoredKey */

/** Returns the item of localStorage with the identity whose recovery key the user has saved. @param {string} owner */
export const savedKeyName = (owner) => `recovery ${owner}`;

/**
 * Returns the recovery key, if this browser has generated it.
 * @param {Client} client @returns {Promise<StoredKey | undefined>}
 */
export const storedKeyOf = async ({ encryption }) =>
  encryption.enabled ? /** @type {any} */ (encryption).storedKey() : undefined;

/**
 * If the storage is unreadable, a user with an encrypted chat may have such a key.
 * @param {Client} client @param {string} owner
 */
export async function hasUnsavedKey(client, owner) {
  const saved = browserStorage.getItem(savedKeyName(owner));
  const stored = await storedKeyOf(client).catch(() => null);
  if (stored) return stored.identity !== saved;
  const isUnreadable = stored === null || Boolean(client.connection.storageError);
  return isUnreadable && saved === null && client.chats.some(({ encrypted }) => encrypted);
}

/**
 * A loaded interface still knows the key after the storage has failed.
 * @param {import('../view_model.js').Model} model
 */
export const mustSaveKey = async ({ encryption, client, owner }) =>
  encryption.value?.recovery.isUnsaved || hasUnsavedKey(client, owner);
