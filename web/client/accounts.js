// Accounts of a server that has its own (docs/accounts.md): what one asks before there is a token, and about one's password. Each is an
// HTTP request of its own.
import { addressOf } from './address.js';
import { decode, encode } from './codec.js';
import { ParleyError } from './errors.js';
import { newId } from './id.js';

/** @typedef {import('./index.js').Account} Account */

const ANSWER_MS = 30000;
const PATIENCE_MS = 30000; // a server that is busy is asked again for so long
const PAUSE_MS = 1000; // if it does not say when
const UNCLEAR = new Set(['offline', 'unavailable']); // it may have been done

export class Accounts {
  #url;

  /** @param {string} url */
  constructor(url) {
    this.#url = addressOf(url).replace(/^ws/, 'http');
  }

  async about() {
    const { accounts = false, loginOnly = false } = await this.#ask('about', {});
    return { accounts, signUp: accounts && !loginOnly };
  }
  /** @param {{user: string, password: string, name?: string, tenant?: string}} who @returns {Promise<Account>} */
  signUp({ user, password, name, tenant }) {
    return this.#ask('account.create', { user, password, name, tenant });
  }
  /** @param {{user: string, password: string, tenant?: string}} who @returns {Promise<Account>} */
  logIn({ user, password, tenant }) {
    return this.#ask('account.login', { user, password, tenant });
  }
  /** Only who asked first is answered again: the same id goes with each try. @param {string} code @returns {Promise<Account>} */
  enter(code) {
    return this.#ask('account.code', { code, clientMsgId: newId() }, { again: UNCLEAR });
  }

  // It ends all tokens, so there is a new one. Without a clear answer only a login tells which password counts.
  /** @param {string} token @param {{user: string, password: string, newPassword: string, tenant?: string}} change @returns {Promise<Account>} */
  async setPassword(token, { user, password, newPassword, tenant }) {
    const unclear = await this.#ask('account.password', { password, newPassword }, { token }).then(
      () => undefined,
      (error) => (UNCLEAR.has(error.name) ? error : Promise.reject(error)),
    );
    return this.logIn({ user, password: newPassword, tenant }).catch((error) => Promise.reject(unclear ?? error));
  }
  /** @param {string} token @param {{everywhere?: boolean}} [options] */
  async logOut(token, { everywhere } = {}) {
    await this.#ask('account.logout', { all: everywhere }, { token });
  }
  /** @param {string} token @param {string} password */
  async remove(token, password) {
    await this.#ask('account.delete', { password }, { token });
  }

  /**
   * @param {string} type @param {Record<string, any>} fields
   * @param {{token?: string, again?: Set<string>}} [options] again: errors after which the same request does no harm
   * @returns {Promise<any>}
   */
  async #ask(type, fields, { token, again } = {}) {
    const end = performance.now() + PATIENCE_MS;
    for (;;) {
      const { type: kind, id: _, ...answer } = await this.#post(type, fields, token);
      if (kind !== 'error') return answer;
      const pause = answer.afterMs ?? PAUSE_MS;
      const isPassing = answer.name === 'busy' || again?.has(answer.name);
      if (!isPassing || performance.now() + pause > end) throw new ParleyError(answer);
      await new Promise((done) => setTimeout(done, pause));
    }
  }

  /** @param {string} type @param {Record<string, any>} fields @param {string} [token] @returns {Promise<import('./internal.js').Frame>} */
  async #post(type, fields, token) {
    const headers = { 'Content-Type': 'application/json', ...(token && { Authorization: `Bearer ${token}` }) };
    const { href } = new URL(type, this.#url);
    try {
      const response = await fetch(href, {
        method: 'POST',
        headers,
        body: encode(/** @type {any} */ (fields)),
        signal: AbortSignal.timeout(ANSWER_MS),
      });
      const text = await response.text();
      const answer = text.startsWith('{') ? decode(text)[0] : undefined;
      if (answer && (response.ok || answer.type === 'error')) return answer;
      return {
        type: 'error',
        name: 'unavailable',
        message: `${href}: the server answered ${response.status}`,
        code: 402,
      }; // a proxy, and no edge
    } catch (error) {
      const { message, cause } = /** @type {{message: string, cause?: Error}} */ (error); // Node says in `cause` what is wrong
      return { type: 'error', name: 'offline', message: `${href}: ${cause?.message || message}`, code: 0 };
    }
  }
}
