// Entry point of @parley/client/react-native/expo: the services of the screens, for an Expo app.
import { setStringAsync } from 'expo-clipboard';
import { pickFiles, pickPhotos } from './pickers.js';
import { platform } from './platform.js';
import { shrink } from './shrink.js';

/** @type {typeof import('./index.js').services} */
export const services = {
  pickPhotos,
  pickFiles,
  shrink,
  open: platform.open,
  copy: (text) => setStringAsync(text),
  storage: platform.storage,
};

export const { deleteTemporaryFiles } = platform;
