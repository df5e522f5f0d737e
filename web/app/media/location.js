// Removes location metadata from a photo without recompressing it. A location can be in Exif, XMP, IPTC, a maker note
// or an appended video, so this module keeps only the parts that are needed to display the image. Does not use the DOM.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

const ORIENTATION_TAG = 0x0112;
const JPEG = { endOfImage: 0xd9, startOfScan: 0xda, app0: 0xe0, exif: 0xe1 };
/** The application segments that affect decoding and colors: marker -> identifier. */
const JPEG_KEPT = new Map([
  [0xe0, 'JFIF\0'],
  [0xe2, 'ICC_PROFILE'],
  [0xee, 'Adobe'],
]);
const PNG_KEPT = /^(IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|mDCV|cLLI|sBIT|bKGD|pHYs|acTL|fcTL|fdAT)$/;
const WEBP_KEPT = /^(VP8[ LX]|ALPH|ANIM|ANMF|ICCP)$/;
const WEBP_METADATA_FLAGS = 0x0c; // the bits of the VP8X chunk that announce Exif and XMP

const viewOf = (/** @type {Bytes} */ bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
/** @type {(bytes: Bytes, at: number, length: number) => string} */
const textAt = (bytes, at, length) => String.fromCharCode(...bytes.subarray(at, at + length));
/** @type {(bytes: Bytes, at: number, text: string) => boolean} */
const hasText = (bytes, at, text) => textAt(bytes, at, text.length) === text;

/**
 * Returns the orientation in an Exif block. 1 means upright.
 * @param {Bytes} exif
 */
function orientationOf(exif) {
  const view = viewOf(hasText(exif, 0, 'Exif\0') ? exif.subarray(6) : exif);
  const isLittle = view.getUint8(0) === 0x49;
  const directory = view.getUint32(4, isLittle);
  for (let i = 0; i < view.getUint16(directory, isLittle); i++) {
    const entry = directory + 2 + 12 * i;
    if (view.getUint16(entry, isLittle) === ORIENTATION_TAG) return view.getUint16(entry + 8, isLittle) || 1;
  }
  return 1;
}

/** Returns a JPEG segment with an Exif block that holds only the orientation. */
const orientationSegment = (/** @type {number} */ orientation) =>
  Uint8Array.from(
    `\xff\xe1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0${String.fromCharCode(orientation)}\0\0\0\0\0\0`,
    (character) => character.charCodeAt(0),
  );

/**
 * Returns the offset of the marker that ends the compressed data of a scan.
 * @param {Bytes} bytes
 * @param {number} from
 */
function endOfScan(bytes, from) {
  for (let at = bytes.indexOf(0xff, from); at >= 0; at = bytes.indexOf(0xff, at + 1)) {
    const isRestart = (bytes[at + 1] & 0xf8) === 0xd0;
    if (bytes[at + 1] !== 0 && !isRestart) return at;
  }
  return bytes.length;
}

/** @param {Bytes} bytes */
function cleanJpeg(bytes) {
  const parts = [bytes.subarray(0, 2)];
  for (let at = 2; bytes[at] === 0xff; ) {
    const marker = bytes[at + 1];
    if (marker === JPEG.endOfImage) return [...parts, bytes.subarray(at, at + 2)];
    if (marker === 0xff) {
      at++; // a fill byte
      continue;
    }
    let end = at + 2 + viewOf(bytes).getUint16(at + 2);
    if (marker === JPEG.startOfScan) end = endOfScan(bytes, end);
    const identifier = JPEG_KEPT.get(marker);
    if (marker < JPEG.app0 || (identifier && hasText(bytes, at + 4, identifier))) parts.push(bytes.subarray(at, end));
    if (marker === JPEG.exif && hasText(bytes, at + 4, 'Exif\0'))
      parts.push(orientationSegment(orientationOf(bytes.subarray(at + 4, end))));
    at = end;
  }
  return null;
}

/** @param {Bytes} bytes */
function cleanPng(bytes) {
  const parts = [bytes.subarray(0, 8)];
  for (let at = 8, type = ''; type !== 'IEND'; ) {
    const end = at + 12 + viewOf(bytes).getUint32(at);
    type = textAt(bytes, at + 4, 4);
    if (type === 'eXIf' && orientationOf(bytes.subarray(at + 8, end)) !== 1) return null;
    if (PNG_KEPT.test(type)) parts.push(bytes.subarray(at, end));
    at = end;
  }
  return parts;
}

/** @param {Bytes} bytes */
function cleanWebp(bytes) {
  const header = bytes.slice(0, 12);
  const chunks = [];
  for (let at = 12; at < 8 + viewOf(bytes).getUint32(4, true); ) {
    const size = viewOf(bytes).getUint32(at + 4, true);
    const type = textAt(bytes, at, 4);
    const chunk = bytes.slice(at, at + 8 + size + (size % 2));
    if (type === 'EXIF' && orientationOf(chunk.subarray(8)) !== 1) return null;
    if (type === 'VP8X') chunk[8] &= ~WEBP_METADATA_FLAGS;
    if (WEBP_KEPT.test(type)) chunks.push(chunk);
    at += 8 + size + (size % 2);
  }
  const size = chunks.reduce((sum, { length }) => sum + length, 4);
  viewOf(header).setUint32(4, size, true);
  return [header, ...chunks];
}

/**
 * Returns the byte ranges that, once concatenated, form the image without its metadata.
 * @param {Bytes} bytes
 * @returns {Bytes[] | null} Null if the caller must re-encode the image instead. That happens if the image has an
 *   unsupported format, is damaged, or would lose its orientation along with its metadata.
 */
export function withoutLocation(bytes) {
  try {
    if (hasText(bytes, 0, '\xff\xd8')) return cleanJpeg(bytes);
    if (hasText(bytes, 0, '\x89PNG')) return cleanPng(bytes);
    if (hasText(bytes, 0, 'RIFF') && hasText(bytes, 8, 'WEBP')) return cleanWebp(bytes);
    return hasText(bytes, 0, 'GIF8') || hasText(bytes, 0, 'BM') ? [bytes] : null; // cameras write neither format
  } catch (error) {
    if (error instanceof RangeError) return null; // an offset points outside the file
    throw error;
  }
}
