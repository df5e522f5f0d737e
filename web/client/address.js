// Normalizes server URLs.
/**
 * Returns the WebSocket URL of a server. A complete URL is returned unchanged, because it is part of the storage name.
 * @param {unknown} given A WebSocket URL, or the short form https://HOST.
 * @returns {string}
 */
export function addressOf(given) {
  const [, scheme, end, host, path, rest] =
    /^(ws|http)(s?):\/\/([^/?#\s]+)([^?#\s]*?)\/*(\?\S*)?$/i.exec(String(given).trim()) ?? [];
  if (!scheme) throw new TypeError(`url: expected a URL like wss://HOST/v1/ws, got ${given}`);
  return `ws${end.toLowerCase()}://${host}${path || '/v1/ws'}${rest ?? ''}`;
}
