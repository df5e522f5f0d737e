/**
 * Importing @parley/client/ui/launcher defines `<parley-launcher>`. See docs/clients/elements.md.
 * @module @parley/client/ui/launcher
 */
import type {} from './index.js';

export interface LauncherAttributes {
  open?: boolean;
  /** Loads the chat and connects it before the visitor opens it, even if it has no `chat` attribute. */
  preload?: boolean;
  /** Opens the panel again on the tab's next page, if it was open. */
  remember?: boolean;
  /** Shows the newest unread message above the closed launcher, until the visitor opens or dismisses it. */
  preview?: boolean;
  /**
   * Plays a sound in one tab for a message that the visitor does not see. Browsers allow it only after a click or a key.
   */
  sound?: boolean;
  /** The panel's title, and the button's accessible name. */
  label?: string;
  /** A line below the title. */
  description?: string;
  /** The accessible name of the close button. */
  'close-label'?: string;
  /** Screen readers announce this text before the badge's number. */
  'unread-label'?: string;
  /** Shown if the chat's script fails to load. The launcher then also emits `parley-error`. */
  'error-text'?: string;
}

/** `<parley-launcher>`: a button with an unread badge, which loads and opens the `<parley-chat>` inside it. */
export declare class ParleyLauncher extends HTMLElement {
  open: boolean;
}

declare global {
  interface HTMLElementTagNameMap {
    'parley-launcher': ParleyLauncher;
  }
  interface GlobalEventHandlersEventMap {
    /** The launcher's panel has opened or closed. */
    'parley-toggle': CustomEvent<{ open: boolean }>;
  }
}
