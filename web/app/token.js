// Reads the claims of a token. Only the server verifies them.

/** Turns integers that a Number would round, such as 64-bit user IDs, into strings. @param {string} json */
const quoteLongIntegers = (json) =>
  json.replace(/"(\\.|[^"\\])*"|[\w.+-]+/g, (value) => (/^-?\d{16,}$/.test(value) ? `"${value}"` : value));

/**
 * @param {string} token
 * @returns {Record<string, unknown> & {exp?: number, iat?: number, tenant?: string, iss?: string}}
 */
export function claimsOf(token) {
  try {
    return JSON.parse(quoteLongIntegers(atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')))) ?? {};
  } catch {
    return {};
  }
}

export const tenantOf = (/** @type {string} */ token) => claimsOf(token).tenant || 'default';

/**
 * Returns a name that is equal only for tokens of one tenant. Without the claim, only the server knows the tenant of an
 * identity provider's token, so its issuer stands for it.
 * @param {string} token
 */
export function tenantOrIssuerOf(token) {
  const { tenant, iss } = claimsOf(token);
  return !tenant && iss ? `issuer ${iss}` : tenantOf(token);
}
