// Types of the shared view logic, for use in JSDoc comments.
import type { Chat, Client, Message, Pending } from '../index.js';
import type { Names } from './names.js';
import type { Policies } from './policies.js';

/** The part of `Names` that views read. */
export type NameLookup = Pick<Names, 'of' | 'labelOf' | 'listLabelOf' | 'publicOf' | 'isKnown' | 'hides' | 'membersOf'>;

/** The user for whom a view is built. The web app passes its `Model`. */
export interface Viewer {
  client: Client;
  me: string;
  names: NameLookup;
  isGuest: boolean;
  /** The last known policies of the tenant. */
  policies?: Policies;
  /** Returns false for a feature that the application has turned off, such as 'reactions'. */
  has(feature: string): boolean;
}

/** What a `MessageSearch` needs from its view. */
export interface SearchOwner {
  client: Client;
  names: Pick<Names, 'learnFrom'>;
  titleOf(chat: Chat): string;
  /** Returns true for a hidden request, which only a search within that chat covers. */
  isHidden(chat: Chat): boolean;
  changed(): void;
  onClose(stop: () => void): void;
}

/** Why the user cannot post in a chat, and what the user can do about it. */
export interface Restriction {
  words: string;
  /** The answers to a message request. */
  canAccept?: boolean;
  canDecline?: boolean;
  canBlock?: boolean;
  canUnblock?: boolean;
  /** Creates a deleted direct chat again. */
  canStartAgain?: boolean;
  /** Removes a group that the user has left from the list. */
  canDeleteChat?: boolean;
  canJoin?: boolean;
}

/** The state of the open chat, from which the rows of the message list are built. */
export interface LinesInput {
  messages: Message[];
  atStart: boolean;
  atEnd: boolean;
  pending: Pending[];
  /** The number of messages that were already read or deleted when the chat was opened. */
  seen: number;
  /** The seq of the last read message at the time the chat was opened. */
  readSeq?: number;
  /** The message from which the user has marked the chat as unread. It takes precedence over `seen`. */
  unreadSeq?: number;
  me: string;
  readBy: number;
}
