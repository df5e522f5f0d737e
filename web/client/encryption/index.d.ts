/**
 * The public API of @parley/client/encryption. It needs the packages @matrix-org/matrix-sdk-crypto-wasm and jose.
 * @module @parley/client/encryption
 */
import type { EncryptionProvider, Options } from '../index.js';

export interface EncryptionOptions {
  /**
   * The user's recovery key, or a function that fetches it from your backend. By default, the client generates a key for
   * a new user, and later devices are `locked` until `unlock()`. With `false`, a new user gets no recovery key: an
   * existing device must approve each new device, which gets no history.
   */
  recoveryKey?: string | (() => string | Promise<string>) | false;
  /** Never sends plaintext. New chats are encrypted, and a message to another chat fails with `encryption_required`. */
  required?: boolean;
  /**
   * Stays `loading`, and downloads nothing, until the user has an encrypted chat or you call a method of
   * `client.encryption`. A new user has no keys until then, so group messages of that time need their senders online.
   */
  lazy?: boolean;
  /**
   * Continues each chat's Megolm session after a restart, so that the first message uploads no keys. A restored copy of
   * the device's storage may then reuse message keys; see the threat model. It has no effect in Node.
   */
  keepSessions?: boolean;
}

/** Returns the value of the Client's option `encryption`. */
export declare function encryption(options?: EncryptionOptions): EncryptionProvider;

/** Returns 32 random bytes in base64url. */
export declare function newRecoveryKey(): string;

/**
 * Publishes a user's identity and dehydrated device from your backend, so that the user can receive encrypted messages
 * before the first login. Resolves with false, and changes nothing, if the user already has an identity.
 */
export declare function createUserKeys(
  user: Pick<Options, 'url' | 'user' | 'token'>,
  recoveryKey: string,
): Promise<boolean>;
