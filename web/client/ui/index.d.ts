/**
 * The public API of @parley/client/ui. Importing it defines the elements. See docs/clients/elements.md for an overview.
 * @module @parley/client/ui
 */
import type { Chat, Client, Message, Metadata, TokenCallback } from '../index.js';

/** The attribute `no-FEATURE` turns a feature off. There is also `no-formulas`. */
export type Feature =
  | 'emoji'
  | 'events'
  | 'files'
  | 'header'
  | 'info'
  | 'previews'
  | 'reactions'
  | 'receipts'
  | 'replies'
  | 'search'
  | 'threads'
  | 'typing'
  | 'voice';

/** An attribute with one of these names turns that feature on. There is also `moderation`. */
export type OptionalFeature = 'clear-chat' | 'delete-group' | 'directory' | 'mark-read' | 'polls' | 'profiles';

/** A JWT, or a function that fetches a new one from your backend. */
export type Token = string | TokenCallback;

/**
 * Returns the content for a message, or nothing. A string is never parsed as HTML. A node stays until a field that the
 * hook has read from `message` changes. The hook then receives the node as `previous`, and can update and return it.
 */
export type RenderMessage<M = Metadata> = (
  message: Message<M>,
  previous?: Element,
) => Node | string | null | undefined | false;

/**
 * Creates a chat with the user as a member, and returns its ID. The element then sends the first message to it. `body` is
 * its text, or else the names of its files. With the attribute `resend` or `chat-key`, an interrupted call is repeated,
 * with the same `clientMsgId`.
 */
export type CreateChat = (first: { body: string; clientMsgId?: string }) => string | Promise<string>;

type MessageActionId =
  | 'react'
  | 'reply'
  | 'copy'
  | 'edit'
  | 'pin'
  | 'forward'
  | 'thread'
  | 'mark-unread'
  | 'readers'
  | 'reactors'
  | 'report'
  | 'delete';
type ChatActionId =
  | 'search'
  | 'mark-unread'
  | 'pin-chat'
  | 'mute'
  | 'retention'
  | 'disappearing'
  | 'encrypt'
  | 'verify'
  | 'archive'
  | 'contact'
  | 'block'
  | 'info'
  | 'leave'
  | 'delete-chat';
type MemberActionId = 'message-user' | 'contact' | 'role' | 'remove-member' | 'restrict' | 'block';
/** The built-in actions. Variants of an action, such as muting and unmuting, share an ID. */
export type ActionId = MessageActionId | ChatActionId | MemberActionId;
/** The built-in actions that need an `OptionalFeature`. */
export type OptionalActionId = 'clear-chat' | 'profile';
/** The actions that the attribute `moderation` adds to a message's menu. `restrict` mutes or bans. */
export type ModerationActionId = 'block' | 'restrict' | 'remove-reaction';

/** An item of a menu. */
export interface Action {
  id: ActionId | OptionalActionId | ModerationActionId | (string & {});
  label: string;
  run: () => void;
  /** Shows the item in the color of destructive actions. */
  isDanger?: boolean;
}

export interface ActionContext<M = Metadata> {
  menu: 'message' | 'chat' | 'member';
  chat: Chat<M>;
  /** Set in a message's menu. */
  message?: Message<M>;
  /** Set in a member's menu. */
  user?: string;
}

/**
 * Returns the items of a menu. Falsy items are skipped, and an exception leaves the menu empty. The hook also runs
 * during rendering, to select buttons. Assign it again when your own state changes its result.
 */
export type SelectActions<M = Metadata> = (
  actions: Action[],
  context: ActionContext<M>,
) => (Action | false | null | undefined | '' | 0)[];

/** All events bubble. */
export interface ParleyEventMap {
  /** The user has selected or created a chat, or has gone back (`chat` is empty). */
  /** For a chat that an unsent message will create, `chat` is empty. If it is a direct chat, `peer` is set. */
  'parley-open': CustomEvent<{ chat: string; peer?: string }>;
  /** The login has failed, or the chat cannot be opened. */
  'parley-error': CustomEvent<{ error: Error }>;
  /** The element's `unread` is known, or has changed. */
  'parley-unread': CustomEvent<{ count: number }>;
}

declare class ParleyElement<M extends Metadata> extends HTMLElement {
  /** The client that was set, which the element never closes, or else the one created from `url` and `token`. */
  client: Client<M> | undefined;
  /** The server URL, such as `https://chat.example`. */
  url: string;
  token: Token | undefined;
  /** The ID of the chat that is shown, or that is selected in the list. */
  chat: string;
  /** Filters and extends the menus. */
  actions: SelectActions<M> | undefined;
  /** The unread messages of the chat or, in a list, of all chats that are neither muted nor archived. */
  readonly unread: number;
}

/** `<parley-chat>`: one conversation, with its composer and side panel. */
export declare class ParleyChat<M extends Metadata = Metadata> extends ParleyElement<M> {
  /** The user whose direct chat is shown, unless `chat` is set. */
  peer: string;
  /** Replaces a message's text. */
  renderMessage: RenderMessage<M> | undefined;
  /** Adds content below a message's text. */
  renderExtra: RenderMessage<M> | undefined;
  /** Runs when the user sends a message while `chat` and `peer` are empty. The element then sets its `chat`. */
  createChat: CreateChat | undefined;
}

/** `<parley-chat-list>`: the user's chats. The attribute `for` names the `<parley-chat>` that shows the selected one. */
export declare class ParleyChatList<M extends Metadata = Metadata> extends ParleyElement<M> {}

export interface TranslationOptions {
  /** Also uses the built-in tables for `de`, `es`, `fr`, `ja`, `pt` and `zh-Hans`, which load on demand. */
  builtIn?: boolean;
}

/**
 * Sets the language of all elements in the page.
 * @param language A language tag, such as `ar` or `de-CH`. A list, such as `navigator.languages`, selects its first
 *   language that has a table, or else English.
 * @param texts Replaces entries of the built-in table for that language, or of the English one.
 */
export declare function setTranslations(
  language: string | readonly string[],
  texts?: Record<string, string | object>,
  options?: TranslationOptions,
): Promise<void>;

export type { ParleyElement };

declare global {
  interface HTMLElementTagNameMap {
    'parley-chat': ParleyChat;
    'parley-chat-list': ParleyChatList;
  }
  interface GlobalEventHandlersEventMap extends ParleyEventMap {}
}
