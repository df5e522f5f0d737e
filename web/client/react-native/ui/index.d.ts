/**
 * The public API of @parley/client/react-native/ui: ready-made screens for React Native. It is a preview. See
 * docs/clients/phone-screens.md for an overview.
 *
 * ```tsx
 * <ParleyUi client={client} services={services} theme={{ accent: '#5b3fc4' }}>
 *   <Chat chat={{ to: 'bob' }} />
 * </ParleyUi>
 * ```
 *
 * A screen fills its parent, and avoids the system's bars and the keyboard wherever it is placed. It never navigates.
 * Its `onOpen…` callbacks receive the props of the screen to open, as plain data that a navigator can store.
 * @module @parley/client/react-native/ui
 */
import type { ComponentRef, ComponentType, ReactElement, ReactNode, Ref } from 'react';
import type { StyleProp, TextInput, TextInputProps, ViewStyle } from 'react-native';
import type * as sdk from '../../index.js';
import type { Client } from '../../offline/index.js';

// ---- the provider ----

/**
 * Objects and arrays may be written inline, because they are compared by content. Functions and components are
 * compared by identity: a new `renderMessage`, part, service or text function renders the mounted rows again. Define
 * those outside your component, or with `useCallback`.
 */
export interface ParleyUiProps<M extends sdk.Metadata = sdk.Metadata> {
  /**
   * The client of `@parley/client/react-native`. The app connects and closes it. Screens need one, but a login form can
   * use `useTheme`, `useTexts` and `KeyboardView` while it is null. A new one resets the screens.
   */
  client: Client<M> | null;
  /** `accent` alone gives a complete theme. The text colors that you omit adapt to each background. */
  theme?: Partial<Theme>;
  /** Replaces parts. A replacement can render the default part, which is exported under the same name. */
  components?: Partial<Components<M>>;
  /**
   * A language tag, or a list of which the first with a built-in table is selected. It also sets the direction of the
   * layout. An app shows one language at a time. Default: `en`.
   */
  language?: string | readonly string[];
  /** Replaces entries of the language's table. The keys are those of the elements, and of `texts/en.js` here. */
  texts?: Record<string, string | object>;
  /** Access to the device. `@parley/client/react-native/expo` has an implementation. */
  services?: Services & OptionalServices;
  /** Filters and extends the menus. */
  actions?: SelectActions<M>;
  /** Returns the content that replaces a message's text, or null, undefined or false to keep the text. */
  renderMessage?: (message: sdk.Message<M>) => ReactNode;
  /** The features to turn off. Like `actions`, this only changes the interface. */
  without?: readonly Feature[];
  /** The features to turn on. */
  features?: readonly (OptionalFeature | 'moderation')[];
  children?: ReactNode;
}
/** Configures the screens inside it, and provides the client to the hooks. It draws nothing. */
export declare function ParleyUi<M extends sdk.Metadata = sdk.Metadata>(props: ParleyUiProps<M>): ReactElement;

/**
 * The names are those of the elements' `no-…` attributes.
 * - `events`: lines such as "Ann added Bob". System messages stay.
 * - `files`: attaching photos and files.
 * - `header`: the screens' headers, for an app that shows its navigator's.
 * - `info`: opening `ChatInfo` from the header.
 * - `search`: the filter of `ChatList`.
 * - `threads`: starting a thread, and the button for `ThreadList`. Existing threads can still be opened.
 */
export type Feature =
  'events' | 'files' | 'header' | 'info' | 'reactions' | 'receipts' | 'replies' | 'search' | 'threads' | 'typing';

/**
 * - `albums`: shows the photos and videos of a message as a grid.
 * - `clear-chat`: the action `clear-chat`, which deletes a chat's messages for this user only.
 * - `directory`: the listed rooms in `NewChat`, and an owner's switch in `ChatInfo` that lists a room.
 * - `forward`: the action `forward`.
 * - `pins`: the action `pin`, and a bar with the pinned messages in `Chat`.
 * - `polls`: creating polls. Without it, voting needs the feature `reactions` and the action `react`.
 * - `swipe`: a sideways swipe on a message runs its action `reply`.
 *
 * There is also `moderation`; see `ModerationActionId`.
 */
export type OptionalFeature = 'albums' | 'clear-chat' | 'directory' | 'forward' | 'pins' | 'polls' | 'swipe';

// ---- theme and texts ----

/** The elements' `--parley-…` variables in camel case. A color is a string such as `#5b3fc4`. */
export interface Theme {
  /** By default, it suits the colors that you set for backgrounds or text, or else follows the system. */
  scheme: 'light' | 'dark';
  /** Buttons and badges. */
  accent: string;
  /** The text on `accent`. */
  accentText: string;
  text: string;
  muted: string;
  link: string;
  danger: string;
  /** The area behind the messages. */
  background: string;
  /** Bars, lists and menus. */
  surface: string;
  border: string;
  bubble: string;
  bubbleText: string;
  ownBubble: string;
  ownBubbleText: string;
  /** The corner radius of messages. Default: 18. */
  radius: number;
  /** A font family. Default: the system's. */
  font: string | undefined;
  /** The size of body text, before the system's font scale. Default: 16. */
  fontSize: number;
}
/** Returns the complete theme. Inside a bubble, `text`, `muted`, `link` and `danger` are the colors for that bubble. */
export declare function useTheme(): Theme;

/** An entry is a string (`send`), a function (`replyTo(name)`) or a group of entries (`marks.read`). */
export interface Texts {
  readonly direction: 'ltr' | 'rtl';
  // biome-ignore lint/suspicious/noExplicitAny: the type depends on the key, and callers need no casts
  readonly [key: string]: any;
}
/** Returns the strings of the current language. */
export declare function useTexts(): Texts;

// ---- services ----

/** A file on the device. */
export interface LocalFile {
  /** An address that `Image` can show, if the file is a photo. */
  uri: string;
  name: string;
  contentType: string;
  /** In bytes. */
  size?: number;
  /** In pixels, for a photo or video. */
  width?: number;
  height?: number;
  /** A `file:` URI with the same content as `read()`. A client with the option `files` copies documents and videos from it. */
  fileUri?: string;
  /** Returns the file's content. */
  read(): Promise<Uint8Array | ArrayBuffer>;
}

export interface FileToOpen {
  name: string;
  contentType: string;
  /** A `file:` URI, which is valid until the service has finished, or a `data:` URL. */
  uri: string;
  purpose: 'view' | 'share';
}
export interface OpenService {
  (file: { name: string; contentType: string; dataUrl: string }): Promise<unknown>;
  /** If the function has this property, the screens call it instead, and the file need not pass through JavaScript. */
  byUri?(file: FileToOpen): Promise<unknown>;
}

export interface PickOptions {
  limit: number;
  /** Identifies the composer, for `recoverPick`. */
  tray?: string;
}

/** The screens hide the controls of a missing service. If one rejects, they show the error's message. */
export interface Services {
  /**
   * Lets the user select up to `limit` photos. Resolves with none if the user cancels. If a picker has no limit, return
   * all, and the composer says why it leaves some out. Reject with the name `NotAllowedError` if access is denied.
   */
  pickPhotos?(options: PickOptions): Promise<LocalFile[]>;
  /** Like `pickPhotos`, for files of any type. They are sent unchanged. */
  pickFiles?(options: PickOptions): Promise<LocalFile[]>;
  /**
   * Android may destroy the app behind the camera or a picker. A composer calls this when it appears. It resolves, once,
   * with the photos and videos of such a call with this `tray`.
   */
  recoverPick?(tray: string): Promise<LocalFile[]>;
  /**
   * Returns a photo as an upright JPEG without metadata, whose longer side has at most `maxSide` pixels. Without this
   * service, photos are sent in their original size and have no thumbnail.
   */
  shrink?(photo: LocalFile, options: { maxSide: number }): Promise<LocalFile>;
  /** Lets the user view, save or share a downloaded file. The sender chose `name`, so do not use it as a path. */
  open?: OpenService;
  /** Copies text to the clipboard. */
  copy?(text: string): unknown;
  /** Opens a link in a message. Default: `Linking.openURL`. */
  openLink?(url: string): unknown;
  /**
   * Remembers that the user has saved the recovery key, so that the reminder does not return at each start. It stores
   * no secret. `AsyncStorage` has this interface.
   */
  storage?: {
    getItem(key: string): Promise<string | null>;
    setItem(key: string, value: string): Promise<unknown>;
  };
}

/** Each of these changes the screens. The default `services` of `@parley/client/react-native/expo` have none of them. */
export interface OptionalServices {
  /** Returns the phone's 24-hour switch, and is called at each return to the foreground. By default, the region decides. */
  uses24HourClock?: () => boolean | null | undefined;
  /** Opens the camera. Like `pickPhotos`, it resolves with no photo if the user cancels. */
  takePhoto?(options?: Pick<PickOptions, 'tray'>): Promise<LocalFile[]>;
  /** Voice messages and audio files. Give the client the option `files`, or players receive `data:` URLs. */
  audio?: AudioService;
  /** Videos. Like `audio`, it needs the client's option `files`. */
  video?: VideoService;
  /** Adds a picker to the quick reactions. It returns an English `data.json` of `emoji-picker-element-data`. */
  emoji?(): Emoji[];
}

export interface Emoji {
  emoji: string;
  annotation: string;
  group: number;
  version: number;
  shortcodes?: string[];
  tags?: string[];
  skins?: { emoji: string; tone: number | number[] }[];
}

export interface AudioService {
  /** Starts recording AAC in MP4. Reject with the name `NotAllowedError` if access is denied. */
  record?(options: { bitsPerSecond: number }): Promise<AudioRecording>;
  /** Returns a paused player, which calls `onStatus` on each change, and several times a second while it plays. */
  createPlayer(uri: string, onStatus: (status: AudioStatus) => void): Promise<AudioPlayer>;
}
export interface AudioRecording {
  /** `level` is the current amplitude, from 0 to 1. With `isInterrupted`, as by a call, the screens end the recording. */
  status(): { seconds: number; level: number; isInterrupted?: boolean };
  /** Releases the microphone, and resolves with the file's content. It is called once. */
  stop(): Promise<Uint8Array>;
}
export interface AudioPlayer {
  /** Starts, or continues after a pause. */
  play(): void;
  /** Keeps the position. */
  pause(): void;
  /** May return a promise, which the screens await before the first `play()`. */
  seek(seconds: number): unknown;
  /** The factor is 1, 1.5 or 2. */
  setSpeed(factor: number): void;
  /** Stops, and releases the file. No call follows it. */
  close(): void;
}
export interface AudioStatus {
  isPlaying: boolean;
  seconds: number;
  /** 0 if it is unknown. */
  duration: number;
  hasEnded: boolean;
  hasFailed: boolean;
}

export interface VideoService {
  /** Like `pickPhotos`. The composer removes the location of an MP4 or QuickTime file. */
  pick?(options: PickOptions): Promise<LocalFile[]>;
  /** Returns a frame as a JPEG, which becomes the thumbnail. */
  poster?(video: LocalFile, options: { maxSide: number }): Promise<LocalFile>;
  /** Plays a video with controls, from when it is mounted. */
  Player: ComponentType<VideoPlayerProps>;
}
export interface VideoPlayerProps {
  uri: string;
  label: string;
  style: StyleProp<ViewStyle>;
  onError: () => void;
}

// ---- actions ----

type MessageActionId = 'react' | 'reply' | 'copy' | 'edit' | 'thread' | 'pin' | 'forward' | 'report' | 'delete';
type ChatActionId = 'mark-unread' | 'pin-chat' | 'mute' | 'archive' | 'block' | 'report' | 'leave' | 'delete-chat';
type MemberActionId = 'message-user' | 'role' | 'remove-member' | 'block';
/** The built-in actions, with the IDs of the elements. Later releases may add more of those. */
export type ActionId = MessageActionId | ChatActionId | MemberActionId;
/** Further built-in actions, which need the `OptionalFeature` of the same name. */
export type OptionalActionId = 'clear-chat';
/** The actions that the feature `moderation` adds to a message's menu. `restrict` mutes or bans. */
export type ModerationActionId = 'block' | 'restrict' | 'remove-reaction';

/** An item of a menu. */
export interface Action {
  id: ActionId | OptionalActionId | ModerationActionId | (string & {});
  label: string;
  /** Runs after the menu has closed. If it throws or rejects, the screen shows the error. */
  run: () => unknown;
  /** Shows the item in the color of destructive actions. */
  isDanger?: boolean;
}

export interface ActionContext<M = sdk.Metadata> {
  menu: 'message' | 'chat' | 'member';
  chat: sdk.Chat<M>;
  /** Set in a message's menu. */
  message?: sdk.Message<M>;
  /** Set in a member's menu. */
  user?: string;
}

/**
 * Returns the items of a menu. Falsy items are skipped, and an exception leaves the menu empty. The hook runs when a
 * menu opens, before a tap on a reaction takes effect, and while `ChatInfo` or `Composer` renders actions of
 * the chat.
 */
export type SelectActions<M = sdk.Metadata> = (
  actions: Action[],
  context: ActionContext<M>,
) => (Action | false | null | undefined | '' | 0)[];

// ---- screens ----

/** A chat's ID, or the direct chat with a user, which the first message creates. */
export type ChatTarget = string | { to: string };

export interface ChatParams {
  chat: ChatTarget;
  /** The `seq` of a message to show. By default, the chat opens at its first unread message, or else at its end. */
  around?: number;
}
export interface ThreadParams {
  chat: string;
  /** The `seq` of the thread's root. */
  thread: number;
  /** The `seq` of a reply to show. */
  around?: number;
}
export interface ChatInfoParams {
  chat: ChatTarget;
}
export interface SearchParams {
  /** The only chat to search. By default, all chats are searched. */
  chat?: string;
}
export interface PhotoParams {
  chat: string;
  seq: number;
  /** The `ref` of the photo or video among the message's attachments. */
  file: string;
}

/** Parameters as a URL carries them: numbers are strings, and `to` replaces `chat: { to }`. The screens accept both forms. */
export type RouteParams<Params extends { chat?: ChatTarget }> = {
  [Name in keyof Omit<Params, 'chat'>]: Name extends 'around' | 'seq' | 'thread' ? string : Params[Name];
} & (Params['chat'] extends string | undefined ? Pick<Params, 'chat'> : { chat: string } | { to: string });
/** Converts the argument of a callback such as `onOpenChat` for a router that passes only strings, such as Expo Router. */
export declare function toRouteParams<Params extends { chat?: ChatTarget }>(params: Params): RouteParams<Params>;

interface ScreenProps {
  /** Adds a back button to the header. */
  onBack?: () => void;
  /** Your own buttons, at the end of the header. */
  headerActions?: ReactNode;
  style?: StyleProp<ViewStyle>;
}

/** Callbacks may be written inline. A new one renders no row again. */
interface ReadingProps {
  /**
   * Pass false while another screen covers this one, for example from `useIsFocused()`. Messages are marked as read
   * only while they are visible in a focused screen of an active app. Default: true.
   */
  isFocused?: boolean;
  /** The user has tapped a photo or video. By default, `PhotoViewer` opens in a modal. */
  onOpenPhoto?: (params: PhotoParams) => void;
  /** The user has tapped a mention or a sender's avatar. Without this callback, they do not respond to taps. */
  onOpenUser?: (params: { user: string }) => void;
}

export interface ChatListProps extends ScreenProps {
  onOpenChat: (params: ChatParams) => void;
  /** Adds a button that leads to `NewChat`. */
  onNewChat?: () => void;
  /** Adds a button that leads to `ThreadList`, if the client has the option `threads`. */
  onOpenThreads?: () => void;
  /** Adds a button to the header that leads to `Search`. */
  onOpenSearch?: (params: SearchParams) => void;
}
/** The user's chats. Give the client the option `pendingInList`, so that the rows show unsent messages. */
export declare function ChatList(props: ChatListProps): ReactElement;

export interface ChatProps extends ChatParams, ScreenProps, ReadingProps {
  /** The user has opened a thread. By default, `Thread` opens in a modal. */
  onOpenThread?: (params: ThreadParams) => void;
  /** The user has tapped the header. By default, `ChatInfo` opens in a modal. */
  onOpenInfo?: (params: ChatInfoParams) => void;
  /** Adds a button to the header that leads to `Search`. */
  onOpenSearch?: (params: SearchParams) => void;
  /** Passed to the `ChatInfo` in that modal. */
  onOpenChat?: (params: ChatParams) => void;
}
/** With a route's parameters. */
export declare function Chat(props: RouteParams<ChatProps>): ReactElement;
/** One conversation: a header, `MessageList` and `Composer`. It needs no callback. */
export declare function Chat(props: ChatProps): ReactElement;

export interface ThreadProps extends ThreadParams, ScreenProps, ReadingProps {}
/** With a route's parameters. */
export declare function Thread(props: RouteParams<ThreadProps>): ReactElement;
/** A thread's root and replies, with a composer. The client needs the option `threads`. */
export declare function Thread(props: ThreadProps): ReactElement;

export interface ThreadListProps extends ScreenProps {
  onOpenThread: (params: ThreadParams) => void;
}
/** The threads that the user follows. */
export declare function ThreadList(props: ThreadListProps): ReactElement;

export interface NewChatProps extends ScreenProps {
  /** The user has selected a person or a room, or the server has created the new group. Replace this screen with the chat. */
  onOpenChat: (params: ChatParams) => void;
}
/** Finds people, and starts a direct chat or creates a group. */
export declare function NewChat(props: NewChatProps): ReactElement;

export interface ChatInfoProps extends ChatInfoParams, ScreenProps {
  /** Adds "Send message" to the menu of a member. */
  onOpenChat?: (params: ChatParams) => void;
  /** The user has left or deleted the chat. Default: `onBack`. */
  onLeave?: () => void;
}
/** With a route's parameters. */
export declare function ChatInfo(props: RouteParams<ChatInfoProps>): ReactElement;
/** A chat's members, and its actions, such as muting, leaving, blocking and reporting. */
export declare function ChatInfo(props: ChatInfoProps): ReactElement;

export interface PhotoViewerProps extends PhotoParams, ScreenProps {}
/** With a route's parameters. */
export declare function PhotoViewer(props: RouteParams<PhotoViewerProps>): ReactElement;
/** A photo in its full size, or with the service `video`, a video. */
export declare function PhotoViewer(props: PhotoViewerProps): ReactElement;

export interface SearchProps extends SearchParams, ScreenProps {
  onOpenChat: (params: ChatParams) => void;
  /** The user has selected a reply that is only in its thread. By default, `Thread` opens in a modal. */
  onOpenThread?: (params: ThreadParams) => void;
}
/** Finds messages on the device and on the server. A search in one encrypted chat stays on the device. */
export declare function Search(props: SearchProps): ReactElement;

// ---- the two halves of a conversation, for your own layout ----

export interface MessageListProps extends ChatParams, ReadingProps, Pick<ChatProps, 'onOpenThread'> {
  /** The `seq` of a root. The list then shows that thread. */
  thread?: number;
  style?: StyleProp<ViewStyle>;
}
/** With a route's parameters. */
export declare function MessageList(props: RouteParams<MessageListProps>): ReactElement;
/**
 * The messages of a chat or thread. A tap on a quote scrolls to the quoted message. The menu offers replying and
 * editing while a `Composer` for the same chat and thread is mounted anywhere in the app.
 */
export declare function MessageList(props: MessageListProps): ReactElement;

export interface ComposerProps {
  chat: ChatTarget;
  /** The `seq` of a root. The composer then replies in that thread. */
  thread?: number;
  style?: StyleProp<ViewStyle>;
}
/** With a route's parameters. */
export declare function Composer(props: RouteParams<ComposerProps>): ReactElement;
/**
 * Writes messages, or shows why the user cannot. Outside a screen, put it and the list into a `KeyboardView`, and keep
 * that clear of the system's bars.
 */
export declare function Composer(props: ComposerProps): ReactElement;

// ---- parts ----

/** The replaceable parts. */
export interface Components<M = sdk.Metadata> {
  Attachment: ComponentType<AttachmentProps<M>>;
  Avatar: ComponentType<AvatarProps>;
  ChatRow: ComponentType<ChatRowProps<M>>;
  Empty: ComponentType<EmptyProps>;
  Header: ComponentType<HeaderProps>;
  Input: ComponentType<InputProps>;
  KeyboardView: ComponentType<KeyboardViewProps>;
  MemberRow: ComponentType<MemberRowProps>;
  Menu: ComponentType<MenuProps>;
  Message: ComponentType<MessageProps<M>>;
  MessageFooter: ComponentType<MessageFooterProps<M>>;
  MessageText: ComponentType<MessageTextProps<M>>;
  SendButton: ComponentType<SendButtonProps>;
  Status: ComponentType;
}

export type ScreenName = 'Chat' | 'ChatInfo' | 'ChatList' | 'NewChat' | 'PhotoViewer' | 'Thread' | 'ThreadList';

export interface HeaderProps {
  /** `Search` reports `Chat` if it searches one chat, and otherwise `ChatList`. */
  screen: ScreenName;
  title: string;
  /** For example who is typing, the other user's presence, or the number of members. */
  subtitle?: string;
  avatar?: ReactNode;
  /** The screen's buttons, followed by `headerActions`. */
  actions?: ReactNode;
  onBack?: () => void;
  /** Opens the chat's details. */
  onPress?: () => void;
}
/** The bar at the top of a screen. The screen keeps it below the status bar. */
export declare function Header(props: HeaderProps): ReactElement;

/** Says that the client is offline, and why. In a conversation, it floats above the messages. */
export declare function Status(): ReactElement | null;

export interface EmptyProps {
  screen: ScreenName;
  title: string;
  text?: string;
}
/** Replaces a list that has no rows. */
export declare function Empty(props: EmptyProps): ReactElement;

export interface AvatarProps {
  /** The ID of the user or group. It selects the color behind the initial. */
  id: string;
  name: string;
  size: number;
  /** The photo, once it is known. */
  url?: string;
  /** The avatar of a group or channel is not round, so that it cannot pose as a user. */
  isGroup?: boolean;
  /** The user's presence. */
  state?: sdk.PersonNow['state'];
}
/** A photo, or else a colored initial. */
export declare function Avatar(props: AvatarProps): ReactElement;

export interface KeyboardViewProps {
  style?: StyleProp<ViewStyle>;
  children?: ReactNode;
}
/** Fills its parent, and keeps its children above the keyboard. It measures its own position, so it takes no offset. */
export declare function KeyboardView(props: KeyboardViewProps): ReactElement;

export interface MenuProps {
  title?: string;
  text?: string;
  actions: Action[];
  /** The quick reactions. `label` names the emoji, and `isOn` is true if the user has reacted with it. */
  reactions?: { emoji: string; label: string; isOn: boolean; run: () => unknown }[];
  /** Unmounts the menu. A replacement calls it first, and then the `run` of the selected item, if any. */
  onClose: () => void;
}
/** A sheet at the bottom of the window. It is mounted while a menu is open. */
export declare function Menu(props: MenuProps): ReactElement;

export interface ChatRowProps<M = sdk.Metadata> {
  chat: sdk.Chat<M>;
  /** The chat's name, without characters that could disguise it. */
  title: string;
  onPress: () => void;
  /** Opens the chat's menu. */
  onLongPress?: () => void;
}
/** A chat in `ChatList`, with its last message and unread count. */
export declare function ChatRow<M = sdk.Metadata>(props: ChatRowProps<M>): ReactElement;

export interface MemberRowProps {
  user: string;
  name: string;
  /** Set in the list of a chat's members. */
  role?: sdk.Role;
  /** True if the user is marked as a guest. */
  isGuest?: boolean;
  /** Set while the user is selecting several people. */
  isSelected?: boolean;
  onPress?: () => void;
}
/** A person in `ChatInfo` or `NewChat`. */
export declare function MemberRow(props: MemberRowProps): ReactElement;

/** The progress of the user's own message. With the feature `receipts` off, it ends at `sent`. */
export type Mark = 'sending' | 'failed' | 'sent' | 'delivered' | 'read';

export interface MessageProps<M = sdk.Metadata> {
  /** Until the server has stored the message, its `seq` is 0 and its files are in `pending`. */
  message: sdk.Message<M>;
  /** The message's item in the outbox. A rejected one has an `error`. */
  pending?: sdk.Pending;
  isOwn: boolean;
  /** True if the previous row is a message of the same sender. */
  isNext: boolean;
  /** True in a group or channel, where messages name their sender. */
  isInGroup: boolean;
  /** True for a moment after the list has jumped to this message. */
  isHighlighted: boolean;
  /** Set for the user's own messages. */
  mark?: Mark;
  /** Opens the message's menu. */
  onLongPress?: () => void;
}
/** A message's row, with its avatar, bubble and reactions. It and its parts work only inside `MessageList`. */
export declare function Message<M = sdk.Metadata>(props: MessageProps<M>): ReactElement;

export interface MessageTextProps<M = sdk.Metadata> extends Pick<MessageProps<M>, 'message' | 'isOwn'> {}
/** A message's text, with its formatting, links and mentions. */
export declare function MessageText<M = sdk.Metadata>(props: MessageTextProps<M>): ReactElement | null;

export interface MessageFooterProps<M = sdk.Metadata> extends Pick<MessageProps<M>, 'message' | 'isOwn' | 'mark'> {}
/** A message's time and receipt, and notes such as "edited". */
export declare function MessageFooter<M = sdk.Metadata>(props: MessageFooterProps<M>): ReactElement;

/** A file of a sent message, or of one in the outbox. */
export type MessageFile = sdk.Attachment | NonNullable<sdk.Pending['files']>[number];

export interface AttachmentProps<M = sdk.Metadata> extends Pick<MessageProps<M>, 'message' | 'isOwn' | 'onLongPress'> {
  file: MessageFile;
  /** The small version of a photo, if it has one. */
  thumbnail?: MessageFile;
  /** The size of the file's tile, if it is part of an album. */
  tile?: { width: number; height: number };
}
/** One photo or file of a message. A replacement must have its final height before the file has loaded. */
export declare function Attachment<M = sdk.Metadata>(props: AttachmentProps<M>): ReactElement;

/** A replacement must pass all props on to a `TextInput`, including `ref`. */
export interface InputProps extends TextInputProps {
  ref?: Ref<ComponentRef<typeof TextInput>>;
}
/** The composer's text field. */
export declare function Input(props: InputProps): ReactElement;

export interface SendButtonProps {
  /** True while there is nothing to send, or slow mode makes the user wait. */
  disabled: boolean;
  /** True if the button saves an edit. */
  isEditing: boolean;
  onPress: () => void;
}
/** The button at the end of the composer. */
export declare function SendButton(props: SendButtonProps): ReactElement;
