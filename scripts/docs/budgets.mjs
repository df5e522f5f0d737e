// The word budgets that keep the README and the manual short.

export const README_WORDS = 600;
export const MANUAL_WORDS = 185_000; // all pages under docs/

/**
 * Returns a message for each exceeded budget. Words are counted as by `wc -w`.
 * @param {[path: string, text: string][]} pages
 * @returns {{readme?: string, manual?: string}}
 */
export function exceededBudgets(pages) {
  /** @param {string} prefix @param {number} budget */
  function check(prefix, budget) {
    const texts = pages.filter(([path]) => path.startsWith(prefix)).map(([, text]) => text);
    const words = texts.join('\n').match(/\S+/g)?.length ?? 0;
    return words > budget ? `${prefix}: has ${words} words; shorten it to ${budget}` : undefined;
  }
  return { readme: check('README.md', README_WORDS), manual: check('docs/', MANUAL_WORDS) };
}
