// The icons, as rounded rectangles on a grid of 24 by 24. Views can draw those, so an app needs no font or SVG library.

/**
 * @typedef {object} Shape
 * @property {number} x The center.
 * @property {number} y
 * @property {number} width
 * @property {number} height
 * @property {number} radius
 * @property {number} [angle] In radians.
 * @property {boolean} [isOutline]
 */

export const GRID = 24;
export const STROKE = 2;

/** Lines with round ends through points. @param {number[]} points x, y, x, y and so on. @returns {Shape[]} */
function path(...points) {
  const lines = [];
  for (let i = 0; i + 3 < points.length; i += 2) {
    const [x1, y1, x2, y2] = points.slice(i);
    lines.push({
      x: (x1 + x2) / 2,
      y: (y1 + y2) / 2,
      width: Math.hypot(x2 - x1, y2 - y1) + STROKE,
      height: STROKE,
      radius: STROKE / 2,
      angle: Math.atan2(y2 - y1, x2 - x1),
    });
  }
  return lines;
}

/** @type {(left: number, top: number, right: number, bottom: number, radius?: number) => Shape} */
const box = (left, top, right, bottom, radius = 3) => ({
  x: (left + right) / 2,
  y: (top + bottom) / 2,
  width: right - left + STROKE,
  height: bottom - top + STROKE,
  radius,
  isOutline: true,
});

/** @type {(x: number, y: number, radius: number) => Shape} */
const ring = (x, y, radius) => box(x - radius, y - radius, x + radius, y + radius, radius + STROKE / 2);

/** @type {(x: number, y: number, radius: number) => Shape} */
const dot = (x, y, radius) => ({ x, y, width: 2 * radius, height: 2 * radius, radius });

const SPEAKER = path(11, 5, 6, 9, 2, 9, 2, 15, 6, 15, 11, 19, 11, 5);

export const SHAPES = {
  alert: [ring(12, 12, 9), ...path(12, 7.5, 12, 12.5), dot(12, 16.25, 1.25)],
  archive: [box(3, 4, 21, 8, 2), ...path(5, 9, 5, 20, 19, 20, 19, 9), ...path(10, 13, 14, 13)],
  back: path(15, 5, 8, 12, 15, 19),
  block: [ring(12, 12, 9), ...path(6, 6, 18, 18)],
  camera: [box(3, 7, 21, 20), ring(12, 13.5, 3), ...path(8, 7, 9.5, 4, 14.5, 4, 16, 7)],
  check: path(5, 12.5, 9.5, 17, 19, 7),
  clock: [ring(12, 12, 9), ...path(12, 7, 12, 12, 15.5, 14)],
  close: [...path(6, 6, 18, 18), ...path(18, 6, 6, 18)],
  copy: [box(9, 9, 20, 20), ...path(5, 15, 4, 14, 4, 5, 5, 4, 14, 4, 15, 5)],
  doubleCheck: [...path(1.5, 12.5, 6, 17, 15.5, 7), ...path(12, 16, 13, 17, 22.5, 7)],
  down: path(5, 9, 12, 16, 19, 9),
  edit: [...path(4, 20, 5, 15, 16, 4, 20, 8, 9, 19, 4, 20), ...path(13.5, 6.5, 17.5, 10.5)],
  file: [...path(14, 3, 5, 3, 5, 21, 19, 21, 19, 8, 14, 3), ...path(13, 4, 13, 9, 18, 9)],
  flag: path(5, 21, 5, 4, 19, 4, 16, 9, 19, 14, 5, 14),
  forward: path(9, 5, 16, 12, 9, 19),
  leave: [...path(10, 4, 4, 4, 4, 20, 10, 20), ...path(10, 12, 21, 12), ...path(17, 8, 21, 12, 17, 16)],
  list: [...path(5, 6, 19, 6), ...path(5, 12, 19, 12), ...path(5, 18, 19, 18)],
  lock: [box(5, 11, 19, 21), ...path(8, 11, 8, 7, 9, 4.5, 11, 3.25, 13, 3.25, 15, 4.5, 16, 7, 16, 11)],
  microphone: [box(9, 3, 15, 14, 4), ...path(5, 11, 6, 15, 9, 17.5, 15, 17.5, 18, 15, 19, 11), ...path(12, 18, 12, 22)],
  more: [dot(12, 5, 2), dot(12, 12, 2), dot(12, 19, 2)],
  muted: [...SPEAKER, ...path(16, 9, 22, 15), ...path(22, 9, 16, 15)],
  passOn: [...path(15, 6, 20, 11, 15, 16), ...path(20, 11, 9, 11, 5.5, 12.5, 4, 16, 4, 18)],
  pause: [8, 16].map((x) => ({ x, y: 12, width: 4, height: 16, radius: 1 })),
  people: [
    ring(9, 8, 3.5),
    ...path(2, 20, 2.5, 17.5, 5, 15.5, 13, 15.5, 15.5, 17.5, 16, 20),
    ...path(16.5, 4.75, 18.5, 6.5, 18.5, 9.5, 16.5, 11.25),
    ...path(19.5, 15.75, 21.5, 17.5, 22, 20),
  ],
  person: [ring(12, 7.5, 4), ...path(5, 21, 5.5, 18, 8.5, 15.5, 15.5, 15.5, 18.5, 18, 19, 21)],
  photo: [box(3, 4, 21, 20, 4), dot(8.5, 9.5, 1.75), ...path(7, 19.5, 15, 11.5, 20.5, 17)],
  pin: [...path(7.5, 3, 16.5, 3), ...path(9, 3, 9, 10, 5.5, 15, 18.5, 15, 15, 10, 15, 3), ...path(12, 15, 12, 22)],
  play: path(8, 5, 19, 12, 8, 19, 8, 5),
  plus: [...path(12, 5, 12, 19), ...path(5, 12, 19, 12)],
  poll: [...path(6, 20, 6, 11), ...path(12, 20, 12, 4), ...path(18, 20, 18, 15)],
  reply: [...path(9, 6, 4, 11, 9, 16), ...path(4, 11, 15, 11, 18.5, 12.5, 20, 16, 20, 18)],
  search: [ring(10.5, 10.5, 6.5), ...path(15.5, 15.5, 20.5, 20.5)],
  send: [...path(12, 19, 12, 5), ...path(6, 11, 12, 5, 18, 11)],
  share: [...path(12, 15, 12, 3), ...path(8, 7, 12, 3, 16, 7), ...path(5, 12, 5, 21, 19, 21, 19, 12)],
  stop: [{ x: 12, y: 12, width: 12, height: 12, radius: 2 }],
  thread: [...path(3, 21, 3, 4, 21, 4, 21, 17, 7, 17, 3, 21), ...path(8, 8.5, 16, 8.5), ...path(8, 12.5, 13, 12.5)],
  timer: [ring(12, 14, 8), ...path(9.5, 2, 14.5, 2), ...path(12, 14, 15, 11)],
  trash: [...path(4, 7, 20, 7), ...path(6, 7, 7, 21, 17, 21, 18, 7), ...path(9, 7, 9, 3, 15, 3, 15, 7)],
  unmuted: [...SPEAKER, ...path(15.5, 9, 16.5, 12, 15.5, 15), ...path(19, 6, 21, 10, 21, 14, 19, 18)],
  up: path(5, 15, 12, 8, 19, 15),
  video: [box(2, 6, 16, 18), ...path(16, 11, 22, 7.5, 22, 16.5, 16, 13)],
};

/** The icons that point along the direction of reading. */
export const MIRRORED = ['back', 'forward', 'leave', 'passOn', 'reply', 'thread'];
