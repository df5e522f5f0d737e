// The bytes of files: the test vectors, and what the device has stored.
import { readdirSync, readFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';

/** Replaces each `"vector": NAME` with that file's content as `base64`. @param {any} value @returns {any} */
export function withVectors(value) {
  if (Array.isArray(value)) return value.map(withVectors);
  if (!value || typeof value !== 'object') return value;
  const entries = Object.entries(value).map(([key, one]) =>
    key === 'vector'
      ? ['base64', readFileSync(new URL(`../vectors/${one}`, import.meta.url), 'base64')]
      : [key, withVectors(one)],
  );
  return Object.fromEntries(entries);
}

/** @typedef {string | {repeat: string, times: number}} Content */

/** @param {Content} content */
export const expanded = (content) => (typeof content === 'string' ? content : content.repeat.repeat(content.times));

/** @param {string} folder @returns {Buffer[]} */
const readAll = (folder) =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? readAll(path) : entry.isFile() ? [readFileSync(path)] : [];
  });

/** @param {import('./world.mjs').World} world */
export const contentsOnDevice = ({ directory, view }) => [
  ...(existsSync(directory) ? readAll(directory) : []),
  ...(view.stored_files ?? []).map((base64) => Buffer.from(base64, 'base64')),
];
