// The kinds and sizes of a message's attachments.
import { sanitizeName } from '../names.js';

/** @typedef {import('../../index.js').Attachment} Attachment */

const SIDE = 320; // longest side of an inline image, in px
const SIDE_MIN = 60;
const UNKNOWN = { width: 4, height: 3 }; // aspect ratio if the sender gave no dimensions

/** Returns true if the file is stored by parley rather than in the application's own storage. @param {string} ref */
export const isOwn = (ref) => ref.startsWith('parley:');

/** SVG does not count, because it can contain scripts. @param {Attachment} file */
export const isImage = ({ contentType = '' }) =>
  contentType.startsWith('image/') && !contentType.startsWith('image/svg');

/** Returns the extension to show on a file's icon, or ''. @param {Attachment} file */
export const extensionOf = ({ name }) => /\.(\w{1,4})$/.exec(name ?? '')?.[1] ?? '';

/**
 * Pairs each file of a message with its thumbnail, and sanitizes its name.
 * @param {Attachment[]} files
 */
export const withThumbnails = (files) =>
  files.flatMap((file, i) =>
    file.preview && i > 0
      ? []
      : {
          file: { ...file, name: sanitizeName(file.name ?? '') },
          small: files[i + 1]?.preview ? files[i + 1] : undefined,
        },
  );

/**
 * Returns the room that an image takes in a message, which is known before the image loads.
 * @param {Attachment} file
 * @returns {{width: number, height: number}}
 */
export function displaySize({ width, height }) {
  const given = width && height ? { width, height } : { width: UNKNOWN.width * SIDE, height: UNKNOWN.height * SIDE };
  const scale = Math.min(1, SIDE / Math.max(given.width, given.height));
  return {
    width: Math.max(SIDE_MIN, Math.round(given.width * scale)),
    height: Math.max(SIDE_MIN, Math.round(given.height * scale)),
  };
}
