// The icon set, Lucide (https://lucide.dev/icons). The build copies only the icons that the source names, so a name
// must appear as a string literal in a call of this function or in an `icon` property.
import { html } from './lit.js';

/**
 * Renders an icon in the current text color. It is decorative: the control around it needs its own label.
 * @param {string} name
 */
export const icon = (name) => html`<span class="icon icon-${name}" aria-hidden="true"></span>`;
