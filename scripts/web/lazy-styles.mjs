// Finds the CSS rules that the first load of the elements cannot match, so that its lazy parts can carry them.

const RULE = /([^{}]+)\{[^{}]*\}/g; // an innermost rule, also inside a query

/**
 * Returns a test of whether the code can give an element a class or an ID. The name must be a word of a string, or
 * start or end with a part that is joined to a value, as in `hue-${n}`.
 * @param {string} code Minified, so that few identifiers look like such words.
 * @returns {(name: string) => boolean}
 */
export function namesIn(code) {
  const words = new Set(code.match(/(?<=["'`\s=}])[\w-]+(?=["'`\s>$])/g));
  const starts = [...words].filter((word) => /\w-$/.test(word));
  const ends = [...words].filter((word) => /^-\w/.test(word));
  return (name) =>
    words.has(name) || starts.some((start) => name.startsWith(start)) || ends.some((end) => name.endsWith(end));
}

/**
 * Returns the classes and IDs that each selector of a list requires. Those in :not(), :is() and the like are ignored.
 * @param {string} list
 * @returns {string[][]}
 */
function requiredNames(list) {
  const shorter = list.replace(/\([^()]*\)|\[[^\]]*\]/g, '');
  if (shorter !== list) return requiredNames(shorter);
  return list.split(',').map((selector) => selector.match(/(?<=[.#])[a-z][\w-]*/gi) ?? []);
}

/**
 * Replaces each rule that cannot match with a form feed, as elements/styles.js expects.
 * @param {string} css Minified.
 * @param {(name: string) => boolean} isNamed Tests the code of the first load.
 * @returns {{css: string, removed: {rule: string, names: string[]}[]}} Code with one of `names` may need the rule.
 */
export function splitStyles(css, isNamed) {
  const removed = [];
  const kept = css.replace(RULE, (rule, list) => {
    const missing = requiredNames(list).map((names) => names.filter((name) => !isNamed(name)));
    if (missing.some(({ length }) => length === 0)) return rule;
    removed.push({ rule, names: missing.flat() });
    return '\f';
  });
  return { css: kept, removed };
}
