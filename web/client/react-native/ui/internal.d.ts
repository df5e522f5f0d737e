/**
 * The contracts between the modules of the screens. None of this is public.
 *
 * - `provider.jsx` fills the contexts of `contexts.js`. Only it and `index.js` import `parts.js` and `screens.js`. All
 *   other modules get parts from `useParts()`, which applies the app's replacements and avoids import cycles.
 * - `base/` has the primitives. A screen's root is `Screen`; that of `MessageList` and `Composer` is `Frame`.
 * - `overlay/` shows menus, dialogs, notices and modal screens. `useOverlay()` works inside a `Screen` or `Frame`.
 *
 * A new message must render one row, and a key press none. A row is therefore a plain `memo` component whose props are
 * messages, primitives and stable functions. It never receives a `Chat`, which changes with each message, and it reads
 * no context that does.
 */
import type { ComponentType, ReactElement } from 'react';
import type { Chat, Message, Pending } from '../../index.js';
import type sharedEnglish from '../../view/texts/en.js';
import type { SHAPES } from './base/shapes.js';
import type * as ui from './index.js';
import type english from './texts/en.js';

/** The shared table and that of the phone screens. */
export type AllTexts = typeof sharedEnglish & typeof english & { direction: 'ltr' | 'rtl' };

export type IconName = keyof typeof SHAPES;

// ---- theme ----

/** The backgrounds that text can be on. `photo` is black in each scheme. */
export type BackdropName = 'surface' | 'background' | 'bubble' | 'ownBubble' | 'photo';

/** The theme as it applies on one background. `Backdrop` selects the background for its children. */
export interface Palette extends ui.Theme {
  /** The color of this background. */
  fill: string;
  /** A tint of `fill`, for a quote, code, a text field or a pressed row. */
  shade: string;
  /** The accent, adjusted to be readable as text. */
  strong: string;
  /** The mark of a message that has been read. */
  read: string;
  /** The colors of senders' names, by `hue()`. */
  senders: string[];
  /** The backgrounds of avatars, by `hue()`, and the initial on them. */
  hues: string[];
  hueText: string;
  online: string;
  away: string;
  /** Dims the screen behind a menu. It is also the background of text on a photo. */
  scrim: string;
  /** The size of text relative to 16 dp, including the system's font scale. */
  scale: number;
}
export type Palettes = Record<BackdropName, Palette>;
/** The colors of text and icons. */
export type Ink = 'text' | 'muted' | 'link' | 'danger' | 'strong' | 'read' | 'accentText';

// ---- overlays ----

/** A built-in action. Its icon is not public, because the set of icons may change. */
export interface MenuAction extends ui.Action {
  icon?: IconName;
}
export type MaybeAction = MenuAction | false | null | undefined | '' | 0;

export interface Question {
  title: string;
  text?: string;
  /** The label of the button that accepts. */
  action: string;
  isDanger?: boolean;
  /** Shown below the text, such as a recovery key. */
  content?: ReactElement;
  /** A further button, which cancels the dialog and then runs. */
  alternative?: { label: string; run: () => void };
}
export interface Prompt extends Question {
  /** The name of the text field. */
  label: string;
  initial?: string;
  maxLength?: number;
  /** Turns off capitalization, corrections and suggestions, as for a key or an ID. */
  isVerbatim?: boolean;
  /** Runs before the dialog closes. If it rejects, the dialog stays open and shows the error. */
  check?: (value: string) => Promise<unknown>;
}

/** Closes a modal, and calls `then` once it is gone. */
export type Dismiss = (then?: () => void) => void;

/** The object and its functions never change. A menu or dialog replaces the one that is open. */
export interface Overlay {
  /** Does nothing if the menu has no content. */
  menu(menu: Omit<ui.MenuProps, 'actions' | 'onClose'> & { actions: MaybeAction[] }): void;
  confirm(question: Question): Promise<boolean>;
  /** Resolves with the trimmed text, which is not empty, or with undefined if the user cancels. */
  prompt(prompt: Prompt): Promise<string | undefined>;
  /** Shows a screen in a modal. Meanwhile, `useIsCovered()` is true in the screen below. */
  present(render: (dismiss: Dismiss) => ReactElement): void;
  /** Shows a text for a few seconds, and announces it to screen readers. */
  notify(text: string): void;
  /** Calls `work`, and shows its error if it throws or rejects. It never rejects. */
  attempt(work: () => unknown): Promise<void>;
}

/** The screens that open in a modal if the app has no callback for them. */
export interface ModalScreens {
  ChatInfo: ComponentType<ui.ChatInfoProps>;
  PhotoViewer: ComponentType<ui.PhotoViewerProps>;
  Thread: ComponentType<ui.ThreadProps>;
}

export type OpenCallbacks = Pick<
  ui.ChatProps,
  'onBack' | 'onOpenChat' | 'onOpenInfo' | 'onOpenPhoto' | 'onOpenThread' | 'onOpenUser'
>;
/** Calls the app's callback, or else the default. New callbacks do not change this object, so rows can depend on it. */
export interface Openers {
  openInfo(params: ui.ChatInfoParams): void;
  openPhoto(params: ui.PhotoParams): void;
  openThread(params: ui.ThreadParams): void;
  /** The caller must have checked the URL, as the shared parsers do. */
  openLink(url: string): void;
  /** Absent if the app has no callback. */
  openUser?: (params: { user: string }) => void;
}

// ---- between MessageList and Composer ----

/**
 * The signals between the list and the composer of one chat or thread. The composer owns the reply or edit in progress,
 * so neither it nor a key press can render a row.
 */
export interface Signals {
  /** To the composer: quote this message, and focus the field. */
  reply: Message;
  /** To the composer: edit this message. The draft returns afterwards. */
  edit: Message;
  /** To the composer: correct this rejected message, and send it again. */
  rewrite: Pending;
  /** To the composer: another screen covers the conversation, so stop recording. */
  covered: undefined;
  /** To the list: the user has sent a message, so show the end of the chat. */
  sent: undefined;
  /** To the list: show the message with this `seq`. */
  jump: number;
}
export type SignalHandlers = { [Name in keyof Signals]?: (detail: Signals[Name]) => void };
/** The object never changes. */
export interface Signaller {
  emit<Name extends keyof Signals>(name: Name, detail: Signals[Name]): void;
  /** Like `emit`, but also reaches the covered screens of the same conversation. */
  broadcast<Name extends keyof Signals>(name: Name, detail: Signals[Name]): void;
  /** True if a mounted component handles the signal. Call it when a menu opens, and not during a render. */
  isHandled(name: keyof Signals): boolean;
}

// ---- encryption ----

/**
 * The props of `EncryptionNotice`, which asks the user to unlock the device or to save the recovery key. Apart
 * from a request to approve a device, it renders nothing unless `chat` is encrypted or, without `chat`, one of the
 * user's chats is.
 */
export interface EncryptionNoticeProps {
  chat?: Chat;
}
