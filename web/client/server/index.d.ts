/**
 * The public API of @parley/client/server. See docs/clients/server-sdk.md for an overview.
 * @module @parley/client/server
 */
import type { Metadata } from '../protocol.js';
import type { EventVariant, Requests, Webhooks } from './generated/api.js';

export { ParleyError } from '../index.js';
export type { Requests, Webhooks };

export interface TokenOptions {
  /** The token's lifetime in seconds. Default: 3,600. */
  expiresInS?: number;
  /**
   * The lifetime in seconds or with a unit, such as `'5m'` or `'7 days'`, instead of `expiresInS`. A string without a
   * unit means seconds and causes a warning, because jsonwebtoken reads it as milliseconds.
   */
  expiresIn?: number | string;
  /** The expiry time in Unix seconds, instead of `expiresInS`. */
  exp?: number;
  /** The time of issue in Unix seconds. Default: now, with the fraction of the second. */
  iat?: number;
  /** The user's display name. */
  name?: string;
  /** The user's tenant, if the cluster has several. Omit it for `default`; `null` and `undefined` are errors. */
  tenant?: string;
  /** Restricts the token to one device ID. */
  device?: string;
  /** A unique token ID, needed to revoke a single token. */
  jti?: string;
  aud?: string | string[];
  /** The token is not valid before this time, in Unix seconds. */
  nbf?: number;
  /** `read_only`: the user may not write. `parley-guest`: the user reaches only the chats that they were added to. */
  rights?: ('read_only' | 'parley-guest')[];
  /** Allows the token to act as the user of an API key. Never set it for a user ID that an end user chose. */
  app?: boolean;
}

/**
 * Returns a JWT with which `user` can connect. `secret` is the text of `token.key`.
 *
 * An `nbf` or `rights` for which the server would reject the token is a `TypeError`, as is a misspelled right such
 * as `readonly` or `guest`. Other invalid claims have no effect and cause a warning: an `exp` or `iat` in milliseconds,
 * a `sub` other than `user`, or a `device`, `jti` or `rights` that the server ignores.
 */
export declare function signToken(secret: string, user: string, options?: TokenOptions): string;

export interface AgentTokenOptions {
  /** The agent's name, in 1 to 64 characters. Its messages have it in `via`. */
  agent: string;
  /** Allows the agent to send messages. By default, it can only read. */
  send?: boolean;
  /** Limits the agent to 1 to 50 chats. Omit it to allow all chats; `[]`, `null` and `undefined` are errors. */
  chats?: readonly string[];
  /** Set it if the user is a guest, so that the agent is one too. */
  guest?: boolean;
  /** The user's tenant, if the cluster has several. Omit it for `default`; `null` and `undefined` are errors. */
  tenant?: string;
  /** The token's lifetime in seconds. Default: 3,600. */
  expiresInS?: number;
}
export interface AgentToken {
  /** The JWT. A `Backend` accepts it as its `key`. */
  token: string;
  /** The token's unique ID, with which `user.revoke` ends only this token. */
  jti: string;
}

/**
 * Returns a delegated token, with which an agent acts as `user` over HTTP. `secret` is the text of `token.key`. An
 * invalid or unknown option is a `TypeError`.
 */
export declare function signAgentToken(secret: string, user: string, options: AgentTokenOptions): AgentToken;

/**
 * Checks the signature and the timestamp of a webhook request, and returns its payload with camelCase fields. Throws a
 * `ParleyError` named `unauthorized` if the check fails. `secret` is the text of the webhook's `secret_file`, and
 * `body` is the raw request body. For a webhook with the event `versions`, pass `'versions'` as `V`.
 */
export declare function verifyWebhook<M extends Metadata = Metadata, V extends 'versions' = never>(
  secret: string,
  body: string | Uint8Array,
  headers: { get(name: string): string | null } | Record<string, string | string[] | undefined>,
): WebhookEvents<M, V> | Webhooks<M>['before'];
/** The payload of the events webhook. Unlike in `Webhooks['events']`, checking an event's `type` narrows it. */
export type WebhookEvents<M = Metadata, V extends 'versions' = never> = Omit<Webhooks<M>['events'], 'events'> & {
  era: string;
  events: WebhookEvent<M, V>[];
};
/**
 * An element of a webhook's `events`. The `type` `message` always has `sender`, and the others have `user`. With
 * `'versions'`, there are also `gap` and `partial`, which have no `user`.
 */
export type WebhookEvent<M = Metadata, V extends 'versions' = never> = Webhooks<M>['events']['events'][number] &
  Exclude<EventVariant, 'versions' extends V ? never : { type: 'gap' | 'partial' }>;

export interface BackendOptions {
  /** The server, such as `https://chat.example`, or `https://example.com/chat` behind a proxy. */
  url: string;
  /** An API key from `parley key make`, or a token. */
  key: string;
  /** If false, an unknown field or option is ignored. By default, it is rejected with `invalid`. */
  strict?: boolean;
  /** No retry starts later than this after the call. Default: 30,000. 0 disables retries. */
  retryForMs?: number;
  /** The time limit of each attempt. Default: 15,000. */
  timeoutMs?: number;
  /** Sends the HTTP requests. Default: the global `fetch`. For bulk jobs, see `@parley/client/server/http`. */
  transport?: Transport;
}
/** The part of `fetch` that a `Backend` uses. It makes one attempt, and rejects as soon as `signal` aborts. */
export type Transport = (
  url: string,
  request: { method: 'POST'; headers: Record<string, string>; body: string; signal: AbortSignal; redirect: 'manual' },
) => Promise<TransportResponse>;
/** The part of a `Response` that a `Backend` uses. */
export interface TransportResponse {
  ok: boolean;
  status: number;
  url: string;
  headers: { get(name: string): string | null };
  /** Returns the decompressed body. */
  text(): Promise<string>;
}
export interface CallOptions {
  /** Aborts the call, which then rejects with the signal's reason. The request may still have been executed. */
  signal?: AbortSignal;
}
/** How many chats, reports and users a call of `eraseTenant` has removed. */
export interface EraseTenantProgress {
  chats: number;
  reports: number;
  users: number;
}
export interface EraseTenantOptions extends CallOptions {
  /** Confirms that the erasure cannot be undone. */
  confirm: true;
  /** Receives the totals so far, after each batch. */
  onProgress?: (progress: EraseTenantProgress) => void;
}

export type RequestType = keyof Requests;
export type RequestOf<T extends RequestType, M = Metadata> = Requests<M>[T]['request'];
export type ResponseOf<T extends RequestType, M = Metadata> = Requests<M>[T]['response'];
/** The request types that have a cursor and a list of items. */
export type ListType = {
  [T in RequestType]: Extract<keyof RequestOf<T>, 'after' | 'before'> extends never ? never : T;
}[Exclude<RequestType, 'tenant.usage' | 'report.resolve'>];
export type ItemOf<T extends ListType, M = Metadata> = Extract<
  ResponseOf<T, M>[Exclude<keyof ResponseOf<T, M>, T extends 'user.export' ? 'threads' : never>],
  object[]
>[number];

/** The fields can be omitted if none of them is required. */
type Arguments<T extends RequestType, M> =
  Record<never, never> extends RequestOf<T>
    ? [fields?: RequestOf<T, M>, options?: CallOptions]
    : [fields: RequestOf<T, M>, options?: CallOptions];

/** The counts of a tenant. A user with a device is active if they logged in, received a message or read a chat. */
export interface Usage {
  users: number;
  /** Users who were active in the last 24 hours. */
  activeDay: number;
  /** Users who were active in the last 30 days. */
  activeMonth: number;
  chats: number;
}

/** A client of the backend API. Fields and responses use camelCase. M is the type of `metadata`. */
export declare class Backend<M extends Metadata = Metadata> {
  constructor(options: BackendOptions);
  /**
   * Returns a backend whose calls act on the tenant `name`. Those that need a key reject with `denied` unless the key is
   * for that tenant or its family.
   */
  tenant(name: string): Backend<M>;
  /** Counts the users and chats of this backend's tenant. The key needs the permission `admin`. */
  usage(options?: CallOptions): Promise<Usage>;
  /**
   * Closes all open reports about a user's messages, and resolves with their number. The key needs the permissions
   * `manage` and `admin`.
   */
  resolveReports(user: string, options?: CallOptions): Promise<number>;
  /**
   * Erases all chats, users and files of a tenant. Stop issuing its tokens first. After a failure, repeat the call. The
   * key needs the permissions `read`, `manage`, `erase` and `admin`. The tenant is suspended until a call finishes,
   * and its name then stays closed.
   */
  eraseTenant(name: string, options: EraseTenantOptions): Promise<EraseTenantProgress>;
  /**
   * Sends a request, and retries it after a network error or a temporary rejection. A missing `clientMsgId` is
   * generated, so a retry is stored once. Rejects with a `ParleyError`, whose `id` is the `clientMsgId`.
   */
  call<T extends RequestType>(type: T, ...rest: Arguments<T, M>): Promise<ResponseOf<T, M>>;
  /** Iterates over the IDs of the blocked users. */
  list(type: 'blocks', ...rest: Arguments<'blocks', M>): AsyncGenerator<string, void>;
  /** Iterates over all items of a paginated request. `history` yields the newest first, unless `after` or `fromStart` is set. */
  list<T extends ListType>(type: T, ...rest: Arguments<T, M>): AsyncGenerator<ItemOf<T, M>, void>;

  /**
   * Sends one message whose text grows while `pieces` yields. Resolves when the stream has ended. If `pieces` throws or
   * the signal aborts, the message is marked as interrupted and the call rejects.
   */
  stream(
    message: Omit<RequestOf<'send', M>, 'body' | 'forward' | 'stream' | 'tsMs' | 'epoch'>,
    pieces: import('../index.js').PieceSource,
    options?: import('../index.js').StreamOptions,
  ): Promise<import('../index.js').Streamed>;
  /** Iterates over the responses of a paginated request. */
  pages<T extends ListType>(type: T, ...rest: Arguments<T, M>): AsyncGenerator<ResponseOf<T, M>, void>;
}
