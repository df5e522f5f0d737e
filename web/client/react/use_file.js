// Implements useFile() on the store of file_url.js.
import { useMemo, useState, useSyncExternalStore } from 'react';
import { FileUrlStore } from './file_url.js';

/**
 * @param {import('../index.js').Client} client
 * @param {import('./index.js').FileSource | null | undefined} source
 * @param {import('./file_url.js').Loader} [loader]
 * @returns {import('./index.js').FileUrl}
 */
export function useFileOf(client, source, loader) {
  // The store is state and not a memo, because the next one depends on it.
  const [previous, setStore] = useState(() => new FileUrlStore(client, source, loader));
  const store = previous.storeFor(client, source);
  if (store !== previous) setStore(store);
  const state = useSyncExternalStore(store.subscribe, store.snapshot, () => store.initial);
  return useMemo(() => ({ ...state, retry: store.retry }), [state, store]);
}
