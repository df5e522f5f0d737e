// Locates the encryption library, sdk/crypto. PARLEY_CRYPTO names one that is built already.
import { execFileSync } from 'node:child_process';
import { resolve } from 'node:path';

let path = process.env.PARLEY_CRYPTO;

/** Returns the absolute path of libparley_crypto.so. */
export function library() {
  if (!path) execFileSync('scripts/crypto.sh', ['build'], { stdio: 'inherit' });
  path ??= 'build/crypto/libparley_crypto.so';
  return resolve(path);
}
