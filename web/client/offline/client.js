// The methods that index.d.ts adds to the plain client.
import { checkArguments, checkOptions, count, flag, id, invalid, is, list, object, text } from '../arguments.js';
import { BaseClient } from '../client.js';
import { toAttachment } from './copies.js';
import { createEngine } from './engine.js';
import { Logouts } from './logout.js';

const PREFETCH_CHATS = 20;
const FILES_BYTES_MAX = 32 * 1024 * 1024; // a message's files pass through memory

const bytes = is(
  'a Uint8Array or an ArrayBuffer',
  (value) => ArrayBuffer.isView(value) || value instanceof ArrayBuffer,
);
const checkFiles = list(
  object({ bytes, name: text, contentType: text, width: count, height: count, preview: flag }, { some: ['bytes'] }),
);

/** @param {Record<string, any>} message */
function withFiles({ files: given, ...message }) {
  /** @type {import('./index.js').OutgoingFile[]} */
  const files = checkFiles(given, 'send: message.files');
  if (files.length === 0) return message;
  const size = files.reduce((sum, file) => sum + file.bytes.byteLength, 0);
  if (size > FILES_BYTES_MAX)
    throw invalid(`send: the files have ${size} bytes; the limit is ${FILES_BYTES_MAX}. Use upload() instead.`);
  return { ...message, attachments: [...(message.attachments ?? []), ...files.map(toAttachment)] };
}

/** Equals the plain client's private name for its database. @param {BaseClient} client */
const storageNameOf = ({ tenant, user, url }) => `parley${tenant === 'default' ? '' : `:${tenant}`} ${user} ${url}`;

/** @param {Error} error */
function ignoreClosed(error) {
  if (error.name !== 'closed') throw error;
}

export class OfflineClient extends BaseClient {
  #logouts;
  #onceCalls = 0; // calls of once() that wait for a message
  /** @type {Promise<import('./index.js').LogoutResult> | undefined} */
  #loggingOut;

  /** @param {import('./index.js').Options} options @param {import('../internal.js').Platform} platform */
  constructor({ prefetchChats, ...options }, platform) {
    checkOptions({ prefetchChats }, object({ prefetchChats: count }));
    const logouts = new Logouts(() => platform.rows(storageNameOf(this), options), platform.open);
    const isMessageAwaited = () => this.#onceCalls > 0;
    const added = { logouts, isMessageAwaited, put: platform.put, prefetchChats: prefetchChats ?? PREFETCH_CHATS };
    super(options, { ...platform, createEngine: (given) => createEngine({ ...given, ...added }) });
    this.#logouts = logouts;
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
    return this.#logouts.finish();
  }
  /** @returns {Promise<import('./index.js').LogoutResult>} */
  async finishLogout() {
    if (this.#loggingOut) return this.#loggingOut;
    return (await BaseClient.callEngine(this, 'finishLogout').catch(ignoreClosed)) ?? this.#logouts.finish();
  }

  /** @param {import('../index.js').NewMessage & {files?: import('./index.js').OutgoingFile[]}} message */
  send(message) {
    if (message?.clientMsgId === '') message = { ...message, clientMsgId: undefined };
    try {
      return super.send(message?.files ? withFiles(message) : message);
    } catch (error) {
      return Promise.reject(error);
    }
  }
  /** @param {string} id @returns {Promise<boolean>} */
  retry(id) {
    return BaseClient.callEngine(this, 'retry', id);
  }
  /** @param {string} id @param {string} body @returns {Promise<boolean>} */
  editPending(id, body) {
    return BaseClient.callEngine(this, 'editPending', id, body);
  }
  /** @param {string} id @returns {Promise<string>} */
  pendingFileUrl(id) {
    return BaseClient.callEngine(this, 'pendingFileUrl', id);
  }
}

checkArguments(OfflineClient, { retry: { id }, editPending: { id, body: text }, pendingFileUrl: { id } }, 'reject');
