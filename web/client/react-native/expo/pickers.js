// The system's pickers. They run outside the app and hand over only what the user selects, so the app asks for no
// permission.
import { getDocumentAsync } from 'expo-document-picker';
import { launchImageLibraryAsync } from 'expo-image-picker';
import { guessType } from './names.js';
import { platform } from './platform.js';

/**
 * @typedef {import('../ui/index.js').LocalFile} LocalFile
 * @typedef {Required<import('../ui/index.js').Services>} Services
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

/** @type {Services['pickPhotos']} */
export async function pickPhotos({ limit }) {
  const { assets } = await launchImageLibraryAsync({
    mediaTypes: ['images'],
    allowsMultipleSelection: limit > 1,
    selectionLimit: limit,
    orderedSelection: true,
    quality: 1, // any other value encodes the photo again, which stops the animation of a GIF
  }).catch(rethrow);
  const photos = (assets ?? []).map(async (asset) => ({
    ...(await localFileOf(asset, asset.fileName, 'image/jpeg')),
    // An unknown dimension is 0 or -1.
    ...(asset.width > 0 && asset.height > 0 && { width: asset.width, height: asset.height }),
  }));
  return Promise.all(photos);
}

/** @type {Services['pickFiles']} */
export async function pickFiles({ limit }) {
  // By default, a browser would read each file into a string.
  const { assets } = await getDocumentAsync({ multiple: limit > 1, base64: false }).catch(rethrow);
  return Promise.all((assets ?? []).map((asset) => localFileOf(asset, asset.name, 'application/octet-stream')));
}
