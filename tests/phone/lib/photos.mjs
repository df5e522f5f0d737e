// Image files that have correct headers and metadata, but no real pixels. That is all that the bench decodes.
import { imageSize } from './native/image.mjs';

/** A photo with a location contains this text. */
export const LOCATION = 'GPS 48.8584 N 2.2945 E';

const bytesOf = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, 'latin1')));
const u16 = (value) => [(value >> 8) & 0xff, value & 0xff];
const u32 = (value) => [...u16(value >>> 16), ...u16(value)];
const segment = (marker, body) => bytesOf([0xff, marker], u16(body.length + 2), body);

const ORIENTATION_TAG = bytesOf([0x01, 0x12], u16(3), u32(1));

/** `width` and `height` are those before the rotation. `size` is that of the compressed data. */
export function jpeg({ width, height, orientation = 1, hasLocation = false, size = 100 }) {
  const exif = bytesOf('Exif\0\0MM\0*', u32(8), u16(1), ORIENTATION_TAG, u16(orientation), u16(0), u32(0), LOCATION);
  return bytesOf(
    [0xff, 0xd8],
    hasLocation || orientation > 1 ? segment(0xe1, exif) : [],
    segment(0xc0, bytesOf([8], u16(height), u16(width), [1, 1, 0x11, 0])),
    segment(0xda, bytesOf([1, 1, 0, 0, 63, 0])),
    Buffer.alloc(size, 1),
    [0xff, 0xd9],
  );
}

export function png({ width, height, hasAlpha = false }) {
  const chunk = (type, body) => bytesOf(u32(body.length), type, body, u32(0));
  return bytesOf(
    '\x89PNG\r\n\x1a\n',
    chunk('IHDR', bytesOf(u32(width), u32(height), [8, hasAlpha ? 6 : 2, 0, 0, 0])),
    chunk('tEXt', LOCATION),
    chunk('IDAT', Buffer.alloc(100)),
    chunk('IEND', []),
  );
}

export const gif = ({ width, height }) => bytesOf('GIF89a', u16(width).reverse(), u16(height).reverse(), ';');

export const heic = ({ width, height }) =>
  bytesOf(u32(16), 'ftypheic', u32(0), u32(20), 'ispe', u32(0), u32(width), u32(height), LOCATION);

/** The start of a sound file, as Android's recorder writes it. */
export const m4a = (size = 2000) => bytesOf(u32(16), 'ftypM4A ', u32(0), u32(8 + size), 'mdat', Buffer.alloc(size, 7));

export const box = (type, ...parts) => bytesOf(u32(8 + bytesOf(...parts).length), type, ...parts);

/** A video of exactly this size. As a camera does, it has `moov` at the end, with the location. */
export function mp4(size, fill = 7) {
  const [start, end] = [box('ftyp', 'mp42', u32(0)), box('moov', box('udta', LOCATION))];
  const bytes = Buffer.alloc(size, fill);
  bytesOf(start, u32(size - start.length - end.length), 'mdat').copy(bytes);
  end.copy(bytes, size - end.length);
  return bytes;
}

/** Returns true for MP4, QuickTime, WebM and Ogg. ExoPlayer recognizes them by their content. */
export const isMedia = (bytes) => /^(.{8}66747970|1a45dfa3|4f676753)/.test(bytes.toString('hex', 0, 8));

/** Returns the size of an image as it is displayed. */
export function uprightSize(bytes) {
  if (bytes.toString('latin1', 4, 12) === 'ftypheic') {
    const at = bytes.indexOf('ispe');
    return { width: bytes.readUInt32BE(at + 8), height: bytes.readUInt32BE(at + 12) };
  }
  const { width, height } = imageSize(bytes);
  const at = bytes.indexOf(ORIENTATION_TAG);
  const isTurned = at >= 0 && bytes.readUInt16BE(at + ORIENTATION_TAG.length) >= 5;
  return isTurned ? { width: height, height: width } : { width, height };
}
