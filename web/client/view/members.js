// The member lists of chats. Each list is loaded page by page, and then updated from the chat entries that report
// membership changes. Does not use the DOM.

/** @typedef {import('../index.js').Chat} Chat */
/** @typedef {import('../index.js').Message} Message */
/** @typedef {import('../index.js').Role} Role */

const REFRESHED_MAX = 1000; // a longer loaded list is not refreshed, because that takes a request for each page

/**
 * Chat ID -> user ID -> role, for the members loaded so far.
 * @extends {Map<string, Map<string, Role>>}
 */
export class Members extends Map {
  /** @type {Map<string, string>} Chat ID -> pagination cursor (the last member loaded); '' if all are loaded. */
  ends = new Map();
  /** @type {Map<string, boolean>} Chat ID -> whether the server has left out the other subscribers. */
  partial = new Map();
  /** @type {Set<string>} The users of API keys among the loaded members. Member counts ignore them. */
  #apps = new Set();
  #model;

  /**
   * @param {object} model
   * @param {Pick<import('../index.js').Client, 'members'>} model.client
   * @param {import('./names.js').Names} model.names
   * @param {() => void} model.changed Called after a page has loaded.
   */
  constructor(model) {
    super();
    this.#model = model;
  }

  /**
   * Applies a change of membership or role.
   * @param {Message} message
   */
  update({ chat, kind, sender, users = [], apps = [], role }) {
    for (const user of apps) this.#apps.add(user);
    if (!this.has(chat) || kind === 'text') return;
    const members = new Map(this.get(chat));
    this.set(chat, members);
    if (kind === 'left') members.delete(sender);
    if (kind === 'removed') for (const user of users) members.delete(user);
    if (kind === 'added') for (const user of users) members.set(user, 'member');
    if (kind !== 'role' || !role) return;
    for (const [user, was] of members) if (role === 'owner' && was === 'owner') members.set(user, 'admin');
    for (const user of users) members.set(user, role);
  }

  /**
   * Returns a group's member count. The chat's `memberCount` lags behind the entries, and is 0 until its first
   * summary arrives. This method therefore also considers the number of loaded members.
   * @param {Chat} chat
   * @returns {number} 0 if unknown.
   */
  countOf({ id, role, memberCount, channel }) {
    if (channel) return memberCount;
    const loaded = [...(this.get(id)?.keys() ?? [])].filter((user) => !this.#apps.has(user)).length;
    if (role === 'none') return 0;
    return this.ends.get(id) === '' ? loaded : Math.max(memberCount, loaded);
  }

  /**
   * Like loadPage(), but ignores errors. The request fails if the user has left the chat, for example.
   * @param {string} id
   * @param {string} [after]
   */
  load(id, after) {
    return this.loadPage(id, after).catch(() => {});
  }

  /**
   * Loads a page of members.
   * @param {string} id
   * @param {string} [after] The pagination cursor; '' for the first page.
   */
  async loadPage(id, after = '') {
    const page = await this.#model.client.members(id, after ? { after } : {});
    if (after && after !== this.ends.get(id)) return;
    this.#addPage(id, page, new Map(after ? this.get(id) : []));
  }

  /**
   * Requests the loaded pages again, because no entry reports a new name or avatar, or a channel's subscribers.
   * @param {string} id
   */
  async refresh(id, client = this.#model.client) {
    const old = this.get(id);
    if (!old || old.size > REFRESHED_MAX) return;
    let page = await client.members(id, {});
    const members = page.members ?? [];
    while (page.hasMore && page.members?.length && members.length < old.size) {
      page = await client.members(id, { after: members.at(-1)?.user });
      members.push(...(page.members ?? []));
    }
    // An entry or a further page that has arrived meanwhile may be newer.
    if (this.get(id) === old) this.#addPage(id, { ...page, members }, new Map());
  }

  /**
   * @param {string} id
   * @param {import('../protocol.js').MemberList} page
   * @param {Map<string, Role>} members Those of the earlier pages.
   */
  #addPage(id, page, members) {
    for (const { user, role, name, alias, avatar, app, guest } of page.members ?? []) {
      if (app) this.#apps.add(user);
      this.#model.names.learnListed({ user, name, alias });
      this.#model.names.setGuest(user, guest);
      this.#model.names.noteAvatar({ user, avatar });
      members.set(user, role);
    }
    this.set(id, members);
    this.partial.set(id, Boolean(page.subscribersHidden));
    this.ends.set(id, (page.hasMore && page.members?.at(-1)?.user) || '');
    this.#model.changed();
  }

  /** @type {Promise<void> | null} The request in flight for the next page of members. */
  #more = null;
  /** @param {string} id */
  loadMore(id) {
    const end = this.ends.get(id);
    if (end) this.#more ??= this.load(id, end).finally(() => (this.#more = null));
    return this.#more;
  }
}
