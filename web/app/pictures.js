// Small pictures for the conversation: made here before a picture is sent, so that nobody has to load a large one to see it.
import { t } from './texts.js';

/** small: absent if the picture is small itself; address: of what is shown here. @typedef {{width: number, height: number, small?: Blob, address: string}} Picture */

const SIDE = 640; // px of the longer side
const SMALL_BYTES = 150000; // a picture with less needs no other
const READ_MAX = 80000000; // bytes; a larger one is only sent

/** @param {Blob} blob @returns {Promise<string>} */
const addressOf = (blob) =>
  new Promise((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result));
    reader.onerror = () => fail(reader.error);
    reader.readAsDataURL(blob);
  });

/** A part of it, from its middle, in this size. @param {ImageBitmap} bitmap @param {number[]} part width and height @param {number[]} size */
function drawn(bitmap, part, size) {
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = size.map((side) => Math.max(1, Math.round(side)));
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  context.imageSmoothingQuality = 'high';
  context.drawImage(
    bitmap,
    (bitmap.width - part[0]) / 2,
    (bitmap.height - part[1]) / 2,
    part[0],
    part[1],
    0,
    0,
    canvas.width,
    canvas.height,
  );
  return canvas;
}

/** @param {HTMLCanvasElement} canvas @param {number} [quality] @returns {Promise<Blob | null>} */
async function packed(canvas, quality = 0.8) {
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  const made = (/** @type {string} */ type) =>
    new Promise((/** @type {(blob: Blob | null) => void} */ done) => canvas.toBlob(done, type, quality));
  const webp = await made('image/webp');
  if (webp?.type === 'image/webp') return webp;
  context.globalCompositeOperation = 'destination-over'; // Safari makes no WebP, and a JPEG has no transparency
  context.fillStyle = '#fff';
  context.fillRect(0, 0, canvas.width, canvas.height);
  return made('image/jpeg');
}

/** @param {ImageBitmap} bitmap */
function shrink(bitmap) {
  const { width, height } = bitmap;
  const scale = Math.min(1, SIDE / Math.max(width, height));
  return packed(drawn(bitmap, [width, height], [width * scale, height * scale]));
}

// ---- pictures of people and groups ----

/** One picture that somebody chooses. @returns {Promise<File>} */
export const askForPicture = () =>
  new Promise((done) => {
    const input = Object.assign(document.createElement('input'), { type: 'file', accept: 'image/*' });
    input.onchange = () => input.files?.[0] && done(input.files[0]);
    input.click();
  });

/** @param {File} file @param {(bitmap: ImageBitmap, side: number) => Promise<any>} make side: of the largest square in it */
async function read(file, make) {
  const bitmap = await createImageBitmap(file).catch(() => {
    throw new Error(t.notAPicture);
  });
  const made = await make(bitmap, Math.min(bitmap.width, bitmap.height));
  bitmap.close();
  return made;
}

/** The square in its middle. @param {File} file @param {number} to px @returns {Promise<Blob>} */
export const squareOf = (file, to) => read(file, (bitmap, side) => packed(drawn(bitmap, [side, side], [to, to])));

const TINY = [64, 56, 48, 40, 32, 24]; // px
const TINY_QUALITIES = [0.7, 0.5, 0.3];
const TINY_MAX = 1024; // characters of an address in the directory

/** The same as an address that has all of it. @param {File} file @returns {Promise<string>} */
export const tinyOf = (file) =>
  read(file, async (bitmap, side) => {
    for (const to of TINY) {
      for (const quality of TINY_QUALITIES) {
        const blob = await packed(drawn(bitmap, [side, side], [to, to]), quality);
        const address = blob ? await addressOf(blob) : '';
        if (address && address.length <= TINY_MAX) return address;
      }
    }
    throw new Error(t.notAPicture);
  });

// ---- pictures in messages ----

/** @param {File} file @returns {Promise<Picture | null>} null: it is none that browsers show */
export async function pictureOf(file) {
  if (!file.type.startsWith('image/') || file.size > READ_MAX) return null;
  const bitmap = await createImageBitmap(file).catch(() => null);
  if (!bitmap) return null;
  const { width, height } = bitmap;
  const small = file.size > SMALL_BYTES ? await shrink(bitmap) : null;
  bitmap.close();
  const shown = small ?? file;
  return { width, height, ...(small && { small }), address: await addressOf(shown) };
}
