// The names and photos of users, as one external store per client. It reads only what the client already has, except
// for photos, so it also works offline.
import { isLocalImage } from '../view/avatars.js';
import { keepGroupLabels } from '../view/group_labels.js';
import { Names } from '../view/names.js';
import { keepFresh, PROFILE_REFRESH_MS, refreshOwnProfile } from '../view/refresh.js';
import { isTemporary } from '../view/retry.js';

/** @typedef {import('../index.js').Client} Client */
/** @typedef {import('./people_types.js').People} Lookup */

const PAUSE_MS = 60000; // delay after a temporary error, for example at the rate limit

/** The isolates keep a right-to-left name from reordering the ID. @type {(name: string, user: string) => string} */
let labelFormat = (name, user) => (/^[ -\u058f]*$/.test(name) ? `${name} (${user})` : `\u2068${name}\u2069 (${user})`);

/** Translates the label of a user whose name is ambiguous. @param {typeof labelFormat} format */
export function setLabelFormat(format) {
  labelFormat = format;
}

const createNames = () => new Names((name, user) => labelFormat(name, user));

/** @param {Names} names @returns {Lookup} */
const lookupOf = (names) => ({
  of: (user) => names.of(user),
  labelOf: (user) => names.labelOf(user),
  listLabelOf: (user) => names.listLabelOf(user),
  publicOf: (user) => names.publicOf(user),
  avatarUrl: (user) => names.avatarUrl(user),
  isKnown: (user) => names.isKnown(user),
  isGuest: (user) => names.isGuest(user),
  revealedOf: (user) => names.revealedOf(user),
  hides: (author) => names.hides(author),
  membersOf: (chat) => names.membersOf(chat),
});

export class Directory {
  names = createNames();
  /** For the server and hydration. It knows no name. */
  initial = lookupOf(createNames());

  #client;
  /** @type {Set<() => void>} */
  #subscribers = new Set();
  /** @type {(() => void)[]} */
  #removers = [];
  #snapshot = { version: 0, lookup: lookupOf(this.names) };
  #publishedVersion = 0;

  /** The objects whose names are recorded. The client replaces an object when it changes. */
  #seen = new WeakSet();
  #contacts = '{}';

  /** @type {Map<string, number>} User ID -> the number of mounted components that show the user's photo. */
  #shown = new Map();
  #isFetching = false;
  #isPaused = false;

  /** @param {Client} client */
  constructor(client) {
    this.#client = client;
  }

  /** Returns a lookup that keeps its identity until a name or photo changes. */
  snapshot = () => {
    if (this.#subscribers.size === 0) this.#readClient(); // no listener has kept the names current
    const { version } = this.names;
    if (version !== this.#snapshot.version) this.#snapshot = { version, lookup: lookupOf(this.names) };
    return this.#snapshot.lookup;
  };

  /** @param {() => void} changed */
  subscribe = (changed) => {
    this.#subscribers.add(changed);
    if (this.#subscribers.size === 1) this.#listen();
    return () => {
      this.#subscribers.delete(changed);
      if (this.#subscribers.size === 0) for (const remove of this.#removers) remove();
    };
  };

  /** Notifies the subscribers if `names` has changed. */
  publish() {
    if (this.#publishedVersion === this.names.version) return;
    this.#publishedVersion = this.names.version;
    for (const changed of this.#subscribers) changed();
  }

  /** Like publish(), and also fetches the shown photos that have changed. */
  update() {
    this.publish();
    this.#fetchProfiles();
  }

  /**
   * Records the names in messages. It notifies no subscriber, so a component may call it while it renders.
   * @param {readonly import('../index.js').Message<any>[]} messages
   */
  learn(messages) {
    if (!this.#isNew(messages)) return;
    for (const message of messages) if (this.#isNew(message)) this.names.learnFrom(message);
  }

  /**
   * Fetches a user's photo, unless the returned function is called first.
   * @param {string} user
   */
  showPhoto(user) {
    this.#shown.set(user, (this.#shown.get(user) ?? 0) + 1);
    this.#fetchProfiles();
    return () => {
      const count = this.#shown.get(user) ?? 0;
      if (count > 1) this.#shown.set(user, count - 1);
      else this.#shown.delete(user);
    };
  }

  #listen() {
    const client = this.#client;
    const refresh = () => {
      this.#readClient();
      this.publish();
    };
    this.#removers = [
      keepFresh(client, PROFILE_REFRESH_MS, () => this.#refreshMe()),
      keepGroupLabels(client, this.names, () => this.publish()),
      client.on('chats', refresh),
      client.on('reset', refresh),
      client.on('me', refresh),
      client.on('connection', () => {
        refresh();
        this.#fetchProfiles();
      }),
      client.on('message', (message) => {
        this.learn([message]);
        this.publish();
      }),
    ];
    refresh();
  }

  async #refreshMe() {
    if (!this.#shown.has(this.#client.user)) return;
    await refreshOwnProfile(this.#client, this.names);
    this.update();
  }

  /** Returns true the first time that it gets this object. @param {object} value */
  #isNew(value) {
    if (this.#seen.has(value)) return false;
    this.#seen.add(value);
    return true;
  }

  #readClient() {
    const { user, connection, me, chats } = this.#client;
    if (this.#isNew(connection)) this.names.learn(user, connection.server?.name, connection.server?.serverTimeMs ?? 0);
    const isNewMe = this.#isNew(me);
    if (isNewMe) this.names.setBlocked(me);
    if (isNewMe && JSON.stringify(me.contacts) !== this.#contacts) {
      this.#contacts = JSON.stringify(me.contacts);
      this.names.setContacts(me.contacts);
    }
    if (!this.#isNew(chats)) return;
    for (const chat of chats) if (this.#isNew(chat)) this.names.learnChat(chat, me.contacts);
  }

  // Each lookup counts against a daily quota. One request runs at a time, so the rows that the user scrolls past are
  // unmounted before their turn.
  async #fetchProfiles() {
    if (this.#isFetching) return;
    this.#isFetching = true;
    for (const user of this.#shown.keys()) {
      if (!this.#client.connection.live || this.#isPaused) break;
      if (!this.names.fetched.has(user)) await this.#fetchProfile(user);
    }
    this.#isFetching = false;
  }

  #pause() {
    this.#isPaused = true;
    const resume = () => {
      this.#isPaused = false;
      this.#fetchProfiles();
    };
    /** @type {any} */ (setTimeout(resume, PAUSE_MS)).unref?.(); // it must not keep a Node program running
  }

  /** @param {string} user */
  async #fetchProfile(user) {
    const client = this.#client;
    try {
      const { name, guest, avatar = '', largeAvatar = avatar } = await client.request('card', { user, large: true });
      this.names.learn(user, name);
      if (user !== client.user) this.names.setGuest(user, guest); // the user's own card has no mark
      this.names.noteFetched(user, avatar);
      this.names.setAvatar(user, isLocalImage({ client }, largeAvatar) ? largeAvatar : '');
    } catch (error) {
      if (isTemporary(error)) {
        if (client.connection.live) this.#pause();
        return;
      }
    }
    this.names.fetched.add(user);
    this.publish();
  }
}

/** @type {WeakMap<Client, Directory>} */
const directories = new WeakMap();

/** @param {Client} client */
export function directoryOf(client) {
  const directory = directories.get(client) ?? new Directory(client);
  directories.set(client, directory);
  return directory;
}
