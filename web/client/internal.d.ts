// Types shared by the modules of the client. They are not part of the public API.
import type { Attachment, ChatRules, ChatState, Message, Picture, Quote, Summary } from './protocol.js';
import type { Chat, Connection, ConnectionState, ErrorData, Events, Me, Pending } from './index.js';

/** A JSON value that the client does not type further. */
// biome-ignore lint/suspicious/noExplicitAny: its shape depends on the key or request type, and callers need no casts
type Json = any;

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
  | { do: 'hint'; frame: Frame } // a typing, read.by or presence frame
  | { do: 'delayed'; key: number; frame: Frame } // a temporary error; the request will be retried
  | { do: 'answer'; key: number; frame: Frame }; // the final response to a request

/** A connection to the server, by WebSocket or long polling. It emits no events after close(). */
export interface Transport {
  send(text: string): void;
  close(): void;
  readonly buffered: number;
}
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
}
/** An ordered key-value store. Values are never modified in place. */
export interface Rows {
  get(keys: string[]): Promise<Json[]>;
  /** Returns the first `limit` values with from ≤ key < to. */
  range(from: string, to: string, limit?: number): Promise<Json[]>;
  /** Applies `clear`, then `put`, atomically and after all earlier writes. Resolves when the write is durable. */
  write(batch: Batch): Promise<void>;
  close(): Promise<void>;
  erase(): Promise<void>;
}

/** A stored message. It includes all changes up to the chat's entry `asOf`. */
export interface StoredMessage extends Message {
  asOf?: number;
}

/** The stored state of a chat, from which the public `Chat` is built. */
export interface ChatRecord {
  id: string;
  kind: 'group' | 'direct';
  name: string;
  peer: string;
  peerName: string;
  role: 'none' | 'owner' | 'admin' | 'member';
  memberCount: number;
  last: StoredMessage | null;
  /** The number of countable messages, and how many of them the user has seen. The difference is the unread count. */
  count: number;
  seen: number;
  /** The inbox_seq of the newest entry. */
  order: number;
  /** The seq of the newest entry received through the inbox. */
  noted: number;
  /** The entries from..head are stored without gaps. `head` is 0 if there are none. */
  from: number;
  head: number;
  /** True if the chat has no entries before `from`. */
  atStart: boolean;
  pinnedMessages: number[];
  rules?: ChatRules;
  picture?: Picture;
  unavailable: boolean;
  request: boolean;
  own: ChatState;
  /**
   * The draft that the server last reported (`told`), and the drafts that this device saved since, in order (`own`).
   */
  drafts?: { told: string; own: string[]; untilMs: number };
}

/** A mutation that is waiting for the server's response or for its inbox entry. */
export interface OutboxItem extends Pending {
  /** The position in the outbox. */
  n: number;
  /** For `read`: the number of countable messages up to the read position. */
  count?: number;
}

export interface Kept {
  device: string;
  attempt: number;
  cursor: Cursor | null;
  me: Me;
  /** The inbox_seq before which the chat list still has to be fetched. */
  listing: number;
}
export interface Snapshot {
  connection: Connection;
  chats: Chat[];
  pending: Pending[];
  me: Me;
  presence: Events['presence'];
}
/** What one tab displays. */
export interface Screen {
  activity: Activity;
  open: string[];
  watch: string[];
}
/** Events from the engine to the Clients. Here `reset` carries the new chat list. */
export interface InnerEvents extends Omit<Events, 'reset'> {
  erased: undefined;
  reset: Chat[] | undefined;
}
export type Emit = <E extends keyof InnerEvents>(event: E, detail: InnerEvents[E]) => unknown;
export type { Attachment, ErrorData, Quote, Summary };
