// The members of a chat as an external store, which all components that show the chat share.
import { isNoAccess } from '../errors.js';
import { Members } from '../view/members.js';
import { directoryOf } from './directory.js';

/** @typedef {import('../index.js').Client} Client */
/** @typedef {import('./people_types.js').MemberPages} State */

/** @type {State} */
export const NO_MEMBERS = {
  members: [],
  count: 0,
  hasMore: false,
  loading: false,
  error: null,
  loadMore: async () => {},
};

export class MemberList {
  #client;
  #chat;
  #members;
  /** @type {Set<() => void>} */
  #subscribers = new Set();
  /** @type {(() => void)[]} */
  #removers = [];
  /** @type {State} */
  #state;
  /** @type {unknown} The roles from which `#state.members` was built. */
  #roles;
  /** True until the first page has loaded, and again once the list may have missed a change. */
  #isStale = true;
  /** @type {State['error']} */
  #error = null;
  /** @type {Promise<void> | undefined} */
  #loading;

  /** @param {Client} client @param {string} chat */
  constructor(client, chat) {
    this.#client = client;
    this.#chat = chat;
    const directory = directoryOf(client);
    /** Members.load() ignores errors, so they are recorded here. @type {Client['members']} */
    const members = (id, options) =>
      client.members(id, options).catch((error) => {
        this.#error = error;
        throw error;
      });
    this.#members = new Members({ client: { members }, names: directory.names, changed: () => directory.publish() });
    this.#state = { ...NO_MEMBERS, count: this.#count(), loadMore: () => this.#load() };
  }

  snapshot = () => this.#state;

  /** @param {() => void} changed */
  subscribe = (changed) => {
    this.#subscribers.add(changed);
    if (this.#subscribers.size === 1) this.#listen();
    return () => {
      this.#subscribers.delete(changed);
      if (this.#subscribers.size === 0) for (const remove of this.#removers) remove();
    };
  };

  #listen() {
    const client = this.#client;
    this.#removers = [
      client.on('message', (message) => this.#apply(message)),
      client.on('chats', () => this.#publish()), // for the count
      client.on('gap', ({ chat }) => {
        if (chat === this.#chat) this.#reload();
      }),
      client.on('reset', () => this.#reload()),
      client.on('connection', ({ live }) => {
        if (live && this.#isStale) this.#reload();
      }),
    ];
    this.#reload();
  }

  /** @param {import('../index.js').Message} entry */
  #apply(entry) {
    if (entry.chat !== this.#chat || !/^(added|removed|left|role|rules)$/.test(entry.kind)) return;
    this.#members.update(entry);
    // A page in flight may be older than the entry. Only a conversion between group and channel lists users in `rules`.
    if (this.#loading || this.#isStale || (entry.kind === 'rules' && entry.users?.length)) this.#reload();
    this.#publish();
  }

  #reload() {
    this.#isStale = true;
    if (this.#client.connection.state !== 'closed') this.#load();
  }

  #load() {
    if (this.#loading) return this.#loading;
    if (!this.#isStale && !this.#state.hasMore) return Promise.resolve();
    this.#error = null;
    this.#loading = this.#loadPages().then(() => {
      this.#loading = undefined;
      this.#publish();
    });
    this.#publish();
    return this.#loading;
  }

  /** Loads the next page. If the list is stale, or becomes so meanwhile, starts again with the first page. */
  async #loadPages() {
    if (!this.#isStale) await this.#members.loadMore(this.#chat);
    while (this.#isStale) {
      this.#isStale = false;
      this.#error = null;
      await this.#members.load(this.#chat);
      if (this.#error && !this.#isStale) return this.#fail(this.#error);
    }
  }

  /** @param {import('../index.js').ParleyError} error Why the first page has not loaded. */
  #fail(error) {
    this.#isStale = true;
    if (!isNoAccess(error)) return; // the old list is better than none
    this.#members.delete(this.#chat);
    this.#members.ends.delete(this.#chat);
  }

  #count() {
    const chat = this.#client.chat(this.#chat);
    return chat ? this.#members.countOf(chat) : 0;
  }

  #publish() {
    const old = this.#state;
    const roles = this.#members.get(this.#chat);
    const changes = {
      members: roles === this.#roles ? old.members : [...(roles ?? [])].map(([user, role]) => ({ user, role })),
      count: this.#count(),
      hasMore: Boolean(this.#members.ends.get(this.#chat)),
      loading: Boolean(this.#loading),
      error: this.#error,
    };
    this.#roles = roles;
    if (Object.entries(changes).every(([field, value]) => Reflect.get(old, field) === value)) return;
    this.#state = { ...old, ...changes };
    for (const changed of this.#subscribers) changed();
  }
}

/** @type {WeakMap<Client, Map<string, MemberList>>} A list outlives its components, so that it is there offline. */
const lists = new WeakMap();

/** @param {Client} client @param {string} chat */
export function memberListOf(client, chat) {
  const byChat = lists.get(client) ?? new Map();
  lists.set(client, byChat);
  if (!byChat.has(chat)) byChat.set(chat, new MemberList(client, chat));
  return /** @type {MemberList} */ (byChat.get(chat));
}
