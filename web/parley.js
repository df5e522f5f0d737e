// A parley client for browsers, over the WebSocket subprotocol parley.v1.json (docs/protocol.md), for pages that keep
// everything themselves.
//
// What it promises its owner: every inbox entry once and in order ("message" events), every send() stored once however often
// the connection breaks, and an explicit "resync" when there is nothing to resume from. It keeps (era, inbox_seq) as its
// cursor and acknowledges only what the owner has been handed. It stores nothing: that is what client/ adds, whose connection
// this is.
import { asSent } from './client/codec.js';
import { newId } from './client/id.js';
import { Line } from './client/connection.js';
import { Session } from './client/session.js';
import { openSocket } from './client/transport/websocket.js';

const TYPING_MS = 3000; // the server takes somebody for typing for 5 s
const FOCUS_MAX = 8;
const WATCH_MAX = 200;
const WATCH_MS = 600; // pause between two lists of watched people: the server takes 20 in 10 s

// Storage may be full, and a browser may forbid it altogether. The client then works without it.
function quietly(use) {
  try {
    return use();
  } catch {
    return null;
  }
}

const sessionStorageIfAny = () => quietly(() => globalThis.sessionStorage) ?? null;

export class ParleyError extends Error {
  constructor(frame) {
    super(frame.message || frame.name);
    this.code = frame.code;
    this.name = frame.name;
    this.retry = frame.retry || 'no';
    this.afterMs = frame.after_ms || 0;
  }
}

export { newId as randomId };

// An entry of kind edited, deleted or reacted has come: change the message in `messages` (a Map from seq to message, of one chat)
// as the server has. me: the user's id. Returns the message; null: there is nothing to change, or only `history` tells the new
// text (entry.off).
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

function changeQuotes(messages, entry) {
  const deleted = entry.kind === 'deleted' || Boolean(entry.deleted);
  if (entry.users?.length) return; // for this user alone: what others quote stays
  for (const { quote } of messages.values()) {
    if (quote?.seq === entry.ref_seq && quote.sender)
      Object.assign(quote, { deleted, body: deleted ? '' : (entry.body || '').slice(0, 200) });
  }
}

function changeReactions(reactions, { reaction, off }, own) {
  const old = reactions.find((one) => one.reaction === reaction) || { reaction, count: 0 };
  const now = { ...old, count: old.count + (off ? -1 : 1), mine: own ? !off : old.mine };
  if (now.count <= 0) return reactions.filter((one) => one !== old);
  return reactions.includes(old) ? reactions.map((one) => (one === old ? now : one)) : [...reactions, now];
}

// Events: "state" (detail: connecting | online | offline | closed), "welcome", "message", "resync", "live", "fatal" (detail: reason).
// Of chats in focus(): "typing" (detail: {chat, users}, all who are typing now) and "read_by" (detail: {chat, seq, count}).
// Of people in watch(): "presence" (detail: {users: [{user, state, since_ms, last_seen_ms, text, until_ms}]}): whoever is not named is as
// before, and of whom nothing ever came nothing is known.
// With the feature "state" also "changes" (detail: the frame `state`): values that replace those from before, whichever device
// changed them. After "resync" all of them come anew.
export class Parley extends EventTarget {
  #line;
  #storage;
  #device;
  #token;
  #isTokenUsed = false;
  #reason = ''; // why the connection ended
  #cursor = { era: '', inboxSeq: 0, stateSeq: 0 };
  #answers = new Map(); // request -> {resolve, reject}
  #active = typeof document === 'undefined' || !document.hidden; // somebody looks
  #focused = new Set(); // chats, the oldest first
  #typingIn = new Set(); // chats where the owner was told that somebody types
  #typed = new Map(); // chat -> when the server was last told that this user types
  #watched = []; // users
  #watchId = 0; // the request with the last list
  #watchDue = 0; // the next list may go out
  #watchTimer = 0;
  #textMax = 100000; // code points, until welcome says it

  // storage keeps the number of the last hello over a reload. Without storage (null, or forbidden) that number is lost.
  // features: what the owner knows of the protocol. With 'edits' it gets changes of messages as they are, and gives them to
  // `change` above; without, an entry without a kind comes for each. With 'state' there are "changes" events.
  constructor({ url, token, device, storage = sessionStorageIfAny(), features }) {
    super();
    this.#storage = storage;
    this.#device = device;
    this.#token = token;
    const attempt = Number(quietly(() => storage?.getItem(this.#helloKey()))) || 0;
    const clock = {
      now: () => performance.now(),
      wall: () => Date.now(),
      set: (call, ms) => setTimeout(call, ms),
      clear: (timer) => clearTimeout(timer),
    };
    const session = new Session({ device, attempt, features: features ?? [], random: Math.random, wall: clock.wall });
    this.#line = new Line(session, {
      url,
      open: openSocket,
      clock,
      token: () => this.#giveToken(),
      act: (action) => this.#act(action),
    });
    addEventListener('online', () => this.#line.tell((it, now) => it.hurry(now)));
    addEventListener('offline', () => this.#line.tell((it, now) => it.lost(now)));
  }

  connect() {
    this.#isTokenUsed = false;
    this.#line.tell((session, now) => {
      session.setActivity(this.#active ? 'active' : 'away', now);
      session.connect(now);
    });
  }

  close() {
    this.#line.tell((session) => session.disconnect());
  }

  // Resolves with the ack once the message is stored; retried with the same client_msg_id until then. Rejects at once what the
  // server would refuse for its length: such a frame would end the connection, and hold up all that follows.
  // replyTo: a seq of the same chat. mentions: ids of members. forward: {chat, seq} of a message to send on, instead of a body.
  send({ chat, to, body, clientMsgId = newId(), replyTo, mentions, mentionAll, forward }) {
    this.#typed.delete(chat);
    return this.#text(body, {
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
  edit(chat, seq, body, { mentions, mentionAll } = {}) {
    return this.#text(body, {
      type: 'message.edit',
      chat,
      seq,
      client_msg_id: newId(),
      mentions,
      mention_all: mentionAll,
    });
  }
  // For everyone, or with forMe for this user alone.
  remove(chat, seq, { forMe } = {}) {
    return this.#change('message.delete', { chat, seq, for_me: forMe });
  }
  react(chat, seq, reaction, on = true) {
    return this.#change('message.react', { chat, seq, reaction, off: !on });
  }
  pin(chat, seq, on = true) {
    return this.#change('message.pin', { chat, seq, off: !on });
  }
  // role: owner (it is passed on), admin or member
  setRole(chat, user, role) {
    return this.#change('chat.role', { chat, user, role });
  }
  // rules: {add, rename, pin, post}, each owner, admin or member; what is left out stays
  setRules(chat, rules) {
    return this.#change('chat.rules', { ...rules, chat });
  }
  createGroup(name, members) {
    return this.#request({ type: 'chat.create', name, members, client_msg_id: newId() });
  }
  createDirect(user) {
    return this.#request({ type: 'chat.create', kind: 'direct', members: [user], client_msg_id: newId() });
  }
  // thread: only the message with this seq and the replies to it
  history(chat, { before, after, limit = 50, thread } = {}) {
    return this.#request({ type: 'history', chat, before, after, limit, thread });
  }
  chats(before) {
    return this.#request({ type: 'chats', before });
  }
  // after: a user; the next page begins behind them
  members(chat, after) {
    return this.#request({ type: 'members', chat, after });
  }
  read(chat, seq) {
    return this.#request({ type: 'read', chat, seq });
  }
  rename(chat, name) {
    return this.#change('chat.update', { chat, name });
  }
  addMembers(chat, members) {
    return this.#change('chat.add', { chat, members });
  }
  removeMembers(chat, members) {
    return this.#change('chat.remove', { chat, members });
  }
  leave(chat) {
    return this.#change('chat.leave', { chat });
  }
  // To a chat that a stranger began: with accept it goes on, without it is left.
  answer(chat, accept) {
    return this.#request({ type: 'chat.answer', chat, verdict: accept ? 'accept' : 'decline' });
  }
  block(user, on = true) {
    return this.#request({ type: 'block', user, off: !on });
  }
  // The user's display name.
  setName(name) {
    return this.#request({ type: 'profile', name });
  }
  // To the operator.
  report(chat, seq, reason) {
    return this.#request({ type: 'report', chat, seq, reason });
  }
  // The page shows this chat: from now on there are "typing" and "read_by" events of it, also after a reconnect. At most 8
  // chats; with one more the oldest goes.
  focus(chat, on = true) {
    this.#focused.delete(chat);
    if (on) this.#focused.add(chat);
    if (this.#focused.size > FOCUS_MAX) this.#focused.delete(this.#focused.values().next().value);
    if (this.#ready()) this.#write({ type: 'focus', chat, off: !on });
    if (!on) this.#nobodyTypes(chat);
  }
  // The user types in a chat that is in focus: call it at each key. A sent message ends it, and so do 5 s without a call.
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
  // Who has got and read message seq: resolves with {users: [{user, name, delivered, read}], has_more}.
  who(chat, seq, { after, limit } = {}) {
    return this.#request({ type: 'who', chat, seq, after, limit });
  }
  // until: when it ends, as of Date.now(); 0: it is not muted
  muteChat(chat, until) {
    return this.#request({ type: 'chat.mute', chat, until_ms: until });
  }
  pinChat(chat, on = true) {
    return this.#request({ type: 'chat.pin', chat, off: !on });
  }
  archiveChat(chat, on = true) {
    return this.#request({ type: 'chat.archive', chat, off: !on });
  }
  markUnread(chat, on = true) {
    return this.#request({ type: 'chat.unread', chat, off: !on });
  }
  saveDraft(chat, body, replyTo) {
    return this.#request({ type: 'draft', chat, body, reply_to: replyTo });
  }
  // Replaces all settings: hideRead, requests, and push ({zone, locale, previews, quiet}); without push those of before stay.
  saveSettings({ hideRead, requests, push }) {
    return this.#request({ type: 'settings', hide_read: hideRead, requests, push });
  }
  // The people whom the page shows at the moment: from now on there are "presence" events of them and of nobody else, also after
  // a reconnect. Call it as often as what is in view changes. Of more than 200 people the first ones are watched.
  watch(users) {
    const watched = [...new Set(users)].slice(0, WATCH_MAX);
    if (watched.join() === this.#watched.join()) return;
    this.#watched = watched;
    this.#watchTimer ||= setTimeout(() => this.#sayWatched(), Math.max(0, this.#watchDue - Date.now()));
  }
  // What others see of the user. show: auto, away, busy or invisible; until: when it ends, as of Date.now(). Replaces all of it.
  setStatus({ show, text, until }) {
    return this.#request({ type: 'status', show, text, until_ms: until });
  }
  // Who may know whether the user is online, and when they were last seen. Each: {to, except}; to: known, contacts or nobody.
  setAudience({ online, lastSeen }) {
    return this.#request({ type: 'audience', online, last_seen: lastSeen });
  }
  // name: what the user calls them. Contacts come in "changes" events.
  addContact(user, name) {
    return this.#request({ type: 'contact.add', user, name });
  }
  removeContact(user) {
    return this.#request({ type: 'contact.remove', user });
  }
  // Ring this device when its user sleeps. subscription: PushSubscription.toJSON() of the browser; key: `push_key` of "welcome", with
  // which it was made. Say it at every start. Without arguments: ring it no more.
  registerPush({ endpoint, keys } = {}, key) {
    return this.#request({ type: 'device.push', endpoint, ...keys, key });
  }
  setActive(active) {
    this.#active = active;
    this.#line.tell((session, now) => session.setActivity(active ? 'active' : 'away', now));
  }

  #sayWatched() {
    clearTimeout(this.#watchTimer);
    this.#watchTimer = 0;
    if (!this.#ready()) return; // it is said after `welcome`
    this.#line.tell((session) => session.forget(this.#watchId));
    this.#watchDue = Date.now() + WATCH_MS;
    this.#watchId = this.#ask({ type: 'watch', users: this.#watched }, { resolve() {}, reject() {} }); // an id that is none: the list before stays
  }

  #emit(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
  #ready() {
    return this.#line.online;
  }
  #write(frame) {
    this.#line.tell((session) => session.say(frame));
  }

  #change(type, fields) {
    return this.#request({ type, ...fields, client_msg_id: newId() });
  }

  #text(body = '', frame) {
    const n = body.length > this.#textMax ? [...body].length : body.length;
    if (n > this.#textMax) {
      const message = `too long: ${n} characters, at most ${this.#textMax} are possible`;
      return Promise.reject(new ParleyError({ code: 104, name: 'text_too_long', message }));
    }
    return this.#request({ ...frame, body });
  }

  #request(frame) {
    return new Promise((resolve, reject) => this.#ask(frame, { resolve, reject }));
  }
  #ask(frame, answer) {
    let key;
    this.#line.tell((session, now) => {
      key = session.request(frame, now);
      this.#answers.set(key, answer);
    });
    return key;
  }

  #helloKey() {
    return `parley-hello-${this.#device}`;
  }

  // There is only one: if the server wants another, the session is over.
  #giveToken() {
    if (!this.#isTokenUsed) {
      this.#isTokenUsed = true;
      return this.#token;
    }
    if (this.#line.phase === 'token')
      this.#line.tell((session) =>
        session.disconnect({ name: 'unauthorized', message: this.#reason || 'the token has ended', code: 200 }),
      );
    throw new Error('there is no other token');
  }

  // What the session wants done.
  #act({ do: what, frame, ...action }) {
    if (what === 'attempt') quietly(() => this.#storage?.setItem(this.#helloKey(), String(action.attempt)));
    else if (what === 'connection') this.#connected(action);
    else if (what === 'welcome') this.#welcome(asSent(frame));
    else if (what === 'inbox') this.#take(frame, asSent(frame));
    else if (what === 'hint') this.#hint(asSent(frame));
    else if (what === 'answer') this.#answer(action.key, asSent(frame));
  }

  #connected({ state, error }) {
    if (error?.code) this.#reason = error.message; // the server said it
    if (state === 'online') this.#reason = '';
    if (state === 'online') return; // with `welcome`
    this.#emit('state', state === 'closed' && error ? 'offline' : state);
    if (state === 'offline' || state === 'closed') {
      this.#typed.clear();
      for (const chat of this.#typingIn) this.#nobodyTypes(chat);
    }
    if (state === 'closed' && error) this.#emit('fatal', this.#reason);
  }

  #welcome(frame) {
    this.#textMax = frame.limits?.text_code_points ?? this.#textMax;
    this.#emit('welcome', frame);
    this.#emit('state', 'online');
    for (const chat of this.#focused) this.#write({ type: 'focus', chat });
    if (this.#watched.length > 0) this.#sayWatched();
  }

  #take({ type, era, inboxSeq = 0, stateSeq }, frame) {
    this.#emit(type === 'state' ? 'changes' : type, frame);
    if (type === 'resync') this.#cursor = { era, inboxSeq, stateSeq: 0 };
    else if (type === 'message') this.#cursor.inboxSeq = inboxSeq;
    else if (type === 'state') this.#cursor.stateSeq = stateSeq;
    else return;
    this.#line.tell((session, now) => session.stored(this.#cursor, now));
  }

  #hint(frame) {
    if (frame.type === 'presence') this.#emit('presence', { users: frame.users ?? [] });
    else if (!this.#focused.has(frame.chat)) return;
    else if (frame.type === 'typing') this.#typing(frame.chat, frame.users ?? []);
    else this.#emit('read_by', { chat: frame.chat, seq: frame.seq, count: frame.count ?? 0 });
  }
  #typing(chat, users) {
    if (users.length > 0) this.#typingIn.add(chat);
    else this.#typingIn.delete(chat);
    this.#emit('typing', { chat, users });
  }
  #nobodyTypes(chat) {
    if (this.#typingIn.has(chat)) this.#typing(chat, []);
  }

  #answer(key, frame) {
    const asked = this.#answers.get(key);
    this.#answers.delete(key);
    if (frame.type === 'error') asked?.reject(new ParleyError(frame));
    else asked?.resolve(frame);
  }
}
