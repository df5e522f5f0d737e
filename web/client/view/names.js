// Display names and avatars. Names are user input, so this module strips invisible characters and
// bidirectional control characters, which could spoof a name or reorder nearby text. The React hooks use
// it, so it must not import the tables of strings.

export const USER_ID = /^[!-~]{1,255}$/;

const HIDDEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\u115f\u1160\u2800\u3164\uffa0]|\u034f|\u17b4|\u17b5/gu;
const PICTURE = /[\p{Extended_Pictographic}\p{Emoji_Modifier}]|\ufe0f/u;
const LETTER = /[\p{L}\p{M}]/u;
const UNJOINED = /[\p{Script=Latin}\p{Script=Greek}\p{Script=Cyrillic}]/u; // Scripts that never use zero-width joiners.

/**
 * Returns true if a zero-width joiner between these characters is legitimate, as in emoji sequences and some scripts.
 * @param {string} before
 * @param {string} after
 */
function areJoined(before, after) {
  if (PICTURE.test(before) && PICTURE.test(after)) return true;
  return LETTER.test(before) && LETTER.test(after) && !UNJOINED.test(before + after);
}

/**
 * Sanitizes a name for display. Returns '' if it has no visible characters.
 * @param {string} text
 */
export function sanitizeName(text) {
  const visible = text.replace(HIDDEN, (found, at) => {
    if (found === '\n' || found === '\t') return ' ';
    const isJoiner = found === '\u200c' || found === '\u200d';
    return isJoiner && areJoined([...text.slice(0, at)].at(-1) ?? '', [...text.slice(at + 1)][0] ?? '') ? found : '';
  });
  return visible.replace(/\s+/gu, ' ').trim();
}

/** @typedef {{sender?: string, senderName?: string, senderAlias?: boolean, via?: string}} Authored A message, quote or
 *   forward. */

/** Returns the sender name that the backend chose for this one message, or '' if it chose none. */
export const aliasOf = (/** @type {Authored} */ { senderAlias, senderName = '' }) =>
  senderAlias ? sanitizeName(senderName) : '';

const comparable = (/** @type {string} */ name) => name.normalize('NFKC').toLowerCase();

export class Names {
  /** Incremented on every change, so that views can tell when to re-render. */
  version = 0;
  /** @type {Map<string, string>} User ID -> the display name that the user chose. */
  #own = new Map();
  /** @type {Map<string, string>} User ID -> the last alias of a user without a name. Only lists show it. */
  #aliases = new Map();
  /** @type {Map<string, string>} User ID -> avatar URL. */
  #avatars = new Map();
  /** @type {Set<string>} The users whose profile has been fetched, and is not known to have changed. */
  fetched = new Set();
  /** @type {Map<string, string>} User ID -> the small avatar last seen, which shows when the large one has changed. */
  #smallAvatars = new Map();
  /** @type {Set<string>} The users who are marked as guests. */
  #guests = new Set();
  /** @type {Record<string, string>} User ID -> contact name; may be empty. */
  #contacts = {};
  /** @type {Set<string>} The blocked users, whose names and photos are hidden because they can change them. */
  #blocked = new Set();
  #isBlockListLoading = false;
  /** @type {Map<string, string[]>} Group ID -> its first members, if they replace a hidden name (group_labels.js). */
  #groups = new Map();
  /** @type {Map<string, number>} User ID -> the server time at which the name was valid; -1 if there is no name. */
  #validMs = new Map();
  #newestMs = 0; // the latest server time seen; the device's clock may be wrong
  /** @type {Map<string, string>} User ID -> the last name given to learnCached(). */
  #cached = new Map();
  /** @type {Map<string, number> | undefined} Name -> the number of users who have it. Built on demand. */
  #counts;
  #withId;

  /** @param {(name: string, user: string) => string} withId Labels a user whose name is ambiguous. */
  constructor(withId) {
    this.#withId = withId;
  }

  /**
   * Records a user's name, unless a later one is known.
   * @param {string} [user]
   * @param {string} [name]
   * @param {number} [atMs] When the user had this name. Omit it for a name that the server has just looked up.
   */
  learn(user, name, atMs) {
    if (!user) return;
    this.#newestMs = Math.max(this.#newestMs, atMs ?? 0);
    const knownMs = this.#validMs.get(user);
    const now = sanitizeName(name ?? '');
    if (knownMs !== undefined && (!now || (atMs ?? Infinity) <= knownMs)) return;
    this.#validMs.set(user, now ? (atMs ?? this.#newestMs) : -1);
    if (this.#own.get(user) === now) return;
    if (now) this.#own.set(user, now);
    this.#counts = undefined;
    this.version++;
  }
  /**
   * Records the names in a message, which are those of the time of sending. A quote has no time.
   * @param {import('../index.js').Message} message
   */
  learnFrom({ sender, senderName, senderAlias, tsMs = 0, users = [], userNames = [], quote, forwarded }) {
    this.learn(sender, senderAlias ? '' : senderName, tsMs);
    for (const [i, name] of userNames.entries()) this.learn(users[i], name, tsMs);
    this.learn(quote?.sender, quote?.senderAlias ? '' : quote?.senderName, 0);
    this.learn(forwarded?.sender, forwarded?.senderAlias ? '' : forwarded?.senderName, forwarded?.tsMs ?? 0);
  }
  /**
   * Records a name from a list of chats or members.
   * @param {{user: string, name?: string, alias?: boolean}} listed
   */
  learnListed({ user, name = '', alias }) {
    this.learn(user, alias ? '' : name);
    if (this.#aliases.get(user) === (alias ? name : undefined)) return;
    if (alias) this.#aliases.set(user, name);
    else this.#aliases.delete(user);
    this.version++;
  }
  /**
   * Records a name that the client repeats from its cache. Only a change of that name is new information.
   * @param {string} user
   * @param {string} name
   * @param {number} atMs
   */
  learnCached(user, name, atMs) {
    if (this.#cached.get(user) !== name) this.learn(user, name, atMs);
    this.#cached.set(user, name);
  }
  /**
   * Records the names in a chat of the chat list.
   * @param {import('../index.js').Chat} chat
   * @param {Record<string, string>} contacts A contact's name replaces the user's own in the title.
   */
  learnChat({ kind, peer, peerAlias, title, last }, contacts) {
    if (last) this.learnFrom(last);
    const isOwnName = title !== peer && !peerAlias && !contacts[peer];
    if (kind === 'direct') this.learnCached(peer, isOwnName ? title : '', (last?.tsMs ?? 0) + 1);
  }
  /**
   * @param {string} user
   * @param {string} address The avatar URL, or '' for none.
   */
  setAvatar(user, address) {
    if ((this.#avatars.get(user) ?? '') === address) return;
    this.#avatars.set(user, address);
    this.version++;
  }
  /**
   * Records the avatar of a member list, or of a profile without its large avatar. A change outdates the profile.
   * @param {{user: string, avatar?: string}} person
   */
  noteAvatar({ user, avatar = '' }) {
    if ((this.#smallAvatars.get(user) ?? avatar) !== avatar) this.fetched.delete(user);
    this.#smallAvatars.set(user, avatar);
  }
  /**
   * Records that a profile has been fetched. If a list disagrees with it, that must not cause one lookup after another.
   * @param {string} user
   */
  noteFetched(user, avatar = '') {
    this.fetched.add(user);
    if (!this.#smallAvatars.has(user)) this.#smallAvatars.set(user, avatar);
  }
  /** Records a name and guest mark from a profile. @param {{user: string, name?: string, guest?: boolean}} card */
  learnCard({ user, name, guest }) {
    this.learn(user, name);
    this.setGuest(user, guest);
  }
  /** @param {string} user */
  setGuest(user, isGuest = false) {
    if (this.isGuest(user) === isGuest) return;
    if (isGuest) this.#guests.add(user);
    else this.#guests.delete(user);
    this.version++;
  }
  /** @param {Record<string, string>} contacts */
  setContacts(contacts) {
    // Use an object without a prototype, because "constructor" is a valid user ID.
    this.#contacts = Object.assign(Object.create(null), contacts);
    this.#counts = undefined;
    this.version++;
  }
  /** @param {{blocked?: string[], loading?: boolean}} me */
  setBlocked({ blocked = [], loading = false }) {
    const isSame = blocked.length === this.#blocked.size && blocked.every((user) => this.#blocked.has(user));
    if (isSame && loading === this.#isBlockListLoading) return;
    this.#blocked = new Set(blocked);
    this.#isBlockListLoading = loading;
    this.#counts = undefined;
    this.version++;
  }

  /**
   * Returns true if a chat's detail must be hidden. An author who is still loading may be any blocked user.
   * @param {string} [author] From `Chat.authors`.
   */
  hides(author) {
    if (author === undefined) return false;
    return this.#isBlockListLoading || (author === '' ? this.#blocked.size > 0 : this.#blocked.has(author));
  }
  /** @param {string} chat @param {string[]} users */
  setMembers(chat, users) {
    this.#groups.set(chat, users);
    this.version++;
  }
  /** Returns the members that can label a group whose name is hidden. @param {string} chat */
  membersOf(chat) {
    return (this.#groups.get(chat) ?? []).filter((user) => !this.#blocked.has(user));
  }
  /** @param {string} user */
  avatarUrl(user) {
    return this.#blocked.has(user) ? '' : (this.#avatars.get(user) ?? '');
  }
  /** @param {string} user */
  isGuest(user) {
    return this.#guests.has(user);
  }
  /** @param {string} user */
  isKnown(user) {
    return this.#own.has(user);
  }
  /**
   * Returns the name that `user` chose, ignoring the current user's private contact name for them. Use it for text that
   * others will see.
   * @param {string} user
   */
  publicOf(user) {
    return (!this.#blocked.has(user) && this.#own.get(user)) || user;
  }
  /** Like of(), but does not hide a blocked user's name. Use it only where the user asks. @param {string} user */
  revealedOf(user) {
    return sanitizeName(this.#contacts[user] ?? '') || this.#own.get(user) || user;
  }
  /** @param {string} user */
  of(user) {
    return sanitizeName(this.#contacts[user] ?? '') || this.publicOf(user);
  }
  /**
   * Returns the name, followed by the ID if another known user has the same name.
   * @param {string} user
   */
  labelOf(user) {
    const name = this.of(user);
    this.#counts ??= this.#countNames();
    return name !== user && (this.#counts.get(comparable(name)) ?? 0) > 1 ? this.#withId(name, user) : name;
  }
  /**
   * Like labelOf, but falls back to the user's alias.
   * @param {string} user
   */
  listLabelOf(user) {
    const label = this.labelOf(user);
    return (label === user && sanitizeName(this.#aliases.get(user) ?? '')) || label;
  }
  #countNames() {
    /** @type {Map<string, number>} */
    const counts = new Map();
    for (const user of new Set([...Object.keys(this.#contacts), ...this.#validMs.keys()])) {
      const name = comparable(this.of(user));
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    return counts;
  }
  /**
   * IDs of all contacts and all users with a known name.
   * @returns {string[]}
   */
  get users() {
    return [...new Set([...Object.keys(this.#contacts), ...this.#own.keys()])];
  }
}
