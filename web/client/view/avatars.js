// The initial, color and photo of an avatar. The React hooks use this module, so it must not import the strings.
import { httpUrlOf } from '../address.js';
import { firstCharacter } from '../text.js';

export const HUES = 8;
/** Returns the color of a user or chat, from 0 to HUES - 1. A rename does not change it. @param {string} id */
export const hue = (id) => [...id].reduce((h, c) => (h * 31 + (c.codePointAt(0) ?? 0)) >>> 0, 7) % HUES;

/** Returns the first letter or digit of a name, or else its first character. @param {string} name */
export const initialOf = (name) => firstCharacter(name.replace(/^[^\p{L}\p{N}]+/u, '') || name) || '?';

/**
 * Returns true for data URLs and URLs on the server's origin. Any other image would let a third party track the viewer,
 * or let its sender make requests with the viewer's cookies to the site that embeds the chat.
 * @param {Pick<import('./types.js').Viewer, 'client'>} viewer
 * @param {string} url
 */
export const isLocalImage = ({ client }, url) =>
  /^data:image\/(webp|jpeg|png|gif);base64,/.test(url) || url.startsWith(httpUrlOf(client.url, '/'));
