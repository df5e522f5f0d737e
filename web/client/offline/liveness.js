// A socket can die unnoticed while the app is suspended. This checks it when the user or a notification wakes the app.
// It also keeps the expiry timer from polling the clock in the background.
import { CHECK_MS } from '../expiry.js';

const DOUBT_MS = 5000; // after this much silence, the connection is not `live` until the server has responded
const DEAD_MS = 40000; // the heartbeat allows less silence, so the timers were frozen
const BACKGROUND_CHECK_MS = 3600000; // frames and connection attempts read the clock in between

export class Liveness {
  isInDoubt = false;
  #context;
  #engine;
  #receivedAt = { now: 0, wall: 0 };

  /** @param {import('../internal.js').OfflineContext} context @param {import('../engine.js').Engine} engine */
  constructor(context, engine) {
    this.#context = context;
    this.#engine = engine;
    this.activityChanged('inactive');
  }

  /** @param {import('../internal.js').Activity} activity */
  activityChanged(activity) {
    const { expiry } = this.#context;
    expiry.checkMs = activity === 'active' ? CHECK_MS : BACKGROUND_CHECK_MS;
    expiry.check();
  }

  /** Call it for each frame from the server. */
  received() {
    const { clock } = this.#context;
    this.#receivedAt = { now: clock.now(), wall: clock.wall() };
    this.#setDoubt(false);
    this.#context.expiry.check();
  }

  /** Probes the connection, or replaces it. Without a connection, it skips the backoff. */
  check() {
    const { clock, updateSession, expiry } = this.#context;
    expiry.check();
    // The monotonic clock stops while a phone sleeps.
    const silenceMs = Math.max(clock.now() - this.#receivedAt.now, clock.wall() - this.#receivedAt.wall);
    updateSession((session, now) => {
      if (session.online && silenceMs > DEAD_MS) session.lost(now);
      session.networkChanged(now);
    });
    if (this.#context.isOnline() && silenceMs >= DOUBT_MS) this.#setDoubt(true);
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ state }) {
    if (state !== 'online') this.isInDoubt = false;
    this.#context.expiry.check();
  }

  /** @param {boolean} isInDoubt */
  #setDoubt(isInDoubt) {
    if (isInDoubt === this.isInDoubt) return;
    this.isInDoubt = isInDoubt;
    if (this.#engine.connection.live) this.#context.emit('connection', this.#engine.connection);
  }
}
