// Requests that one makes without a connection: to log in, and for one's account (docs/accounts.md).

import { t } from './texts.js';

const TRIES = 6; // of what the server had no time for
const PAUSE_MS = 2000; // if it does not say how long
const LATER = new Set(['busy', 'rate_limited', 'unavailable']);

/** @typedef {{name: string, message: string, after_ms?: number}} Refusal */
/** @typedef {{user: string, token: string}} Account */

/** @param {string} type @param {Record<string, unknown>} fields @param {string} [token] */
async function once(type, fields, token) {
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
 * waits: called with the seconds until the next attempt, while the server takes no more.
 * @param {string} type @param {Record<string, unknown>} fields @param {{token?: string, waits?: (seconds: number, why: Refusal) => void}} [options]
 * @returns {Promise<any>} rejects with a Refusal
 */
export async function request(type, fields, { token, waits = () => {} } = {}) {
  for (let n = 1; ; n++) {
    try {
      return await once(type, fields, token);
    } catch (error) {
      const why = /** @type {Refusal} */ (error);
      if (!LATER.has(why.name) || n === TRIES) throw why;
      for (let seconds = Math.ceil((why.after_ms || PAUSE_MS) / 1000); seconds > 0; seconds--) {
        waits(seconds, why);
        await new Promise((done) => setTimeout(done, 1000));
      }
    }
  }
}

/** Can one log in with a password here, and sign up? */
export const hasAccounts = () =>
  once('about', {}).then(
    ({ accounts = false, login_only = false }) => ({ accounts, signUp: accounts && !login_only }),
    () => ({ accounts: false, signUp: false }),
  );
