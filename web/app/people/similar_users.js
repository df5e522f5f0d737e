// "Did you mean" suggestions for a mistyped user ID.

/** @typedef {import('../../client/view/names.js').Names} Names */

const DISTANCE_MAX = 2; // maximum edit distance; 1 for IDs of up to SHORT characters
const SHORT = 4;

/**
 * Returns the edit distance, counting insertions, deletions, substitutions and adjacent transpositions.
 * @param {string} a
 * @param {string} b
 */
export function editDistance(a, b) {
  let before = /** @type {number[]} */ ([]);
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      next[j] = Math.min(row[j] + 1, next[j - 1] + 1, row[j - 1] + Number(a[i - 1] !== b[j - 1]));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        next[j] = Math.min(next[j], before[j - 2] + 1);
    }
    [before, row] = [row, next];
  }
  return row[b.length];
}

/**
 * Returns the users whose ID, name or a word of the name is similar to `text`, closest first.
 * @param {Names} names
 * @param {string} text
 * @returns {string[]}
 */
export function similarUsers(names, text) {
  const word = text.toLowerCase();
  const max = word.length <= SHORT ? 1 : DISTANCE_MAX;
  const place = (/** @type {string} */ user) => {
    const all = [user, names.of(user), names.publicOf(user)].flatMap((name) => [name, ...name.split(' ')]);
    return Math.min(
      ...all
        .filter((one) => Math.abs(one.length - word.length) <= max)
        .map((one) => editDistance(one.toLowerCase(), word)),
      max + 1,
    );
  };
  const found = names.users.map((user) => ({ user, at: place(user) })).filter(({ at }) => at <= max);
  return found.sort((a, b) => a.at - b.at).map(({ user }) => user);
}
