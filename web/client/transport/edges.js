// Where no proxy spreads the clients (docs/run.md), the server says at each connect which edge is the best. If the one that is asked is
// away, those that it named last are tried in turn.
import { addressOf } from '../address.js';

/** @typedef {import('../internal.js').OpenWire} OpenWire */

const ANSWER_MS = 3000;

/** @param {OpenWire} open @param {string} region @param {(url: string, options: {signal: AbortSignal}) => Promise<Response>} [ask] @returns {OpenWire} */
export function withEdges(open, region, ask = (...args) => fetch(...args)) {
  /** @type {string[]} */
  let known = [];
  /** Those that brought nothing the last time: the server may not know that they cannot be reached from here. @type {Set<string>} */
  const silent = new Set();
  const edgeFor = async (/** @type {string} */ url) => {
    const server = new URL('connect', url.replace(/^ws/, 'http'));
    if (region) server.searchParams.set('region', region);
    try {
      const answer = await ask(server.href, { signal: AbortSignal.timeout(ANSWER_MS) });
      const { edges = [] } = await answer.json();
      known = edges.map((/** @type {{url: string}} */ edge) => (edge.url === '/' ? url : addressOf(edge.url)));
    } catch {
      known.push(...known.splice(0, 1)); // the next one
    }
    if (known.every((edge) => silent.has(edge))) silent.clear(); // none is better than another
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
      .catch((error) => isOver || events.closed(1006, error.message)); // as ws:// from a page with https
    return {
      send: (text) => wire?.send(text), // after `opened`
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
