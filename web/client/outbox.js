// What the user did and the server has not confirmed yet, in the order it was done. Pure: engine.js keeps the items on the
// device and sends them.
//
// Items of one chat go out one after the other, so a message that must be sent again cannot be overtaken by the next one.
// Chats do not wait for each other. Of values that only count in their last state (read up to, mute, draft …) one item is left.

/** @typedef {import('./internal.js').OutboxItem} OutboxItem */

/** @type {Record<string, string[]>} type -> the fields that tell one value from another */
const VALUES = {
  read: ['chat'],
  'chat.mute': ['chat'],
  'chat.pin': ['chat'],
  'chat.archive': ['chat'],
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
/** @param {OutboxItem} item */
const valueOf = ({ type, fields }) =>
  VALUES[type] && [type.replace(/^contact\..*/, 'contact'), ...VALUES[type].map((name) => fields[name])].join(' ');

export class Outbox {
  /** @type {OutboxItem[]} */
  items = [];
  /** @type {Set<OutboxItem>} handed out */
  #busy = new Set();
  #directOf;

  /** @param {(user: string) => string | undefined} directOf the chat with this user, if it is known */
  constructor(directOf) {
    this.#directOf = directOf;
  }

  /** @param {string} id */
  find(id) {
    return this.items.find((item) => item.id === id);
  }

  /** Is it on its way? @param {OutboxItem} item */
  isBusy(item) {
    return this.#busy.has(item);
  }

  /** Add an item behind all others. @param {OutboxItem} item @returns {OutboxItem[]} those that it replaces */
  put(item) {
    const value = valueOf(item);
    const old = value ? this.items.filter((one) => !this.#busy.has(one) && valueOf(one) === value) : [];
    if (item.type === 'read') for (const one of old) this.#keepHigher(item, one);
    this.items = [...this.items.filter((one) => !old.includes(one)), item];
    return old;
  }

  /** @param {OutboxItem} item @param {OutboxItem} old */
  #keepHigher(item, old) {
    if (old.fields.seq > item.fields.seq) Object.assign(item, { fields: old.fields, count: old.count });
  }

  /** Items whose turn it is; each is handed out once. */
  next() {
    /** @type {Set<string>} */
    const taken = new Set([...this.#busy].map((item) => this.#lane(item)));
    const out = [];
    for (const item of this.items) {
      const lane = this.#lane(item);
      if (item.sent || item.error || taken.has(lane)) continue;
      taken.add(lane);
      this.#busy.add(item);
      out.push(item);
    }
    return out;
  }

  // A direct chat has no id here before its first message has an answer.
  /** @param {OutboxItem} item */
  #lane(item) {
    const { type, fields } = item;
    if (VALUES[type]) return fields.chat ? `own ${fields.chat}` : 'me';
    const user = fields.to ?? (fields.kind === 'direct' ? fields.members?.[0] : undefined);
    return fields.chat ?? (user ? (this.#directOf(user) ?? `to ${user}`) : item.id);
  }

  /** The server has confirmed it; its entry is still to come. @param {OutboxItem} item @param {import('./protocol.js').Sent} sent */
  confirm(item, sent) {
    this.#busy.delete(item);
    this.items = this.items.map((one) => (one === item ? { ...item, sent } : one));
  }

  /** The server will never take it. @param {OutboxItem} item @param {import('./index.js').ErrorData} error */
  refuse(item, error) {
    this.#busy.delete(item);
    const refused = { ...item, error };
    this.items = this.items.map((one) => (one === item ? refused : one));
    return refused;
  }

  /** @param {OutboxItem} item */
  remove(item) {
    this.#busy.delete(item);
    this.items = this.items.filter((one) => one.id !== item.id);
  }

  /** @param {OutboxItem[]} items none of them handed out */
  drop(items) {
    const gone = new Set(items);
    this.items = this.items.filter((one) => !gone.has(one));
  }

  /** Entries of confirmed items come no more: the chats come anew. @returns {boolean} were there any? */
  settle() {
    const left = this.items.filter((item) => !item.sent);
    const isNew = left.length < this.items.length;
    this.items = left;
    return isNew;
  }
}
