import { memo } from 'react';
import { IconButton } from '../base/button.jsx';
import { useFeature, useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { addFiles } from './files.js';
import { FILES_MAX, useFileLimits } from './limits.js';
import { prepareFile, preparePhoto } from './prepare.js';

/**
 * Offers the pickers that the app has. With only one, it opens that at once.
 * @param {{extras: import('./files.js').ExtrasStore, isEncrypted: boolean}} props
 */
function Attach({ extras, isEncrypted }) {
  const t = useTexts();
  const overlay = useOverlay();
  const services = useServices();
  const limits = useFileLimits(isEncrypted);
  const hasFiles = useFeature('files');

  /** @param {'pickPhotos' | 'pickFiles'} picker @param {typeof preparePhoto} prepare */
  async function pick(picker, prepare) {
    const limit = FILES_MAX - extras.state.files.length;
    const picked = await services[picker]?.({ limit }).catch((error) => {
      throw error?.name === 'NotAllowedError' ? new Error(t.pickerDenied) : error;
    });
    if (!picked?.length) return;
    const preparations = picked.map((file) => () => prepare(file, limits, services));
    const problems = await addFiles(extras, preparations, t);
    if (problems) overlay.notify(problems);
  }

  /** @type {import('../internal.js').MenuAction[]} */
  const actions = [];
  if (services.pickPhotos && limits.types.some((type) => type === '*' || type.startsWith('image/')))
    actions.push({ id: 'photos', icon: 'photo', label: t.gallery.photos, run: () => pick('pickPhotos', preparePhoto) });
  if (services.pickFiles)
    actions.push({ id: 'files', icon: 'file', label: t.gallery.files, run: () => pick('pickFiles', prepareFile) });
  if (!hasFiles || limits.bytes === 0 || actions.length === 0) return null;

  function open() {
    if (extras.state.files.length >= FILES_MAX) overlay.notify(t.filesMax(FILES_MAX));
    else if (actions.length === 1) overlay.attempt(actions[0].run);
    else overlay.menu({ actions });
  }
  return <IconButton icon="plus" label={t.sendFiles} color="strong" onPress={open} />;
}

export const AttachButton = memo(Attach);
