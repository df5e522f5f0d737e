// The question before a direct chat is encrypted, which cannot be undone.

const LOOKUP_MS = 2000; // a conversion can be queued during an outage, so the question must not wait for the server

/**
 * Resolves to undefined if the server cannot say whether the user has a device with keys.
 * @param {import('../index.js').Client} client
 * @param {string} chat
 * @param {string} user
 * @returns {Promise<boolean | undefined>}
 */
function hasKeys(client, chat, user) {
  return new Promise((resolve) => {
    if (!client.connection.live) return resolve(undefined);
    const timer = setTimeout(() => resolve(undefined), LOOKUP_MS);
    client
      .request('keys.query', { chat, users: [user] })
      .then(({ members }) => (members?.length ? Boolean(members[0].devices?.length) : undefined))
      .then(resolve, () => resolve(undefined))
      .finally(() => clearTimeout(timer));
  });
}

/**
 * Includes a warning, unless the other user is known to have keys.
 * @param {typeof import('./texts.js').t} t
 * @param {import('../index.js').Client} client
 * @param {{chat: string, user: string, name: string}} peer The direct chat and its other user.
 */
export async function encryptQuestion(t, client, { chat, user, name }) {
  const isReady = user === client.user || (await hasKeys(client, chat, user));
  const sentences = [isReady === false && t.noIdentity(name), !isReady && t.encryptRisk(name), t.encryptEffect];
  return { title: t.encryptWith(name), text: sentences.filter(Boolean).join(' '), action: t.turnOn };
}
