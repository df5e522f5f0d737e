// Works around two problems of Node's cryptography. Tests of the SDK must not import this module, because it would hide
// a dependency on the global `crypto`.
import { createPrivateKey, createPublicKey, generateKeyPairSync, webcrypto } from 'node:crypto';

globalThis.crypto ??= webcrypto; // jose needs this global, which Node 18 lacks

// Like generateKeyPairSync(). The key objects that it returns share a lock with the job that generated them, so Node
// deadlocks if the job is garbage-collected during export({ format: 'jwk' }). Keys that are parsed again have no job.
export function newKeyPair(type, options) {
  const { privateKey, publicKey } = generateKeyPairSync(type, {
    ...options,
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
  return { privateKey: createPrivateKey(privateKey), publicKey: createPublicKey(publicKey) };
}
