import { useEffect, useSyncExternalStore } from 'react';
import { directoryOf } from '../../../react/directory.js';
import { shownOf } from '../../../view/shown.js';
import { titleOf } from '../../../view/titles.js';
import { useTexts } from '../contexts.js';
import { useIsFromBlocked } from '../people/blocking.js';
import { usePhoneClient } from '../viewer.js';

/**
 * Like `useViewer`, for one row: it renders again only if the name of a user in that row changes.
 * @param {import('../../../index.js').Message | null | undefined} message The message that the row describes.
 * @param {import('../../../index.js').Chat} [chat] The chat whose title the row shows.
 */
export function useRowViewer(message, chat) {
  const client = usePhoneClient();
  const directory = directoryOf(client);
  if (message) directory.learn([message]);
  useEffect(() => directory.publish());

  const users = [chat?.peer, message?.sender, ...(message?.users ?? [])];
  const readLabels = () => {
    const names = directory.snapshot();
    return [
      chat && titleOf({ me: client.user, names }, chat),
      ...users.map((user) => user && names.labelOf(user)),
    ].join('\n');
  };
  useSyncExternalStore(directory.subscribe, readLabels, readLabels);
  return { me: client.user, names: directory.names };
}

/**
 * Returns the result of `shownOf`, and renders again when that changes.
 * @param {import('../../../index.js').Message | undefined} message
 * @param {Parameters<typeof shownOf>[2]} [options]
 */
export function useShown(message, options) {
  const viewer = { ...useRowViewer(message), client: usePhoneClient() };
  useTexts();
  useIsFromBlocked(message);
  return message && shownOf(viewer, message, options);
}
