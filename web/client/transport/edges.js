// Edge discovery for clusters without a load balancer (docs/operations/clustering.md). Before each connect, the client
// asks the server for the best edge. If that server is down, the edges from its last response are tried in turn.
import { addressOf, httpUrlOf } from '../address.js';
import { withTimeout } from '../timeout.js';

/** @typedef {import('../internal.js').OpenTransport} OpenTransport */

const TIMEOUT_MS = 3000;

/**
 * @param {OpenTransport} open
 * @param {string} region
 * @param {(url: string, options: {signal: AbortSignal}) => Promise<Response>} [fetcher]
 * @returns {OpenTransport}
 */
export function withEdges(open, region, fetcher = (...args) => fetch(...args)) {
  /** @type {string[]} */
  let known = [];
  /**
   * Edges that sent nothing on the last attempt. The client tracks them itself, because the server may not know that
   * they are unreachable from here.
   * @type {Set<string>}
   */
  const silent = new Set();
  const edgeFor = async (/** @type {string} */ url) => {
    const server = httpUrlOf(url, region ? `connect?region=${encodeURIComponent(region)}` : 'connect');
    try {
      const { edges = [] } = await withTimeout(TIMEOUT_MS, async (signal) =>
        (await fetcher(server, { signal })).json(),
      );
      known = edges.map((/** @type {{url: string}} */ edge) => (edge.url === '/' ? url : addressOf(edge.url)));
    } catch {
      known.push(...known.splice(0, 1)); // rotate to the next edge
    }
    if (known.every((edge) => silent.has(edge))) silent.clear(); // all have failed: start over
    return known.find((edge) => !silent.has(edge)) ?? known[0] ?? url;
  };
  return (url, events) => {
    /** @type {import('../internal.js').Transport | undefined} */
    let transport;
    let isClosed = false;
    const begin = (/** @type {string} */ edge) => {
      if (isClosed) return;
      silent.add(edge);
      const text = (/** @type {string} */ frames) => {
        silent.delete(edge);
        events.text(frames);
      };
      transport = open(edge, { ...events, text });
    };
    edgeFor(url)
      .then(begin)
      // Opening a transport can throw, for example for a ws:// URL on an HTTPS page.
      .catch((error) => isClosed || events.closed(1006, error.message));
    return {
      send: (text) => transport?.send(text), // only called after `opened`
      close() {
        isClosed = true;
        transport?.close();
      },
      get isSocket() {
        return transport?.isSocket;
      },
      get inflates() {
        return transport?.inflates;
      },
      get buffered() {
        return transport?.buffered ?? 0;
      },
    };
  };
}
