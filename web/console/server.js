// Requests to the local HTTP server of `parley console`.
import { t } from './texts.js';

const TIMEOUT_MS = 20_000;
const ACTION_TIMEOUT_MS = 60_000; // an action has up to four steps

/** An error whose message is meant for the operator. */
export class Rejection extends Error {}

/** @param {unknown} error */
export const explain = (error) => (error instanceof Rejection ? error.message : t.failed);

/**
 * @param {string} path
 * @param {{ method?: 'GET' | 'POST', code?: string }} [options]
 */
export async function request(path, { method = 'GET', code } = {}) {
  const response = await fetch(path, {
    method,
    headers: { 'X-Console-Key': location.hash.slice(1), ...(code && { 'X-Console-Code': code }) },
    referrerPolicy: 'same-origin', // without a referrer, a browser may send the origin of a POST request as "null"
    signal: AbortSignal.timeout(method === 'GET' ? TIMEOUT_MS : ACTION_TIMEOUT_MS),
  });
  const text = await response.text();
  if (response.ok) return text;
  if (Object.hasOwn(t.errors, text)) throw new Rejection(t.errors[/** @type {keyof typeof t.errors} */ (text)]);
  if (response.status === 403) throw new Rejection(t.wrongKey);
  if (response.status === 400) throw new Rejection(t.invalidUser);
  throw new Error(`${path}: HTTP ${response.status}`);
}
