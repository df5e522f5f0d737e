// How a video carries its size and its poster. The web app and the phone screens both follow this.

/** @typedef {{width?: number, height?: number}} Size */

/** The attachments of one message, including thumbnails. */
export const FILES_MAX = 10;
/** The longest side of a poster or a thumbnail, in px. */
export const POSTER_SIDE = 640;

/**
 * Returns the size of a video as it is shown. Some senders report none, or the size before the rotation. A poster is a
 * decoded frame, so it decides between portrait and landscape.
 * @param {Size} video
 * @param {Size} [poster]
 * @returns {Size}
 */
export function videoSize({ width, height }, poster = {}) {
  if (!width || !height) return { width: poster.width, height: poster.height };
  const isTurned = poster.width && poster.height && (width - height) * (poster.width - poster.height) < 0;
  return isTurned ? { width: height, height: width } : { width, height };
}

/**
 * Returns the files whose thumbnails fit among a message's attachments. Videos come first, because a photo can be shown
 * without one.
 * @template T
 * @param {T[]} files
 * @param {(file: T) => unknown} hasThumbnail
 * @param {(file: T) => boolean} isPhoto
 */
export function withRoomForThumbnail(files, hasThumbnail, isPhoto) {
  return files
    .filter(hasThumbnail)
    .sort((a, b) => Number(isPhoto(a)) - Number(isPhoto(b)))
    .slice(0, Math.max(0, FILES_MAX - files.length));
}
