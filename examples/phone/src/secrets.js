// The Keychain or Keystore.
import * as SecureStore from 'expo-secure-store';

// A reply from the lock screen must be able to read the token, and a backup must not move it to another phone.
const options = { keychainAccessible: SecureStore.AFTER_FIRST_UNLOCK_THIS_DEVICE_ONLY };

/** @param {string} key */
export const readSecret = (key) => SecureStore.getItemAsync(key, options);

/** @param {string} key @param {string} value */
export const writeSecret = (key, value) => SecureStore.setItemAsync(key, value, options);
