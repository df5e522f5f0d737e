// End-to-end encryption. It is on if the app was built with modules/parley-crypto; see the README.
import { hasKeyFile, nativeEncryption } from '@parley/client/react-native/encryption';
import { requireOptionalNativeModule } from 'expo';
import { getRandomValues } from 'expo-crypto';
import { Alert, AppState } from 'react-native';
import { readSecret, writeSecret } from './secrets';
import { nameIn } from './slots.js';
import { texts } from './texts.js';

/** @type {import('@parley/client/react-native/encryption').CryptoModule | null} */
const library = requireOptionalNativeModule('ParleyCrypto');

const STORE_KEY = 'storeKey';

/** @param {number} slot */
async function createStoreKey(slot) {
  // In a development build, getRandomBytes() can fall back to Math.random().
  const key = btoa(String.fromCharCode(...getRandomValues(new Uint8Array(32))));
  await writeSecret(nameIn(slot, STORE_KEY), key);
  return key;
}

/**
 * Returns the client's option `encryption`.
 * @param {string} directory The `file:` URL of the database's folder.
 * @param {number} slot
 */
export function createEncryption(directory, slot) {
  if (!library) return undefined;
  const path = decodeURIComponent(new URL(nameIn(slot, 'parley.keys'), directory).pathname);
  const storeKey = async () => {
    const stored = await readSecret(nameIn(slot, STORE_KEY));
    if (stored) return stored;
    // A locked Keychain can look empty, so a key is created only for a new file.
    if (await hasKeyFile(library, path))
      throw Object.assign(new Error('the secure store has not returned the store key'), { name: 'no_store_key' });
    return createStoreKey(slot);
  };
  return nativeEncryption({ module: library, path, storeKey });
}

/**
 * Asks once, on screen, if the key of the key file is lost.
 * @param {import('@parley/client').Client} client
 * @param {number} slot
 */
export function offerToStartOver(client, slot) {
  async function startOver() {
    if (!(await readSecret(nameIn(slot, STORE_KEY)))) await createStoreKey(slot);
    await client.encryption.discardKeyFile();
  }
  const stop = client.on('encryption', ({ error }) => {
    const isLost = error?.name === 'wrong_store_key' || error?.name === 'no_store_key';
    if (!isLost || AppState.currentState !== 'active') return;
    stop();
    Alert.alert('parley', texts.keysLost, [
      { text: texts.notNow, style: 'cancel' },
      { text: texts.startOver, style: 'destructive', onPress: () => startOver().catch(console.warn) },
    ]);
  });
}
