// Stores the replies and read marks that the user gave to notifications, in the rows `p/`, until they can enter the
// outbox. That needs their chat to be in the chat list, so that the gate knows whether it is encrypted.
import { isOffline, ParleyError } from '../errors.js';
import { padded } from '../messages.js';
import { HANDLER_MS } from './notifications.js';

/**
 * @typedef {import('../internal.js').OutboxItem & {subject: import('./notifications.js').Subject,
 *   guard?: import('../internal.js').Guard}} Action A `send`, a `read` or a `thread.read`, without `chat`. A `read`
 *   without `seq` covers the messages up to `atMs`.
 * @typedef {import('../internal.js').Put} Put
 */

const ACTIONS_MAX = 1000;
const PAGE = 100;
const NO_CHAT = { name: 'not_found', message: "the notification names none of the user's chats", code: 202 };

/** @param {Action} action @param {Action} [value] Omit it to delete the row. @returns {Put} */
const rowOf = ({ n }, value) => [`p/${padded(n)}`, value];

export class PushActions {
  #context;
  /** @type {Action[]} */
  #actions = [];
  /** @type {WeakSet<Action>} The actions that the outbox is storing. */
  #moving = new WeakSet();
  /** @type {WeakMap<Action, string>} The last type of request that each action has caused on this connection. */
  #asked = new WeakMap();
  /** @type {Set<{id: string} & import('../internal.js').Promised>} */
  #callers = new Set();
  #lastAction = 0;
  #isLive = false;

  /** @param {import('../internal.js').OfflineContext} context */
  constructor(context) {
    this.#context = context;
  }

  async load() {
    this.#actions = await this.#context.rows.range('p/', 'p0');
    this.#lastAction = this.#actions.at(-1)?.n ?? 0;
  }

  /** The replies that are not in the outbox yet. */
  get pending() {
    const replies = this.#actions.filter((action) => action.type === 'send' && !this.#hasMoved(action));
    return replies.map(({ subject, guard, ...item }) => item);
  }

  /**
   * Resolves with the server's response, or with null if the action is stored and has none in time.
   * @param {Omit<Action, 'n'>} given
   */
  async add(given) {
    const { mutations, notifications, persist, liveness } = this.#context;
    const refusal = notifications.refusalOf(given.subject);
    if (refusal) throw new ParleyError(refusal);
    const known = this.#actions.find(({ id }) => id === given.id);
    const problem = known ? known.error : (mutations.validate(given.type, given.fields) ?? this.#checkLimit());
    if (problem) throw new ParleyError(problem);
    const action = known ?? { ...given, n: ++this.#lastAction };
    if (!known) this.#actions.push(action);
    const stored = persist({ put: known ? [] : [rowOf(action, { ...action })] });
    const result = this.#resultOf(action);
    liveness.check();
    mutations.notify();
    return (await Promise.all([result, stored]))[0];
  }

  #checkLimit() {
    if (this.#actions.length >= ACTIONS_MAX)
      return { name: 'outbox_full', message: `${ACTIONS_MAX} actions on notifications are waiting for their chats` };
  }

  /** @param {Action} action @returns {Promise<import('../protocol.js').Sent | null>} */
  #resultOf({ id }) {
    const { clock } = this.#context;
    const timer = clock.set(() => this.#settle(id, ({ done }) => done(null)), HANDLER_MS);
    return new Promise((done, fail) => this.#callers.add({ id, done, fail })).finally(() => clock.clear(timer));
  }

  /** @param {string} id @param {(caller: import('../internal.js').Promised) => void} how */
  #settle(id, how) {
    for (const caller of this.#callers) if (caller.id === id && this.#callers.delete(caller)) how(caller);
  }

  /** @param {import('../index.js').Connection} connection */
  connected({ live }) {
    this.#isLive = live;
    this.#asked = new WeakMap();
  }

  update() {
    const { notifications, listing, tenant } = this.#context;
    if (tenant.refusal) return;
    this.#actions = this.#actions.filter((action) => !this.#hasMoved(action));
    const unknown = [];
    for (const action of this.#actions) {
      if (action.error || this.#moving.has(action) || (action.subject.tenant && !tenant.name)) continue;
      const refusal = notifications.refusalOf(action.subject);
      const chat = notifications.find(action.subject);
      if (refusal) this.#reject(action, refusal);
      else if (!chat) unknown.push(action);
      else if (action.type === 'send' || action.fields.seq) this.#move(action, { ...action.fields, chat });
      else if (this.#mayAsk(action, 'history')) this.#readUntil(action, chat);
    }
    if (unknown.length > 0 && listing.isComplete)
      this.#rejectForeign(unknown.filter((one) => this.#mayAsk(one, 'chats')));
  }

  /** Returns true once per action, type and connection. @param {Action} action @param {string} type */
  #mayAsk(action, type) {
    if (!this.#isLive || this.#asked.get(action) === type) return false;
    this.#asked.set(action, type);
    return true;
  }

  /** @param {Action} action */
  #hasMoved(action) {
    return this.#moving.has(action) && this.#context.mutations.items.some(({ id }) => id === action.id);
  }

  /** @param {Action} action @param {Record<string, any>} fields */
  async #move(action, fields) {
    const { mutations } = this.#context;
    const { id, type } = action;
    if (mutations.validate(type, fields)) return; // the outbox is full
    this.#moving.add(action);
    const isRepeated = mutations.outbox.find({ id, fields });
    const result = mutations.write(type, fields, id, [rowOf(action)], action.guard);
    if (isRepeated) this.#remove(action);
    try {
      const response = await result;
      this.#settle(id, ({ done }) => done(response));
    } catch (error) {
      const item = mutations.outbox.find({ id, fields }); // it stays if only the session has ended
      this.#settle(id, ({ done, fail }) => (item && !item.error ? done(null) : fail(/** @type {Error} */ (error))));
    }
    if (this.#actions.includes(action)) this.#remove(action);
  }

  /** Later messages stay unread, because the user has not seen them. @param {Action} action @param {string} chat */
  async #readUntil(action, chat) {
    const { ask, expiry } = this.#context;
    try {
      for (let before, hasMore = true; hasMore;) {
        /** @type {import('../protocol.js').Page} */
        const page = await ask('history', { chat, before, limit: PAGE, messagesOnly: true });
        const { messages = [] } = page;
        const seen = messages.filter(({ tsMs = 0 }) => tsMs <= action.atMs + expiry.skewMs).at(-1);
        if (seen) return void this.#move(action, { chat, seq: seen.seq, messageId: seen.messageId });
        before = messages[0]?.seq;
        hasMore = Boolean(page.hasMore && before);
      }
      this.#remove(action);
      this.#settle(action.id, ({ done }) => done({}));
    } catch (error) {
      const { name, message, code } = /** @type {ParleyError} */ (error);
      if (!isOffline(error) && name !== 'closed') this.#reject(action, { name, message, code });
    }
  }

  /**
   * Rejects the actions whose chats the server does not list either. If the inbox lags behind the notification, the
   * chat is among the newest ones, and its action keeps waiting.
   * @param {Action[]} actions
   */
  async #rejectForeign(actions) {
    const { ask, notifications } = this.#context;
    /** @type {import('../protocol.js').ChatList | false} The next connection repeats a request that fails. */
    const page = actions.length > 0 && (await ask('chats', { limit: PAGE }).catch(() => false));
    if (!page) return;
    for (const action of actions) {
      const isListed = page.chats?.some(({ chat }) => notifications.names(action.subject, chat));
      const isWaiting = this.#actions.includes(action) && !this.#moving.has(action);
      if (isWaiting && !isListed && !notifications.find(action.subject)) this.#reject(action, NO_CHAT);
    }
  }

  /** @param {Action} action @param {import('../index.js').ErrorData} error */
  #reject(action, error) {
    const { subject, guard, ...item } = action;
    if (action.type === 'send') this.#change(action, { error });
    else this.#remove(action);
    this.#settle(action.id, ({ fail }) => fail(new ParleyError(error)));
    this.#context.emit('refused', { ...item, error });
  }

  /** @param {Action} action @param {Partial<Action>} change */
  async #change(action, change) {
    Object.assign(action, change);
    const stored = this.#context.persist({ put: [rowOf(action, { ...action })] });
    this.#context.mutations.notify();
    await stored;
    return true;
  }

  /** @param {Action} action */
  async #remove(action) {
    this.#actions = this.#actions.filter((one) => one !== action);
    await this.#context.persist({ put: [rowOf(action)] });
    this.#context.mutations.notify();
    return true;
  }

  // ---- The calls on items of `pending`. Each returns nothing if the ID is not that of a waiting reply. ----

  /** @param {string} id */
  #waiting(id) {
    return this.#actions.find((action) => action.id === id && !this.#moving.has(action));
  }

  /** @param {string} id */
  cancel(id) {
    const action = this.#waiting(id);
    return action && !this.#context.staysStored?.(action) && this.#cancel(action);
  }

  /** @param {Action} action */
  async #cancel(action) {
    const { persistOrRepeat, mutations } = this.#context;
    this.#actions = this.#actions.filter((one) => one !== action);
    await persistOrRepeat({ put: [rowOf(action)] });
    const error = new ParleyError({ name: 'cancelled', message: 'the request was cancelled' });
    this.#settle(action.id, ({ fail }) => fail(error));
    mutations.notify();
    return true;
  }

  /** @param {string} id */
  retry(id) {
    const action = this.#waiting(id);
    if (!action?.error) return;
    this.#asked.delete(action);
    return this.#change(action, { error: undefined });
  }

  /** @param {string} id @param {string} body */
  edit(id, body) {
    const action = this.#waiting(id);
    return action && this.#change(action, { fields: { ...action.fields, body } });
  }

  close() {
    this.#isLive = false;
    for (const { id } of this.#callers) this.#settle(id, ({ done }) => done(null));
  }
}
