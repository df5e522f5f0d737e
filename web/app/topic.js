// A chat's topic and purpose, which the importer stores in its metadata. The embedded elements do not show them.
import { html, nothing } from './lit.js';
import { sanitizeName } from '../client/view/names.js';

/** @typedef {import('../client/index.js').Chat} Chat */

/** Metadata can have any type, and members can set it. @param {Chat | undefined} chat @param {string} key */
function textAt(chat, key) {
  const value = chat?.metadata?.[key];
  return typeof value === 'string' ? sanitizeName(value) : '';
}

/** Returns one line for a slot of the chat's header. @param {Chat | undefined} chat */
export function topicLine(chat) {
  const topic = textAt(chat, 'topic');
  return topic
    ? html`<p id="topic" class="topic" slot="header-actions" dir="auto" title=${topic}>${topic}</p>`
    : nothing;
}

/** Returns the whole topic and purpose for the info panel. @param {Chat} chat */
export const topicNotes = (chat) =>
  [...new Set([textAt(chat, 'topic'), textAt(chat, 'purpose')])]
    .filter(Boolean)
    .map((text) => html`<p class="note" dir="auto" .style=${'overflow-wrap: anywhere'}>${text}</p>`);
