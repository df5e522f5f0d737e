// Per-chat drafts, synced across the user's devices through the SDK's Client (web/client/). composer.js decides when to
// save them.
//
// A draft from another device never overwrites text that is being typed. Until the Client has stored the typed text,
// this module returns that text as the chat's draft. Afterwards, the Client itself ignores any older version of the
// draft that the server echoes back.
//
// Drafts that are too long for the server, that were unsaved when the page closed, or whose chat does not exist yet, are
// kept in localStorage. So are those of threads, and those that the user has typed while waiting for encryption.

/** @typedef {{text: string, replyTo: number}} Draft */
/** @typedef {{id: string, draft: string, draftReplyTo: number}} Chat */

const DRAFT_MAX = 4000; // the server's limit for a draft, in characters

/**
 * Returns a key for comparing drafts. A draft without text has the key '', because the server treats it as no draft.
 * @param {Draft} draft
 */
const keyOf = ({ text, replyTo }) => (text ? `${replyTo} ${text}` : '');
/** @param {Chat} chat */
const keptKey = ({ draft, draftReplyTo }) => keyOf({ text: draft, replyTo: draftReplyTo });

// A draft that was edited locally.
class LocalDraft {
  text = '';
  replyTo = 0;
  /** @type {string | null} keyOf() of the draft that the Client will hold after all saves; null if unknown. */
  known = null;
  saving = 0; // number of saves in flight
  isRestored = false; // restored from localStorage and not edited since
  isPrivate = false; // the user expected encryption, so the server must not get this text

  get isLong() {
    return this.text.length > DRAFT_MAX;
  }
  /** The serialized form for localStorage. */
  get value() {
    const { text, replyTo, known, isLong, isPrivate } = this;
    return JSON.stringify({ text, replyTo, known: isLong ? null : known, ...(isPrivate && { isPrivate }) });
  }
  /**
   * True if the Client has stored exactly this draft. A draft that has a reply target but no text is not uploaded,
   * so it is never in sync.
   */
  get isSynced() {
    return this.saving === 0 && this.known === keyOf(this) && !(this.replyTo && !this.text);
  }
}

export class Drafts {
  /** @type {Map<string, LocalDraft>} Keyed by chat ID. */
  #typed = new Map();
  #prefix = '';
  /** @type {Storage | undefined} */
  #storage;

  /**
   * Attaches the storage and restores the user's drafts from it.
   * @param {string} user
   * @param {Storage} [storage] Absent if the browser blocks storage.
   */
  useStorage(user, storage) {
    this.#prefix = `draft ${user} `;
    this.#storage = storage;
    for (const key of this.#kept()) this.#find(key.slice(this.#prefix.length), storage?.getItem(key) ?? '{}');
  }
  /**
   * @param {string} chat
   * @param {string} value
   */
  #find(chat, value) {
    const { text = '', replyTo = 0, known = null, isPrivate = false } = JSON.parse(value);
    this.#typed.set(chat, Object.assign(new LocalDraft(), { text, replyTo, known, isPrivate, isRestored: true }));
  }
  /**
   * Applies a storage event, which means that another tab has changed or sent a draft that was kept in localStorage.
   * @param {Pick<StorageEvent, 'key' | 'oldValue' | 'newValue'>} event
   * @returns {boolean} True if the draft changed in this tab.
   */
  onStorageEvent({ key, oldValue, newValue }) {
    if (!this.#prefix || !key?.startsWith(this.#prefix)) return false;
    const chat = key.slice(this.#prefix.length);
    const typed = this.#typed.get(chat);
    if (typed && (typed.saving > 0 || typed.value !== oldValue)) return false; // local edits win
    if (newValue) this.#find(chat, newValue);
    else this.#typed.delete(chat);
    return true;
  }
  /**
   * Selects which of the drafts restored from localStorage should be uploaded. A restored draft is dropped if another
   * device has changed or sent that chat's draft in the meantime.
   * @param {(id: string) => Chat | undefined} chatOf
   * @returns {string[]} Chat IDs.
   */
  takeRestored(chatOf) {
    const ready = [];
    for (const [id, typed] of this.#typed) {
      const chat = typed.isRestored && !typed.isLong && !typed.isPrivate && chatOf(id);
      if (!chat) continue;
      typed.isRestored = false;
      if (typed.known === null || typed.known === keptKey(chat)) ready.push(id);
      else this.#drop(id);
    }
    return ready;
  }
  /** Deletes all local drafts on logout. */
  clear() {
    for (const key of this.#kept()) this.#storage?.removeItem(key);
    this.#typed.clear();
  }
  #kept() {
    return Object.keys(this.#storage ?? {}).filter((key) => key.startsWith(this.#prefix));
  }
  /** @param {string} chat */
  #drop(chat) {
    this.#storage?.removeItem(this.#prefix + chat);
    this.#typed.delete(chat);
  }

  /**
   * @param {Chat} chat
   * @returns {Draft}
   */
  get(chat) {
    return this.#typed.get(chat.id) ?? { text: chat.draft, replyTo: chat.draftReplyTo };
  }

  /**
   * @param {Chat} chat
   * @param {Partial<Draft>} change
   */
  write(chat, change) {
    const { text, replyTo } = this.get(chat);
    const typed = this.#typed.get(chat.id) ?? Object.assign(new LocalDraft(), { known: keptKey(chat) });
    this.#typed.set(chat.id, Object.assign(typed, { text, replyTo, isRestored: false, ...change }));
    if (!typed.text) typed.isPrivate = false;
  }

  /** Returns the text of a draft that exists only in this browser, or ''. @param {string} key */
  localText(key) {
    return this.#typed.get(key)?.text.trim() ?? '';
  }
  /** The keys of all such drafts. */
  get localKeys() {
    return [...this.#typed.keys()];
  }

  /** Keeps the typed text in this browser until it is sent or cleared. @param {string} chat */
  keepPrivate(chat) {
    const typed = this.#typed.get(chat);
    if (typed?.text) typed.isPrivate = true;
  }

  /**
   * Changes a draft that the server cannot store: that of a thread, or of a chat that does not exist yet.
   * @param {Chat} chat
   * @param {Partial<Draft>} change
   * @returns {boolean} False if closing the page would lose the text.
   */
  writeLocally(chat, change) {
    this.write(chat, change);
    const { text, replyTo } = this.get(chat);
    if (text || replyTo) this.persist(chat.id);
    else this.#drop(chat.id);
    return !text || this.#storage?.getItem(this.#prefix + chat.id) === this.#typed.get(chat.id)?.value;
  }

  /**
   * Starts a save. The caller passes the returned draft to Client.saveDraft(), and calls saved() when that call ends.
   * @param {string} chat
   * @returns {Draft | undefined} Undefined if there is nothing to upload.
   */
  save(chat) {
    const typed = this.#typed.get(chat);
    if (!typed) return;
    if (typed.isLong || typed.isPrivate) return void this.persist(chat);
    this.#storage?.removeItem(this.#prefix + chat);
    if (typed.isSynced) this.#typed.delete(chat);
    if (typed.known === keyOf(typed)) return;
    typed.known = keyOf(typed);
    typed.saving++;
    return { text: typed.text, replyTo: typed.replyTo };
  }
  /** IDs of the chats with a save in flight. */
  get saving() {
    return [...this.#typed.keys()].filter((chat) => (this.#typed.get(chat)?.saving ?? 0) > 0);
  }
  /**
   * Finishes a save.
   * @param {string} chat
   * @param {boolean} isTaken False if the save failed; the draft is then kept in localStorage.
   */
  saved(chat, isTaken) {
    const typed = this.#typed.get(chat);
    if (!typed) return;
    typed.saving = Math.max(0, typed.saving - 1);
    if (typed.isSynced && isTaken) this.#typed.delete(chat);
    // If this save failed and no newer save is in flight, keep the draft in localStorage instead.
    if (isTaken || typed.saving > 0) return;
    typed.known = null;
    this.persist(chat);
  }
  /**
   * Handles a page unload while a save is in flight. The result of the save will never arrive, so the draft is kept in
   * localStorage, unless the Client has already stored it.
   * @param {string} chat
   * @param {{body?: string, replyTo?: number}} [taken] The last draft that the Client is known to have stored.
   */
  onUnload(chat, taken) {
    const typed = this.#typed.get(chat);
    if (!typed || (taken && typed.known === keyOf({ text: taken.body ?? '', replyTo: taken.replyTo ?? 0 }))) return;
    typed.saving = 0;
    typed.known = null;
    this.persist(chat);
  }
  /**
   * Writes the draft to localStorage. An empty draft is written too, to record that the text was cleared.
   * @param {string} chat
   */
  persist(chat) {
    const typed = this.#typed.get(chat);
    if (!typed || (!typed.text && typed.known === '')) return this.#storage?.removeItem(this.#prefix + chat);
    try {
      this.#storage?.setItem(this.#prefix + chat, typed.value);
    } catch {
      return; // storage is full; the draft stays in memory
    }
  }
}
