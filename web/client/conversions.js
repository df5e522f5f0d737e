// Decides what happens to content behind a conversion: a request in the outbox that encrypts its chat. The content
// waits for the result. If the conversion is rejected or cancelled, the content fails, and a draft stays on the device.
import { ParleyError } from './errors.js';

/**
 * @typedef {import('./internal.js').Guard} Guard
 * @typedef {import('./internal.js').OutboxItem} OutboxItem
 * @typedef {{chat?: string, to?: string}} Where
 */

const DRAFTS = 'k/drafts';
export const NOT_CONVERTED = {
  name: 'encryption_required',
  message: 'encryption was not turned on, so the content was not sent',
  code: 305,
};

/** @param {Pick<OutboxItem, 'fields' | 'error'>} item */
export const isConversion = ({ fields, error }) =>
  Boolean(fields.encrypted && !error && (fields.chat || fields.kind === 'direct'));

/** @param {import('./internal.js').Conversion} conversion @returns {Where} */
const targetOf = ({ fields: { chat, members } }) => (chat ? { chat } : { to: members[0] });

/** @param {OutboxItem} item */
const isMessage = ({ type }) => type === 'send' || type === 'message.edit';

/**
 * Releases 1.4.0 and 1.5.0 stored held content and local drafts with an error, which `isHeld` cancels.
 * @param {OutboxItem & {isHeld?: boolean}} row @returns {OutboxItem}
 */
export function fromStored(row) {
  const { isHeld, error: _, ...item } = row;
  return isHeld ? item : row;
}

export class Conversions {
  /** @type {OutboxItem[]} Includes those that the outbox is still storing. */
  pending = [];
  #context;
  /** @type {import('./internal.js').Promised[]} The calls of wait(). */
  #waiting = [];

  /** @param {import('./internal.js').Context} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    const { rows, cache } = this.#context;
    const [drafts] = await rows.get([DRAFTS]);
    cache.localDrafts = new Set(new Map(drafts).keys());
  }

  /**
   * Marks the stored messages that releases up to 1.5.0 have queued behind a conversion without `behind`.
   * @param {OutboxItem[]} items The outbox. @returns {OutboxItem[]} The items to store again.
   */
  loaded(items) {
    this.pending = items.filter(isConversion);
    const unmarked = items.filter((item) => !item.behind && !item.error && !item.sent && this.mustWait(item));
    for (const item of unmarked) item.behind = this.#targets(item.fields, {});
    return unmarked;
  }

  /** @returns {import('./internal.js').Put[]} */
  get rows() {
    return [[DRAFTS, [...this.#context.cache.localDrafts].map((chat) => [chat, true])]];
  }

  /** A direct chat whose other user is unknown may be that with any new user. @param {Where} a @param {Where} b */
  #mayBeSame(a, b) {
    const { cache } = this.#context;
    const [first, second] = [a, b].map(({ chat, to = '' }) => chat ?? cache.directWith(to));
    if (first && second) return first === second;
    const id = first ?? second;
    return id ? id.startsWith('d:') && !cache.get(id)?.peer : a.to === b.to;
  }

  /** Returns the conversions that may be of this chat. @param {Where} where */
  of(where) {
    return this.pending.filter((one) => this.#mayBeSame(targetOf(one), where));
  }

  /** Returns the targets of the conversions that new content is behind. @param {Where} where @param {Guard} guard */
  #targets(where, { seen = [], behind = [] }) {
    const targets = [...seen, ...this.pending].map(targetOf);
    return [...behind, ...targets].filter((target) => this.#mayBeSame(target, where));
  }

  /** Marks a new item, and returns the rows to store with it. @param {OutboxItem} item @param {Guard} guard */
  added(item, guard) {
    if (isConversion(item)) this.pending.push(item);
    const behind = this.#targets(item.fields, guard);
    if (isMessage(item) && behind.length > 0) item.behind = behind;
    return item.type === 'draft' ? this.#draftAdded(item, behind.length > 0) : [];
  }

  /**
   * Later drafts repeat the text of a local one, so they stay on the device too, until one is empty.
   * @param {OutboxItem} item @param {boolean} isBehind
   */
  #draftAdded(item, isBehind) {
    const { localDrafts } = this.#context.cache;
    const { chat, body } = item.fields;
    const isLocal = isBehind || localDrafts.has(chat) || this.#awaitsUser(chat);
    if (!body || !isLocal) return localDrafts.delete(chat) ? this.rows : [];
    item.isLocal = true;
    localDrafts.add(chat);
    return this.rows;
  }

  /** The offline client lists a rejected conversion until the user has dealt with it. */
  get failed() {
    const { rejected = [] } = this.#context.changes ?? {};
    return rejected.filter(({ fields }) => isConversion({ fields }));
  }

  /** @param {string} chat */
  #awaitsUser(chat) {
    return this.failed.some((one) => this.#mayBeSame(targetOf(one), { chat }));
  }

  /** Call it when an item is confirmed, rejected or cancelled. @param {OutboxItem} item */
  ended(item) {
    if (!this.pending.includes(item)) return;
    this.pending = this.pending.filter((one) => one !== item);
    for (const { done } of this.#waiting.splice(0)) done(undefined);
  }

  /** @param {OutboxItem} item */
  mustWait(item) {
    return isMessage(item) && this.of(item.fields).some(({ n }) => n < item.n);
  }

  /** Returns true for an item whose conversion has failed. @param {OutboxItem} item */
  mustFail(item) {
    const { behind, error, sent, fields } = item;
    return behind !== undefined && !error && !sent && !this.mustWait(item) && this.#wouldLeak(fields, behind);
  }

  /** @param {Where} where @param {Where[]} behind */
  #wouldLeak(where, behind) {
    return !this.#context.cache.isEncrypted(where) && behind.some((target) => this.#mayBeSame(target, where));
  }

  /**
   * Holds content that bypasses the outbox. Resolves with true if the chat is then known to be encrypted.
   * @param {Where} where @param {Guard} guard
   */
  async wait(where, guard) {
    const behind = this.#targets(where, guard);
    while (this.of(where).length > 0) await new Promise((done, fail) => this.#waiting.push({ done, fail }));
    if (this.#wouldLeak(where, behind)) throw new ParleyError(NOT_CONVERTED);
    return this.#context.cache.isEncrypted(where);
  }

  /** Like wait(), but with the timeout of a query. @param {Where} where @param {Guard} guard @param {number} ms */
  waitAtMost(where, guard, ms) {
    const { clock } = this.#context;
    const timeout = { name: 'offline', message: `encryption was not turned on within ${ms} ms` };
    return new Promise((done, fail) => {
      const timer = clock.set(() => fail(new ParleyError(timeout)), ms);
      this.wait(where, guard)
        .finally(() => clock.clear(timer))
        .then(done, fail);
    });
  }

  /** Rejects the calls of wait(). @param {import('./index.js').ErrorData} error */
  abandon(error) {
    for (const { fail } of this.#waiting.splice(0)) fail(new ParleyError(error));
  }
}
