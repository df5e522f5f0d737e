// Entry point of @parley/client/react-native: the offline client, which follows the app's state and the network.
import { BaseClient } from '../client.js';
import { Client as PlainClient } from '../index.js';
import { OfflineClient } from '../offline/client.js';
import { retryIfDamaged } from '../offline/damage.js';
import { OwnRows } from '../storage/own.js';
import { canCreateBlobs, createBlob } from './blobs.js';
import { withFence } from './fence.js';
import { Disk } from './disk.js';
import { lasting, localUriOf } from './local_file.js';
import { fetchInPieces } from './pieces.js';

export { SessionEnded } from '../offline/engine.js';
export { sqliteStorage } from './sqlite.js';

/** @type {Record<string, import('../internal.js').Activity>} iOS reports `inactive` under a system dialog. */
const ACTIVITIES = { active: 'active', inactive: 'away' };

/** For files on the disk that exceed half of the default cache. A server allows 100 MiB for each by default. */
const LARGE_FILES_BYTES = 256 * 1024 * 1024;

/**
 * Returns true for a Blob that is not React Native's own, such as the `File` of expo-file-system. XMLHttpRequest cannot
 * send a slice of it.
 * @param {any} file @returns {file is Blob}
 */
const isForeignBlob = (file) => typeof file?.arrayBuffer === 'function' && !file.data?.blobId;

export class Client extends OfflineClient {
  #appState;
  #netInfo;
  #disk;
  #encryption;
  /** @type {(() => void) | undefined} */
  #unfollow;

  /** @param {import('./index.js').Options} options */
  constructor({ appState, netInfo, files, ...options }) {
    if (!appState?.addEventListener) throw new TypeError("appState: must be AppState from 'react-native'");
    if (netInfo && !netInfo.addEventListener)
      throw new TypeError("netInfo: must be the default export of '@react-native-community/netinfo'");
    if (!options.storage) throw new TypeError('storage: is required; pass the result of sqliteStorage()');
    const store = /** @type {import('../internal.js').FileSystem | undefined} */ (files);
    if (store && !store.uriOf) throw new TypeError('files: must be the result of fileStore()');
    const encryption = /** @type {import('../encryption/internal.js').Provider | undefined} */ (options.encryption);
    if (store && encryption && !encryption.diskFiles)
      throw new TypeError('encryption: must be the result of nativeEncryption() if the client has the option files');
    const disk = store ? new Disk(store) : undefined;
    const { newId, open, put } = /** @type {any} */ (PlainClient).platform;
    // Unlike a browser, do not fall back to memory if the storage is locked, because messages would be lost.
    const rows = () => OwnRows.open(options.storage, options.user);
    const fetch = fetchInPieces(Boolean(disk));
    const largeFilesBytes = disk && options.fileCacheBytes === undefined ? LARGE_FILES_BYTES : 0;
    super(options, { newId, open, put, fetch, createBlob, disk, largeFilesBytes, rows, adaptEngine: withFence });
    this.#appState = appState;
    this.#netInfo = netInfo;
    this.#disk = disk;
    this.#encryption = encryption;
  }

  get hasFileStore() {
    return Boolean(this.#disk);
  }

  /** Not public, but the composer calls it. @param {string} uri */
  isCleanableVideo(uri) {
    return Boolean(this.#disk?.isCleanableVideo(uri));
  }

  connect() {
    this.#unfollow ??= this.#follow();
    const unlessClosed = () => (this.#unfollow ? super.connect() : Promise.resolve());
    return retryIfDamaged(unlessClosed).catch((error) => {
      this.#unfollow?.();
      throw error;
    });
  }

  close() {
    this.#unfollow?.();
    return super.close();
  }

  erase() {
    return retryIfDamaged(() => super.erase());
  }

  /** @param {string} chat @param {number} seq @param {string} ref */
  async file(chat, seq, ref) {
    if (await canCreateBlobs()) return super.file(chat, seq, ref);
    // Here only a response can become a Blob, so the cache is of no use.
    return PlainClient.prototype.file.call(this, chat, seq, ref);
  }

  /** @type {import('./index.js').Client['localFile']} */
  async localFile(source, { signal, onProgress } = {}) {
    const disk = this.#disk;
    if (!('attachment' in source)) {
      if (!disk) return lasting(await this.pendingFileUrl(source.id));
      return localUriOf(disk, await BaseClient.callEngine(this, 'pendingContent', source.id));
    }
    const { chat, seq, attachment } = source;
    if (!disk) return lasting(await this.fileDataUrl(chat, seq, attachment.ref));
    /** A listener's error must not break the transfer, which others may share. @param {number} received */
    const onReceived = (received) =>
      queueMicrotask(
        () => signal?.aborted || onProgress?.({ received, size: Math.max(received, attachment.size ?? 0) }),
      );
    const callerOf = () => ({ signal, onReceived, needsPath: true });
    const content = await BaseClient.callEngine(this, 'fileContent', chat, seq, attachment.ref, callerOf);
    return localUriOf(disk, content, this.#encryption);
  }

  /** @type {OfflineClient['upload']} */
  async upload(where, file, options) {
    if (!isForeignBlob(file)) return super.upload(where, file, options);
    const bytes = new Uint8Array(await file.arrayBuffer());
    const name = options?.name ?? /** @type {File} */ (file).name;
    return super.upload(where, bytes, { ...options, name, contentType: options?.contentType || file.type });
  }

  #follow() {
    const onState = (/** @type {string | null | undefined} */ state) => {
      this.setActivity(ACTIVITIES[state ?? ''] ?? 'inactive');
      if (state === 'active') this.networkChanged(); // the socket may have died while the app was suspended
    };
    onState(this.#appState.currentState);
    const subscription = this.#appState.addEventListener('change', onState);
    let network = '';
    // NetInfo also reports the current state at once, and each change of the signal strength.
    const unsubscribe = this.#netInfo?.addEventListener(({ type, isConnected, isInternetReachable }) => {
      const before = network;
      network = `${type} ${isConnected} ${isInternetReachable}`;
      if (before && before !== network) this.networkChanged();
    });
    return () => {
      this.#unfollow = undefined;
      subscription.remove();
      unsubscribe?.();
    };
  }
}
