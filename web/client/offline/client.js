// The methods that index.d.ts adds to the plain client.
import {
  ASYNCHRONOUS,
  checkArguments,
  checkOptions,
  count,
  FALLBACK,
  fallback,
  flag,
  id,
  invalid,
  is,
  object,
  text,
} from '../arguments.js';
import { BaseClient } from '../client.js';
import { noOption } from '../encrypted.js';
import { readCopies, toChunks } from './copies.js';
import { createEngine } from './engine.js';
import { LocalDrafts } from './local_drafts.js';
import { Logouts } from './logout.js';
import { HANDLER_MS, subjectOf } from './notifications.js';
import { withFiles } from './outgoing_files.js';
import { rowsWithPending } from './pending_rows.js';

const PREFETCH_CHATS = 20;
const FILE_CACHE_BYTES = 64 * 1024 * 1024;

const payload = is('an object', (value) => Boolean(value) && typeof value === 'object');
/** @param {Record<string, import('../arguments.js').Check>} fields @returns {import('../arguments.js').Check} */
const optionsOf = (fields) => (value, name) => object(fields)(value ?? {}, name);

/** @param {Record<string, unknown>} data @param {boolean} hasThreads @param {string} method */
function requireSubject(data, hasThreads, method) {
  const subject = subjectOf(data, hasThreads);
  if (!subject) throw invalid(`${method}: the payload has neither \`chat\` nor \`chat_id\``);
  return subject;
}

/** Equals the plain client's private name for its database. @param {BaseClient} client */
const storageNameOf = ({ tenant, user, url }) => `parley${tenant === 'default' ? '' : `:${tenant}`} ${user} ${url}`;

/** @param {Error} error */
function ignoreClosed(error) {
  if (error.name !== 'closed') throw error;
}

export class OfflineClient extends BaseClient {
  // Not public, but useDraft() reads it.
  localDrafts = new LocalDrafts((method, ...args) => BaseClient.callEngine(this, method, ...args));
  /** @type {import('./member_rows.js').StoredMembers} Not public, but useMembers() reads it. */
  storedMembers = {
    load: (chat) => BaseClient.callEngine(this, 'storedMembers', chat),
    save: (chat, list) => BaseClient.callEngine(this, 'saveMembers', chat, list),
  };
  #logouts;
  #newId;
  #createBlob;
  #disk;
  #pendingInList;
  /** @type {{sources: unknown[], rows: import('../index.js').Chat[]}} */
  #list = { sources: [], rows: [] };
  #encryption;
  #onceCalls = 0; // calls of once() that wait for a message
  /** @type {Promise<import('./index.js').LogoutResult> | undefined} */
  #loggingOut;

  /** @param {import('./index.js').Options} options @param {import('../internal.js').Platform} platform */
  constructor({ prefetchChats, pendingInList, fileCacheBytes = FILE_CACHE_BYTES, ...options }, platform) {
    checkOptions(
      { prefetchChats, pendingInList, fileCacheBytes },
      object({ prefetchChats: count, pendingInList: flag, fileCacheBytes: count }),
    );
    const logouts = new Logouts(() => platform.rows(storageNameOf(this), options), platform.open);
    const isMessageAwaited = () => this.#onceCalls > 0;
    const added = {
      logouts,
      isMessageAwaited,
      put: platform.put,
      fetch: platform.fetch,
      disk: platform.disk,
      fileCacheBytes,
      largeFilesBytes: platform.largeFilesBytes ?? 0,
      prefetchChats: prefetchChats ?? PREFETCH_CHATS,
    };
    const { adaptEngine = (given) => given } = platform;
    super(options, {
      ...platform,
      readFiles: readCopies,
      createEngine: (given) => createEngine({ ...adaptEngine(given), ...added, pendingInList }),
    });
    this.#encryption = /** @type {import('../encryption/internal.js').Provider | undefined} */ (options.encryption);
    this.#logouts = logouts;
    this.#newId = platform.newId;
    this.#createBlob = platform.createBlob;
    this.#disk = platform.disk;
    this.#pendingInList = pendingInList;
  }

  get chats() {
    const chats = super.chats;
    if (!this.#pendingInList) return chats;
    const sources = [chats, this.pending, this.me];
    if (sources.some((source, i) => source !== this.#list.sources[i]))
      this.#list = { sources, rows: rowsWithPending(chats, this.pending, this.me.contacts) };
    return this.#list.rows;
  }
  /** @param {string} id */
  chat(id) {
    const chat = super.chat(id);
    return (chat && this.#pendingInList && this.chats.find((row) => row.id === id)) || chat;
  }
  /** @param {string} user */
  directWith(user) {
    const chat = super.directWith(user);
    return chat?.id ? chat : undefined;
  }

  /** @param {keyof import('../index.js').Events} event @param {(detail: any) => unknown} [listener] */
  once(event, listener) {
    const result = super.once(event, listener);
    if (event !== 'message' || listener !== undefined) return result;
    const end = () => this.#onceCalls--;
    this.#onceCalls++;
    result.then(end, end);
    return result;
  }

  /** @param {string} type @param {Record<string, any>} [fields] */
  request(type, fields) {
    if (type !== 'device.push' || !fields || typeof fields !== 'object') return super.request(type, fields);
    return BaseClient.callEngine(this, 'requestPush', fields);
  }

  logout() {
    this.#loggingOut ??= this.#logOut().finally(() => (this.#loggingOut = undefined));
    return this.#loggingOut;
  }
  async #logOut() {
    await this.connect();
    // The engine closes the client in every tab, possibly before the call returns.
    await BaseClient.callEngine(this, 'logout')
      .catch(ignoreClosed)
      .finally(() => this.close());
    const result = await this.#logouts.finish();
    this.#logouts.keepTrying();
    return result;
  }
  /** @returns {Promise<import('./index.js').LogoutResult>} */
  async finishLogout() {
    if (this.#loggingOut) return this.#loggingOut;
    return (await BaseClient.callEngine(this, 'finishLogout').catch(ignoreClosed)) ?? this.#logouts.finish();
  }
  /** @returns {Promise<import('./index.js').LogoutResult>} */
  async endPush() {
    if (this.#loggingOut) return this.#loggingOut;
    await this.close();
    return this.#logouts.endPush(this.url, this.user);
  }

  /** @param {Record<string, unknown>} data @param {{timeoutMs?: number}} [options] */
  async resolvePush(data, { timeoutMs = HANDLER_MS } = {}) {
    const subject = subjectOf(data, this.threadsEnabled);
    return subject ? BaseClient.callEngine(this, 'resolvePush', subject, timeoutMs) : null;
  }
  /** @param {Record<string, unknown>} data */
  async fetchPush(data) {
    const subject = subjectOf(data, this.threadsEnabled);
    return subject ? BaseClient.callEngine(this, 'fetchPush', subject) : null;
  }
  /** @param {Record<string, unknown>} data @param {string} body @param {{clientMsgId?: string}} [options] */
  async reply(data, body, { clientMsgId } = {}) {
    const subject = requireSubject(data, this.threadsEnabled, 'reply');
    return BaseClient.callGuarded(this, 'reply', subject, body, clientMsgId || BaseClient.newMessageId(this));
  }
  /** @param {Record<string, unknown>} data @param {{receivedMs?: number}} [options] */
  async markRead(data, { receivedMs } = {}) {
    const subject = requireSubject(data, this.threadsEnabled, 'markRead');
    return BaseClient.callEngine(this, 'markRead', subject, receivedMs || Date.now(), this.#newId());
  }

  /** @param {import('../index.js').NewMessage & {files?: import('./index.js').OutgoingFile[]}} message */
  send(message) {
    if (message?.clientMsgId === '') message = { ...message, clientMsgId: undefined };
    /** @type {string[]} */
    const held = [];
    try {
      const result = super.send(message?.files ? withFiles(message, this.#disk, held) : message);
      if (held.length > 0) result.catch(() => {}).then(() => this.#release(held));
      return result;
    } catch (error) {
      for (const path of held) this.#disk?.delete(path);
      return Promise.reject(error);
    }
  }
  /** From now on, these files stay only if the outbox has their message. @param {string[]} paths */
  #release(paths) {
    for (const path of paths) this.#disk?.release(path);
    BaseClient.callEngine(this, 'sweepOutbox').catch(() => {}); // a closed client sweeps at its next start
  }
  /** @param {string} id @returns {Promise<boolean>} */
  retry(id) {
    return BaseClient.callGuarded(this, 'retry', id);
  }
  /** @param {string} id @returns {Promise<boolean>} */
  retryUnencrypted(id) {
    return BaseClient.callGuarded(this, 'retryUnencrypted', id);
  }
  /** @param {string} id @param {string} body @returns {Promise<boolean>} */
  editPending(id, body) {
    return BaseClient.callGuarded(this, 'editPending', id, body);
  }
  /** @param {string} id @returns {Promise<string>} */
  pendingFileUrl(id) {
    return BaseClient.callEngine(this, 'pendingFileUrl', id);
  }

  /** @param {string} chat @param {number} seq @param {string} ref @returns {Promise<Blob>} */
  async file(chat, seq, ref) {
    const { bytes, type } = await this.#decrypted(await BaseClient.callEngine(this, 'file', chat, seq, ref));
    return this.#createBlob?.(bytes, type) ?? new Blob([bytes], { type });
  }
  /** @param {string} chat @param {number} seq @param {string} ref */
  async fileDataUrl(chat, seq, ref) {
    const file = await BaseClient.callEngine(this, 'file', chat, seq, ref, true);
    if (file.base64) return `data:${file.type};base64,${file.base64}`;
    const { bytes, type } = await this.#decrypted(file);
    return `data:${type};base64,${toChunks(bytes).join('')}`;
  }
  /** @param {{bytes: Uint8Array<ArrayBuffer>, type: string, attachment: import('../index.js').Attachment}} file */
  async #decrypted({ bytes, type, attachment }) {
    if (!attachment.key) return { bytes, type };
    if (!this.#encryption) throw noOption();
    return (await this.#encryption.files()).decryptBytes(bytes, attachment);
  }
  /** @returns {Promise<void>} */
  clearFileCache() {
    return BaseClient.callEngine(this, 'clearFileCache');
  }
}

checkArguments(
  OfflineClient,
  {
    resolvePush: { payload, options: optionsOf({ timeoutMs: count }) },
    fetchPush: { payload },
    reply: { payload, body: id, options: optionsOf({ clientMsgId: text, ...FALLBACK }) },
    markRead: { payload, options: optionsOf({ receivedMs: count }) },
    retry: { id, options: fallback },
    retryUnencrypted: { id },
    editPending: { id, body: text, options: fallback },
    pendingFileUrl: { id },
  },
  'reject',
);
checkArguments(OfflineClient, { file: ASYNCHRONOUS.file, fileDataUrl: ASYNCHRONOUS.file }, 'reject');
