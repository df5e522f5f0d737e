// HTTP requests for login and account management, which need no WebSocket connection. See docs/guides/accounts.md.

import { t } from '../client/view/texts.js';

const MAX_ATTEMPTS = 6; // maximum attempts at a request that is rate-limited or finds the server overloaded
const RETRY_MS = 2000; // retry delay if the error has no after_ms
const RETRYABLE = new Set(['busy', 'rate_limited', 'unavailable']);

/** @typedef {{name: string, message: string, after_ms?: number}} ApiError */
/** @typedef {{user: string, token: string}} Account */
/** @typedef {{chat: string, name?: string, channel?: boolean, member_count?: number}} ChatPreview */

/**
 * @param {string} type
 * @param {Record<string, unknown>} fields
 * @param {string} [token]
 * @returns {Promise<Account & ChatPreview & {accounts?: boolean, login_only?: boolean, login_url?: string}>}
 */
export async function post(type, fields, token) {
  const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
  const answer = await fetch(`/v1/${type}`, { method: 'POST', headers, body: JSON.stringify(fields) })
    .then((response) => response.json())
    .catch(() => {
      throw { name: 'offline', message: t.unreachable };
    });
  if (answer.type === 'error') throw answer;
  return answer;
}

/**
 * Sends an account request, and retries if the server is busy, unavailable or rate limiting.
 * @param {string} type
 * @param {Record<string, unknown>} fields
 * @param {import('./types.js').AccountRequestOptions} [options]
 * @returns {Promise<Account>} Only login requests return the account's fields. Rejects with an ApiError.
 */
export async function request(type, fields, { token, waits = () => {} } = {}) {
  for (let n = 1; ; n++) {
    try {
      return await post(type, fields, token);
    } catch (error) {
      const why = /** @type {ApiError} */ (error);
      if (!RETRYABLE.has(why.name) || n === MAX_ATTEMPTS) throw why;
      for (let seconds = Math.ceil((why.after_ms || RETRY_MS) / 1000); seconds > 0; seconds--) {
        waits(seconds, why);
        await new Promise((done) => setTimeout(done, 1000));
      }
    }
  }
}

/** Asks the server which ways to log in are enabled. `accounts` is undefined if it does not respond. */
export const fetchLoginOptions = () =>
  post('about', {}).then(
    ({ accounts = false, login_only = false, login_url = '' }) => ({
      accounts,
      signUp: accounts && !login_only,
      loginUrl: /^https?:/.test(login_url) ? login_url : '',
    }),
    () => ({ accounts: undefined, signUp: false, loginUrl: '' }),
  );
