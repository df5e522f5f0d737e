// expo-file-system's FileSystemModule.kt, on the phone's folder. The app may touch nothing outside that.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { tempDir } from '../../../lib/cluster.mjs';
import { SharedObject } from '../shared_object.mjs';

const MIME_TYPES = {
  '.gif': 'image/gif',
  '.heic': 'image/heic',
  '.jpeg': 'image/jpeg',
  '.jpg': 'image/jpeg',
  '.json': 'application/json',
  '.mov': 'video/quicktime',
  '.mp3': 'audio/mpeg',
  '.mp4': 'video/mp4',
  '.pdf': 'application/pdf',
  '.png': 'image/png',
  '.txt': 'text/plain',
  '.webm': 'video/webm',
  '.webp': 'image/webp',
  '.zip': 'application/zip',
};

/** The types for which the phone has a viewer. */
const VIEWED_TYPES = /^(application\/pdf$|image\/|video\/)/;

export const mimeTypeOf = (path) => MIME_TYPES[extname(path).toLowerCase()] ?? null;

/** Returns a file's `length` and `subarray()`. Like native code, it reads only what is needed. */
export function onDisk(uri) {
  const { size } = fs.statSync(new URL(uri));
  function subarray(from, to) {
    const descriptor = fs.openSync(new URL(uri));
    const bytes = Buffer.alloc(Math.min(to, size) - from);
    fs.readSync(descriptor, bytes, 0, bytes.length, from);
    fs.closeSync(descriptor);
    return bytes;
  }
  return { length: size, subarray };
}

const statOf = (path) => fs.statSync(path, { throwIfNoEntry: false });
const uriOf = (path) => pathToFileURL(path).href;

export default function fileSystem(phone) {
  const handles = new Set();
  const locations = new WeakMap(); // Expo's JavaScript subclasses File and Directory, so their paths are kept apart
  const viewedFiles = [];
  const provided = new Map(); // the paths of other apps' documents, by their `content:` URI
  // Expo Go limits an app to its own folders, and the document picker's copies lie outside them.
  const isScopedOut = (path) => phone.options.hasScopedFiles && path.includes('/cache/DocumentPicker/');
  const isAllowed = (path) =>
    (path.startsWith(`${phone.folder}/`) && !isScopedOut(path)) || [...provided.values()].includes(path);

  /** Returns the path of a file or directory, after the checks that precede each access. */
  function pathOf(entry) {
    const path = locations.get(entry);
    if (!isAllowed(path)) throw new Error("Missing 'READ' permission for accessing the file.");
    if (statOf(path) && statOf(path).isDirectory() !== entry instanceof FileSystemDirectory)
      throw new Error(`A ${statOf(path).isFile() ? 'file' : 'folder'} with the same name already exists`);
    return path;
  }

  function requireSpace() {
    if (phone.options.isDiskFull) throw new Error('ENOSPC (No space left on device)');
  }

  function relocate(entry, destination, { overwrite } = {}, transfer) {
    const isInto =
      destination instanceof FileSystemDirectory && (entry instanceof FileSystemFile || destination.exists);
    const target = isInto ? join(pathOf(destination), basename(pathOf(entry))) : pathOf(destination);
    if (!statOf(dirname(target))) throw new Error('The destination path does not exist');
    if (statOf(target) && !overwrite) throw new Error('Destination already exists');
    fs.rmSync(target, { recursive: true, force: true });
    transfer(pathOf(entry), target, { recursive: true });
    return target;
  }

  class FileSystemPath extends SharedObject {
    constructor(uri) {
      super();
      locations.set(this, provided.get(uri) ?? fileURLToPath(uri).replace(/\/$/, ''));
    }

    get exists() {
      const stat = isAllowed(locations.get(this)) && statOf(locations.get(this));
      return Boolean(stat) && stat.isDirectory() === this instanceof FileSystemDirectory;
    }

    validatePath() {}

    delete() {
      if (!statOf(pathOf(this)))
        throw new Error(`Unable to delete file or directory: uri '${this.uri}' does not exist`);
      fs.rmSync(pathOf(this), { recursive: true });
    }

    copySync(destination, options) {
      requireSpace();
      relocate(this, destination, options, fs.cpSync);
    }

    moveSync(destination, options) {
      locations.set(this, relocate(this, destination, options, fs.renameSync));
    }

    async copy(destination, options) {
      this.copySync(destination, options);
    }

    async move(destination, options) {
      this.moveSync(destination, options);
    }

    rename(name) {
      if (/^\.{0,2}$|[/\\]/.test(name)) throw new Error('child name must be a single path segment');
      const target = join(dirname(pathOf(this)), name);
      if (statOf(target)) throw new Error(target);
      fs.renameSync(pathOf(this), target);
      locations.set(this, target);
    }
  }

  class FileSystemFile extends FileSystemPath {
    get uri() {
      return uriOf(locations.get(this));
    }

    get contentUri() {
      return `content://app.FileSystemFileProvider${pathOf(this).slice(phone.folder.length)}`;
    }

    get size() {
      return this.exists ? statOf(pathOf(this)).size : 0;
    }

    get type() {
      return mimeTypeOf(locations.get(this));
    }

    get md5() {
      return this.exists ? createHash('md5').update(this.bytesSync()).digest('hex') : null;
    }

    get modificationTime() {
      return this.exists ? Math.floor(statOf(pathOf(this)).mtimeMs) : null;
    }

    get lastModified() {
      return this.modificationTime;
    }

    get creationTime() {
      return this.modificationTime;
    }

    info() {
      const { exists, uri, size, modificationTime, creationTime } = this;
      return exists ? { exists, uri, size, modificationTime, creationTime } : { exists, uri };
    }

    create({ overwrite, intermediates } = {}) {
      if (this.exists && !overwrite) throw new Error('Unable to create file or directory: it already exists');
      if (intermediates) fs.mkdirSync(dirname(pathOf(this)), { recursive: true });
      fs.writeFileSync(pathOf(this), '');
    }

    async canPreview({ mimeType = this.type }) {
      return this.exists && VIEWED_TYPES.test(mimeType);
    }

    async preview({ mimeType = this.type }) {
      if (!VIEWED_TYPES.test(mimeType)) throw new Error(`No app can preview ${mimeType}`);
      viewedFiles.push({ name: basename(pathOf(this)), mimeType, bytes: fs.readFileSync(pathOf(this)) });
    }

    async write(content, options) {
      this.writeSync(content, options);
    }

    writeSync(content, { encoding = 'utf8', append } = {}) {
      if (phone.options.isDiskFull && append) phone.engine.report('iOS would raise an Objective-C exception');
      requireSpace();
      fs.writeFileSync(pathOf(this), content, { encoding, flag: append ? 'a' : 'w' });
    }

    bytesSync() {
      return fs.readFileSync(pathOf(this));
    }

    textSync() {
      return fs.readFileSync(pathOf(this), 'utf8');
    }

    base64Sync() {
      return fs.readFileSync(pathOf(this), 'base64');
    }

    async bytes() {
      return this.bytesSync();
    }

    async text() {
      return this.textSync();
    }

    async base64() {
      return this.base64Sync();
    }

    open(mode = 'rw') {
      return new FileSystemFileHandle(pathOf(this), mode);
    }
  }

  class FileSystemFileHandle extends SharedObject {
    #descriptor;
    #mode;

    constructor(path, mode) {
      super();
      const { O_RDONLY, O_RDWR, O_CREAT } = fs.constants;
      this.#mode = mode;
      // The tests may run as root, which ignores permissions.
      if (mode !== 'r' && (statOf(path)?.mode & 0o600) === 0o400) throw new Error(`${path} is read-only`);
      this.#descriptor = fs.openSync(path, mode === 'r' ? O_RDONLY : O_RDWR | O_CREAT);
      handles.add(this.#descriptor);
      if (mode === 'wt') fs.ftruncateSync(this.#descriptor);
      this.offset = mode === 'wa' ? this.size : 0;
    }

    get size() {
      return this.#descriptor === undefined ? null : fs.fstatSync(this.#descriptor).size;
    }

    async readBytes(length) {
      return this.readBytesSync(length);
    }

    async writeBytes(bytes) {
      this.writeBytesSync(bytes);
    }

    readBytesSync(length) {
      this.#require('r');
      const bytes = Buffer.alloc(Math.max(0, Math.min(length, this.size - this.offset)));
      this.offset += fs.readSync(this.#descriptor, bytes, 0, bytes.length, this.offset);
      return bytes;
    }

    writeBytesSync(bytes) {
      this.#require('w');
      requireSpace();
      this.offset += fs.writeSync(this.#descriptor, bytes, 0, bytes.length, this.offset);
    }

    close() {
      if (handles.delete(this.#descriptor)) fs.closeSync(this.#descriptor);
      this.#descriptor = undefined;
      this.offset = null;
    }

    #require(access) {
      if (this.#descriptor === undefined) throw new Error('file handle is closed');
      if (!this.#mode.includes(access)) throw new Error(`The file is open in the mode ${this.#mode}`);
    }
  }

  class FileSystemDirectory extends FileSystemPath {
    static missing = ['info', 'createFile', 'createDirectory'];

    get uri() {
      return `${uriOf(locations.get(this))}/`;
    }

    get size() {
      const stats = fs.readdirSync(pathOf(this), { recursive: true }).map((name) => statOf(join(pathOf(this), name)));
      return stats.reduce((sum, stat) => sum + (stat.isFile() ? stat.size : 0), 0);
    }

    create({ overwrite, intermediates = false, idempotent } = {}) {
      if (this.exists && idempotent) return;
      if (this.exists && !overwrite) throw new Error('Unable to create file or directory: it already exists');
      if (this.exists) fs.rmdirSync(pathOf(this)); // Java deletes only an empty directory
      fs.mkdirSync(pathOf(this), { recursive: intermediates });
    }

    listAsRecords() {
      return fs.readdirSync(pathOf(this), { withFileTypes: true }).map((entry) => ({
        isDirectory: entry.isDirectory(),
        uri: uriOf(join(pathOf(this), entry.name, entry.isDirectory() ? '/' : '')),
      }));
    }
  }

  const FileSystem = {
    documentDirectory: uriOf(join(phone.folder, 'files/')),
    cacheDirectory: uriOf(join(phone.folder, 'cache/')),
    bundleDirectory: 'asset://',
    appleSharedContainers: undefined,
    totalDiskSpace: 2 ** 36,
    availableDiskSpace: 2 ** 35,
    info(uri) {
      const stat = isAllowed(fileURLToPath(uri)) && statOf(fileURLToPath(uri));
      return { exists: Boolean(stat), isDirectory: stat ? stat.isDirectory() : null };
    },
    FileSystemFile,
    FileSystemFileHandle,
    FileSystemDirectory,
  };

  return {
    expoModules: { FileSystem },
    controls: {
      /** `{name, mimeType, bytes}` of each file that the app has opened in a viewer. */
      viewedFiles,
      /** Returns the `content:` URI of a document that another app provides. */
      provideFile(bytes) {
        const uri = `content://documents/document/${provided.size}`;
        provided.set(uri, join(tempDir('provider'), 'document'));
        fs.writeFileSync(provided.get(uri), bytes);
        return uri;
      },
      /** Writes a file at a path such as `cache/photo.jpg`, and returns its URI. */
      writeFile(name, bytes) {
        const path = join(phone.folder, name);
        fs.mkdirSync(dirname(path), { recursive: true });
        fs.writeFileSync(path, bytes);
        return uriOf(path);
      },
      /** Returns the paths of all the app's files, in the same form. */
      listFiles: () =>
        fs
          .readdirSync(phone.folder, { recursive: true })
          .filter((name) => statOf(join(phone.folder, name))?.isFile())
          .sort(),
    },
    stop: () => handles.forEach((descriptor) => fs.closeSync(descriptor)),
  };
}
