// Adds a duration and an index to a browser's WebM recording (RFC 9559). Does not use the DOM.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */
/** @typedef {{time: number, parts: Bytes[]}} Cluster */

const ID = {
  header: 0x1a45dfa3,
  segment: 0x18538067,
  info: 0x1549a966,
  timestampScale: 0x2ad7b1,
  muxingApp: 0x4d80,
  writingApp: 0x5741,
  duration: 0x4489,
  tracks: 0x1654ae6b,
  cluster: 0x1f43b675,
  timestamp: 0xe7,
  simpleBlock: 0xa3,
  blockGroup: 0xa0,
  cues: 0x1c53bb6b,
  cuePoint: 0xbb,
  cueTime: 0xb3,
  cueTrackPositions: 0xb7,
  cueTrack: 0xf7,
  cueClusterPosition: 0xf1,
};
/** A recorder does not know the sizes of most of these in advance, so their children are read as their siblings. */
const PARENTS = [ID.segment, ID.info, ID.cluster];
const SIZE_MARKER = 0x10000000; // of a size that takes 4 bytes

/** @param {Bytes} bytes */
const numberOf = (bytes) => bytes.reduce((sum, byte) => 256 * sum + byte, 0);
/** Returns the length of the variable-size integer that starts with this byte. @param {number} byte */
const lengthOf = (byte) => Math.clz32(byte) - 23;
/** @param {Bytes[]} parts */
const sizeOf = (parts) => parts.reduce((sum, { length }) => sum + length, 0);
/** @param {number} value */
const uint32 = (value) => Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);

/** @param {number} value */
function float64(value) {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setFloat64(0, value);
  return bytes;
}

/** @param {number} id @param {Bytes[]} parts */
const element = (id, parts) => [
  uint32(id).subarray(Math.clz32(id) >> 3),
  uint32(SIZE_MARKER + sizeOf(parts)),
  ...parts,
];

/** @param {Bytes} bytes */
function* elementsOf(bytes) {
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    const sizeAt = start + lengthOf(bytes[start]);
    const bodyAt = sizeAt + lengthOf(bytes[sizeAt]);
    const id = numberOf(bytes.subarray(start, sizeAt));
    const size = bytes.slice(sizeAt, bodyAt);
    size[0] &= 0xff >> size.length;
    end = bodyAt + (PARENTS.includes(id) ? 0 : numberOf(size));
    if (end > bytes.length) throw new RangeError('a WebM element is incomplete');
    yield { id, whole: bytes.subarray(start, end), body: bytes.subarray(bodyAt, end) };
  }
}

/** @param {Bytes} bytes */
function parse(bytes) {
  /** @type {Record<'header' | 'info' | 'tracks', Bytes[]>} */
  const { header, info, tracks } = { header: [], info: [], tracks: [] };
  /** @type {Cluster[]} */
  const clusters = [];
  let [track, previous, last] = [0, 0, 0]; // the times of the last two blocks
  for (const { id, whole, body } of elementsOf(bytes)) {
    const cluster = clusters[clusters.length - 1];
    if (id === ID.header) header.push(whole);
    else if ([ID.timestampScale, ID.muxingApp, ID.writingApp].includes(id)) info.push(whole);
    else if (id === ID.tracks) tracks.push(whole);
    else if (id === ID.timestamp) clusters.push({ time: numberOf(body), parts: [whole] });
    else if (id === ID.blockGroup || id === ID.simpleBlock) cluster.parts.push(whole);
    if (id === ID.simpleBlock) {
      track = body[0] & 0x7f;
      [previous, last] = [last, cluster.time + new DataView(body.buffer, body.byteOffset).getInt16(1)];
    }
  }
  if (header.length !== 1 || tracks.length !== 1 || !last) throw new RangeError('the file is not a WebM recording');
  const duration = last + (last - previous); // a block does not state its length
  return { header, info, tracks, track, duration, clusters: clusters.filter(({ parts }) => parts.length > 1) };
}

/** @param {number} time @param {number} track @param {number} position */
const cuePoint = (time, track, position) =>
  element(ID.cuePoint, [
    ...element(ID.cueTime, [uint32(time)]),
    ...element(ID.cueTrackPositions, [
      ...element(ID.cueTrack, [uint32(track)]),
      ...element(ID.cueClusterPosition, [uint32(position)]),
    ]),
  ]);

/**
 * Returns the parts of a recording with a cue for each cluster. The cues come first, which saves a player a request.
 * Throws if the file is damaged.
 * @param {ArrayBuffer} buffer A recording with one track.
 * @returns {BlobPart[]}
 */
export function indexWebm(buffer) {
  const { header, info, tracks, track, duration, clusters } = parse(new Uint8Array(buffer));
  const head = [...element(ID.info, [...info, ...element(ID.duration, [float64(duration)])]), ...tracks];
  const bodies = clusters.map(({ parts }) => element(ID.cluster, parts));
  const cuesFrom = (/** @type {number} */ first) => {
    let position = first;
    const points = clusters.flatMap(({ time }, i) => {
      const point = cuePoint(time, track, position);
      position += sizeOf(bodies[i]);
      return point;
    });
    return element(ID.cues, points);
  };
  const cues = cuesFrom(sizeOf(head) + sizeOf(cuesFrom(0))); // their size does not depend on the positions
  return [...header, ...element(ID.segment, [...head, ...cues, ...bodies.flat()])];
}
