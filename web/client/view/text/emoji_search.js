// Searches the emoji data and applies skin tones. Does not use the DOM.

/**
 * An entry of emoji-picker-element-data. `version` is the Unicode Emoji version that introduced it.
 * @typedef {object} Emoji
 * @property {string} emoji
 * @property {string} annotation
 * @property {number} group
 * @property {number} version
 * @property {string[]} [shortcodes]
 * @property {string[]} [tags]
 * @property {{emoji: string, tone: number | number[]}[]} [skins]
 */

/**
 * Returns the emoji in the given skin tone, as a keyboard would type it. For that, it removes the variation selector
 * (U+FE0F) that the emoji data appends to some emoji that need none.
 * @param {Emoji} entry
 * @param {number} tone 1 to 5, or 0 for none.
 */
export const withTone = ({ emoji, skins }, tone) =>
  skins?.find((skin) => skin.tone === tone)?.emoji ?? emoji.replace(/^(\p{Emoji_Presentation})\ufe0f$/u, '$1');

/**
 * Returns the emoji that match the query. Every word of the query must start a word in the emoji's names, description
 * or tags. An exact name comes first, then the names that start with the query.
 * @param {Emoji[]} all
 * @param {string} query
 */
export function searchEmoji(all, query) {
  const words = query
    .toLowerCase()
    .split(/[\s_:]+/)
    .filter(Boolean);
  const name = words.join('_');
  /** @type {Emoji[][]} */
  const ranks = [[], [], [], []];
  for (const entry of all) {
    const { shortcodes = [], annotation, tags = [] } = entry;
    const has = (/** @type {string[]} */ texts) => {
      const text = ` ${texts.join(' ').toLowerCase().replaceAll('_', ' ')}`;
      return words.every((word) => text.includes(` ${word}`));
    };
    if (shortcodes.includes(name) || withTone(entry, 0) === name) ranks[0].push(entry);
    else if (shortcodes.some((code) => code.startsWith(name))) ranks[1].push(entry);
    else if (has([...shortcodes, annotation])) ranks[2].push(entry);
    else if (has([...shortcodes, annotation, ...tags])) ranks[3].push(entry);
  }
  return ranks.flat();
}
