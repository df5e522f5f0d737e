// Erases a tenant in the rounds that command/operator/cmd_tenant.c describes.
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ParleyError } from '../errors.js';

/**
 * @typedef {Record<string, any>} Fields
 * @typedef {Omit<import('./index.js').EraseTenantOptions, 'confirm'>} Options
 */

const PAGE_ITEMS = 32; // removed in parallel, because each user.erase takes two seconds
const ROUNDS_MAX = 5;
const POLL_MS = 200;

/** @type {[kind: 'chats' | 'reports' | 'users', list: string][]} In the order of their removal. */
const KINDS = [
  ['chats', 'chat.list'],
  ['reports', 'reports'],
  ['users', 'user.list'],
];

/** Like Promise.all, but leaves no request running after a failure. @param {Promise<unknown>[]} promises */
async function all(promises) {
  await Promise.allSettled(promises);
  await Promise.all(promises);
}

/**
 * @param {string} name
 * @param {import('./backend.js').Backend} backend Acts on the tenant `name`.
 * @param {Options} options
 */
export async function eraseTenant(name, backend, { onProgress, signal }) {
  // Each parallel request listens to the signal, and Node would warn about more than ten listeners on the caller's.
  const inner = new AbortController();
  const abort = () => inner.abort(signal?.reason);
  setMaxListeners(0, inner.signal);
  signal?.throwIfAborted();
  signal?.addEventListener('abort', abort);
  try {
    return await runRounds(name, backend, { onProgress, signal: inner.signal });
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

/** @param {string} name @param {import('./backend.js').Backend} backend @param {Options} options */
async function runRounds(name, backend, { onProgress, signal }) {
  // After an abort, the next request throws the signal's reason.
  const pause = (/** @type {number} */ ms) => sleep(ms, undefined, { signal }).catch(() => {});

  /**
   * Waits for a rate limit however long it takes.
   * @param {string} type @param {Fields} fields @returns {Promise<Fields>}
   */
  async function ask(type, fields) {
    for (;;) {
      try {
        return await backend.call(type, fields, { signal });
      } catch (/** @type {any} */ error) {
        if (error?.name === 'not_found' && type === 'report.resolve') return {}; // an earlier attempt has succeeded
        if (error?.name !== 'rate_limited') throw error;
        await pause((error.afterMs ?? 0) + POLL_MS);
      }
    }
  }

  /** @type {Record<string, (items: Fields[]) => Promise<void>>} */
  const remove = {
    chats: (chats) => all(chats.map(({ chat }) => ask('chat.delete', { chat }))),
    reports: (reports) => all(reports.map(({ chat, seq }) => ask('report.resolve', { chat, seq }))),
    async users(users) {
      await all(users.map(({ user }) => ask('user.erase', { user })));
      for (const { user } of users) while (!(await ask('user.erased', { user })).done) await pause(POLL_MS);
    },
  };

  const { keyUser } = await ask('ping', {});
  const counts = { chats: 0, reports: 0, users: 0 };
  for (let round = 0; round < ROUNDS_MAX; round++) {
    let isEmpty = true;
    for (const [kind, list] of KINDS) {
      const filter = kind === 'users' && round === 0 ? { includeErased: true } : {};
      let after;
      do {
        const page = await ask(list, { ...filter, after, limit: PAGE_ITEMS });
        after = page.next;
        // These requests can register the key's own user again.
        const items = (page[kind] ?? []).filter((/** @type {Fields} */ { user }) => round === 0 || user !== keyUser);
        if (items.length === 0) continue;
        await remove[kind](items);
        isEmpty = false;
        counts[kind] += items.length;
        onProgress?.({ ...counts });
      } while (after);
    }
    if (isEmpty) return counts;
  }
  const message = `the tenant ${name} is still in use; stop its tokens and API requests, and repeat the call`;
  throw new ParleyError({ name: 'conflict', message });
}
