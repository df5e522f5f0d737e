// Files on iOS and Android. All temporary ones are in one folder, so that deleting them leaves the app's own alone.
import { Directory, File, Paths } from 'expo-file-system';
import { shareAsync } from 'expo-sharing';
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
 * @returns {Promise<Pick<import('../ui/index.js').LocalFile, 'uri' | 'size' | 'read'>>}
 */
export async function adopt(uri) {
  const file = new File(uri);
  // Android's photo picker returns the original's address if it does not know the type.
  if (uri.startsWith('file:')) await file.move(newTemporaryFile(file.name));
  return { uri: file.uri, size: file.size, read: () => file.bytes() };
}

/** @param {Parameters<Services['open']>[0]} file */
export async function open({ name, contentType, dataUrl }) {
  const file = newTemporaryFile(name);
  file.create();
  file.write(dataUrl.slice(dataUrl.lastIndexOf(',') + 1), { encoding: 'base64' });
  // The receiving app may read the file after the sheet has closed, so it stays until deleteTemporaryFiles().
  await shareAsync(file.uri, { mimeType: contentType || undefined });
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
    settingsFile().write(JSON.stringify([...settings]));
  },
};
