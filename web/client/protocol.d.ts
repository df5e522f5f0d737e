// The protocol's messages: proto/client.proto with camelCase names. An absent field means 0, false, "" or [].
// tests/client/types.test.mjs compares this file with the schema.

export type ChatKind = 'group' | 'direct';
export type Role = 'none' | 'owner' | 'admin' | 'member';
/** Numbers that can exceed 2^53 are sent as decimal strings. */
export type LongNumber = string;

export interface Attachment {
  /** A URL or a key in your own file store. At most 1,024 bytes. */
  ref: string;
  name?: string;
  contentType?: string;
  size?: number;
  /** The size of an image or video in pixels, to reserve space while it loads. */
  width?: number;
  height?: number;
  /** True if this is a thumbnail of the preceding attachment. */
  preview?: boolean;
}
/** A JSON object of at most 2,048 bytes that your application defines. Its keys are never renamed. */
// biome-ignore lint/suspicious/noExplicitAny: only the application knows the shape
export type Metadata = Record<string, any>;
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
  /** When the quoted message disappears. */
  expiresMs?: number;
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

/** Entries of these kinds are displayed in the conversation. All other kinds modify the earlier entry `refSeq`. */
export type LineKind = 'text' | 'created' | 'added' | 'removed' | 'left' | 'renamed' | 'role' | 'rules';
export type EntryKind = LineKind | 'unknown' | 'edited' | 'deleted' | 'reacted' | 'pinned';

export interface Message {
  chat: string;
  /** The position in the chat: 1, 2, 3 and so on, without gaps. */
  seq: number;
  messageId?: LongNumber;
  tsMs?: number;
  kind: EntryKind;
  sender: string;
  /** The sender's display name at the time of sending. */
  senderName?: string;
  clientMsgId?: string;
  contentType?: string;
  body?: string;
  attachments?: Attachment[];
  /** The message's metadata. For the kinds created, added and renamed, it is the chat's metadata instead. */
  metadata?: Metadata;
  /** The number of messages in the chat up to and including this one. Unread counts are derived from it. */
  count?: number;
  /** The affected users, for the kinds created, added, removed, left and role. */
  users?: string[];
  /** The display names of `users`, in the same order, where known. */
  userNames?: string[];
  /** Kinds `deleted` and `left`: the sender was erased. */
  erased?: boolean;
  /** Kind `removed`: the chat was deleted. */
  chatDeleted?: boolean;
  /** The chat's name, for the kinds created, added and renamed. */
  name?: string;
  chatKind?: ChatKind;
  inboxSeq?: number;
  era?: LongNumber;
  refSeq?: number;
  quote?: Quote;
  /** The `seq` of the thread's first message. */
  thread?: number;
  mentions?: string[];
  mentionAll?: boolean;
  forwarded?: Forwarded;
  reaction?: string;
  off?: boolean;
  editedMs?: number;
  /** When the message disappears. The client then marks it as `deleted`, even while offline. */
  expiresMs?: number;
  /** Kind `deleted`: the message's timer caused the deletion. */
  disappeared?: boolean;
  /** A system message from the backend. */
  system?: boolean;
  /** The sender is the backend, which is not a member of this chat. */
  byAdmin?: boolean;
  /** The elements of `users` that are users of API keys. The member count does not include them. */
  apps?: string[];
  deleted?: boolean;
  reactions?: Reaction[];
  /** The number of replies in the thread that this message started. */
  replies?: number;
  role?: Role;
  rules?: ChatRules;
  /** Kinds `created`, `added` and `rules`: the chat is a channel from this entry on. */
  channel?: boolean;
  /** Present only in protocol frames. The client passes a notice to the application in the `notice` event instead. */
  notice?: ChannelNotice;
}

/** The minimum role for each action. In an update, absent fields are unchanged. */
export interface ChatRules {
  add?: Role;
  rename?: Role;
  pin?: Role;
  post?: Role;
  keepDays?: number;
  /** Later messages disappear after this many seconds, from 5 to 2,419,200. In an update, 0 turns the timer off. */
  disappearS?: number;
  /** Who can join without an invite link. `anyone` means any user of the tenant. */
  join?: Access;
  /** Channels: who can read the history and receive live posts. */
  read?: Access;
  /** Whether a full group becomes a channel when another member is added. */
  grow?: 'on' | 'off';
  /** Channels: whether subscribers can list each other. Until it is set, the tenant's policy applies. */
  listSubscribers?: 'on' | 'off';
  /** Slow mode: the seconds between two messages of a member. In an update, 0 turns it off. */
  slowS?: number;
  /** Channels: the default for subscribers who have not called `setNotify`. */
  notify?: Notify;
}

export interface Sent {
  state?: 'sent';
  /** Where the server has stored the message: on one disk, or on a majority of the replicas. */
  durable?: 'disk' | 'quorum';
  chat: string;
  seq: number;
  messageId?: LongNumber;
  tsMs?: number;
  /** True if the server had already stored this message from an earlier attempt to send it. */
  dup?: boolean;
  /** Set if an imported message is older than the message before it. */
  warning?: string;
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
/** A group's avatar: the file, and the message that set it. */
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
  /** The time of the last imported message, while the chat has no other messages. */
  importedMs?: number;
  unavailable?: boolean;
  peerName?: string;
  peerAvatar?: string;
  mentions?: number;
  request?: boolean;
  pinned?: number[];
  rules?: ChatRules;
  picture?: Picture;
  metadata?: Metadata;
  channel?: boolean;
  notify?: Notify;
}
export interface ChatList {
  chats?: Summary[];
  hasMore?: boolean;
  next?: number;
  nextPageToken?: string;
}
export interface UnreadTotals {
  unread?: number;
  mentions?: number;
  chats?: number;
  approximate?: boolean;
}
export interface UserPage {
  users?: CardShown[];
  next?: string;
}
export interface Member {
  user: string;
  avatar?: string;
  metadata?: Metadata;
  role: Role;
  readSeq?: number;
  name?: string;
  /** True if this user belongs to an API key. In a group or channel, receipts and the member count exclude it. */
  app?: boolean;
}
export interface MemberList {
  chat: string;
  members?: Member[];
  hasMore?: boolean;
  /** Channels: the list has only the staff and the current user. */
  subscribersHidden?: boolean;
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
  tags?: string[];
  draft?: string;
  draftReplyTo?: number;
  /** The seqs of the last 100 messages that the user deleted for themselves while not a member. */
  hidden?: number[];
  request?: boolean;
  left?: boolean;
}
/** A range in minutes of the week, where 0 is Monday 0:00. */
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
  /** Hides the user's read receipts from others. */
  hideRead?: boolean;
  /** Chats started by non-contacts arrive as message requests. */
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
/** A user's public profile. */
export interface CardShown {
  user: string;
  name?: string;
  avatar?: string;
  /** Only your backend can set it. */
  metadata?: Metadata;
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
  /** The maximum size of an upload. Absent if the server has no file storage. */
  fileBytes?: number;
  /** The accepted MIME types, separated by spaces, such as `image/* application/pdf`. `*` accepts all. */
  fileTypes?: string;
  /**
   * The user's rate limit in ordinary messages: sustained per second, and burst. The client paces itself accordingly.
   */
  rate?: number;
  burst?: number;
  /** Daily quotas for new chats and group invitations. Absent if unlimited. */
  newChats?: number;
  invitations?: number;
  /** The daily quota for directory lookups. Absent if the server has no directory. */
  lookups?: number;
  /** The daily upload quota in MiB. Absent if unlimited. */
  uploadMib?: number;
  /** The maximum number of requests in flight per session. */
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
  /** The key for `pushManager.subscribe()`. Absent if the server does not support Web Push. */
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
  nextPageToken?: string;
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
/** The delivery result of one push notification. */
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
  /** The number of consecutive rejections by the push service. */
  refusals?: number;
  refusedSinceMs?: number;
}
export interface PushList {
  devices?: RungDevice[];
  fates?: PushFate[];
  why?: string;
  untilMs?: number;
}

export type Access = 'members' | 'anyone';
export type Notify = 'all' | 'mentions';
export interface ChannelNotice {
  /** The channel was deleted. */
  chatDeleted?: boolean;
  /** `news`: new posts. `mention`: a mention or a reply. `roster`: the user's membership or role changed. */
  reason?: 'news' | 'mention' | 'roster';
  name?: string;
  lastSeq?: number;
  count?: number;
  role?: Role;
  memberCount?: number;
  /** For the reason `mention`: the `seq` of the post. */
  mentionSeq?: number;
}
export interface PostReactions {
  seq: number;
  reactions?: Reaction[];
}
export interface Posts {
  chat: string;
  messages?: Message[];
  lastSeq?: number;
  memberCount?: number;
  reactions?: PostReactions[];
  ended?: boolean;
}
export interface Invite {
  chat: string;
  /** Identifies the link in `revokeInvite`. It is not secret. */
  inviteId: string;
  /** The secret for `join` and `peek`. The server returns it only when the link is created. */
  invite?: string;
  creator?: string;
  untilMs?: number;
  /** The use limit, and the number of users who have joined with the link. */
  uses?: number;
  used?: number;
}
export interface InviteList {
  chat: string;
  invites?: Invite[];
}
export interface Ban {
  user: string;
  /** Absent if the ban is permanent. */
  untilMs?: number;
  mute?: boolean;
  by?: string;
}
export interface BanList {
  chat: string;
  bans?: Ban[];
  hasMore?: boolean;
}
