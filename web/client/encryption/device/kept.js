// With the option `keepSessions`, records each chat's Megolm session after each message, so that it can continue after
// a restart. The library stores the session itself.
//
// A session continues only for exactly the same recipients. Its key then needs no sharing, and the records of its
// missed recipients stay valid.
import { digestOf, roomIdOf } from './format.js';
import { resultOf, transact } from './library_store.js';

/**
 * @typedef {import('./olm.js').Olm} Olm
 * @typedef {Pick<import('./megolm.js').Session, 'id' | 'audience' | 'startedMs' | 'sharedMs' | 'count'>} Kept
 */

/**
 * Returns a hash of the chat's epoch, its members and the versions of their directories.
 * @param {Olm} olm @param {string} epoch @param {string[]} members
 */
export function audienceOf({ directory }, epoch, members) {
  const versions = [...members].sort().map((user) => [user, directory.loaded.get(user)?.version]);
  return digestOf(JSON.stringify([epoch, versions]));
}

/**
 * Returns a hash of the library's row for the chat's session, or nothing if sessions are not kept. The row and the
 * record are in different databases. The hash reveals that the row was rolled back, or changed without a new record: by
 * a share, an earlier release, a run without the option, or a tab that has been replaced.
 * @param {Olm} olm @param {string} chat
 */
async function markOf({ context, store }, chat) {
  if (!context.keepSessions || !store) return undefined;
  const room = (await roomIdOf(chat)).toString();
  const row = await transact(store, ['outbound_group_sessions'], (sessions) => resultOf(sessions.get(room)));
  return row && digestOf(JSON.stringify(row));
}

/**
 * Call it before the message leaves. It fails in a tab that has been replaced, whose successor uses the same session.
 * @param {Olm} olm @param {string} chat @param {Kept} session
 */
export async function saveKept(olm, chat, { id, audience, startedMs, sharedMs, count }) {
  const mark = await markOf(olm, chat);
  if (mark) await olm.context.host.save(`kept/${chat}`, { id, audience, startedMs, sharedMs, count, mark });
}

/**
 * Returns the chat's record if it is for this audience, and the library's session is as its last message left it.
 * @param {Olm} olm @param {string} chat @param {string} audience
 * @returns {Promise<Kept | undefined>}
 */
export async function loadKept(olm, chat, audience) {
  const mark = await markOf(olm, chat);
  const kept = mark && (await olm.context.host.load(`kept/${chat}`));
  return kept?.audience === audience && kept.mark === mark ? kept : undefined;
}
