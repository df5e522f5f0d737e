// The connection to the server as a state machine: what to do after each event. It opens no socket, reads no clock and draws
// its random numbers from the function it was given, so tests play years of bad network in a second. engine.js carries out
// its actions.
//
//   closed ──connect──> token ──> opening ──> greeting ──> online
//                         ^                                  │ any loss
//                         └────────── waiting <──────────────┘
//
// When another way to the server takes over from the one there is, online goes back to greeting, and nobody is told.
import { endOf } from './codec.js';
import { Requests } from './requests.js';

/**
 * @typedef {import('./internal.js').Action} Action
 * @typedef {import('./internal.js').Frame} Frame
 * @typedef {import('./internal.js').Cursor} Cursor
 * @typedef {'closed' | 'token' | 'opening' | 'greeting' | 'online' | 'waiting'} Phase
 */

const UNTOLD = 'no connection to the server; the console of the browser says why'; // to programs Node says it
const BACKOFF_BASE_MS = 200; // full jitter: random(0 .. min(cap, base * 2^n))
const BACKOFF_CAP_MS = 10000;
const STEADY_MS = 5000; // a connection that lasted so long ends the growing of the pauses
const WELCOME_MS = 10000;
const FULL_WELCOME_MS = 120000; // the server's disk is full: welcome comes when it is not
const ACK_MS = 50;
const REFRESH_MS = 60000; // a new token is asked for so long before the old one ends
// A connection that brought nothing for `quiet` is asked for a sign of life, and is dead without one after `answer`.
const WATCHFUL = { quiet: 3000, answer: 5000 }; // somebody looks: 10 s, with what timers are late
const CALM = { quiet: 15000, answer: 10000 }; // 30 s
const SLOW = 2; // on a slow line an answer may take so many times what `welcome` took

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
  #token = '';
  #tokenEnds = Infinity; // by this device's clock
  #tokenAt = Infinity; // ask for a new one while online
  /** @type {Cursor | null} stored on the device */
  #stored;
  /** @type {Cursor | null} handed over */
  #received;
  #seenHere = 0; // the highest inbox_seq of this connection: only that can be acknowledged
  #acked = 0;
  #ackAt = Infinity;
  #attempt;
  #failures = 0;
  #openedAt = 0;
  #onlineSince = 0;
  #dueAt = Infinity; // of the phase
  #after = 0; // the server said how long to stay away
  #waitMs = 0; // the pause before the next try
  /** @type {import('./internal.js').Activity} */
  #activity = 'inactive';
  #heard = 0;
  #pinged = 0; // when a sign of life was asked for; 0: it has come
  #isSending = false; // much is still on its way out
  #welcomeTook = 0;
  #suspect = 0; // inbox_seq of an entry that exists by the last pong and has not come
  #nextId = 1;
  #requests = new Requests(
    (action) => this.#actions.push(action),
    (n) => this.#pause(n),
  );
  #live = false;
  /** @type {import('./index.js').ConnectionState} what the application was told last */
  #told = 'closed';
  /** @type {import('./index.js').ErrorData | undefined} */
  #error;

  /**
   * @param {{user?: string, device: string, name?: string, random: () => number, wall: () => number, attempt?: number,
   *   cursor?: Cursor | null, features?: string[]}} options  user: whoever the token is for, if absent
   */
  constructor({
    user = '',
    device,
    name,
    random,
    wall,
    attempt = 0,
    cursor = null,
    features = ['state', 'edits', 'requests'],
  }) {
    this.#features = features;
    this.#user = user;
    this.#device = device;
    this.#name = name;
    this.#random = random;
    this.#wall = wall;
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
  /** What is to be done since the last call. */
  take() {
    return this.#actions.splice(0);
  }

  // ---- what the application wants ----

  /** @param {number} now */
  connect(now) {
    if (this.#phase === 'closed') this.#begin(now);
  }

  /** @param {import('./index.js').ErrorData} [error] */
  disconnect(error) {
    if (this.#phase === 'closed') return;
    this.#leave();
    this.#move('closed');
    this.#tell(error);
  }

  /** The network is back, or somebody wants to see something: no more waiting. @param {number} now */
  hurry(now) {
    if (this.#phase !== 'waiting' || this.#after > now) return;
    this.#failures = 0;
    this.#begin(now);
  }

  /** The device has lost its network. @param {number} now */
  lost(now) {
    if (this.#phase !== 'waiting' && this.#phase !== 'closed') this.#retry(now);
  }

  /** @param {import('./internal.js').Activity} activity @param {number} now */
  setActivity(activity, now) {
    const isNew = activity !== this.#activity;
    this.#activity = activity;
    if (!this.online) return;
    if (isNew) this.say({ type: 'state', state: activity });
    if (activity === 'active' && isNew) this.#ping(now);
  }

  /** A frame that may be lost. @param {Frame} frame */
  say(frame) {
    if (this.online) this.#actions.push({ do: 'write', frame });
  }

  /** Ask until there is an answer. @param {Frame} frame @param {number} now @returns {number} a key for `answer` and `forget` */
  request(frame, now) {
    const key = this.#nextId++;
    this.#requests.add(key, frame);
    if (this.online) this.#requests.send(now);
    return key;
  }
  /** @param {number} key */
  forget(key) {
    this.#requests.forget(key);
  }

  /** Everything up to this cursor is on the device now. @param {Cursor} cursor @param {number} now */
  stored(cursor, now) {
    this.#stored = { ...cursor };
    this.#wantAck(now);
  }

  // ---- what happened ----

  /** @param {string} token @param {number} now */
  tokenGiven(token, now) {
    this.#token = token;
    this.#tokenEnds = endOf(token);
    if (this.#phase === 'token') return this.#open(now);
    if (!this.online) return;
    this.#planRefresh(now);
    this.request({ type: 'refresh', token }, now);
  }

  /** @param {string} message @param {number} now */
  tokenFailed(message, now) {
    const error = { name: 'no_token', message, code: 0 };
    if (this.#phase === 'token') this.#retry(now, error);
    else if (this.online) this.#tokenAt = now + this.#pause(6);
  }

  /** There is a way to the server, or a better one in its place. @param {number} now */
  opened(now) {
    if (this.#phase !== 'opening' && this.#phase !== 'greeting' && this.#phase !== 'online') return;
    let due = this.#dueAt;
    if (this.#phase !== 'opening') {
      this.#rest(now);
      this.#forget();
      due = now + WELCOME_MS;
    }
    if (this.#phase !== 'greeting') this.#move('greeting');
    this.#dueAt = due;
    this.#heard = this.#openedAt = now;
    this.#attempt = Math.max(this.#wall(), this.#attempt + 1);
    this.#actions.push({ do: 'attempt', attempt: this.#attempt });
    const frame = {
      type: 'hello',
      id: this.#nextId++,
      token: this.#token,
      device: this.#device,
      cursor: this.#stored ?? undefined,
      features: this.#features,
      client: this.#name,
      attempt: this.#attempt,
      state: this.#activity,
    };
    this.#actions.push({ do: 'write', frame });
  }

  /** @param {number} code @param {string} reason @param {number} now */
  closed(code, reason, now) {
    if (this.#phase !== 'opening' && this.#phase !== 'greeting' && this.#phase !== 'online') return;
    const silent = this.#phase === 'opening' ? { name: 'closed', message: UNTOLD, code: 0 } : undefined;
    const error = this.#error ?? (reason ? { name: 'closed', message: reason, code } : silent);
    const kind = Math.floor(code / 100);
    if (kind === 40) return this.disconnect(error ?? { name: 'closed', message: `closed with ${code}`, code });
    if (kind === 43) this.#token = '';
    if (code === 1009) this.#requests.giveBackLargest();
    this.#retry(now, error, kind === 42);
  }

  /** @param {Frame} frame @param {number} now */
  received(frame, now) {
    if (this.#phase !== 'greeting' && this.#phase !== 'online') return;
    this.#heard = now;
    this.#pinged = 0;
    switch (frame.type) {
      case 'welcome':
        return this.online ? this.#again(frame, now) : this.#welcome(frame, now);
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
        this.#after = now + (frame.afterMs ?? 0) + this.#random() * (frame.jitterMs ?? 0);
        return;
      case 'pong':
        return this.#head(frame.inboxHead ?? 0, now);
      case 'typing':
      case 'read.by':
        return void this.#actions.push({ do: 'hint', frame });
      case 'presence':
        this.#actions.push({ do: 'hint', frame });
    }
    if (frame.type === 'error' && !this.#requests.has(frame.id ?? 0)) return this.#complaint(frame, now);
    const refused = this.#requests.answer(frame, now);
    if (refused) this.#renew(refused, now);
    if (this.online) this.#requests.send(now);
  }

  /** When tick() is wanted. */
  get due() {
    const due = Math.min(this.#dueAt, this.#ackAt);
    if (!this.online) return due;
    const { quiet, answer } = this.#watch();
    return Math.min(due, this.#tokenAt, this.#pinged ? this.#pinged + answer : this.#heard + quiet, this.#requests.due);
  }

  /** @param {number} now @param {number} [buffered] bytes that are still on their way out: an answer takes longer */
  tick(now, buffered = 0) {
    if (now >= this.#dueAt) {
      if (this.#phase === 'waiting') return this.#begin(now);
      return this.#retry(now, this.#error ?? { name: 'no_answer', message: 'the server does not answer', code: 0 });
    }
    if (!this.online) return;
    this.#isSending = buffered > 0;
    const { quiet, answer } = this.#watch();
    if (this.#pinged && now - this.#pinged >= answer) return this.#retry(now);
    if (!this.#pinged && now - this.#heard >= quiet) this.#ping(now);
    if (now >= this.#ackAt) this.#ack();
    if (now >= this.#tokenAt) {
      this.#tokenAt = Infinity;
      this.#actions.push({ do: 'token' });
    }
    this.#requests.send(now);
  }

  // ---- connecting ----

  /** @param {Phase} phase */
  #move(phase) {
    if (!MOVES[this.#phase].includes(phase)) throw new Error(`no way from ${this.#phase} to ${phase}`);
    this.#phase = phase;
    this.#dueAt = Infinity;
  }

  /** @param {import('./index.js').ErrorData} [error] */
  #tell(error) {
    const state =
      this.#phase === 'closed' || this.#phase === 'online'
        ? this.#phase
        : this.#phase === 'waiting'
          ? 'offline'
          : 'connecting';
    if (state === this.#told && !error) return;
    this.#told = state;
    this.#actions.push({ do: 'connection', state, error, waitMs: this.#waitMs });
  }

  /** @param {number} now */
  #begin(now) {
    this.#after = 0;
    if (this.#token && this.#tokenEnds > this.#wall()) return this.#open(now);
    this.#move('token');
    this.#actions.push({ do: 'token' });
    this.#tell();
  }

  /** @param {number} now */
  #open(now) {
    this.#move('opening');
    this.#dueAt = now + WELCOME_MS;
    this.#error = undefined;
    this.#actions.push({ do: 'open' });
    this.#tell();
  }

  // Everything that belonged to the connection.
  #leave() {
    if (this.#phase === 'opening' || this.#phase === 'greeting' || this.#phase === 'online')
      this.#actions.push({ do: 'drop' });
    this.#forget();
  }
  #forget() {
    this.#live = false;
    this.#seenHere = this.#acked = this.#pinged = this.#suspect = 0;
    this.#ackAt = this.#tokenAt = Infinity;
    this.#requests.restart();
  }

  /** @param {number} n @returns {number} a pause that grows with n, at random */
  #pause(n) {
    return this.#random() * Math.min(BACKOFF_CAP_MS, BACKOFF_BASE_MS * 2 ** n);
  }

  /** A good connection ends the growing of the pauses. @param {number} now */
  #rest(now) {
    if (this.online && now - this.#onlineSince >= STEADY_MS) this.#failures = 0;
  }

  /** @param {number} now @param {import('./index.js').ErrorData} [error] @param {boolean} [elsewhere] another edge is ready */
  #retry(now, error, elsewhere = false) {
    this.#rest(now);
    this.#leave();
    this.#move('waiting');
    const pause = elsewhere && this.#failures === 0 ? 0 : this.#pause(this.#failures);
    this.#failures++;
    this.#dueAt = Math.max(now, this.#after) + pause;
    this.#waitMs = this.#dueAt - now;
    this.#tell(error);
  }

  /** @param {Frame} frame @param {number} now */
  #welcome(frame, now) {
    if (this.#user && frame.user !== this.#user) {
      this.#token = ''; // the next connect() asks for another one
      return this.disconnect({
        name: 'wrong_user',
        message: `the token is for ${frame.user}, not for ${this.#user}`,
        code: 0,
      });
    }
    this.#move('online');
    this.#welcomeTook = now - this.#openedAt;
    this.#onlineSince = now;
    this.#requests.setLimits(frame.limits ?? {});
    if (frame.serverTimeMs && this.#tokenEnds < Infinity)
      this.#tokenEnds = endOf(this.#token) - frame.serverTimeMs + this.#wall();
    this.#planRefresh(now);
    this.#tell();
    this.#actions.push({ do: 'welcome', frame });
    this.say({ type: 'state', state: this.#activity }); // said in hello, it would silence no phone
    this.#requests.send(now);
  }

  // By polls (transport/poll.js) another session may go on in the place of the first: it knows nothing of what was asked.
  /** @param {Frame} frame @param {number} now */
  #again(frame, now) {
    this.#requests.restart();
    this.#actions.push({ do: 'welcome', frame });
    this.#requests.send(now);
  }

  /** @param {number} now */
  #planRefresh(now) {
    const left = this.#tokenEnds - this.#wall();
    this.#tokenAt = now + Math.max(left - REFRESH_MS, left / 2, 1000);
  }

  // ---- the inbox ----

  /** @param {Frame} frame */
  #resync(frame) {
    this.#received = { era: frame.era, inboxSeq: frame.inboxSeq ?? 0, stateSeq: 0 };
    this.#seenHere = this.#acked = this.#received.inboxSeq;
    this.#actions.push({ do: 'inbox', frame });
  }

  /** @param {Frame} frame @param {number} now */
  #entry(frame, now) {
    const at = this.#received;
    if (!frame.inboxSeq || !at || frame.era !== at.era) return;
    this.#seenHere = Math.max(this.#seenHere, frame.inboxSeq);
    this.#wantAck(now);
    if (frame.inboxSeq <= at.inboxSeq) return; // came over the last connection, and was not stored when this one began
    if (frame.inboxSeq !== at.inboxSeq + 1) return this.#retry(now); // one is missing: the server sends it again
    at.inboxSeq = frame.inboxSeq;
    this.#actions.push({ do: 'inbox', frame });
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
    if (this.online && this.#ackable() > this.#acked && this.#ackAt === Infinity) this.#ackAt = now + ACK_MS;
  }
  #ackable() {
    return this.#stored && this.#stored.era === this.#received?.era
      ? Math.min(this.#stored.inboxSeq, this.#seenHere)
      : 0;
  }
  #ack() {
    this.#ackAt = Infinity;
    this.#acked = Math.max(this.#acked, this.#ackable());
    this.say({ type: 'ack', inboxSeq: this.#acked });
  }

  // The inbox has more entries than have come. The first time they may be on their way. If nothing has come until the next
  // pong, an entry is lost, and a new connection brings it.
  /** @param {number} head @param {number} now */
  #head(head, now) {
    const next = (this.#received?.inboxSeq ?? 0) + 1;
    const isBusy = next - 1 > (this.#stored?.inboxSeq ?? 0); // the server waits for acknowledgements
    if (!this.#live || head < next || isBusy) this.#suspect = 0;
    else if (this.#suspect === next) this.#retry(now);
    else this.#suspect = next;
  }

  // ---- a sign of life ----

  #watch() {
    const { quiet, answer } = this.#activity === 'active' ? WATCHFUL : CALM;
    return { quiet, answer: Math.max(answer, SLOW * this.#welcomeTook) * (this.#isSending ? 3 : 1) };
  }
  /** @param {number} now */
  #ping(now) {
    if (this.#pinged) return;
    this.#pinged = now;
    this.say({ type: 'ping' });
  }

  // ---- errors ----

  // A token that was refused as `refresh` is replaced. Any other request waits for a new one.
  /** @param {import('./requests.js').Request} request @param {number} now */
  #renew(request, now) {
    if (request.frame.type === 'refresh') this.#requests.forget(request.key);
    this.#tokenAt = Math.min(this.#tokenAt, now + this.#pause(request.tries + 4));
  }

  // An error that answers no request: why hello was refused, or why the connection will be closed.
  /** @param {Frame} frame @param {number} now */
  #complaint(frame, now) {
    if (frame.name === 'ack_beyond' || frame.name === 'resync') return;
    this.#error = { name: frame.name, message: frame.message ?? frame.name, code: frame.code ?? 0 };
    if (this.#phase === 'greeting' && frame.retry === 'later') {
      this.#dueAt = now + FULL_WELCOME_MS;
      this.#tell(this.#error);
    }
  }
}
