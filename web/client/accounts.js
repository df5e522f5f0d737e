// Sign-up, login and password management for servers with built-in accounts (docs/guides/accounts.md). Each call is a
// separate HTTP request, so no connection is needed.
import { addressOf, httpUrlOf } from './address.js';
import { checkArguments, flag, id, object, options, text, user } from './arguments.js';
import { decode, encode } from './codec.js';
import { ParleyError } from './errors.js';
import { newId } from './id.js';
import { withTimeout } from './timeout.js';

/** @typedef {import('./index.js').Account} Account */

const TIMEOUT_MS = 30000;
const RETRY_FOR_MS = 30000; // total time to keep retrying while the server is busy
const RETRY_DELAY_MS = 1000; // retry delay if the server does not specify one
// Errors after which the request may or may not have been executed.
const OUTCOME_UNKNOWN = new Set(['offline', 'unavailable']);

export class Accounts {
  #url;

  /** @param {string} url */
  constructor(url) {
    this.#url = addressOf(url);
  }

  async about() {
    const { accounts = false, loginOnly = false } = await this.#request('about', {});
    return { accounts, signUp: accounts && !loginOnly };
  }
  /** @param {{user: string, password: string, name?: string, tenant?: string}} who @returns {Promise<Account>} */
  signUp({ user, password, name, tenant }) {
    return this.#request('account.create', { user, password, name, tenant });
  }
  /** @param {{user: string, password: string, tenant?: string}} who @returns {Promise<Account>} */
  logIn({ user, password, tenant }) {
    return this.#request('account.login', { user, password, tenant });
  }
  /**
   * Logs in with a single-use code. Retries are safe: they send the same `clientMsgId`, and the server accepts a used
   * code again only with that ID.
   * @param {string} code
   * @returns {Promise<Account>}
   */
  enter(code) {
    return this.#request('account.code', { code, clientMsgId: newId() }, { retryOn: OUTCOME_UNKNOWN });
  }

  /**
   * Changes the password and logs in again, because the change revokes all tokens. If the response to the change is
   * lost, the login with the new password shows whether the change took effect.
   * @param {string} token
   * @param {{user: string, password: string, newPassword: string, tenant?: string}} change
   * @returns {Promise<Account>}
   */
  async setPassword(token, { user, password, newPassword, tenant }) {
    const unknownOutcome = await this.#request('account.password', { password, newPassword }, { token }).then(
      () => undefined,
      (error) => (OUTCOME_UNKNOWN.has(error.name) ? error : Promise.reject(error)),
    );
    return this.logIn({ user, password: newPassword, tenant }).catch((error) =>
      Promise.reject(unknownOutcome ?? error),
    );
  }
  /** @param {string} token @param {{everywhere?: boolean}} [options] */
  async logOut(token, { everywhere } = {}) {
    await this.#request('account.logout', { all: everywhere }, { token });
  }
  /** @param {string} token @param {string} password */
  async remove(token, password) {
    await this.#request('account.delete', { password }, { token });
  }

  /**
   * Sends a request, and retries it while the server is busy.
   * @param {string} type
   * @param {Record<string, any>} fields
   * @param {{token?: string, retryOn?: Set<string>}} [options] `retryOn` lists further errors after which a retry is
   *   safe.
   * @returns {Promise<any>}
   */
  async #request(type, fields, { token, retryOn } = {}) {
    const end = performance.now() + RETRY_FOR_MS;
    for (;;) {
      const { type: kind, id: _, ...answer } = await this.#post(type, fields, token);
      if (kind !== 'error') return answer;
      const delay = answer.afterMs ?? RETRY_DELAY_MS;
      const isRetryable = answer.name === 'busy' || retryOn?.has(answer.name);
      if (!isRetryable || performance.now() + delay > end) throw new ParleyError(answer);
      await new Promise((done) => setTimeout(done, delay));
    }
  }

  /**
   * @param {string} type
   * @param {Record<string, any>} fields
   * @param {string} [token]
   * @returns {Promise<import('./internal.js').Frame>}
   */
  async #post(type, fields, token) {
    const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
    const href = httpUrlOf(this.#url, type);
    try {
      const body = encode(/** @type {any} */ (fields));
      const { response, text } = await withTimeout(TIMEOUT_MS, async (signal) => {
        const response = await fetch(href, { method: 'POST', headers, body, signal });
        return { response, text: await response.text() };
      });
      const answer = text.startsWith('{') ? decode(text)[0] : undefined;
      if (answer && (response.ok || answer.type === 'error')) return answer;
      return {
        type: 'error',
        name: 'unavailable',
        message: `${href}: the server responded with HTTP ${response.status}`,
        code: 402,
      };
    } catch (error) {
      // Node puts the reason in `cause`
      const { message, cause } = /** @type {{message: string, cause?: Error}} */ (error);
      return { type: 'error', name: 'offline', message: `${href}: ${cause?.message || message}`, code: 0 };
    }
  }
}

const login = object({ user, password: text, name: text, tenant: text });

/** @type {import('./arguments.js').Signatures} */
export const ACCOUNTS = {
  signUp: { who: login },
  logIn: { who: login },
  enter: { code: id },
  setPassword: {
    token: id,
    change: object({ user, password: text, newPassword: text, tenant: text }, { some: ['user'] }),
  },
  logOut: { token: id, options: options({ everywhere: flag }) },
  remove: { token: id, password: text },
};

checkArguments(Accounts, ACCOUNTS, 'reject');
