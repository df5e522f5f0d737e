// A React Native client with encrypted chats. See docs/clients/react-native.md.
import { Client, sqliteStorage } from '@parley/client/react-native';
import { hasKeyFile, nativeEncryption } from '@parley/client/react-native/encryption';
import * as SQLite from 'expo-sqlite';
import { AppState } from 'react-native';

/**
 * @param {Omit<import('@parley/client/react-native').Options, 'storage' | 'appState'>} options
 * @param {Parameters<typeof hasKeyFile>[0]} module
 * @param {string} folder A folder that backups omit.
 * @param {object} app Your own access to the Keychain or Keystore, and your dialog.
 * @param {(name: string) => Promise<string | null>} app.readSecret
 * @param {(name: string, value: string) => Promise<void>} app.writeSecret
 * @param {(bytes: number) => string} app.randomBase64
 * @param {(startOver: () => Promise<void>) => void} app.offerToStartOver
 */
export function createEncryptedClient(options, module, folder, app) {
  const name = `parley-${encodeURIComponent(options.user)}`;
  const path = `${folder}/${name}.keys`;
  async function storeKey() {
    const stored = await app.readSecret(name);
    if (stored) return stored;
    // A locked Keychain can look empty, so a key is created only for a new file.
    if (await hasKeyFile(module, path))
      throw Object.assign(new Error('the Keychain has not returned the store key'), { name: 'no_store_key' });
    return createStoreKey();
  }
  async function createStoreKey() {
    const key = app.randomBase64(32);
    await app.writeSecret(name, key);
    return key;
  }
  async function startOver() {
    if (!(await app.readSecret(name))) await createStoreKey();
    await client.encryption.discardKeyFile();
  }
  const encryption = nativeEncryption({ module, path, storeKey });
  const storage = sqliteStorage(SQLite, `${name}.db`);
  const client = new Client({ ...options, encryption, storage, appState: AppState });
  client.on('encryption', ({ error }) => {
    if (error?.name === 'wrong_store_key' || error?.name === 'no_store_key') app.offerToStartOver(startOver);
  });
  return client;
}
