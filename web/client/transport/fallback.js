// Falls back from WebSocket to long polling, for networks that block WebSockets.
//
// After two WebSockets in a row deliver no data, the next connection uses long polling. A short server outage can also
// trigger this fallback, so the client keeps opening probe WebSockets while it polls. When a probe receives data, the
// probe replaces the polling transport. The caller gets a second `opened` event and sends `hello` again, and nothing
// is lost.
import { backoff } from '../backoff.js';

/** @typedef {import('../internal.js').OpenTransport} OpenTransport */
/** @typedef {import('../internal.js').Transport} Transport */

const TRIES = 2;
/** After this many consecutive failed connections, both transports have been tried. */
export const ALL_TRANSPORTS_TRIED = TRIES + 1;
const SLOW_MS = 5000; // a WebSocket that hangs this long counts as two failures
const PROBE_TIMEOUT_MS = 10000; // timeout of a WebSocket probe
const BACKOFF_BASE_MS = 2000; // delay before the first probe; doubles after each failure
const BACKOFF_CAP_MS = 30 * 60000;

/** @param {OpenTransport} openSocket @param {OpenTransport} openPoll @returns {OpenTransport} */
export function withFallback(openSocket, openPoll) {
  let silent = 0; // consecutive WebSockets that delivered no data
  let failedProbes = 0;
  const probeDelay = () => backoff(failedProbes, BACKOFF_BASE_MS, BACKOFF_CAP_MS);
  let probeAt = 0; // time of the next probe; it persists across polling reconnects
  return (url, events) => {
    let polls = silent >= TRIES;
    let begin = performance.now();
    let hasData = false;
    let isClosed = false;
    /** @type {Transport | undefined} */
    let probe;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const endProbe = () => {
      clearTimeout(timer);
      probe?.close();
      probe = undefined;
    };
    const over = () => {
      if (isClosed) return;
      isClosed = true;
      endProbe();
      if (polls)
        // If long polling also delivered no data, try a WebSocket next, so that the two transports alternate.
        silent = hasData ? silent : Math.min(silent, TRIES - 1);
      else silent = hasData ? 0 : silent + (performance.now() - begin > SLOW_MS ? TRIES : 1);
      if (!polls && hasData) failedProbes = 0;
      if (!polls) probeAt = performance.now() + probeDelay();
    };
    const text = (/** @type {string} */ frames) => {
      hasData = true;
      events.text(frames);
    };
    const closed = (/** @type {number} */ code, /** @type {string} */ reason) => {
      over();
      events.closed(code, reason);
    };
    let transport = (polls ? openPoll : openSocket)(url, { opened: events.opened, text, closed });

    const probeLater = () => {
      endProbe();
      failedProbes++;
      probeAt = performance.now() + probeDelay();
      timer = setTimeout(probeNow, probeDelay());
    };
    const probeNow = () => {
      timer = setTimeout(probeLater, PROBE_TIMEOUT_MS);
      probeAt = performance.now() + probeDelay();
      const socket = openSocket(url, {
        // Probe with a ping. Any response, even the expected `hello_first` error, shows that WebSockets work.
        opened: () => socket.send('{"type":"ping"}'),
        text: (frames) => (socket === transport ? text(frames) : takeOver(socket)),
        closed: (code, reason) => (socket === transport ? closed(code, reason) : probeLater()),
      });
      probe = socket;
    };
    const takeOver = (/** @type {Transport} */ socket) => {
      clearTimeout(timer);
      probe = undefined;
      transport.close();
      transport = socket;
      polls = hasData = false;
      silent = 0;
      begin = performance.now();
      events.opened();
    };
    if (polls) timer = setTimeout(probeNow, Math.max(0, probeAt - begin));
    return {
      send: (frame) => transport.send(frame),
      close() {
        over();
        transport.close();
      },
      get isSocket() {
        return transport.isSocket;
      },
      get inflates() {
        return transport.inflates;
      },
      get buffered() {
        return transport.buffered;
      },
    };
  };
}
