// The system's pickers. They run outside the app and hand over only what the user selects, so only the camera needs a
// permission.
import { getDocumentAsync } from 'expo-document-picker';
import {
  getPendingResultAsync,
  launchCameraAsync,
  launchImageLibraryAsync,
  requestCameraPermissionsAsync,
} from 'expo-image-picker';
import { Platform } from 'react-native';
import { guessType } from './names.js';
import { platform } from './platform.js';

/**
 * @typedef {import('../ui/index.js').LocalFile} LocalFile
 * @typedef {Required<import('../ui/index.js').Services & import('../ui/index.js').OptionalServices>} Services
 */

/** A device's policy can still deny access. @param {Error & {code?: string}} error @returns {never} */
function rethrow(error) {
  if (/PERMISSION/.test(error.code ?? '')) throw Object.assign(new Error(error.message), { name: 'NotAllowedError' });
  throw error;
}

/**
 * A provider, such as a cloud drive, may omit all but the address. The size is always that of the copy.
 * @param {{uri: string, mimeType?: string | null}} asset
 * @param {string | null | undefined} givenName
 * @param {string} defaultType
 * @returns {Promise<LocalFile>}
 */
async function localFileOf({ uri, mimeType }, givenName, defaultType) {
  const name = givenName || uri.slice(uri.lastIndexOf('/') + 1);
  return { ...(await platform.adopt(uri)), name, contentType: mimeType || guessType(name) || defaultType };
}

/** @param {import('expo-image-picker').ImagePickerResult} result @param {string} defaultType */
function mediaOf({ assets }, defaultType) {
  const files = (assets ?? []).map(async (asset) => ({
    ...(await localFileOf(asset, asset.fileName, defaultType)),
    // An unknown dimension is 0 or -1.
    ...(asset.width > 0 && asset.height > 0 && { width: asset.width, height: asset.height }),
  }));
  return Promise.all(files);
}

/** @type {Set<() => unknown>} */
const runningPicks = new Set();

/**
 * Records the composer on the disk while the picker is open, for recoverPick().
 * @param {string | undefined} tray @param {() => Promise<import('expo-image-picker').ImagePickerResult>} launch
 */
async function launchFor(tray, launch) {
  runningPicks.add(launch);
  platform.setPickingTray(tray);
  try {
    return await launch().catch(rethrow);
  } finally {
    runningPicks.delete(launch);
    if (runningPicks.size === 0) platform.setPickingTray(undefined);
  }
}

/** @type {Services['recoverPick']} Without such a record, a pending result belongs to the app's own code. */
export async function recoverPick(tray) {
  if (platform.pickingTray() !== tray) return [];
  const result = await getPendingResultAsync();
  if (result) runningPicks.clear(); // a call that has lost its activity never returns
  if (runningPicks.size === 0) platform.setPickingTray(undefined);
  if (!result || !('assets' in result)) return [];
  return mediaOf(result, result.assets?.[0]?.type === 'video' ? 'video/mp4' : 'image/jpeg');
}

/**
 * @param {import('../ui/index.js').PickOptions} request
 * @param {import('expo-image-picker').ImagePickerOptions} options @param {string} defaultType
 */
export async function pickFromLibrary({ limit, tray }, options, defaultType) {
  const selection = { allowsMultipleSelection: limit > 1, selectionLimit: limit, orderedSelection: true };
  return mediaOf(await launchFor(tray, () => launchImageLibraryAsync({ ...selection, ...options })), defaultType);
}

/** @type {import('expo-image-picker').ImagePickerOptions} Any other quality encodes a photo again, and stops a GIF. */
const PHOTOS = { mediaTypes: ['images'], quality: 1 };

/** @type {Services['pickPhotos']} */
export const pickPhotos = (options) => pickFromLibrary(options, PHOTOS, 'image/jpeg');

/** @type {Services['takePhoto']} */
export async function takePhoto({ tray } = {}) {
  if (Platform.OS === 'ios') await requestCameraPermissionsAsync(); // Android's module asks by itself
  return mediaOf(await launchFor(tray, () => launchCameraAsync(PHOTOS)), 'image/jpeg');
}

/** @type {Services['pickFiles']} */
export async function pickFiles({ limit }) {
  const { assets } = await getDocumentAsync({
    multiple: limit > 1,
    base64: false, // by default, a browser would read each file into a string
    copyToCacheDirectory: Platform.OS !== 'android', // in Expo Go, the app may not read that copy
  }).catch(rethrow);
  return Promise.all((assets ?? []).map((asset) => localFileOf(asset, asset.name, 'application/octet-stream')));
}
