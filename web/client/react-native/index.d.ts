/**
 * The public API of @parley/client/react-native. See docs/clients/react-native.md for an overview.
 * @module @parley/client/react-native
 */
import type { Attachment, Metadata, NewMessage, NewReply, Sent, Storage } from '../index.js';
import { Client as OfflineClient, type Options as OfflineOptions, type OutgoingFile } from '../offline/index.js';

export {
  type LogoutResult,
  type PushContent,
  type PushPayload,
  type PushTarget,
  SessionEnded,
} from '../offline/index.js';

export interface Options extends Omit<OfflineOptions, 'file'> {
  /** The result of `sqliteStorage()`, or a custom storage that admits one client at a time. */
  storage: () => Storage | Promise<Storage>;
  /**
   * The result of `fileStore()` from `@parley/client/react-native/expo`. Unsent and cached files are then kept as files,
   * and not as base64 in `storage`, which blocks the JavaScript thread. `useFile` then returns the URIs of `localFile()`.
   * Unless you set `fileCacheBytes`, files above 32 MiB share a further 256 MiB of cache.
   */
  files?: FileStore;
  /** `AppState` from `react-native`. The user is active only while the app is. */
  appState: {
    currentState?: string | null;
    addEventListener(type: 'change', listener: (state: string) => void): { remove(): void };
  };
  /** The default export of `@react-native-community/netinfo`. Without it, a new network is noticed by timeouts. */
  netInfo?: {
    addEventListener(
      listener: (state: { type: string; isConnected: boolean | null; isInternetReachable?: boolean | null }) => void,
    ): () => void;
  };
}

declare const fileStore: unique symbol;
/** A folder for one client's files. */
export interface FileStore {
  readonly [fileStore]: true;
}

/** A file on the device. `send()` has copied it when it returns, so the app can then delete it. */
export interface OutgoingUri extends Omit<OutgoingFile, 'bytes' | 'thumbnail'> {
  /** A `file:` URI. */
  uri: string;
  thumbnail?: OutgoingFile['thumbnail'] | Pick<OutgoingUri, 'uri' | 'contentType' | 'width' | 'height'>;
}

export interface LocalUri {
  /** A `file:` URI. It is a `data:` URL for a small encrypted image, and without the option `files`. Do not store it. */
  uri: string;
  /** Lets the client delete the file. Until then, it does so only at `logout()`, `erase()` or the next start. */
  release(): void;
}

/** Both need the client's option `files`. */
export interface DownloadOptions {
  /** Rejects the call. The download stops unless another call shares it, and the cache keeps what has arrived. */
  signal?: AbortSignal;
  /** In bytes. It is not called for a cached file. */
  onProgress?(progress: { received: number; size: number }): void;
}

/** The client of `@parley/client/offline`. It follows the app's state and the network from `connect()` to `close()`. */
export declare class Client<M extends Metadata = Metadata> extends OfflineClient<M> {
  constructor(options: Options);
  /** True if the client has the option `files`. */
  readonly hasFileStore: boolean;
  /** With the option `files`, a file can have a `uri` instead of `bytes`. The limit of 32 MiB does not count those. */
  send(message: NewMessage<M> & { files?: (OutgoingFile | OutgoingUri)[] }): Promise<Sent>;
  /** Like `send`, it accepts files with a `uri`. */
  replyInThread(message: NewReply<M> & { files?: (OutgoingFile | OutgoingUri)[] }): Promise<Sent>;
  /** Returns an attachment, or one of `Pending.files`, for a native view or player. It downloads as `file()` does. */
  localFile(
    source: { chat: string; seq: number; attachment: Attachment } | { id: string },
    options?: DownloadOptions,
  ): Promise<LocalUri>;
}

/** The part of expo-sqlite's `SQLiteDatabase` that the storage uses. */
export interface Database {
  execAsync: (sql: string) => Promise<unknown>;
  runAsync: (sql: string, parameters: string[]) => Promise<unknown>;
  getAllAsync: (sql: string, parameters: (string | number)[]) => Promise<unknown[]>;
  closeAsync: () => Promise<unknown>;
}

/**
 * Returns a storage in the database `name`, which belongs to one user. `sqlite` is the module `expo-sqlite`. If another
 * client of this JavaScript runtime has the database open, `connect()` rejects with `storage`. A client of another
 * runtime loses the database: it closes with the error `storage`, and its calls reject with it until `connect()`.
 *
 * When the client finds the database damaged, the storage replaces it, and calls `onRebuilt` or logs a warning. It keeps
 * the outbox, the device ID and which chats are encrypted, as far as they are readable. The server has the rest.
 */
export declare function sqliteStorage(
  sqlite: {
    openDatabaseAsync(name: string, options: { useNewConnection: boolean }, directory?: string): Promise<Database>;
    deleteDatabaseAsync(name: string, directory?: string): Promise<unknown>;
  },
  name: string,
  options?: {
    /** The database's folder, as a path or a `file:` URL. Default: that of expo-sqlite, which backups include. */
    directory?: string;
    onRebuilt?: () => void;
  },
): () => Promise<Storage>;
