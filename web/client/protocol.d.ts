// What the server sends and takes: proto/client.proto with camelCase names. A field that is absent is 0, false, "" or [].
// tests/client/types.test.mjs compares this file with the schema.

export type ChatKind = 'group' | 'direct';
export type Role = 'none' | 'owner' | 'admin' | 'member';
/** Numbers that may pass 2^53 are decimal strings. */
export type LongNumber = string;

export interface Attachment {
  /** URL or key of your own file store, at most 1,024 bytes. */
  ref: string;
  name?: string;
  contentType?: string;
  size?: number;
  /** Pixels of a picture or video: room to leave until it has loaded. */
  width?: number;
  height?: number;
  /** A small picture of the attachment before it. */
  preview?: boolean;
}
export interface MessageAt {
  chat: string;
  seq: number;
}
export interface Quote {
  seq: number;
  sender?: string;
  senderName?: string;
  body?: string;
  deleted?: boolean;
}
export interface Forwarded {
  sender?: string;
  senderName?: string;
  tsMs?: number;
}
export interface Reaction {
  reaction: string;
  count?: number;
  mine?: boolean;
}

/** Entries of these kinds are lines of a conversation. All others change an earlier one: `refSeq`. */
export type LineKind = 'text' | 'created' | 'added' | 'removed' | 'left' | 'renamed' | 'role' | 'rules';
export type EntryKind = LineKind | 'unknown' | 'edited' | 'deleted' | 'reacted' | 'pinned';

export interface Message {
  chat: string;
  /** 1, 2, 3 … per chat, without holes. It orders the chat. */
  seq: number;
  messageId?: LongNumber;
  tsMs?: number;
  kind: EntryKind;
  sender: string;
  /** Display name when it was sent. */
  senderName?: string;
  clientMsgId?: string;
  contentType?: string;
  body?: string;
  attachments?: Attachment[];
  /** Countable messages up to and including this one. */
  count?: number;
  /** Of created, added, removed, left, role. */
  users?: string[];
  /** Their display names, by place, as far as they are known. */
  userNames?: string[];
  /** The chat's name: created, added, renamed. */
  name?: string;
  chatKind?: ChatKind;
  inboxSeq?: number;
  era?: LongNumber;
  refSeq?: number;
  quote?: Quote;
  /** `seq` of the message that began the thread. */
  thread?: number;
  mentions?: string[];
  mentionAll?: boolean;
  forwarded?: Forwarded;
  reaction?: string;
  off?: boolean;
  editedMs?: number;
  deleted?: boolean;
  reactions?: Reaction[];
  /** In the thread that this message began. */
  replies?: number;
  role?: Role;
  rules?: ChatRules;
}

/** The role that may do it. What is absent stays as it is. */
export interface ChatRules {
  add?: Role;
  rename?: Role;
  pin?: Role;
  post?: Role;
  keepDays?: number;
}

export interface Sent {
  state?: 'sent';
  /** On one disk, or on those of a majority. */
  durable?: 'disk' | 'quorum';
  chat: string;
  seq: number;
  messageId?: LongNumber;
  tsMs?: number;
  /** An earlier attempt had already been stored. */
  dup?: boolean;
  clientMsgId?: string;
}
export interface Page {
  chat: string;
  messages?: Message[];
  hasMore?: boolean;
  hasMoreAfter?: boolean;
  oldestAvailable?: number;
  lastSeq?: number;
}
/** The file of a group's picture, and the message that set it. */
export interface Picture {
  seq: number;
  ref: string;
}
export interface Summary {
  chat: string;
  kind: ChatKind;
  name?: string;
  peer?: string;
  last?: Message;
  unread?: number;
  readSeq?: number;
  memberCount?: number;
  role?: Role;
  inboxSeq?: number;
  unavailable?: boolean;
  peerName?: string;
  mentions?: number;
  request?: boolean;
  pinned?: number[];
  rules?: ChatRules;
  picture?: Picture;
}
export interface ChatList {
  chats?: Summary[];
  hasMore?: boolean;
}
export interface Member {
  user: string;
  role: Role;
  readSeq?: number;
  name?: string;
}
export interface MemberList {
  chat: string;
  members?: Member[];
  hasMore?: boolean;
}
export interface ChatState {
  chat: string;
  readSeq?: number;
  readCount?: number;
  othersDeliveredSeq?: number;
  othersReadSeq?: number;
  mentions?: number;
  mutedUntilMs?: number;
  pinned?: boolean;
  archived?: boolean;
  markedUnread?: boolean;
  draft?: string;
  draftReplyTo?: number;
  request?: boolean;
  left?: boolean;
}
/** Minutes of the week; Monday 0:00 is 0. */
export interface QuietHours {
  from: number;
  to: number;
}
export interface PushSettings {
  zone?: string;
  locale?: string;
  previews?: boolean;
  quiet?: QuietHours[];
}
export interface Settings {
  /** Others do not see what you have read. */
  hideRead?: boolean;
  /** What strangers begin arrives as a request. */
  requests?: boolean;
  push?: PushSettings;
}
export interface Shown {
  to?: 'known' | 'contacts' | 'nobody';
  except?: string[];
}
export interface Audience {
  online?: Shown;
  lastSeen?: Shown;
}
export interface Status {
  show?: 'auto' | 'away' | 'busy' | 'invisible';
  text?: string;
  untilMs?: number;
}
export interface Contact {
  user: string;
  name?: string;
  off?: boolean;
}
export interface ContactList {
  contacts?: Contact[];
  hasMore?: boolean;
}
export interface BlockList {
  users?: string[];
  hasMore?: boolean;
}
/** What others see of somebody. */
export interface CardShown {
  user: string;
  name?: string;
  avatar?: string;
  locale?: string;
  zone?: string;
}
export interface PersonNow {
  user: string;
  state?: 'unknown' | 'offline' | 'away' | 'online' | 'busy';
  sinceMs?: number;
  lastSeenMs?: number;
  text?: string;
  untilMs?: number;
}
export interface WhoHas {
  user: string;
  name?: string;
  delivered?: boolean;
  read?: boolean;
}
export interface WhoList {
  chat: string;
  seq: number;
  users?: WhoHas[];
  hasMore?: boolean;
}
export interface DevicePush {
  platform?: 'apns' | 'fcm' | 'web';
  token?: string;
  app?: string;
  sandbox?: boolean;
  endpoint?: string;
  p256dh?: string;
  auth?: string;
  key?: string;
}
export interface Limits {
  frameBytes?: number;
  textCodePoints?: number;
  groupMembers?: number;
  page?: number;
  unacked?: number;
  /** The largest file that `upload` takes; absent: this server keeps no files. */
  fileBytes?: number;
  /** Types that it takes, separated by spaces: `image/* application/pdf`; `*`: all. */
  fileTypes?: string;
  /** Ordinary messages a second that the user may send for long, and at once. The client keeps to it by itself. */
  rate?: number;
  burst?: number;
  /** What the user may do in 24 hours: chats to begin, people to put into groups; absent: any number. */
  newChats?: number;
  invitations?: number;
  /** People to look for in 24 hours; absent: the server has no directory. */
  lookups?: number;
  /** MiB of files to upload in 24 hours; absent: any number. */
  uploadMib?: number;
  /** Without an answer, in one session. */
  requests?: number;
}
export interface Link {
  url: string;
  untilMs?: number;
  ref: string;
  writeOnce?: boolean;
}
export interface Welcome {
  session: string;
  user: string;
  name?: string;
  serverTimeMs?: number;
  heartbeatMs?: number;
  limits?: Limits;
  features?: string[];
  node?: string;
  /** For `pushManager.subscribe()`; absent: this server rings no browsers. */
  pushKey?: string;
}
export interface Live {
  inboxSeq?: number;
  era?: LongNumber;
}
export interface Resync {
  era: LongNumber;
  inboxSeq?: number;
  chats?: Summary[];
  hasMore?: boolean;
}
export interface StateChanges {
  era: LongNumber;
  stateSeq: number;
  chats?: ChatState[];
  settings?: Settings;
  blocked?: string[];
  unblocked?: string[];
  hasMore?: boolean;
  contacts?: Contact[];
  audience?: Audience;
  status?: Status;
}
export interface TypingNow {
  chat: string;
  users?: string[];
}
export interface ReadBy {
  chat: string;
  seq: number;
  count?: number;
}
export interface Presence {
  users?: PersonNow[];
}
/** What became of one notification. */
export interface PushFate {
  tsMs?: number;
  device?: string;
  platform?: 'none' | 'apns' | 'fcm' | 'web';
  verdict?: 'none' | 'sent' | 'held' | 'dropped' | 'removed';
  reason?: string;
  untilMs?: number;
}
export interface RungDevice {
  device: string;
  platform?: 'none' | 'apns' | 'fcm' | 'web';
  app?: string;
  sandbox?: boolean;
  registeredMs?: number;
  rangMs?: number;
  /** By the gateway, in a row. */
  refusals?: number;
  refusedSinceMs?: number;
}
export interface PushList {
  devices?: RungDevice[];
  fates?: PushFate[];
  why?: string;
  untilMs?: number;
}
