// Blanking a video on the disk must have the same result as stripMetadata() in memory.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { blankBoxes, findMetadata } from '../../web/client/metadata/in_place.js';
import { stripMetadata } from '../../web/client/metadata/index.js';

const VECTORS = 'sdk/conformance/vectors';
const PLACE = '+48.8584+002.2945/';

const joined = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part, 'latin1')));
function box(type, ...parts) {
  const bytes = joined('\0\0\0\0', type, ...parts);
  bytes.writeUInt32BE(bytes.length);
  return bytes;
}
const FTYP = box('ftyp', 'mp42');
const MDAT = box('mdat', 'frames');
const MOOV = box('moov', box('mvhd', 'x'), box('trak', box('tkhd', 'x'), box('meta', PLACE)), box('udta', PLACE));
const LAYOUTS = {
  'moov at the start': joined(FTYP, MOOV, MDAT),
  'moov at the end': joined(FTYP, MDAT, MOOV),
  'a trailer': joined(FTYP, MDAT, MOOV, '\xff\xff\xff\xffSEFH', PLACE),
  'a size of 64 bits': joined(FTYP, '\0\0\0\x01mdat\0\0\0\0\0\0\0\x12ab', MOOV),
  'a last box without a size': joined(FTYP, MOOV, MDAT, '\0\0\0\0uuid', PLACE),
};

function inPlace(bytes) {
  const copy = new Uint8Array(bytes);
  const read = (at, length) => copy.slice(at, at + length);
  const file = { size: copy.length, read, write: (at, part) => copy.set(part, at) };
  const found = findMetadata(file);
  if (found === 'photo') return stripMetadata(copy);
  if (found !== 'unknown') blankBoxes(file, found);
  return copy;
}

function outcome(clean, bytes) {
  try {
    return Buffer.from(clean(bytes)).toString('hex');
  } catch (error) {
    return `${error.name}: ${error.message}`;
  }
}
const assertSame = (bytes, name) => assert.equal(outcome(inPlace, bytes), outcome(stripMetadata, bytes), name);

for (const [name, bytes] of Object.entries(LAYOUTS)) {
  test(`a video with ${name} loses its location, and each damage has the same result as in memory`, () => {
    assert.ok(!Buffer.from(inPlace(bytes)).includes(PLACE));
    for (let at = 0; at <= bytes.length; at++) {
      assertSame(bytes.subarray(0, at), `cut at ${at}`);
      for (const value of [0, 1, 9, 255])
        assertSame(Buffer.from(bytes).fill(value, Math.max(0, at - 1), at), `at ${at}`);
    }
  });
}

test('the shared vectors have the same result as in memory', () => {
  const names = readdirSync(VECTORS).filter((name) => !name.endsWith('.json'));
  assert.ok(names.includes('video.mov'));
  for (const name of names) assertSame(readFileSync(`${VECTORS}/${name}`), name);
});

test('a long trailer, or too many boxes, count as damage', () => {
  const trailer = Buffer.alloc(65537, 255);
  assert.throws(() => inPlace(joined(FTYP, MDAT, MOOV, trailer)), /damaged/);
  assertSame(joined(FTYP, MDAT, MOOV, trailer.subarray(1)));
  assert.throws(() => inPlace(Buffer.alloc(8 * 50_001, box('mdat'))), /damaged/);
});
