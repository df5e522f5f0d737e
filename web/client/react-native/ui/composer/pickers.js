// Opens the app's pickers, and puts what they return into a composer's tray.
import { useEffect, useRef } from 'react';
import { sha256 } from '../../../offline/sha256.js';
import { FILES_MAX } from '../../../view/media/posters.js';
import { useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useLatest } from '../stable.js';
import { usePhoneClient } from '../viewer.js';
import { addFiles } from './files.js';
import { prepareFile, preparePhoto, prepareVideo } from './prepare.js';

/**
 * @typedef {import('../index.js').LocalFile} LocalFile
 * @typedef {import('../index.js').PickOptions} PickOptions
 * @typedef {{extras: import('./files.js').ExtrasStore, place: string, isEncrypted: boolean}} Tray `place` is the key of
 *   its chat or thread.
 */

/** @type {typeof prepareFile} */
const prepareMedia = (file, ...rest) =>
  (file.contentType.startsWith('video/') ? prepareVideo : preparePhoto)(file, ...rest);

/**
 * Returns a function that shows the tray as busy until a picker returns. It also stops at unmounting, because a picker
 * never returns if Android has destroyed the app's activity.
 * @param {Tray['extras']} extras
 */
function useWaiting(extras) {
  const ends = useRef(/** @type {Set<() => void>} */ (new Set())).current;
  useEffect(
    () => () => {
      for (const end of ends) end();
    },
    [ends],
  );
  return (/** @type {Promise<LocalFile[]> | undefined} */ picking) => {
    if (!picking) return undefined;
    const end = () => ends.delete(end) && extras.set({ preparing: extras.state.preparing - 1 });
    ends.add(end);
    extras.set({ preparing: extras.state.preparing + 1 });
    return picking.finally(end);
  };
}

/** @param {Tray} tray @param {import('./types.js').FileLimits} limits */
export function usePickers({ extras, place, isEncrypted }, limits) {
  const t = useTexts();
  const overlay = useOverlay();
  const services = useServices();
  const client = usePhoneClient();
  const waitFor = useWaiting(extras);
  const isFull = () => extras.state.files.length >= FILES_MAX;
  // A service may store it, and it must not reveal the chat after a logout.
  const trayId = () => sha256(JSON.stringify([client.url, client.user, place]));

  /** @param {LocalFile[] | undefined} picked @param {typeof prepareFile} prepare */
  async function add(picked, prepare) {
    if (!picked?.length) return;
    const preparations = picked.map((file) => () => prepare(file, limits, services, client));
    const problems = await addFiles(extras, preparations, t, isEncrypted);
    if (problems) overlay.notify(problems);
  }

  /** @param {(options: PickOptions) => Promise<LocalFile[]> | undefined} picker @param {typeof prepareFile} prepare */
  async function pick(picker, prepare, denied = t.pickerDenied) {
    if (isFull()) return overlay.notify(t.filesMax(FILES_MAX));
    const picked = await picker({ limit: FILES_MAX - extras.state.files.length, tray: trayId() })?.catch((error) => {
      throw error?.name === 'NotAllowedError' ? new Error(denied) : error;
    });
    await add(picked, prepare);
  }

  const recover = useLatest(() =>
    overlay.attempt(async () => add(await services.recoverPick?.(trayId()), prepareMedia)),
  );
  // biome-ignore lint/correctness/useExhaustiveDependencies: each place may have lost a selection
  useEffect(() => void recover.current(), [recover, place]);

  return {
    isFull,
    takePhoto: () => pick((options) => services.takePhoto?.(options), preparePhoto, t.cameraDenied),
    pickPhotos: () => pick((options) => services.pickPhotos?.(options), preparePhoto),
    // The picker returns only after it has copied the videos, or converted them on iOS.
    pickVideos: () => pick((options) => waitFor(services.video?.pick?.(options)), prepareVideo),
    pickFiles: () => pick((options) => services.pickFiles?.(options), prepareFile),
  };
}
