// Entry point of @parley/client/encryption. The other modules and the libraries are loaded when they are needed.
//
//   engine.js -> cipher.js -> outgoing.js, incoming.js -> keyring.js -> (worker) -> device/
import { checkOptions, ENCRYPTION_OPTIONS } from '../arguments.js';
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

/**
 * @param {import('../internal.js').Context} context
 * @param {string} login
 * @param {import('./index.js').EncryptionOptions} options
 * @returns {import('./internal.js').CipherContext}
 */
function cipherContext(context, login, options) {
  const { rows, mutations } = context;
  return {
    ...context,
    options,
    login,
    store: rows.database && `${rows.database} keys `,
    isConverting: (chat) => mutations.isConverting(chat),
    resume: () => mutations.resume(),
  };
}

/** @param {Pick<import('../index.js').Options, 'url' | 'user' | 'token'>} user @param {string} recoveryKey */
export async function createUserKeys(user, recoveryKey) {
  return (await import('./provision.js')).provision(user, recoveryKeyOf(recoveryKey));
}
