/**
 * The public API of @parley/client/offline. See docs/clients/offline-javascript.md for an overview.
 * @module @parley/client/offline
 */
import { Client as PlainClient } from '../index.js';
import type { Attachment, Metadata, NewMessage, Options as PlainOptions, Sent } from '../index.js';

export interface Options extends PlainOptions {
  /** How many chats at the top of the list get their newest 50 messages without being opened. Default: 20. */
  prefetchChats?: number;
}

export interface OutgoingFile extends Omit<Attachment, 'ref' | 'key' | 'size'> {
  bytes: Uint8Array | ArrayBuffer;
}

/**
 * Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
 * - `pending`: the server was unreachable. The storage keeps the URL, the user and device IDs and the last token.
 * - `deletePushToken`: the client has no valid token. Delete the app's push token at the push service instead.
 */
export type LogoutResult = 'done' | 'pending' | 'deletePushToken';

/** Throw it from the token callback if the login has ended. The client is `closed` until `connect()`. */
export declare class SessionEnded extends Error {}

/**
 * A client for apps that are often offline. Unlike the plain client, it keeps the newest 100 rejected changes in
 * `pending`, and does not wait for the promise of a `message` listener. `cancel()` also drops a message that waits for
 * a rate limit.
 *
 * Unless the user is active (see `setActivity()`), the backoff grows to 5 minutes. A mutation then reconnects within
 * 10 s, and `networkChanged()` at once. So does becoming active, even after the error `replaced`.
 */
export declare class Client<M extends Metadata = Metadata> extends PlainClient<M> {
  constructor(options: Options);
  /**
   * Sends a message. Its `files`, of at most 32 MiB together, are stored with it, and uploaded when it is first in its
   * chat's queue. It fails with `transfer` if the file storage refuses one, and with `storage` if the copy is lost.
   */
  send(message: NewMessage<M> & { files?: OutgoingFile[] }): Promise<Sent>;
  /** Deletes the data as `erase()` does, even offline. Then tries for up to 5 s to delete the push registration. */
  logout(): Promise<LogoutResult>;
  /**
   * Tries a `pending` logout again. Any client on the same storage can do so, without `connect()` or a token. A client
   * that is online does so by itself.
   */
  finishLogout(): Promise<LogoutResult>;
  /** Moves a rejected item of `pending` to the end of the outbox. Resolves with false if there is none. */
  retry(id: string): Promise<boolean>;
  /** Replaces the text of a pending or rejected message. Resolves with false if the server may already have it. */
  editPending(id: string, body: string): Promise<boolean>;
  /** Returns one of `Pending.files` as a `data:` URL, for a preview. */
  pendingFileUrl(id: string): Promise<string>;
}
