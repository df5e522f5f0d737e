// Performs the I/O for the session state machine (session.js): opens and closes the transport, fetches tokens and runs
// the session's timer. Used by engine.js and web/parley.js.
import { decode, encode } from './codec.js';

/**
 * @typedef {import('./session.js').Session} Session
 * @typedef {import('./internal.js').Action} Action
 * @typedef {import('./internal.js').Frame} Frame
 */

const TOKEN_TIMEOUT_MS = 30000;
const SHARED_LENGTH_MAX = 65536; // A longer frame is sent alone, so that an ack cannot take it over the size limit.
const SLEEP_MAX_MS = 3600000; // Longest timer delay to use. Browser timers overflow at 2^31 ms.

export class ConnectionDriver {
  session;
  #options;
  /** @type {import('./internal.js').Transport | null} */
  #transport = null;
  #isActing = false;
  #isClosed = false;
  /** @type {unknown} */
  #timer = null;

  /**
   * @param {Session} session
   * @param {import('./internal.js').DriverOptions} options
   */
  constructor(session, options) {
    this.session = session;
    this.#options = options;
  }

  /**
   * Runs a function on the session, then executes the actions that the session has queued.
   * @param {import('./internal.js').SessionUpdate} change
   */
  update(change) {
    const { clock } = this.#options;
    const session = this.session;
    if (this.#isClosed) return;
    change(session, clock.now());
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
    this.update((session, now) => session.tick(now, this.#transport?.buffered));
  }

  /** Disconnects permanently. No more actions are executed afterwards. */
  close() {
    this.update((session) => session.disconnect());
    this.#isClosed = true;
    this.#options.clock.clear(this.#timer);
  }

  /** @param {Action} action */
  #act(action) {
    if (action.do === 'token') this.#fetchToken();
    else if (action.do === 'open') this.#open();
    else if (action.do === 'write') this.#write(encode(action.frame));
    else if (action.do === 'drop') this.#drop();
    else this.#options.act(action);
  }

  /** @param {string} text One encoded frame. */
  #write(text) {
    const ack = text.length <= SHARED_LENGTH_MAX && this.session.takeAck(this.#options.clock.now());
    this.#transport?.send(ack ? `${encode(ack)}\n${text}` : text);
  }

  #drop() {
    this.#transport?.close();
    this.#transport = null;
  }

  #open() {
    const { url, open } = this.#options;
    const transport = open(url, {
      opened: () =>
        this.#transport === transport &&
        this.update((session, now) => session.opened(now, transport.isSocket, transport.inflates)),
      text: (text) => {
        if (this.#transport === transport)
          this.update((session, now) => {
            for (const frame of decode(text)) session.received(frame, now);
          });
      },
      closed: (code, reason) =>
        this.#transport === transport && this.update((session, now) => session.closed(code, reason, now)),
    });
    this.#transport = transport;
  }

  async #fetchToken() {
    const { token, clock } = this.#options;
    /** @type {unknown} */
    let timer;
    const timeout = new Promise(
      (_, fail) => (timer = clock.set(() => fail(new Error('the token callback timed out')), TOKEN_TIMEOUT_MS)),
    );
    // An identity provider's function may take any argument as the order to bypass its cache.
    const call = () => (this.session.isTokenRejected ? token({ rejected: true }) : token());
    try {
      const given = await Promise.race([Promise.resolve().then(call), timeout]);
      if (typeof given !== 'string' || !given) throw new Error('the token callback must return a non-empty string');
      this.update((session, now) => session.tokenGiven(given, now));
    } catch (error) {
      this.update((session, now) => session.tokenFailed(error instanceof Error ? error.message : String(error), now));
    } finally {
      clock.clear(timer);
    }
  }
}
