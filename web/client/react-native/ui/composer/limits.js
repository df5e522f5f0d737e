// The limits on the files of a message, and the messages that explain them.
import { FILE_BYTES as ENCRYPTED_BYTES_MAX } from '../../../encryption/file_rules.js';
import { formatSize } from '../../../view/format.js';
import { t } from '../../../view/texts.js';
import { lastServerOf, useClientValue } from '../viewer.js';

/** @typedef {import('./types.js').FileLimits} FileLimits */

/** The type under which an encrypted file is uploaded. */
const ENCRYPTED_FILE_TYPE = 'application/octet-stream';

/** @type {FileLimits} If the app has started offline, the server checks a file when it is sent. */
const UNKNOWN = { bytes: Infinity, types: ['*'] };

/** @returns {FileLimits} */
function useServerLimits() {
  const server = useClientValue('connection', lastServerOf);
  if (!server) return UNKNOWN;
  const { fileBytes = 0, fileTypes = '' } = server.limits ?? {};
  return { bytes: fileBytes, types: fileTypes.split(' ') };
}

/**
 * `bytes` is 0 if the server stores no files of the chat.
 * @param {boolean} isEncrypted
 * @returns {FileLimits}
 */
export function useFileLimits(isEncrypted) {
  const limits = useServerLimits();
  if (!isEncrypted) return limits;
  const isAccepted = acceptsType(limits, ENCRYPTED_FILE_TYPE);
  return { ...limits, bytes: isAccepted ? Math.min(limits.bytes, ENCRYPTED_BYTES_MAX) : 0 };
}

/** @param {FileLimits} limits @param {string} type */
export const acceptsType = ({ types }, type) =>
  types.some((one) => one === type || (one.endsWith('*') && type.startsWith(one.slice(0, -1))));

/**
 * Throws an error for the user if the server would reject the file.
 * @param {FileLimits} limits
 * @param {{name: string, contentType: string, size?: number}} file
 */
export function checkFile(limits, { name, contentType, size }) {
  if (!acceptsType(limits, contentType)) {
    const kinds = limits.types.map((type) => /** @type {Record<string, string>} */ (t.fileKinds)[type] ?? type);
    throw new Error(t.fileNotTaken(name, kinds.join(', ')));
  }
  if (size === 0) throw new Error(t.fileEmpty(name));
  if (size && size > limits.bytes) throw new Error(t.fileTooBig(name, formatSize(size), formatSize(limits.bytes)));
}
