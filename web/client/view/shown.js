// The author and the text by which previews, quotes, search results and notifications show a message. They are those of
// its bubble, which draws the same parts with their markup.
import { isFromBlocked } from './blocked.js';
import { authorLabel, textOf } from './format.js';
import { t } from './texts.js';
import { shownBody, translationOf } from './translations.js';

/** @typedef {Partial<import('../index.js').Message>} Message */

/**
 * @param {Pick<import('./types.js').Viewer, 'client' | 'me' | 'names'>} viewer
 * @param {Message} message
 * @param {{omitsPerson?: boolean, isOriginal?: boolean}} [options] With `omitsPerson`, as in a direct chat, `author` is
 *   empty unless an agent has written the message.
 * @returns {{author: string, body: string, text: string}} `body` is complete and has markup. `text` is a plain preview.
 */
export function shownOf(viewer, message, { omitsPerson = false, isOriginal = false } = {}) {
  const author = omitsPerson && !message.via ? '' : authorLabel(viewer.names, viewer.me, message);
  if (isFromBlocked(viewer, message)) return { author, body: t.blockedMessage, text: t.blockedMessage };
  return { author, body: shownBody(message, isOriginal), text: textOf(message, isOriginal) };
}

/**
 * Completes a quote, which has only the start of the original text.
 * @param {import('../index.js').Quote} quote
 * @param {Message | null} [original] The quoted message, if it is loaded.
 * @returns {Message}
 */
export function quotedMessage(quote, original) {
  if (!original || quote.deleted) return quote;
  if (!quote.body) return original;
  const isCurrent = original.body?.startsWith(quote.body); // an edit may have reached only the quote
  const { contentType, poll } = original;
  return { ...quote, contentType, poll, body: (isCurrent && translationOf(original)?.body) || quote.body };
}
