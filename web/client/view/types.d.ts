// Types of the shared view logic, for use in JSDoc comments.
import type { Message, Pending } from '../index.js';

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
