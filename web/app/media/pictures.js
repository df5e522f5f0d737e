// Resizes images in the browser. Creates thumbnails of sent images, so that recipients need not download the original.
import { importModule, OnDemand } from '../text/on_demand.js';
import { t } from '../../client/view/texts.js';
import { videoModule } from './players.js';

/**
 * An image or video to send. `small` is its thumbnail or poster, absent if the image is already small. `smallSize` is
 * that of a poster. `address` is the data URL of the local preview.
 * @typedef {{width: number, height: number, small?: Blob, smallSize?: {width: number, height: number}, address:
 *   string}} Picture
 */

const SIDE = 640; // longest side of a thumbnail, in px
const SMALL_BYTES = 150000; // images up to this size get no thumbnail
const READ_MAX = 80000000; // images over this many bytes are sent without being decoded

/**
 * @param {Blob} blob
 * @returns {Promise<string>}
 */
export const dataUrlOf = (blob) =>
  new Promise((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(String(reader.result));
    reader.onerror = () => fail(reader.error);
    reader.readAsDataURL(blob);
  });

/**
 * Crops the center of the bitmap and scales it onto a new canvas.
 * @param {ImageBitmap} bitmap
 * @param {number[]} part Width and height of the crop.
 * @param {number[]} size Width and height of the result.
 */
export function cropAndScale(bitmap, part, size) {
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

/**
 * @param {HTMLCanvasElement} canvas
 * @param {number} [quality]
 * @returns {Promise<Blob | null>}
 */
export async function encode(canvas, quality = 0.8) {
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'));
  const made = (/** @type {string} */ type) =>
    new Promise((/** @type {(blob: Blob | null) => void} */ done) => canvas.toBlob(done, type, quality));
  const webp = await made('image/webp');
  if (webp?.type === 'image/webp') return webp;
  // Paint a white background behind the image. Safari cannot encode WebP, and its fallback, JPEG, has no transparency.
  context.globalCompositeOperation = 'destination-over';
  context.fillStyle = '#fff';
  context.fillRect(0, 0, canvas.width, canvas.height);
  return made('image/jpeg');
}

/** @param {ImageBitmap} bitmap */
function shrink(bitmap) {
  const { width, height } = bitmap;
  const scale = Math.min(1, SIDE / Math.max(width, height));
  return encode(cropAndScale(bitmap, [width, height], [width * scale, height * scale]));
}

/**
 * Decodes the image and calls `make` with the bitmap and the length of its shorter side.
 * @template T
 * @param {File} file
 * @param {(bitmap: ImageBitmap, side: number) => Promise<T>} make
 */
export async function read(file, make) {
  const bitmap = await createImageBitmap(file).catch(() => {
    throw new Error(t.notAPicture);
  });
  const made = await make(bitmap, Math.min(bitmap.width, bitmap.height));
  bitmap.close();
  return made;
}

// ---- images in messages ----

/**
 * @param {File} file
 * @returns {Promise<Picture | null>} Null if the file is not an image or video that the browser can decode, or is too
 *   large to decode.
 */
export async function prepareImage(file) {
  if (file.type.startsWith('video/')) return (await videoModule.load())?.prepareVideo(file) ?? null;
  if (!file.type.startsWith('image/') || file.size > READ_MAX) return null;
  const bitmap = await createImageBitmap(file).catch(() => null);
  if (!bitmap) return null;
  const { width, height } = bitmap;
  const small = file.size > SMALL_BYTES ? await shrink(bitmap) : null;
  bitmap.close();
  const shown = small ?? file;
  return { width, height, ...(small && { small }), address: await dataUrlOf(shown) };
}

const PHOTO_QUALITY = 0.92;
/** @type {OnDemand<typeof import('./location.js')>} */
const cleaner = new OnDemand((query) => importModule(() => import('./location.js'), query));

/**
 * Returns a copy of the photo or video without location metadata. If location.js fails to load, or has no result that
 * every browser can show, a photo is re-encoded instead.
 * @param {File} file
 * @returns {Promise<Blob | null>} Null if neither is possible.
 */
export async function privateCopy(file) {
  const { copy = null, isPortable } = (await (await cleaner.load())?.withoutLocation(file).catch(() => {})) ?? {};
  if (isPortable || !file.type.startsWith('image/')) return copy;
  return read(file, (bitmap) => {
    const size = [bitmap.width, bitmap.height];
    return encode(cropAndScale(bitmap, size, size), PHOTO_QUALITY);
  }).catch(() => copy);
}
