// The functions of device.js for a browser, where a temporary file is an object URL.
import { fromChunks } from '../../offline/copies.js';
import { withIndex } from '../../view/media/seek_index.js';
import { safeFileName } from './names.js';

/** @typedef {typeof import('./device.js')} Device */

/** @type {Set<string>} */
const objectUrls = new Set();

/** @type {Device['adopt']} */
export async function adopt(uri) {
  objectUrls.add(uri);
  const blob = await (await fetch(uri)).blob();
  return { uri, size: blob.size, read: () => blob.arrayBuffer() };
}

/** @type {Device['withoutLeftVideos']} */
export const withoutLeftVideos = (pick) => pick();

/** A page outlives its pickers. */
export function setPickingTray() {}

/** @type {Device['pickingTray']} */
export const pickingTray = () => undefined;

/** @type {Device['keepScreenOn']} */
export function keepScreenOn() {
  const lock = navigator.wakeLock?.request('screen').catch(() => undefined);
  return () => void lock?.then((sentinel) => sentinel?.release());
}

/** A running recording ends with its page. */
export function markRecording() {}

/** @type {Device['readRecording']} */
export async function readRecording(uri) {
  const parts = await withIndex(await (await fetch(uri)).blob());
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

/** @type {Device['deleteRecording']} */
export const deleteRecording = (uri) => URL.revokeObjectURL(uri);

/** @type {Device['open']} */
export async function open({ name, uri: dataUrl }) {
  const bytes = fromChunks([dataUrl.slice(dataUrl.lastIndexOf(',') + 1)]);
  // An object URL has the page's origin, so the sender must not choose a type that can run scripts.
  const href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
  objectUrls.add(href);
  Object.assign(document.createElement('a'), { href, download: safeFileName(name) }).click();
}

export async function deleteTemporaryFiles() {
  for (const url of objectUrls) URL.revokeObjectURL(url);
  objectUrls.clear();
}

/** @type {Device['storage']} */
export const storage = {
  getItem: async (key) => localStorage.getItem(key),
  setItem: async (key, value) => localStorage.setItem(key, value),
};
