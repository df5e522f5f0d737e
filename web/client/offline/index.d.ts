/**
 * The public API of @parley/client/offline. See docs/clients/offline-javascript.md for an overview.
 * @module @parley/client/offline
 */
import { Client as PlainClient } from '../index.js';
import type {
  Attachment,
  FallbackOptions,
  Message,
  Metadata,
  NewMessage,
  NewReply,
  Options as PlainOptions,
  Sent,
} from '../index.js';
import type { Summary } from '../protocol.js';

export interface Options extends PlainOptions {
  /** How many chats at the top of the list get their newest 50 messages without being opened. Default: 20. */
  prefetchChats?: number;
  /** The size of the cache for downloaded and sent files. A file may take half of it. Default: 64 MiB. 0 disables it. */
  fileCacheBytes?: number;
  /**
   * Shows unsent messages in `chats`: as `Chat.pendingMessage` and `Chat.failed`, in the order, and as a row with an empty `id`
   * for a direct chat that does not exist yet. Default: false.
   */
  pendingInList?: boolean;
}

/** FCM's `data`, APNs' `userInfo` or the JSON of a Web Push message. */
export type PushPayload = Readonly<Record<string, unknown>>;
/** The chat of a notification. `seq` is the message's, if the payload has it. */
export interface PushTarget {
  chat: string;
  seq?: number;
  /** With the option `threads`: the root's `seq`, if the message is a reply in a followed thread. */
  thread?: number;
}
/**
 * A notification's chat, and the unread messages among its newest 20, oldest first. With the option `threads`, they
 * include the unread replies of up to 5 followed threads. The messages of blocked users are omitted, as is a name that
 * such a user has given the chat.
 */
export interface PushContent<M = Metadata> {
  chat: Omit<Summary<M>, 'last'>;
  messages: Message<M>[];
}

export interface OutgoingFile extends Omit<Attachment, 'ref' | 'key' | 'size'> {
  bytes: Uint8Array | ArrayBuffer;
  /** A small version of a photo or video. It becomes the next attachment, with `preview` set. */
  thumbnail?: Pick<OutgoingFile, 'bytes' | 'contentType' | 'width' | 'height'>;
  /** False sends the original. By default, a photo or video loses its location, as with `@parley/client/metadata`. */
  stripMetadata?: boolean;
}

/**
 * Whether a logout has ended the device's push notifications. The user's data is deleted in each case.
 * - `pending`: the server was unreachable. The storage keeps the URL, the IDs, the removal secret and the last token.
 * - `deletePushToken`: the registration has no removal secret, and the client has no valid token. Delete the app's push
 *   token at the push service instead. `finishLogout()` repeats this result until the storage registers again.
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
  /** Like `send`, it accepts `files`. */
  replyInThread(message: NewReply<M> & { files?: OutgoingFile[] }): Promise<Sent>;
  /**
   * Sends a message. Its `files`, of at most 32 MiB together, are stored with it, and uploaded when it is first in its
   * chat's queue. It fails with `transfer` if the file storage refuses one, and with `storage` if the copy is lost.
   */
  send(message: NewMessage<M> & { files?: OutgoingFile[] }): Promise<Sent>;
  /** Deletes the data as `erase()` does, even offline. Then deletes the push registration (5 s per request). */
  logout(): Promise<LogoutResult>;
  /**
   * Tries a `pending` logout again. Any client on the same storage can do so, without `connect()` or a token. A client
   * also does so by itself, when it starts and on each connection.
   */
  finishLogout(): Promise<LogoutResult>;
  /**
   * Closes the client and ends this storage's push notifications, but keeps its data. Call it when another account
   * takes over the device without a logout, and repeat it while the result is `pending`. It needs neither `connect()`
   * nor a token.
   */
  endPush(): Promise<LogoutResult>;
  /** Finds the chat of a notification, or resolves with null. Waits up to `timeoutMs` (10 s) for a new chat to arrive. */
  resolvePush(payload: PushPayload, options?: { timeoutMs?: number }): Promise<PushTarget | null>;
  /** Loads what a notification is about. Resolves with null if it names no chat of the user. Needs the network. */
  fetchPush(payload: PushPayload): Promise<PushContent<M> | null>;
  /**
   * Stores a reply to a notification at once, and sends it when its chat is known. Resolves with null if the server has
   * not confirmed it within 10 s; it then stays in `pending`. Calls with the same `clientMsgId` send one message.
   */
  reply(payload: PushPayload, body: string, options?: { clientMsgId?: string } & FallbackOptions): Promise<Sent | null>;
  /**
   * Marks a notification's chat as read: up to the payload's `seq`, or else up to the time `receivedMs` (default: now).
   * Resolves with false if the server has not confirmed it within 10 s; the request then stays stored.
   */
  markRead(payload: PushPayload, options?: { receivedMs?: number }): Promise<boolean>;
  /** Moves a rejected item of `pending` to the end of the outbox. Resolves with false if there is none. */
  retry(id: string, options?: FallbackOptions): Promise<boolean>;
  /**
   * Like `retry`, but sends plaintext if the request to encrypt the chat has failed. Ask the user first. It has no such
   * effect in an encrypted chat, or while another conversion is pending.
   */
  retryUnencrypted(id: string): Promise<boolean>;
  /** Replaces the text of a pending or rejected message. Resolves with false if the server may already have it. */
  editPending(id: string, body: string, options?: FallbackOptions): Promise<boolean>;
  /** Returns one of `Pending.files` as a `data:` URL, for a preview. */
  pendingFileUrl(id: string): Promise<string>;
  /**
   * Returns an attachment from the cache, or downloads it. Unless the client is connected or connects within 30 s, an
   * uncached file fails with `offline`. The next call continues an interrupted download.
   */
  file(chat: string, seq: number, ref: string): Promise<Blob>;
  /** Like `file`, but returns a `data:` URL. */
  fileDataUrl(chat: string, seq: number, ref: string): Promise<string>;
  /** Deletes the cached files. Those of pending messages stay. */
  clearFileCache(): Promise<void>;
}
