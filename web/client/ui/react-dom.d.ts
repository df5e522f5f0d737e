/**
 * React components for the elements, whose cards are JSX. Needs `react-dom` 18 or later.
 * @module @parley/client/ui/react-dom
 */
import type { HTMLAttributes, ReactElement, ReactNode, RefAttributes } from 'react';
import type { Client, Message, Metadata } from '../index.js';
import type {
  CreateChat,
  Feature,
  OptionalFeature,
  ParleyChat,
  ParleyChatList,
  SelectActions,
  Token,
} from './index.js';

/** Returns a card, or nothing. It must not call React's hooks itself, but the components that it returns can. */
export type RenderCard<M = Metadata> = (message: Message<M>) => ReactNode;

/** The element's properties and attributes. A handler receives the `detail` of its event. */
export interface SharedProps<M extends Metadata = Metadata>
  extends Omit<HTMLAttributes<HTMLElement>, 'onError'>,
    Partial<Record<`no-${Feature | 'formulas'}` | OptionalFeature | 'moderation', boolean>> {
  client?: Client<M>;
  url?: string;
  token?: Token;
  chat?: string | null;
  theme?: 'light' | 'dark';
  threads?: boolean;
  actions?: SelectActions<M>;
  onOpen?: (detail: { chat: string }) => void;
  onError?: (detail: { error: Error }) => void;
  onUnread?: (detail: { count: number }) => void;
}

export interface ChatProps<M extends Metadata = Metadata> extends SharedProps<M> {
  peer?: string | null;
  thread?: number;
  lazy?: boolean;
  'chat-key'?: string;
  resend?: boolean;
  createChat?: CreateChat;
  renderMessage?: RenderCard<M>;
  renderExtra?: RenderCard<M>;
}

export interface ChatListProps<M extends Metadata = Metadata> extends SharedProps<M> {
  for?: string;
}

/** Renders a `<parley-chat>`. Children with a `slot` attribute fill its slots. */
export declare function Chat<M extends Metadata = Metadata>(
  props: ChatProps<M> & RefAttributes<ParleyChat<M>>,
): ReactElement;

/** Renders a `<parley-chat-list>`. */
export declare function ChatList<M extends Metadata = Metadata>(
  props: ChatListProps<M> & RefAttributes<ParleyChatList<M>>,
): ReactElement;
