// The connection state machine: login, reconnect with backoff, heartbeat, token refresh and inbox acknowledgements. It
// does no I/O, and time and randomness are injected, so tests can simulate long network failures quickly. connection.js
// executes the actions that it returns.
//
//    closed ──connect──> token ──> opening ──> greeting ──> online
//                          ^                                  │ any loss
//                          └────────── waiting <──────────────┘
//
// When a WebSocket takes over from long polling, the phase goes from online back to greeting without notifying the
// application.
import { jitteredBackoff } from './backoff.js';
import { claimsOf, expiryOf } from './codec.js';
import { Requests } from './requests.js';
import { Watchdog } from './watchdog.js';

/**
 * @typedef {import('./internal.js').Action} Action
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {import('./internal.js').Cursor} Cursor
 * @typedef {'closed' | 'token' | 'opening' | 'greeting' | 'online' | 'waiting'} Phase
 */

// The default error message for a failed connection. Browsers hide the actual reason from scripts; Node reports it.
const NO_REASON = 'cannot connect to the server; see the browser console for the reason';
const REQUIRED_FEATURE = 'remove_reactions'; // the newest feature that every supported server has
const TOO_OLD = 'the server is too old for this SDK; upgrade it to 2.0.0 or later, and finalize the upgrade';
const BACKOFF_BASE_MS = 200;
const BACKOFF_CAP_MS = 10000;
export const STEADY_MS = 5000; // a connection that lasts this long resets the backoff
const WELCOME_MS = 10000;
// Timeout for `welcome` while the server's disk is full, because the server delays `welcome` until there is space.
const FULL_WELCOME_MS = 120000;
const ACK_MS = 50;
const ACK_QUIET_MS = 5000;
const ACK_ENTRIES = 32;
const REFRESH_MS = 60000; // a token is refreshed this long before it expires
// Heartbeat timing. After `quiet` ms without data, the client sends a ping. If no data arrives within another
// `answer` ms, the connection counts as dead. Even if timers fire late, a dead connection is detected within 10 s
// while the user is active, and within 30 s otherwise.
const HEARTBEAT_ACTIVE = { quiet: 3000, answer: 5000 };
const HEARTBEAT_IDLE = { quiet: 15000, answer: 10000 };
// The pong timeout is at least SLOW times as long as `welcome` took to arrive. This allows for slow networks.
const SLOW = 2;

/** @type {Record<Phase, Phase[]>} */
const MOVES = {
  closed: ['token', 'opening'],
  token: ['opening', 'waiting', 'closed'],
  opening: ['greeting', 'waiting', 'closed'],
  greeting: ['online', 'waiting', 'closed'],
  online: ['greeting', 'waiting', 'closed'],
  waiting: ['token', 'opening', 'closed'],
};

export class Session {
  /** @type {Phase} */
  #phase = 'closed';
  /** @type {Action[]} */
  #actions = [];
  #user;
  #device;
  #features;
  #name;
  #random;
  #wall;
  #background;
  #tenant;
  #token = '';
  isTokenRejected = false; // the server has rejected a token since the last one was given
  #tokenExpiresAt = Infinity; // token expiry time, on the server's clock
  #skewMs = 0; // the server's time minus this device's time
  #refreshAt = Infinity; // when to refresh the token while online
  /** @type {Cursor | null} The position that is persisted on the device. */
  #stored;
  /** @type {Cursor | null} The position of the last entry passed on to the caller, which may not be persisted yet. */
  #received;
  #seenHere = 0; // the highest inbox_seq received on this connection; acks must not exceed it
  #acked = 0;
  #ackAt = Infinity;
  #ackSharesFrom = 0; // from this time on, a pending ack goes with any other request
  #urgentUpto = 0; // the inbox_seq of the newest entry whose ack must not wait for ACK_QUIET_MS
  #isSocket = false;
  #welcomedUser = '';
  #helloToken = '';
  #welcomedToken = '';
  #sendsEarly = false; // requests may follow this connection's `hello` at once
  #watchdog = new Watchdog();
  #attempt;
  #failures = 0;
  #openedAt = 0;
  #onlineSince = 0;
  #dueAt = Infinity; // deadline of the current phase
  #reconnectAt = 0; // earliest reconnect time, as requested by the server
  #waitMs = 0; // delay before the next attempt
  /** @type {import('./internal.js').Activity} */
  #activity = 'inactive';
  #lastReceivedAt = 0;
  #pingedAt = 0; // when the outstanding ping was sent; 0 if there is none
  #isSending = false; // the transport still has unsent data
  #welcomeTook = 0;
  // The inbox_seq of the next expected entry, if the last pong showed that the server has this entry. Otherwise 0.
  #missingSeq = 0;
  #nextId = 1;
  #requests = new Requests(
    (action) => this.#actions.push(action),
    (n) => this.#backoff(n),
  );
  #live = false;
  /** @type {import('./index.js').ConnectionState} The state last reported to the application. */
  #reportedState = 'closed';
  /** @type {import('./index.js').ErrorData | undefined} */
  #error;

  /** @param {import('./internal.js').SessionOptions} options */
  constructor({
    user = '',
    device,
    name,
    random,
    wall,
    attempt = 0,
    cursor = null,
    background,
    tenant,
    threads,
    features = ['state', 'edits', 'requests', 'channels', 'streams', 'events', 'previews', 'backlog'],
  }) {
    this.#features = threads ? [...features, 'threads'] : features;
    this.#user = user;
    this.#device = device;
    this.#name = name;
    this.#random = random;
    this.#wall = wall;
    this.#background = background;
    this.#tenant = tenant;
    this.#attempt = attempt;
    this.#stored = cursor;
    this.#received = cursor && { ...cursor };
  }

  get online() {
    return this.#phase === 'online';
  }
  get phase() {
    return this.#phase;
  }
  /** @returns {import('./internal.js').SendMode} */
  get sendMode() {
    if (this.online) return 'pipelined';
    return this.#phase === 'greeting' && this.#sendsEarly ? 'early' : 'none';
  }
  /** What another session needs to log in as this device. */
  get login() {
    return { device: this.#device, attempt: this.#attempt, token: this.#isTokenTrusted ? this.#token : '' };
  }
  get #isTokenTrusted() {
    return this.#tenant?.trusts(this.#token) ?? true;
  }
  /** Returns the actions queued since the last call. */
  take() {
    return this.#actions.splice(0);
  }

  /**
   * Returns the pending `ack`, if any, which the caller must put into the WebSocket message that it is about to send.
   * A burst of requests carries only one ack per ACK_MS, because acks count towards the rate limit.
   * @param {number} now
   * @returns {Frame | undefined}
   */
  takeAck(now) {
    return this.#isSocket && now >= this.#ackSharesFrom && this.#hasAck() ? this.#ack(now) : undefined;
  }

  // ---- calls from the application ----

  /** @param {number} now */
  connect(now) {
    if (this.#phase === 'closed') this.#begin(now);
  }

  /** @param {import('./index.js').ErrorData} [error] */
  disconnect(error) {
    if (this.#phase === 'closed') return;
    if (this.#isSocket && this.#hasAck()) this.sendFrame({ type: 'ack', inboxSeq: this.#ackable() });
    this.#leave();
    this.#move('closed');
    this.#reportState(error);
  }

  /** Also discards the token, so that the next connect() fetches a new one. @param {import('./index.js').ErrorData} error */
  refuse(error) {
    this.#token = '';
    this.disconnect(error);
  }

  /**
   * Skips the backoff delay, for example when the network is back or the user has returned.
   * @param {number} now
   */
  hurry(now) {
    this.#background?.reset();
    if (this.#phase !== 'waiting' || this.#reconnectAt > now) return;
    this.#failures = 0;
    this.#begin(now);
  }

  /**
   * Checks that the connection has survived a change of network, or reconnects at once.
   * @param {number} now
   */
  networkChanged(now) {
    if (this.online) this.#probe(now);
    else if (this.#phase === 'opening' || this.#phase === 'greeting')
      this.#dueAt = Math.min(this.#dueAt, now + this.#watchdog.timeoutMs);
    else this.hurry(now);
  }

  /**
   * Drops the connection because the device went offline.
   * @param {number} now
   */
  lost(now) {
    if (this.#phase !== 'waiting' && this.#phase !== 'closed') this.#retry(now);
  }

  /** @param {import('./internal.js').Activity} activity @param {number} now */
  setActivity(activity, now) {
    const isNew = activity !== this.#activity;
    this.#activity = activity;
    if (this.#background?.activityChanged(activity)) this.connect(now);
    if (!this.online) return;
    if (isNew) this.#ackSharesFrom = now; // the ack's timer may never fire in the background
    if (isNew) this.sendFrame({ type: 'state', state: activity });
    if (activity === 'active' && isNew) this.#ping(now);
  }

  /**
   * Sends a frame if online, without retries.
   * @param {Frame} frame
   */
  sendFrame(frame) {
    if (this.online) this.#actions.push({ do: 'write', frame });
  }

  /**
   * Sends a request and retries it until there is a final response.
   * @param {Frame} frame
   * @param {number} now
   * @param {import('./attempts.js').Attempts} [attempts] Is told about each attempt and each error.
   * @param {number} [ageMs] How long the request has waited in the outbox.
   * @returns {number} The key that identifies the request in `answer` actions and in forget().
   */
  request(frame, now, attempts, ageMs = 0) {
    const key = this.#nextId++;
    this.#requests.add(key, frame, now - ageMs, attempts);
    this.#sendRequests(now);
    return key;
  }
  /** @param {number} key */
  forget(key) {
    this.#requests.forget(key);
  }
  /** Holds a request until retryNow(). @param {number} key */
  hold(key) {
    this.#requests.release(key, Infinity);
  }
  /** Retries a delayed request at once. @param {number} key @param {number} now */
  retryNow(key, now) {
    this.#requests.release(key);
    this.#sendRequests(now);
  }

  /** @param {number} now */
  #sendRequests(now) {
    if (this.sendMode === 'none') return;
    const queued = this.#actions.length;
    this.#requests.send(now, !this.online);
    if (this.#actions.length > queued) this.#expectResponse(now);
  }

  /**
   * Records that everything up to this cursor is persisted and may be acknowledged.
   * @param {Cursor} cursor
   * @param {number} now
   */
  stored(cursor, now) {
    this.#stored = { ...cursor };
    this.#wantAck(now);
  }

  // ---- external events ----

  /** @param {string} token @param {number} now */
  tokenGiven(token, now) {
    this.#token = token;
    this.isTokenRejected = false;
    this.#tokenExpiresAt = expiryOf(token);
    if (this.#phase === 'token') return this.#open(now);
    if (!this.online) return;
    if (!this.#isTokenTrusted) return this.#retry(now, undefined, true); // only `welcome` names its tenant
    this.#planRefresh(now);
    this.request({ type: 'refresh', token }, now);
  }

  /** @param {string} message @param {number} now */
  tokenFailed(message, now) {
    const error = { name: 'no_token', message, code: 0 };
    if (this.#phase === 'token') this.#retry(now, error);
    else if (this.online) this.#refreshAt = now + this.#backoff(6);
  }

  /**
   * Sends `hello` on a transport that has just opened, or that has replaced the current one.
   * @param {number} now
   * @param {boolean} [isSocket] False for long polling, which receives nothing while an ack is pending.
   * @param {boolean} [inflates] The transport can read compressed messages.
   */
  opened(now, isSocket = false, inflates = false) {
    if (this.#phase !== 'opening' && this.#phase !== 'greeting' && this.#phase !== 'online') return;
    this.#isSocket = isSocket;
    let due = this.#dueAt;
    if (this.#phase !== 'opening') {
      this.#resetBackoff(now);
      this.#resetConnectionState();
      due = now + WELCOME_MS;
    }
    if (this.#phase !== 'greeting') this.#move('greeting');
    this.#dueAt = due;
    this.#lastReceivedAt = this.#openedAt = now;
    this.#attempt = Math.max(this.#wall(), this.#attempt + 1);
    this.#actions.push({ do: 'attempt', attempt: this.#attempt });
    const frame = {
      type: 'hello',
      id: this.#nextId++,
      token: this.#token,
      device: this.#device,
      cursor: this.#stored ?? undefined,
      features: inflates ? [...this.#features, 'deflate'] : this.#features,
      client: this.#name,
      attempt: this.#attempt,
      state: this.#activity,
    };
    this.#actions.push({ do: 'write', frame });
    // With another user's token, the requests would run as that user before `welcome` reveals the mistake.
    const isSameUser = this.#stored !== null && claimsOf(this.#token).sub === this.#user;
    this.#sendsEarly = isSocket && this.#isTokenTrusted && (isSameUser || this.#token === this.#welcomedToken);
    this.#helloToken = this.#token;
    this.#sendRequests(now);
  }

  /** @param {number} code @param {string} reason @param {number} now */
  closed(code, reason, now) {
    if (this.#phase !== 'opening' && this.#phase !== 'greeting' && this.#phase !== 'online') return;
    const silent = this.#phase === 'opening' ? { name: 'closed', message: NO_REASON, code: 0 } : undefined;
    const error = this.#error ?? (reason ? { name: 'closed', message: reason, code } : silent);
    const kind = Math.floor(code / 100);
    if (kind === 40)
      return this.disconnect(error ?? { name: 'closed', message: `connection closed with code ${code}`, code });
    if (kind === 43) this.#token = '';
    if (kind === 43 && error?.name !== 'banned') this.isTokenRejected = true;
    if (code === 1009) this.#requests.failLargest();
    this.#retry(now, error, kind === 42);
  }

  /** @param {Frame} frame @param {number} now */
  received(frame, now) {
    if (this.#phase !== 'greeting' && this.#phase !== 'online') return;
    this.#lastReceivedAt = now;
    this.#pingedAt = 0;
    this.#background?.received();
    const isProbed = this.#watchdog.hasPinged;
    this.#watchdog.received(now);
    this.#handle(frame, now, isProbed);
    if (frame.type !== 'pong') this.#expectResponse(now);
  }

  /**
   * @param {Frame} frame @param {number} now
   * @param {boolean} isProbed The watchdog's pongs can be too close together to show that an entry is lost.
   */
  #handle(frame, now, isProbed) {
    switch (frame.type) {
      case 'welcome':
        if (!frame.features?.includes(REQUIRED_FEATURE))
          return this.refuse({ name: 'unsupported', message: TOO_OLD, code: 303 });
        this.#requests.features = frame.features;
        return this.online ? this.#welcomeAgain(frame, now) : this.#welcome(frame, now);
      case 'resync':
        return this.#resync(frame);
      case 'message':
        return this.#entry(frame, now);
      case 'state':
        return this.#state(frame);
      case 'live':
        this.#actions.push({ do: 'inbox', frame });
        this.#live = true;
        return;
      case 'reconnect':
        this.#reconnectAt = now + (frame.afterMs ?? 0) + this.#random() * (frame.jitterMs ?? 0);
        return;
      case 'pong':
        return isProbed ? undefined : this.#checkHead(frame.inboxHead ?? 0, now);
      case 'posts':
      case 'typing':
      case 'chat.event':
      case 'stream.piece':
      case 'read.by':
        return void this.#actions.push({ do: 'hint', frame });
      case 'presence':
        this.#actions.push({ do: 'hint', frame });
    }
    if (frame.retry === 'reauth') this.isTokenRejected = true;
    if (frame.name === 'hello_first' && !this.online) return; // `hello` has failed; the next connection retries
    if (frame.type === 'error' && !this.#requests.has(frame.id ?? 0)) return this.#sessionError(frame, now);
    if (frame.loggedOut) this.#sessionError(frame, now); // the server closes the connection after this response
    const refused = this.#requests.answer(frame, now);
    if (refused) this.#renew(refused, now);
    this.#sendRequests(now);
  }

  /** The time at which tick() must be called next. */
  get due() {
    const due = Math.min(this.#dueAt, this.#ackAt);
    if (!this.online) return Math.max(due, this.#background?.pausedUntil ?? 0);
    const { quiet, answer } = this.#heartbeat();
    return Math.min(
      due,
      this.#refreshAt,
      this.#pingedAt ? this.#pingedAt + answer : this.#lastReceivedAt + quiet,
      this.#requests.due,
      this.#watchdog.due,
    );
  }

  /**
   * Handles all timers that are due.
   * @param {number} now
   * @param {number} [buffered] Bytes that the transport has not sent yet. If there are any, the pong timeout triples.
   */
  tick(now, buffered = 0) {
    if (this.#phase === 'waiting') return now >= this.due ? this.#begin(now) : undefined;
    if (now >= this.#dueAt)
      return this.#retry(now, this.#error ?? { name: 'no_answer', message: 'the server does not respond', code: 0 });
    if (!this.online) return;
    this.#isSending = buffered > 0;
    const { quiet, answer } = this.#heartbeat();
    if (this.#pingedAt && now - this.#pingedAt >= answer) return this.#retry(now);
    if (now >= this.#watchdog.due && this.#watchdog.hasPinged) {
      this.#watchdog.timedOut(now);
      return this.#retry(now);
    }
    if (now >= this.#watchdog.due) this.#probe(now);
    if (!this.#pingedAt && now - this.#lastReceivedAt >= quiet) this.#ping(now);
    if (now >= this.#ackAt) this.sendFrame(this.#ack(now));
    if (now >= this.#refreshAt) {
      this.#refreshAt = Infinity;
      this.#actions.push({ do: 'token' });
    }
    this.#sendRequests(now);
  }

  // ---- connecting ----

  /** @param {Phase} phase */
  #move(phase) {
    if (!MOVES[this.#phase].includes(phase))
      throw new Error(`invalid phase transition from ${this.#phase} to ${phase}`);
    this.#phase = phase;
    this.#dueAt = Infinity;
  }

  /** @param {import('./index.js').ErrorData} [error] */
  #reportState(error) {
    const state =
      this.#phase === 'closed' || this.#phase === 'online'
        ? this.#phase
        : this.#phase === 'waiting'
          ? 'offline'
          : 'connecting';
    if (state === this.#reportedState && !error) return;
    this.#reportedState = state;
    const waitMs = Math.max(this.#waitMs, this.#background?.stateChanged(state, error) ?? 0);
    this.#actions.push({ do: 'connection', state, error, waitMs });
  }

  /** @param {number} now */
  #begin(now) {
    this.#reconnectAt = 0;
    if (this.#token && this.#tokenLeftMs > 0) return this.#open(now);
    this.#move('token');
    this.#actions.push({ do: 'token' });
    this.#reportState();
  }

  /** @param {number} now */
  #open(now) {
    this.#move('opening');
    this.#dueAt = now + WELCOME_MS;
    this.#error = undefined;
    this.#actions.push({ do: 'open' });
    this.#reportState();
  }

  // Closes the transport and resets all per-connection state.
  #leave() {
    if (this.#phase === 'opening' || this.#phase === 'greeting' || this.#phase === 'online')
      this.#actions.push({ do: 'drop' });
    this.#resetConnectionState();
  }
  #resetConnectionState() {
    this.#live = false;
    this.#seenHere = this.#acked = this.#urgentUpto = this.#pingedAt = this.#missingSeq = 0;
    this.#ackAt = this.#refreshAt = Infinity;
    this.#watchdog.stop();
    this.#requests.restart();
  }

  /**
   * Returns the backoff delay in ms for attempt n.
   * @param {number} n
   * @returns {number}
   */
  #backoff(n) {
    return jitteredBackoff(n, BACKOFF_BASE_MS, BACKOFF_CAP_MS, this.#random);
  }

  /**
   * Resets the backoff if the connection has been stable.
   * @param {number} now
   */
  #resetBackoff(now) {
    if (this.online && now - this.#onlineSince >= STEADY_MS) this.#failures = 0;
  }

  /**
   * Drops the connection and schedules a reconnect.
   * @param {number} now
   * @param {import('./index.js').ErrorData} [error]
   * @param {boolean} [elsewhere] True if the server asked the client to move to another edge. The first attempt then
   *   skips the backoff.
   */
  #retry(now, error, elsewhere = false) {
    this.#resetBackoff(now);
    this.#leave();
    this.#move('waiting');
    const pause = elsewhere && this.#failures === 0 ? 0 : this.#backoff(this.#failures);
    this.#failures++;
    this.#dueAt = Math.max(now, this.#reconnectAt) + pause;
    this.#waitMs = this.#dueAt - now;
    this.#reportState(error);
  }

  /** @param {Frame} frame @param {number} now */
  #welcome(frame, now) {
    if (this.#user && frame.user !== this.#user) {
      return this.refuse({
        name: 'wrong_user',
        message: `the token is for ${frame.user}, not for ${this.#user}`,
        code: 0,
      });
    }
    if (this.#tenant && !this.#tenant.confirm(frame, this.#helloToken)) return;
    this.#move('online');
    this.#welcomedUser = frame.user;
    this.#welcomedToken = this.#helloToken;
    this.#welcomeTook = now - this.#openedAt;
    this.#watchdog.start(this.#welcomeTook);
    this.#onlineSince = now;
    this.#requests.setLimits(frame.limits ?? {});
    if (frame.serverTimeMs) this.#skewMs = frame.serverTimeMs - this.#wall();
    this.#planRefresh(now);
    this.#reportState();
    this.#actions.push({ do: 'welcome', frame });
    // Send the user's activity level, although `hello` already included it. The server suppresses push notifications
    // only in response to a `state` frame.
    this.sendFrame({ type: 'state', state: this.#activity });
    this.#sendRequests(now);
  }

  /**
   * Handles a repeated `welcome`. With long polling, the server may replace the session with a new one that knows
   * nothing of the pending requests.
   * @param {Frame} frame
   * @param {number} now
   */
  #welcomeAgain(frame, now) {
    this.#requests.restart();
    this.#actions.push({ do: 'welcome', frame });
    this.#sendRequests(now);
  }

  get #tokenLeftMs() {
    return this.#tokenExpiresAt - this.#wall() - this.#skewMs;
  }

  /** @param {number} now */
  #planRefresh(now) {
    const left = this.#tokenLeftMs;
    this.#refreshAt = now + Math.max(left - REFRESH_MS, left / 2, 1000);
  }

  // ---- the inbox ----

  /** @param {Frame} frame */
  #resync(frame) {
    this.#received = { era: frame.era, inboxSeq: frame.inboxSeq ?? 0, stateSeq: 0 };
    this.#seenHere = this.#acked = this.#urgentUpto = this.#received.inboxSeq;
    this.#actions.push({ do: 'inbox', frame });
  }

  /** @param {Frame} frame @param {number} now */
  #entry(frame, now) {
    const at = this.#received;
    if (!frame.inboxSeq || !at || frame.era !== at.era) return;
    if (this.#seenHere === 0) this.#acked = frame.inboxSeq - 1; // `hello` has acknowledged the earlier entries
    this.#seenHere = Math.max(this.#seenHere, frame.inboxSeq);
    if (!this.#isQuiet(frame) || !this.#isSocket) this.#urgentUpto = this.#seenHere;
    this.#wantAck(now);
    // Ignore a duplicate. The server resends an entry that arrived on the previous connection but was not persisted
    // before the reconnect.
    if (frame.inboxSeq <= at.inboxSeq) return;
    // An entry is missing. Reconnect, so that the server resends it.
    if (frame.inboxSeq !== at.inboxSeq + 1) return this.#retry(now);
    at.inboxSeq = frame.inboxSeq;
    this.#actions.push({ do: 'inbox', frame });
  }

  /**
   * A quiet entry causes no receipt or push notification, so its ack can wait for another request.
   * @param {Frame} frame
   */
  #isQuiet({ kind, sender, endsStream }) {
    if (kind === 'text') return sender === this.#welcomedUser;
    return kind === 'reacted' || kind === 'pinned' || (kind === 'edited' && !endsStream);
  }

  /** @param {Frame} frame */
  #state(frame) {
    const at = this.#received;
    if (!at || frame.era !== at.era || (frame.stateSeq ?? 0) <= at.stateSeq) return;
    at.stateSeq = frame.stateSeq;
    this.#actions.push({ do: 'inbox', frame });
  }

  /** @param {number} now */
  #wantAck(now) {
    if (!this.#hasAck()) return;
    const delay = this.#urgentUpto > this.#acked ? ACK_MS : ACK_QUIET_MS;
    this.#ackAt = this.#ackable() - this.#acked >= ACK_ENTRIES ? now : Math.min(this.#ackAt, now + delay);
  }
  #hasAck() {
    return this.online && this.#ackable() > this.#acked;
  }
  #ackable() {
    return this.#stored && this.#stored.era === this.#received?.era
      ? Math.min(this.#stored.inboxSeq, this.#seenHere)
      : 0;
  }
  /**
   * Marks the stored entries as acknowledged, and returns the frame to send.
   * @param {number} now
   * @returns {Frame}
   */
  #ack(now) {
    this.#ackSharesFrom = now + ACK_MS;
    this.#ackAt = Infinity;
    this.#acked = Math.max(this.#acked, this.#ackable());
    return { type: 'ack', inboxSeq: this.#acked };
  }

  /**
   * Detects lost inbox entries. `head` is the server's newest inbox_seq, taken from a pong. If the client has not
   * received all entries up to `head`, the missing ones may still be in flight. If none of them has arrived by the next
   * pong, the session reconnects so that the server resends them.
   * @param {number} head
   * @param {number} now
   */
  #checkHead(head, now) {
    const next = (this.#received?.inboxSeq ?? 0) + 1;
    // True if some received entries are not persisted yet. The server may then be waiting for their acks before it
    // sends more, so a missing entry does not count as lost.
    const isBusy = next - 1 > (this.#stored?.inboxSeq ?? 0);
    if (!this.#live || head < next || isBusy) this.#missingSeq = 0;
    else if (this.#missingSeq === next) this.#retry(now);
    else this.#missingSeq = next;
  }

  // ---- heartbeat ----

  #heartbeat() {
    const { quiet, answer } = this.#activity === 'active' ? HEARTBEAT_ACTIVE : HEARTBEAT_IDLE;
    return { quiet, answer: Math.max(answer, SLOW * this.#welcomeTook) * (this.#isSending ? 3 : 1) };
  }
  /** @param {number} now */
  #ping(now) {
    if (this.#pingedAt) return;
    this.#pingedAt = now;
    this.sendFrame({ type: 'ping' });
  }

  /** @param {number} now */
  #expectResponse(now) {
    if (this.online && this.#isSocket && this.#requests.inFlight > 0) this.#watchdog.expect(now);
  }
  /** @param {number} now */
  #probe(now) {
    if (this.#watchdog.hasPinged) return;
    this.#watchdog.pinged(now, this.#requests.transferMs(!this.#live));
    this.sendFrame({ type: 'ping' });
  }

  // ---- errors ----

  /**
   * Schedules a token refresh after a request failed authentication. A rejected `refresh` request is dropped; any other
   * request is retried.
   * @param {import('./requests.js').Request} request
   * @param {number} now
   */
  #renew(request, now) {
    if (request.frame.type === 'refresh') this.#requests.forget(request.key);
    this.#refreshAt = Math.min(this.#refreshAt, now + this.#backoff(request.tries + 4));
  }

  /**
   * Handles an error that belongs to no request. Such an error explains why `hello` failed, or why the server is about
   * to close the connection.
   * @param {Frame} frame
   * @param {number} now
   */
  #sessionError(frame, now) {
    if (frame.name === 'ack_beyond' || frame.name === 'resync') return;
    this.#error = { name: frame.name, message: frame.message ?? frame.name, code: frame.code ?? 0 };
    if (frame.loggedOut) this.#error.loggedOut = true;
    if (this.#phase === 'greeting' && frame.retry === 'later') {
      this.#dueAt = now + FULL_WELCOME_MS;
      this.#reportState(this.#error);
    }
  }
}
