// A logout leaves a row `l/DEVICE` until the server has deleted the device's push registration.
import { httpUrlOf } from '../address.js';
import { backoff } from '../backoff.js';
import { CLOCK } from '../client.js';
import { ConnectionDriver } from '../connection.js';
import { isFull } from '../storage/full.js';
import { Session } from '../session.js';
import { mismatch, tenantOf } from '../tenant.js';
import { ALL_TRANSPORTS_TRIED } from '../transport/fallback.js';
import { retryIfDamaged } from './damage.js';
import { readRemoval, removalRow } from './registration.js';

/**
 * @typedef {{url: string, user: string, device: string, attempt: number, token: string, stuck?: boolean,
 *   storageTenant?: string} & import('./registration.js').Removal} Login `stuck` is true once neither the secret nor
 *   the token has sufficed.
 * @typedef {{url: string, user: string, token: string, tenant?: string}} CurrentLogin
 * @typedef {import('./index.js').LogoutResult} Result
 * @typedef {import('../internal.js').Put} Put
 * @typedef {import('../internal.js').Rows} Rows
 */

const TIMEOUT_MS = 5000;
const RETRY_BASE_MS = 5000;
const RETRY_CAP_MS = 300000;
/** @type {Result[]} */
const FAILURES = ['deletePushToken', 'pending']; // worst first

/** @param {Result[]} results */
const worstOf = (results) => FAILURES.find((one) => results.includes(one)) ?? 'done';
/** @param {Login} login @param {Login} [value] Omit it to delete the row. @returns {Put} */
const rowOf = ({ device }, value) => [`l/${device}`, value];
/** @param {Rows} rows @returns {Promise<Login[]>} */
const loginsIn = (rows) => rows.range('l/', 'l0');

/** @param {Omit<Login, 'attempt' | 'token'>} login @returns {Promise<'done' | 'pending' | 'unsupported'>} */
async function removeBySecret({ url, tenant, user, device, secret }) {
  const body = JSON.stringify({ tenant, user, device, secret });
  const headers = { 'Content-Type': 'application/json' };
  const controller = new AbortController();
  const timer = CLOCK.set(() => controller.abort(), TIMEOUT_MS); // unlike withTimeout(), it keeps a program running
  try {
    const request = { method: 'POST', headers, body, signal: controller.signal };
    const response = await fetch(httpUrlOf(url, 'push.remove'), request);
    const { type, name } = await response.json(); // a captive portal sends the status 200 too
    if (response.ok && type === 'done') return 'done';
    const isRefused = type === 'error' && ([400, 401, 404].includes(response.status) || name === 'unsupported');
    return isRefused ? 'unsupported' : 'pending';
  } catch {
    return 'pending';
  } finally {
    CLOCK.clear(timer);
  }
}

/**
 * Opens a short session, because `device.push` needs one.
 * @param {Login} login @param {import('../internal.js').OpenTransport} open
 * @returns {Promise<Result>}
 */
function removeByToken({ url, token, user, device, attempt }, open) {
  return new Promise((done) => {
    const end = (/** @type {Result} */ result) => {
      done(result);
      CLOCK.clear(timer);
      driver.close();
    };
    const timer = CLOCK.set(() => end('pending'), TIMEOUT_MS);
    const tokens = [token]; // the session asks again only if this one is invalid
    let failures = 0;
    /** @type {import('../internal.js').Act} */
    const act = (action) => {
      if (action.do === 'answer')
        end(action.frame.type === 'done' || action.frame.name === 'unsupported' ? 'done' : 'deletePushToken');
      if (action.do !== 'connection') return;
      if (action.error?.name === 'replaced') end('pending');
      else if (action.state === 'closed' || action.error?.name === 'no_token') end('deletePushToken');
      else if (action.state === 'offline' && ++failures === ALL_TRANSPORTS_TRIED) end('pending');
    };
    const session = new Session({ user, device, attempt, random: Math.random, wall: CLOCK.wall });
    const driver = new ConnectionDriver(session, { url, open, act, clock: CLOCK, token: () => tokens.pop() ?? '' });
    driver.update((_, now) => {
      session.request({ type: 'device.push' }, now);
      session.connect(now);
    });
  });
}

/** @param {Login} login @param {import('../internal.js').OpenTransport} open @returns {Promise<Result>} */
async function unregister(login, open) {
  const start = CLOCK.now();
  const result = login.secret ? await removeBySecret(login) : 'unsupported';
  if (result === 'done' && login.covered) return result;
  if (result !== 'pending') return removeByToken(login, open);
  // A proxy may forward only the socket. If the token fails, the secret can still succeed later.
  const hasTime = CLOCK.now() - start < TIMEOUT_MS / 2;
  return hasTime && (await removeByToken(login, open)) === 'done' ? 'done' : 'pending';
}

/** Keeps the login's data. @param {Rows} rows @param {string} url @param {string} user @returns {Promise<Result>} */
async function endRegistration(rows, url, user) {
  const { device, removal } = await readRemoval(rows);
  if (!device) return 'done';
  const result = removal.secret ? await removeBySecret({ url, user, device, ...removal }) : 'done';
  if (result === 'pending') return result;
  if (result === 'unsupported' || !removal.covered) return 'deletePushToken';
  // The server would reject the user's next registration with this secret.
  if (removal.secret) await rows.write({ put: [removalRow({ ...removal, secret: undefined })] });
  return 'done';
}

/** @param {unknown} error @returns {Login[]} */
function ignoreFull(error) {
  if (!isFull(error)) throw error;
  return [];
}

/** Returns false for a login that has never registered. @param {Login} login */
const mayBeRegistered = ({ secret, covered }) => Boolean(secret) || !covered;

/** One storage can serve several servers and tenants in turn. @param {Login} a @param {CurrentLogin} b */
const isSameUser = (a, b) =>
  a.user === b.user &&
  httpUrlOf(a.url, '') === httpUrlOf(b.url, '') &&
  !mismatch(a.storageTenant ?? a.tenant ?? tenantOf(a.token), b.tenant);

export class Logouts {
  #openRows;
  #open;
  /** @type {Map<string, Login>} By device ID. A storage in memory does not outlive its engine. */
  #unfinished = new Map();

  /** @param {() => Promise<Rows>} openRows @param {import('../internal.js').OpenTransport} open */
  constructor(openRows, open) {
    this.#openRows = openRows;
    this.#open = open;
  }

  /**
   * Replaces the user's data with the login, in one write. No engine may run. A full storage is erased first.
   * @param {Login} login @param {Pick<Rows, 'erase'>} closed The last engine's rows.
   */
  async begin(login, closed) {
    this.#unfinished.set(login.device, login);
    const replace = () =>
      this.#withRows(async (rows) => {
        const put = [...(await loginsIn(rows)), ...this.#unfinished.values()].map((one) => rowOf(one, one));
        await rows.write({ clear: [['', '~']], put, purge: true });
      });
    try {
      await replace();
    } catch (error) {
      if (!isFull(error)) throw error;
      await closed.erase();
      await replace().catch(ignoreFull); // the logout then continues only in this process
    }
  }

  /**
   * Tries each logout once, and returns the worst result.
   * @param {Rows} [rows] Those of a running engine.
   * @param {CurrentLogin} [current] That engine's login. Its token also serves earlier
   *   ones of the user on the same server.
   */
  async finish(rows, current) {
    for (const login of await this.#update([], rows).catch(ignoreFull)) this.#unfinished.set(login.device, login);
    /** @type {Put[]} */
    const put = [];
    const attempts = [...this.#unfinished.values()].map(async (login) => {
      const token = current && isSameUser(login, current) ? current.token : login.token;
      const result = await unregister({ ...login, token }, this.#open);
      if (result === 'done' || (result !== 'pending' && !mayBeRegistered(login))) put.push(this.#set(login));
      else if (result !== 'pending' && !login.stuck) put.push(this.#set(login, { ...login, token: '', stuck: true }));
      return result;
    });
    const results = await Promise.all(attempts);
    // A new client may have opened the storage meanwhile. It then repeats these logouts.
    if (put.length > 0) await this.#update(put, rows).catch(() => {});
    return worstOf(results);
  }

  /**
   * Removes the registration of the login that has the storage, and tries the logouts. No engine may run.
   * @param {string} url @param {string} user
   */
  endPush(url, user) {
    return this.#withRows(async (rows) => worstOf([await endRegistration(rows, url, user), await this.finish(rows)]));
  }

  /**
   * Retries the secrets for as long as the program runs. It leaves the rows to finish(), because opening the storage
   * could lock out the next client.
   */
  keepTrying(attempt = 0) {
    const logins = [...this.#unfinished.values()].filter(({ secret, stuck }) => secret && !stuck);
    if (logins.length === 0) return;
    const retry = async () => {
      const results = await Promise.all(logins.map(removeBySecret));
      if (results.includes('pending')) this.keepTrying(attempt + 1);
    };
    /** @type {any} */ (CLOCK.set(retry, backoff(attempt, RETRY_BASE_MS, RETRY_CAP_MS))).unref?.();
  }

  /**
   * Ends the logouts whose result was `deletePushToken`. Call it after a new registration, which has either taken over
   * their push token or has a new one.
   * @param {Rows} rows
   */
  async dropStuck(rows) {
    const put = (await loginsIn(rows)).filter(({ stuck }) => stuck).map((login) => this.#set(login));
    if (put.length > 0) await rows.write({ put });
  }

  /** @param {Login} login @param {Login} [value] Omit it to end the logout. */
  #set(login, value) {
    if (value) this.#unfinished.set(login.device, value);
    else this.#unfinished.delete(login.device);
    return rowOf(login, value);
  }

  /** Writes these rows, and returns the remaining logins. @param {Put[]} changes @param {Rows} [rows] @returns {Promise<Login[]>} */
  async #update(changes, rows) {
    if (!rows) return this.#withRows((opened) => this.#update(changes, opened));
    const put = [...changes];
    const [device] = await rows.get(['k/device']);
    if (!device) put.push(['k/user', undefined]); // opening has reserved the storage for this user again
    if (put.length > 0) await rows.write({ put, purge: true });
    return loginsIn(rows);
  }

  /** @template T @param {(rows: Rows) => Promise<T>} work */
  #withRows(work) {
    return retryIfDamaged(async () => {
      const rows = await this.#openRows();
      return work(rows).finally(() => rows.close());
    });
  }
}
