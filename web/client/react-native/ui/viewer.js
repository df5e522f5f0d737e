// Adapts the hooks to the arguments of the shared view logic.
import { useCallback, useContext, useMemo, useSyncExternalStore } from 'react';
import { useClient, useNames } from '../../react/index.js';
import { WithoutContext } from './contexts.js';
import { useStable } from './stable.js';

/**
 * @typedef {import('../../index.js').Chat} Chat
 * @typedef {import('../../index.js').Client} BaseClient
 * @typedef {import('../../offline/index.js').Client} Client
 * @typedef {import('../../view/types.js').Viewer} Viewer
 * @typedef {import('./index.js').ChatTarget} ChatTarget
 * @typedef {import('./index.js').Feature} Feature
 */

/** Returns the client with the type that `ParleyUi` requires, which has methods such as `retry`. */
export const usePhoneClient = () => /** @type {Client} */ (useClient());

/** @param {Client} client @returns {client is import('../index.js').Client} */
export const hasFileStore = (client) => 'hasFileStore' in client && Boolean(client.hasFileStore);

/**
 * Returns `read(client)`, and renders again if an event has changed that value.
 * @template T
 * @param {keyof import('../../index.js').Events} event
 * @param {(client: Client) => T} read
 */
export function useClientValue(event, read) {
  const client = usePhoneClient();
  const subscribe = useCallback((/** @type {() => void} */ changed) => client.on(event, changed), [client, event]);
  const snapshot = () => read(client);
  return useSyncExternalStore(subscribe, snapshot, snapshot);
}

/** @type {WeakMap<BaseClient, Client['connection']['server']>} */
const lastServers = new WeakMap();

/** An offline client has no `server`, so this returns the last one that a screen has seen. @param {BaseClient} client */
export function lastServerOf(client) {
  const { server } = client.connection;
  if (server) lastServers.set(client, server);
  return lastServers.get(client);
}

/** @param {Client} client */
const isGuestOf = (client) => Boolean(lastServerOf(client)?.guest);

/** @param {BaseClient} client */
const policiesOf = (client) => lastServerOf(client)?.policies;

/**
 * Returns the first argument of functions such as `titleOf` and `messageActions`. It changes with any user's name or
 * photo, so a message's row uses `useName` instead.
 * @returns {Viewer & {client: Client}}
 */
export function useViewer() {
  const client = usePhoneClient();
  const names = useNames();
  const isGuest = useClientValue('connection', isGuestOf);
  const policies = useStable(useClientValue('connection', policiesOf));
  const without = useContext(WithoutContext);
  return useMemo(
    () => ({
      client,
      me: client.user,
      names,
      isGuest,
      policies,
      has: (feature) => !without.includes(/** @type {Feature} */ (feature)),
    }),
    [client, names, isGuest, policies, without],
  );
}

/**
 * Returns the chat, or undefined if the client does not know it or it is a direct chat that does not exist yet.
 * @param {ChatTarget} target
 * @returns {Chat | undefined}
 */
export function useChatOf(target) {
  const client = useClient();
  const subscribe = useCallback(
    (/** @type {() => void} */ changed) => {
      const removers = [client.on('chats', changed), client.on('reset', changed)];
      return () => {
        for (const remove of removers) remove();
      };
    },
    [client],
  );
  const read = () => (typeof target === 'string' ? client.chat(target) : client.directWith(target.to));
  return useSyncExternalStore(subscribe, read, read);
}
