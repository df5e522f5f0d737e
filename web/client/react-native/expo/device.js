// Files and the screen on iOS and Android. All temporary files are in one folder, so that deleting them leaves the app's own alone.
import { Directory, File, Paths } from 'expo-file-system';
import { shareAsync } from 'expo-sharing';
import { Platform } from 'react-native';
import { newId } from '../../id.js';
import { safeFileName } from './names.js';

/** @typedef {Required<import('../ui/index.js').Services>} Services */

const VIDEO_NAME = /\.(mov|qt|mp4|m4v|3gp|3g2|avi|mpe?g)$/i;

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

/** @param {Directory} folder */
const entriesOf = (folder) => (folder.exists ? folder.list() : []);

/** A failure must not cost the user a recording or a selection. @param {File | Directory} entry */
function tryDeleting(entry) {
  try {
    if (entry.exists) entry.delete();
  } catch (error) {
    console.warn(`parley: cannot delete a file: ${error}`);
  }
}

const pickerVideos = () =>
  entriesOf(new Directory(Paths.cache, 'ImagePicker')).filter(({ name }) => VIDEO_NAME.test(name));
const videoPicks = { running: 0, earlierUris: new Set() };

/**
 * Runs a pick, and deletes the videos that it leaves in the picker's folder. iOS copies each original there before it
 * converts it, and does not report that copy.
 * @template T @param {() => Promise<T>} pick It must adopt its results.
 */
export async function withoutLeftVideos(pick) {
  if (videoPicks.running === 0) videoPicks.earlierUris = new Set(pickerVideos().map(({ uri }) => uri));
  videoPicks.running++;
  try {
    return await pick();
  } finally {
    if (--videoPicks.running === 0)
      for (const video of pickerVideos()) if (!videoPicks.earlierUris.has(video.uri)) tryDeleting(video);
  }
}

// It is outside the temporary folder, which the app deletes when it starts.
const trayFile = () => new File(Paths.cache, 'parley-picking');

/** Only Android destroys an app behind a picker. @param {string | undefined} tray */
export function setPickingTray(tray) {
  if (Platform.OS !== 'android') return;
  const file = trayFile();
  if (!tray) return tryDeleting(file);
  try {
    (file.writeSync ?? file.write).call(file, tray); // `write` is synchronous before Expo 58
  } catch (error) {
    console.warn(`parley: cannot write a file: ${error}`);
  }
}

export function pickingTray() {
  if (Platform.OS !== 'android') return undefined;
  const file = trayFile();
  return file.exists ? file.textSync() : undefined;
}

/**
 * Keeps the screen on until the returned function is called. The package `expo` includes the native module. Importing
 * expo-keep-awake would fail to bundle with a package manager that does not hoist it.
 * @returns {() => void}
 */
export function keepScreenOn() {
  const keepAwake = /** @type {any} */ (globalThis).expo?.modules?.ExpoKeepAwake;
  const tag = `parley-${newId()}`;
  const ignore = () => {}; // Android rejects while the app has no activity
  const activated = Promise.resolve(keepAwake?.activate(tag)).catch(ignore);
  return () => void activated.then(() => keepAwake?.deactivate(tag)).catch(ignore);
}

// expo-audio writes to FOLDER/NAME in the cache, next to the app's own recordings. An empty file at the same relative
// path in this folder marks one as ours, also after a crash.
const markerFolder = () => new Directory(temporaryFolder(), 'recordings');
const markerOf = (/** @type {string} */ uri) => new File(markerFolder(), ...uri.split('/').slice(-2));

/** Includes a recording in deleteTemporaryFiles(). @param {string} uri */
export function markRecording(uri) {
  markerOf(uri).create({ intermediates: true });
}

/** @param {string} uri @returns {Promise<Uint8Array>} */
export const readRecording = (uri) => new File(uri).bytes();

/** @param {string} uri */
export function deleteRecording(uri) {
  const file = new File(uri);
  tryDeleting(file);
  if (!file.exists) tryDeleting(markerOf(uri));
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
  for (const { name, uri } of entriesOf(markerFolder()))
    for (const marker of entriesOf(new Directory(uri))) tryDeleting(new File(Paths.cache, name, marker.name));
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
