// Finds the user ID of a token. An identity provider's token can have it in any claim (edge.token_user_claim), which
// only the server knows. The browser remembers the claim of each issuer, so that later tokens also work offline.
import { addressOf, httpUrlOf } from '../client/address.js';
import { ParleyError } from '../client/errors.js';
import { USER_ID } from '../client/view/names.js';
import { browserStorage, tryToStore } from './storage.js';
import { claimsOf } from './token.js';

const TIMEOUT_MS = 15000;
const OWN_CLAIMS = 'sub name iat nbf exp aud jti tenant rights device app'.split(' ');

/** @type {Map<string, string>} A copy of the remembered claims, because localStorage may be full. */
const learned = new Map();

/** @param {string} url @param {string} token */
const keyOf = (url, token) => `parley claim ${addressOf(url)} ${claimsOf(token).iss}`;

/** Returns a claim's value as a user ID, or ''. @param {unknown} value */
function idOf(value) {
  const text = Number.isInteger(value) ? String(value) : value;
  return typeof text === 'string' && USER_ID.test(text) ? text : '';
}

/** Returns true if a claim other than `sub` could have the user ID. @param {string} token */
export const isAmbiguous = (token) => Object.keys(claimsOf(token)).some((name) => !OWN_CLAIMS.includes(name));

/**
 * Returns the probable user ID of a token or one-time login code, or ''.
 * @param {string} url The server.
 * @param {string} token
 */
export function userOf(url, token) {
  const key = keyOf(url, token);
  const claims = claimsOf(token);
  const name = learned.get(key) ?? JSON.parse(browserStorage.getItem(key) ?? '"sub"');
  return idOf(claims[name]) || idOf(claims.sub);
}

/**
 * Asks the server about an ambiguous token, so that userOf() returns the right ID. Rejects only if there is no probable
 * ID either.
 * @param {string} url
 * @param {string} token
 */
export async function learnUser(url, token) {
  if (!isAmbiguous(token)) return;
  const response = await fetch(httpUrlOf(addressOf(url), 'ping'), {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
    .then((result) => result.json())
    .catch(({ message }) => ({ type: 'error', name: 'offline', message }));
  const guess = userOf(url, token);
  if (response.type === 'error' && !guess) throw new ParleyError(response);
  const [name] = Object.entries(claimsOf(token)).find(([, value]) => idOf(value) === response.token_user) ?? [];
  if (!name || response.token_user === guess) return;
  learned.set(keyOf(url, token), name);
  tryToStore(keyOf(url, token), name);
}
