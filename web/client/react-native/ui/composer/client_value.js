import { useCallback, useSyncExternalStore } from 'react';
import { usePhoneClient } from '../viewer.js';

/**
 * Returns `read(client)`, and renders again if an event has changed that value.
 * @template T
 * @param {keyof import('../../../index.js').Events} event
 * @param {(client: import('../../../offline/index.js').Client) => T} read
 */
export function useClientValue(event, read) {
  const client = usePhoneClient();
  const subscribe = useCallback((/** @type {() => void} */ changed) => client.on(event, changed), [client, event]);
  const snapshot = () => read(client);
  return useSyncExternalStore(subscribe, snapshot, snapshot);
}
