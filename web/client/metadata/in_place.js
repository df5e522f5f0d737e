// Removes the metadata of a video that stays on the disk. It reads only the headers of boxes, and has the same result
// as boxes.js.
import { cleanBoxes, FILE_KEPT, isTrailer, MOVIE_REMOVED, readerOf, TRAILER_MAX } from './boxes.js';
import { bytesOf, check, textAt } from './bytes.js';
import { cannotClean, cleanerOf } from './formats.js';

/**
 * @typedef {import('../internal.js').OpenFile} OpenFile
 * @typedef {{type: string, at: number, body: number, end: number, isTrailer: boolean}} Box Its offsets in the file.
 */

const HEADER_BYTES = 16;
const BOXES_MAX = 50_000; // in one parent; each costs a native call
const ZEROS_BYTES = 65536;

/** @param {OpenFile} file @param {number} from @param {number} to */
function boxesIn(file, from, to) {
  /** @type {Box[]} */
  const boxes = [];
  for (let at = from; at + 8 <= to; at = boxes[boxes.length - 1].end) {
    check(boxes.length < BOXES_MAX);
    const header = file.read(at, Math.min(HEADER_BYTES, to - at));
    const type = textAt(header, 4, 4);
    const short = readerOf(header)(4);
    const body = at + (short === 1 ? 16 : 8);
    const end = at + (short === 1 ? readerOf(header, 8)(8) : short || to - at);
    if (end >= body && end <= to) {
      boxes.push({ type, at, body, end, isTrailer: false });
    } else {
      const rest = file.read(at, Math.min(to - at, TRAILER_MAX + 1));
      check(boxes.some((box) => box.type === 'mdat') && isTrailer(rest));
      boxes.push({ type, at, body: at + 8, end: to, isTrailer: true });
    }
  }
  return boxes;
}

/** @param {OpenFile} file @param {Box} parent A movie or a track. @returns {Box[]} */
function removedFrom(file, parent) {
  return boxesIn(file, parent.body, parent.end).flatMap((box) => {
    if (box.isTrailer || MOVIE_REMOVED.test(box.type)) return box;
    return box.type === 'trak' && parent.type === 'moov' ? removedFrom(file, box) : [];
  });
}

/**
 * Inspects a file without changing it, and throws as stripMetadata() does.
 * @param {OpenFile} file
 * @returns {Box[] | 'photo' | 'unknown'} The boxes to blank, if it is a video. A photo needs stripMetadata().
 */
export function findMetadata(file) {
  const cleaner = cleanerOf(file.read(0, HEADER_BYTES));
  if (cleaner !== cleanBoxes) return cleaner ? 'photo' : 'unknown';
  try {
    const boxes = boxesIn(file, 0, file.size);
    const isPicture = (/** @type {Box} */ { type, body }) =>
      type === 'meta' && textAt(file.read(body, 24), 20, 4) === 'pict';
    if (boxes.some(isPicture)) return 'photo';
    return boxes.flatMap((box) => {
      if (box.type === 'moov') return removedFrom(file, box);
      return FILE_KEPT.test(box.type) ? [] : box;
    });
  } catch (error) {
    throw error instanceof RangeError ? cannotClean('the file is damaged') : error;
  }
}

/** Turns boxes into empty ones of the same size. @param {OpenFile} file @param {Box[]} boxes */
export function blankBoxes(file, boxes) {
  for (const { at, body, end, isTrailer } of boxes) {
    if (isTrailer) file.write(at, new Uint8Array(4)); // the box extends to the end
    file.write(at + 4, bytesOf('free'));
    for (let from = body; from < end; from += ZEROS_BYTES)
      file.write(from, new Uint8Array(Math.min(ZEROS_BYTES, end - from)));
  }
}
