// React Native's fetch returns a body only when it is complete, so an interrupted download would leave nothing to
// continue from. This one streams the body by requesting one range at a time.

const PIECE_BYTES = 256 * 1024;

/**
 * Implements as much of fetch as receiveRest() uses.
 * @param {any} url @param {any} options @returns {Promise<any>}
 */
export async function fetchInPieces(url, { signal, headers } = {}) {
  let at = Number(/\d+/.exec(headers.Range ?? '0')?.[0]);
  const request = () => fetch(url, { signal, headers: { Range: `bytes=${at}-${at + PIECE_BYTES - 1}` } });
  const first = await request();
  /** @type {Response | undefined} */
  let unread = first;
  let isLast = false;
  async function read() {
    if (isLast) return {};
    const response = unread ?? (await request());
    unread = undefined;
    if (response.status === 416) return {};
    if (response !== first && response.status !== 206) throw new Error(`the status is ${response.status}`);
    const value = new Uint8Array(await response.arrayBuffer());
    // On Android, Expo's fetch returns a truncated body without an error.
    if (value.length < Number(response.headers.get('Content-Length'))) throw new Error('the response is truncated');
    at += value.length;
    isLast = response.status === 200 || value.length < PIECE_BYTES;
    return { value };
  }
  return {
    status: first.status,
    headers: first.headers,
    text: () => first.text(),
    body: { getReader: () => ({ read }) },
  };
}
