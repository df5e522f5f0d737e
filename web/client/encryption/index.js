// Entry point of @parley/client/encryption. The other modules and the libraries are loaded when they are needed.
//
//   engine.js -> cipher.js -> outgoing.js, incoming.js -> keyring.js -> (worker) -> device/
import { checkOptions, ENCRYPTION_OPTIONS } from '../arguments.js';
import { cipherContext } from './context.js';
import { recoveryKeyOf } from './random.js';

export { newRecoveryKey } from './random.js';

/** @param {import('./index.js').EncryptionOptions} [options] @returns {import('./internal.js').Provider} */
export function encryption(options = {}) {
  checkOptions(options, ENCRYPTION_OPTIONS);
  if (typeof options.recoveryKey === 'string') recoveryKeyOf(options.recoveryKey);
  return {
    required: Boolean(options.required),
    attach: async (context, login) => new (await import('./cipher.js')).Cipher(cipherContext(context, login, options)),
    files: () => import('./files.js'),
  };
}

/** @param {Pick<import('../index.js').Options, 'url' | 'user' | 'token'>} user @param {string} recoveryKey */
export async function createUserKeys(user, recoveryKey) {
  return (await import('./provision.js')).provision(user, recoveryKeyOf(recoveryKey));
}
