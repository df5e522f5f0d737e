// A minimal browser client for pages that manage their own storage. It uses the WebSocket subprotocol parley.v1.json
// (docs/reference/protocol.md).
//
// Each inbox entry is delivered once and in order, as a "message" event. The server stores each send() once, even if
// the connection fails repeatedly. The client acknowledges only entries that it has delivered to the application, and
// resumes from the cursor (era, inbox_seq). If the session cannot be resumed, the client emits a "resync" event.
//
// The client stores no messages. For offline storage, use @parley/client (client/), whose connection code this file
// shares.
import { changedOf } from './client/changed_fields.js';
import { toWireNames } from './client/codec.js';
import { newId, newMessageId } from './client/id.js';
import { ConnectionDriver } from './client/connection.js';
import { Session } from './client/session.js';
import { quoteBody } from './client/text.js';
import { openSocket } from './client/transport/websocket.js';

/**
 * @typedef {import('./client/internal.js').Frame} Frame
 * @typedef {import('./client/protocol.js').ChatRules} ChatRules
 * @typedef {import('./client/protocol.js').Role} Role
 * @typedef {Record<string, any>} WireObject A frame or a part of one, with snake_case field names.
 * @typedef {{resolve: (frame: WireObject) => void, reject: (error: Error) => void}} Callbacks
 */

const TYPING_MS = 3000; // Interval for resending the typing indicator, which the server shows for 5 s.
const FOCUS_MAX = 8;
const WATCH_MAX = 200;
// Minimum interval between updates of the presence subscription. The server accepts 20 in 10 s.
const WATCH_MS = 600;

/**
 * Returns null instead of throwing. Storage may be full or blocked, and the client works without it.
 * @template T
 * @param {() => T} use
 */
function quietly(use) {
  try {
    return use();
  } catch {
    return null;
  }
}

const sessionStorageIfAny = () => quietly(() => globalThis.sessionStorage) ?? null;

export class ParleyError extends Error {
  /** @param {WireObject} frame */
  constructor(frame) {
    super(frame.message || frame.name);
    this.code = frame.code;
    this.name = frame.name;
    this.retry = frame.retry || 'no';
    this.afterMs = frame.after_ms || 0;
  }
}

export { newId as randomId };

/**
 * Applies an entry of kind edited, deleted or reacted to `messages`, a Map from seq to message for one chat. `me` is
 * the user's ID. Returns the changed message, or null if nothing changes. Also returns null for an edit with `off` set,
 * whose new text the caller must fetch with history().
 * @param {Map<number, WireObject>} messages
 * @param {WireObject} entry
 * @param {string} me
 */
export function change(messages, entry, me) {
  const message = messages.get(entry.ref_seq);
  if (entry.kind === 'edited' || entry.kind === 'deleted') changeQuotes(messages, entry);
  if (!message || message.deleted || (entry.off && entry.kind === 'edited')) return null;
  if (entry.kind === 'deleted' || entry.deleted) {
    Object.assign(message, {
      deleted: true,
      body: '',
      attachments: [],
      reactions: [],
      mentions: [],
      quote: undefined,
      forwarded: undefined,
    });
  } else if (entry.kind === 'edited') {
    Object.assign(message, {
      body: entry.body || '',
      edited_ms: entry.edited_ms,
      mentions: entry.mentions,
      mention_all: entry.mention_all,
    });
  } else if (entry.kind === 'reacted') {
    message.reactions = changeReactions(message.reactions || [], entry, entry.sender === me);
  } else {
    return null;
  }
  return message;
}

/** @param {Map<number, WireObject>} messages @param {WireObject} entry */
function changeQuotes(messages, entry) {
  const deleted = entry.kind === 'deleted' || Boolean(entry.deleted);
  if (entry.users?.length) return; // a message that was deleted only for this user remains visible in quotes
  for (const { quote } of messages.values()) {
    if (quote?.seq === entry.ref_seq && quote.sender)
      Object.assign(quote, { deleted, body: deleted ? '' : quoteBody(entry.body || '') });
  }
}

/** @param {WireObject[]} reactions @param {WireObject} entry @param {boolean} own */
function changeReactions(reactions, { reaction, off }, own) {
  const old = reactions.find((one) => one.reaction === reaction) || { reaction, count: 0 };
  const now = { ...old, count: old.count + (off ? -1 : 1), mine: own ? !off : old.mine };
  if (now.count <= 0) return reactions.filter((one) => one !== old);
  return reactions.includes(old) ? reactions.map((one) => (one === old ? now : one)) : [...reactions, now];
}

// Events, with their `detail`:
// - "state": connecting, online, offline or closed.
// - "welcome", "message", "resync", "live": the frame.
// - "fatal": the reason. See also `loggedOut`.
// - "typing": {chat, users}, all users who are typing in a chat passed to focus().
// - "read_by": {chat, seq, count}, for a chat passed to focus().
// - "presence": {users: [{user, state, since_ms, last_seen_ms, text, until_ms}]}, for users passed to watch(). Users
//   who are not listed are unchanged. The state of a user who was never listed is unknown.
// - "changes": the `state` frame, only with the feature "state". Its values replace earlier ones, whichever device
//   changed them. All values are sent again after "resync".
export class Parley extends EventTarget {
  /** True if a logout or `account.delete` has ended the token. The page should then erase the user's data. */
  loggedOut = false;
  #driver;
  #storage;
  #device;
  #token;
  #isTokenUsed = false;
  #reason = ''; // why the connection was closed
  #cursor = { era: '', inboxSeq: 0, stateSeq: 0 };
  /** @type {Map<number, Callbacks>} By request key. */
  #answers = new Map();
  #active = typeof document === 'undefined' || !document.hidden; // the page is visible
  /** @type {Set<string>} Chat IDs, oldest first. */
  #focused = new Set();
  /** @type {Set<string>} Chats with an active typing indicator. */
  #typingIn = new Set();
  /** @type {Map<string | undefined, number>} Chat ID -> time when our last typing indicator was sent. */
  #typed = new Map();
  /** @type {string[]} User IDs. */
  #watched = [];
  #watchId = 0; // key of the last `watch` request
  #watchDue = 0; // earliest time for the next `watch` request
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #watchTimer;
  #textMax = 100000; // maximum message length in code points, until `welcome` reports the actual limit
  #skewMs = 0; // the server's time minus the device's time

  /**
   * `storage` saves the `hello.attempt` number across reloads; the server uses it to pick a device's newest
   * connection. If `storage` is null or blocked, the number is not saved.
   *
   * `features` lists the protocol features that the application supports. With 'edits', edits, deletions and
   * reactions arrive as entries to pass to change(). Without 'edits', they arrive as entries that have no kind. With
   * 'state', the application receives "changes" events.
   * @param {{url: string, token: string, device: string, storage?: Storage | null, features?: string[]}} options
   */
  constructor({ url, token, device, storage = sessionStorageIfAny(), features }) {
    super();
    this.#storage = storage;
    this.#device = device;
    this.#token = token;
    const attempt = Number(quietly(() => storage?.getItem(this.#helloKey()))) || 0;
    /** @type {import('./client/internal.js').Clock} */
    const clock = {
      now: () => performance.now(),
      wall: () => Date.now(),
      set: (call, ms) => setTimeout(call, ms),
      clear: (timer) => clearTimeout(/** @type {number} */ (timer)),
    };
    // The server lists its features only for a client that declares one. `forget` enables no further kind of frame.
    const declared = [...(features ?? []), 'forget'];
    const session = new Session({ device, attempt, features: declared, random: Math.random, wall: clock.wall });
    this.#driver = new ConnectionDriver(session, {
      url,
      open: openSocket,
      clock,
      token: () => this.#nextToken(),
      act: (action) => this.#act(action),
    });
    addEventListener('online', () => this.#driver.update((it, now) => it.hurry(now)));
    addEventListener('offline', () => this.#driver.update((it, now) => it.lost(now)));
  }

  connect() {
    this.#isTokenUsed = false;
    this.#driver.update((session, now) => {
      session.setActivity(this.#active ? 'active' : 'away', now);
      session.connect(now);
    });
  }

  close() {
    this.#driver.update((session) => session.disconnect());
  }

  /**
   * Sends a message, and resolves with the ack once it is stored. Retries use the same client_msg_id. A text that is
   * too long is rejected locally, because its frame would close the connection and block later requests.
   *
   * `replyTo` is a seq in the same chat, and `mentions` lists member IDs. `forward` is the {chat, seq} of a message to
   * forward instead of a body.
   * @param {Omit<import('./client/index.js').NewMessage, 'contentType' | 'attachments'>} message
   */
  send({ chat, to, body, clientMsgId = this.#newMessageId(), replyTo, mentions, mentionAll, forward }) {
    this.#typed.delete(chat);
    return this.#requestWithBody(body, {
      type: 'send',
      chat,
      to,
      client_msg_id: clientMsgId,
      reply_to: replyTo,
      mentions,
      mention_all: mentionAll,
      forward,
    });
  }
  /**
   * @param {string} chat
   * @param {number} seq
   * @param {string} body
   * @param {{mentions?: string[], mentionAll?: boolean}} [options]
   */
  edit(chat, seq, body, { mentions, mentionAll } = {}) {
    return this.#requestWithBody(body, {
      type: 'message.edit',
      chat,
      seq,
      client_msg_id: this.#newMessageId(),
      mentions,
      mention_all: mentionAll,
    });
  }
  /**
   * Deletes a message for everyone, or with `forMe` only for this user.
   * @param {string} chat
   * @param {number} seq
   * @param {{forMe?: boolean}} [options]
   */
  remove(chat, seq, { forMe } = {}) {
    return this.#change('message.delete', { chat, seq, for_me: forMe });
  }
  /** @param {string} chat @param {number} seq @param {string} reaction @param {boolean} [on] */
  react(chat, seq, reaction, on = true) {
    return this.#change('message.react', { chat, seq, reaction, off: !on });
  }
  /** @param {string} chat @param {number} seq @param {boolean} [on] */
  pin(chat, seq, on = true) {
    return this.#change('message.pin', { chat, seq, off: !on });
  }
  /**
   * Sets a member's role to owner (which transfers ownership), admin or member.
   * @param {string} chat
   * @param {string} user
   * @param {Role} role
   */
  setRole(chat, user, role) {
    return this.#change('chat.role', { chat, user, role });
  }
  /**
   * Sets the minimum role (owner, admin or member) that each action requires: `add`, `rename`, `pin` and `post`.
   * Omitted rules are unchanged.
   * @param {string} chat
   * @param {ChatRules} rules
   */
  setRules(chat, rules) {
    return this.#change('chat.rules', { ...rules, chat });
  }
  /** @param {string} name @param {string[]} members */
  createGroup(name, members) {
    return this.#request({ type: 'chat.create', name, members, client_msg_id: this.#newMessageId() });
  }
  /** @param {string} user */
  createDirect(user) {
    return this.#request({ type: 'chat.create', kind: 'direct', members: [user], client_msg_id: this.#newMessageId() });
  }
  /**
   * Fetches a page of history. With `thread`, returns only the message with that seq and its replies.
   * @param {string} chat
   * @param {{before?: number, after?: number, limit?: number, thread?: number}} [options]
   */
  history(chat, { before, after, limit = 50, thread } = {}) {
    return this.#request({ type: 'history', chat, before, after, limit, thread });
  }
  /** @param {number} [before] */
  chats(before) {
    return this.#request({ type: 'chats', before });
  }
  /**
   * Lists a chat's members. For the next page, pass the last user ID as `after`.
   * @param {string} chat
   * @param {string} [after]
   */
  members(chat, after) {
    return this.#request({ type: 'members', chat, after });
  }
  /** @param {string} chat @param {number} seq */
  read(chat, seq) {
    return this.#request({ type: 'read', chat, seq });
  }
  /** @param {string} chat @param {string} name */
  rename(chat, name) {
    return this.#change('chat.update', { chat, name });
  }
  /** @param {string} chat @param {string[]} members */
  addMembers(chat, members) {
    return this.#change('chat.add', { chat, members });
  }
  /** @param {string} chat @param {string[]} members */
  removeMembers(chat, members) {
    return this.#change('chat.remove', { chat, members });
  }
  /** @param {string} chat */
  leave(chat) {
    return this.#change('chat.leave', { chat });
  }
  /**
   * Accepts a message request, or declines it and leaves the chat.
   * @param {string} chat
   * @param {boolean} accept
   */
  answer(chat, accept) {
    return this.#request({ type: 'chat.answer', chat, verdict: accept ? 'accept' : 'decline' });
  }
  /** @param {string} user @param {boolean} [on] */
  block(user, on = true) {
    return this.#request({ type: 'block', user, off: !on });
  }
  /**
   * Sets the user's display name.
   * @param {string} name
   */
  setName(name) {
    return this.#request({ type: 'profile', name });
  }
  /**
   * Reports a message to the server's operator.
   * @param {string} chat
   * @param {number} seq
   * @param {string} reason
   */
  report(chat, seq, reason) {
    return this.#request({ type: 'report', chat, seq, reason });
  }
  /**
   * Declares that the page displays this chat, which enables its "typing" and "read_by" events, also after a reconnect.
   * At most 8 chats are in focus; another one replaces the oldest.
   * @param {string} chat
   * @param {boolean} [on]
   */
  focus(chat, on = true) {
    this.#focused.delete(chat);
    if (on) this.#focused.add(chat);
    if (this.#focused.size > FOCUS_MAX) this.#focused.delete([...this.#focused][0]);
    if (this.#ready()) this.#write({ type: 'focus', chat, off: !on });
    if (!on) this.#clearTyping(chat);
  }
  /**
   * Sends a typing indicator for a chat in focus. Call it on every keystroke. The indicator ends when a message is
   * sent, or after 5 s without a call.
   * @param {string} chat
   * @param {boolean} [on]
   */
  typing(chat, on = true) {
    const now = Date.now();
    if (
      !this.#ready() ||
      !this.#focused.has(chat) ||
      (on ? now - (this.#typed.get(chat) ?? 0) < TYPING_MS : !this.#typed.has(chat))
    )
      return;
    if (on) this.#typed.set(chat, now);
    else this.#typed.delete(chat);
    this.#write({ type: 'typing', chat, off: !on });
  }
  readAll() {
    return this.#request({ type: 'read.all' });
  }
  /**
   * Lists the members who have received and read a message. Resolves with {users: [{user, name, delivered, read}],
   * has_more}.
   * @param {string} chat
   * @param {number} seq
   * @param {{after?: string, limit?: number}} [options]
   */
  who(chat, seq, { after, limit } = {}) {
    return this.#request({ type: 'who', chat, seq, after, limit });
  }
  /**
   * Mutes a chat until `until` (ms since the Unix epoch). 0 unmutes it.
   * @param {string} chat
   * @param {number} until
   */
  muteChat(chat, until) {
    return this.#request({ type: 'chat.mute', chat, until_ms: until });
  }
  /** @param {string} chat @param {boolean} [on] */
  pinChat(chat, on = true) {
    return this.#request({ type: 'chat.pin', chat, off: !on });
  }
  /** @param {string} chat @param {boolean} [on] */
  archiveChat(chat, on = true) {
    return this.#request({ type: 'chat.archive', chat, off: !on });
  }
  /** @param {string} chat @param {boolean} [on] */
  markUnread(chat, on = true) {
    return this.#request({ type: 'chat.unread', chat, off: !on });
  }
  /** @param {string} chat @param {string} body @param {number} [replyTo] */
  saveDraft(chat, body, replyTo) {
    return this.#request({ type: 'draft', chat, body, reply_to: replyTo });
  }
  /**
   * Changes only the given settings, also within `push` ({zone, locale, previews, quiet}).
   * @param {import('./client/protocol.js').Settings} settings
   */
  saveSettings({ hideRead, requests, push }) {
    return this.#setFields('settings', { hideRead, requests, push });
  }
  /** @param {string} type @param {Record<string, any>} fields */
  #setFields(type, fields) {
    return this.#request(/** @type {Frame} */ (toWireNames({ type, ...fields, changed: changedOf(type, fields) })));
  }
  /**
   * Subscribes to "presence" events for exactly these users, also after a reconnect. Call it whenever the displayed
   * users change. Only the first 200 are watched.
   * @param {string[]} users
   */
  watch(users) {
    const watched = [...new Set(users)].slice(0, WATCH_MAX);
    if (watched.join() === this.#watched.join()) return;
    this.#watched = watched;
    this.#watchTimer ||= setTimeout(() => this.#sendWatched(), Math.max(0, this.#watchDue - Date.now()));
  }
  /**
   * Sets the given fields of the user's status; `{}` clears it. `show` is auto, away, busy or invisible. `until` is the
   * expiry time in ms since the Unix epoch.
   * @param {{show?: string, text?: string, until?: number}} status
   */
  setStatus({ show, text, until }) {
    return this.#setFields('status', { show, text, untilMs: until });
  }
  /**
   * Sets who can see the user's online status and last seen time. Each is {to, except}, where `to` is `known`,
   * `contacts` or `nobody`.
   * @param {import('./client/protocol.js').Audience} audience
   */
  setAudience({ online, lastSeen }) {
    return this.#setFields('audience', { online, lastSeen });
  }
  /**
   * Adds a contact under a name that the user chooses. Contacts arrive in "changes" events.
   * @param {string} user
   * @param {string} [name]
   */
  addContact(user, name) {
    return this.#request({ type: 'contact.add', user, name });
  }
  /** @param {string} user */
  removeContact(user) {
    return this.#request({ type: 'contact.remove', user });
  }
  /**
   * Registers this browser for push notifications, or unregisters it if called without arguments. Call it on every
   * start.
   * @param {PushSubscriptionJSON} [subscription] The result of PushSubscription.toJSON().
   * @param {string} [key] The `push_key` from "welcome" that was used to create the subscription.
   */
  registerPush({ endpoint, keys } = {}, key) {
    return this.#request({ type: 'device.push', endpoint, ...keys, key });
  }
  /** @param {boolean} active */
  setActive(active) {
    this.#active = active;
    this.#driver.update((session, now) => session.setActivity(active ? 'active' : 'away', now));
  }

  #sendWatched() {
    clearTimeout(this.#watchTimer);
    this.#watchTimer = undefined;
    if (!this.#ready()) return; // #welcome() sends the watch list after the next connect
    this.#driver.update((session) => session.forget(this.#watchId));
    this.#watchDue = Date.now() + WATCH_MS;
    // Errors are ignored: if a user ID is invalid, the previous list stays in effect.
    this.#watchId = this.#ask({ type: 'watch', users: this.#watched }, { resolve() {}, reject() {} });
  }

  /** @param {string} type @param {unknown} detail */
  #emit(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
  #ready() {
    return this.#driver.session.online;
  }
  /** @param {Frame} frame */
  #write(frame) {
    this.#driver.update((session) => session.sendFrame(frame));
  }

  /** @param {string} type @param {WireObject} fields */
  #change(type, fields) {
    return this.#request({ type, ...fields, client_msg_id: this.#newMessageId() });
  }

  /** @param {string | undefined} body @param {Frame} frame */
  #requestWithBody(body = '', frame) {
    const n = body.length > this.#textMax ? [...body].length : body.length;
    if (n > this.#textMax) {
      const message = `the text has ${n} characters; the limit is ${this.#textMax}`;
      return Promise.reject(new ParleyError({ code: 104, name: 'text_too_long', message }));
    }
    return this.#request({ ...frame, body });
  }

  /** @param {Frame} frame @returns {Promise<WireObject>} */
  #request(frame) {
    // A restore from backup reuses seqs. The era makes the server reject a request that was created before one.
    const namesMessage = (frame.seq && frame.type !== 'who') || frame.reply_to || frame.forward;
    const sent = namesMessage && this.#cursor.era ? { ...frame, cursor_era: this.#cursor.era } : frame;
    return new Promise((resolve, reject) => this.#ask(sent, { resolve, reject }));
  }
  /** @param {Frame} frame @param {Callbacks} answer */
  #ask(frame, answer) {
    let key = 0;
    this.#driver.update((session, now) => {
      key = session.request(frame, now);
      this.#answers.set(key, answer);
    });
    return key;
  }

  #helloKey() {
    return `parley-hello-${this.#device}`;
  }

  // Returns the token on the first call after connect(). This client has only that one token, so the session ends if
  // the server asks for a new one.
  #nextToken() {
    if (!this.#isTokenUsed) {
      this.#isTokenUsed = true;
      return this.#token;
    }
    if (this.#driver.session.phase === 'token')
      this.#driver.update((session) =>
        session.disconnect({ name: 'unauthorized', message: this.#reason || 'the token has expired', code: 200 }),
      );
    throw new Error('no new token is available');
  }

  /**
   * Handles an action of the session.
   * @param {import('./client/internal.js').Action} action
   */
  #act(action) {
    if (action.do === 'attempt') quietly(() => this.#storage?.setItem(this.#helloKey(), String(action.attempt)));
    else if (action.do === 'connection') this.#connected(action);
    else if (action.do === 'welcome') this.#welcome(toWireNames(action.frame));
    else if (action.do === 'inbox') this.#onInbox(action.frame, toWireNames(action.frame));
    else if (action.do === 'hint') this.#hint(toWireNames(action.frame));
    else if (action.do === 'answer') this.#answer(action.key, toWireNames(action.frame));
  }

  /** @param {{state: string, error?: import('./client/index.js').ErrorData}} action */
  #connected({ state, error }) {
    if (error?.code) this.#reason = error.message; // only errors from the server have a code
    if (error?.loggedOut) this.loggedOut = true;
    if (state === 'online') this.#reason = '';
    if (state === 'online') return; // #welcome() emits the `online` state
    this.#emit('state', state === 'closed' && error ? 'offline' : state);
    if (state === 'offline' || state === 'closed') {
      this.#typed.clear();
      for (const chat of this.#typingIn) this.#clearTyping(chat);
    }
    if (state === 'closed' && error) this.#emit('fatal', this.#reason);
  }

  #newMessageId() {
    return newMessageId(Date.now() + this.#skewMs);
  }

  /** @param {WireObject} frame */
  #welcome(frame) {
    if (frame.server_time_ms) this.#skewMs = frame.server_time_ms - Date.now();
    this.#textMax = frame.limits?.text_code_points ?? this.#textMax;
    this.#emit('welcome', frame);
    this.#emit('state', 'online');
    for (const chat of this.#focused) this.#write({ type: 'focus', chat });
    if (this.#watched.length > 0) this.#sendWatched();
  }

  /** @param {Frame} decoded @param {WireObject} frame */
  #onInbox({ type, era, inboxSeq = 0, stateSeq }, frame) {
    this.#emit(type === 'state' ? 'changes' : type, frame);
    if (type === 'resync') this.#cursor = { era, inboxSeq, stateSeq: 0 };
    else if (type === 'message') this.#cursor.inboxSeq = inboxSeq;
    else if (type === 'state') this.#cursor.stateSeq = stateSeq;
    else return;
    this.#driver.update((session, now) => session.stored(this.#cursor, now));
  }

  /** @param {WireObject} frame */
  #hint(frame) {
    if (frame.type === 'presence') this.#emit('presence', { users: frame.users ?? [] });
    else if (!this.#focused.has(frame.chat)) return;
    else if (frame.type === 'typing') this.#typing(frame.chat, frame.users ?? []);
    else this.#emit('read_by', { chat: frame.chat, seq: frame.seq, count: frame.count ?? 0 });
  }
  /** @param {string} chat @param {string[]} users */
  #typing(chat, users) {
    if (users.length > 0) this.#typingIn.add(chat);
    else this.#typingIn.delete(chat);
    this.#emit('typing', { chat, users });
  }
  /** @param {string} chat */
  #clearTyping(chat) {
    if (this.#typingIn.has(chat)) this.#typing(chat, []);
  }

  /** @param {number} key @param {WireObject} frame */
  #answer(key, frame) {
    const asked = this.#answers.get(key);
    this.#answers.delete(key);
    if (frame.type === 'error') asked?.reject(new ParleyError(frame));
    else asked?.resolve(frame);
  }
}
