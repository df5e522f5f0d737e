// The engine's support for channels. For a channel, a subscriber's inbox receives only notices, such as "there are new
// posts". The posts come from live `posts` events and `history` requests (feed.js). The counts and settings come from
// `heads` requests (heads.js).
import { applySummary, isDisplayed, newChat, toPublicChat, toPublicMessage } from '../chats.js';
import { isNoAccess, isOffline, ParleyError, report } from '../errors.js';
import { applyRestriction, isSameRestriction } from '../restrictions.js';
import { Awaited } from './awaited.js';
import { Feed } from './feed.js';
import { Heads } from './heads.js';
import { applyNotice, applyRemoval, isRemoved, readsLog } from './records.js';

/**
 * @typedef {import('../protocol.js').Message} Message
 * @typedef {import('../protocol.js').Summary} Summary
 */

// Matches the request types that can change a channel's summary without adding an entry to the channel's log.
const CHANGES_SUMMARY = /^chat\.(create|add|remove|leave|ban|role|convert|notify)$/;

export class Channels {
  #context;
  #heads;
  #awaited;
  /** @type {Map<string, Feed>} The channels that are live or being synchronized. */
  #feeds = new Map();
  /** @type {Map<string, string>} Open chat -> the user's access to it when `focus` was sent. */
  #open = new Map();
  /** @type {Map<string, {lastSeq: number, ended: boolean}>} Open channel -> its last event on this connection. */
  #latest = new Map();

  /** @param {import('../internal.js').Context} context */
  constructor(context) {
    this.#context = context;
    this.#awaited = new Awaited(context);
    this.#heads = new Heads(context, { removed: (id) => this.#removed(id), save: () => this.#save() });
  }

  // ---- the connection and the tabs ----

  /**
   * Handles the start of a server session. The server sends no live posts until it receives `focus`, so no channel
   * is live yet.
   */
  begin() {
    for (const id of this.#feeds.keys()) this.#stopLive(id);
    this.#heads.schedule();
  }
  lost() {
    this.#latest.clear();
    for (const id of this.#open.keys()) this.#setViewers(id, 0);
    for (const id of this.#feeds.keys()) this.#stopLive(id);
  }
  close() {
    this.#heads.close();
    this.#awaited.close();
  }

  /** @param {string[]} ids The chats that are open in any tab. */
  setOpen(ids) {
    for (const id of this.#open.keys()) {
      if (ids.includes(id)) continue;
      this.#setViewers(id, 0);
      this.#latest.delete(id);
      this.#stopLive(id);
      // The user was viewing this channel without having joined it, so delete its cached posts when it is closed.
      if (this.#access(id) === 'none') this.#background(this.#context.messages.restart(id, 0));
    }
    this.#open = new Map(ids.map((id) => [id, this.#open.get(id) ?? this.#standing(id)]));
    this.#awaited.setOpen(ids);
  }

  /**
   * Returns the optional fields of a chat's `focus` frame, or null to send no frame.
   *
   * The server normally answers `focus` with an initial `posts` event. Long polling sends `focus` in each new session,
   * so each such poll would return at once. `known`, the last seq that the client has, suppresses the event if there is
   * nothing newer. After a lost connection `known` is omitted, because the client needs the event's member count.
   * @param {string} id
   */
  focusFields(id) {
    const latest = this.#latest.get(id);
    const chat = this.#context.cache.get(id);
    if (!latest || !chat?.channel) return {};
    if (latest.ended) return chat.role === 'none' ? null : {};
    return { known: readsLog(chat) ? chat.head : latest.lastSeq };
  }

  /** Returns the user's role in a channel, or '' for any other chat. @param {string} id */
  #access(id) {
    const chat = this.#context.cache.get(id);
    return chat?.channel ? chat.role : '';
  }

  /** Like #access, but distinguishes a banned user, who may watch again when the ban ends. @param {string} id */
  #standing(id) {
    return this.#context.cache.get(id)?.restriction?.kind === 'banned' ? 'banned' : this.#access(id);
  }

  /** @param {string} id @param {number} count 0 if it is unknown. */
  #setViewers(id, count) {
    const { cache, show } = this.#context;
    if ((cache.get(id)?.viewerCount ?? 0) === count) return;
    cache.edit(id).viewerCount = count;
    show();
  }

  /** Must be called when the user's access to any chat may have changed. */
  chatsChanged() {
    this.#refocus();
    this.#heads.schedule();
  }

  /** @param {string} id */
  #stopLive(id) {
    const feed = this.#feeds.get(id);
    if (feed) feed.isLive = false;
    if (feed?.isIdle) this.#feeds.delete(id);
  }

  // Sends `focus` again for each open chat in which the user's access has changed, as after a join or a conversion
  // between group and channel. The server decides which events to send for a chat only when it receives `focus`.
  #refocus() {
    for (const [id, access] of this.#open) {
      if (access === this.#standing(id)) continue;
      this.#open.set(id, this.#standing(id));
      this.#latest.delete(id);
      this.#stopLive(id);
      this.#context.hints.refocus(id);
    }
  }

  // Persists and reports the changed chats.
  async #save() {
    const { cache, persist, show, listing } = this.#context;
    const rows = cache.takeDirtyRows();
    this.chatsChanged();
    show();
    if (cache.outdated.length > 0) listing.complete();
    await persist({ put: rows });
  }

  /**
   * Runs work that no caller waits for. A failed request is ignored: the next live event or query repeats the work.
   * @param {Promise<unknown>} work
   */
  #background(work) {
    work.catch((error) => error instanceof ParleyError || this.#context.failed(error));
  }

  // ---- what the server sends ----

  /** @param {Message[]} entries Inbox entries that are notices. */
  async applyNotices(entries) {
    const { cache, emit } = this.#context;
    for (const { chat: id, notice, inboxSeq = 0 } of entries) {
      const isNews = (notice?.reason ?? 'news') === 'news';
      // Skip a notice of new posts if the channel is live, because the posts themselves arrive as `posts` events.
      if (isNews && this.#feeds.get(id)?.isLive) continue;
      applyNotice(cache.edit(id), notice ?? {}, inboxSeq);
      this.#heads.expire(id);
      if (this.#access(id) === 'none') await this.#removed(id);
    }
    await this.#save();
    for (const { chat, notice } of entries) emit('notice', { reason: 'news', role: 'none', ...notice, chat });
  }

  /**
   * Must be called after entries of any chat are applied.
   * @param {Message[]} entries
   */
  entriesApplied(entries) {
    for (const { chat, kind } of entries) {
      // Deleting a post can lower a subscriber's unread count. The server's `state` frame with the correction can take
      // 10 s or more, so fetch the channel's summary now.
      const record = this.#context.cache.get(chat);
      if (kind === 'deleted' && record && readsLog(record) && record.count > record.seen) this.#heads.expire(chat);
    }
    if (entries.some(({ chat }) => this.#context.cache.get(chat)?.outdated)) this.#heads.schedule();
    this.#refocus();
  }

  /**
   * Fetches the cached polls in which the user has voted since the last state update, because live counts lack `mine`.
   * @param {import('../protocol.js').ChatState} state An update that the cache has not applied yet.
   */
  refetchVotes({ chat, votes = 0, votedSeqs = [] }) {
    const { cache, messages, refetch } = this.#context;
    const { own, last } = cache.get(chat) ?? {};
    const added = votes - (own?.votes ?? 0);
    for (const seq of new Set(added > 0 ? votedSeqs.slice(-added) : [])) {
      const place = { chat, seq };
      this.#background(messages.get([place]).then(([poll]) => (poll || last?.seq === seq) && refetch(place)));
    }
  }

  /** @param {import('../protocol.js').Posts} posts */
  applyPosts(posts) {
    const { cache } = this.#context;
    const { chat: id, memberCount, viewerCount, lastSeq = 0, ended = false } = posts;
    if (!this.#open.has(id)) return;
    this.#latest.set(id, { lastSeq, ended });
    if (viewerCount || ended) this.#setViewers(id, viewerCount ?? 0);
    if (!cache.get(id)?.channel) {
      // The cache does not know this chat as a channel. Either the chat list does not show it yet, or the user is
      // viewing it without having joined. Mark it as a channel and fetch its summary.
      if (ended) return;
      cache.edit(id).channel = true;
      return this.#heads.expire(id);
    }
    this.#updateRestriction(posts);
    if (memberCount && memberCount !== cache.get(id)?.memberCount) {
      cache.edit(id).memberCount = memberCount;
      this.#background(this.#save());
    }
    this.#background(this.#withFeed(id, (feed) => feed.take(posts)));
    if (!ended) return;
    this.#stopLive(id);
    this.#heads.expire(id);
  }

  /** @param {import('../protocol.js').Posts} posts */
  #updateRestriction({ chat: id, restriction, memberCount, ended }) {
    const { cache } = this.#context;
    const chat = cache.get(id);
    // A viewer who has not joined can miss the end of a mute or ban. The first event after each permission check has
    // the member count, and would repeat a restriction that still holds.
    if (!restriction && memberCount && chat?.restriction && chat.role === 'none') this.#heads.expire(id);
    // A private channel has no summary for this user, so only the missing reason shows that the ban is over.
    if (ended && chat?.restriction?.kind === 'banned') restriction ??= {};
    if (!restriction) return;
    if (!isSameRestriction(restriction, chat?.restriction)) {
      applyRestriction(cache.edit(id), restriction);
      this.#background(this.#save());
    }
    this.#awaited.watch(id);
  }

  /**
   * Must be called when the server has confirmed a mutation.
   * @param {import('../internal.js').OutboxItem} item
   * @param {Record<string, any>} answer
   */
  confirmed({ type, fields }, answer) {
    const { cache, refetch } = this.#context;
    const id = answer.chat ?? fields.chat;
    if (type === 'chat.join' && answer.kind) {
      // A mutation's response is not decrypted. The cached last message stays until `heads` has fetched the new one.
      const last = answer.encrypted ? cache.get(id)?.last : answer.last;
      return this.#applySummary(/** @type {Summary} */ ({ ...answer, last }), answer.channel || answer.encrypted);
    }
    if (!cache.get(id)?.channel) return;
    if (type === 'message.react') return void refetch({ chat: id, seq: fields.seq });
    if (CHANGES_SUMMARY.test(type)) this.#heads.expire(id);
    if (type === 'chat.leave') this.#background(this.#removed(id).then(() => this.#save()));
    // The mutation stays pending until its entry is in the cached copy of the channel. A subscriber does not receive
    // that entry through the inbox, so fetch it from the channel's log.
    else if (answer.seq && readsLog(cache.get(id))) this.#background(this.sync(id));
  }

  /** @param {Summary} summary @param {boolean} mayBeOvertaken True to confirm the summary with a `heads` request. */
  #applySummary(summary, mayBeOvertaken) {
    const { cache, user } = this.#context;
    cache.revise(summary.chat);
    // Only the chat list and `heads` report `importedMs`.
    cache.applySummary({ importedMs: cache.get(summary.chat)?.importedMs, ...summary }, user);
    cache.edit(summary.chat).order ||= 1; // a chat is listed only if its `order` is above 0
    if (mayBeOvertaken) this.#heads.expire(summary.chat);
    this.#background(this.#save());
  }

  /**
   * Handles the loss of access to a channel.
   * @param {string} id
   */
  #removed(id) {
    applyRemoval(this.#context.cache.edit(id));
    return this.#restart(id, 0);
  }

  // ---- the cached copy ----

  /** @param {string} id @param {(feed: Feed) => Promise<void>} work */
  async #withFeed(id, work) {
    const feed = this.#feeds.get(id) ?? this.#newFeed(id);
    this.#feeds.set(id, feed);
    try {
      await work(feed);
    } catch (error) {
      // Once the loss of access is known, a failure must cause no event, because a listener may repeat the request.
      if (isNoAccess(error) && !isRemoved(this.#context.cache.get(id))) this.#heads.expire(id);
      throw error;
    } finally {
      if (feed.isIdle && this.#feeds.get(id) === feed) this.#feeds.delete(id);
    }
  }

  /** @param {string} id */
  #newFeed(id) {
    const { messages, storeEntries, emitChanged } = this.#context;
    return new Feed(this.#context, id, {
      apply: (entries) => storeEntries(entries, (stored) => this.#emitMessages(stored)),
      restart: (chat, head) => this.#restart(chat, head),
      setReactions: async (chat, counts) => emitChanged(await messages.setReactions(chat, counts)),
    });
  }

  /** @param {import('../internal.js').StoredMessage[]} entries Consecutive entries of one channel. */
  #emitMessages(entries) {
    const { emit } = this.#context;
    // Emit the events without awaiting the listeners. A listener may call history(), which waits until this
    // channel's cached copy is up to date, so awaiting the listener could deadlock.
    for (const entry of entries.filter((one) => isDisplayed(one) && this.#open.has(one.chat)))
      Promise.resolve(emit('message', toPublicMessage(entry))).then((errors) => {
        if (Array.isArray(errors)) errors.forEach(report);
      });
    return true;
  }

  /**
   * Discards the cached copy of a channel's entries, and starts an empty copy.
   * @param {string} id
   * @param {number} head The seq after which the new copy starts, or 0 to keep no copy.
   */
  async #restart(id, head) {
    const { cache, messages, emit, mutations } = this.#context;
    const hadCopy = Boolean(cache.get(id)?.head);
    // A former admin can read old posts but gets no summary. Asking for one would discard the new copy, in a loop.
    const hasSummary = !isRemoved(cache.get(id)) || this.#feeds.get(id)?.isLive;
    const hadRows = await messages.restart(id, head); // a thread's root can be stored without a copy
    // Fetch the channel's summary again, because the entries that the new copy skips may have changed it.
    if (head > 0 && hasSummary) this.#heads.expire(id);
    mutations.rulesChanged(id); // a skipped entry may have ended slow mode
    mutations.reset(); // a pending mutation may be waiting for a skipped entry
    if (hadCopy || hadRows) emit('gap', { chat: id });
  }

  /**
   * Brings the cached copy of a channel's entries up to date. Does nothing for other chats, or while the client is
   * offline.
   * @param {string} id
   */
  async sync(id) {
    if (!readsLog(this.#context.cache.get(id))) return;
    await this.#withFeed(id, (feed) => feed.sync()).catch((error) => isOffline(error) || Promise.reject(error));
  }

  /**
   * Runs a search of the local messages. If a result is from a channel, brings the cached copy of that channel up to
   * date and searches again. The results then contain no text that has since been edited or deleted.
   * @param {() => Promise<Message[]>} search
   */
  async searchCurrent(search) {
    /** @type {Set<string>} */
    const synced = new Set();
    for (;;) {
      const found = await search();
      const ids = found.map(({ chat }) => chat).filter((id) => readsLog(this.#context.cache.get(id)));
      const id = ids.find((one) => !synced.has(one));
      if (!id) return found;
      synced.add(id);
      await this.sync(id).catch(() => this.#restart(id, 0));
    }
  }

  // ---- queries ----

  /** @param {string[]} ids */
  heads(ids) {
    return this.#heads.fetch(ids);
  }
  /** Fetches a channel's summary again soon. @param {string} id */
  expire(id) {
    this.#heads.expire(id);
  }

  /** @param {{chat?: string, invite?: string}} where */
  async peek(where) {
    const { cache, query, user } = this.#context;
    const isOvertaken = cache.watchRevisions();
    /** @type {Summary} */
    const summary = await query('chat.peek', where);
    // Cache a channel, so that the user can view its posts without joining. A group is not cached, because it has
    // nothing to show to a non-member.
    if (summary.channel) this.#applySummary(summary, isOvertaken(summary.chat));
    const chat = { ...newChat(summary.chat), restriction: summary.restriction };
    applySummary(chat, summary, user);
    return { ...toPublicChat(chat, [], {}), memberCount: chat.memberCount };
  }
}
