// WebSockets first. Some networks let none through: after two that brought nothing the next way is by polls. But so is the way after
// a server that was away for a moment. Therefore a WebSocket is tried beside the polls. When it brings something, it takes their
// place: its owner is told `opened` once more, says hello by it, and has lost nothing.

/** @typedef {import('../internal.js').OpenWire} OpenWire */
/** @typedef {import('../internal.js').Wire} Wire */

const TRIES = 2;
/** When so many connections in a row have brought nothing, both ways were tried. */
export const ALL_WAYS = TRIES + 1;
const SLOW_MS = 5000; // one that hangs so long counts twice
const TRIAL_MS = 10000; // beside the polls, one is given up after so long
const AGAIN_MS = 2000; // pause before the first trial; it doubles …
const AGAIN_MAX_MS = 30 * 60000; // … up to this

/** @param {OpenWire} openSocket @param {OpenWire} openPoll @returns {OpenWire} */
export function withFallback(openSocket, openPoll) {
  let silent = 0; // WebSockets in a row that brought nothing
  let pause = AGAIN_MS;
  let tryAt = 0; // the next trial: it also comes when polls break off again and again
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
        silent = isHeard ? silent : Math.min(silent, TRIES - 1); // if nothing gets through, both take turns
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
        opened: () => socket.send('{"type":"ping"}'), // the answer is that a hello comes first: it got through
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
