// Counts in the tables of texts/.

/**
 * Returns a function that formats a count with its noun, for a language that has a singular and a plural. The language's
 * rules decide: 0 is singular in French, and plural in Spanish.
 * @param {string} language
 * @returns {(n: number, one: string, other?: string) => string}
 */
export function counter(language) {
  const rules = new Intl.PluralRules(language);
  return (n, one, other = `${one}s`) => `${n.toLocaleString(language)} ${rules.select(n) === 'one' ? one : other}`;
}
