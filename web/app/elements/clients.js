// The clients of elements that are given a URL and a token. Elements with the same login share one client.
import { addressOf } from '../../client/address.js';
import { Client } from '../../client/browser.js';
import { claimsOf, tenantOrIssuerOf } from '../token.js';
import { userOf } from '../token_user.js';
import { clientDefaults } from './defaults.js';

/** @typedef {(...args: import('../../client/internal.js').TokenArguments) => Promise<string>} TokenSource */
/** @typedef {{url: string, hasThreads: boolean}} Server */

/** @type {Map<string, {client: Client, sources: Set<TokenSource>}>} */
const shared = new Map();

/** @type {import('../../client/index.js').ThreadsProvider} The SDK's option `threads`, which loads on demand. */
export const threads = async (context) => (await import('../../client/threads/index.js')).threads(context);

/** Returns a key that is equal for all logins that can share a client. @param {Server} server @param {string} token */
export function loginKey({ url, hasThreads }, token) {
  const user = userOf(url, token);
  if (!user) throw new TypeError('token: expected a JWT with the user ID in its "sub" claim');
  return `${tenantOrIssuerOf(token)} ${user} ${addressOf(url)} ${hasThreads}`;
}

/** @param {Server} server @param {string} first The token for the first connection. */
function create({ url, hasThreads }, first) {
  /** @type {Set<TokenSource>} */
  const sources = new Set();
  const unused = [first];
  let turn = 0;
  const client = new Client({
    ...clientDefaults(),
    url,
    threads: hasThreads ? threads : undefined,
    user: userOf(url, first),
    tenant: claimsOf(first).tenant,
    // The elements take turns, because one may have only a fixed token, which has expired.
    token: (/** @type {Parameters<TokenSource>} */ ...args) =>
      unused.pop() ?? [...sources][turn++ % sources.size]?.(...args) ?? first,
  });
  return { client, sources };
}

/**
 * Returns the client for a login. It is closed when the last element has called `release`.
 * @param {Server} server
 * @param {string} token
 * @param {TokenSource} source Supplies the later tokens.
 */
export function borrowClient(server, token, source) {
  const key = loginKey(server, token);
  const { client, sources } = shared.get(key) ?? create(server, token);
  shared.set(key, { client, sources: sources.add(source) });
  const release = () => {
    sources.delete(source);
    if (sources.size > 0) return;
    shared.delete(key);
    client.close();
  };
  return { client, release };
}
