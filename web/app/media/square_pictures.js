// Picks and crops the photos of users and groups. The elements load it on demand, with the info panel.
import { t } from '../../client/view/texts.js';
import { cropAndScale, dataUrlOf, encode, read } from './pictures.js';

/**
 * Opens the file picker for one image.
 * @returns {Promise<File>}
 */
export const pickImage = () =>
  new Promise((done) => {
    const input = Object.assign(document.createElement('input'), { type: 'file', accept: 'image/*' });
    input.onchange = () => input.files?.[0] && done(input.files[0]);
    input.click();
  });

/**
 * Returns the center square of the image.
 * @param {File} file
 * @param {number} to The side of the result, in px.
 * @returns {Promise<Blob>}
 */
export const cropSquare = (file, to) =>
  read(file, (bitmap, side) => /** @type {Promise<Blob>} */ (encode(cropAndScale(bitmap, [side, side], [to, to]))));

/** The sides to try, in px, and the server's limit on the length of the URL. */
export const SMALL_AVATAR = { sides: [64, 56, 48, 40, 32, 24], max: 1024 };
export const LARGE_AVATAR = { sides: [288, 224, 160, 96], max: 16384 };
const AVATAR_QUALITIES = [0.8, 0.65, 0.5, 0.3];

/**
 * Returns the center square as a data URL, at the first size and quality that fit.
 * @param {File} file
 * @param {typeof SMALL_AVATAR} format
 * @returns {Promise<string>}
 */
export const avatarDataUrl = (file, { sides, max }) =>
  read(file, async (bitmap, side) => {
    for (const to of sides) {
      const canvas = cropAndScale(bitmap, [side, side], [to, to]);
      for (const quality of AVATAR_QUALITIES) {
        const blob = await encode(canvas, quality);
        const address = blob ? await dataUrlOf(blob) : '';
        if (address && address.length <= max) return address;
      }
    }
    throw new Error(t.notAPicture);
  });
