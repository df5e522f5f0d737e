/**
 * The public API of @parley/client/ui. Importing it defines the elements. See docs/clients/elements.md for an overview.
 * @module @parley/client/ui
 */
import type { Client, Message, Metadata } from '../index.js';

/** The attribute `no-FEATURE` turns a feature off. */
export type Feature =
  | 'emoji'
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

/** A JWT, or a function that fetches a new one from your backend. */
export type Token = string | (() => string | Promise<string>);

/** Returns the content that replaces a message's text, or nothing to keep it. A string is never parsed as HTML. */
export type RenderMessage<M = Metadata> = (message: Message<M>) => Node | string | null | undefined | false;

/** Both events bubble. */
export interface ParleyEventMap {
  /** The user has selected a chat, or has gone back (`chat` is empty). */
  'parley-open': CustomEvent<{ chat: string }>;
  /** The login has failed, or the chat cannot be opened. */
  'parley-error': CustomEvent<{ error: Error }>;
}

declare class ParleyElement<M extends Metadata> extends HTMLElement {
  /** The client that was set, which the element never closes, or else the one created from `url` and `token`. */
  client: Client<M> | undefined;
  /** The server URL, such as `https://chat.example`. */
  url: string;
  token: Token | undefined;
  /** The ID of the chat that is shown, or that is selected in the list. */
  chat: string;
}

/** `<parley-chat>`: one conversation, with its composer and side panel. */
export declare class ParleyChat<M extends Metadata = Metadata> extends ParleyElement<M> {
  /** The user whose direct chat is shown, unless `chat` is set. */
  peer: string;
  renderMessage: RenderMessage<M> | undefined;
}

/** `<parley-chat-list>`: the user's chats. The attribute `for` names the `<parley-chat>` that shows the selected one. */
export declare class ParleyChatList<M extends Metadata = Metadata> extends ParleyElement<M> {}

/**
 * Sets the language of all elements in the page.
 * @param language A language tag, such as `ar` or `de-CH`.
 * @param texts Replaces entries of the built-in table for that language, or of the English one.
 */
export declare function setTranslations(language: string, texts?: Record<string, string | object>): Promise<void>;

export type { ParleyElement };

declare global {
  interface HTMLElementTagNameMap {
    'parley-chat': ParleyChat;
    'parley-chat-list': ParleyChatList;
  }
  interface GlobalEventHandlersEventMap extends ParleyEventMap {}
}
