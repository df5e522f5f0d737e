// Reads the boxes of MP4 and QuickTime files (ISO/IEC 14496-12), and adds an index to a browser's recording. Does not
// use the DOM.

/** @typedef {{type: string, start: number, body: number, end: number}} Box Offsets in the file. */

const HEADER_MAX = 16;
const BOXES_MAX = 20; // top-level boxes before the movie's header
const MOVIE_MAX = 20000000; // bytes of that header
// Flags of the boxes tfhd and trun.
const BASE_OFFSET = 0x1;
const DESCRIPTION = 0x2;
const DEFAULT_DURATION = 0x8;
const DATA_OFFSET = 0x1;
const FIRST_FLAGS = 0x4;
const SAMPLE_DURATION = 0x100;
const SAMPLE_FIELDS = [SAMPLE_DURATION, 0x200, 0x400, 0x800];
const STARTS_WITH_KEY_FRAME = 0x90000000;

/** @param {DataView} view @param {number} at */
const typeAt = (view, at) => String.fromCharCode(...[0, 1, 2, 3].map((i) => view.getUint8(at + i)));

/** @param {DataView} view @param {number} start @param {number} limit The end of its parent. @returns {Box} */
function boxAt(view, start, limit) {
  const given = view.getUint32(start);
  const size = given === 1 ? Number(view.getBigUint64(start + 8)) : given || limit - start;
  const body = start + (given === 1 ? 16 : 8);
  if (start + size < body || start + size > limit) throw new RangeError('an MP4 box has an invalid size');
  return { type: typeAt(view, start + 4), start, body, end: start + size };
}

/** @param {DataView} view @param {{body: number, end: number}} [parent] By default, the whole view. */
function childrenOf(view, { body, end } = { body: 0, end: view.byteLength }) {
  const boxes = [];
  for (let at = body; at + 8 <= end; at = boxes[boxes.length - 1].end) boxes.push(boxAt(view, at, end));
  return boxes;
}

/**
 * @param {DataView} view @param {Box} parent @param {string} path Such as "trak/mdia".
 * @returns {Box[]}
 */
const findAll = (view, parent, path) =>
  path
    .split('/')
    .reduce(
      (found, name) => found.flatMap((box) => childrenOf(view, box)).filter(({ type }) => type === name),
      [parent],
    );

/**
 * Reads only the movie's header, which may be at the end of the file. Rejects if the file is not MP4.
 * @param {(start: number, end: number) => Promise<ArrayBuffer>} read
 */
export async function hasVideoTrack(read) {
  for (let i = 0, at = 0; i < BOXES_MAX; i++) {
    const { type, end: size } = boxAt(new DataView(await read(at, at + HEADER_MAX)), 0, Infinity);
    if (type === 'moov' && size <= MOVIE_MAX) {
      const view = new DataView(await read(at, at + size));
      return findAll(view, boxAt(view, 0, size), 'trak/mdia/hdlr').some(
        ({ body }) => typeAt(view, body + 8) === 'vide',
      );
    }
    at += size;
  }
  throw new RangeError('the file has no MP4 header');
}

// ---- the index of a recording ----

/** Returns the size of the times in a box, which depends on its version. @param {DataView} view @param {Box} box */
const timeBytes = (view, { body }) => (view.getUint8(body) === 1 ? 8 : 4);

/**
 * Returns the start and the end of a fragment, in the track's time units.
 * @param {DataView} view @param {Box} moof @param {number} trackDuration The default duration of the track's samples.
 */
function timesOf(view, moof, trackDuration) {
  const [[tfhd], [tfdt], runs] = ['tfhd', 'tfdt', 'trun'].map((type) => findAll(view, moof, `traf/${type}`));
  const flags = view.getUint32(tfhd.body);
  if (flags & BASE_OFFSET) throw new RangeError('the fragments cannot be moved');
  const usual = flags & DEFAULT_DURATION ? view.getUint32(tfhd.body + (flags & DESCRIPTION ? 12 : 8)) : trackDuration;
  const start = timeBytes(view, tfdt) === 8 ? Number(view.getBigUint64(tfdt.body + 4)) : view.getUint32(tfdt.body + 4);
  let end = start;
  for (const { body } of runs) {
    const bytesOf = (/** @type {number[]} */ fields) => 4 * fields.filter((flag) => view.getUint32(body) & flag).length;
    const first = body + 8 + bytesOf([DATA_OFFSET, FIRST_FLAGS]);
    for (let i = 0; i < view.getUint32(body + 4); i++)
      end += bytesOf([SAMPLE_DURATION]) ? view.getUint32(first + i * bytesOf(SAMPLE_FIELDS)) : usual;
  }
  return { start, end };
}

/**
 * Builds a `sidx` box.
 * @param {number} track @param {number} timescale
 * @param {{start: number, end: number, bytes: number}[]} fragments
 */
function segmentIndex(track, timescale, fragments) {
  const entries = fragments.flatMap(({ start, end, bytes }, i) => [
    bytes,
    (fragments[i + 1]?.start ?? end) - start,
    STARTS_WITH_KEY_FRAME,
  ]);
  const [type, version, offset] = [0x73696478, 0, 0];
  const words = [type, version, track, timescale, fragments[0].start, offset, fragments.length, ...entries];
  const view = new DataView(new ArrayBuffer(4 + 4 * words.length));
  for (const [i, word] of [view.byteLength, ...words].entries()) view.setUint32(4 * i, word);
  return view.buffer;
}

/**
 * Returns the parts of a recording with an index before its fragments. Throws unless the file has one track, whose
 * samples are all in fragments that can be moved.
 * @param {ArrayBuffer} buffer It is modified.
 * @returns {BlobPart[]}
 */
export function indexMp4(buffer) {
  const view = new DataView(buffer);
  const boxes = childrenOf(view);
  const [[moov], moofs, data] = ['moov', 'moof', 'mdat'].map((name) => boxes.filter(({ type }) => type === name));
  const [[mvhd], [tkhd, secondTrack], [mdhd], [trex]] = ['mvhd', 'trak/tkhd', 'trak/mdia/mdhd', 'mvex/trex'].map(
    (path) => findAll(view, moov, path),
  );
  if (secondTrack || data[0].start < moofs[0].start || boxes.some(({ type }) => type === 'sidx'))
    throw new RangeError('the file is not a plain recording');

  const end = data[data.length - 1].end; // omits a trailing `mfra`, whose offsets would be wrong
  const fragments = moofs.map((moof, i) => ({
    ...timesOf(view, moof, view.getUint32(trex.body + 12)),
    bytes: (moofs[i + 1]?.start ?? end) - moof.start,
  }));
  const afterDates = (/** @type {Box} */ box) => box.body + 4 + 2 * timeBytes(view, box);
  const index = segmentIndex(view.getUint32(afterDates(tkhd)), view.getUint32(afterDates(mdhd)), fragments);
  // These durations must not include the fragments. Chromium writes that of the first one.
  for (const box of [mvhd, tkhd, mdhd])
    new Uint8Array(buffer, afterDates(box) + (box === tkhd ? 8 : 4), timeBytes(view, box)).fill(0);
  return [new Uint8Array(buffer, 0, moofs[0].start), index, new Uint8Array(buffer).subarray(moofs[0].start, end)];
}
