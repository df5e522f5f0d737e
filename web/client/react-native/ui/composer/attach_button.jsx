import { memo } from 'react';
import { withoutGaps } from '../actions.js';
import { IconButton } from '../base/button.jsx';
import { useFeature, useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { hasFileStore, usePhoneClient } from '../viewer.js';
import { addFiles } from './files.js';
import { FILES_MAX, useFileLimits } from './limits.js';
import { prepareFile, preparePhoto, prepareVideo } from './prepare.js';

/**
 * Offers the pickers that the app has, and a new poll. With only one of those, it opens that at once.
 * @param {{extras: import('./files.js').ExtrasStore, isEncrypted: boolean, onPoll?: () => void}} props
 */
function Attach({ extras, isEncrypted, onPoll }) {
  const t = useTexts();
  const overlay = useOverlay();
  const services = useServices();
  const limits = useFileLimits(isEncrypted);
  const hasFiles = useFeature('files');
  const acceptsUri = hasFileStore(usePhoneClient());
  const isFull = () => extras.state.files.length >= FILES_MAX;

  /**
   * @param {(options: {limit: number}) => Promise<import('../index.js').LocalFile[]> | undefined} picker
   * @param {typeof prepareVideo} prepare
   */
  async function pick(picker, prepare, denied = t.pickerDenied) {
    if (isFull()) return overlay.notify(t.filesMax(FILES_MAX));
    const picked = await picker({ limit: FILES_MAX - extras.state.files.length })?.catch((error) => {
      throw error?.name === 'NotAllowedError' ? new Error(denied) : error;
    });
    if (!picked?.length) return;
    const preparations = picked.map((file) => () => prepare(file, limits, services, acceptsUri));
    const problems = await addFiles(extras, preparations, t);
    if (problems) overlay.notify(problems);
  }

  const takePhoto = () => pick(() => services.takePhoto?.(), preparePhoto, t.cameraDenied);
  const pickPhotos = () => pick((options) => services.pickPhotos?.(options), preparePhoto);
  const pickVideos = () => pick((options) => services.video?.pick?.(options), prepareVideo);
  const pickFiles = () =>
    pick(
      (options) => services.pickFiles?.(options),
      (file) => prepareFile(file, limits, acceptsUri),
    );
  const accepts = (/** @type {string} */ kind) => limits.types.some((type) => type === '*' || type.startsWith(kind));
  const actions = withoutGaps([
    services.takePhoto && accepts('image/') && { id: 'camera', icon: 'camera', label: t.camera, run: takePhoto },
    services.pickPhotos &&
      accepts('image/') && { id: 'photos', icon: 'photo', label: t.gallery.photos, run: pickPhotos },
    services.video?.pick && accepts('video/') && { id: 'videos', icon: 'video', label: t.videos, run: pickVideos },
    services.pickFiles && { id: 'files', icon: 'file', label: t.gallery.files, run: pickFiles },
  ]);
  if (!hasFiles || limits.bytes === 0 || actions.length === 0)
    return onPoll ? <IconButton icon="poll" label={t.newPoll} color="strong" onPress={onPoll} /> : null;

  function open() {
    if (onPoll) overlay.menu({ actions: [...actions, { id: 'poll', icon: 'poll', label: t.newPoll, run: onPoll }] });
    else if (isFull()) overlay.notify(t.filesMax(FILES_MAX));
    else if (actions.length === 1) overlay.attempt(actions[0].run);
    else overlay.menu({ actions });
  }
  return <IconButton icon="plus" label={t.sendFiles} color="strong" onPress={open} />;
}

export const AttachButton = memo(Attach);
