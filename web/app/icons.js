// Renders icons from the Lucide set (https://lucide.dev/icons). The build copies only the icons that it finds in the
// source, so an icon's name must appear as a string literal in a call of icon() or in an `icon` property.
import { html } from './lit.js';

/**
 * Renders an icon in the current text color. It is decorative: the control around it needs its own label.
 * @param {string} name
 */
export const icon = (name) => html`<span class="icon icon-${name}" aria-hidden="true"></span>`;
