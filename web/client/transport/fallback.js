// Falls back from WebSocket to long polling, for networks that block WebSockets.
//
// After two WebSockets in a row deliver no data, the next connection uses long polling. A short server outage has the
// same effect, so WebSockets are probed in the background while polling. When a probe receives data, it replaces the
// polling transport: the owner gets a second `opened` event and sends `hello` again, and nothing is lost.

/** @typedef {import('../internal.js').OpenWire} OpenWire */
/** @typedef {import('../internal.js').Wire} Wire */

const TRIES = 2;
/** After this many consecutive failed connections, both transports have been tried. */
export const ALL_WAYS = TRIES + 1;
const SLOW_MS = 5000; // a WebSocket that hangs this long counts as two failures
const TRIAL_MS = 10000; // timeout of a WebSocket probe
const AGAIN_MS = 2000; // delay before the first probe; doubles after each failure
const AGAIN_MAX_MS = 30 * 60000;

/** @param {OpenWire} openSocket @param {OpenWire} openPoll @returns {OpenWire} */
export function withFallback(openSocket, openPoll) {
  let silent = 0; // consecutive WebSockets that delivered no data
  let pause = AGAIN_MS;
  let tryAt = 0; // time of the next probe; it persists across polling reconnects
  return (url, events) => {
    let polls = silent >= TRIES;
    let begin = performance.now();
    let isHeard = false;
    let isOver = false;
    /** @type {Wire | undefined} */
    let trial;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    const endTrial = () => {
      clearTimeout(timer);
      trial?.close();
      trial = undefined;
    };
    const over = () => {
      if (isOver) return;
      isOver = true;
      endTrial();
      if (polls)
        silent = isHeard ? silent : Math.min(silent, TRIES - 1); // if both transports fail, they alternate
      else silent = isHeard ? 0 : silent + (performance.now() - begin > SLOW_MS ? TRIES : 1);
      if (!polls && isHeard) pause = AGAIN_MS;
      if (!polls) tryAt = performance.now() + pause;
    };
    const text = (/** @type {string} */ frames) => {
      isHeard = true;
      events.text(frames);
    };
    const closed = (/** @type {number} */ code, /** @type {string} */ reason) => {
      over();
      events.closed(code, reason);
    };
    let wire = (polls ? openPoll : openSocket)(url, { opened: events.opened, text, closed });

    const tryLater = () => {
      endTrial();
      pause = Math.min(2 * pause, AGAIN_MAX_MS);
      tryAt = performance.now() + pause;
      timer = setTimeout(tryNow, pause);
    };
    const tryNow = () => {
      timer = setTimeout(tryLater, TRIAL_MS);
      tryAt = performance.now() + pause;
      const socket = openSocket(url, {
        // Any response, even the expected `hello_first` error, shows that WebSockets work.
        opened: () => socket.send('{"type":"ping"}'),
        text: (frames) => (socket === wire ? text(frames) : takeOver(socket)),
        closed: (code, reason) => (socket === wire ? closed(code, reason) : tryLater()),
      });
      trial = socket;
    };
    const takeOver = (/** @type {Wire} */ socket) => {
      clearTimeout(timer);
      trial = undefined;
      wire.close();
      wire = socket;
      polls = isHeard = false;
      silent = 0;
      begin = performance.now();
      events.opened();
    };
    if (polls) timer = setTimeout(tryNow, Math.max(0, tryAt - begin));
    return {
      send: (frame) => wire.send(frame),
      close() {
        over();
        wire.close();
      },
      get buffered() {
        return wire.buffered;
      },
    };
  };
}
