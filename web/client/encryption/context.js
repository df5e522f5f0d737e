// The cipher's view of the engine.

/**
 * @param {import('../internal.js').Context} context
 * @param {string} login
 * @param {import('./index.js').EncryptionOptions} options
 * @returns {import('./internal.js').CipherContext}
 */
export function cipherContext(context, login, options) {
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
