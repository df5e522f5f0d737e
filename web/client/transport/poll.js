// The way to a server where no WebSocket gets through: one HTTP request after the other, each with what there is to send, and
// answered when there is something to tell.
//
// The session's `hello` goes with every request. Its cursor covers what the device has stored, because the server forgets
// what it covers: so after an answer with entries the next request waits for the session's `ack`. Not if the session waits for
// an answer: a listener may do so before it lets the `ack` go. Then `last` says which entries are here, so that they do not come again.
// An edge of an earlier release begins a session and sends them, which the session knows.

const ARRIVED_MS = 300; // a request that waits is overtaken by the next one only when it has surely arrived
const AGAIN_MS = 100; // between requests that may bring the same entries again
// Each request goes to another edge, where it begins a session. Its answer waits until there is more to tell (`patient`); an edge of an
// earlier release answers at once, with nothing but GREETING, and then the pauses grow.
const ELSEWHERE_MS = 250;
const EMPTY_MS = 1000;
const EMPTY_MAX_MS = 5000;
const GREETING = ['welcome', 'live', 'polled'];
const CLOSED = { 401: 4300, 409: 4001, 413: 1009 }; // status -> close code of a WebSocket; all others: 4101, back off

/**
 * @param {string} url of the WebSocket
 * @param {import('../internal.js').WireEvents} events
 * @param {typeof fetch} [ask]
 * @returns {import('../internal.js').Wire}
 */
export function openPoll(url, events, ask = (...args) => fetch(...args)) {
  const poll = new Poll(url.replace(/^ws/, 'http').replace(/\/ws$/, '/poll'), events, ask);
  queueMicrotask(() => poll.isOver || events.opened());
  return poll;
}

class Poll {
  isOver = false;
  buffered = 0;
  #address;
  #events;
  #ask;
  /** @type {any} */
  #hello = null;
  #token = '';
  #attempt = 0;
  /** @type {{session: string, answer: number} | undefined} */
  #last;
  /** @type {string[]} */
  #queue = [];
  #needsAnswer = false; // something in the queue does
  /** @type {Set<number>} ids of frames without an answer */
  #open = new Set();
  #entry = 0; // the last inbox_seq that came
  #stored = 0; // the last one that the session has acknowledged
  /** @type {{at: number, isAsking: boolean} | null} the newest request */
  #current = null;
  #welcomes = 0; // answers in a row that began a session
  #empty = 0; // the same, and said nothing else
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;

  /** @param {string} address @param {import('../internal.js').WireEvents} events @param {typeof fetch} ask */
  constructor(address, events, ask) {
    this.#address = address;
    this.#events = events;
    this.#ask = ask;
  }

  /** @param {string} text one frame */
  send(text) {
    const frame = JSON.parse(text);
    if (frame.type === 'hello') {
      const { token, cursor, ...hello } = frame;
      this.#hello = { ...hello, cursor };
      this.#token = token;
      this.#attempt = frame.attempt;
      this.#entry = this.#stored = cursor?.inbox_seq ?? 0;
    } else if (frame.type === 'ack') {
      this.#stored = frame.inbox_seq;
      this.#hello.cursor.inbox_seq = frame.inbox_seq;
    } else if (frame.type === 'ping' && this.#stored < this.#entry) {
      return queueMicrotask(() => this.isOver || this.#events.text('{"type":"pong"}')); // it is the listener who takes long
    } else {
      if (frame.type === 'refresh') this.#token = frame.token;
      if (frame.type === 'state') this.#hello.state = frame.state;
      this.#queue.push(text);
      if (frame.id) this.#open.add(frame.id);
      this.#needsAnswer ||= Boolean(frame.id) || frame.type === 'ping';
    }
    this.#plan(0);
  }

  close() {
    this.isOver = true;
    clearTimeout(this.#timer);
  }

  /** @param {number} ms */
  #plan(ms) {
    clearTimeout(this.#timer);
    if (!this.isOver) this.#timer = setTimeout(() => this.#next(), ms);
  }

  #next() {
    if (this.#stored < this.#entry && this.#open.size === 0) return; // until the `ack`
    const { at, isAsking } = this.#current ?? { at: -Infinity, isAsking: false };
    if (this.#current && (isAsking || this.#queue.length === 0)) return; // until its answer
    const age = performance.now() - at;
    if (age < ARRIVED_MS) return this.#plan(ARRIVED_MS - age);
    this.#request();
  }

  async #request() {
    // After a `welcome` the session says all again that had no answer: that goes with this request, and the next `welcome` may wait.
    const patient = this.#welcomes > 0;
    const last = this.#last && { ...this.#last, inbox_seq: this.#entry };
    const hello = { ...this.#hello, attempt: this.#attempt++, last, patient };
    const body = [JSON.stringify(hello), ...this.#queue.splice(0)].join('\n');
    const request = { at: performance.now(), isAsking: this.#needsAnswer || !this.#last };
    this.#needsAnswer = false;
    this.#current = request;
    const headers = { Authorization: `Bearer ${this.#token}`, 'Content-Type': 'application/json' };
    try {
      const answer = await this.#ask(this.#address, { method: 'POST', headers, body });
      const text = await answer.text();
      if (this.isOver || (this.#current !== request && answer.status === 409)) return; // the newer one goes on
      if (this.#current === request) this.#current = null;
      if (answer.ok) this.#take(text, request.at);
      else
        this.#end(
          CLOSED[/** @type {keyof CLOSED} */ (answer.status)] ?? 4101,
          text,
          text.startsWith('{') ? '' : `the server answered ${answer.status}`,
        );
    } catch (error) {
      const { cause } = /** @type {{cause?: Error}} */ (error); // Node says there what is wrong
      if (this.#current === request || !this.#current) this.#end(1006, '', cause?.message);
    }
  }

  /** @param {number} code @param {string} text @param {string} [reason] */
  #end(code, text, reason = '') {
    if (this.isOver) return;
    if (text.startsWith('{')) this.#events.text(text); // the error says why
    this.close();
    this.#events.closed(code, reason);
  }

  /** @param {string} text @param {number} at when it was asked for */
  #take(text, at) {
    const lines = text.split('\n').filter(Boolean);
    const frames = lines.map((line) => JSON.parse(line));
    const { session, answer } = frames.at(-1)?.type === 'polled' ? frames.at(-1) : { session: '', answer: 0 };
    if (this.#last?.session === session && answer <= (this.#last?.answer ?? 0)) return this.#plan(0); // it came before
    this.#last = { session, answer };
    const begins = frames.some((frame) => frame.type === 'welcome');
    const isEmpty =
      begins && frames.every(({ type }) => GREETING.includes(type)) && performance.now() - at < EMPTY_MAX_MS;
    this.#welcomes = begins ? this.#welcomes + 1 : 0;
    this.#empty = isEmpty ? this.#empty + 1 : 0;
    for (const frame of frames) this.#follow(frame);
    for (const { id } of frames) this.#open.delete(id);
    this.#events.text(lines.slice(0, -1).join('\n'));
    if (this.#empty > 2) this.#plan(Math.min(this.#empty * EMPTY_MS, EMPTY_MAX_MS));
    else this.#plan(this.#welcomes > 2 ? ELSEWHERE_MS : this.#stored < this.#entry ? AGAIN_MS : 0);
  }

  // The cursor that the answer leads to.
  /** @param {any} frame */
  #follow({ type, era, inbox_seq: inboxSeq = 0, state_seq: stateSeq }) {
    if (type === 'message' && inboxSeq) this.#entry = Math.max(this.#entry, inboxSeq);
    if (type === 'state') this.#hello.cursor.state_seq = stateSeq;
    if (type !== 'resync') return;
    this.#hello.cursor = { era, inbox_seq: inboxSeq };
    this.#entry = this.#stored = inboxSeq;
  }
}
