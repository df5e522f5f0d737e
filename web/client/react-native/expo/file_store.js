// The client's files, on expo-file-system. ../disk.js decides what they hold.
import { Directory, File, FileMode, Paths } from 'expo-file-system';
import { Platform } from 'react-native';

const FOLDER = 'parley-store';

/** Returns a file whose folder exists. The system may delete that folder at any time. @param {string} uri */
function creatable(uri) {
  const file = new File(uri);
  file.parentDirectory.create({ intermediates: true, idempotent: true });
  return file;
}

/** @param {File | Directory} entry */
function remove(entry) {
  if (entry.exists) entry.delete();
}

/** @type {import('../../internal.js').FileSystem['withFile']} */
function withFile(uri, access, use) {
  const handle = new File(uri).open(access === 'write' ? FileMode.ReadWrite : FileMode.ReadOnly);
  // Before Expo 58, the methods without a suffix are the synchronous ones.
  const read = handle.readBytesSync ?? handle.readBytes;
  const write = handle.writeBytesSync ?? handle.writeBytes;
  try {
    return use({
      size: handle.size ?? 0,
      read(at, length) {
        handle.offset = at;
        return read.call(handle, length);
      },
      write(at, bytes) {
        handle.offset = at;
        write.call(handle, bytes);
      },
    });
  } finally {
    handle.close();
  }
}

/** @type {Omit<import('../../internal.js').FileSystem, 'uriOf' | 'list' | 'erase'>} */
const byUri = {
  sizeOf(uri) {
    const file = new File(uri);
    return file.exists ? file.size : undefined;
  },
  read: (uri) => new File(uri).bytes(),
  readNow: (uri) => new File(uri).bytesSync(),
  readBase64: (uri) => new File(uri).base64(),
  async readRange(uri, from, length) {
    const handle = new File(uri).open(FileMode.ReadOnly);
    try {
      handle.offset = from;
      return await handle.readBytes(length);
    } finally {
      handle.close();
    }
  },
  createFolderOf: creatable,
  withFile,
  // On a full disk, File.write() with `append` raises an Objective-C exception, which ends the app. A handle throws.
  append(uri, bytes) {
    const file = creatable(uri);
    if (!file.exists) file.create();
    if (bytes.length > 0) withFile(uri, 'write', ({ size, write }) => write(size, bytes));
  },
  copy: (from, to) => new File(from).copySync(creatable(to)),
  move: (from, to) => new File(from).moveSync(creatable(to)),
  delete: (uri) => remove(new File(uri)),
};

/**
 * @param {string} name
 * @param {{directory?: string}} [options]
 * @returns {import('../../internal.js').FileSystem | undefined}
 */
export function fileStore(name, { directory } = {}) {
  if (typeof name !== 'string' || !name) throw new TypeError(`fileStore: expected a name, got ${name}`);
  if (directory !== undefined && !String(directory).startsWith('file:'))
    throw new TypeError(`fileStore: directory must be a file URL, got ${directory}`);
  if (Platform.OS === 'web') return undefined;
  // A name may contain a user's ID. Each name gets its own segment, which needs no escaping in a URI.
  const segment = name.replace(/[^a-z\d-]/g, (character) => `_${character.charCodeAt(0).toString(16)}_`);
  const durable = new Directory(directory ?? Paths.document, FOLDER, segment);
  const cache = new Directory(Paths.cache, FOLDER, segment);
  const rootOf = (/** @type {string} */ path) => (path.startsWith('outbox') ? durable : cache);
  return {
    ...byUri,
    uriOf: (path) => `${rootOf(path).uri.replace(/\/$/, '')}/${path}`,
    list(area) {
      const folder = new Directory(rootOf(area), area);
      return folder.exists ? folder.list().map(({ uri }) => area + uri.slice(uri.lastIndexOf('/'))) : [];
    },
    erase() {
      remove(durable);
      remove(cache);
    },
  };
}
