import { useEffect, useSyncExternalStore } from 'react';
import { directoryOf } from '../../../react/directory.js';
import { usePhoneClient } from '../viewer.js';

/**
 * Like `useViewer`, for one row: it renders again only if the name of a user in that row changes.
 * @param {import('../../../index.js').Message | null | undefined} message The message that the row describes.
 * @param {string} [peer]
 */
export function useRowViewer(message, peer) {
  const client = usePhoneClient();
  const directory = directoryOf(client);
  if (message) directory.learn([message]);
  useEffect(() => directory.publish());

  const users = [peer, message?.sender, ...(message?.users ?? [])];
  const readLabels = () => users.map((user) => user && directory.snapshot().labelOf(user)).join('\n');
  useSyncExternalStore(directory.subscribe, readLabels, readLabels);
  return { me: client.user, names: directory.names };
}
