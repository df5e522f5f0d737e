// Types that the modules share among themselves.
import type { Attachment, ChatRules, ChatState, Message, Picture, Quote, Summary } from './protocol.js';
import type { Chat, Connection, ConnectionState, ErrorData, Events, Me, Pending } from './index.js';

/** A frame of the protocol with camelCase names. */
export interface Frame {
  type: string;
  id?: number;
  [field: string]: any;
}
export interface Cursor {
  era: string;
  inboxSeq: number;
  stateSeq: number;
}
export type Activity = 'active' | 'away' | 'inactive';

/** What the session wants done, in this order. */
export type Action =
  | { do: 'token' } // ask the application for a token: tokenGiven or tokenFailed
  | { do: 'open' } // open a transport: opened or closed
  | { do: 'write'; frame: Frame }
  | { do: 'drop' } // let go of the transport: nothing of it counts any more
  | { do: 'attempt'; attempt: number } // keep this number for the next start
  | { do: 'connection'; state: ConnectionState; error?: ErrorData; waitMs?: number }
  | { do: 'welcome'; frame: Frame }
  | { do: 'inbox'; frame: Frame } // resync, message, state, live: to be stored in this order
  | { do: 'hint'; frame: Frame } // typing, read.by, presence
  | { do: 'delayed'; key: number; frame: Frame } // why a request is made again later
  | { do: 'answer'; key: number; frame: Frame }; // the last answer to a request

/** One way to a server. Nothing is heard of it after close(). */
export interface Wire {
  send(text: string): void;
  close(): void;
  readonly buffered: number;
}
export interface WireEvents {
  opened(): void;
  text(text: string): void;
  closed(code: number, reason: string): void;
}
export type OpenWire = (url: string, events: WireEvents) => Wire;

export interface Clock {
  /** Monotonic ms. */
  now(): number;
  /** ms since 1970. */
  wall(): number;
  set(call: () => void, ms: number): unknown;
  clear(timer: any): void;
}

export type Put = [key: string, value: unknown]; // undefined: delete
export interface Batch {
  clear?: [from: string, to: string][];
  put?: Put[];
}
/** Rows by key, in the order of the keys. Values are never changed in place. */
export interface Rows {
  get(keys: string[]): Promise<any[]>;
  /** Values from ≤ key < to, the first `limit` of them. */
  range(from: string, to: string, limit?: number): Promise<any[]>;
  /** All of it or nothing, after all earlier writes. First `clear`, then `put`. Resolves when it will survive a crash. */
  write(batch: Batch): Promise<void>;
  close(): Promise<void>;
  erase(): Promise<void>;
}

/** A message as it is kept: with all changes of the chat up to entry `asOf`. */
export interface StoredMessage extends Message {
  asOf?: number;
}

/** What is kept of a chat. `Chat` is made of it. */
export interface ChatRecord {
  id: string;
  kind: 'group' | 'direct';
  name: string;
  peer: string;
  peerName: string;
  role: 'none' | 'owner' | 'admin' | 'member';
  memberCount: number;
  last: StoredMessage | null;
  /** Countable messages, and how many of them are not unread. */
  count: number;
  seen: number;
  /** inbox_seq of the newest entry. */
  order: number;
  /** seq of the newest entry that has come by the inbox. */
  noted: number;
  /** Entries from..head are on the device, without a hole; head 0: none. */
  from: number;
  head: number;
  /** There is nothing before `from`. */
  atStart: boolean;
  pinnedMessages: number[];
  rules?: ChatRules;
  picture?: Picture;
  unavailable: boolean;
  request: boolean;
  own: ChatState;
  /** What the server told last of the draft, and the user's own since then, in their order. */
  drafts?: { told: string; own: string[]; untilMs: number };
}

/** Waits for the server, or for its entry. */
export interface OutboxItem extends Pending {
  n: number /** of `read`: messages up to there */;
  count?: number;
}

export interface Kept {
  device: string;
  attempt: number;
  cursor: Cursor | null;
  me: Me;
  /** The list of chats has more, before this inbox_seq. */
  listing: number;
}
export interface Snapshot {
  connection: Connection;
  chats: Chat[];
  pending: Pending[];
  me: Me;
  presence: Events['presence'];
}
/** What one tab shows. */
export interface Screen {
  activity: Activity;
  open: string[];
  watch: string[];
}
/** Who hears of `reset` finds the new chats. */
export interface InnerEvents extends Omit<Events, 'reset'> {
  erased: undefined;
  reset: Chat[] | undefined;
}
export type Emit = <E extends keyof InnerEvents>(event: E, detail: InnerEvents[E]) => unknown;
export type { Attachment, ErrorData, Quote, Summary };
