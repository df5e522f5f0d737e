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
async function fetchOk(path, { method = 'GET', code } = {}) {
  const response = await fetch(path, {
    method,
    headers: { 'X-Console-Key': location.hash.slice(1), ...(code && { 'X-Console-Code': code }) },
    referrerPolicy: 'same-origin', // without a referrer, a browser may send the origin of a POST request as "null"
    signal: AbortSignal.timeout(method === 'GET' ? TIMEOUT_MS : ACTION_TIMEOUT_MS),
  });
  if (response.ok) return response;
  const text = await response.text();
  if (Object.hasOwn(t.errors, text)) throw new Rejection(t.errors[/** @type {keyof typeof t.errors} */ (text)]);
  if (response.status === 403) throw new Rejection(t.wrongKey);
  if (response.status === 400) throw new Rejection(t.invalidUser);
  throw new Error(`${path}: HTTP ${response.status}`);
}

/** @type {(...request: Parameters<typeof fetchOk>) => Promise<string>} */
export const request = async (path, options) => (await fetchOk(path, options)).text();

/**
 * Returns a URL for a user's file, which the caller must revoke. The file's own type is ignored: an image element
 * recognizes the formats of photos, and a browser must never open the file as a document.
 * @param {string} path
 * @param {string} code
 */
export async function requestFile(path, code) {
  const bytes = await (await fetchOk(path, { code })).arrayBuffer();
  return URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
}
