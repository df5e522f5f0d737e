// Normalizes server URLs.
/**
 * Returns the WebSocket URL of a server. The name of the client's local storage is derived from this URL and must stay
 * the same. A complete WebSocket URL is therefore kept as given, except for its scheme's case and trailing slashes.
 * @param {unknown} given A WebSocket URL, or the short form https://HOST.
 * @returns {string}
 */
export function addressOf(given) {
  const [, scheme, end, host, path, rest] =
    /^(ws|http)(s?):\/\/([^/?#\s]+)([^?#\s]*?)\/*(\?\S*)?$/i.exec(String(given).trim()) ?? [];
  if (!scheme) throw new TypeError(`url: expected a URL like wss://HOST/v1/ws, got ${given}`);
  return `ws${end.toLowerCase()}://${host}${path || '/v1/ws'}${rest ?? ''}`;
}

/**
 * Resolves an absolute URL, an absolute path or a request name against the server's address, and returns an HTTP URL.
 * The URL class of React Native does not resolve relative URLs correctly.
 * @param {string} address The result of addressOf().
 * @param {string} target
 */
export function httpUrlOf(address, target) {
  if (/^https?:\/\//i.test(target)) return target;
  const [, origin, folder] = /^ws(s?:\/\/[^/]+)([^?]*\/)/.exec(address) ?? [];
  return `http${origin}${target.startsWith('/') ? '' : folder}${target}`;
}
