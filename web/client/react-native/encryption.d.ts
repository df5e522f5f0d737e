/**
 * The public API of @parley/client/react-native/encryption. See docs/clients/react-native.md.
 * @module @parley/client/react-native/encryption
 */
import type { EncryptionOptions } from '../encryption/index.js';
import type { EncryptionProvider } from '../index.js';

/**
 * A native module around the C functions of `parley_crypto.h`. It only passes strings, and needs no knowledge of them.
 * The SDK never runs two methods of one instance at the same time.
 */
export interface CryptoModule {
  /** Calls `parley_crypto_new`, and resolves with a handle for the instance. */
  create(): Promise<number>;
  /** Calls `parley_crypto_step` on a background thread. Both strings are UTF-8 in C. */
  step(handle: number, input: string): Promise<string>;
  /** Calls `parley_crypto_close`. Also close all instances when the JavaScript is reloaded, to release their files. */
  close(handle: number): Promise<unknown>;
}

export interface NativeEncryptionOptions extends EncryptionOptions {
  module: CryptoModule;
  /** The path of the user's key file, without `file://`. Its folder must exist. Exclude it from backups. */
  path: string;
  /**
   * 32 random bytes in base64, which encrypt the key file. Keep them in the Keychain or Keystore. If the function
   * fails, as on a locked phone, `client.encryption.error` is set, messages wait, and the next use calls it again.
   */
  storeKey: string | (() => string | Promise<string>);
  /** Receives the keys with which a native notification handler can decrypt a message, or null if there are none. */
  onPreviewKeys?: (keys: string | null) => void;
  /** Called when a damaged key file has been replaced by its readable part. */
  onRebuilt?: () => void;
}

/** Returns the value of the Client's option `encryption`. */
export declare function nativeEncryption(options: NativeEncryptionOptions): EncryptionProvider;

/**
 * Resolves with true if the key file exists, and rejects if the system cannot tell. Create a store key only after
 * false, because a locked Keychain can look like an empty one.
 */
export declare function hasKeyFile(module: CryptoModule, path: string): Promise<boolean>;
