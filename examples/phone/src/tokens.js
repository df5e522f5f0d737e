import { Accounts } from '@parley/client';

/** Returns true for a login link, which has a one-time code or a token. @param {string} text */
export const isLoginLink = (text) => /#(code|token)=/.test(text);

/**
 * Decodes a part of a JWT, or returns an empty object. Only the server verifies it.
 * @param {string} jwt
 * @param {0 | 1} part The header, or the claims.
 * @returns {{once?: boolean, sub?: string, iss?: string, tenant?: string}}
 */
function decode(jwt, part) {
  try {
    return JSON.parse(atob(jwt.split('.')[part].replaceAll('-', '+').replaceAll('_', '/'))) ?? {};
  } catch {
    return {};
  }
}

/** Returns undefined for an identity provider's token whose tenant only the server knows. @param {string} token */
export function tenantOf(token) {
  const { tenant, iss } = decode(token, 1);
  return tenant ?? (iss ? undefined : 'default');
}

/** Tokens with an unknown tenant are compared by their issuer. @param {string} a @param {string} b */
export function isSameTenant(a, b) {
  if (tenantOf(a) || tenantOf(b)) return tenantOf(a) === tenantOf(b);
  return decode(a, 1).iss === decode(b, 1).iss;
}

/**
 * Returns the user and the token for a login link, a one-time code or a token, or undefined for any other text.
 * @param {string} url
 * @param {string} text
 */
export async function redeem(url, text) {
  const jwt = text.replace(/\s/g, '').replace(/^.*#(code|token)=/, ''); // a terminal may have wrapped it
  const { sub } = decode(jwt, 1);
  if (typeof sub !== 'string') return undefined;
  return decode(jwt, 0).once ? new Accounts(url).enter(jwt) : { user: sub, token: jwt };
}
