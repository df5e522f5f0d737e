// Signs the JWTs with which users connect (docs/guides/authentication.md).
import { Buffer } from 'node:buffer';
import { createHmac } from 'node:crypto';

const EXPIRES_IN_S = 3600;

/** @param {object} value */
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** @type {typeof import('./index.js').signToken} */
export function signToken(secret, user, { expiresInS = EXPIRES_IN_S, ...claims } = {}) {
  if (typeof secret !== 'string' || secret.trim() === '') throw new TypeError('secret: must be the text of token.key');
  if (typeof user !== 'string' || !/^[!-~]{1,255}$/.test(user))
    throw new TypeError('user: must be 1 to 255 printable ASCII characters without spaces');
  if (!Number.isFinite(expiresInS) || expiresInS <= 0)
    throw new TypeError(`expiresInS: must be a positive number of seconds, got ${expiresInS}`);
  const iat = Math.floor(Date.now() / 1000);
  const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode({ ...claims, sub: user, iat, exp: iat + expiresInS })}`;
  return `${signed}.${createHmac('sha256', secret.trim()).update(signed).digest('base64url')}`;
}
