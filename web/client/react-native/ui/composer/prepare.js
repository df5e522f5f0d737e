// Turns what the user has picked into files for the outbox. Each function rejects with an error for the user.
import { newId } from '../../../id.js';
import { hasText } from '../../../metadata/bytes.js';
import { stripMetadata } from '../../../metadata/index.js';
import { truncate } from '../../../text.js';
import { isImage } from '../../../view/media/attachments.js';
import { sanitizeName } from '../../../view/names.js';
import { t } from '../../../view/texts.js';
import { acceptsType, checkFile } from './limits.js';

/**
 * @typedef {import('../index.js').LocalFile} LocalFile
 * @typedef {import('../index.js').Services & import('../index.js').OptionalServices} Services
 * @typedef {import('./types.js').ChosenFile} ChosenFile
 * @typedef {import('./types.js').FileLimits} FileLimits
 * @typedef {Omit<LocalFile, 'read' | 'size'> & {bytes: Uint8Array}} LoadedFile
 */

const NAME_MAX = 255;
const PHOTO_SIDE = 2560;
const THUMBNAIL_SIDE = 640;
const SMALL_BYTES = 150000; // an image up to this size is its own thumbnail
const PNG_COLOR_TYPE_AT = 25;
const PNG_OPAQUE_TYPES = [0, 2];

/** Returns the file with a name and a type that the server accepts. @param {LocalFile} file @returns {LocalFile} */
const normalized = (file) => ({
  uri: file.uri,
  name: truncate(sanitizeName(file.name ?? ''), NAME_MAX) || t.file,
  contentType: file.contentType?.split(';')[0].trim().toLowerCase() || 'application/octet-stream',
  size: file.size || undefined, // some providers report 0 for a size that they do not know
  width: file.width || undefined,
  height: file.height || undefined,
  read: () => file.read(),
});

/** @param {LocalFile} file @param {FileLimits} limits @returns {Promise<LoadedFile>} */
async function load({ read, size, ...file }, limits) {
  checkFile(limits, { ...file, size }); // a file that is too large must not reach the memory
  const content = await read();
  const bytes = 'buffer' in content ? content : new Uint8Array(content);
  checkFile(limits, { ...file, size: bytes.length });
  return { ...file, bytes };
}

/** Throws unless the photo is certain to have no location afterwards. @param {LoadedFile} photo */
function withoutLocation(photo) {
  if (hasText(photo.bytes, 0, 'GIF8') || hasText(photo.bytes, 0, 'BM')) return photo; // no camera's format
  try {
    const bytes = stripMetadata(photo.bytes);
    if (bytes !== photo.bytes) return { ...photo, bytes };
  } catch {
    // The photo is damaged, or has a camera's raw format.
  }
  throw new Error(t.notAPicture);
}

/**
 * Returns a GIF, or a PNG that can be transparent, if it is within the limits. A JPEG would stop the animation, or have
 * a black background.
 * @param {LocalFile} photo
 * @param {FileLimits} limits
 */
async function loadGraphic(photo, limits) {
  if (photo.contentType !== 'image/gif' && photo.contentType !== 'image/png') return undefined;
  const loaded = await load(photo, limits).catch(() => undefined);
  if (!loaded) return undefined;
  const hasAlpha = hasText(loaded.bytes, 1, 'PNG') && !PNG_OPAQUE_TYPES.includes(loaded.bytes[PNG_COLOR_TYPE_AT]);
  return hasAlpha || hasText(loaded.bytes, 0, 'GIF8') ? loaded : undefined;
}

/** @param {LoadedFile} file @param {LoadedFile} [small] @returns {ChosenFile} */
function chosen({ uri, ...file }, small) {
  const thumbnail = small && {
    bytes: small.bytes,
    contentType: small.contentType,
    width: small.width,
    height: small.height,
  };
  return {
    id: newId(),
    outgoing: { ...file, thumbnail },
    size: file.bytes.length,
    thumbnailSize: small?.bytes.length,
    previewUri: small?.uri ?? previewOf({ ...file, uri }),
  };
}

/** @param {{uri: string, contentType: string}} file */
const previewOf = ({ uri, contentType }) => (isImage({ ref: '', contentType }) ? uri : undefined);

/**
 * @param {LocalFile} picked @param {FileLimits} limits @param {boolean} acceptsUri
 * @returns {Promise<ChosenFile>}
 */
export async function prepareFile(picked, limits, acceptsUri) {
  const file = normalized(picked);
  const { read: _, size, ...description } = file;
  const mayHaveLocation = /^(video\/|image\/(?!svg|gif))/.test(file.contentType);
  if (!acceptsUri || !picked.fileUri || !size) return { ...chosen(await load(file, limits)), mayHaveLocation };
  checkFile(limits, file);
  const outgoing = { ...description, uri: picked.fileUri };
  return { id: newId(), outgoing, size, previewUri: previewOf(file), mayHaveLocation };
}

/**
 * Keeps a video's bytes out of the tray. The outbox removes the location again when it copies the file.
 * @param {ChosenFile} file @param {string | undefined} uri
 * @returns {ChosenFile}
 */
function leftOnDisk(file, uri) {
  if (!uri) return file;
  const { name, contentType, width, height, thumbnail } = file.outgoing;
  const outgoing = { name, contentType, width, height, thumbnail, uri, stripMetadata: !file.mayHaveLocation };
  return { ...file, outgoing };
}

/**
 * A video whose location cannot be removed is sent unchanged, and the tray warns of that.
 * @param {LocalFile} picked @param {FileLimits} limits @param {Services} services @param {boolean} acceptsUri
 * @returns {Promise<ChosenFile>}
 */
export async function prepareVideo(picked, limits, services, acceptsUri) {
  const uri = acceptsUri ? picked.fileUri : undefined;
  const video = await load(normalized(picked), limits);
  const poster = await services.video
    ?.poster?.(picked, { maxSide: THUMBNAIL_SIDE })
    .then((frame) => load(normalized(frame), limits))
    .then(withoutLocation)
    .catch(() => undefined);
  try {
    return leftOnDisk(chosen(withoutLocation(video), poster), uri);
  } catch {
    return leftOnDisk({ ...chosen(video, poster), mayHaveLocation: true }, uri);
  }
}

/**
 * @param {LocalFile} picked
 * @param {FileLimits} limits
 * @param {Services} services
 * @returns {Promise<ChosenFile>}
 */
export async function preparePhoto(picked, limits, services) {
  /** A photo that cannot be shrunk is sent in its original size. @param {LocalFile} photo @param {number} maxSide */
  async function shrink(photo, maxSide) {
    if (!services.shrink || !acceptsType(limits, 'image/jpeg')) return undefined;
    return services.shrink(photo, { maxSide }).catch(() => undefined);
  }

  const graphic = await loadGraphic(normalized(picked), limits);
  const source = (!graphic && (await shrink(picked, PHOTO_SIDE))) || picked;
  const photo = withoutLocation(graphic ?? (await load(normalized(source), limits)));
  const small = photo.bytes.length > SMALL_BYTES && (await shrink(source, THUMBNAIL_SIDE));
  if (!small) return chosen(photo);
  const thumbnail = load(normalized(small), limits).then(withoutLocation);
  return chosen(photo, await thumbnail.catch(() => undefined));
}
