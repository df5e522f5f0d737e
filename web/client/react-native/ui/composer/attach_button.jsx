import { memo } from 'react';
import { FILES_MAX } from '../../../view/media/posters.js';
import { withoutGaps } from '../actions.js';
import { IconButton } from '../base/button.jsx';
import { useFeature, useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useFileLimits } from './limits.js';
import { usePickers } from './pickers.js';

/**
 * Offers the pickers that the app has, and a new poll. With only one of those, it opens that at once.
 * @param {import('./pickers.js').Tray & {onPoll?: () => void}} props
 */
function Attach({ onPoll, ...tray }) {
  const t = useTexts();
  const overlay = useOverlay();
  const services = useServices();
  const limits = useFileLimits(tray.isEncrypted);
  const hasFiles = useFeature('files');
  const { isFull, takePhoto, pickPhotos, pickVideos, pickFiles } = usePickers(tray, limits);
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
