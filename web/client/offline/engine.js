// Creates the engine of the offline client: the same class as for the plain client, with more parts and other options.
//
// The plain client imports nothing from offline/. ../internal.d.ts describes the `Context` that all parts share, and
// ../threads/threads.js the part for threads.
//
// The engine and the outbox call these parts where the context has them, as in `context.uploads?.ended(item)`. A part
// can also observe the engine with the methods `connected()`, `update()` and `close()`.
//
//   gate           holds plaintext back until the client knows whether its chat is encrypted
//   uploads        stores the files of outbox items, and uploads them
//   files          caches files by `ref`, and watches the storage's writes to delete a file with its last message
//   downloads      serves a file from the cache, or downloads it once for all callers
//   members        stores the lists of `useMembers`, and deletes one when the user loses access to its chat
//   prefetch       stores the newest page of the chats at the top of the list
//   changes        stores rejected and confirmed changes, so that they survive a restart
//   overlay        applies unreported changes to pins, quotes and each chat's last message, and completes `pending`
//   pages          serves history from the device without waiting for a connection
//   liveness       checks the connection after a suspension
//   notifications  finds and loads the chat of a push notification
//   actions        stores replies and read marks for notifications until their chats are known
//   registration   gives the push registration the secret with which a logout removes it
//   methods        implements the calls that only this client has, such as retry(), reply() and the logout
//
// Among the options, `background` lets the session's backoff grow to 5 minutes while the user is not active.
// `cancelsDelayed` lets cancel() drop a request that waits for a rate limit. `detachesListeners` keeps the engine from
// stopping the inbox during close(). `token` closes the session if the application's callback throws `SessionEnded`.
//
// Each fact about the state of a change has one owner:
// - attempts.js knows whether the server may have the request, which then cannot be cancelled. Each outbox item has one
//   `Attempts`, to which requests.js reports. The next run starts from the stored flag `tried`.
// - confirmed.js has the changes that the server has confirmed but not reported. optimistic.js and offline/overlay.js
//   only display them, and offline/changes.js stores them and drops them after `confirmedMs`.
import { Engine } from '../engine.js';
import { ParleyError, report } from '../errors.js';
import { Background } from './background.js';
import { Changes } from './changes.js';
import { Damaged } from './damage.js';
import { Downloads } from './downloads.js';
import { FileCache } from './file_cache.js';
import { Gate } from './gate.js';
import { Liveness } from './liveness.js';
import { MemberRows } from './member_rows.js';
import { Methods } from './methods.js';
import { Notifications } from './notifications.js';
import { Overlay } from './overlay.js';
import { Pages } from './pages.js';
import { listedPartOf } from './pending_rows.js';
import { Prefetch } from './prefetch.js';
import { PushActions } from './push_actions.js';
import { Registration } from './registration.js';
import { Uploads } from './uploads.js';

/** @typedef {import('../internal.js').Rows} Rows */

// The time online after which a confirmed change that the server has not reported counts as lost, as after a restore.
const CONFIRMED_MS = 10000;
// Unlike other errors of the storage, this one starts a new engine on the same storage, and not in memory.
const REOPEN = new ParleyError({ name: 'replaced' });

export class SessionEnded extends Error {}

/** @param {Rows} rows @param {Rows['write']} write @param {import('../internal.js').Disk} [disk] @returns {Rows} */
const withWrite = (rows, write, disk) => ({
  database: rows.database,
  get: (keys) => rows.get(keys),
  range: (from, to, limit) => rows.range(from, to, limit),
  close: () => rows.close(),
  erase() {
    disk?.erase();
    return rows.erase();
  },
  write,
});

/** @param {import('../internal.js').OfflineOptions} options @returns {Engine} */
export function createEngine(options) {
  let listed = '';
  /** The client derives the rows from `pending`, so the event names no chat. @param {any} pending */
  function showInList(pending) {
    const before = listed;
    listed = listedPartOf(pending);
    if (listed !== before) options.emit('chats', []);
  }
  /** @param {import('../internal.js').TokenArguments} args */
  async function token(...args) {
    try {
      return await options.token(...args);
    } catch (error) {
      const reason = { name: 'no_token', message: 'the token callback has ended the session', code: 0 };
      if (error instanceof SessionEnded) engine.context.updateSession((session) => session.disconnect(reason));
      throw error;
    }
  }
  /**
   * Keeps the engine from waiting for listeners. One that awaits a send would keep the client from catching up, and so
   * the gate from opening. A loop over once() gets one timer tick to subscribe again, as in the plain client.
   * @type {import('../internal.js').Emit}
   */
  function emit(event, detail) {
    const isAwaited = event === 'message' && options.isMessageAwaited();
    const listening = /** @type {Promise<unknown[]> | undefined} */ (options.emit(event, detail));
    if (event === 'message') listening?.then((errors) => errors.forEach(report));
    if (event === 'pending' && options.pendingInList) showInList(detail);
    if (isAwaited) return new Promise((done) => options.clock.set(() => done([]), 0));
  }
  /** @type {Rows['write']} */
  function write(batch) {
    const { registration, files } = engine.context;
    const result = options.rows.write(registration?.withAttempt(batch) ?? batch);
    files?.written(batch);
    return result;
  }
  /** @type {Engine} */
  const engine = new Engine({
    ...options,
    token,
    emit,
    rows: withWrite(options.rows, write, options.disk),
    broken: (error) => options.broken(error instanceof Damaged ? REOPEN : error),
    confirmedMs: CONFIRMED_MS,
    cancelsDelayed: true,
    detachesListeners: true,
    background: new Background(options, () => /** @type {Liveness} */ (engine.context.liveness)),
    parts: (context, engine) => ({
      gate: new Gate(context, options),
      uploads: new Uploads(context, options),
      files: new FileCache(context, options),
      downloads: new Downloads(context, options),
      changes: new Changes(context),
      overlay: new Overlay(context),
      pages: new Pages(context),
      members: new MemberRows(context),
      prefetch: new Prefetch(engine, options.prefetchChats, options.keep),
      liveness: new Liveness(context, engine),
      notifications: new Notifications(context),
      actions: new PushActions(context),
      registration: new Registration(context, options),
      methods: new Methods(context, engine, options),
    }),
  });
  return engine;
}
