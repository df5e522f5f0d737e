// Verifies webhook requests, which are signed according to Standard Webhooks (docs/guides/webhooks.md).
import { Buffer } from 'node:buffer';
import { createHmac, timingSafeEqual } from 'node:crypto';
import { decode } from '../codec.js';
import { ParleyError } from '../errors.js';

const TOLERANCE_S = 300;

/** @param {string} reason */
const rejection = (reason) => new ParleyError({ name: 'unauthorized', message: `webhook: ${reason}` });

/** @param {any} headers A `Headers` object or a plain object. @param {string} name */
function headerOf(headers, name) {
  const value =
    typeof headers.get === 'function'
      ? headers.get(name)
      : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  if (!value) throw rejection(`the header ${name} is missing`);
  return String(value);
}

/** Decodes the secrets of a secret file, one per line. @param {string} secret */
function keysOf(secret) {
  const lines = typeof secret === 'string' ? secret.trim().split(/\s+/) : [''];
  const keys = lines.map((line) => Buffer.from(line.replace(/^whsec_/, ''), 'base64'));
  if (keys.some((key) => key.length === 0))
    throw new TypeError("secret: must be the text of the webhook's secret_file");
  return keys;
}

/** @type {typeof import('./index.js').verifyWebhook} */
export function verifyWebhook(secret, body, headers) {
  const keys = keysOf(secret);
  if (typeof body !== 'string' && !(body instanceof Uint8Array))
    throw new TypeError('body: must be the raw request body as a string or Buffer, not parsed JSON');
  const [id, time, signatures] = ['id', 'timestamp', 'signature'].map((name) => headerOf(headers, `webhook-${name}`));
  const given = signatures.split(' ').map((signature) => Buffer.from(signature));
  const isSigned = keys.some((key) => {
    const hash = createHmac('sha256', key).update(`${id}.${time}.`).update(body).digest('base64');
    const expected = Buffer.from(`v1,${hash}`);
    return given.some((signature) => signature.length === expected.length && timingSafeEqual(signature, expected));
  });
  if (!isSigned) throw rejection('the signature does not match; check the secret, and pass the body unchanged');
  const offset = Math.abs(Date.now() / 1000 - Number(time));
  if (!(offset <= TOLERANCE_S))
    throw rejection(`the timestamp is ${Math.round(offset)} s from the current time; the limit is ${TOLERANCE_S} s`);
  return /** @type {any} */ (decode(Buffer.from(body).toString().replaceAll('\n', ' '))[0]);
}
