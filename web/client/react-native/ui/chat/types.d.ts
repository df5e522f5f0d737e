/**
 * The contracts inside `MessageList`. None of this is public.
 *
 * `place.js` decides where the list opens, `history.js` loads the messages around that place, `rows.js` turns them into
 * rows, and `scroller.jsx` shows those. The rows that are visible drive `paging.js` and `reading.js`. The folder
 * `message/` draws one message.
 */
import type { Chat, Message, Pending } from '../../../index.js';
import type { ChatPosition, ThreadMessages } from '../../../react/index.js';
import type { Store } from '../composer/store.js';
import type { Mark } from '../index.js';
import type { Openers } from '../internal.js';

/** The read position when the list was opened. It never changes, so the divider stays while the user reads. */
export interface Unread {
  seen: number;
  readSeq?: number;
  unreadSeq?: number;
}

/** Where a list starts. Going to a message that is not loaded starts a new list. */
export interface Place {
  /** Changes when a new list is needed. */
  key: string;
  /** The `seq` of a message to highlight, the unread divider, or the newest message. */
  target: number | 'unread' | 'end';
  /** The `seq` around which to load the first page. */
  around?: number;
  /** True during the search for the first unread message. Nothing loads meanwhile. */
  isSought: boolean;
  unread?: Unread;
}

/** Replaces the list with one at another place. `unread` also moves the divider to the current read position. */
export type MoveTo = (target: Place['target']) => void;

export interface History extends ThreadMessages, ChatPosition {
  /** True until the first page has arrived or failed. `messages` is empty meanwhile. */
  isOpening: boolean;
}

/** The fields of a chat that rows depend on. Unlike a `Chat`, they do not change with each message. */
export type Traits = Partial<Pick<Chat, 'id' | 'kind' | 'channel' | 'role' | 'encrypted'>> & {
  canVote?: boolean;
  /** A loaded message has translations. */
  isTranslated?: boolean;
};

export interface MessageRowData {
  type: 'message';
  /** Absent while the message is in the outbox. */
  message?: Message;
  pending?: Pending;
  /** The message that `pending` replies to, if it is loaded. */
  replied?: Message;
  isNext: boolean;
  isHighlighted?: boolean;
  mark?: Mark;
}
/** The end of the loaded range. `paused` waits for a tap. */
export interface EdgeRowData {
  type: 'edge';
  side: 'older' | 'newer';
  state: 'loading' | 'offline' | 'failed' | 'paused';
  onLoad: () => void;
}
/** Consecutive messages that are deleted, or from blocked users. */
export interface RunRowData {
  type: 'run';
  /** The `seq` of the first message. */
  from: number;
  /** The last message. */
  message: Message;
  text: string;
  /** Set if the messages can be shown. */
  onExpand?: (from: number, to: number) => void;
}
export type RowData =
  | MessageRowData
  | RunRowData
  | EdgeRowData
  | { type: 'event'; message?: Message; text: string }
  | { type: 'day'; ms: number }
  | { type: 'new' }
  | { type: 'replies'; count: number };
/** The fields other than `key` are the props of a memoized component, so each is a primitive or keeps its identity. */
export type Row = RowData & { key: string };

/** The indexes of the first and the last visible message among the rows. */
export interface Range {
  first: number;
  last: number;
}

/** What a message's parts can ask of their list. */
export interface ListActions {
  openMenu(message: Message): void;
  toggleReaction(message: Message, reaction: string): void;
  /** Adds or removes the user's vote for the option with this index. */
  vote(message: Message, index: number): void;
  /** Returns the menu's action `reply`, if the message has it. */
  replyActionOf(message: Message): (() => void) | undefined;
  jump(seq: number): void;
  /** Hands a rejected message to the composer. */
  rewrite(pending: Pending): void;
  canRewrite(): boolean;
}

export interface ListContextValue extends ListActions, Openers {
  /** The open streams, whose rows may have an older version. */
  streams: Store<{ open: Message[] }>;
  traits: Traits;
  /** The root's `seq`, if the list shows a thread. */
  thread?: number;
  /** The long messages that the user has expanded. A row forgets its own state when it scrolls out of view. */
  expanded: Set<string | number>;
  /** The `seq` of each translated message whose original the user has chosen. */
  originals: Set<number>;
  /** The user's clicks on cards that wait for a response. */
  clicks: Message[];
}
