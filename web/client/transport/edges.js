// Edge discovery for clusters without a load balancer (docs/operations/clustering.md). Before each connect, the client
// asks the server for the best edge. If that server is down, the edges from its last response are tried in turn.
import { addressOf } from '../address.js';

/** @typedef {import('../internal.js').OpenWire} OpenWire */

const ANSWER_MS = 3000;

/**
 * @param {OpenWire} open
 * @param {string} region
 * @param {(url: string, options: {signal: AbortSignal}) => Promise<Response>} [ask]
 * @returns {OpenWire}
 */
export function withEdges(open, region, ask = (...args) => fetch(...args)) {
  /** @type {string[]} */
  let known = [];
  /**
   * Edges that sent nothing on the last attempt. The server may not know that this client cannot reach them.
   * @type {Set<string>}
   */
  const silent = new Set();
  const edgeFor = async (/** @type {string} */ url) => {
    const server = new URL('connect', url.replace(/^ws/, 'http'));
    if (region) server.searchParams.set('region', region);
    try {
      const answer = await ask(server.href, { signal: AbortSignal.timeout(ANSWER_MS) });
      const { edges = [] } = await answer.json();
      known = edges.map((/** @type {{url: string}} */ edge) => (edge.url === '/' ? url : addressOf(edge.url)));
    } catch {
      known.push(...known.splice(0, 1)); // rotate to the next edge
    }
    if (known.every((edge) => silent.has(edge))) silent.clear(); // all have failed: start over
    return known.find((edge) => !silent.has(edge)) ?? known[0] ?? url;
  };
  return (url, events) => {
    /** @type {import('../internal.js').Wire | undefined} */
    let wire;
    let isOver = false;
    const begin = (/** @type {string} */ edge) => {
      if (isOver) return;
      silent.add(edge);
      const text = (/** @type {string} */ frames) => {
        silent.delete(edge);
        events.text(frames);
      };
      wire = open(edge, { ...events, text });
    };
    edgeFor(url)
      .then(begin)
      .catch((error) => isOver || events.closed(1006, error.message)); // for example, ws:// from an HTTPS page
    return {
      send: (text) => wire?.send(text), // only called after `opened`
      close() {
        isOver = true;
        wire?.close();
      },
      get buffered() {
        return wire?.buffered ?? 0;
      },
    };
  };
}
