// Limits the images that bubbles load without a tap, because they cost data and memory.
import { loadFile } from '../../../react/file_url.js';
import { useFileOf } from '../../../react/use_file.js';
import { checkAborted } from '../../../transfer.js';
import { hasFileStore, usePhoneClient } from '../viewer.js';
import { isPhoto, sourceOf } from './files.js';

/** An image up to this size, such as a thumbnail, does not wait for others. */
const SMALL_BYTES = 300_000;
/** A larger image loads only in the viewer. Without a file store, it is converted to base64, and stays in memory. */
const FILE_BYTES_MAX = 10_000_000;
const DATA_URL_BYTES_MAX = 2_000_000;

/** @type {WeakMap<object, Promise<void>>} Resolves when a client's queued images have loaded or failed. */
const queues = new WeakMap();

/** @type {import('../../../react/file_url.js').Loader} */
function loadInTurn(client, source, { signal } = {}) {
  if (!('attachment' in source) || (source.attachment.size ?? 0) <= SMALL_BYTES) return loadFile(client, source);
  const result = Promise.resolve(queues.get(client)).then(() => {
    checkAborted(signal);
    return loadFile(client, source, { signal });
  });
  const ignore = () => {};
  queues.set(client, result.then(ignore, ignore));
  return result;
}

/** @param {import('../../../index.js').Message} message @param {import('../index.js').MessageFile} image */
export function useInlineImage(message, image) {
  const client = usePhoneClient();
  const fits = (image.size ?? Infinity) <= (hasFileStore(client) ? FILE_BYTES_MAX : DATA_URL_BYTES_MAX);
  return useFileOf(client, fits && isPhoto(image) ? sourceOf(message, image) : undefined, loadInTurn);
}
