// The drafts behind useDraft(). A client has one store, so that a draft outlives the component that edits it.
//
// A chat's draft is normally the client's, which follows the user's other devices. Typing creates a local draft, which
// hides the client's until the server has confirmed the same text. A draft that the server cannot hold stays local:
// that of a thread or of a chat that does not exist yet, a long one, and a reply without text. The offline client
// stores each change of a local draft, because a phone can stop an app before any timer fires. It deletes that copy
// once its outbox has the draft: a later start would save the copy again, over a newer draft from another device.
import { isConversion } from '../conversions.js';
import { draftKeyOf as keyOf } from '../id.js';

/**
 * @typedef {import('../index.js').Client} Client
 * @typedef {{chat?: string, to?: string, thread?: number}} Place
 * @typedef {{text: string, replyTo: number, isSecret?: boolean}} Draft `isSecret`: it was typed behind a conversion,
 *   and the client cannot protect it.
 * @typedef {Draft & {place: Place, isSaved?: boolean}} LocalDraft `isSaved`: the client has as much as it can hold.
 */

const SAVE_MS = 500; // the pause in typing after which a draft is sent to the server
const DRAFT_MAX = 4000; // the server's limit, in characters

/** @param {string} text */
const isTooLong = (text) => text.length > DRAFT_MAX && [...text].length > DRAFT_MAX;

/** Returns what stays local after the client has taken a draft. @param {LocalDraft} draft */
const remainderOf = (draft) => (draft.replyTo && !draft.text ? { ...draft, isSaved: true } : undefined);

/** @param {import('../index.js').Pending} item @param {LocalDraft} draft */
const isSaveOf = ({ type, fields, error }, { place, text, replyTo }) =>
  type === 'draft' &&
  !error &&
  fields.chat === place.chat &&
  fields.body === text &&
  (!text || (fields.replyTo ?? 0) === replyTo);

export class Drafts {
  #client;
  /** @type {import('../offline/local_drafts.js').LocalDrafts | undefined} */
  #storage;
  /** @type {Map<string, LocalDraft>} */
  #local = new Map();
  /** @type {Map<string, ReturnType<typeof setTimeout>>} */
  #timers = new Map();
  /** @type {Set<string>} The drafts to save when their chat appears in the list. */
  #waiting = new Set();
  /** @type {Set<LocalDraft>} The drafts that are being saved, and are not in the outbox yet. */
  #unqueued = new Set();
  /** @type {Set<string>} The drafts that are newer than whatever the storage had at the start. */
  #edited = new Set();
  /** @type {WeakSet<Place>} The places of the drafts that the user typed without being a member, as in a channel. */
  #typedOutside = new WeakSet();
  /** @type {Map<string, string>} User ID -> the direct chat, which a resync removes from the list for a moment. */
  #directChats = new Map();
  /** @type {Set<() => void>} */
  #subscribers = new Set();
  /** @type {Promise<void> | undefined} */
  #restoring;
  #isStarted = false;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
    this.#storage = /** @type {any} */ (client).localDrafts;
  }

  /** @param {() => void} changed */
  subscribe = (changed) => {
    this.#start();
    this.#subscribers.add(changed);
    return () => void this.#subscribers.delete(changed);
  };

  /** @param {Place} place @returns {Draft} */
  get(place) {
    if (this.#isRefused) return { text: '', replyTo: 0 };
    const resolved = this.#resolve(place);
    const chat = this.#chatOf(resolved);
    return this.#local.get(keyOf(resolved)) ?? { text: chat?.draft ?? '', replyTo: chat?.draftReplyTo ?? 0 };
  }

  /** @param {Place} given @param {Partial<Draft>} change */
  write(given, change) {
    if (this.#isRefused) return;
    const place = { ...this.#resolve(given) };
    const key = keyOf(place);
    if (this.#isOutside(place)) this.#typedOutside.add(place);
    const draft = { ...this.get(place), ...change, place, isSaved: false };
    if (this.#awaitsEncryptedChat(draft)) draft.isSecret = true;
    if (!draft.text) delete draft.isSecret;
    this.#set(key, draft);
    clearTimeout(this.#timers.get(key));
    const timer = setTimeout(() => this.#save(key), SAVE_MS);
    this.#timers.set(key, timer);
    // The client must learn that the text was written behind a conversion, which could fail during the pause.
    if (this.#client.pending.some(isConversion)) this.#save(key);
  }

  /** The client protects only the drafts of existing chats. @param {LocalDraft} draft */
  #awaitsEncryptedChat({ place: { to } }) {
    return Boolean(to) && this.#client.pending.filter(isConversion).some(({ fields }) => fields.members?.[0] === to);
  }

  /** Saves a changed draft without waiting for a pause. @param {Place} place */
  flush(place) {
    const key = keyOf(this.#resolve(place));
    if (this.#timers.has(key)) this.#save(key);
  }

  /** True while the drafts belong to another tenant than the client's token. */
  get #isRefused() {
    return Boolean(/** @type {any} */ (this.#client).tenantRefusal);
  }

  #start() {
    if (this.#isStarted) return;
    this.#isStarted = true;
    this.#client.on('chats', () => this.#chatsChanged());
    this.#client.on('reset', () => this.#chatsChanged());
    this.#client.on('pending', () => this.#pendingChanged());
    this.#client.on('connection', ({ erased }) => (erased ? this.#forget() : this.#restore()));
    this.#restore();
  }

  #restore() {
    if (this.#client.connection.state === 'closed') return;
    this.#restoring ??= this.#storage?.load().then(
      (/** @type {LocalDraft[]} */ drafts) => {
        for (const draft of drafts) {
          const key = keyOf(draft.place);
          if (this.#edited.has(key)) continue;
          // Release 1.5.0 may have stored the draft without the mark.
          if (draft.text && this.#awaitsEncryptedChat(draft)) draft.isSecret = true;
          this.#local.set(key, draft);
          if (!draft.isSaved) this.#waiting.add(key);
        }
        this.#chatsChanged();
      },
      () => {
        this.#restoring = undefined; // the next change of the connection tries again
      },
    );
  }

  #forget() {
    for (const timer of this.#timers.values()) clearTimeout(timer);
    for (const collection of [this.#local, this.#timers, this.#waiting, this.#edited]) collection.clear();
    this.#notify();
  }

  #chatsChanged() {
    for (const [key, draft] of [...this.#local]) {
      if (draft.place.to && this.#resolve(draft.place).chat) this.#moveToChat(key, draft);
      else if (this.#isOutside(draft.place) && !this.#typedOutside.has(draft.place)) this.#set(key, undefined);
      else if (this.#waiting.has(key) && this.#chatOf(draft.place)) this.#save(key);
      else if (draft.isSaved && this.#chatOf(draft.place)?.draft) this.#set(key, undefined);
    }
    this.#notify();
  }

  #pendingChanged() {
    for (const draft of this.#unqueued) {
      if (!this.#client.pending.some((item) => isSaveOf(item, draft))) continue;
      this.#unqueued.delete(draft);
      const key = keyOf(draft.place);
      if (this.#local.get(key) === draft) this.#storage?.save(key, remainderOf(draft));
    }
  }

  /** The new chat may already have a draft from another device. @param {string} key @param {LocalDraft} draft */
  #moveToChat(key, { place, text, isSecret }) {
    const texts = new Set([text, this.get(place).text].filter(Boolean));
    if (text) this.write(place, { text: [...texts].join('\n'), isSecret });
    this.#set(key, undefined);
  }

  /** @param {string} key */
  async #save(key) {
    clearTimeout(this.#timers.get(key));
    this.#timers.delete(key);
    this.#waiting.delete(key);
    const draft = this.#local.get(key);
    if (!draft) return;
    const { place, text, replyTo } = draft;
    const chat = this.#chatOf(place);
    if (!chat) {
      if (text || replyTo) this.#waiting.add(key);
      else this.#set(key, undefined);
      return;
    }
    if (isTooLong(text) || (draft.isSecret && !chat.encrypted)) return;
    this.#unqueued.add(draft);
    const error = await this.#client.saveDraft(chat.id, text, (text && replyTo) || undefined).catch((error) => error);
    const isQueued = !this.#unqueued.delete(draft);
    if (this.#local.get(key) !== draft) return;
    const isClosed = error?.name === 'closed';
    if (isClosed && !isQueued) this.#waiting.add(key);
    else if (error && !isClosed && text)
      this.#set(key, draft); // a rejected text stays local
    else this.#set(key, remainderOf(draft));
  }

  /** @param {string} key @param {LocalDraft | undefined} draft */
  #set(key, draft) {
    if (draft) this.#local.set(key, draft);
    else this.#local.delete(key);
    this.#edited.add(key);
    this.#storage?.save(key, draft);
    this.#notify();
  }

  #notify() {
    for (const changed of this.#subscribers) changed();
  }

  /** Replaces a user with the direct chat, once that exists. @param {Place} place @returns {Place} */
  #resolve(place) {
    if (!place.to) return place;
    const chat = this.#client.directWith(place.to)?.id || this.#directChats.get(place.to);
    if (!chat) return place;
    this.#directChats.set(place.to, chat);
    return { chat };
  }

  /**
   * Returns true if the user has left the chat, or it was deleted. A direct chat can start again, but not its threads.
   * @param {Place} place
   */
  #isOutside({ chat: id, thread }) {
    const chat = id ? this.#client.chat(id) : undefined;
    return chat?.role === 'none' && (Boolean(thread) || chat.kind === 'group');
  }

  /** Returns the chat that can hold this draft on the server. @param {Place} place */
  #chatOf({ chat, thread }) {
    return chat && !thread ? this.#client.chat(chat) : undefined;
  }
}
