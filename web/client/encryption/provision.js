// Creates a user's keys from a backend. It uses HTTP, so that the user does not appear online.
import { addressOf, httpUrlOf } from '../address.js';
import { decode, encode } from '../codec.js';
import { ParleyError } from '../errors.js';
import { withTimeout } from '../timeout.js';
import { startThread } from './thread.js';

const TIMEOUT_MS = 30000;

/** @param {string} href @param {string} token @param {any} fields */
async function post(href, token, fields) {
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  const [response] = await withTimeout(TIMEOUT_MS, async (signal) =>
    decode(await (await fetch(href, { method: 'POST', headers, body: encode(fields), signal })).text()),
  ).catch((error) => {
    throw new ParleyError({ name: 'offline', message: `${href}: ${(error.cause ?? error).message}` });
  });
  if (response.type === 'error') throw new ParleyError(/** @type {any} */ (response));
  return response;
}

/** @param {Pick<import('../index.js').Options, 'url' | 'user' | 'token'>} who @param {string} recoveryKey */
export async function provision({ url, user, token }, recoveryKey) {
  const [server, bearer] = [addressOf(url), await token()];
  /** @type {import('../internal.js').Ask} */
  const ask = (type, fields) => post(httpUrlOf(server, type), bearer, fields);
  const [own] = (await ask('keys.query', {})).members;
  if (own.user !== user)
    throw new ParleyError({ name: 'wrong_user', message: `the token is for ${own.user}, not for ${user}` });
  if (own.identity) return false;
  const { device, stop } = startThread({ ask, load: async () => undefined, list: async () => [] });
  try {
    await device.open(user);
    return await device.provision(recoveryKey);
  } finally {
    stop();
  }
}
