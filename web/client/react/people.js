// The hooks for users' names and photos, and for a chat's members.
import { useEffect, useSyncExternalStore } from 'react';
import { useClient } from './context.js';
import { directoryOf } from './directory.js';
import { memberListOf, NO_MEMBERS } from './member_list.js';

const NO_CHAT = { subscribe: () => () => {}, snapshot: () => NO_MEMBERS };

/**
 * Returns `read(names)`. The component re-renders when that value changes.
 * @template T
 * @param {import('./directory.js').Directory} directory
 * @param {(names: import('./people_types.js').People) => T} read
 */
const useDirectory = ({ subscribe, snapshot, initial }, read) =>
  useSyncExternalStore(
    subscribe,
    () => read(snapshot()),
    () => read(initial),
  );

/** @type {typeof import('./people_types.js').useNames<any>} */
export function useNames(messages) {
  const directory = directoryOf(useClient());
  // An effect would be too late: the first frame of these messages would show user IDs. Learning is idempotent.
  if (messages) directory.learn(messages);
  useEffect(() => directory.publish());
  return useDirectory(directory, (names) => names);
}

/** @type {typeof import('./people_types.js').useName} */
export const useName = (user) => useDirectory(directoryOf(useClient()), (names) => (user ? names.labelOf(user) : ''));

/** @type {typeof import('./people_types.js').useAvatar} */
export function useAvatar(user) {
  const directory = directoryOf(useClient());
  useEffect(() => (user ? directory.showPhoto(user) : undefined), [directory, user]);
  return useDirectory(directory, (names) => (user ? names.avatarUrl(user) : ''));
}

/** @type {typeof import('./people_types.js').useMembers} */
export function useMembers(chat) {
  const client = useClient();
  const { subscribe, snapshot } = chat ? memberListOf(client, chat) : NO_CHAT;
  return useSyncExternalStore(subscribe, snapshot, NO_CHAT.snapshot);
}
