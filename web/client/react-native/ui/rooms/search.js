// Loads the listed rooms.
import { useEffect, useState } from 'react';
import { useClient } from '../../../react/index.js';
import { RepeatedLoad } from '../../../view/retry.js';
import { canBrowse, findRooms } from '../../../view/rooms.js';
import { useOptionalFeature } from '../contexts.js';
import { useClientValue, useViewer } from '../viewer.js';

/**
 * @typedef {import('../../../index.js').ListedChat} Room
 * @typedef {{rooms: Room[], next: string, isLoading?: boolean, error?: unknown}} Results
 */

const TYPING_MS = 300; // the server is asked after this pause in typing

/** Returns true if the app and the server offer the directory to this user. */
export function useHasDirectory() {
  const viewer = useViewer();
  const isAvailable = useClientValue('connection', () => canBrowse(viewer));
  return useOptionalFeature('directory') && isAvailable;
}

/** `loadMore` also repeats a failed load. @param {string} words Other words need a new component. */
export function useRooms(words) {
  const client = useClient();
  const [results, setResults] = useState(/** @type {Results} */ ({ rooms: [], next: '', isLoading: true }));
  const [earlier, setEarlier] = useState(results);
  useEffect(() => {
    /** @param {() => boolean} isCurrent */
    async function load(isCurrent) {
      try {
        const { rooms, next } = await findRooms(client, words, earlier.next);
        const byId = new Map([...earlier.rooms, ...rooms].map((room) => [room.chat, room]));
        if (isCurrent()) setResults({ rooms: [...byId.values()], next });
      } catch (error) {
        if (isCurrent()) setResults({ ...earlier, isLoading: false, error });
        throw error;
      }
    }
    const loading = new RepeatedLoad(client);
    const timer = setTimeout(() => loading.start(load), words ? TYPING_MS : 0);
    return () => {
      clearTimeout(timer);
      loading.stop();
    };
  }, [client, words, earlier]);

  function loadMore() {
    setEarlier(results);
    setResults({ ...results, isLoading: true });
  }
  return { ...results, loadMore };
}
