// The size and the poster of a video, as the web app and the phone screens share them.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { videoSize, withRoomForThumbnail } from '../../web/client/view/media/posters.js';

const size = (width, height) => ({ width, height });

test('a poster gives a video its orientation, or its size if it has none', () => {
  assert.deepEqual(videoSize(size(1920, 1080), size(360, 640)), size(1080, 1920));
  assert.deepEqual(videoSize(size(1920, 1080), size(640, 360)), size(1920, 1080));
  assert.deepEqual(videoSize(size(1920, 1080), size(640, 640)), size(1920, 1080));
  assert.deepEqual(videoSize(size(1920, 1080)), size(1920, 1080));
  assert.deepEqual(videoSize({}, size(360, 640)), size(360, 640));
  assert.deepEqual(videoSize({}), size(undefined, undefined));
});

test('posters take the free attachments before the thumbnails of photos', () => {
  const fitting = (names) =>
    withRoomForThumbnail(
      names.split(' '),
      (name) => name[0] !== 'd',
      (name) => name[0] === 'p',
    ).join(' ');
  assert.equal(fitting('p1 d1 v1'), 'v1 p1');
  assert.equal(fitting('p1 p2 p3 p4 d1 v1 v2'), 'v1 v2 p1');
  assert.equal(fitting('p1 p2 p3 p4 p5 p6 p7 p8 p9 v1'), '');
});
