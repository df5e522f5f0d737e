// Storage has the address in its name: what is whole stays as it is.
/** @param {unknown} given also as people know it: https://HOST @returns {string} */
export function addressOf(given) {
  const [, scheme, end, host, path, rest] =
    /^(ws|http)(s?):\/\/([^/?#\s]+)([^?#\s]*?)\/*(\?\S*)?$/i.exec(String(given).trim()) ?? [];
  if (!scheme) throw new TypeError(`url: wss://HOST/v1/ws is expected, not ${given}`);
  return `ws${end.toLowerCase()}://${host}${path || '/v1/ws'}${rest ?? ''}`;
}
