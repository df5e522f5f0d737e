// Searches the known users by name. The elements do not need it in their first download.
import { END, findTerm, fold, termsOf } from '../matching.js';

/**
 * Returns the users that match `text`, ignoring case and accents. A user matches if each word of `text` is the start of
 * a word in the user's name or ID. The exact ID comes first, then IDs and names that equal the text, then names that
 * start with the text, then the rest.
 * @param {import('./names.js').Names} names
 * @param {string} text
 * @param {string[]} [users] The candidates.
 * @returns {string[]}
 */
export function findUsers(names, text, users = names.users) {
  const query = fold(text.replace(/^@/, ''));
  const terms = termsOf(query);
  const place = (/** @type {string} */ user) => {
    if (user === text) return 0;
    const all = [user, names.of(user), names.publicOf(user)].map(fold);
    if (all.includes(query)) return 1;
    if (all.some((name) => name.startsWith(query))) return 2;
    return terms.length > 0 && terms.every((term) => findTerm(all.join(END), term)) ? 3 : -1;
  };
  const found = users.map((user) => ({ user, at: place(user), name: names.of(user) })).filter(({ at }) => at >= 0);
  return found.sort((a, b) => a.at - b.at || a.name.localeCompare(b.name)).map(({ user }) => user);
}
