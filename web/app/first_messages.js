// Stores the messages that the client cannot queue yet: those to a pending chat, and those whose files are uploading.
// The text is in localStorage, which is written before the page can unload, and the files are in IndexedDB. Another tab
// takes a message over when its tab has gone (handover.js).
import { resultOf } from '../client/storage/request.js';
import { claim, hold, whenReleased } from './handover.js';
import { positionOf } from './send_order.js';
import { storage } from './storage.js';

/** @typedef {import('./media/files.js').Chosen} Chosen */
/**
 * @typedef {object} FirstMessage
 * @property {string} id
 * @property {import('../client/index.js').NewMessage} fields `chat` is the placeholder's ID until the chat exists.
 * @property {number} atMs
 * @property {number} [position] See send_order.js.
 * @property {boolean} [isPassable] Later messages may overtake it, because its upload is large or has failed.
 * @property {number} [progressMs] When its upload last made progress.
 * @property {boolean} [isOffered] The page's `createChat` has received it, so it cannot be withdrawn.
 * @property {string} [page] The path, query and fragment of the page on which the user wrote it.
 * @property {boolean} [hasFiles] Its files are in IndexedDB.
 * @property {boolean} [isPrivate] The user expects it to be encrypted.
 * @property {Record<number, string>} [refs] The uploads that have begun, by the index of their file.
 * @property {import('../client/index.js').ErrorData} [ban] The user's ban has stopped it, so only the user may retry.
 */
/** @typedef {() => Promise<boolean>} Deliver Resolves with true if the message is no longer needed. */
/** @typedef {(message: FirstMessage, files: Chosen[]) => Promise<boolean>} Resume Like Deliver, for a stored message. */

const NAME = 'parley first'; // launcher.js looks for keys with this prefix
const OTHER_TAB_POLL_MS = 1000;
const OTHER_TAB_POLLS_MAX = 60; // while online and without progress, so that a frozen tab does not block the chat

class State {
  /** @type {Set<string>} IDs of the messages that this page or element sends. */
  claimed = new Set();
  /** @type {Set<string>} The keys of the messages that it has found, and sends if no other page does. */
  followed = new Set();
  /** @type {Map<string, {deliver: Resume, canSend?: (message: FirstMessage) => unknown}>} By placeholder. */
  resumers = new Map();
}

/** Resolves with undefined if the browser refuses. @param {(store: IDBObjectStore) => IDBRequest} use */
async function withFiles(use) {
  try {
    const opening = indexedDB.open(NAME);
    opening.onupgradeneeded = () => opening.result.createObjectStore(NAME);
    const db = await resultOf(opening);
    const request = use(db.transaction(NAME, 'readwrite').objectStore(NAME));
    db.close(); // after the transaction
    await new Promise((oncomplete, onabort) => Object.assign(request.transaction ?? {}, { oncomplete, onabort }));
    return request.result;
  } catch {
    return undefined;
  }
}

/** @param {string} key @returns {FirstMessage | null} */
const read = (key) => JSON.parse(storage?.getItem(key) ?? 'null');
/** @param {string} prefix */
const keysWith = (prefix) => Object.keys(storage ?? {}).filter((key) => key.startsWith(prefix));
/** @param {string} owner */
const keysOf = (owner) => keysWith(`${NAME} ${owner} `);
/** Finds a message under any placeholder. @param {string} owner @param {string} id */
const keysOfMessage = (owner, id) => keysOf(owner).filter((key) => key.endsWith(`\n${id}`));
/** @param {string} owner @param {string} key */
const placeholderOf = (owner, key) => key.slice(`${NAME} ${owner} `.length, key.lastIndexOf('\n'));
/** Only a placeholder's ID contains a space. @param {FirstMessage} message */
const isAddressed = ({ fields }) => !fields.chat?.includes(' ');

/** Returns false if the storage is blocked or full. @param {string} key @param {FirstMessage} message */
function write(key, message) {
  try {
    storage?.setItem(key, JSON.stringify(message));
    return Boolean(storage);
  } catch {
    return false; // the page asks for confirmation before it unloads
  }
}

/** @param {string} key */
function remove(key) {
  if (read(key)?.hasFiles) withFiles((store) => store.delete(key));
  storage?.removeItem(key);
}

/** Returns true if the browser did not keep a message's only content. @param {FirstMessage} message @param {Chosen[]} files */
export const isLost = ({ fields }, files) => !fields.body?.trim() && !fields.attachments && files.length === 0;

/** Counts a user's stored messages. @param {string} owner */
export const countFirstMessages = (owner) => keysOf(owner).length;

/** Deletes all stored messages of a user. @param {string} owner */
export function eraseFirstMessages(owner) {
  for (const key of keysOf(owner)) remove(key);
}

/** Deletes a message that the user has withdrawn. @param {string} owner @param {string} id */
export function eraseFirstMessage(owner, id) {
  for (const key of keysOfMessage(owner, id)) remove(key);
}

/** Tells other tabs whether they may overtake a message. @param {string} owner @param {FirstMessage} message */
export function notePassable(owner, { id, isPassable }) {
  for (const key of keysOfMessage(owner, id)) {
    const stored = read(key);
    if (stored) write(key, { ...stored, isPassable });
  }
}

/** Shows other tabs that the upload of a message is making progress. @param {string} owner @param {string} id */
export function noteProgress(owner, id) {
  const progressMs = Date.now();
  for (const key of keysOfMessage(owner, id)) {
    const message = read(key);
    const isDue = Math.abs(progressMs - (message?.progressMs ?? 0)) >= OTHER_TAB_POLL_MS;
    if (message && isDue) write(key, { ...message, progressMs });
  }
}

/**
 * Sends the messages to placeholders whose recipient or chat is known, because the page may not show the placeholder.
 * @param {import('./view_model.js').Model} model
 * @param {Resume} deliver
 */
export function resumeAddressed(model, deliver) {
  for (const name of new Set(keysOf(model.owner).map((key) => placeholderOf(model.owner, key))))
    if (name.includes(' ')) new FirstMessages(model, name).resumeAddressed(deliver);
}

/**
 * Gives the messages that other tabs store from now on their places, and sends those whose tab goes away.
 * @param {import('./view_model.js').Model} model
 * @param {Resume} deliverAddressed For a placeholder that this page does not show.
 */
export function followOtherTabs(model, deliverAddressed) {
  const { claimed, followed, resumers } = model.state(State);
  const onStorage = (/** @type {StorageEvent} */ { key }) => {
    if (!key?.startsWith(`${NAME} ${model.owner} `)) return;
    const id = key.slice(key.lastIndexOf('\n') + 1);
    const message = read(key);
    if (claimed.has(id)) return;
    if (!message && followed.delete(key)) model.unsent.follow(id); // it may now wait without its files
    if (!message || followed.has(key)) return;
    const name = placeholderOf(model.owner, key);
    const { deliver = deliverAddressed, canSend } = resumers.get(name) ?? {};
    if (isAddressed(message) || canSend?.(message)) new FirstMessages(model, name).follow(message, deliver);
  };
  addEventListener('storage', onStorage, { signal: model.signal });
  model.unsent.followsOtherTabs = true;
}

/**
 * Reserves the place of a message that another page has stored. Releases it if another tab holds the message, but is not
 * sending it. The progress of an earlier upload counts too, because the message may be waiting for it.
 * @param {import('./view_model.js').Model} model
 * @param {Pick<FirstMessage, 'id' | 'fields' | 'position' | 'atMs'>} message
 */
export function reserveForOtherTab(model, message) {
  const { unsent, client, owner } = model;
  const { id } = message;
  const position = unsent.order.reserve(id, message.fields, positionOf(message));
  let idlePolls = 0;
  let lastProgress = '';
  const poll = () => {
    const isOwn = model.state(State).claimed.has(id) || unsent.items.some((item) => item.id === id);
    if (isOwn || unsent.order.indexOf(id) < 0) return;
    const stored = keysOf(owner).flatMap((key) => read(key) ?? []);
    const awaited = stored.filter((one) => positionOf(one) <= position && !one.isPassable);
    const progress = awaited.map(({ progressMs }) => progressMs).join();
    idlePolls = progress === lastProgress ? idlePolls + Number(client.connection.live) : 0;
    lastProgress = progress;
    const isPassable = stored.some((one) => one.id === id && one.isPassable);
    if (isPassable || idlePolls >= OTHER_TAB_POLLS_MAX) unsent.order.release(id);
    else model.after(OTHER_TAB_POLL_MS, poll);
  };
  model.after(OTHER_TAB_POLL_MS, poll);
}

export class FirstMessages {
  #model;
  #placeholder;
  /** @type {Promise<unknown>} Files are read in the order of their messages. */
  #reading = Promise.resolve();
  #prefix;

  /** @param {import('./view_model.js').Model} model @param {string} placeholder */
  constructor(model, placeholder) {
    this.#model = model;
    this.#placeholder = placeholder;
    this.#prefix = `${NAME} ${model.owner} ${placeholder}\n`;
  }

  /** @param {FirstMessage} message @param {Chosen[]} files @param {Deliver} deliver */
  keep(message, files, deliver) {
    const key = this.#prefix + message.id;
    const { kept, order } = this.#model.unsent;
    this.#model.state(State).claimed.add(message.id);
    message.hasFiles = files.length > 0;
    message.position ??= order.reserve(message.id, message.fields);
    const release = hold(key);
    if (write(key, message)) {
      if (message.hasFiles) withFiles((store) => store.put(files, key)).then((done) => done && kept.add(message.id));
      else kept.add(message.id);
    }
    this.#send(message, deliver).finally(release);
  }

  /** Returns true while the message is stored. @param {FirstMessage} message */
  has({ id }) {
    return Boolean(read(this.#prefix + id));
  }

  /** Stores the changes of a kept message. @param {FirstMessage} message */
  update(message) {
    if (this.has(message)) write(this.#prefix + message.id, message);
  }

  /** Returns the stored messages in their order. */
  readAll() {
    const stored = keysWith(this.#prefix).flatMap((key) => read(key) ?? []);
    return stored.sort((a, b) => positionOf(a) - positionOf(b));
  }

  /**
   * Sends the messages that other pages have left. All have their places in the order when this method returns.
   * @param {Resume} deliver It also gets those that other tabs leave later.
   * @param {(message: FirstMessage) => unknown} [canSend] Selects among the later ones whose chat is still unknown.
   */
  resume(deliver, canSend) {
    this.#model.state(State).resumers.set(this.#placeholder, { deliver, canSend });
    for (const found of this.readAll()) {
      this.#reserve(found);
      this.#takeOver(found, deliver);
    }
  }

  /** Sends only addressed messages, and lets the page's own placeholder claim them first. @param {Resume} deliver */
  resumeAddressed(deliver) {
    for (const found of this.readAll().filter(isAddressed)) {
      this.#reserve(found);
      this.#model.after(0, () => this.#takeOver(found, deliver));
    }
  }

  /** Sends a message that another tab has just stored, if that tab leaves it. @param {FirstMessage} found @param {Resume} deliver */
  follow(found, deliver) {
    const key = this.#prefix + found.id;
    this.#reserve(found);
    if (found.isPassable) this.#model.unsent.order.release(found.id);
    whenReleased(this.#model, key, () => this.#model.state(State).followed.has(key) && this.#takeOver(found, deliver));
  }

  /** @param {FirstMessage} found */
  #reserve(found) {
    this.#model.state(State).followed.add(this.#prefix + found.id);
    reserveForOtherTab(this.#model, found);
  }

  /** Sends a message once no other page does. @param {FirstMessage} found @param {Resume} deliver */
  #takeOver(found, deliver) {
    const { unsent, signal } = this.#model;
    const { id } = found;
    const key = this.#prefix + id;
    claim(key, async () => {
      this.#model.state(State).claimed.add(id);
      const turn = this.#reading.then(() => read(key)?.hasFiles && withFiles((store) => store.get(key)));
      this.#reading = turn;
      const files = (await turn) || [];
      const message = read(key);
      if (signal.aborted) return;
      if (!message) return unsent.takeOver(id); // its upload may have ended, while an earlier one has not
      message.isOffered ||= !message.position; // release 1.5.0 stored neither
      message.position = positionOf(found);
      unsent.kept.add(id);
      await this.#send(message, () => deliver(message, message.fields.attachments ? [] : files));
    });
  }

  /** @param {FirstMessage} message @param {Deliver} deliver */
  async #send(message, deliver) {
    const key = this.#prefix + message.id;
    // A second upload would give the same message other attachments, which the server rejects as a conflict.
    const stop = this.#model.client.on('pending', (queued) => {
      const attachments = queued.find(({ id }) => id === message.id)?.fields.attachments;
      if (attachments) this.update({ ...message, fields: { ...message.fields, attachments } });
    });
    if (await deliver().finally(stop)) remove(key);
  }
}
