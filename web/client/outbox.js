// The outbox: an ordered queue of mutations that the server has not confirmed. Does no I/O; mutations.js persists and
// sends the items.
//
// The items of one chat are sent one at a time, so a retried message cannot be overtaken by the next one. The exception
// is a follower: a message that names the one before it as its predecessor, so that the server keeps the order. Different
// chats do not block each other, except that a forward delays the removal of its source. For last-write-wins values
// (read position, mute, draft), only the newest item is kept.
import { Attempts } from './attempts.js';
import { changedOf } from './changed_fields.js';

/** @typedef {import('./internal.js').OutboxItem} OutboxItem */

const FOLLOWERS_MAX = 32; // in all chats together, so that stalled chats cannot fill the session's window
const FOLLOWER_LENGTH = 4096; // a follower counts once more for each such length of text
const RECENT_MAX = 1000; // IDs of confirmed messages to remember
const RETURNS_MAX = 2; // a follower that has failed this often waits for its turn, which bounds the repeated work

/** @type {Record<string, string[]>} Last-write-wins request type -> the fields that identify the value. */
const LAST_WRITE_WINS = {
  read: ['chat'],
  'thread.read': ['chat', 'thread'],
  'chat.mute': ['chat'],
  'chat.notify': ['chat'],
  'chat.pin': ['chat'],
  'chat.archive': ['chat'],
  'chat.tag': ['chat'],
  'chat.unread': ['chat'],
  draft: ['chat'],
  'read.all': [],
  settings: [],
  audience: [],
  status: [],
  profile: [],
  'card.set': [],
  'device.push': [],
  block: ['user'],
  'contact.add': ['user'],
  'contact.remove': ['user'],
};
/** An item with a list `changed` replaces only one with the same list. @param {OutboxItem} item */
const valueKeyOf = ({ type, fields }) =>
  LAST_WRITE_WINS[type] &&
  [
    type.replace(/^contact\..*/, 'contact'),
    changedOf(type, fields),
    ...LAST_WRITE_WINS[type].map((name) => fields[name]),
  ].join(' ');
/** @param {OutboxItem} item */
const weightOf = ({ fields }) => 1 + Math.floor((fields.body?.length ?? 0) / FOLLOWER_LENGTH);
/**
 * A chat has one unread mark, whichever message it names. A reply also follows its thread, so an unfollow must not
 * overtake it.
 * @param {OutboxItem} item
 */
const subjectOf = ({ type, fields }) =>
  type === 'chat.unread' ? type : (fields.seq ?? (type === 'thread.follow' ? 'send' : type));
/**
 * Behind an item that waits for keys, only requests with a common topic keep their order. A waiting message must not
 * reach a member who was added later, or outlive its timer. A deletion makes the earlier changes of its message moot.
 * @param {OutboxItem} item @returns {unknown[]}
 */
function topicsOf({ type, fields }) {
  if (type === 'send' || type === 'thread.follow') return ['messages'];
  if (type === 'message.delete' && !fields.forMe) return [];
  if (type === 'chat.rules') return fields.noDisappear ? [type, 'messages'] : [type];
  const users = [fields.members ?? fields.user ?? []].flat().map((user) => `user ${user}`);
  if (type === 'chat.add') return [...users, 'messages'];
  return fields.seq ? [fields.seq] : users;
}
/** @param {OutboxItem} item */
export const endsChat = ({ type }) => type === 'chat.leave' || type === 'chat.delete';
/**
 * Returns the items that would take the source away from an earlier forward, and the clears behind a leave. They wait
 * only for earlier items, so there is no deadlock.
 * @param {OutboxItem[]} items
 */
function waitingOf(items) {
  /** @type {Set<string>} Chats, and messages as "chat seq". */
  const needed = new Set();
  /** @type {Set<OutboxItem>} */
  const waiting = new Set();
  for (const item of items) {
    if (item.sent || item.error) continue;
    const { chat, seq, forward, banId } = item.fields;
    const removesMany = item.type === 'chat.clear' || endsChat(item) || banId;
    const removed = item.type === 'message.delete' ? `${chat} ${seq}` : removesMany && chat;
    if (needed.has(removed)) waiting.add(item);
    if (forward) needed.add(forward.chat).add(`${forward.chat} ${forward.seq}`);
    if (endsChat(item)) needed.add(chat);
  }
  return waiting;
}
/**
 * Identifies an item. The ID alone does not, because messages to different chats may have the same one.
 * @param {Pick<OutboxItem, 'id' | 'fields'>} item
 */
export const identityOf = ({ id, fields }) => JSON.stringify([id, fields.chat, fields.to]);

export class Outbox {
  /** @type {OutboxItem[]} */
  items = [];
  /** @type {Set<OutboxItem>} Items returned by next() that have no result yet. */
  #inFlight = new Set();
  /** @type {WeakSet<OutboxItem>} Items that wait for their chat's rate limit, or for cold storage. */
  #slowed = new WeakSet();
  /** @type {WeakSet<OutboxItem>} Messages that a follower may name while they are in flight. */
  #followable = new WeakSet();
  /** @type {WeakMap<OutboxItem, string>} Follower -> the ID of its predecessor. */
  #predecessors = new WeakMap();
  /** @type {WeakMap<OutboxItem, number>} */
  #returns = new WeakMap();
  /** @type {Set<string>} The IDs of the most recently confirmed messages. */
  #recent = new Set();
  /** @type {WeakSet<OutboxItem>} Items from an earlier run of the client. */
  #restored = new WeakSet();
  /** @type {WeakMap<OutboxItem, Attempts>} */
  #attempts = new WeakMap();
  /** @type {{of?: OutboxItem[], items: OutboxItem[]}} */
  #clears = { items: [] };
  #directOf;

  /** @param {(user: string) => string | undefined} directOf Returns the ID of the direct chat with a user, if known. */
  constructor(directOf) {
    this.#directOf = directOf;
  }

  /** @param {OutboxItem[]} items The items read from storage. */
  load(items) {
    this.items = items;
    this.#restored = new WeakSet(items);
    this.#attempts = new WeakMap(items.map((item) => [item, new Attempts(item.tried)]));
  }

  /** The `chat.clear` items. They are cached, because every received message is checked against them. */
  get clears() {
    if (this.#clears.of !== this.items)
      this.#clears = { of: this.items, items: this.items.filter(({ type }) => type === 'chat.clear') };
    return this.#clears.items;
  }

  /** @param {OutboxItem} item */
  attemptsOf(item) {
    const attempts = this.#attempts.get(item) ?? new Attempts();
    this.#attempts.set(item, attempts);
    return attempts;
  }

  /** @param {Pick<OutboxItem, 'id' | 'fields'>} wanted */
  find(wanted) {
    return this.items.find((item) => item.id === wanted.id && identityOf(item) === identityOf(wanted));
  }

  /**
   * Returns the items that one of the user's own entries confirms. A message whose chat ID is still unknown has to wait
   * for its response. Other requests have generated IDs, which are unique across chats.
   * @param {import('./protocol.js').Message} entry
   */
  confirmedBy({ chat, clientMsgId }) {
    return this.items.filter(
      (item) => item.id === clientMsgId && (item.type !== 'send' || (item.sent?.chat ?? this.#lane(item)) === chat),
    );
  }

  /**
   * Returns true if the item's request is in flight.
   * @param {OutboxItem} item
   */
  isBusy(item) {
    return this.#inFlight.has(item);
  }

  /**
   * Appends an item.
   * @param {OutboxItem} item
   * @returns {OutboxItem[]} The items that it replaces.
   */
  put(item) {
    const value = valueKeyOf(item);
    const old = value ? this.items.filter((one) => !this.#inFlight.has(one) && valueKeyOf(one) === value) : [];
    if (item.fields.seq) for (const one of old) this.#keepHigher(item, one);
    this.items = [...this.items.filter((one) => !old.includes(one)), item];
    return old;
  }

  /** @param {OutboxItem} item @param {OutboxItem} old */
  #keepHigher(item, old) {
    if (old.fields.seq > item.fields.seq) Object.assign(item, { fields: old.fields, count: old.count });
  }

  /**
   * Marks a message as delayed by its chat's rate limit, such as slow mode. Later messages to that chat still wait
   * for it, but other requests, such as an edit or leaving the chat, may be sent first. Likewise, a change that waits
   * for cold storage delays only the later changes to the same message.
   * @param {OutboxItem} item
   */
  slow(item) {
    this.#slowed.add(item);
  }

  /** @param {OutboxItem} item */
  predecessorOf(item) {
    return this.#predecessors.get(item);
  }

  /** Lets the next message of the chat follow this one. @param {OutboxItem} item */
  allowFollower(item) {
    this.#followable.add(item);
  }

  /** Allows no further followers until the chat's items in flight have ended. @param {OutboxItem} item */
  stopFollowers(item) {
    const lane = this.#lane(item);
    for (const one of this.#inFlight) if (this.#lane(one) === lane) this.#followable.delete(one);
  }

  /** Returns true for a follower in flight whose chat has had an error since it left. @param {OutboxItem} item */
  isReturning(item) {
    return this.#inFlight.has(item) && this.#predecessors.has(item) && !this.#followable.has(item);
  }

  /** @param {string} id The ID of a confirmed message. */
  remember(id) {
    const [oldest] = this.#recent.add(id);
    if (this.#recent.size > RECENT_MAX) this.#recent.delete(oldest);
  }

  /**
   * A repetition of a stored message must wait for its turn, because the server would accept its follower ahead of the
   * messages before it. After a restart, a program may repeat messages that are older than the restored ones.
   * @param {OutboxItem} item @param {OutboxItem} previous
   */
  #mayRepeat(item, previous) {
    const isFirstNew = this.#restored.has(previous) && !this.#restored.has(item);
    return isFirstNew || item.id === previous.id || this.#recent.has(item.id);
  }

  /** Returns a follower to the queue. @param {OutboxItem} item */
  putBack(item) {
    this.stopFollowers(item);
    this.#inFlight.delete(item);
    this.#predecessors.delete(item);
    this.#returns.set(item, (this.#returns.get(item) ?? 0) + 1);
  }

  /** Returns the next message that can be sent as a follower, if any. */
  nextFollower() {
    let room = FOLLOWERS_MAX;
    /** @type {Map<string, OutboxItem | undefined>} The lanes that may accept a follower -> their last item so far. */
    const lanes = new Map();
    for (const item of this.#inFlight) {
      if (this.#predecessors.has(item)) room -= weightOf(item);
      if (this.#followable.has(item)) lanes.set(this.#lane(item), undefined);
    }
    for (const item of this.items) {
      if (room <= 0 || lanes.size === 0) break;
      const lane = this.#lane(item);
      if (item.sent || item.error || !lanes.has(lane)) continue;
      const previous = lanes.get(lane);
      if (this.#followable.has(item)) lanes.set(lane, item);
      else lanes.delete(lane);
      if (!previous || this.#inFlight.has(item) || item.type !== 'send' || this.#mayRepeat(item, previous)) continue;
      if (weightOf(item) > room || (this.#returns.get(item) ?? 0) >= RETURNS_MAX) continue;
      this.#inFlight.add(item);
      this.#predecessors.set(item, previous.id);
      return item;
    }
  }

  /**
   * Returns the items whose turn it is. Each item is returned once.
   * @param {(item: OutboxItem) => boolean | undefined} [mustWait]
   * @param {(item: OutboxItem) => boolean} [waitsForKeys]
   */
  next(mustWait, waitsForKeys) {
    /** @type {Set<string>} */
    const taken = new Set();
    /** @type {Set<OutboxItem>} */
    const stalled = new Set();
    for (const item of this.#inFlight) {
      if (this.#slowed.has(item)) taken.add(`${subjectOf(item)} ${this.#lane(item)}`);
      else if (waitsForKeys?.(item)) stalled.add(item);
      else taken.add(this.#lane(item));
    }
    /** @type {Set<string>} The topics and lanes of the items that wait for keys, and of those that must follow them. */
    const held = new Set();
    const waiting = waitingOf(this.items);
    const out = [];
    for (const item of this.items) {
      const lane = this.#lane(item);
      if (item.sent || item.error || taken.has(lane) || taken.has(`${subjectOf(item)} ${lane}`)) continue;
      if (waiting.has(item) && !endsChat(item)) continue; // a forward can wait for days, so later items go first
      const topics = stalled.size > 0 ? topicsOf(item).map((topic) => `${topic} ${lane}`) : [];
      // An edit that waits for its chat's conversion must not block the lane.
      const followsConversion = item.type === 'message.edit' && held.has(`conversion ${lane}`);
      if (stalled.has(item) || followsConversion || topics.some((topic) => held.has(topic))) {
        for (const topic of topics) held.add(topic);
        if (item.fields.encrypted) held.add(`conversion ${lane}`);
        continue;
      }
      taken.add(lane);
      if (waiting.has(item) || mustWait?.(item)) continue;
      this.#inFlight.add(item);
      out.push(item);
    }
    return out;
  }

  /**
   * Returns the item's ordering key. Items with the same key are sent one at a time. The key of a message to a new
   * direct chat is the recipient, because the chat's ID is unknown until the server responds to the first message.
   * @param {OutboxItem} item
   */
  #lane(item) {
    const { type, fields } = item;
    if (LAST_WRITE_WINS[type]) return fields.chat ? `own ${fields.chat}` : 'me';
    const user = fields.to ?? (fields.kind === 'direct' ? fields.members?.[0] : undefined);
    return fields.chat ?? (user ? (this.#directOf(user) ?? `to ${user}`) : item.id);
  }

  /**
   * Marks an item as confirmed. It stays in the outbox until its inbox entry arrives.
   * @param {OutboxItem} item
   * @param {import('./protocol.js').Sent} sent
   */
  confirm(item, sent) {
    this.#inFlight.delete(item);
    this.items = this.items.map((one) => (one === item ? { ...item, sent } : one));
  }

  /**
   * Marks an item as permanently rejected.
   * @param {OutboxItem} item
   * @param {import('./index.js').ErrorData} error
   */
  refuse(item, error) {
    this.#inFlight.delete(item);
    const refused = { ...item, error };
    this.items = this.items.map((one) => (one === item ? refused : one));
    return refused;
  }

  /** @param {OutboxItem} item */
  remove(item) {
    this.#inFlight.delete(item);
    const current = this.find(item);
    this.items = this.items.filter((one) => one !== current);
  }

  /**
   * Removes several items.
   * @param {OutboxItem[]} items None of them may be in flight.
   */
  drop(items) {
    const gone = new Set(items);
    this.items = this.items.filter((one) => !gone.has(one));
  }
}
