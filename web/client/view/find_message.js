import { ParleyError } from '../errors.js';

/**
 * Returns the last message of a page that matches. Throws `offline` if there is none, but the server may have one.
 * @param {import('../index.js').History} page
 * @param {(message: import('../index.js').Message) => boolean} matches
 */
export function findMessage({ messages, fallback }, matches) {
  const found = messages.findLast(matches);
  if (!found && fallback) throw new ParleyError({ name: 'offline' });
  return found;
}
