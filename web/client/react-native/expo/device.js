// Files on iOS and Android. All temporary ones are in one folder, so that deleting them leaves the app's own alone.
import { Directory, File, Paths } from 'expo-file-system';
import { shareAsync } from 'expo-sharing';
import { Platform } from 'react-native';
import { newId } from '../../id.js';
import { safeFileName } from './names.js';

/** @typedef {Required<import('../ui/index.js').Services>} Services */

const temporaryFolder = () => new Directory(Paths.cache, 'parley-files');

/** Each file has a folder of its own, so that it can keep its name. @param {string} name */
function newTemporaryFile(name) {
  const folder = new Directory(temporaryFolder(), newId());
  folder.create({ intermediates: true });
  return new File(folder, safeFileName(name));
}

/**
 * Takes over the copy that a picker or the image manipulator has written to the cache.
 * @param {string} uri
 * @returns {Promise<Pick<import('../ui/index.js').LocalFile, 'uri' | 'fileUri' | 'size' | 'read'>>}
 */
export async function adopt(uri) {
  const given = new File(uri);
  // On Android, a `content:` address is the user's original.
  const isCopy = uri.startsWith('file:');
  const file = newTemporaryFile(isCopy ? given.name : 'picked');
  if (isCopy) await given.move(file);
  else await given.copy(file);
  return { uri: file.uri, fileUri: file.uri, size: file.size, read: () => file.bytes() };
}

/** Reads a file, and deletes it. @param {string} uri @returns {Promise<Uint8Array>} */
export function consume(uri) {
  const file = new File(uri);
  return file.bytes().finally(() => file.delete());
}

/** @param {import('../ui/index.js').FileToOpen} file */
export async function open({ name, contentType, uri, purpose }) {
  // The receiving app may read the file after the sheet has closed, so it stays until deleteTemporaryFiles().
  const file = newTemporaryFile(name);
  if (uri.startsWith('data:')) {
    file.create();
    await file.write(uri.slice(uri.lastIndexOf(',') + 1), { encoding: 'base64' });
  } else {
    await new File(uri).copy(file);
  }
  const options = { mimeType: contentType || undefined };
  // Android's share sheet lists only the apps that send a file on. Expo has a viewer from version 58.
  if (purpose === 'view' && Platform.OS === 'android' && (await file.canPreview?.(options)))
    await file.preview(options);
  else await shareAsync(file.uri, options);
}

export async function deleteTemporaryFiles() {
  const folder = temporaryFolder();
  if (folder.exists) folder.delete();
}

const settingsFile = () => new File(Paths.document, 'parley-settings.json');

/** @returns {Map<string, string>} */
function readSettings() {
  try {
    return new Map(JSON.parse(settingsFile().textSync()));
  } catch {
    return new Map(); // the file is missing, or the app was killed while it wrote it
  }
}

/** @type {Services['storage']} */
export const storage = {
  getItem: async (key) => readSettings().get(key) ?? null,
  async setItem(key, value) {
    const settings = readSettings().set(key, value);
    await settingsFile().write(JSON.stringify([...settings]));
  },
};
