// The kinds of a message's files, and how to hand one to another app.
import { loadFile } from '../../../react/file_url.js';
import { isImage, isOwn } from '../../../view/media/attachments.js';

/**
 * @typedef {import('../../../index.js').Attachment} Attachment
 * @typedef {import('../../index.js').DownloadOptions} DownloadOptions
 * @typedef {import('../index.js').MessageFile} MessageFile
 */

/**
 * A file in the app's own storage is not loaded, because its sender could track the reader.
 * @param {MessageFile} file
 */
const isLoadable = (file) => !('ref' in file) || isOwn(file.ref);

/** @param {MessageFile} file */
export const isPhoto = (file) => isLoadable(file) && isImage(/** @type {Attachment} */ (file));

/** A playlist does not count, because a player would request the addresses in it. @param {MessageFile} file @param {string} kind */
export const isPlayable = (file, kind) =>
  isLoadable(file) &&
  Boolean(file.contentType?.startsWith(`${kind}/`)) &&
  !/mpegurl|scpls|dash/i.test(file.contentType ?? '');

/** Returns true for a file that `PhotoViewer` shows. @param {MessageFile} file @param {import('../index.js').OptionalServices} services */
export const isVisual = (file, { video }) => isPhoto(file) || (Boolean(video) && isPlayable(file, 'video'));

/**
 * @param {import('../../../index.js').Message} message
 * @param {MessageFile} file
 * @returns {import('../../../react/index.js').FileSource | undefined}
 */
export function sourceOf({ chat, seq }, file) {
  if (!('ref' in file)) return file;
  return seq > 0 && isOwn(file.ref) ? { chat, seq, attachment: file } : undefined;
}

/**
 * @param {import('../../../offline/index.js').Client} client
 * @param {import('../index.js').Services} services
 * @param {{chat: string, seq: number, attachment: Attachment}} source
 * @param {Pick<import('../index.js').FileToOpen, 'name' | 'purpose'> & {loaded?: string} & DownloadOptions} how `loaded` is
 *   the URL from useFile(), if the caller has one.
 */
export async function openFile(client, services, source, { name, purpose, loaded, ...download }) {
  const { chat, seq, attachment } = source;
  const contentType = attachment.contentType || 'application/octet-stream';
  if (!services.open?.byUri) {
    const dataUrl = loaded?.startsWith('data:') ? loaded : await client.fileDataUrl(chat, seq, attachment.ref);
    return services.open?.({ name, contentType, dataUrl });
  }
  if (loaded) return services.open.byUri({ name, contentType, uri: loaded, purpose });
  const { uri, release } = await loadFile(client, source, download);
  try {
    await services.open.byUri({ name, contentType, uri, purpose });
  } finally {
    release?.();
  }
}
