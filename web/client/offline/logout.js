// A logout leaves a row `l/DEVICE` until the server has deleted the device's push registration.
import { CLOCK } from '../client.js';
import { ConnectionDriver } from '../connection.js';
import { Session } from '../session.js';
import { ALL_TRANSPORTS_TRIED } from '../transport/fallback.js';
import { retryIfDamaged } from './damage.js';

/**
 * @typedef {{url: string, user: string, device: string, attempt: number, token: string}} Login
 * @typedef {import('./index.js').LogoutResult} Result
 * @typedef {import('../internal.js').Put} Put
 * @typedef {import('../internal.js').Rows} Rows
 */

const TIMEOUT_MS = 5000;
/** @type {Result[]} */
const FAILURES = ['deletePushToken', 'pending']; // worst first

/** @param {Login} login @param {Login} [value] Omit it to delete the row. @returns {Put} */
const rowOf = ({ device }, value) => [`l/${device}`, value];
/** @param {Rows} rows @returns {Promise<Login[]>} */
const loginsIn = (rows) => rows.range('l/', 'l0');

/**
 * Opens a short session, because `device.push` needs one.
 * @param {Login} login @param {import('../internal.js').OpenTransport} open
 * @returns {Promise<Result>}
 */
function unregister({ url, token, ...login }, open) {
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
    const session = new Session({ ...login, random: Math.random, wall: CLOCK.wall });
    const driver = new ConnectionDriver(session, { url, open, act, clock: CLOCK, token: () => tokens.pop() ?? '' });
    driver.update((_, now) => {
      session.request({ type: 'device.push' }, now);
      session.connect(now);
    });
  });
}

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

  /** Replaces the user's data with the login, in one write. No engine may run. @param {Login} login */
  begin(login) {
    this.#unfinished.set(login.device, login);
    return this.#withRows(async (rows) => {
      const put = [...(await loginsIn(rows)), login].map((one) => rowOf(one, one));
      await rows.write({ clear: [['', '~']], put, purge: true });
    });
  }

  /** Tries each logout once, and returns the worst result. @param {Rows} [rows] Those of a running engine. */
  async finish(rows) {
    for (const login of await this.#update([], rows)) this.#unfinished.set(login.device, login);
    const logins = [...this.#unfinished.values()];
    const results = await Promise.all(logins.map((login) => unregister(login, this.#open)));
    const ended = logins.filter((_, i) => results[i] !== 'pending');
    for (const { device } of ended) this.#unfinished.delete(device);
    // A new client may have opened the storage meanwhile. It then repeats these logouts.
    if (ended.length > 0) await this.#update(ended, rows).catch(() => {});
    return FAILURES.find((one) => results.includes(one)) ?? 'done';
  }

  /** Deletes these logins, and returns the others. @param {Login[]} ended @param {Rows} [rows] @returns {Promise<Login[]>} */
  async #update(ended, rows) {
    if (!rows) return this.#withRows((opened) => this.#update(ended, opened));
    const put = ended.map((login) => rowOf(login));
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
