// Replaces all of the user's data that a Client shows, after a logout or around the refusal of a tenant.
import { newMe } from './chat_cache.js';

/** @typedef {Pick<import('./internal.js').Snapshot, 'chats' | 'pending' | 'me' | 'threads'>} State */

/** @returns {State} */
export const emptyState = () => ({ chats: [], pending: [], me: newMe(), threads: undefined });

/** @param {import('./internal.js').Emit} emit @param {State} state */
export function emitState(emit, { chats, pending, me, threads }) {
  emit('reset', chats);
  emit('chats', chats);
  emit('pending', pending);
  emit('me', me);
  emit('threads', threads);
}
