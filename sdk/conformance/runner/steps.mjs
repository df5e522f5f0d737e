// The steps of a scenario, one method each. README.md describes them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { expectedChats, expectedMessages, withoutOptional } from './expected.mjs';
import { contentsOnDevice, expanded, withVectors } from './file_contents.mjs';
import { withCiphertext } from './library.mjs';
import { mismatches } from './match.mjs';
import { idle, payloadOf } from './phone.mjs';
import { START_MS, USER } from './world.mjs';

/** @typedef {import('./match.mjs').Json} Json */

const SETTLE_MS = 500; // how long an SDK may delay a request or an update, for example to batch it
const RECONNECT_MS = 15000;
const ID_TOLERANCE_MS = 5000; // the steps before a call also advance the clock
const FEATURES = ['state', 'edits', 'channels', 'streams'];
/** What the oldest supported server lists besides those. */
const SERVER_FEATURES = `requests events previews backlog deflate pipelining push_secret threads search_filters
  active_threads unread_seq polls browse clear remove_reactions`.split(/\s+/);
const BASE32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const WELCOME = {
  type: 'welcome',
  user: USER,
  session: '1',
  heartbeat_ms: 30000,
  features: [...FEATURES, ...SERVER_FEATURES],
  limits: { frame_bytes: 1310720, text_code_points: 100000, page: 200, unacked: 256, rate: 100, burst: 500 },
};

/** Adds the fields that written scenarios omit. @param {Json} entry @returns {Json} */
function completed(entry) {
  const { seq, message_id, notice, thread_state } = entry;
  if (thread_state) return { chat: thread_state.chat, seq: 0, ts_ms: START_MS, ...entry };
  if (message_id || notice || seq === 0) return entry;
  const ts_ms = START_MS - 1000000 + seq * 1000;
  return {
    chat: 'g:team',
    kind: 'text',
    sender: 'bob',
    message_id: `${seq}`,
    ts_ms,
    count: seq - 1,
    ...withCiphertext(entry),
  };
}

/** @param {Json} frame */
const withEntries = (frame) => (frame.messages ? { ...frame, messages: frame.messages.map(completed) } : frame);

export class Steps {
  #world;
  #cursor = { era: '18446744073709551557', inbox_seq: 10 }; // the era fits neither a double nor a signed integer
  /** @type {import('./world.mjs').Sent} The frame that was matched last. */
  #matched;
  #calls = 0;
  #attempt = 0;
  #helloId = 0;
  #device = '';
  #written = 0;

  /** @param {import('./world.mjs').World} world */
  constructor(world) {
    this.#world = world;
    world.variables.$era = this.#cursor.era;
  }

  // ---- inputs ----

  /** @param {string[]} capabilities */
  needs(capabilities) {
    this.#world.needs.push(...capabilities);
  }

  /** @param {Json} settings */
  set(settings) {
    Object.assign(this.#world.settings, settings);
  }

  /** @param {Json} change */
  server({ texts = 0, replies = {}, entries = [], ...change }) {
    /** @type {Json[]} */
    const generated = Array.from({ length: texts }, (_, i) => ({ seq: i + 1, body: `${i + 1}` }));
    for (let seq = replies.from; seq <= replies.to; seq++)
      generated.push({ seq, thread: replies.thread, thread_only: true, count: replies.thread });
    this.#world.server.update({ ...change, entries: [...generated, ...entries].map(completed) });
  }

  /** @param {Json} options */
  async start({ at_sent, without_tenant, error, after_ms = 0, now_ms = this.#world.now + after_ms }) {
    this.#world.now = now_ms;
    await this.#world.start(at_sent ? this.#matched.writes : undefined, without_tenant);
    assert.equal(this.#world.startError, error);
  }

  /** @param {Json} pattern */
  async hello(pattern) {
    const world = this.#world;
    await this.opens([0, RECONNECT_MS]);
    world.socket = 'open';
    await world.execute({ do: 'opened' });
    await this.sent({ type: 'hello', ...pattern });
    const { attempt, features = [] } = this.#matched.frame;
    assert.ok(attempt > this.#attempt, `attempt is ${attempt}, and was ${this.#attempt} before`);
    for (const feature of FEATURES) assert.ok(features.includes(feature), `hello lacks the feature ${feature}`);
    assert.ok(!features.includes('deflate'), 'hello asks for compression, but this transport delivers only text');
    assert.equal(
      features.includes('threads'),
      world.settings.threads,
      'hello must declare threads only with the option',
    );
    this.#attempt = attempt;
    this.#helloId = this.#matched.frame.id;
    this.#device = this.#matched.frame.device;
  }

  /** @param {Json} fields */
  welcome(fields) {
    const features = [...WELCOME.features, ...this.#world.settings.features];
    const frame = { ...WELCOME, id: this.#helloId, features, server_time_ms: this.#world.now };
    const tenant = this.#world.settings.token_tenant || 'default';
    return this.receive([{ ...frame, ...(tenant !== 'default' && { tenant }), ...fields }]);
  }

  /** @param {Json} fields */
  resync(fields) {
    const frame = { type: 'resync', ...this.#cursor, chats: this.#world.server.chats, ...fields };
    this.#cursor = { era: frame.era, inbox_seq: frame.inbox_seq };
    this.#world.server.notify(frame.inbox_seq);
    return this.receive([frame, { type: 'live', ...this.#cursor }]);
  }

  /** @param {Json} pattern */
  async login(pattern) {
    await this.hello(pattern);
    await this.welcome({});
    const { era, inbox_seq } = this.#matched.frame.cursor ?? {};
    await (era ? this.receive([{ type: 'live', era, inbox_seq }]) : this.resync({}));
  }

  /** @param {Json[]} frames */
  receive(frames) {
    return this.#world.receive(frames.map(withEntries));
  }

  /** @param {Json[]} entries */
  deliver(entries) {
    const { server } = this.#world;
    const frames = entries.map(completed).map(({ inbox_seq = ++this.#cursor.inbox_seq, ...entry }) => {
      const isNew = entry.seq > 0 && !server.log(entry.chat).some(({ seq }) => seq === entry.seq);
      if (isNew) server.update({ entries: [entry] });
      server.notify(inbox_seq, entry.thread_state);
      return { type: 'message', era: this.#cursor.era, inbox_seq, ...entry };
    });
    return this.receive(frames);
  }

  /** @param {number} count @param {Json} options */
  many_users(count, { state_seq }) {
    const users = Array.from({ length: count }, (_, i) => `user-${i}`);
    const contacts = users.map((user) => ({ user, name: `Name of ${user}` }));
    return this.receive([{ type: 'state', era: this.#cursor.era, state_seq, contacts, blocked: users }]);
  }

  /** @param {Json} frame @param {Json} options */
  reply(frame, { ahead = 0 }) {
    const { chat, client_msg_id } = this.#matched.frame;
    const id = ahead ? this.#matched.frame.id + ahead : this.#matched.frame.id;
    return this.receive([{ id, ...(frame.type === 'ack' && { state: 'sent', chat, client_msg_id }), ...frame }]);
  }

  /** @param {number} code */
  close(code) {
    assert.ok(this.#world.socket !== 'closed', 'the SDK has no socket');
    this.#world.socket = 'closed';
    return this.#world.execute({ do: 'closed', code });
  }

  /** @param {number} ms */
  tick(ms) {
    return this.#world.advance(ms);
  }

  /** @param {string} method @param {Json} args */
  call(method, args) {
    return this.#world.execute({ do: 'call', id: ++this.#calls, method, args: withVectors(args) });
  }

  /** @param {string} method @param {Json} options */
  notification(method, { about, device = this.#device, payload, ...args }) {
    return this.call(method, { ...args, payload: { ...payloadOf(device, about), ...payload } });
  }

  /** @param {number} ms */
  suspend(ms) {
    this.#world.now += ms;
    return this.#world.execute({ do: 'suspend', ms });
  }

  /** @param {number} bytes */
  put_progress(bytes) {
    return this.#world.execute({ do: 'put_progress', bytes });
  }

  /** @param {number} status */
  put_done(status) {
    return this.#world.execute({ do: 'put_done', status });
  }

  /** @param {Json} settings */
  async file_server(settings) {
    const world = this.#world;
    for (const command of world.fileServer.update(settings)) await world.execute(command);
  }

  /** @param {Json} settings */
  library(settings) {
    this.#world.library.update(settings);
    return this.#world.advance(SETTLE_MS);
  }

  // ---- expectations ----

  /** @param {boolean[]} expected @param {Json} options */
  async token_calls(expected, { within_ms = RECONNECT_MS }) {
    const { tokenCalls } = this.#world;
    await this.#world.advance(within_ms, () => tokenCalls.length >= expected.length);
    assert.deepEqual(tokenCalls.splice(0), expected);
  }

  /** @param {Json} pattern @param {Json} options */
  async library_got(pattern, { within_ms = SETTLE_MS }) {
    const { inputs } = this.#world.library;
    if (!(await this.#world.advance(within_ms, () => this.#findInput(pattern) >= 0)))
      assert.fail(`no such input among ${JSON.stringify(inputs)}`);
    this.#check(pattern, inputs.splice(this.#findInput(pattern), 1)[0]);
  }

  /** @param {Json} pattern */
  async library_lacks(pattern) {
    const hasIt = await this.#world.advance(SETTLE_MS, () => this.#findInput(pattern) >= 0);
    assert.ok(!hasIt, `the library has got ${JSON.stringify(this.#world.library.inputs[this.#findInput(pattern)])}`);
  }

  /** @param {Json} pattern @param {Json} options */
  async transferred(pattern, { within_ms = SETTLE_MS }) {
    const { fileServer } = this.#world;
    const expected = withVectors(pattern);
    await this.#world.advance(within_ms, () => mismatches(expected, fileServer.totals).length === 0);
    this.#check(expected, fileServer.totals);
  }

  /** @param {(import('./file_contents.mjs').Content | null)[]} texts @param {Json} options */
  async downloaded(texts, { within_ms = SETTLE_MS }) {
    const { results } = this.#world;
    const ids = texts.map((_, i) => this.#calls - texts.length + 1 + i);
    assert.ok(await this.#world.advance(within_ms, () => ids.every((id) => results.has(id))), 'a call has not ended');
    const textOf = (/** @type {Json} */ { error, value }) =>
      error ? null : Buffer.from(value?.base64 ?? '', 'base64').toString();
    assert.deepEqual(
      ids.map((id) => textOf(results.get(id))),
      texts.map((content) => content && expanded(content)),
    );
  }

  /** @param {Json} expected */
  async device({ has = [], lacks = [] }) {
    await this.view({});
    const contents = contentsOnDevice(this.#world);
    const isKept = (text) => contents.some((bytes) => bytes.includes(text));
    for (const text of has) assert.ok(isKept(text), `the device lacks "${text}"`);
    for (const text of lacks) assert.ok(!isKept(text), `the device still has "${text}"`);
  }

  /** @param {Json | null} pattern @param {Json} options */
  async transfer(pattern, { within_ms = SETTLE_MS }) {
    const { transfers } = this.#world;
    await this.#world.advance(within_ms, () => transfers.length > 0);
    this.#check(pattern, transfers.shift());
  }

  /** @param {Json} pattern @param {Json} [options] */
  async sent(pattern, { within_ms = SETTLE_MS, with: companion, after } = {}) {
    const world = this.#world;
    if (!(await world.advance(within_ms, () => this.#find(pattern) >= 0)))
      assert.fail(`no such frame among ${JSON.stringify(world.sent.map(({ frame }) => frame))}`);
    const index = this.#find(pattern);
    if (after) assert.ok(this.#find(after) >= 0 && this.#find(after) < index, 'the earlier frame is missing');
    [this.#matched] = world.sent.splice(index, 1);
    const { frame, message } = this.#matched;
    this.#check(pattern, frame);
    if (companion)
      this.#check(
        companion,
        message.find(({ type }) => type === companion.type),
      );
  }

  /** @param {Json} pattern @param {Json} options */
  async not_sent(pattern, { within_ms = SETTLE_MS }) {
    if (await this.#world.advance(within_ms, () => this.#find(pattern) >= 0))
      assert.fail(`the SDK has sent ${JSON.stringify(this.#world.sent[this.#find(pattern)].frame)}`);
  }

  /** @param {number} ms */
  id_time(ms) {
    const id = this.#matched.frame.client_msg_id;
    assert.match(id, new RegExp(`^[${BASE32}]{26}$`));
    const idMs = [...id.slice(0, 10)].reduce((sum, digit) => sum * 32 + BASE32.indexOf(digit), 0);
    assert.ok(
      Math.abs(idMs - START_MS - ms) <= ID_TOLERANCE_MS,
      `the ID's time is ${idMs - START_MS} ms after the start`,
    );
  }

  /** @param {number[]} window */
  opens(window) {
    return this.#within(window, 'opened a socket', () => this.#world.socket === 'opening');
  }

  /** @param {number[]} window */
  drops(window) {
    return this.#within(window, 'closed its socket', () => this.#world.socket !== 'open');
  }

  /** @param {Json} pattern */
  async result(pattern) {
    const { results } = this.#world;
    assert.ok(await this.#world.advance(SETTLE_MS, () => results.has(this.#calls)), 'the call has not ended');
    this.#check({ error: null, ...pattern }, results.get(this.#calls));
  }

  async no_result() {
    const { results } = this.#world;
    assert.ok(!(await this.#world.advance(SETTLE_MS, () => results.has(this.#calls))), 'the call has ended');
  }

  /** @param {string} vector @param {Json} options */
  async finds(vector, { from }) {
    /** @type {{text: string, hits: string[], misses: string[]}[]} */
    const examples = JSON.parse(readFileSync(new URL(`../vectors/${vector}`, import.meta.url), 'utf8'));
    await this.deliver(examples.map(({ text }, i) => ({ seq: from + i, body: text })));
    await this.tick(SETTLE_MS);
    for (const [i, { text, hits, misses }] of examples.entries()) {
      for (const query of [...hits, ...misses]) {
        await this.call('search_local', { query });
        await this.result({});
        const isFound = this.#world.results.get(this.#calls)?.value.messages?.some(({ seq }) => seq === from + i);
        assert.ok(Boolean(isFound) === hits.includes(query), `${query} ${isFound ? 'finds' : 'misses'} ${text}`);
      }
    }
  }

  /** @param {Json} pattern */
  async view(pattern, { after_ms = SETTLE_MS } = {}) {
    const world = this.#world;
    await world.advance(after_ms);
    await world.execute({ do: 'view' });
    const messages = withoutOptional(world.view.messages);
    const span = { first: messages[0], last: messages.at(-1), count: messages.length };
    this.#check(pattern, { ...world.view, messages, span });
  }

  /** @param {number} ms @param {Json} options */
  async idle(ms, { wakeups_max }) {
    const wakeups = await idle(this.#world, ms);
    assert.ok(wakeups > 0 && wakeups <= wakeups_max, `the SDK's timers woke it up ${wakeups} times`);
  }

  /** @param {Json} limits */
  async wrote({ min = 1, max = Infinity }) {
    await this.#world.advance(SETTLE_MS);
    const size = this.#world.written - this.#written;
    this.#written = this.#world.written;
    assert.ok(size >= min && size <= max, `the SDK has written ${size} characters`);
  }

  /** @param {string} chat */
  agrees(chat) {
    const { server } = this.#world;
    const messages = chat ? { messages: expectedMessages(server.log(chat)) } : {};
    return this.view({ chats: expectedChats(server.chats), ...messages });
  }

  /** @param {number[]} window @param {string} what @param {() => boolean} hasHappened */
  async #within([earliest, latest], what, hasHappened) {
    const world = this.#world;
    const quiet = Math.max(0, earliest - 1);
    if (quiet > 0) assert.ok(!(await world.advance(quiet, hasHappened)), `the SDK has ${what} too early`);
    if (latest !== undefined) assert.ok(await world.advance(latest - quiet, hasHappened), `the SDK has not ${what}`);
  }

  /** @param {Json} pattern */
  #find(pattern) {
    const { sent, variables } = this.#world;
    return sent.findIndex(({ frame }) => mismatches(pattern, frame, { ...variables }).length === 0);
  }

  /** @param {Json} pattern */
  #findInput(pattern) {
    const { library, variables } = this.#world;
    return library.inputs.findIndex((input) => mismatches(pattern, input, { ...variables }).length === 0);
  }

  /** @param {Json} pattern @param {Json} actual */
  #check(pattern, actual) {
    const found = mismatches(pattern, actual, this.#world.variables);
    assert.ok(found.length === 0, found.join('\n'));
  }
}
