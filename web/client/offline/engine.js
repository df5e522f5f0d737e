// Creates the engine of the offline client: the same class as for the plain client, with more parts and other options.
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

/** @param {Rows} rows @param {Rows['write']} write @returns {Rows} */
const withWrite = (rows, write) => ({
  database: rows.database,
  get: (keys) => rows.get(keys),
  range: (from, to, limit) => rows.range(from, to, limit),
  close: () => rows.close(),
  erase: () => rows.erase(),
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
  async function token() {
    try {
      return await options.token();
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
    rows: withWrite(options.rows, write),
    broken: (error) => options.broken(error instanceof Damaged ? REOPEN : error),
    confirmedMs: CONFIRMED_MS,
    cancelsDelayed: true,
    detachesListeners: true,
    background: new Background(options, () => /** @type {Liveness} */ (engine.context.liveness)),
    parts: (context, engine) => ({
      gate: new Gate(context, options),
      uploads: new Uploads(context, options),
      files: new FileCache(context, options.fileCacheBytes),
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
