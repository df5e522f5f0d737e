// Moves files into a composer's tray, and from there into a message.
import { fromChunks, MEMORY_BYTES_MAX } from '../../../offline/copies.js';
import { formatSize } from '../../../view/format.js';
import { isImage } from '../../../view/media/attachments.js';
import { voiceOf } from '../../../view/media/metadata.js';
import { FILES_MAX, withRoomForThumbnail } from '../../../view/media/posters.js';
import { sanitizeName } from '../../../view/names.js';
import { problemOf } from '../overlay/problem.js';
import { hasFileStore } from '../viewer.js';

/**
 * @typedef {import('../../../index.js').Pending} Pending
 * @typedef {import('../../../offline/index.js').Client} Client
 * @typedef {import('../internal.js').AllTexts} AllTexts
 * @typedef {import('./store.js').Store<import('./types.js').Extras>} ExtrasStore
 * @typedef {import('./types.js').ChosenFile} ChosenFile
 */

/** Returns the size that counts towards a message's limit. @param {ChosenFile[]} files @param {boolean} isEncrypted */
function limitedBytesOf(files, isEncrypted) {
  const sizeOf = (/** @type {ChosenFile} */ { outgoing, size, thumbnailSize = 0 }) =>
    thumbnailSize + (isEncrypted || 'bytes' in outgoing ? size : 0);
  return files.reduce((sum, file) => sum + sizeOf(file), 0);
}

/**
 * Adds files one at a time, because decoding a photo takes much memory. A file that fails does not stop the others.
 * @param {ExtrasStore} extras
 * @param {(() => Promise<ChosenFile>)[]} preparations
 * @param {AllTexts} t
 * @returns {Promise<string>} Why files were left out, or ''.
 */
export async function addFiles(extras, preparations, t, isEncrypted = false) {
  /** @type {Set<string>} */
  const problems = new Set();
  extras.set({ preparing: extras.state.preparing + 1 });
  for (const prepare of preparations) {
    try {
      const file = extras.state.files.length < FILES_MAX && (await prepare());
      // Another selection may have filled the tray meanwhile.
      if (!file || extras.state.files.length >= FILES_MAX) throw new Error(t.filesMax(FILES_MAX));
      const files = [...extras.state.files, file];
      if (limitedBytesOf(files, isEncrypted) > MEMORY_BYTES_MAX)
        throw new Error(t.filesTooBig(formatSize(MEMORY_BYTES_MAX)));
      extras.set({ files });
    } catch (error) {
      problems.add(problemOf(error));
    }
  }
  extras.set({ preparing: extras.state.preparing - 1 });
  return [...problems].join(' ');
}

/**
 * Returns the functions that read the files of a rejected message from the outbox.
 * @param {Client} client
 * @param {Pending} rejected
 * @param {Promise<void>} released The files stay until then, even if the user discards the message.
 * @returns {(() => Promise<ChosenFile>)[]}
 */
export function filesOfRejected(client, { files = [], fields }, released) {
  /** @param {(typeof files)[number]} file */
  async function read({ id, contentType, width, height }) {
    if (hasFileStore(client)) {
      const { uri, release } = await client.localFile({ id });
      released.then(release);
      return { url: uri, content: { uri, contentType, width, height } };
    }
    const url = await client.pendingFileUrl(id);
    return { url, content: { bytes: fromChunks([url.slice(url.indexOf(',') + 1)]), contentType, width, height } };
  }

  return files.flatMap((file, index) => {
    if (file.preview) return [];
    const next = files[index + 1];
    return async () => {
      const full = await read(file);
      const small = next?.preview ? await read(next) : undefined;
      return {
        id: file.id,
        outgoing: /** @type {ChosenFile['outgoing']} */ ({
          ...full.content,
          name: sanitizeName(file.name ?? ''),
          thumbnail: small?.content,
        }),
        size: file.size ?? 0,
        thumbnailSize: small && next.size,
        voice: voiceOf({ metadata: fields.metadata, attachments: [{ ...file, ref: '' }] }),
        previewUri: isImage({ ...file, ref: '' }) ? (small ?? full).url : small?.url,
      };
    };
  });
}

/** Thumbnails count as attachments, so some files may go without one. @param {ChosenFile[]} files */
export function outgoingFiles(files) {
  const withThumbnail = withRoomForThumbnail(
    files,
    ({ outgoing }) => outgoing.thumbnail,
    ({ outgoing }) => isImage({ ...outgoing, ref: '' }),
  );
  return files.map((file) =>
    withThumbnail.includes(file) ? file.outgoing : { ...file.outgoing, thumbnail: undefined },
  );
}
