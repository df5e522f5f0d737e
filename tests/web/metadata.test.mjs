// Tests @parley/client/metadata with unusual and damaged files. The conformance scenarios have real ones, and
// media.test.mjs checks that browsers can decode the result.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { stripMetadata } from '../../web/client/metadata/index.js';
import { exif, jpegSegment, PLACE, pngChunk, webpChunk } from './photos.mjs';

const join = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, 'latin1')));
function clean(bytes) {
  try {
    return Buffer.from(stripMetadata(bytes));
  } catch (error) {
    assert.equal(error.name, 'invalid', error.stack);
    return null;
  }
}
const vector = (name) => readFileSync(`sdk/conformance/vectors/${name}`);

const profile = jpegSegment(0xe2, 'ICC_PROFILE\0colors');
const scan = join(jpegSegment(0xda, 'scan'), 'a\xff\0b\xff\xd1c');
const jpeg = join(
  '\xff\xd8',
  jpegSegment(0xe1, join('Exif\0\0', exif(6))),
  jpegSegment(0xe1, `http://ns.adobe.com/xap/1.0/\0${PLACE}`),
  jpegSegment(0xe2, `MPF\0${PLACE}`),
  profile,
  scan,
  jpegSegment(0xfe, PLACE),
  scan,
  `\xff\xff\xd9an appended video ${PLACE}`,
);
const png = (...chunks) => join('\x89PNG\r\n\x1a\n', pngChunk('IHDR', 'h'), ...chunks, pngChunk('IEND', ''));
function webp(flags, ...chunks) {
  const file = join('RIFF....WEBP', webpChunk('VP8X', Buffer.of(flags, 0)), webpChunk('VP8 ', 'odd'), ...chunks);
  file.writeUInt32LE(file.length - 8, 4);
  return file;
}

test('a JPEG keeps only its image data, color profile and orientation', () => {
  const orientation = 'Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0';
  assert.deepEqual(clean(jpeg), join('\xff\xd8', jpegSegment(0xe1, orientation), profile, scan, scan, '\xff\xff\xd9'));
});

test('PNG and WebP lose their Exif and text chunks', () => {
  const data = pngChunk('IDAT', 'pixels');
  assert.deepEqual(clean(png(pngChunk('eXIf', exif(1)), data, pngChunk('iTXt', PLACE))), png(data));
  assert.deepEqual(clean(webp(0x1c, webpChunk('EXIF', exif(1)), webpChunk('XMP ', PLACE))), webp(0x10));
});

test('a damaged file is cleaned or rejected, and the argument is never modified', () => {
  for (const name of ['progressive.jpg', 'rotated.png', 'rotated.webp', 'photo.heic', 'video.mov']) {
    const file = vector(name);
    for (let at = 0; at < 900; at++)
      for (const value of [0, 0xff]) {
        const original = file[at];
        file[at] = value;
        clean(file);
        file[at] = original;
      }
    assert.ok(file.equals(vector(name)), name);
  }
});

test('a box with a 64-bit size, or one that extends to the end of the file, is emptied', () => {
  const start = '\0\0\0\x08ftyp';
  const large = (type, body) => join(`\0\0\0\x01${type}\0\0\0\0\0\0\0\x14`, body);
  assert.deepEqual(
    clean(join(start, large('uuid', 'here'), '\0\0\0\0sefdhere')),
    join(start, large('free', '\0\0\0\0'), '\0\0\0\0free\0\0\0\0'),
  );
});

test('zeros between the segments of a JPEG are dropped', () => {
  assert.deepEqual(clean(join('\xff\xd8', profile, '\0\0\0', scan)), join('\xff\xd8', profile, scan));
});

test('a trailer that is not a box is emptied', () => {
  const trailer = `LIVE_1234 ${PLACE}`;
  for (const [name, cleanName] of [
    ['photo.heic', 'photo.clean.heic'],
    ['video.mp4', 'video.clean.mp4'],
  ]) {
    const empty = '\0\0\0\0free'.padEnd(trailer.length, '\0');
    assert.deepEqual(clean(join(vector(name), trailer)), join(vector(cleanName), empty));
  }
});

test('a truncated file never keeps its location', () => {
  for (const file of [
    jpeg,
    png(pngChunk('eXIf', exif(1))),
    webp(8, webpChunk('EXIF', exif(1)), webpChunk('XMP ', PLACE)),
  ])
    for (let length = 0; length <= file.length; length++) assert.ok(!clean(file.subarray(0, length))?.includes(PLACE));
});
