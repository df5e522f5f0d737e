// Searches a chat's history page by page, for the messages that the device has not stored.
import { ParleyError } from './errors.js';
import { Search } from './search.js';

const PAGES = 10; // pages scanned per searchOlder() call
const PAGE = 200; // messages per scanned page

/**
 * Fetches pages until one of them has a match.
 * @param {(options: import('./index.js').HistoryOptions) => Promise<import('./index.js').History>} page
 * @param {string} words
 * @param {number} [before] The seq below which the search starts.
 * @param {Set<number>} [skipped] The seqs of matches to omit.
 * @returns {Promise<import('./index.js').Older>}
 */
export async function searchPages(page, words, before, skipped) {
  let edge = before;
  for (let i = 1; ; i++) {
    const { messages, hasMore } = await page({ before: edge, limit: PAGE });
    if (messages.length === 0 && hasMore)
      throw new ParleyError({ name: 'offline', message: 'the server did not respond' });
    const search = new Search();
    for (const message of messages) if (message.kind === 'text' && !skipped?.has(message.seq)) search.put(message);
    const found = new Set(search.find(words, { limit: PAGE }).map(({ seq }) => seq));
    edge = messages[0]?.seq ?? 0;
    if (found.size > 0 || !hasMore || i === PAGES) {
      return {
        messages: messages.filter(({ seq }) => found.has(seq)).reverse(),
        before: edge,
        beforeMs: messages[0]?.tsMs ?? 0,
        hasMore,
      };
    }
  }
}
