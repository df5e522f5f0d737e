// Erases a tenant in the rounds that command/operator/tenant_erasure.c describes.
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { ParleyError } from '../errors.js';
import { warn } from './arguments.js';

/**
 * @typedef {Record<string, any>} Fields
 * @typedef {Omit<import('./index.js').EraseTenantOptions, 'confirm'>} Options
 * @typedef {ReturnType<typeof requesterOf>} Requester
 */

const PAGE_ITEMS = 32; // removed in parallel, because each user.erase takes two seconds
const ROUNDS_MAX = 5;
const POLL_MS = 200;
// The erasure continues without a suspension after these errors: the server's tenant table is full, or the key lacks a
// permission that a later request reports if it matters.
const CANNOT_SUSPEND = ['invalid', 'denied'];
const CLOSING_NEEDS = 'closing it needs a finalized server of 2.1 or later, with room in its tenant table';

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
    return await runSuspended(name, requesterOf(backend, inner.signal), onProgress);
  } finally {
    signal?.removeEventListener('abort', abort);
  }
}

/** @param {import('./backend.js').Backend} backend @param {AbortSignal} signal */
function requesterOf(backend, signal) {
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
  return { ask, pause };
}

/** @param {string} name @param {Requester} requester @param {Options['onProgress']} onProgress */
async function runSuspended(name, requester, onProgress) {
  const pong = await requester.ask('ping', { strict: true }); // no server may ignore `tenant` here
  if (!pong.keyUser) throw new ParleyError({ name: 'unsupported', message: 'erasing a tenant needs an API key' });
  let suspends = true; // also while the result is unknown
  try {
    await requester.ask('tenant.suspend', { erasing: true }).catch((error) => {
      if (!CANNOT_SUSPEND.includes(error?.name)) throw error;
      suspends = false;
    });
    const counts = await runRounds(name, { ...pong, suspends }, requester, onProgress);
    const closes = suspends && pong.keyFeatures?.includes('close_tenants');
    if (suspends) await requester.ask('tenant.suspend', closes ? { close: true } : { erasing: true, off: true });
    if (!closes) warn(`${name} is erased, but its name still works; ${CLOSING_NEEDS}`);
    return counts;
  } catch (error) {
    if (!suspends) throw error;
    const advice = `${name} may stay suspended until eraseTenant finishes, or you call tenant.suspend with { erasing: true, off: true }`;
    if (error instanceof ParleyError) error.message += ` (${advice})`;
    else warn(advice); // the error is the caller's own, such as the reason of an abort
    throw error;
  }
}

/**
 * @param {string} name
 * @param {Fields} server The fields of `pong`, and whether the erasure `suspends` the tenant.
 * @param {Requester} requester
 * @param {Options['onProgress']} onProgress
 */
async function runRounds(name, { keyUser, keyFeatures, suspends }, { ask, pause }, onProgress) {
  const erase = keyFeatures?.includes('erase_chats'); // otherwise no chat has pending webhook versions
  const appUser = !suspends && keyFeatures?.includes('app_user'); // the erasure's suspension implies it
  /** @type {Record<string, (items: Fields[]) => Promise<void>>} */
  const remove = {
    chats: (chats) => all(chats.map(({ chat }) => ask('chat.delete', { chat, ...(erase && { erase }) }))),
    reports: (reports) => all(reports.map(({ chat, seq }) => ask('report.resolve', { chat, seq }))),
    async users(users) {
      await all(users.map(({ user }) => ask('user.erase', { user, ...(appUser && { appUser }) })));
      for (const { user } of users) while (!(await ask('user.erased', { user })).done) await pause(POLL_MS);
    },
  };

  const counts = { chats: 0, reports: 0, users: 0 };
  for (let round = 0; round < ROUNDS_MAX; round++) {
    let isEmpty = true;
    /** @type {Record<string, Fields>} */
    const filters = { chats: erase && { includeErasable: true }, users: round === 0 ? { includeErased: true } : {} };
    for (const [kind, list] of KINDS) {
      let after;
      do {
        const page = await ask(list, { ...filters[kind], after, limit: PAGE_ITEMS });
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
