// Entry point of @parley/client/react-native/expo: the services of the screens, for an Expo app.
import { setStringAsync } from 'expo-clipboard';
import { pickFiles, pickPhotos, recoverPick } from './pickers.js';
import { platform } from './platform.js';
import { shrink } from './shrink.js';

export { fileStore } from './file_store.js';
export { takePhoto } from './pickers.js';

/** @param {{name: string, contentType: string, dataUrl: string}} file */
const open = ({ dataUrl, ...file }) => platform.open({ ...file, uri: dataUrl, purpose: 'share' });
open.byUri = platform.open;

/** @type {typeof import('./index.js').services} */
export const services = {
  pickPhotos,
  pickFiles,
  recoverPick,
  shrink,
  open,
  copy: (text) => setStringAsync(text),
  storage: platform.storage,
};

export const { deleteTemporaryFiles } = platform;
