// Performs the I/O for the session state machine (session.js): opens and closes the transport, fetches tokens and runs
// the session's timer. Used by engine.js and web/parley.js.
import { decode, encode } from './codec.js';

/**
 * @typedef {import('./session.js').Session} Session
 * @typedef {import('./internal.js').Action} Action
 * @typedef {import('./internal.js').Frame} Frame
 */

const TOKEN_MS = 30000;
const SLEEP_MAX_MS = 3600000; // browser timers overflow at 2^31 ms

export class Line {
  #session;
  #o;
  /** @type {import('./internal.js').Wire | null} */
  #wire = null;
  #isActing = false;
  #isOver = false;
  /** @type {unknown} */
  #timer = null;

  /**
   * @param {Session} session
   * @param {{url: string, token: () => string | Promise<string>, open: import('./internal.js').OpenWire, clock:
   *   import('./internal.js').Clock, act: (action: Action) => void}} options `act` receives the actions that this
   *   class does not handle itself.
   */
  constructor(session, options) {
    this.#session = session;
    this.#o = options;
  }

  get online() {
    return this.#session.online;
  }
  get phase() {
    return this.#session.phase;
  }

  /**
   * Runs a function on the session, then executes the actions that the session has queued.
   * @param {(session: Session, now: number) => void} what
   */
  tell(what) {
    const { clock } = this.#o;
    const session = this.#session;
    if (this.#isOver) return;
    what(session, clock.now());
    if (this.#isActing) return; // re-entrant call: the loop below picks up the new actions
    this.#isActing = true;
    try {
      for (let actions = session.take(); actions.length > 0; actions = session.take())
        for (const action of actions) this.#act(action);
    } finally {
      this.#isActing = false;
    }
    clock.clear(this.#timer);
    if (session.due < Infinity)
      this.#timer = clock.set(() => this.tick(), Math.min(Math.max(0, session.due - clock.now()), SLEEP_MAX_MS));
  }

  tick() {
    this.tell((session, now) => session.tick(now, this.#wire?.buffered));
  }

  /** Disconnects permanently. No more actions are executed afterwards. */
  close() {
    this.tell((session) => session.disconnect());
    this.#isOver = true;
    this.#o.clock.clear(this.#timer);
  }

  /** @param {Action} action */
  #act(action) {
    if (action.do === 'token') this.#askToken();
    else if (action.do === 'open') this.#open();
    else if (action.do === 'write') this.#wire?.send(encode(action.frame));
    else if (action.do === 'drop') this.#drop();
    else this.#o.act(action);
  }

  #drop() {
    this.#wire?.close();
    this.#wire = null;
  }

  #open() {
    const { url, open } = this.#o;
    const wire = open(url, {
      opened: () => this.#wire === wire && this.tell((session, now) => session.opened(now)),
      text: (text) => {
        if (this.#wire === wire)
          this.tell((session, now) => decode(text).forEach((frame) => session.received(frame, now)));
      },
      closed: (code, reason) => this.#wire === wire && this.tell((session, now) => session.closed(code, reason, now)),
    });
    this.#wire = wire;
  }

  async #askToken() {
    const { token, clock } = this.#o;
    /** @type {unknown} */
    let timer;
    const late = new Promise(
      (_, fail) => (timer = clock.set(() => fail(new Error('the token callback timed out')), TOKEN_MS)),
    );
    try {
      const given = await Promise.race([Promise.resolve().then(token), late]);
      if (typeof given !== 'string' || !given) throw new Error('the token callback must return a non-empty string');
      this.tell((session, now) => session.tokenGiven(given, now));
    } catch (error) {
      this.tell((session, now) => session.tokenFailed(error instanceof Error ? error.message : String(error), now));
    } finally {
      clock.clear(timer);
    }
  }
}
