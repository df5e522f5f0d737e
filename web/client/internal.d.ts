// Types shared by the modules of the client. They are not part of the public API.
import type {
  Attachment,
  ChatRules,
  ChatState,
  Message,
  MessageAt,
  Notify,
  Page,
  Picture,
  Reaction,
  Quote,
  Summary,
} from './protocol.js';
import type { Chat, Connection, ConnectionState, ErrorData, Events, Me, Options, Pending } from './index.js';
import type { Calls } from './calls.js';
import type { Channels } from './channels/channels.js';
import type { ChatCache } from './chat_cache.js';
import type { Confirmed } from './confirmed.js';
import type { Cipher, Provider } from './encryption/internal.js';
import type { Engine } from './engine.js';
import type { ExpiryTimer } from './expiry.js';
import type { Hints } from './hints.js';
import type { History } from './history.js';
import type { Listing } from './listing.js';
import type { Messages } from './messages.js';
import type { Mutations } from './mutations.js';
import type { Background } from './offline/background.js';
import type { Session } from './session.js';
import type { Tenant } from './tenant.js';
import type { Threads } from './threads/threads.js';

/** A JSON value that the client does not type further. */
// biome-ignore lint/suspicious/noExplicitAny: its shape depends on the key or request type, and callers need no casts
export type Json = any;

/** A protocol frame with camelCase field names. */
export interface Frame {
  type: string;
  id?: number;
  [field: string]: Json;
}
export interface Cursor {
  era: string;
  inboxSeq: number;
  stateSeq: number;
}
export type Activity = 'active' | 'away' | 'inactive';

/** An action that the session asks its owner to perform. Actions must be performed in order. */
export type Action =
  | { do: 'token' } // fetch a token, then call tokenGiven() or tokenFailed()
  | { do: 'open' } // open a transport, then call opened() or closed()
  | { do: 'write'; frame: Frame }
  | { do: 'drop' } // close the transport and ignore its remaining events
  | { do: 'attempt'; attempt: number } // persist the attempt number for the next start
  | { do: 'connection'; state: ConnectionState; error?: ErrorData; waitMs?: number }
  | { do: 'welcome'; frame: Frame }
  | { do: 'inbox'; frame: Frame } // a resync, message, state or live frame; store these in order
  | { do: 'hint'; frame: Frame } // a typing, read.by, presence or posts frame
  | { do: 'delayed'; key: number; frame: Frame } // a temporary error; the request will be retried
  | { do: 'answer'; key: number; frame: Frame }; // the final response to a request

/** A connection to the server, by WebSocket or long polling. It emits no events after close(). */
export interface Transport {
  send(text: string): void;
  close(): void;
  readonly buffered: number;
  /** True for a WebSocket, whose `send` accepts several frames, one per line. */
  readonly isSocket?: boolean;
  /** True if it can read the compressed messages of the feature `deflate`. */
  readonly inflates?: boolean;
}
/** Decompresses raw deflate data to text. Fails as soon as the output exceeds `size` bytes. */
export type Inflate = (bytes: Uint8Array<ArrayBuffer>, size: number) => string | Promise<string>;
export interface TransportEvents {
  opened(): void;
  text(text: string): void;
  closed(code: number, reason: string): void;
}
export type OpenTransport = (url: string, events: TransportEvents) => Transport;

export interface Clock {
  /** Monotonic time in ms. */
  now(): number;
  /** Time in ms since the Unix epoch. */
  wall(): number;
  set(call: () => void, ms: number): unknown;
  clear(timer: unknown): void;
}

export type Put = [key: string, value: unknown]; // an undefined value deletes the row
export interface Batch {
  clear?: [from: string, to: string][];
  put?: Put[];
  /** The values that this or an earlier batch replaced must also leave the disk soon. */
  purge?: boolean;
  /** A refusal of this write is no failure of the storage. */
  isOptional?: boolean;
  /** If the storage refuses this write, the next engine does not get it, because its call is repeated there. */
  isRepeated?: boolean;
}
/** An ordered key-value store. Values are never modified in place. */
export interface Rows {
  /** If the rows are in IndexedDB, the database's name. */
  readonly database?: string;
  get(keys: string[]): Promise<Json[]>;
  /** Returns the first `limit` values with from ≤ key < to. */
  range(from: string, to: string, limit?: number): Promise<Json[]>;
  /** Applies `clear`, then `put`, atomically and after all earlier writes. Resolves when the write is durable. */
  write(batch: Batch): Promise<void>;
  /** Accepts writes again after a failure. Rejects with `replaced` if another tab has taken over. */
  reopen?(): Promise<void>;
  close(): Promise<void>;
  erase(): Promise<void>;
}

/** A stored message. It includes all changes up to the chat's entry `asOf`. */
export interface StoredMessage extends Message {
  asOf?: number;
  /** With threads: no entry after this seq, up to this entry, is in the chat's timeline. */
  prior?: number;
  /** With threads: the reply sets its root's `lastReplyMs`, which the server omits for other sessions. */
  datesRoot?: boolean;
}
/** `main` asks for the timeline. Each tab decides, because the leader tab may have other options. */
export type PageOptions = import('./index.js').HistoryOptions & { main?: boolean };

/** The stored state of a chat, from which the public `Chat` is built. */
export interface ChatRecord {
  id: string;
  kind: 'group' | 'direct';
  channel?: boolean;
  encrypted?: boolean;
  /** In a channel, which posts notify the user. If absent, the channel's default applies. */
  notify?: Notify;
  name: string;
  peer: string;
  peerName: string;
  peerAlias?: boolean;
  peerAvatar?: string;
  role: 'none' | 'owner' | 'admin' | 'member';
  memberCount: number;
  viewerCount?: number;
  restriction?: import('./protocol.js').Restriction;
  /** No summary has arrived since the server pushed `restriction`. */
  restrictionPushed?: boolean;
  last: StoredMessage | null;
  /** The chat's message count, and how many of those the user has seen. The difference is the unread count. */
  count: number;
  seen: number;
  /** The inbox_seq of the chat's newest entry. 0 if the chat is not listed yet. */
  order: number;
  /** The seq of the newest entry received through the inbox or from a channel's log. */
  noted: number;
  /** The entries from..head are stored without gaps. `head` is 0 if there are none. */
  from: number;
  head: number;
  /** True if the chat has no entries before `from`. */
  atStart: boolean;
  pinnedMessages: number[];
  rules?: ChatRules;
  picture?: Picture;
  authors?: import('./protocol.js').Authors;
  metadata?: import('./protocol.js').Metadata;
  unavailable: boolean;
  /** True if the device may have missed changes of the chat, so its whole summary must be fetched again. */
  outdated?: boolean;
  /** The seq of the newest entry that has changed the chat's details, until a summary has reported them. */
  detailsSeq?: number;
  /** After a block or unblock of the other user: the remaining attempts to fetch a summary that shows the change. */
  rechecks?: number;
  /**
   * True from when the user rejoins or unblocks a direct chat, or a channel becomes a group, until its stored messages
   * have been discarded.
   */
  rejoined?: boolean;
  /** The value of `own.clearedSeq` up to which the stored entries have been deleted. */
  droppedSeq?: number;
  /** The seq of the entry with which this device last left or deleted the chat. */
  endSeq?: number;
  importedMs?: number;
  request: boolean;
  own: ChatState;
  /**
   * The draft that the server last reported (`told`), and the drafts that this device saved since, in order (`own`).
   * `ignored` is set if that report was taken for a stale one.
   */
  drafts?: { told: string; own: string[]; untilMs: number; ignored?: boolean };
}

/** A mutation that is waiting for the server's response or for its inbox entry. */
export interface OutboxItem extends Pending {
  /** The position in the outbox. */
  n: number;
  /** For `read`: the `count` of the message at the read position. */
  count?: number;
  /** For `read.all`: the highest `order` of any chat at the time of the call. */
  order?: number;
  /** Stored before the first attempt, so that the next run knows that the server may have the item. */
  tried?: boolean;
  /** The targets of the conversions whose failure must fail this item too. */
  behind?: { chat?: string; to?: string }[];
  /** For `draft`: it was written behind a conversion, and is never sent. */
  isLocal?: boolean;
  /** For a `chat.clear` whose caller gave no seq: the cursor's era at the time of the call. */
  clearEra?: string;
}
/** A request that encrypts a chat. */
export type Conversion = Pick<Pending, 'id' | 'fields'>;
/** What the engine needs to know about a call with content, to keep the content from leaving as plaintext. */
export interface Guard {
  /** The conversions of any chat that the caller saw as pending. They may have ended since. */
  seen?: Conversion[];
  /** For a retry: the targets of the conversions that the rejected item was behind. */
  behind?: OutboxItem['behind'];
}
export interface ConfirmedItem extends OutboxItem {
  sent: NonNullable<Pending['sent']>;
}

export interface Kept {
  device: string;
  attempt: number;
  cursor: Cursor | null;
  me: Me;
  /** Pagination cursor of the chat list: pages before this inbox_seq are not fetched yet. 0 if it is complete. */
  listing: number;
}
export interface Snapshot {
  connection: Connection;
  chats: Chat[];
  pending: Pending[];
  me: Me;
  presence: Events['presence'];
  encryption: Events['encryption'];
  threads?: Events['threads'];
  skewMs: number;
  tenant: TenantState;
}
/** The row `k/tenant`. */
export interface TenantRow {
  tenant?: string;
  /** The claim `iss`, or "", of the last accepted token that had no claim `tenant`. */
  issuer?: string;
  /** The client option `tenant`. */
  option?: string;
}
export interface TenantState extends TenantRow {
  refusal?: ErrorData;
}
/** What one tab displays. */
export interface Screen {
  activity: Activity;
  open: string[];
  watch: string[];
}
/** Events from the engine to the Clients. Here `reset` carries the new chat list. */
export interface InnerEvents extends Omit<Events, 'reset' | 'threads'> {
  /** Undefined if the server has no threads. */
  threads: Events['threads'] | undefined;
  erased: undefined;
  /** A mutation has begun to wait for a user's action. */
  held: ErrorData;
  /** The server's time minus the device's time has changed to this value. */
  skew: number;
  tenant: TenantState;
  reset: Chat[] | undefined;
}
export type Emit = <E extends keyof InnerEvents>(event: E, detail: InnerEvents[E]) => unknown;
export type { Attachment, ErrorData, Quote, Summary };

// ---- callbacks ----

export type Listener<E extends keyof Events> = (detail: Events[E]) => unknown;
/** Resolves a promise that has no value. */
// biome-ignore lint/suspicious/noConfusingVoidType: this is the signature that Promise<void> passes to its executor
export type Resolve = (value: void) => void;
/** A function without arguments or result. */
export type Callback = () => void;
/** Releases a lock. */
export type Release = () => Promise<void>;
/** Converts a field name or a text between its wire form and its JavaScript form. */
export type Convert = (text: string) => string;
export type TokenArguments = [reason?: { rejected?: boolean }];
export type GetToken = (...args: TokenArguments) => string | Promise<string>;
export type Act = (action: Action) => void;
/** A function to run on the session. `now` is the monotonic time in ms. */
export type SessionUpdate = (session: Session, now: number) => void;
/** Sends a request and resolves with the fields of its response. `ms` is the timeout. */
export type Ask = (type: string, fields: Record<string, Json>, ms?: number) => Promise<Json>;
export interface FetchedPage extends Page {
  /** An encrypted chat's head at the time of the request. The page's quotes may lack the entries after it. */
  head?: number;
}
/** Receives the final response to a request. */
export type OnResponse = (frame: Frame) => void;
export type OnError = (error: Error) => void;
/** Receives the number of bytes uploaded so far. */
export type OnProgress = (sent: number) => void;
/** The response of the file storage. `offset` is the header `Upload-Offset`. */
export interface HttpAnswer {
  status: number;
  text: string;
  offset?: number;
}
/** Sends a request of an upload. Resolves with the response, whatever its status, and rejects if there is none. */
export type PutFile = (
  url: string,
  file: Blob | Uint8Array,
  options: { method?: string; headers: Record<string, string>; signal: AbortSignal; onSent: OnProgress },
) => Promise<HttpAnswer>;

/** The functions that settle a promise. */
export interface Promised {
  done: (value: Json) => void;
  fail: OnError;
}
/** A call of an engine method that has no result yet. */
export interface Call extends Promised {
  method: string;
  args: Json[];
}
/** The callbacks that client.js gives to tabs.js. */
export interface EngineOwner {
  /** Creates an engine, which calls `broken` when it must be replaced. */
  start: (emit: Emit, broken: (keepsStorage: boolean) => void) => Promise<Engine>;
  /** Receives a full snapshot. */
  begin: (snapshot: Snapshot) => void;
  /** Receives each event. */
  take: Emit;
  /** Called if the leader tab's storage belongs to another tenant than this tab's token. */
  refuse: (error: ErrorData) => void;
  /** Absent if the engine's name already has the tenant. */
  token?: GetToken;
}
/** The callbacks that client.js gives to storage/keeper.js. */
export interface StorageOwner {
  open: () => Promise<Rows>;
  readFiles: NonNullable<Platform['readFiles']>;
  warn: OnError;
}
/** The functions that differ between browsers and Node. */
export interface Platform {
  createEngine?: (options: EngineOptions) => Engine;
  /** Changes the options of the offline client's engine. */
  adaptEngine?: (options: EngineOptions) => EngineOptions;
  /** Creates IDs for queries, files, devices and tabs. */
  newId: () => string;
  /** For message IDs. The default is the global `crypto`, which Node 18 lacks. */
  randomBytes?: (length: number) => Uint8Array;
  /** Resolves when the page is idle. */
  idle?: () => Promise<void>;
  open: OpenTransport;
  put: PutFile;
  /** For the downloads of the offline client. */
  fetch?: typeof fetch;
  /** For the files of the offline client, if the constructor of Blob does not accept bytes. */
  createBlob?: (bytes: Uint8Array<ArrayBuffer>, type: string) => Promise<Blob>;
  /** Where the offline client keeps the bytes of files, instead of in rows. */
  disk?: Disk;
  largeFilesBytes?: number;
  rows: (name: string, options: Options) => Promise<Rows>;
  /** Returns the rows of the files that these items still have to upload. */
  readFiles?: (rows: Rows, items: OutboxItem[]) => Promise<Put[]>;
  /** Returns the names of the storages that erase() could not delete yet. */
  unfinishedErasures?: () => string[];
  sendLegacyOutbox?: typeof import('./storage/tab.js').sendLegacyOutbox;
}

// ---- the engine's context ----

/** The one object that the engine passes to its parts. */
export interface Context extends Services, Parts, Partial<OptionalParts> {}

/** The engine's state and operations. */
export interface Services extends Omit<EngineOptions, 'threads'> {
  /** With the option `threads`, start() sets it before it connects. */
  threads?: Threads;
  cache: ChatCache;
  messages: Messages;
  /** Has the server's time. */
  expiry: ExpiryTimer;
  newMessageId: () => string;
  /** With the option `encryption`, start() replaces it before it connects. */
  cipher: Cipher;

  sendMode: () => SendMode;
  isOnline: () => boolean;
  /** True if the cache is up to date on this chat, or without `chat` on all chats. */
  isCurrent: (chat?: string) => boolean;
  /** The era of the cursor, if there is one. */
  era(): string | undefined;
  updateSession: (what: SessionUpdate) => void;
  /** Returns the response as the server sent it. */
  ask: Ask;
  /** Like `ask`, but decrypts the messages in the response. */
  query: Ask;
  /** Queries `history`, or rejects with `offline`. With `skipsCold`, it does not wait for slow cold storage. */
  fetchPage: (fields: Record<string, Json>, skipsCold?: boolean) => Promise<FetchedPage>;
  /** Returns a message from the device or the server, if the user can read it. Skips slow cold storage. */
  find: (chat: string, seq: number) => Promise<Message | undefined>;
  /** Fetches a message again and emits it as changed. */
  refetch: (place: MessageAt) => void;
  /** Refreshes the messages of a chat that has `rejoined`. */
  resumeChat: (chat: ChatRecord) => Promise<void>;

  /** Writes to storage, and stops the engine if that fails. */
  persist: (batch: Batch) => Promise<void>;
  /** Like `persist`, but rejects if the write is refused. The Client then repeats its call on the next engine. */
  persistOrRepeat: (batch: Batch) => Promise<void>;
  /** Stores entries and emits what they changed. */
  storeEntries: (entries: StoredMessage[], emitMessages: (stored: StoredMessage[]) => boolean) => Promise<void>;
  /** Stops the engine after a storage error. */
  failed: (error: unknown) => void;

  /** Emits events for changed chats and settings. */
  show: Callback;
  emitChanged: (messages: Message[]) => void;
}

/** What the parts may call on each other. These members are not yet set while their constructors run. */
export interface Parts {
  calls: Pick<Calls, 'request' | 'forget'>;
  channels: Pick<Channels, 'chatsChanged' | 'confirmed' | 'expire' | 'focusFields' | 'sync'>;
  confirmed: Pick<Confirmed, 'drop' | 'items'>;
  conversions: import('./conversions.js').Conversions;
  hints: Pick<Hints, 'refocus' | 'written'>;
  history: Pick<History, 'again' | 'page' | 'restOf'>;
  listing: Pick<Listing, 'complete'>;
  mutations: Pick<Mutations, 'clearedSeq' | 'items' | 'rejectNew' | 'reset' | 'resume' | 'rulesChanged' | 'stall'>;
  tenant: Tenant;
}

/** The parts that only the offline client has. The plain client must not import them. Each can be an `Observer`. */
export interface OptionalParts {
  gate: import('./offline/gate.js').Gate;
  uploads: import('./offline/uploads.js').Uploads;
  files: import('./offline/file_cache.js').FileCache;
  downloads: import('./offline/downloads.js').Downloads;
  changes: import('./offline/changes.js').Changes;
  overlay: import('./offline/overlay.js').Overlay;
  pages: import('./offline/pages.js').Pages;
  members: import('./offline/member_rows.js').MemberRows;
  prefetch: import('./offline/prefetch.js').Prefetch;
  liveness: import('./offline/liveness.js').Liveness;
  notifications: import('./offline/notifications.js').Notifications;
  actions: import('./offline/push_actions.js').PushActions;
  registration: import('./offline/registration.js').Registration;
  methods: import('./offline/methods.js').Methods;
}
export interface Observer {
  /** Runs before the engine loads its own rows. */
  load?(): Promise<void>;
  /** Runs before the `connection` event. */
  connected?(connection: Connection): void;
  /** Runs after the application has seen a change of the connection, of the outbox or of these chats. */
  update?(chats: string[]): void;
  close?(): void;
}
/** The context as the optional parts see it. */
export interface OfflineContext extends Services, Parts, OptionalParts {
  confirmedMs: number;
  calls: Calls;
  listing: Listing;
  mutations: Mutations;
}
/** An attachment in the outbox whose bytes are in the storage. It has no `ref` until it is uploaded. */
export interface LocalFile extends Partial<Attachment> {
  local: Copy & {
    /** The ref of an unfinished upload. */
    begun?: string;
    /** When the server first issued the ref. */
    uploadedMs?: number;
    /** The ciphertext. It is stored because an upload can continue only with the same bytes. */
    sealed?: Copy & { key: string };
  };
}
export type Disk = import('./react-native/disk.js').Disk;
/** The first segment of a path on the disk. The system may delete the files of all areas but `outbox`. */
export type Area = 'outbox' | 'cache' | 'temporary';
/** What `fileStore()` returns. A method that creates a file also creates its folder. */
export interface FileSystem {
  uriOf(path: string): string;
  /** Returns paths. All other methods take URIs. */
  list(area: Area): string[];
  sizeOf(uri: string): number | undefined;
  read(uri: string): Promise<Uint8Array>;
  readNow(uri: string): Uint8Array;
  readRange(uri: string, from: number, length: number): Promise<Uint8Array>;
  readBase64(uri: string): Promise<string>;
  createFolderOf(uri: string): void;
  /** Closes the file when `use` returns. */
  withFile<T>(uri: string, access: 'read' | 'write', use: (file: OpenFile) => T): T;
  append(uri: string, bytes: Uint8Array): void;
  copy(from: string, to: string): void;
  move(from: string, to: string): void;
  /** Ignores a missing file. */
  delete(uri: string): void;
  erase(): void;
}
export interface OpenFile {
  size: number;
  /** Returns fewer bytes at the end of the file. */
  read(at: number, length: number): Uint8Array<ArrayBuffer>;
  write(at: number, bytes: Uint8Array): void;
}
/** The rows `f/ID/0` and so on, or a file on the disk. */
export interface Copy {
  id: string;
  /** 1 for a file on the disk. A client without that disk then misses a row, and sends no empty file. */
  chunks: number;
  path?: string;
}
/** A message that has a cached file. With `isAhead`, the server has confirmed it, and its entry has yet to arrive. */
export interface Holder extends MessageAt {
  isAhead?: boolean;
}
/** The row `i/ID`, which describes a cached file or the beginning of one. The rows `b/ID/` have its chunks. */
export interface CachedFile extends Copy {
  ref: string;
  type: string;
  size: number;
  isComplete: boolean;
  /** Orders the files by their last use. */
  used: number;
  holders: Holder[];
  /** The file is only passing through, and has no rows. */
  isTransient?: boolean;
  /** It counts towards `largeFilesBytes`, so that a video does not evict the thumbnails. */
  isLarge?: boolean;
}

// ---- options ----

export interface OfflineOptions extends EngineOptions {
  put: PutFile;
  fetch?: typeof fetch;
  disk?: Disk;
  fileCacheBytes: number;
  /** Separate room for the files that are too large for that cache. */
  largeFilesBytes: number;
  prefetchChats: number;
  pendingInList?: boolean;
  /** True while a call of `once('message')` waits. */
  isMessageAwaited: () => boolean;
  logouts: import('./offline/logout.js').Logouts;
}
export interface EngineOptions {
  user: string;
  name?: string;
  /** The number of entries to keep per chat. */
  keep: number;
  url: string;
  token: GetToken;
  rows: Rows;
  open: OpenTransport;
  clock: Clock;
  random: () => number;
  newId: () => string;
  randomBytes?: Platform['randomBytes'];
  emit: Emit;
  /** Called when the storage fails. */
  broken: OnError;
  /** Set if `rows` only stand in for a storage that has failed. */
  storageError?: ErrorData;
  /** Returns true if that storage has the request, which the next run of the client would therefore send. */
  staysStored?: (item: Pick<OutboxItem, 'id' | 'fields'>) => boolean;
  inherit?: (work: import('./storage/work.js').Changes[]) => void;
  /** Resolves when the page is idle. */
  idle?: () => Promise<void>;
  /** True outside browsers, where no user sees the connection state. */
  isProgram?: boolean;
  /** The client option `tenant`. */
  tenantOption?: string;
  /** The Client's tenant was refused earlier, so the storage stays hidden until a token is accepted. */
  refusal?: ErrorData;
  encryption?: Provider;
  threads?: (context: Context) => Promise<Threads>;
  /** Uploads a message's attachment again, for another chat. */
  copyFile: (from: MessageAt, file: Attachment, where: { chat?: string; to?: string }) => Promise<Attachment>;

  /** Creates the optional parts. The context is not complete yet. */
  parts?: (context: OfflineContext, engine: Engine) => OptionalParts;
  /** A confirmed change counts as lost if the server has not reported it after this time online. */
  confirmedMs?: number;
  /** `cancel()` also drops a request that the server has refused for now, as in slow mode. */
  cancelsDelayed?: boolean;
  /** `emit` only pauses, and never waits for a listener. Closing therefore does not stop the inbox. */
  detachesListeners?: boolean;
  background?: Background;
}
/** How the outbox may send now. `early` is the time between `hello` and `welcome`. */
export type SendMode = 'none' | 'early' | 'pipelined';
export interface SessionOptions {
  /** If omitted, a token for any user is accepted. */
  user?: string;
  /** If omitted, a token for any tenant is accepted. */
  tenant?: Pick<Tenant, 'trusts' | 'confirm'>;
  device: string;
  name?: string;
  random: () => number;
  wall: () => number;
  attempt?: number;
  cursor?: Cursor | null;
  features?: string[];
  /** If set, `hello` also declares the feature `threads`. */
  threads?: unknown;
  /** Lengthens the backoff while the user is not active. */
  background?: Background;
}
export interface DriverOptions {
  url: string;
  token: GetToken;
  open: OpenTransport;
  clock: Clock;
  /** Receives the actions that the driver does not handle itself. */
  act: Act;
}
export interface HeadsOwner {
  /** Called for a channel that the user can no longer read. */
  removed: (chat: string) => Promise<void>;
  /** Persists and reports the changed chats. */
  save: () => Promise<void>;
}
export interface FeedOwner {
  apply: (entries: StoredMessage[]) => Promise<void>;
  /** Discards the channel's cached entries, and starts an empty copy after the entry `head`. */
  restart: (chat: string, head: number) => Promise<void>;
  setReactions: (chat: string, counts: Map<number, Reaction[]>) => Promise<void>;
}
/** The private methods of a Client that request_methods.js and channels/methods.js use. */
export interface ClientCalls {
  call: (method: string, ...args: Json[]) => Promise<Json>;
  ask: (type: string, fields: Record<string, Json>, signal?: AbortSignal) => Promise<Json>;
  write: (type: string, fields: Record<string, Json>, id?: string) => Promise<Json>;
  set: (type: string, fields: Record<string, Json>) => Promise<void>;
  chat: (id: string) => Chat | undefined;
}
export interface UploadAttempt {
  put: PutFile;
  url: string;
  link: import('./protocol.js').Link;
  type: string;
  size: number;
  /** No earlier attempt has used the link's ref. */
  isNew: boolean;
  /** Shared by the attempts of one upload. */
  fallback: import('./transfer.js').TusFallback;
  signal?: AbortSignal;
  /** Receives the position in the file. */
  onSent: OnProgress;
  /** Receives the number of bytes that the file storage has confirmed. */
  onStored: OnProgress;
}
/** Receives a download. */
export interface Sink {
  size: number;
  type: string;
  /** The sink cannot use bytes, even if the response has a stream. */
  needsBlob?: boolean;
  /** Without streams, the whole body is one Blob. */
  add(bytes: Json): void;
  clear(): void;
  /** Runs after each request. Returns true if the file is complete. */
  ended(isComplete: boolean): boolean;
}
