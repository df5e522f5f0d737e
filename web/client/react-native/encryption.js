// Entry point of @parley/client/react-native/encryption: end-to-end encryption with the native library, because Hermes
// has no WebAssembly.
import { checkOptions, ENCRYPTION_OPTIONS } from '../arguments.js';
import { cipherContext } from '../encryption/context.js';
import { NativeCipher } from '../encryption/native/cipher.js';
import { diskFiles, nativeFiles } from '../encryption/native/files.js';
import { callOnce } from '../encryption/native/library.js';
import { recoveryKeyOf } from '../encryption/random.js';

/**
 * @param {import('./encryption.js').NativeEncryptionOptions} options
 * @returns {import('../encryption/internal.js').Provider}
 */
export function nativeEncryption(options) {
  const { module, path, storeKey, onPreviewKeys, onRebuilt, ...common } = options;
  if (typeof module?.step !== 'function') throw new TypeError('module: must have the methods create, step and close');
  if (!path || typeof path !== 'string') throw new TypeError('path: must be the path of the key file');
  if (!storeKey) throw new TypeError('storeKey: must be 32 bytes in base64, or a function that returns them');
  checkOptions(common, ENCRYPTION_OPTIONS);
  if (typeof common.recoveryKey === 'string') recoveryKeyOf(common.recoveryKey);
  return {
    required: Boolean(common.required),
    attach: async (context, login) => new NativeCipher(cipherContext(context, login, common), options),
    files: async () => nativeFiles(module),
    diskFiles: diskFiles(module),
  };
}

/** @param {import('./encryption.js').CryptoModule} module @param {string} path @returns {Promise<boolean>} */
export async function hasKeyFile(module, path) {
  return (await callOnce(module, 'has_key_file', { path })).exists;
}
