// Reads the claims of a token. Only the server verifies them.

/**
 * @param {string} token
 * @returns {{sub?: unknown, exp?: number, tenant?: string, iss?: string}}
 */
export function claimsOf(token) {
  try {
    return JSON.parse(atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));
  } catch {
    return {};
  }
}
/**
 * Returns the user ID in a token or one-time login code.
 * @param {string} token
 * @returns {string} '' if the token is malformed.
 */
export function userOf(token) {
  const { sub } = claimsOf(token);
  return typeof sub === 'string' ? sub : '';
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
