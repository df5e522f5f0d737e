// The engine's side of the methods that only the offline client has.
import { clearedPicture } from '../cleared.js';
import { ParleyError } from '../errors.js';
import { rowOf } from '../mutations.js';
import { emitState, emptyState } from '../state.js';
import { areJoinable, checkedSize, filesOf, fromChunks, readChunks } from './copies.js';

/**
 * @typedef {import('../internal.js').Guard} Guard
 * @typedef {import('./notifications.js').Subject} Subject
 */

export class Methods {
  #context;
  #engine;
  #options;
  #hasStarted = false;

  /**
   * @param {import('../internal.js').OfflineContext} context
   * @param {import('../engine.js').Engine} engine
   * @param {import('../internal.js').OfflineOptions} options
   */
  constructor(context, engine, options) {
    this.#context = context;
    this.#engine = engine;
    this.#options = options;
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ live }) {
    const isFirst = !this.#hasStarted; // a secret needs no login
    this.#hasStarted = true;
    if (live || isFirst) this.finishLogout().catch(() => {}); // the next connection tries again
  }

  logout() {
    const { url, user, logouts, emit } = this.#options;
    return this.#engine.erase(async ({ login }) => {
      const { registration, tenant, rows } = this.#context;
      this.#options.disk?.erase();
      await logouts.begin({ url, user, storageTenant: tenant.name, ...login, ...registration.removal }, rows);
      emitState(emit, emptyState());
    });
  }

  finishLogout() {
    const { rows, user, tenant, updateSession } = this.#context;
    let token = '';
    updateSession((session) => (token = session.online ? session.login.token : ''));
    const { url, logouts } = this.#options;
    return logouts.finish(rows, token ? { url, user, token, tenant: tenant.name } : undefined);
  }

  /** @param {Record<string, any>} fields */
  requestPush(fields) {
    return this.#context.registration.request(fields);
  }

  /** @param {Subject} subject @param {number} timeoutMs */
  resolvePush(subject, timeoutMs) {
    return this.#context.notifications.resolve(subject, timeoutMs);
  }

  /** @param {Subject} subject */
  fetchPush(subject) {
    return this.#context.notifications.fetch(subject);
  }

  /** @param {Subject} subject @param {string} body @param {string} id @param {Guard} [given] */
  reply(subject, body, id, given) {
    const { actions, clock, conversions } = this.#context;
    // The conversions may end before the reply's chat is known. A notification cannot show that one has failed, so
    // the user may still expect encryption.
    const guard = { seen: [...(given?.seen ?? []), ...conversions.pending, ...conversions.failed] };
    const inThread = subject.thread && { replyTo: subject.seq, threadOnly: true };
    return actions.add({ id, type: 'send', subject, fields: { body, ...inThread }, atMs: clock.wall(), guard });
  }

  /** @param {Subject} subject @param {number} atMs @param {string} id */
  async markRead(subject, atMs, id) {
    const { actions, era } = this.#context;
    const { thread, seq } = subject;
    const fields = { ...(thread && { thread }), seq, cursorEra: era() };
    return (await actions.add({ id, type: thread ? 'thread.read' : 'read', subject, fields, atMs })) !== null;
  }

  sweepOutbox() {
    return this.#context.uploads.sweep();
  }

  /** @param {string} id @returns {Promise<{type: string} & ({path: string} | {chunks: string[]})>} */
  async pendingContent(id) {
    const file = this.#context.mutations.items.flatMap(filesOf).find(({ local }) => local.id === id);
    if (!file) throw new ParleyError({ name: 'not_found', message: `no pending message has the file ${id}` });
    const { disk } = this.#options;
    const { contentType: type = '', local } = file;
    if (!disk || !local.path) return { type, chunks: await readChunks(this.#context.rows, file) };
    checkedSize(disk, file, local.path);
    return { type, path: local.path };
  }

  /** @param {string} id */
  async pendingFileUrl(id) {
    const content = await this.pendingContent(id);
    const base64 = 'path' in content ? await this.#options.disk?.readBase64(content.path) : content.chunks.join('');
    return `data:${content.type};base64,${base64}`;
  }

  /**
   * Returns a file in the form in which the device has it.
   * @param {string} chat @param {number} seq @param {string} ref
   * @param {() => import('./downloads.js').Caller} [callerOf] A function, because a call copies its objects as JSON.
   */
  async fileContent(chat, seq, ref, callerOf) {
    const record = this.#context.cache.get(chat);
    const attachment =
      clearedPicture(record?.picture, record?.own.clearedSeq, { seq, ref }) ??
      (await this.#engine.find(chat, seq))?.attachments?.find((one) => one.ref === ref);
    return { attachment, ...(await this.#context.downloads.get({ chat, seq }, ref, attachment, callerOf?.())) };
  }

  /**
   * @param {string} chat @param {number} seq @param {string} ref
   * @param {boolean} [prefersBase64] Returns `base64` instead of `bytes`, if the cache has the plaintext in that form.
   */
  async file(chat, seq, ref, prefersBase64) {
    const content = await this.fileContent(chat, seq, ref);
    if ('bytes' in content) return content;
    const { attachment, type } = content;
    const mayBeBase64 = prefersBase64 && !attachment?.key;
    if ('path' in content) {
      const { disk } = this.#options;
      try {
        if (mayBeBase64) return { attachment, type, base64: await disk?.readBase64(content.path) };
        return { attachment, type, bytes: await disk?.read(content.path) };
      } finally {
        content.release?.();
      }
    }
    const { chunks } = content;
    if (mayBeBase64 && areJoinable(chunks)) return { attachment, type, base64: chunks.join('') };
    return { attachment, type, bytes: fromChunks(chunks) };
  }

  localDrafts() {
    return this.#context.rows.range('d/', 'd0');
  }

  /** @param {[string, unknown][]} drafts By key. Null deletes a draft. */
  saveLocalDrafts(drafts) {
    return this.#context.rows.write({ put: drafts.map(([key, draft]) => [`d/${key}`, draft ?? undefined]) });
  }

  /** @param {string} chat */
  storedMembers(chat) {
    return this.#context.members.get(chat);
  }

  /** @param {string} chat @param {import('./member_rows.js').StoredList} [list] */
  saveMembers(chat, list) {
    return this.#context.members.save(chat, list);
  }

  clearFileCache() {
    return this.#context.files.clear();
  }

  /** @param {string} id @param {Guard} [guard] */
  retry(id, guard) {
    return this.#retry(id, (item) => ({ ...guard, behind: item.behind }));
  }

  /** Like retry(), but content may leave as plaintext after its conversion has failed. @param {string} id @param {Guard} [guard] */
  retryUnencrypted(id, guard) {
    return this.#retry(id, () => guard);
  }

  /** @param {string} id @param {(item: import('../internal.js').OutboxItem) => Guard | undefined} guardFor */
  async #retry(id, guardFor) {
    const { mutations, changes, persist } = this.#context;
    const item = [...changes.rejected, ...mutations.items].find((one) => one.id === id && one.error);
    if (!item) return this.#context.actions.retry(id) ?? false;
    const problem = mutations.validate(item.type, item.fields);
    if (problem) throw new ParleyError(problem);
    mutations.outbox.remove(item);
    const rows = item.type === 'send' ? [rowOf(item)] : changes.remove([item]);
    mutations.write(item.type, item.fields, id, rows, guardFor(item));
    await persist({});
    return true;
  }

  /** @param {string} id @param {string} body @param {Guard} [guard] */
  async editPending(id, body, guard = {}) {
    const { mutations, conversions, persist } = this.#context;
    const problem = mutations.validate('send', { body });
    if (problem) throw new ParleyError(problem);
    const item = mutations.items.find((one) => one.id === id && one.type === 'send' && (one.error || !one.tried));
    if (!item) return this.#context.actions.edit(id, body) ?? false;
    item.fields = { ...item.fields, body };
    // The new text must not precede a conversion that was requested before it was written.
    const mustMove = !item.error && conversions.of(item.fields).some(({ n }) => n > item.n);
    if (mustMove) await mutations.requeue(item, guard);
    else await persist({ put: [...conversions.added(item, guard), rowOf(item, item)] });
    mutations.notify();
    return true;
  }
}
