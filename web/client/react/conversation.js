// An external store for React's useSyncExternalStore() that holds the messages of one chat, or the replies of one
// thread. It loads pages of history and updates them from the client's events.
import { isNoAccess, isOffline } from '../errors.js';
import { isTemporary, Retry } from '../view/retry.js';
import { reusing } from './identity.js';

/**
 * @typedef {import('../protocol.js').Message} Message
 * @typedef {Omit<import('./index.js').PagedMessages, 'pending' | 'loadOlder' | 'loadNewer'> & {root?: Message, thread?: number}} State
 * @typedef {{message: Message, isNew: boolean}} Update
 * @typedef {{before?: number, after?: number, around?: number}} Position
 * @typedef {import('../index.js').History & {endsEarly?: boolean}} Page
 */

export const PAGE = 50; // the default of `limit`

/**
 * Returns the list with one update applied. Changes of messages that are not loaded are ignored.
 * @param {Message[]} messages
 * @param {Update} update
 */
function applied(messages, { message, isNew }) {
  if (message.chatDeleted) return [message, ...messages.filter(({ seq }) => seq > message.seq)];
  if (message.seq > (messages.at(-1)?.seq ?? 0)) return isNew ? [...messages, message] : messages;
  const at = messages.findIndex(({ seq }) => seq === message.seq);
  return isNew || at < 0 ? messages : messages.map((one, i) => (i === at ? message : one));
}

/** A new message cannot be appended to a list that ends early. @param {Update} update @param {boolean} hasNewer */
const fits = ({ isNew, message }, hasNewer) => !(isNew && hasNewer) || message.chatDeleted;

/**
 * Returns the pending messages to show below a list.
 * @param {import('../index.js').Client} client
 * @param {import('../index.js').Pending[]} outbox
 * @param {{chat?: string | null, to?: string, thread?: number | null}} where
 * @param {State} state
 */
export function pendingIn(client, outbox, { chat, to, thread }, { messages, hasNewer, thread: root }) {
  if (hasNewer) return [];
  const own = new Set(messages.filter(({ sender }) => sender === client.user).map((one) => one.clientMsgId));
  const peer = to ?? (chat ? client.chat(chat)?.peer : undefined);
  const belongs = (/** @type {import('../index.js').NewMessage} */ { replyTo, threadOnly }) =>
    thread
      ? replyTo === thread || (root && replyTo === root) || messages.some(({ seq }) => seq === replyTo)
      : !(threadOnly && client.threadsEnabled);
  return outbox.filter(
    ({ id, type, fields }) =>
      type === 'send' &&
      (fields.to ? fields.to === peer : chat && fields.chat === chat) &&
      !own.has(id) &&
      belongs(fields),
  );
}

/** @type {WeakMap<import('../index.js').Client, Set<Conversation>>} */
const mounted = new WeakMap();

/**
 * Returns the messages of a chat in all mounted lists, in no particular order.
 * @param {import('../index.js').Client} client @param {string} chat
 */
export const loadedMessages = (client, chat) =>
  [...(mounted.get(client) ?? [])]
    .map((conversation) => conversation.snapshot())
    .flatMap(({ root, messages }) => (root ? [root, ...messages] : messages))
    .filter((message) => message.chat === chat);

export class Conversation {
  #client;
  #chat;
  #limit;
  #thread;
  #maxMessages;
  #around; // the seq at which to load the list again, until the list has reached the newest message
  /** @type {State} */
  #state;
  #changed = () => {};
  /** @type {Update[] | null} The updates since the running load began, or null. Its page may predate them. */
  #updates = null;
  #isCurrent = false; // true if the newest page was requested after the client had caught up with the server
  #isIncomplete = false;
  #needsReload = false; // the server was unavailable for all or part of the list's last load
  #retry;
  #hasGap = false; // the list may lack messages between the loaded ones
  #loadedAccess = ''; // the value of #access when the last load began

  /**
   * @param {import('../index.js').Client} client
   * @param {string | null | undefined} chat
   * @param {number} [limit]
   * @param {number} [around]
   * @param {number} [thread] The seq of a root, or of one of its replies. The list then has that thread's replies.
   * @param {number} [maxMessages]
   */
  constructor(client, chat, limit, around, thread, maxMessages) {
    // With less room, a page would displace the messages that the user is reading.
    this.#maxMessages = Math.max(maxMessages || Infinity, 2 * (limit ?? PAGE));
    this.#thread = thread;
    this.#around = around || undefined;
    this.#client = client;
    this.#retry = new Retry(client);
    this.#chat = chat ?? '';
    this.#limit = limit;
    this.#state = { messages: [], hasMore: false, hasNewer: false, loading: Boolean(chat), error: null };
    this.initial = this.#state;
  }

  snapshot = () => this.#state;

  /** Supports one subscriber at a time. @param {() => void} changed */
  subscribe = (changed) => {
    if (!this.#chat) return () => {};
    const client = this.#client;
    this.#changed = changed;
    mounted.set(client, (mounted.get(client) ?? new Set()).add(this));
    const removers = [
      client.on('message', (message) => {
        this.#take({ message, isNew: true });
        if (this.#thread && message.chatDeleted && message.chat === this.#chat) this.#load();
      }),
      client.on('changed', (message) => this.#take({ message, isNew: false })),
      client.on('reset', () => void this.#restart()),
      client.on('gap', ({ chat }) => {
        if (chat !== this.#chat) return;
        this.#dropCleared();
        this.#restart();
      }),
      client.on('connection', ({ state, live }) => {
        const isFirst = state !== 'closed' && this.#state.loading && !this.#updates;
        const isRetry = state === 'connecting' && this.#isIncomplete;
        if (isFirst || isRetry || (live && (this.#needsReload || !this.#isCurrent))) this.#load();
      }),
      client.on('chats', (chats) => {
        if (chats.some(({ id }) => id === this.#chat) && (isOffline(this.#state.error) || this.#isOutdated))
          this.#load();
      }),
    ];
    if (client.connection.state !== 'closed') this.#load();
    return () => {
      for (const remove of removers) remove();
      mounted.get(client)?.delete(this);
      this.#retry.cancel();
      this.#updates = null;
      this.#hasGap = true;
    };
  };

  loadOlder = async () => {
    const { messages, hasMore, loading, error } = this.#state;
    if (!loading && (hasMore || error)) await this.#load({ before: hasMore ? messages[0]?.seq : undefined });
  };

  loadNewer = async () => {
    const { messages, hasNewer, loading } = this.#state;
    if (!loading && hasNewer) await this.#load({ after: messages.at(-1)?.seq });
  };

  loadNewest = async () => {
    const { hasNewer, loading } = this.#state;
    const mayEndEarly = loading && (this.#around || this.#isFull); // when the running load ends
    if (!hasNewer && !mayEndEarly) return;
    this.#around = undefined;
    await this.#restart();
  };

  /** @param {number} count */
  keepNewest = (count) => {
    if (this.#updates || !(count < this.#state.messages.length)) return;
    this.#set(this.#limited(this.#state, Infinity, Math.max(1, count)));
  };

  /** @returns {Promise<void>} */
  #restart() {
    this.#hasGap = true;
    return this.#load();
  }

  // True if another page would displace messages.
  get #isFull() {
    return this.#state.messages.length + (this.#limit ?? PAGE) > this.#maxMessages;
  }

  // The next load may be slow, or fail.
  #dropCleared() {
    const { clearedSeq } = this.#client.chat(this.#chat) ?? {};
    if (!clearedSeq) return;
    const { messages, root } = this.#state;
    if (root && root.seq <= clearedSeq) this.#set({ root: undefined });
    this.#set({ messages: messages.filter(({ seq }) => seq > clearedSeq) });
  }

  // What the chat list says about the user's access to the chat.
  get #access() {
    const chat = this.#client.chat(this.#chat);
    if (!chat) return 'unknown';
    if (chat.role !== 'none') return 'member';
    return !chat.channel ? 'former' : chat.memberCount > 0 ? 'viewer' : 'lost';
  }

  // True if the user's access has changed so that loading again may have another result. For example, the component
  // was mounted before the user joined. No other change of the chat repeats a load that the server has rejected.
  get #isOutdated() {
    const access = this.#access;
    return (
      access !== this.#loadedAccess && (this.#state.error !== null || [access, this.#loadedAccess].includes('lost'))
    );
  }

  /** @param {Partial<State>} change */
  #set(change) {
    this.#state = { ...this.#state, ...change };
    this.#changed();
  }

  /** @param {Message} message */
  #belongs({ seq, thread, threadOnly }) {
    if (this.#thread) return seq === this.#thread || thread === this.#thread;
    return !threadOnly || !this.#client.threadsEnabled;
  }

  /** @param {Update} update */
  #take(update) {
    if (update.message.chat !== this.#chat || !this.#belongs(update.message)) return;
    this.#updates?.push(update);
    if (update.message.seq === this.#thread) {
      if (!update.isNew) this.#set({ root: update.message });
      return;
    }
    if (!fits(update, this.#state.hasNewer)) return;
    if (update.message.chatDeleted) this.#set({ hasNewer: false });
    const messages = applied(this.#state.messages, update);
    if (messages === this.#state.messages) return;
    // A running load may attach its page to the oldest message, and limits the list when it ends.
    this.#set(this.#updates ? { messages } : this.#limited({ ...this.#state, messages }));
  }

  /**
   * Drops the messages beyond `max`: first the oldest ones, as far as they precede `keepsFrom`, then the newest.
   * @param {State} state @param {number} [keepsFrom] A seq.
   * @returns {State}
   */
  #limited(state, keepsFrom = Infinity, max = this.#maxMessages) {
    const excess = state.messages.length - max;
    if (excess <= 0) return state;
    const start = state.messages.slice(0, excess).filter(({ seq }) => seq < keepsFrom).length;
    const messages = state.messages.slice(start, start + max);
    const hasNewer = state.hasNewer || start < excess;
    this.#around = hasNewer ? messages[messages.length >> 1].seq : undefined;
    return { ...state, messages, hasMore: state.hasMore || start > 0, hasNewer };
  }

  /**
   * Adds the page before or after a seq to the list. Without one, loads the list again, starting with the page at
   * #around or the newest page. The result of any load that is still running is discarded.
   * @param {{before?: number, after?: number}} [where]
   */
  async #load({ before, after } = {}) {
    const isFirst = !before && !after;
    const around = isFirst ? this.#around : undefined;
    /** @type {Update[]} */
    const updates = [];
    this.#updates = updates;
    if (isFirst) this.#isCurrent = this.#client.connection.live;
    this.#loadedAccess = this.#access;
    this.#set({ loading: true, error: null });
    const newest = this.#thread ? 0 : (this.#client.chat(this.#chat)?.last?.seq ?? 0);
    const result = await this.#page({ before, after, around }, newest)
      .then((page) => (isFirst ? this.#widen(page, newest, updates) : page))
      .then(
        (page) => ({ page, error: null }),
        (error) => ({ page: null, error }),
      );
    const root = this.#thread && result.page?.messages.find(({ thread }) => thread)?.thread;
    if (root && root !== this.#thread && this.#updates === updates) {
      this.#thread = root;
      this.#set({ thread: root, root: undefined });
      return this.#restart();
    }
    const rootError =
      this.#thread && isFirst && (await this.#loadRoot(this.#thread, result.page?.messages[0], updates));
    if (this.#updates !== updates) return;
    this.#updates = null;
    const failure = result.error ?? rootError;
    if (isFirst) this.#needsReload = Boolean(result.page?.fallback) || isTemporary(failure);
    this.#planRetry(result.page, failure, before ? this.loadOlder : this.loadNewer);
    if (!result.page) {
      const { error } = result;
      const isRejected = error.code > 0 && !isOffline(error);
      if (isFirst && !isRejected) this.#isCurrent = false;
      const isHidden = isNoAccess(error) || error.name === 'wrong_user';
      this.#set({ loading: false, error, ...(isHidden && { messages: [], hasMore: false, hasNewer: false }) });
      if (this.#isOutdated) this.#load();
      return;
    }
    const { page } = result;
    if (isFirst) this.#isIncomplete = Boolean(page.incomplete);
    if (isFirst) this.#hasGap = false;
    if (page.incomplete) this.#isCurrent = false;
    const old = this.#state;
    const isListed = (/** @type {Message} */ { seq }) => seq !== this.#thread;
    const messages = [
      ...(after ? old.messages : []),
      ...page.messages.filter(isListed),
      ...(before ? old.messages : []),
    ];
    const endsEarly = page.endsEarly ?? (messages.at(-1)?.seq ?? newest) < newest;
    const hasNewer = before ? old.hasNewer : endsEarly && Boolean(after ? page.hasMore : around);
    if (after && !hasNewer) this.#around = undefined;
    const current = updates
      .filter((update) => isListed(update.message) && fits(update, hasNewer))
      .reduce(applied, messages);
    const state = {
      ...old,
      messages: reusing(old.messages, current, ({ seq }) => seq),
      hasMore: after ? old.hasMore : page.hasMore,
      hasNewer,
      loading: false,
    };
    if (before) this.#set(this.#limited(state, 0));
    else this.#set(this.#limited(state, around && old.messages[0]?.seq));
  }

  /**
   * @param {Page | null} page @param {unknown} error Of the load that has ended.
   * @param {() => unknown} loadMore Repeats it, if it was meant to add a page.
   */
  #planRetry(page, error, loadMore) {
    const lacksPage = !page || (page.fallback && page.messages.length === 0);
    if (this.#needsReload) this.#retry.schedule(() => this.#updates || this.#load(), error);
    else if (lacksPage) this.#retry.schedule(() => this.#isFull || loadMore(), error);
    else this.#retry.cancel();
  }

  /**
   * Adds pages on both sides until the page covers the list that it replaces, because the user may be reading any part.
   * @param {Page} page @param {number} newest @param {Update[]} updates The load's.
   */
  async #widen(page, newest, updates) {
    const { messages } = this.#state;
    const [from, to] = [messages[0]?.seq ?? Infinity, messages.at(-1)?.seq ?? 0];
    const first = () => page.messages[0]?.seq ?? Infinity;
    const last = () => page.messages.at(-1)?.seq ?? 0;
    if (this.#hasGap || page.incomplete || first() > to || last() < from) return page;
    while (page.hasMore && first() > from && this.#updates === updates) {
      const older = await this.#page({ before: first() }, newest);
      page = { ...page, messages: [...older.messages, ...page.messages], hasMore: older.hasMore };
      page.fallback ||= older.fallback;
      if (older.messages.length === 0) break;
    }
    while (this.#around && last() < to && this.#updates === updates) {
      const { messages: newer, hasMore, endsEarly, fallback } = await this.#page({ after: last() }, newest);
      page = { ...page, messages: [...page.messages, ...newer], endsEarly: hasMore && endsEarly };
      page.fallback ||= fallback;
      if (newer.length === 0) break;
    }
    return page;
  }

  /**
   * @param {number} thread @param {Message | undefined} first Of the page. @param {Update[]} updates The load's.
   * @returns {Promise<unknown>} The error, if the root has not loaded.
   */
  async #loadRoot(thread, first, updates) {
    let root;
    let failure;
    try {
      root = first?.seq === thread ? first : await this.#client.threadRoot(this.#chat, thread);
    } catch (error) {
      failure = error;
    }
    const isChanged = updates.some(({ message, isNew }) => !isNew && message.seq === thread);
    if (this.#updates === updates && !isChanged) this.#set({ root });
    return failure;
  }

  /**
   * Returns the newest page instead of one `around` that is unavailable offline.
   * @param {Position} position
   * @param {number} newest The last seq in the chat list. A page that goes beyond it has `endsEarly`.
   * @returns {Promise<Page>}
   */
  async #page(position, newest) {
    const options = { limit: this.#limit, thread: this.#thread };
    try {
      const page = await this.#client.history(this.#chat, { ...options, ...position });
      const last = page.messages.at(-1)?.seq ?? 0;
      if (last <= newest) return page;
      if (!position.around) return { ...page, endsEarly: page.hasMore };
      const next = await this.#client.history(this.#chat, { ...options, after: last, limit: 1 });
      return { ...page, endsEarly: next.hasMore || next.messages.length > 0 };
    } catch (error) {
      if (!position.around || !isOffline(error)) throw error;
      this.#isCurrent = false;
      return this.#client.history(this.#chat, options);
    }
  }
}
