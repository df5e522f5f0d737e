// Builds the metadata blocks of JPEG, PNG and WebP files.
import { gzipSync } from 'node:zlib';

// Node 18 has no zlib.crc32(), but the gzip trailer starts with the same checksum.
const crc32 = (bytes) => gzipSync(bytes).subarray(-8).readUInt32LE();

/** Marks location data, so that tests can search for it. */
export const PLACE = '48.8584N 2.2945E';

const bytesOf = (data) => Buffer.from(data, 'latin1');

/** Returns little-endian Exif data with an orientation and a GPS directory that contains PLACE. */
export function exif(orientation) {
  const head = Buffer.alloc(56);
  const entry = (at, tag, type, count, value) => {
    head.writeUInt16LE(tag, at);
    head.writeUInt16LE(type, at + 2);
    head.writeUInt32LE(count, at + 4);
    head.writeUInt32LE(value, at + 8);
  };
  head.write('II*\0\x08\0\0\0\x02\0', 'latin1');
  entry(10, 0x0112, 3, 1, orientation);
  entry(22, 0x8825, 4, 1, 38); // the offset of the GPS directory
  head.writeUInt16LE(1, 38);
  entry(40, 0x001c, 7, PLACE.length, head.length); // GPSAreaInformation
  return Buffer.concat([head, bytesOf(PLACE)]);
}

export function jpegSegment(marker, data) {
  const head = Buffer.of(0xff, marker, 0, 0);
  head.writeUInt16BE(data.length + 2, 2);
  return Buffer.concat([head, bytesOf(data)]);
}

export function pngChunk(type, data) {
  const chunk = Buffer.concat([Buffer.alloc(4), bytesOf(type), bytesOf(data), Buffer.alloc(4)]);
  chunk.writeUInt32BE(data.length);
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
  return chunk;
}

export function webpChunk(type, data) {
  const chunk = Buffer.concat([bytesOf(type), Buffer.alloc(4), bytesOf(data), Buffer.alloc(data.length % 2)]);
  chunk.writeUInt32LE(data.length, 4);
  return chunk;
}
