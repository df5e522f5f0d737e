// The public interface of @parley/client, and its reference for editors. README.md has the overview.
import type {
  Attachment,
  Audience,
  BlockList,
  CardShown,
  ChatKind,
  ChatRules,
  ContactList,
  DevicePush,
  MemberList,
  Message,
  MessageAt,
  PersonNow,
  Picture,
  PushList,
  ReadBy,
  Role,
  Sent,
  Settings,
  Status,
  TypingNow,
  Welcome,
  WhoList,
} from './protocol.js';
export * from './protocol.js';

export interface Options {
  /** The server: `wss://chat.example/v1/ws`. */
  url: string;
  /** Who the tokens are for. What is kept on the device is kept per user. */
  user: string;
  /** Gives a token from your backend. Called whenever a new one is needed; a rejection is tried again later. */
  token: () => string | Promise<string>;
  /**
   * Node: the file that keeps messages, cursor and outbox, for one user and one process at a time: `connect()` waits 10 s for
   * another process to end, and then rejects. Without it they are in memory.
   * Browsers keep them in IndexedDB; `null` keeps them in memory.
   */
  file?: string | null;
  /** Opens a storage of your own, instead of `file` or IndexedDB. Called at each start, also after `close()`. */
  storage?: () => Storage | Promise<Storage>;
  /** So many of the newest entries of each chat stay on the device: 10,000 if absent, 1,000 in memory. The server has the others. */
  keep?: number;
  /**
   * For clusters without a proxy in front: at each connect the server at `url` says which edge to use, the best one of this region. `''`:
   * of the region of `url`.
   */
  region?: string;
  /** Name of the installation for the operator's log, at most 64 bytes. */
  name?: string;
}

/**
 * Rows of JSON by key. Keys are of ASCII, and in the order of its codes. Each method is called when the one before has ended. If one
 * fails while the client runs, the client goes on in memory and says why in `error`.
 */
export interface Storage {
  /** The values of these keys, by place; `undefined` where there is none. */
  get(keys: string[]): any[] | Promise<any[]>;
  /** Values of the keys from ≤ key < to in their order; the first `limit`, if there is one. */
  range(from: string, to: string, limit?: number): any[] | Promise<any[]>;
  /** First deletes the ranges from ≤ key < to in `clear`, then puts rows in the place of old ones. All or nothing, also in a crash. */
  write(batch: { clear: [from: string, to: string][]; put: [key: string, value: any][] }): unknown;
  close(): unknown;
}

/** `offline`: the next attempt is under way. `closed`: only `connect()` goes on from here. */
export type ConnectionState = 'closed' | 'connecting' | 'online' | 'offline';
export interface Connection {
  state: ConnectionState;
  /** Everything that was missed has arrived. */
  live: boolean;
  /** What the server said at the login: its limits, its features, its key for notifications. */
  server?: Welcome;
  /** Offline: when the next try begins, in ms of the wall clock. */
  retryAtMs?: number;
  /** Why it is offline or closed, if the server or your token callback said so. */
  error?: ErrorData;
}

/** README.md says what each means. A later server may have others. */
export type ErrorName =
  | 'offline'
  | 'closed'
  | 'cancelled'
  | 'outbox_full'
  | 'wrong_user'
  | 'no_token'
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
  | 'conflict'
  | 'too_many_members'
  | 'too_many_chats'
  | 'unsupported'
  | 'rate_limited'
  | 'busy'
  | 'unavailable'
  | 'disk_full'
  | (string & {});

export interface ErrorData {
  name: ErrorName;
  message: string;
  code: number;
  /** The server takes it again after so many ms: hours, if a day's limit is reached. */
  afterMs?: number;
}
/** `name` and `code` are those of the protocol's table of errors; what the client itself says has code 0. */
export declare class ParleyError extends Error implements ErrorData {
  constructor(error: Partial<ErrorData>);
  name: ErrorName;
  code: number;
  afterMs?: number;
  /** Of a method that changes something: what it is called in `pending`. `cancel(error.id)` drops a message that was refused. */
  id?: string;
}

/** A chat as the list shows it. Replaced, never changed in place: compare with `===`. */
export interface Chat {
  id: string;
  kind: ChatKind;
  /** Group: its name. Direct: what the other person is called. */
  title: string;
  /** Direct: the other user. */
  peer: string;
  /** `none`: not a member any more; what came until then can be read. */
  role: Role;
  memberCount: number;
  /** The newest line. */
  last: Message | null;
  unread: number;
  /** Unread messages that mention the user. */
  mentions: number;
  readSeq: number;
  /** Everybody else has received, and has read, everything up to here. */
  othersDeliveredSeq: number;
  othersReadSeq: number;
  /** `seq` of pinned messages. */
  pinnedMessages: number[];
  /** Group: the role that each of these needs. */
  rules: ChatRules;
  /** Group: `fileUrl(id, seq, ref)` leads to it. */
  picture?: Picture;
  pinned: boolean;
  archived: boolean;
  markedUnread: boolean;
  mutedUntilMs: number;
  draft: string;
  draftReplyTo: number;
  /** A stranger began it: `answer()`. */
  request: boolean;
  /** The server could not say more than that the chat exists. It is asked again. */
  unavailable: boolean;
}

export interface NewMessage {
  /** Exactly one of `chat` and `to`; `to` is a user, whose direct chat the first message makes. */
  chat?: string;
  to?: string;
  body?: string;
  contentType?: string;
  attachments?: Attachment[];
  /** `seq` of a message of the same chat. */
  replyTo?: number;
  /** Ids of members who are to notice it. */
  mentions?: string[];
  mentionAll?: boolean;
  /** Send this message on, instead of a body. */
  forward?: MessageAt;
  /** Chosen by the client if absent. Sent twice with the same id, a message is stored once. */
  clientMsgId?: string;
}

/** Something the user did that the server has not confirmed yet. It outlives reloads and restarts. */
export interface Pending {
  id: string;
  /** As in the protocol: `send`, `message.edit`, `read` … */
  type: string;
  /** What was given to the method: for `send` a NewMessage. */
  fields: Record<string, any>;
  /** When it was written. */
  atMs: number;
  /** The server will never take this message: it stays here for its writer until `cancel()`. The newest 1,000 do. */
  error?: ErrorData;
  /** The server has stored it, and this device waits only for the message to come back: nobody needs a clock beside it. */
  sent?: Sent;
  /** Why the server does not take it yet, as `disk_full` or `busy`: it is sent again. */
  delay?: ErrorData;
}

export interface UploadOptions {
  /** Shown to others; that of a `File`, if absent. */
  name?: string;
  /** Like `image/png`; that of the `Blob`, if absent. */
  contentType?: string;
  /** Bytes that are on their way. It begins again after a break. */
  onProgress?: (progress: { sent: number; size: number }) => void;
  /** Ends it. */
  signal?: AbortSignal;
}

export interface History {
  /** By `seq`. Lines only: what changed a message is in it. */
  messages: Message[];
  /** There are older ones, or with `after` newer ones. */
  hasMore: boolean;
  /** `device`: the server was not asked. */
  from: 'device' | 'server';
}
export interface HistoryOptions {
  /** At most one of `before`, `after` and `around`; without them the newest messages. */
  before?: number;
  after?: number;
  around?: number;
  /** 1 to 200; 50 if absent. */
  limit?: number;
  /** Only the message with this `seq` and the replies to it. */
  thread?: number;
}

export interface Older {
  /** The newest first. */
  messages: Message[];
  /** All from here on has been looked through: give it to the next call. */
  before: number;
  /** When that was written. */
  beforeMs: number;
  /** There are older messages. */
  hasMore: boolean;
}

/** What others see beside the name. */
export interface Card {
  /** URL of a picture, or a key of your own file store. */
  avatar?: string;
  /** Like `pt-BR`. */
  locale?: string;
  /** Like `Europe/Lisbon`. */
  zone?: string;
}

export interface Me {
  settings: Settings;
  audience: Audience;
  status: Status;
  blocked: string[];
  /** user → what you call them */
  contacts: Record<string, string>;
}

export interface Events {
  connection: Connection;
  /**
   * A new line of a chat, own ones from all devices included: each once, in order. If a listener returns a promise, the next
   * message and the confirmation to the server wait for it. After a crash messages whose promise was still open come again;
   * others may, too. What came before the first start or a `reset` is not told: it is only in `history`.
   */
  message: Message;
  /** An older message was edited, deleted, or got a reaction: this is how it is now. */
  changed: Message;
  /** These chats are new or have changed. */
  chats: Chat[];
  /** The server could not go on from what the device had, as at the first start: `chats` is new, load open conversations again. */
  reset: undefined;
  /** Messages of this chat are missing between what the device had and what comes now: if it is open, ask `history` again. */
  gap: { chat: string };
  /** What waits for the server is now this. */
  pending: Pending[];
  /** The server will never take this. A message stays in `pending` with its `error`, so that its writer can change it. */
  refused: Pending;
  /** All who are typing now in a chat that is open. */
  typing: TypingNow;
  /** How many have read the last message of a chat that is open. */
  readBy: ReadBy;
  presence: PersonNow[];
  me: Me;
  /**
   * What a listener has thrown, or its promise was rejected with: without a listener for `error` it is as any error that nobody
   * catches. Also why nothing more can be kept on the device: without a listener for `error` the console tells that.
   */
  error: unknown;
}

type On<T> = { on?: boolean } & T;

/**
 * One user on one device. All tabs of a browser share one connection.
 *
 * Methods that change something resolve when the server has stored it. Until then it is kept on the device, in order, also
 * over restarts; so without a connection they wait. They reject if the server refuses it for good. Methods that ask for
 * something reject with `offline` after 30 s without an answer, and at once if the server says that it takes longer.
 * In Node, those that change something also reject with the error of the connection when its state becomes `closed`.
 */
export declare class Client {
  constructor(options: Options);
  /** Resolves when what is kept on the device can be read; the connection follows by itself, now and after every break. */
  connect(): Promise<void>;
  /**
   * After `connect()`: resolves when the server has told everything that was missed, so `chats` and `connection.server` are there also
   * at the first start. It waits for as long as there is no server, and rejects when the state becomes `closed`, with its error.
   */
  live(): Promise<void>;
  /**
   * Ends the connection, when all that was written is sent, or 5 s have passed, or there is no server. The rest stays on the device.
   * A `message` listener whose promise is open may end, and is told no other message.
   */
  close(): Promise<void>;
  /** Forgets everything on this device, what is not sent yet included, and closes. */
  erase(): Promise<void>;
  /** Returns a function that ends it. */
  on<E extends keyof Events>(event: E, listener: (detail: Events[E]) => unknown): () => void;
  off<E extends keyof Events>(event: E, listener: (detail: Events[E]) => unknown): void;
  /**
   * The listener is called once. Without one: resolves with the next event, and rejects if the connection is closed first. A
   * `message` listener may wait so for the next message, which then does not wait for that listener.
   */
  once<E extends keyof Events>(event: E, listener: (detail: Events[E]) => unknown): () => void;
  once<E extends keyof Events>(event: E): Promise<Events[E]>;

  readonly user: string;
  readonly connection: Connection;
  /** The newest first; pinned ones before all others. */
  readonly chats: Chat[];
  readonly unread: number;
  readonly me: Me;
  readonly pending: Pending[];
  /** What was told last of the people who are or were in `watch`. Of those who are in it no more it may be old. */
  readonly presence: ReadonlyMap<string, PersonNow>;
  chat(id: string): Chat | undefined;
  /** The direct chat with this user, if there is one. */
  directWith(user: string): Chat | undefined;

  send(message: NewMessage): Promise<Sent>;
  /** Takes back what is pending, or drops what was refused. False: it is on its way already. */
  cancel(id: string): Promise<boolean>;
  history(chat: string, options?: HistoryOptions): Promise<History>;
  /** In the messages on this device: all words, each as a beginning, in any script; the newest first. */
  search(words: string, options?: { chat?: string; limit?: number }): Promise<Message[]>;
  /** In what only the server has of a chat: page by page, until some are found or 2,000 were looked through. */
  searchOlder(words: string, chat: string, before?: number): Promise<Older>;
  /** Edits, deletions and reactions show at once, in `changed` and in `history`; `pending` has those that wait. */
  edit(chat: string, seq: number, body: string, options?: { mentions?: string[]; mentionAll?: boolean }): Promise<Sent>;
  /** For everyone, or with `forMe` for this user alone. */
  remove(chat: string, seq: number, options?: { forMe?: boolean }): Promise<Sent>;
  react(chat: string, seq: number, reaction: string, on?: boolean): Promise<Sent>;
  pin(chat: string, seq: number, on?: boolean): Promise<Sent>;
  /** Who has received and read this message. */
  who(chat: string, seq: number, options?: { after?: string; limit?: number }): Promise<WhoList>;
  /** To the operator. */
  report(chat: string, seq: number, reason: string): Promise<void>;

  /**
   * Sends a file to the server, for a message in this chat, or `to` this user. Give what it resolves with to `send`, in
   * `attachments`, within 24 hours. Breaks of the connection are bridged for a quarter of an hour.
   */
  upload(
    where: { chat: string } | { to: string },
    file: Blob | Uint8Array,
    options?: UploadOptions,
  ): Promise<Attachment>;
  /** Where to fetch a file that this message names: for `src` and `href`, without a token, for at least 5 minutes. */
  fileUrl(chat: string, seq: number, ref: string): Promise<string>;

  createGroup(name: string, members: string[], options?: { history?: 'all' | 'from_join' }): Promise<Sent>;
  createDirect(user: string): Promise<Sent>;
  rename(chat: string, name: string): Promise<Sent>;
  /** `picture` is what `upload({ chat }, …)` has given; without one the group has none any more. */
  setPicture(chat: string, picture?: Attachment): Promise<Sent>;
  addMembers(chat: string, members: string[]): Promise<Sent>;
  removeMembers(chat: string, members: string[]): Promise<Sent>;
  leave(chat: string): Promise<Sent>;
  /** `owner` passes the ownership on. */
  setRole(chat: string, user: string, role: Role): Promise<Sent>;
  setRules(chat: string, rules: ChatRules): Promise<Sent>;
  /** `after`: a user; the page begins behind them. */
  members(chat: string, options?: { after?: string; limit?: number }): Promise<MemberList>;
  /** To a chat that a stranger began. */
  answer(chat: string, accept: boolean): Promise<void>;

  /** The user has read everything up to `seq`; without it, everything. */
  read(chat: string, seq?: number): Promise<void>;
  readAll(): Promise<void>;
  markUnread(chat: string, on?: boolean): Promise<void>;
  /** As of `Date.now()`; 0: not muted. */
  muteChat(chat: string, untilMs: number): Promise<void>;
  pinChat(chat: string, on?: boolean): Promise<void>;
  archiveChat(chat: string, on?: boolean): Promise<void>;
  /** For the user's other devices; at most 4,000 characters. Empty: no draft. */
  saveDraft(chat: string, body: string, replyTo?: number): Promise<void>;

  block(user: string, on?: boolean): Promise<void>;
  blocks(options?: { after?: string; limit?: number }): Promise<BlockList>;
  addContact(user: string, name?: string): Promise<void>;
  removeContact(user: string): Promise<void>;
  contacts(options?: { after?: string; limit?: number }): Promise<ContactList>;
  /** Display name. */
  setName(name: string): Promise<void>;
  /** Replaces all three. */
  setCard(card: Card): Promise<void>;
  /** Of exactly this user: there is no list of everybody. */
  card(user: string): Promise<CardShown>;
  /** Who of an address book is here: the cards of those who are. Only if the server has `users = known`. */
  cards(users: string[]): Promise<CardShown[]>;
  /** Replaces all settings; without `push` those of notifications stay. */
  saveSettings(settings: Settings): Promise<void>;
  /** Who may know that the user is there. Replaces both parts. */
  setAudience(audience: Audience): Promise<void>;
  setStatus(status: Status): Promise<void>;
  /** Say it at every start of the app. Without an argument the device rings no more. */
  registerPush(registration?: DevicePush | PushSubscriptionLike): Promise<void>;

  /** Which of the user's devices ring, and what became of notifications: of the last days, or of the one for a message. */
  pushes(message?: MessageAt): Promise<PushList>;
  /** Ask the server something that has no method here: a `type` of the protocol, its fields and its answer in camelCase. */
  request(type: string, fields?: Record<string, any>): Promise<any>;

  /** This tab shows the chat: `typing` and `readBy` come from now on. At most 8 in all tabs. */
  open(chat: string, on?: boolean): void;
  /** The user types in a chat that is open: call it at each key. */
  typing(chat: string, on?: boolean): void;
  /** The people whom this tab shows, instead of those before. At most 200 in all tabs. */
  watch(users: string[]): void;
  /** Somebody looks at it. Browsers say it by themselves, programs in Node count as `inactive` until they do. */
  setActivity(activity: 'active' | 'away' | 'inactive'): void;
}

export interface Account {
  user: string;
  /** For `Options.token`. */
  token: string;
  /** When it ends, in ms of the wall clock. */
  untilMs: number;
}
/**
 * People who log in with a password that the server keeps, where `cluster.accounts` is on. Methods reject with a `ParleyError`;
 * while the server is busy they ask again for up to 30 s.
 */
export declare class Accounts {
  /** As that of the client. */
  constructor(url: string);
  /** Can people log in with a password, and sign up by themselves? */
  about(): Promise<{ accounts: boolean; signUp: boolean }>;
  /** `conflict`: the id is taken. */
  signUp(who: { user: string; password: string; name?: string; tenant?: string }): Promise<Account>;
  /** `unauthorized`: no such user, or a wrong password. */
  logIn(who: { user: string; password: string; tenant?: string }): Promise<Account>;
  /** With the code of a link that lets in once. */
  enter(code: string): Promise<Account>;
  /** All tokens of before are void, on all devices: go on with the new one. `denied`: `password` is wrong. */
  setPassword(
    token: string,
    change: { user: string; password: string; newPassword: string; tenant?: string },
  ): Promise<Account>;
  /** Makes this token void, or with `everywhere` all of the user. `client.erase()` forgets what is on the device. */
  logOut(token: string, options?: { everywhere?: boolean }): Promise<void>;
  /** Deletes the account for good. */
  remove(token: string, password: string): Promise<void>;
}

/** Where a text has the words that were searched for, as begin and end. */
export declare function marks(text: string, words: string): [number, number][];

/** As `pushManager.subscribe()` gives it. */
export interface PushSubscriptionLike {
  endpoint: string;
  toJSON(): { keys?: Record<string, string> };
  options?: { applicationServerKey?: ArrayBuffer | null };
}
