// Extends the engine for apps that are often offline. It steps in at two places: `context.offline` between the outbox
// and the session, and #emit() between the engine and the application.
import { newMe } from '../chat_cache.js';
import { hasPlaintext } from '../encrypted.js';
import { Engine } from '../engine.js';
import { ParleyError, report } from '../errors.js';
import { rowOf } from '../mutations.js';
import { Changes } from './changes.js';
import { deleteCopies, extractCopies, filesOf, readChunks, readCopies, withoutCopies } from './copies.js';
import { Damaged } from './damage.js';
import { Gate } from './gate.js';
import { Prefetch } from './prefetch.js';
import { OfflineSession } from './session.js';
import { Uploads } from './uploads.js';

/** @typedef {import('../internal.js').OutboxItem} OutboxItem */

const WAITING = { name: 'waiting' }; // makes the outbox prepare the item again later
// Unlike other errors of the storage, this one starts a new engine on the same storage, and not in memory.
const REOPEN = new ParleyError({ name: 'replaced' });

export class SessionEnded extends Error {}

export class OfflineEngine extends Engine {
  #context;
  #options;
  #gate;
  #changes;
  #uploads;
  #prefetch;
  /** @type {WeakSet<OutboxItem>} The items that an earlier connection may have sent. */
  #inDoubt = new WeakSet();
  /** @type {Set<() => void>} Each function fails a running request for a page. */
  #fetches = new Set();
  /** @type {OfflineSession | undefined} */
  #session;
  #isWaiting = false; // an item has found the gate closed
  #isClosed = false;

  /** @param {import('../internal.js').OfflineOptions} options */
  constructor(options) {
    super({
      ...options,
      emit: (event, detail) => this.#emit(event, detail),
      token: () => this.#token(),
      broken: (error) => options.broken(error instanceof Damaged ? REOPEN : error),
    });
    const context = /** @type {import('../internal.js').OfflineContext} */ (this.context);
    this.#context = context;
    this.#options = options;
    this.#gate = new Gate(context);
    this.#changes = new Changes(context);
    this.#uploads = new Uploads(context, options, this.#gate);
    this.#prefetch = new Prefetch(this, options.prefetchChats, options.keep);
    context.offline = {
      prepare: (item, rewrite) => this.#prepare(item, rewrite),
      recover: (fields, error, message) => {
        const refs = fields.attachments?.map((/** @type {{ref: string}} */ { ref }) => ref) ?? [];
        return context.cipher.recover?.(fields, error, message) || (error === 'invalid' && this.#uploads.expire(refs));
      },
      ended: (item, sent) => [...deleteCopies(item), ...this.#changes.ended(item, sent)],
    };
    const { fetchPage } = context;
    context.fetchPage = (fields, skipsCold) => this.#whileReachable(fields.chat, () => fetchPage(fields, skipsCold));
  }

  async start() {
    await this.#changes.load();
    await super.start(OfflineSession);
    this.#context.updateSession((session) => (this.#session = /** @type {OfflineSession} */ (session)));
    this.#inDoubt = new WeakSet(this.#context.mutations.items.filter(({ tried, error }) => tried && !error));
  }

  close() {
    this.#isClosed = true;
    this.#gate.isLive = false;
    this.#uploads.close();
    this.#changes.stopTimers();
    return super.close();
  }

  async rescue() {
    const { rows, mutations } = this.#context;
    const copies = await readCopies(rows, mutations.items).catch(() => []);
    return [...copies, ...(await super.rescue())];
  }

  logout() {
    const { url, user, rows, logouts, emit } = this.#options;
    const { login } = /** @type {OfflineSession} */ (this.#session);
    rows.erase = async () => {
      await logouts.begin({ url, user, ...login });
      for (const event of /** @type {const} */ (['reset', 'chats', 'pending'])) emit(event, []);
      emit('me', newMe());
    };
    return this.erase();
  }

  finishLogout() {
    return this.#options.logouts.finish(this.#context.rows);
  }

  /** The client repeats the failed call on the next engine. @param {unknown} error @returns {never} */
  #readFailed(error) {
    if (error instanceof Damaged) this.#context.failed(error);
    throw error;
  }

  #shortenBackoff() {
    this.#context.updateSession(() => this.#session?.shortenBackoff());
  }

  async #token() {
    try {
      return await this.#options.token();
    } catch (error) {
      const reason = { name: 'no_token', message: 'the token callback has ended the session', code: 0 };
      if (error instanceof SessionEnded) this.#context.updateSession((session) => session.disconnect(reason));
      throw error;
    }
  }

  /**
   * Keeps stored messages from waiting for a page that needs a new connection.
   * @template T
   * @param {string} chat @param {() => Promise<T>} fetch
   * @returns {Promise<T>}
   */
  #whileReachable(chat, fetch) {
    return new Promise((done, fail) => {
      const giveUp = () => fail(new ParleyError({ name: 'offline', message: 'the client is not connected' }));
      if (!this.#context.isOnline() && this.#context.cache.get(chat)?.head) return giveUp();
      this.#fetches.add(giveUp);
      fetch()
        .then(done, fail)
        .finally(() => this.#fetches.delete(giveUp));
    });
  }

  // ---- towards the application ----

  /** @param {keyof import('../internal.js').InnerEvents} event @param {any} detail */
  #emit(event, detail) {
    if (event === 'connection') this.#connectionChanged(detail);
    if (event === 'connection' || event === 'reset') this.#prefetch.restart();
    const listening = this.#options.emit(event, this.#show(event, detail));
    if (event === 'connection') this.#update(this.#context.cache.ids);
    if (event === 'chats') this.#update(detail.map((/** @type {{id: string}} */ { id }) => id));
    if (event === 'pending') this.#update([]);
    // A listener that awaits a send would keep the client from catching up, and so the gate from opening.
    if (event === 'message')
      /** @type {Promise<unknown[]> | undefined} */ (listening)?.then((errors) => errors.forEach(report));
  }

  /** @param {import('../index.js').Connection} connection */
  #connectionChanged({ live, state }) {
    this.#gate.isLive = live;
    if (live) this.#uploads.reconnected();
    if (live) this.finishLogout().catch(() => {}); // the next connection tries again
    if (state === 'offline' || state === 'closed') for (const giveUp of this.#fetches) giveUp();
  }

  /** @param {string[]} chats The chats that may have changed. */
  #update(chats) {
    if (this.#isClosed) return;
    this.#gate.update();
    this.#uploads.update();
    this.#changes.update(this.#gate.isLive);
    if (this.#gate.isLive && this.#isWaiting) {
      this.#isWaiting = false;
      this.#context.mutations.resume();
    }
    this.#prefetch.run(chats);
  }

  /** @param {string} event @param {any} detail */
  #show(event, detail) {
    if (event === 'message' || event === 'changed') return this.#changes.showQuote(detail);
    if (event === 'chats') return this.#changes.showChats(detail);
    if (event === 'refused') return this.#showItem(detail);
    if (event === 'pending') return [...this.#changes.rejected, ...detail].map((item) => this.#showItem(item));
    return detail;
  }

  /** @param {OutboxItem} item */
  #showItem({ n, tried, order, ...item }) {
    return this.#uploads.show({ ...item, atMs: item.atMs + this.#context.expiry.skewMs });
  }

  snapshot() {
    const { chats, pending, ...rest } = super.snapshot();
    return { ...rest, chats: this.#changes.showChats(chats), pending: this.#show('pending', pending) };
  }

  /** @param {string} chat @param {import('../index.js').HistoryOptions} options */
  async history(chat, options) {
    const { cache, optimistic, mutations } = this.#context;
    const page = await super.history(chat, options).catch((error) => this.#readFailed(error));
    const last = cache.show(chat, [])?.last;
    const isNewest = !options.before && !options.around && options.after === undefined;
    const isMissing = isNewest && page.from === 'device' && page.hasMore && page.messages.length === 0;
    const messages = isMissing && last ? optimistic.show([last], mutations.items) : page.messages;
    return {
      ...page,
      ...(isMissing && { incomplete: true }),
      messages: messages.map((message) => this.#changes.showQuote(message)),
    };
  }

  /** @param {string} words @param {{chat?: string, limit?: number}} [options] */
  search(words, options) {
    return super.search(words, options).catch((error) => this.#readFailed(error));
  }

  /** @param {string} id */
  async pendingFileUrl(id) {
    const file = this.#context.mutations.items.flatMap(filesOf).find(({ local }) => local.id === id);
    if (!file) throw new ParleyError({ name: 'not_found', message: `no pending message has the file ${id}` });
    return `data:${file.contentType};base64,${(await readChunks(this.#context.rows, file)).join('')}`;
  }

  // ---- the outbox ----

  /** @param {string} type @param {Record<string, any>} given @param {string} id */
  write(type, given, id) {
    const { fields, rows } = extractCopies(given, this.#context.newId);
    const direct = this.#context.cache.directWith(fields.to);
    if (direct) this.#context.hints.written(direct);
    const replaced = this.#changes.rejected.filter(
      (old) => old.type === type && old.fields.chat === fields.chat && (type === 'draft' || type === 'device.push'),
    );
    this.#shortenBackoff();
    return super.write(type, fields, id, [...rows, ...this.#changes.remove(replaced)]);
  }

  /** @param {OutboxItem} item */
  #passGate(item) {
    const { type, fields } = item;
    if (!hasPlaintext({ ...fields, type }) || this.#gate.isOpen(fields)) return;
    if (item.tried) this.#inDoubt.add(item);
    this.#isWaiting = true;
    throw WAITING;
  }

  /** @param {OutboxItem} item @param {import('../encryption/internal.js').Rewrite} rewrite */
  async #prepare(item, rewrite) {
    const { cipher, cache } = this.#context;
    const isRefused = !this.#options.encryption && cache.isEncrypted(item.fields);
    if (isRefused) return cipher.prepare(item, rewrite) ?? item.fields;
    this.#passGate(item);
    if (!this.#uploads.advance(item)) throw WAITING;
    const { body } = item.fields;
    const ready = withoutCopies(item);
    const fields = await (cipher.prepare(ready, rewrite) ?? ready.fields);
    if (item.fields.body !== body) throw WAITING;
    if (!item.tried && item.type !== 'read') {
      item.tried = true;
      await rewrite(item.fields);
    }
    this.#passGate(item);
    return fields;
  }

  /** @param {string} id */
  async cancel(id) {
    const { mutations, persist } = this.#context;
    const change = this.#changes.rejected.find((item) => item.id === id);
    if (!change)
      return (
        !mutations.items.some((item) => item.id === id && item.tried && this.#inDoubt.has(item)) && super.cancel(id)
      );
    await persist({ put: this.#changes.remove([change]) });
    mutations.notify();
    return true;
  }

  /** @param {string} id */
  async retry(id) {
    const { mutations, persist } = this.#context;
    const item = [...this.#changes.rejected, ...mutations.items].find((one) => one.id === id && one.error);
    if (!item) return false;
    const problem = mutations.validate(item.type, item.fields);
    if (problem) throw new ParleyError(problem);
    this.#shortenBackoff();
    mutations.outbox.remove(item);
    mutations.write(item.type, item.fields, id, item.type === 'send' ? [rowOf(item)] : this.#changes.remove([item]));
    await persist({});
    return true;
  }

  /** @param {string} id @param {string} body */
  async editPending(id, body) {
    const { mutations, persist } = this.#context;
    const problem = mutations.validate('send', { body });
    if (problem) throw new ParleyError(problem);
    const item = mutations.items.find((one) => one.id === id && one.type === 'send' && (one.error || !one.tried));
    if (!item) return false;
    item.fields = { ...item.fields, body };
    await persist({ put: [rowOf(item, item)] });
    mutations.notify();
    return true;
  }
}
