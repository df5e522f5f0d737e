import { ImageManipulator, SaveFormat } from 'expo-image-manipulator';
import { stemOf } from './names.js';
import { platform } from './platform.js';

const QUALITY = 0.8;

/**
 * Decodes a photo at a reduced size. At its full size, one of 50 megapixels takes 200 MB.
 * @param {Parameters<typeof ImageManipulator.manipulate>[0]} source @param {number} maxSide
 */
function decode(source, maxSide) {
  try {
    return ImageManipulator.manipulate(source, { maxWidth: maxSide, maxHeight: maxSide });
  } catch {
    return ImageManipulator.manipulate(source); // Expo 57 rejects a second argument
  }
}

/**
 * Decoding applies the photo's orientation, and encoding writes no metadata. The size comes from the decoded image,
 * because a picker may report none, or that before the rotation.
 * @param {Parameters<typeof ImageManipulator.manipulate>[0]} source A URI, or a decoded image.
 * @param {string} sourceName
 * @param {number} maxSide
 * @returns {Promise<import('../ui/index.js').LocalFile>}
 */
export async function toJpeg(source, sourceName, maxSide) {
  const context = decode(source, maxSide);
  /** @type {import('expo-image-manipulator').ImageRef | undefined} */
  let image;
  try {
    image = await context.renderAsync();
    const scale = maxSide / Math.max(image.width, image.height);
    if (scale < 1) {
      // Given one side, Android rounds the other down, and fails on 0.
      const scaled = (/** @type {number} */ side) => Math.max(1, Math.round(side * scale));
      const original = image;
      image = await context.resize({ width: scaled(image.width), height: scaled(image.height) }).renderAsync();
      original.release();
    }
    const { uri, width, height } = await image.saveAsync({ format: SaveFormat.JPEG, compress: QUALITY });
    const name = `${stemOf(sourceName)}.jpg`;
    return { ...(await platform.adopt(uri)), name, contentType: 'image/jpeg', width, height };
  } finally {
    // A decoded photo takes about 50 MB, which the garbage collector would free too late.
    image?.release();
    context.release();
  }
}

/** @type {Required<import('../ui/index.js').Services>['shrink']} */
export const shrink = ({ uri, name }, { maxSide }) => toJpeg(uri, name, maxSide);
