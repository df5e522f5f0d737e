// @parley/client/ui/react is @parley/client/ui with JSX types. It is separate because it needs React's own types.
import type { DetailedHTMLProps, HTMLAttributes } from 'react';
import type { Client } from '../index.js';
import type {
  CreateChat,
  Feature,
  OptionalFeature,
  ParleyChat,
  ParleyChatList,
  ParleyEventMap,
  RenderMessage,
  SelectActions,
  Token,
} from './index.js';
import type { LauncherAttributes, ParleyLauncher } from './launcher.js';

export * from './index.js';

type Switches = { [Name in `no-${Feature | 'formulas'}` | OptionalFeature | 'moderation']?: boolean };
type Handlers = { [Type in keyof ParleyEventMap as `on${Type}`]?: (event: ParleyEventMap[Type]) => void };

// biome-ignore lint/suspicious/noExplicitAny: a tag cannot have a type parameter
type AnyMetadata = any;

interface Props<E> extends DetailedHTMLProps<HTMLAttributes<E>, E>, Switches, Handlers {
  client?: Client<AnyMetadata>;
  url?: string;
  token?: Token;
  chat?: string | null;
  actions?: SelectActions<AnyMetadata>;
  theme?: 'light' | 'dark';
  threads?: boolean;
}

declare module 'react' {
  namespace JSX {
    interface IntrinsicElements {
      'parley-chat': Props<ParleyChat> & {
        peer?: string | null;
        thread?: number;
        lazy?: boolean;
        'chat-key'?: string;
        resend?: boolean;
        createChat?: CreateChat;
        renderMessage?: RenderMessage<AnyMetadata>;
        renderExtra?: RenderMessage<AnyMetadata>;
      };
      'parley-chat-list': Props<ParleyChatList> & { for?: string };
      'parley-launcher': DetailedHTMLProps<HTMLAttributes<ParleyLauncher>, ParleyLauncher> &
        LauncherAttributes & { 'onparley-toggle'?: (event: HTMLElementEventMap['parley-toggle']) => void };
    }
  }
}
