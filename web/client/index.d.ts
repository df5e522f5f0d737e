/**
 * The public API of @parley/client. See README.md for an overview.
 * @module @parley/client
 */
import type {
  Attachment,
  Audience,
  Authors,
  BanList,
  BlockList,
  CardShown,
  ChannelNotice,
  ChatKind,
  ChatList,
  ChatPage,
  ChatRules,
  ContactList,
  DevicePush,
  Invite,
  ListedDevice,
  MemberList,
  Message,
  MessageAt,
  Notify,
  PersonNow,
  Metadata,
  Picture,
  Poll,
  PushList,
  ReadBy,
  Restriction,
  Role,
  Sent,
  Settings,
  Status,
  ThreadState,
  TypingNow,
  UnreadTotals,
  UserPage,
  Welcome,
  WhoList,
} from './protocol.js';
export * from './protocol.js';

/** A JSON value that the client does not type further. */
// biome-ignore lint/suspicious/noExplicitAny: its shape depends on the key or request type, and callers need no casts
type Json = any;

/**
 * Returns a JWT. After the server has rejected a token, it gets `{ rejected: true }` until it has returned another one,
 * and must not use a cache. Otherwise it gets no argument. The second form admits a function with another optional
 * parameter, such as an identity provider's.
 */
export type TokenCallback =
  ((reason?: { rejected?: boolean }) => string | Promise<string>) | (() => string | Promise<string>);

export interface Options {
  /** The server URL, such as `wss://chat.example/v1/ws`. */
  url: string;
  /** The user ID that the tokens are issued for. Local data is stored per user. */
  user: string;
  /**
   * The tenant of the tokens. In a browser, it separates the local data of users with the same ID. `connect()` rejects
   * with `wrong_user` if `file` or `storage` belongs to another tenant.
   */
  tenant?: string;
  /** Returns a token from your backend. Called whenever a new token is needed, and retried after a rejection. */
  token: TokenCallback;
  /**
   * In Node, the file that stores messages, the cursor and the outbox. Without it, they stay in memory. A file belongs
   * to one user and to one process at a time: `connect()` waits up to 10 s for another process to exit, then rejects.
   *
   * Browsers use IndexedDB; pass `null` to keep the data in memory.
   */
  file?: string | null;
  /** Opens a custom storage to use instead of `file` or IndexedDB. Called on every start, including after `close()`. */
  storage?: () => Storage | Promise<Storage>;
  /**
   * The number of recent entries per chat that stay on the device. Default: 10,000, or 1,000 in memory. Older entries
   * are fetched from the server.
   */
  keep?: number;
  /**
   * Enables edge discovery, for clusters without a load balancer. On each connect, the client asks the server at `url`
   * for the best edge in this region. `''` means the region of that server.
   */
  region?: string;
  /** A name for this installation, shown in the server's log. At most 255 bytes. */
  name?: string;
  /** Enables end-to-end encrypted chats. Pass the result of `encryption()` from `@parley/client/encryption`. */
  encryption?: EncryptionProvider;
  /**
   * Keeps thread-only replies out of the timeline, and lists the followed threads. Pass the export of
   * `@parley/client/threads`. Without it, every reply is in the timeline.
   */
  threads?: ThreadsProvider;
}

/** The export of `@parley/client/threads`, or a function that loads that module and passes its arguments on. */
export type ThreadsProvider = (context: never) => Promise<unknown>;
/** A thread that the user follows, or one from `activeThreads()`. `thread` is the `seq` of its root. */
export type Thread = Required<ThreadState>;

/**
 * A key-value store for JSON values. Keys are ASCII and sorted by character code. Calls never overlap. If a call fails
 * while the client is running, the client continues in memory and emits `error`.
 */
export interface Storage {
  /** Returns the value of each key, in the same order, with `undefined` for a missing key. */
  get(keys: string[]): Json[] | Promise<Json[]>;
  /** Returns the values with from ≤ key < to in key order, at most `limit` of them if given. */
  range(from: string, to: string, limit?: number): Json[] | Promise<Json[]>;
  /**
   * Deletes the ranges in `clear` (from ≤ key < to), then inserts or replaces the rows in `put`. Must be atomic, even
   * in a crash.
   */
  write(batch: { clear: [from: string, to: string][]; put: [key: string, value: Json][] }): unknown;
  /** Releases the storage when the client closes. */
  close(): unknown;
}

/** In state `offline` the client reconnects automatically. In state `closed` you must call `connect()`. */
export type ConnectionState = 'closed' | 'connecting' | 'online' | 'offline';
export interface Connection {
  state: ConnectionState;
  /** True once the client has caught up with everything it missed. */
  live: boolean;
  /** The server's welcome message, with its limits, features and Web Push key. */
  server?: Welcome;
  /** While online: the ID of this device, as `devices()` lists it. */
  device?: string;
  /** While offline: the time of the next attempt, in ms since the Unix epoch. */
  retryAtMs?: number;
  /** Why the connection is offline or closed, if the server or your token callback gave a reason. */
  error?: ErrorData;
  /** Set while the local storage fails, as on a full disk. The client then works in memory, and retries the storage. */
  storageError?: ErrorData;
  /** While closed: true if `erase()`, in any tab, has deleted the stored data. */
  erased?: boolean;
}

/** README.md describes each error. The server has more, such as `suspended`. */
export type ErrorName =
  | 'offline'
  | 'closed'
  | 'cancelled'
  | 'outbox_full'
  | 'wrong_user'
  | 'no_token'
  | 'wrong_recovery_key'
  | 'evicted'
  | 'locked'
  | 'no_keys'
  | 'identity_changed'
  | 'malformed'
  | 'unknown_type'
  | 'too_big'
  | 'invalid'
  | 'text_too_long'
  | 'unauthorized'
  | 'token_expired'
  | 'not_found'
  | 'denied'
  | 'replaced'
  | 'no_such_user'
  | 'refused'
  | 'banned'
  | 'conflict'
  | 'too_many_members'
  | 'too_many_chats'
  | 'unsupported'
  | 'stale_keys'
  | 'encryption_required'
  | 'rate_limited'
  | 'busy'
  | 'unavailable'
  | 'disk_full'
  | (string & {});

export interface ErrorData {
  name: ErrorName;
  message: string;
  code: number;
  /** The delay in ms after which a retry is accepted. It can be hours if a daily quota is exhausted. */
  afterMs?: number;
  /** Set if the delay affects only some requests, such as the messages to a chat in slow mode. */
  chatLimit?: 'slow_mode' | 'channel_posts' | 'search' | 'events' | 'cold_storage' | (string & {});
  /** The user's mute or ban in the chat, if that caused the error. */
  restriction?: Restriction;
  /**
   * For `unauthorized`: true if a logout or `account.delete` has ended the token. The client keeps its data
   * until you call `erase()`. Do not erase after another refusal, because unsent messages and keys would be lost.
   */
  loggedOut?: boolean;
}
/** `name` and `code` are those of the protocol. Errors raised by the client itself have code 0. */
export declare class ParleyError extends Error implements ErrorData {
  constructor(error: Partial<ErrorData>);
  name: ErrorName;
  code: number;
  afterMs?: number;
  chatLimit?: ErrorData['chatLimit'];
  restriction?: Restriction;
  loggedOut?: boolean;
  /** For mutations: the ID of the item in `pending`. `cancel(error.id)` discards a rejected message. */
  id?: string;
}

/** A chat in the chat list. Chats are immutable and replaced on change, so you can compare them with `===`. */
export interface Chat<M = Metadata> {
  id: string;
  kind: ChatKind;
  /** True for a channel. Its `kind` is `group`, and `memberCount` includes the subscribers, whose role is `member`. */
  channel: boolean;
  /** True if the chat is end-to-end encrypted, which is permanent. */
  encrypted?: boolean;
  /** In a channel, which posts notify the user. */
  notify: Notify;
  /** The group's name, or the other user's name in a direct chat. */
  title: string;
  /** The other user's ID in a direct chat. */
  peer: string;
  /** The other user's avatar in a direct chat, as of the last summary from the server. */
  peerAvatar?: string;
  /** The other user has no name, and `title` is their last `as_name`. Do not show it on their other messages. */
  peerAlias?: boolean;
  /** True if the chat was deleted. Its role is then `none`, and it has no messages. */
  deleted?: boolean;
  /** `none` if the user is no longer a member. Messages received until then remain readable. */
  role: Role;
  memberCount: number;
  /** The approximate number of connections that are watching a channel. Present only while it is open. */
  viewerCount?: number;
  /** Present while a moderator has muted or banned the user in this chat. */
  restriction?: Restriction;
  /** The chat's newest message, or null if it has none. Changes of roles and rules do not count. */
  last: Message<M> | null;
  /**
   * With the option `pendingInList` of `@parley/client/offline`: the unsent message to show instead of `last`. If it
   * starts a new direct chat, the row's `id` is empty.
   */
  pendingMessage?: Pending;
  /** With `pendingInList`: the outbox has a rejected message for this chat. */
  failed?: boolean;
  /** The time of the last imported message, or 0 if the chat was not imported or has a regular message. */
  importedMs: number;
  /** In a channel that is not open, this is a lower bound until `heads()` is called. */
  unread: number;
  /** The number of unread messages that mention the user. */
  mentions: number;
  readSeq: number;
  /** Delivery and read receipts: all other members have received, or read, everything up to this `seq`. */
  othersDeliveredSeq: number;
  othersReadSeq: number;
  /** Exceptions to the receipts: the first and last `seq` of each range that the peer of a direct chat never received. */
  othersMissed?: number[];
  /** The `seq` of each pinned message. */
  pinnedMessages: number[];
  /** In a group, the minimum role for each action. */
  rules: ChatRules;
  /** The group's avatar. `fileUrl(id, seq, ref)` returns its URL. */
  picture?: Picture;
  /** Your application's data for this chat. */
  metadata?: M;
  /** Who last set a group's name, avatar and metadata, and who sent its request. An ID is '' while it is loading. */
  authors?: Authors;
  pinned: boolean;
  archived: boolean;
  markedUnread: boolean;
  /** With `markedUnread`: the first message to show as unread, if the user chose one. No count depends on it. */
  unreadSeq?: number;
  /** The user has cleared the messages up to this seq with `clearChat()`. */
  clearedSeq?: number;
  /** The chat has no message after `clearedSeq`, so `last` is null. A chat list usually hides such a chat. */
  cleared?: boolean;
  /** The user is no longer in the chat, and `chats` omits it. `chat()` and the event `chats` still report it. */
  ended?: boolean;
  /** The user's private tags. Set them with `tagChat()`. */
  tags: string[];
  mutedUntilMs: number;
  draft: string;
  draftReplyTo: number;
  /** True for a message request from a non-contact. Accept or decline it with `answer()`. */
  request: boolean;
  /** True if the server could not load the chat's details. The client retries automatically. */
  unavailable: boolean;
}

/** The secret of an invite link, or the ID of a chat that anyone can join. */
export type JoinTarget = { invite: string } | { chat: string };
/** A chat must match all of the given fields. */
export interface ChatFilter {
  /** Only chats with unread messages. */
  unread?: boolean;
  kind?: 'group' | 'direct' | 'channel';
  /** True selects archived chats, and false selects the others. */
  archived?: boolean;
  tag?: string;
  /** Selects the chats whose metadata has each of these keys, with an equal value. */
  metadata?: Metadata;
  /** `next` of the previous page. */
  before?: number;
  /** `nextPageToken` of the previous page. With it, an import of chats cannot make the next page skip any. */
  pageToken?: string;
  limit?: number;
}

export interface BanOptions {
  /** When the ban ends, in ms since the Unix epoch. Default: never. */
  untilMs?: number;
  /** The user stays in the chat and can read, but cannot post, edit or react. */
  mute?: boolean;
  /** Also deletes the user's messages in this chat. */
  deleteMessages?: boolean;
}

export interface FallbackOptions {
  /** @deprecated Has no effect: content always fails with the request to encrypt its chat. `true` is an error. */
  plaintextFallback?: false;
}

export interface NewMessage<M = Metadata> extends FallbackOptions {
  /** Set exactly one of `chat` and `to`. `to` is a user ID; the first message creates the direct chat. */
  chat?: string;
  to?: string;
  body?: string;
  contentType?: string;
  attachments?: Attachment[];
  /** The `seq` of the message to reply to, in the same chat. */
  replyTo?: number;
  /** The `messageId` of that message, because a restore from backup reuses seqs. The client sets it if it can. */
  replyToId?: string;
  /** The client sets this instead of a message ID that it lacks. Keep it if you send a rejected message again. */
  cursorEra?: string;
  /** With `replyTo`: the reply stays in its thread. */
  threadOnly?: boolean;
  /** The IDs of the mentioned members. */
  mentions?: string[];
  mentionAll?: boolean;
  /** Your application's data for this message. */
  metadata?: M;
  /** A message to forward, instead of a body. */
  forward?: MessageAt;
  /** Makes the message a poll, whose votes are reactions. */
  poll?: Poll;
  /** App tokens only: causes no unread count or notification. */
  silent?: boolean;
  /** The idempotency key: a message sent twice with the same ID is stored once. Generated if omitted. */
  clientMsgId?: string;
}

/** A reply in a thread. `replyTo` can name one of the thread's replies, to quote it. */
export interface NewReply<M = Metadata> extends Omit<NewMessage<M>, 'to' | 'threadOnly'> {
  chat: string;
  /** The `seq` of the thread's root, or of one of its replies. */
  thread: number;
  /** Also shows the reply in the chat's timeline, where it counts as unread. */
  alsoToChat?: boolean;
}

/**
 * Requires a recipient. K is inferred as the keys of the argument's type, so a variable of the type NewMessage is
 * accepted although `chat` and `to` are optional in it.
 */
type Recipient<K> = [K & ('chat' | 'to')] extends [never] ? { chat: string } | { to: string } : unknown;
/** T if it is the type `object`, whose fields are unknown. `{}` differs from it in that it includes strings. */
type Opaque<T> = string extends T ? never : [object, keyof T] extends [T, never] ? T : never;

/** A streamed message without its text. */
export type NewStream<M = Metadata> = Omit<NewMessage<M>, 'body' | 'forward' | 'silent' | 'poll'> &
  ({ chat: string } | { to: string });
/** The text of a streamed message, such as the result of an async generator function. */
export type Pieces = AsyncIterable<string> | Iterable<string>;
type Chunk = string | Uint8Array | ArrayBuffer | { metadataPatch: Metadata } | null | undefined;
type Chunks = AsyncIterable<Chunk> | Iterable<Chunk> | { getReader(): unknown };
/**
 * Strings or UTF-8 bytes, from an iterable or a ReadableStream; null and undefined are skipped. A function is called once
 * the message has started, with a signal that aborts if the stream ends before the text does.
 */
export type PieceSource = Chunks | ((signal: AbortSignal) => Chunks | PromiseLike<Chunks>);
export interface StreamOptions {
  signal?: AbortSignal;
  /**
   * If an earlier call with this `clientMsgId` is open or was interrupted, deletes its message and sends a new one. A
   * caller that may read also replaces a finished message that has no text, metadata or files.
   */
  restart?: boolean;
}
/** `stopped`: a reader ended the stream. `interrupted`: the server did, for example after a long outage. */
export type Streamed = Omit<Sent, 'state'> & { state: 'finished' | 'stopped' | 'interrupted' };

/** A mutation that the server has not confirmed yet. It survives page reloads and restarts. */
export interface Pending {
  id: string;
  /** The protocol request type, such as `send`, `message.edit` or `read`. */
  type: string;
  /** The fields of the request. For `send`, a NewMessage. */
  fields: Record<string, Json>;
  /** The creation time, in ms since the Unix epoch. */
  atMs: number;
  /**
   * Set if the server rejected the message permanently. The message stays here until `cancel()`, so that the user can
   * correct it. The newest 1,000 rejected messages are kept.
   */
  error?: ErrorData;
  /** Set once the server has stored the message and only its inbox entry is outstanding. Display it as sent. */
  sent?: Sent;
  /** A temporary error such as `disk_full` or `busy`. The client retries the request. */
  delay?: ErrorData;
  /** With `@parley/client/offline`: the message's `files`, and the progress of their uploads. */
  files?: (Omit<Attachment, 'ref' | 'key'> & { id: string; sentBytes: number })[];
}

export interface UploadOptions extends FallbackOptions {
  /** The file name shown to recipients. Default: the name of the `File`. */
  name?: string;
  /** The MIME type, such as `image/png`. Default: the type of the `Blob`. */
  contentType?: string;
  /** Reports the bytes sent so far. After a failure, the count goes back to what the server has. */
  onProgress?: (progress: { sent: number; size: number }) => void;
  /** Pass false for the avatar of an encrypted group, which is not encrypted. */
  encrypt?: boolean;
  /** Reports the `ref` of an upload that has begun. It is not called in an encrypted chat. */
  onBegin?: (ref: string) => void;
  /** Continues the upload of the same bytes for which `onBegin` has reported this `ref`, if the server still can. */
  resume?: string;
  /** Aborts the upload. */
  signal?: AbortSignal;
}

export interface History<M = Metadata> {
  /** Sorted by `seq`. Edits, deletions and reactions are already applied, and are not listed separately. */
  messages: Message<M>[];
  /** True if there are older messages, or newer ones when paginating with `after`. */
  hasMore: boolean;
  /** `device` if the page was served from local storage alone. */
  from: 'device' | 'server';
  /** The server was needed but unavailable, so the page may lack messages or changes. Request it again later. */
  fallback?: boolean;
  /** With `@parley/client/offline`: the page is not on the device, so it has only the chat's last message. */
  incomplete?: boolean;
}
export interface HistoryOptions {
  /** Set at most one of `before`, `after` and `around`. Without them, the newest messages are returned. */
  before?: number;
  after?: number;
  around?: number;
  /** The page size, 1 to 200. Default: 50. */
  limit?: number;
  /**
   * Returns only the message with this `seq` and its replies. With the option `threads`, the `seq` of a reply selects
   * the thread that contains it. Offline, it returns the messages that the device has.
   */
  thread?: number;
  /** Omits changes of roles and rules. The page comes from the server in one request, unless the client is offline. */
  messagesOnly?: boolean;
  /** With the option `threads`, false includes the thread-only replies, for example to collect a chat's files. */
  main?: boolean;
}

export interface Older<M = Metadata> {
  /** The matches, newest first. */
  messages: Message<M>[];
  /** The `seq` of the oldest message searched. Pass it to the next call to continue. */
  before: number;
  /** The timestamp of the oldest message searched. */
  beforeMs: number;
  /** True if older messages remain to be searched. */
  hasMore: boolean;
}

/** The user's public profile, apart from the display name. */
export interface Card {
  /** An image URL, or a key in your own file store. */
  avatar?: string;
  /** A larger version of `avatar`, of at most 16,384 bytes. Read it with `request('card', {user, large: true})`. */
  largeAvatar?: string;
  /** A language tag, such as `pt-BR`. */
  locale?: string;
  /** A time zone, such as `Europe/Lisbon`. */
  zone?: string;
}

export interface Me {
  settings: Settings;
  audience: Audience;
  status: Status;
  blocked: string[];
  /** User ID → the name that you gave the contact. */
  contacts: Record<string, string>;
  /** True while a new device or a resync awaits these values. `chats` may then show what a blocked user wrote. */
  loading?: boolean;
}

/** The result of `encryption()`. */
export interface EncryptionProvider {
  readonly required: boolean;
}

export interface EncryptionStatus {
  /** A `locked` device needs the recovery key, the approval of another device, or a reset. */
  state: 'loading' | 'locked' | 'ready';
  /** True if the user has a recovery key. */
  recovery: boolean;
  /** Why the device is still loading or locked, or why its key backup fails. */
  error?: ErrorData;
}
export interface EncryptionDevice {
  id: string;
  /** True for this device. */
  current: boolean;
  /** False for a locked device, which receives no keys. */
  approved: boolean;
  /** When the device last fetched keys, in ms since the Unix epoch. */
  usedMs: number;
}
export interface Identity {
  user: string;
  /** The user's public key, for comparison. It is empty if the user has no keys. */
  identity: string;
  /** True if `verify()` was called for this identity on this device. */
  verified: boolean;
  /** True if this identity has replaced a verified one. Messages to the user wait for `verify()`. */
  changed: boolean;
}
/** The progress of keys that did not reach all devices of `users` before this device sent their messages. */
export interface MissedKeys {
  chat: string;
  users: string[];
  /** `waiting`: the client keeps trying. `sent`: no key of the chat waits for them any more. `dropped`: it gave up. */
  state: 'waiting' | 'sent' | 'dropped';
}
/** An emoji comparison between a locked device and a ready one. */
export interface Approval {
  id: string;
  /** Answer `requested` (on a ready device) and `compare` (on both devices) with `answerApproval()`. */
  state: 'requested' | 'compare' | 'done' | 'cancelled';
  emoji?: { symbol: string; description: string }[];
}

/** The keys of the user and of this device. Without the option `encryption`, the methods reject with `unsupported`. */
export interface Encryption extends Readonly<EncryptionStatus> {
  /** True if the client has the option `encryption`. */
  readonly enabled: boolean;
  /** Resolves when the state is no longer `loading`. */
  loaded(): Promise<'locked' | 'ready'>;
  /** Returns the recovery key if this device generated it. */
  recoveryKey(): Promise<string | undefined>;
  /** Unlocks this device, or rejects with `wrong_recovery_key`. Spaces in the key are ignored. */
  unlock(key: string): Promise<void>;
  /**
   * Replaces the user's identity and recovery key, and locks all other devices. Without `key`, generates one, unless
   * recovery is disabled. Resolves with the new key. On a locked device, or if recovery is disabled, this also deletes
   * the key backup, and emits `keysDropped`.
   */
  reset(key?: string): Promise<string | undefined>;
  /**
   * Deletes the backup keys that are older than 14 days and have no message left, and resolves with their number. It
   * reads the history of all encrypted chats. A device also does this by itself.
   */
  cleanBackup(): Promise<number>;
  /**
   * Retries the missed keys now. Resolves when each has been delivered or has failed once more, and after 10 s at most.
   * Await it after your last send if the program is about to end, as a background task does.
   */
  flushKeys(): Promise<void>;
  /**
   * With `nativeEncryption()`, deletes a key file whose store key is lost, and starts again as a new device. Rejects
   * with `conflict` if the file is readable. It also keeps the file if `storeKey` throws, so store a new key first.
   */
  discardKeyFile(): Promise<void>;
  /** Lists the user's encryption devices. */
  devices(): Promise<EncryptionDevice[]>;
  /** Locks a device. It receives no later keys. The ID `evicted` locks all evicted devices, which are not listed. */
  removeDevice(id: string): Promise<void>;
  /** Asks the user's other devices to approve this one, if the user has no recovery key. Returns the approval's ID. */
  requestApproval(): Promise<string>;
  /** Accepts a request, or confirms that the emoji match. `false` cancels the approval. */
  answerApproval(id: string, accept: boolean): Promise<void>;
  /** Returns the identity of this user, or of a member of one of the user's encrypted chats. */
  identity(user: string, chat?: string): Promise<Identity>;
  /** Records that the identity was compared with its owner. Rejects with `conflict` if the user has another one. */
  verify(user: string, identity: string): Promise<void>;
}

export interface Events<M = Metadata> {
  connection: Connection;
  /**
   * A new message, including the user's own from any device. Each message is delivered once and in order.
   *
   * If a listener returns a promise, the next message and the acknowledgement to the server wait for it. After a crash,
   * messages whose promise was still pending are redelivered, and others may be too. Messages from before the first
   * start or a `reset` are not emitted; use `history` to read them.
   *
   * A subscriber receives a channel's posts only while the channel is open. The client does not wait for the listener
   * of such a post, and does not redeliver the post after a crash.
   */
  message: Message<M>;
  /**
   * A channel that the user subscribes to has changed. After a `news` notice, the server sends no further notice of
   * new posts until you call `read()`.
   */
  notice: ChannelNotice & { chat: string };
  /** An earlier message has a new text, quote, reaction or reply count, or was deleted. Carries the updated message. */
  changed: Message<M>;
  /**
   * A message was edited or deleted, and the device lacks its new version, as for a result of `searchServer`. Stop showing
   * your copy of it.
   */
  outdated: { chat: string; seq: number };
  /** These chats are new or have changed. */
  chats: Chat<M>[];
  /** The new value of `threads`, after it or `threadsAvailable` has changed. */
  threads: Thread[];
  /**
   * The server could not resume from the local state, as on the first start. `chats` has been replaced; reload any open
   * conversation.
   */
  reset: undefined;
  /** Some messages of this chat were skipped or cleared. If the chat is open, call `history` again. */
  gap: { chat: string };
  /** The list of unconfirmed mutations has changed. */
  pending: Pending[];
  /** `cancel` has removed this mutation, possibly in another tab. */
  cancelled: { id: string };
  /**
   * The server rejected a mutation permanently. A message stays in `pending` with its `error`, so that the user can
   * correct it.
   */
  refused: Pending;
  /** Typing indicator: all users who are currently typing in an open chat. */
  typing: TypingNow;
  /** A custom event in an open chat. */
  chatEvent: { chat: string; user: string; name: string; data: string };
  /** The number of members who have read the last message of an open chat. */
  readBy: ReadBy;
  presence: PersonNow[];
  me: Me;
  encryption: EncryptionStatus;
  approval: Approval;
  /** A user's identity has changed, normally through a reset. */
  identity: Identity;
  /** This device is about to give a chat's key to a different set of users. */
  recipients: { chat: string; added: string[]; removed: string[] };
  missedKeys: MissedKeys;
  /**
   * The key backup drops `count` keys that may be needed, because it is full or, with `reset`, because a reset cannot
   * keep it. A new device may be unable to read the messages of `chats` up to `seq`. Without a listener, this is logged
   * to the console.
   */
  keysDropped: { count: number; chats: { chat: string; seq: number }[]; reset?: true };
  /**
   * A listener threw or its promise was rejected. Without an `error` listener, this becomes an uncaught exception.
   *
   * Also emitted when the local storage fails. Without an `error` listener, that is logged to the console.
   */
  error: unknown;
}

/**
 * A chat client for one user on one device. All tabs of a browser share one connection.
 *
 * Mutations (methods that change something) resolve when the server has stored the change. Until then they are queued
 * on the device, in order and across restarts, so they wait while the client is offline. They reject if the server
 * refuses the change permanently. In Node, they also reject with the connection's error when its state becomes
 * `closed`.
 *
 * Queries (methods that read something) reject with `offline` after 30 s without a response, or at once if the server
 * asks for a longer delay.
 *
 * An argument of the wrong type or an unknown option is an `invalid` error. Methods that return no promise throw it.
 *
 * M is the type of `metadata` in messages, chats and profiles. It is not checked at run time.
 */
export declare class Client<M extends Metadata = Metadata> {
  constructor(options: Options);
  /** Resolves when the local data is loaded. The client connects in the background and reconnects automatically. */
  connect(): Promise<void>;
  /**
   * Call after `connect()`. Resolves when the client has caught up with the server, so `chats` and `connection.server`
   * are available even on the first start. Waits as long as the server is unreachable. Rejects with the connection's
   * error if the state becomes `closed`.
   */
  live(): Promise<void>;
  /**
   * Closes the connection once all pending mutations are sent, 5 s have passed, or the server proves unreachable.
   * Unsent mutations stay on the device. A running async `message` listener gets up to 500 ms to finish, and receives
   * no more messages.
   */
  close(): Promise<void>;
  /**
   * Deletes all local data, including unsent mutations, and closes the client. If this device has encryption keys or
   * has called `registerPush`, it first waits up to 3 s for the server to remove them. Call it when the user logs out,
   * before you revoke the token. If a browser's disk is too full for a deletion, it rejects with `storage` and retries
   * in the background.
   */
  erase(): Promise<void>;
  /** Adds a listener. Returns a function that removes it. Throws a TypeError for an unknown event. */
  on<E extends keyof Events>(event: E, listener: (detail: Events<M>[E]) => unknown): () => void;
  /** Removes a listener. */
  off<E extends keyof Events>(event: E, listener: (detail: Events<M>[E]) => unknown): void;
  /** Adds a listener for the next event only. Returns a function that removes it. */
  once<E extends keyof Events>(event: E, listener: (detail: Events<M>[E]) => unknown): () => void;
  /**
   * Resolves with the next event, or rejects if the connection closes first. A `message` listener may await
   * `once('message')`. The next message is then delivered without waiting for that listener to finish.
   */
  once<E extends keyof Events>(event: E): Promise<Events<M>[E]>;

  /** The server's WebSocket URL. */
  readonly url: string;
  /** The option `tenant`, or `default`. */
  readonly tenant: string;
  /** The option `user`. */
  readonly user: string;
  /** The detail of the last `connection` event. */
  readonly connection: Connection;
  /** All chats: pinned ones first, then by most recent message. Chats that have only imported messages come last. A channel is listed only while the user is in it. */
  readonly chats: Chat<M>[];
  /** The number of unread messages in all chats. */
  readonly unread: number;
  /** The user's settings, presence visibility, status, blocked users and contacts. */
  readonly me: Me;
  readonly encryption: Encryption;
  /** The mutations that the server has not confirmed yet. */
  readonly pending: Pending[];
  /** The last known presence of the users passed to `watch`. It may be stale for users who are no longer watched. */
  readonly presence: ReadonlyMap<string, PersonNow>;
  /** True if the client has the option `threads`. */
  readonly threadsEnabled: boolean;
  /** True if the client has the option `threads`, and has logged in with it. */
  readonly threadsAvailable: boolean;
  /** The threads that the user follows, by most recent reply. */
  readonly threads: Thread[];
  /** The number of followed threads with unread replies, and of the unread mentions in them. `unread` has neither. */
  readonly threadUnread: { threads: number; mentions: number };
  /** Returns the thread with this root, if the user follows it. */
  thread(chat: string, thread: number): Thread | undefined;
  /** Returns the chat with this ID, if the device knows it. */
  chat(id: string): Chat<M> | undefined;
  /** Returns the direct chat with this user, if there is one. */
  directWith(user: string): Chat<M> | undefined;

  /**
   * Sends a message to `chat`, or `to` a user. Resolves with its `chat` and `seq` when the server has stored it. Until
   * then, the message is in `pending`, and survives a restart if the client has a persistent storage.
   */
  send<K extends keyof NewMessage, T = never>(
    message: NewMessage<M> & (({ [_ in K]?: unknown } & Recipient<K>) | Opaque<T>),
  ): Promise<Sent>;
  /**
   * Cancels a pending mutation or discards a rejected one. Resolves with false if the server may have the request, or
   * if a storage that has failed keeps it.
   * Except for a message, a request that was sent before a restart may take effect even if the result is true.
   */
  cancel(id: string): Promise<boolean>;
  /**
   * Returns a page of a chat's messages, by default the newest. Fetches only what is not on the device. With the option
   * `threads`, only the page of a `thread` has thread-only replies.
   */
  history(chat: string, options?: HistoryOptions): Promise<History<M>>;
  /**
   * Returns the device's `reacted` entries that follow the seq `after`, which say who has reacted. The device may lack
   * the entries before the seq `from`, which is absent if it has none. A channel has no such entries.
   */
  storedReactions(chat: string, after: number): Promise<{ entries: Message<M>[]; from?: number }>;

  /**
   * Sends one message whose text grows while `pieces` yields. Resolves when the stream has ended. If `pieces` throws or
   * `signal` aborts, the message is marked as interrupted and the call rejects. An encrypted chat gets one ordinary
   * message at the end. Readers see the text grow in `open` chats, while the message's `stream` is `open`.
   */
  stream(message: NewStream<M>, pieces: PieceSource, options?: StreamOptions): Promise<Streamed>;
  /** Ends a streamed message, which keeps its text so far. Its sender gets the `state` `stopped`. */
  stopStream(chat: string, seq: number): Promise<void>;
  /**
   * Searches the texts and file names on this device, in any script. Every word must match as a prefix, and a quoted
   * phrase as a whole. Returns the newest first.
   */
  search(words: string, options?: { chat?: string; limit?: number } & SearchFilters): Promise<Message<M>[]>;
  /**
   * Searches a chat's older messages on the server, until a page has matches or 2,000 messages have been scanned. With
   * the option `threads`, it omits the matches that were on the device at the call without `before`.
   */
  searchOlder(words: string, chat: string, before?: number): Promise<Older<M>>;
  /**
   * Searches texts and file names on the server, in one chat or in all. A page may be empty although more follow. Pass
   * its `next` as `after` until a page has none.
   */
  searchServer(words: string, options?: SearchOptions): Promise<SearchPage<M>>;
  /**
   * Yields each page of `searchServer` as it arrives, including empty ones, until the search is complete. It requests a
   * page when the loop asks for it, and waits while the user is rate limited.
   */
  searchPages(words: string, options?: SearchOptions): AsyncIterableIterator<SearchPage<M>>;
  /**
   * Replaces a message's text. Edits, deletions and reactions are applied optimistically in `changed` and `history`.
   * `pending` lists the unconfirmed ones.
   *
   * The message keeps its mentions, unless `options` has `mentions` or `mentionAll`. Then both are replaced. It
   * keeps its metadata, unless `options.metadata` replaces it. Pass `options.messageId` from an editor that can stay
   * open during a resync, because a restore from backup reuses seqs.
   */
  edit(
    chat: string,
    seq: number,
    body: string,
    options?: { mentions?: string[]; mentionAll?: boolean; metadata?: M; messageId?: string } & FallbackOptions,
  ): Promise<Sent>;
  /** Replaces the metadata of the user's own message, and keeps its text and mentions. */
  editMetadata(chat: string, seq: number, metadata: M, options?: FallbackOptions): Promise<Sent>;
  /** Deletes a message for everyone, or with `forMe` only for this user. */
  remove(chat: string, seq: number, options?: { forMe?: boolean }): Promise<Sent>;
  /** Adds the user's reaction to a message, or removes it if `on` is false. */
  react(chat: string, seq: number, reaction: string, on?: boolean): Promise<Sent>;
  /** Pins a message for all members, or unpins it if `on` is false. */
  pin(chat: string, seq: number, on?: boolean): Promise<Sent>;
  /** Lists the members who have received and read this message. */
  who(chat: string, seq: number, options?: { after?: string; limit?: number }): Promise<WhoList>;
  /** Reports a message to the server's operator. This reveals the text of an encrypted message. */
  report(chat: string, seq: number, reason: string): Promise<void>;

  /**
   * Uploads a file for a message in `chat`, or `to` a user. Pass the result to `send` in `attachments` within 24 hours.
   * After a connection failure, the upload continues. It fails after about 15 minutes without progress.
   */
  upload(
    where: { chat: string } | { to: string },
    file: Blob | Uint8Array,
    options?: UploadOptions,
  ): Promise<Attachment>;
  /**
   * Returns a signed URL for an attachment, for use in `src` or `href`. It needs no token and is valid for at least 5
   * minutes.
   */
  fileUrl(chat: string, seq: number, ref: string): Promise<string>;
  /**
   * Downloads an attachment, and decrypts it if necessary. A decrypted file has the type `application/octet-stream`,
   * unless it is a raster image, audio or video.
   */
  file(chat: string, seq: number, ref: string): Promise<Blob>;

  /**
   * Creates a group that the user owns. The result has its ID in `chat`. `history` determines whether new members can
   * read earlier messages, and `disappearS` is the lifetime of messages in seconds.
   */
  createGroup(
    name: string,
    members: string[],
    options?: { history?: 'all' | 'from_join'; metadata?: M; encrypted?: boolean; disappearS?: number },
  ): Promise<Sent>;
  /**
   * Creates the direct chat with a user. The result has its ID in `chat`. `disappearS` is the lifetime of messages in
   * seconds. If the chat exists without that timer, the error is `conflict`.
   */
  createDirect(user: string, options?: { encrypted?: boolean; disappearS?: number } & FallbackOptions): Promise<Sent>;
  /** Permanently enables end-to-end encryption in a direct chat, or in a group with `history: 'from_join'`. */
  encryptChat(chat: string, options?: FallbackOptions): Promise<Sent>;
  /** Changes the name of a group or channel. */
  rename(chat: string, name: string): Promise<Sent>;
  /** Replaces the chat's metadata. An empty object removes it. */
  setMetadata(chat: string, metadata: M): Promise<Sent>;
  /**
   * App tokens only: replaces keys in the metadata of a chat, or of the user's own message `seq`. Rejects with
   * `conflict` unless the keys of `expected` have those values. In both objects, null stands for an absent key.
   */
  patchMetadata(target: { chat: string; seq?: number }, patch: Metadata, expected?: Metadata): Promise<Sent>;
  /** Gets a chat's current summary from the server. `chat()` returns the cached state. */
  getChat(chat: string): Promise<import('./protocol.js').Summary<M>>;
  /** Sets the group's avatar to the result of `upload({ chat }, …)`. Omit `picture` to remove the avatar. */
  setPicture(chat: string, picture?: Attachment): Promise<Sent>;
  /** Adds users to a group or channel. */
  addMembers(chat: string, members: string[]): Promise<Sent>;
  /** Removes users from a group or channel. To keep a user from joining again, use `ban`. */
  removeMembers(chat: string, members: string[]): Promise<Sent>;
  /** Leaves a group or channel. */
  leave(chat: string): Promise<Sent>;
  /**
   * Deletes a group or channel and its messages for everyone. Only the owner can do so. With `forget`, the chat also
   * leaves every member's `chats`; a server without the feature `forget` causes `unsupported`.
   */
  deleteChat(chat: string, options?: { forget?: boolean }): Promise<Sent>;
  /** Sets a member's role. `owner` transfers ownership. */
  setRole(chat: string, user: string, role: Role): Promise<Sent>;
  /**
   * Changes a chat's permissions and other rules. `join` and `read` can open it to `anyone`, `listSubscribers` can hide
   * subscribers from each other, and `slowS` sets slow mode. `disappearS` makes later messages of any chat disappear
   * after 5 seconds to 4 weeks. 0 turns slow mode or the timer off. At its `expiresMs`, a message becomes `deleted` and
   * causes a `changed` event, even while the device is offline.
   */
  setRules(chat: string, rules: Omit<ChatRules, 'locks'>): Promise<Sent>;
  /** Lists a chat's members. For the next page, pass the last user ID as `after`. */
  members(chat: string, options?: { after?: string; limit?: number }): Promise<MemberList<M>>;
  /** Accepts or declines a message request. */
  answer(chat: string, accept: boolean): Promise<void>;

  /** Creates a channel, which is a group with any number of subscribers. The result has its ID in `chat`. */
  createChannel(name: string, subscribers?: string[]): Promise<Sent>;
  /** Converts a group to a channel or back, keeping its ID and history. Only the owner can do this. */
  convert(chat: string, to: 'channel' | 'group'): Promise<Sent>;
  /** Selects which posts of a channel notify the user. */
  setNotify(chat: string, notify: Notify): Promise<void>;
  /**
   * Updates these chats of the chat list from the server, with exact unread counts, and returns them. If a chat changes
   * during each of four requests in a row, it is returned with its cached values, and updated in the background.
   */
  heads(chats: string[]): Promise<Chat<M>[]>;
  /** Joins a group or channel. Succeeds without a change if the user is already a member. */
  join(target: JoinTarget): Promise<Chat<M>>;
  /**
   * Returns a chat's title and member count without joining it. If anyone can read it, `open` and `history` then work.
   */
  peek(target: JoinTarget): Promise<Chat<M>>;
  /** Returns the open chats with the rule `listed` whose name matches `prefix`. Pass `next` of a page as `after`. */
  browse(options?: { prefix?: string; after?: string; limit?: number }): Promise<ChatPage<M>>;
  /**
   * Creates an invite link that expires at `untilMs` and admits `uses` users. By default it has no limits. Only this
   * call returns the link's secret, in `invite`.
   */
  createInvite(chat: string, options?: { untilMs?: number; uses?: number }): Promise<Invite & { invite: string }>;
  /** Lists a chat's invite links, without their secrets. */
  invites(chat: string): Promise<Invite[]>;
  /** Revokes an invite link. Users who have joined with it stay in the chat. */
  revokeInvite(chat: string, inviteId: string): Promise<void>;
  /** Removes a user from a group or channel and keeps the user out, or mutes the user. */
  ban(chat: string, user: string, options?: BanOptions): Promise<void>;
  /** Lifts a ban or mute. */
  unban(chat: string, user: string): Promise<void>;
  /** Lists a chat's bans and mutes. For the next page, pass the last user ID as `after`. */
  bans(chat: string, options?: { after?: string; limit?: number }): Promise<BanList>;

  /** Marks the chat as read up to `seq`, or completely if `seq` is omitted. An unknown chat is `not_found`. */
  read(chat: string, seq?: number): Promise<void>;
  /** Marks all chats and threads as read. */
  readAll(): Promise<void>;
  /** Sends a reply that stays in its thread, unless `alsoToChat` is set. The user then follows the thread. */
  replyInThread(message: NewReply<M>): Promise<Sent>;
  /** Follows the thread with this root, or unfollows it if `on` is false. */
  followThread(chat: string, thread: number, on?: boolean): Promise<void>;
  /** Marks a followed thread as read up to `seq`, or completely if `seq` is omitted. `read` does not affect threads. */
  readThread(chat: string, thread: number, seq?: number): Promise<void>;
  /** Returns a thread's root from the device or the server, or undefined if the user cannot read it. */
  threadRoot(chat: string, thread: number): Promise<Message<M> | undefined>;
  /**
   * Requests a chat's recently active threads, the latest reply first. `lastSeq` is the last reply that is not deleted.
   * An item has counts only if it is also in `threads`. `limit` is at most 100, and 50 by default.
   */
  activeThreads(chat: string, options?: { limit?: number }): Promise<Thread[]>;
  /**
   * Marks a chat as unread on all of the user's devices, or removes the mark if `on` is false. `seq` becomes the chat's
   * `unreadSeq`.
   */
  markUnread(chat: string, on?: boolean, seq?: number): Promise<void>;
  /**
   * Deletes a chat's messages up to `seq` for this user, on all devices. The default is the newest message that the
   * device knows. The other members keep them.
   */
  clearChat(chat: string, seq?: number): Promise<void>;
  /**
   * Mutes a chat until `untilMs` (ms since the Unix epoch). 0 unmutes it. This applies to all of the user's devices.
   */
  muteChat(chat: string, untilMs: number): Promise<void>;
  /** Pins a chat to the top of the list on all of the user's devices, or unpins it if `on` is false. */
  pinChat(chat: string, on?: boolean): Promise<void>;
  /** Archives a chat on all of the user's devices, or restores it if `on` is false. */
  archiveChat(chat: string, on?: boolean): Promise<void>;
  /** Replaces the user's private tags of a chat. A chat can have 10. */
  tagChat(chat: string, tags: string[]): Promise<void>;
  /** Asks the server for the unread counts of all chats together, including those that are not on this device. */
  unreadTotals(): Promise<UnreadTotals & Required<Omit<UnreadTotals, 'threads' | 'threadMentions'>>>;
  /**
   * Asks the server for one page of matching chats. A page can be empty. While it has `next`, pass that as `before`.
   */
  filterChats(filter: ChatFilter): Promise<ChatList<M>>;
  /** Saves a draft of at most 4,000 characters and syncs it to the user's other devices. An empty body deletes it. */
  saveDraft(chat: string, body: string, replyTo?: number, options?: FallbackOptions): Promise<void>;

  /** Blocks a user, or unblocks the user if `on` is false. */
  block(user: string, on?: boolean): Promise<void>;
  /** Lists the blocked users. For the next page, pass the last user ID as `after`. */
  blocks(options?: { after?: string; limit?: number }): Promise<BlockList>;
  /** Adds a user to the contacts, optionally under a name of your choice. */
  addContact(user: string, name?: string): Promise<void>;
  /** Removes a user from the contacts. */
  removeContact(user: string): Promise<void>;
  /** Lists the contacts. For the next page, pass the last user ID as `after`. */
  contacts(options?: { after?: string; limit?: number }): Promise<ContactList>;
  /** Sets the user's display name. */
  setName(name: string): Promise<void>;
  /** Sets the given fields of the user's profile. An empty string clears one. */
  setCard(card: Card): Promise<void>;
  /** Returns the profile of the user with exactly this ID. */
  card(user: string): Promise<CardShown<M>>;
  /** Finds users by name. Requires the server setting `edge.user_search`. Pass `next` of a page as `after`. */
  searchUsers(prefix: string, options?: { after?: string; limit?: number }): Promise<UserPage<M>>;
  /**
   * Contact discovery: returns the profiles of those users who are registered. Requires the server setting `users =
   * known`.
   */
  cards(users: string[]): Promise<CardShown<M>[]>;
  /** Changes only the given settings, also within `push`. */
  saveSettings(settings: Settings): Promise<void>;
  /** Sets who can see the user's online status and last seen time. An omitted rule is kept. */
  setAudience(audience: Audience): Promise<void>;
  /** Sets the given fields of the status that other users see with the user's presence. `{}` clears the status. */
  setStatus(status: Status): Promise<void>;
  /**
   * Registers this device for push notifications, with the result of `pushManager.subscribe()` or an object such as
   * `{platform: 'apns', token, app}`. Call it on every start. Without an argument, unregisters the device.
   */
  registerPush(registration?: DevicePush | PushSubscriptionLike): Promise<void>;

  /**
   * Lists the user's push devices and the delivery results of the last few days. If `message` is given, the results are
   * those of the notification for that message.
   */
  pushes(message?: MessageAt): Promise<PushList>;
  /** Lists the user's devices that are not logged out, the most recently used first. See also `connection.device`. */
  devices(): Promise<ListedDevice[]>;
  /**
   * Revokes a device's tokens, so that its connection's error has `loggedOut`. Needs a connection, and a token with
   * `iat`. With `tokenUnknown`, the device had no recorded login, so its token may still work under another device ID.
   */
  logOutDevice(device: string): Promise<{ tokenUnknown: boolean }>;
  /** Sends any protocol request that has no method of its own. Fields and response use camelCase. */
  request(type: string, fields?: Record<string, Json>): Promise<Json>;

  /**
   * Declares that this tab displays the chat, which enables its `typing` and `readBy` events and a channel's live posts. At most 8 chats can be
   * open across all tabs.
   */
  open(chat: string, on?: boolean): void;
  /** Sends a typing indicator. Call it on every keystroke. Throws if this client has not opened the chat. */
  typing(chat: string, on?: boolean): void;
  /** Sends a custom event to the other connections that have the chat open. It is not stored and may be lost. */
  sendEvent(chat: string, name: string, data?: string): Promise<void>;
  /** Subscribes to the presence of these users, replacing this tab's previous list. At most 200 in all tabs. */
  watch(users: string[]): void;
  /** Reports whether the user is active. Browsers do this automatically. In Node, the default is `inactive`. */
  setActivity(activity: 'active' | 'away' | 'inactive'): void;
  /** Checks the connection, or reconnects at once. Call it when the network changes. Browsers do this automatically. */
  networkChanged(): void;
}

export interface Account {
  user: string;
  /** The token to return from `Options.token`. */
  token: string;
  /** The token's expiry time, in ms since the Unix epoch. */
  untilMs: number;
}
/**
 * Password-based accounts, for servers with `cluster.accounts` enabled. Methods reject with a `ParleyError`. While the
 * server is busy, they retry for up to 30 s.
 */
export declare class Accounts {
  /** `url` is the same as `Options.url`. */
  constructor(url: string);
  /** Reports whether password login and self-service sign-up are enabled. */
  about(): Promise<{ accounts: boolean; signUp: boolean }>;
  /** Creates an account. Rejects with `conflict` if the user ID is taken. */
  signUp(who: { user: string; password: string; name?: string; tenant?: string }): Promise<Account>;
  /** Logs in with a password. Rejects with `unauthorized` if the user does not exist or the password is incorrect. */
  logIn(who: { user: string; password: string; tenant?: string }): Promise<Account>;
  /** Logs in with the code of a single-use login link. */
  enter(code: string): Promise<Account>;
  /**
   * Changes the password and revokes all tokens on all devices; continue with the returned token. Rejects with `denied`
   * if `password` is incorrect.
   */
  setPassword(
    token: string,
    change: { user: string; password: string; newPassword: string; tenant?: string },
  ): Promise<Account>;
  /** Revokes this token, or with `everywhere` all tokens of the user. Call `client.erase()` first. */
  logOut(token: string, options?: { everywhere?: boolean }): Promise<void>;
  /** Deletes the account permanently. */
  remove(token: string, password: string): Promise<void>;
}

/**
 * With a filter, the words of a search may be empty.
 */
export interface SearchFilters {
  /** Only the messages of this user. */
  sender?: string;
  /** Only messages from this time on, in ms since the Unix epoch. */
  since?: number;
  /** Only messages before this time. */
  until?: number;
  /** Only messages with an attachment. */
  hasFile?: boolean;
  /** Omits the messages that have any of these words, URLs or quoted phrases. */
  exclude?: string;
}

export interface SearchOptions extends SearchFilters {
  /** The chat to search. By default, all of the user's chats are searched. */
  chat?: string;
  /** `next` of an earlier page. */
  after?: string;
  /** The maximum number of results per page: 1 to 50, default 20. */
  limit?: number;
  /** Ends the search, which then rejects with the signal's reason. */
  signal?: AbortSignal;
}

/** A page of `searchServer`. It is the last one if `next` is absent. */
export interface SearchPage<M = Metadata> {
  /** Present if this page skipped old messages, because cold storage is unavailable, or chats beyond 17,000. */
  incomplete?: boolean;
  messages: Message<M>[];
  next?: string;
}

/** Returns the [start, end) offsets at which the search words occur in a text, for highlighting. */
export declare function marks(text: string, words: string): [number, number][];

/** The result of `pushManager.subscribe()`. */
export interface PushSubscriptionLike {
  endpoint: string;
  /** Returns the subscription with its encryption keys. */
  toJSON(): { keys?: Record<string, string> };
  options?: { applicationServerKey?: ArrayBuffer | null };
}
