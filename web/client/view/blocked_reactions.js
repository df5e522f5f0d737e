// Hides the reactions of blocked users. A message has only counts, so the users come from the `reacted` entries that
// follow it. The device has those of recent messages. A channel has no such entries, so its reactions all show.
import { isSameReaction } from '../chats.js';
import { hiddenUsers } from './blocked.js';

/** @typedef {import('../index.js').Client} Client */
/** @typedef {import('../index.js').Message} Message */
/** @typedef {import('../index.js').Reaction} Reaction */
/** @typedef {{entries: Message[], wasOffline: boolean}} Lookup The `reacted` entries of one message, oldest first. */

const PAGE = 200; // the server's maximum page size
const PAGES_MAX = 5; // that one batch of messages reads forward
const REMEMBERED = 1000; // messages whose last lookup applies while the next one runs

/**
 * Returns the users who have this reaction after these entries.
 * @param {Message[]} entries The `reacted` entries of one message, oldest first.
 * @param {string} reaction
 */
export function usersOfReaction(entries, reaction) {
  /** @type {Set<string>} */
  const users = new Set();
  for (const { sender, off, reaction: theirs = '' } of entries) {
    if (!sender || !isSameReaction(theirs, reaction)) continue;
    if (off) users.delete(sender);
    else users.add(sender);
  }
  return [...users];
}

/**
 * Fetches the server's entries where most reactions to the messages in a range of seqs are: up to a page after them, and
 * in the last page that the device lacks.
 * @param {Client} client @param {string} chat @param {number[]} range
 * @param {number | undefined} storedFrom
 * @param {(entries: Message[]) => void} take
 */
async function fetchEntries(client, chat, [first, last], storedFrom, take) {
  const fetchPage = async (/** @type {{after?: number, before?: number}} */ where) => {
    const { messages = [], hasMore } = await client.request('history', { chat, ...where, limit: PAGE });
    take(messages);
    return hasMore ? messages.at(-1)?.seq : undefined;
  };
  let after = first;
  for (let i = 0; after + 1 < (storedFrom ?? Infinity); i++) {
    if (i === PAGES_MAX || after >= last + PAGE)
      return void (await fetchPage(storedFrom ? { before: storedFrom } : {}));
    after = (await fetchPage({ after })) ?? Infinity;
  }
}

const keyOf = (/** @type {Message} */ { chat, seq }) => `${chat} ${seq}`;

/** Returns the lowest and the highest seq. @param {Message[]} messages */
function rangeOf(messages) {
  const seqs = messages.map(({ seq }) => seq);
  return [Math.min(...seqs), Math.max(...seqs)];
}

export class BlockedReactions {
  /** @type {WeakMap<Reaction[], Lookup | null>} Null while it runs. Each change of a message replaces its reactions. */
  #lookups = new WeakMap();
  /**
   * Each message's last lookup. The server's entries below `fetchedBelow` do not change, so they are fetched only once.
   * @type {Map<string, {entries: Message[], fetchedBelow: number}>}
   */
  #remembered = new Map();
  /** @type {Map<string, Message[]>} Chat ID -> the messages of the next batch. */
  #batches = new Map();
  #running = Promise.resolve(); // one batch runs at a time, so that other users cannot use up this user's rate limit
  #owner;

  /** @param {{client: Client, changed(): void}} owner */
  constructor(owner) {
    this.#owner = owner;
  }

  /**
   * Returns the reactions to show. A reaction whose user is unknown is hidden during the lookup, and under the user's
   * own message also after it. A poll's votes all count.
   * @param {Message} message
   * @returns {Reaction[]}
   */
  visible(message) {
    const { client } = this.#owner;
    const { reactions = [], poll, sender } = message;
    const blocked = hiddenUsers(this.#owner);
    if (blocked.length === 0 || poll || reactions.every(({ count, mine }) => mine && count === 1)) return reactions;
    const chat = client.chat(message.chat);
    if (!chat || chat.channel || (chat.kind === 'direct' && !blocked.includes(chat.peer))) return reactions;

    const lookup = chat.kind === 'group' ? this.#lookUp(message, reactions) : null;
    const entries = lookup?.entries ?? this.#remembered.get(keyOf(message))?.entries ?? [];
    const showsUnknown = lookup && !lookup.wasOffline && sender !== client.user;
    return reactions.flatMap((one) => {
      const others = usersOfReaction(entries, one.reaction).filter((user) => user !== client.user);
      const hidden = others.filter((user) => blocked.includes(user)).length;
      const known = Number(Boolean(one.mine)) + others.length - hidden;
      const count = Math.min(one.count, showsUnknown ? Math.max(known, one.count - hidden) : known);
      return count > 0 ? [{ ...one, count }] : [];
    });
  }

  /**
   * Returns the result for this version of the message, or null while it is being looked up.
   * @param {Message} message @param {Reaction[]} reactions
   */
  #lookUp(message, reactions) {
    const lookup = this.#lookups.get(reactions);
    if (lookup !== undefined && !(lookup?.wasOffline && this.#owner.client.connection.live)) return lookup;
    this.#lookups.set(reactions, null);
    const batch = this.#batches.get(message.chat) ?? [];
    this.#batches.set(message.chat, batch);
    if (batch.push(message) === 1) this.#running = this.#running.then(() => this.#runBatch(message.chat, batch));
    return null;
  }

  /** The messages of one render share their reads. @param {string} chat @param {Message[]} messages */
  async #runBatch(chat, messages) {
    const { client } = this.#owner;
    this.#batches.delete(chat);
    const [first] = rangeOf(messages);
    const stored = await client.storedReactions(chat, first).catch(() => ({ entries: [], from: undefined }));
    /** @type {Map<number, Message>} */
    const found = new Map();
    const take = (/** @type {Message[]} */ entries) => {
      for (const entry of entries) if (entry.kind === 'reacted') found.set(entry.seq, entry);
    };
    for (const message of messages) take(this.#remembered.get(keyOf(message))?.entries ?? []);
    take(stored.entries);
    const isKnown = (/** @type {Message} */ message) =>
      Math.max(message.seq + 1, this.#remembered.get(keyOf(message))?.fetchedBelow ?? 0) >= (stored.from ?? Infinity);
    const unknown = messages.filter((message) => !isKnown(message));
    this.#finish(messages.filter(isKnown), found, stored.from);
    if (unknown.length === 0) return;
    if (!client.connection.live) return this.#finish(unknown, found, 0, true);
    await fetchEntries(client, chat, rangeOf(unknown), stored.from, take).then(
      () => this.#finish(unknown, found, stored.from),
      () => this.#finish(unknown, found, 0, !client.connection.live),
    );
  }

  /** @param {Message[]} messages @param {Map<number, Message>} found */
  #finish(messages, found, fetchedBelow = 0, wasOffline = false) {
    if (messages.length === 0) return;
    const ordered = [...found.values()].sort((a, b) => a.seq - b.seq);
    for (const message of messages) {
      const entries = ordered.filter(({ refSeq }) => refSeq === message.seq);
      this.#lookups.set(message.reactions ?? [], { entries, wasOffline });
      this.#remembered.delete(keyOf(message));
      this.#remembered.set(keyOf(message), { entries, fetchedBelow });
    }
    for (const key of [...this.#remembered.keys()].slice(0, -REMEMBERED)) this.#remembered.delete(key);
    this.#owner.changed();
  }
}
