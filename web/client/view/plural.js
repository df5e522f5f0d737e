// Counts in the tables of texts/.
import { intl } from './runtime.js';

/**
 * Returns a function that formats a count with its noun, for a language that has a singular and a plural. The language's
 * rules decide: 0 is singular in French, and plural in Spanish.
 * @param {string} language
 * @returns {(n: number, one: string, other?: string) => string}
 */
export function counter(language) {
  return (n, one, other = `${one}s`) => {
    const form = new intl.PluralRules(language).select(n);
    return `${n.toLocaleString(language)} ${form === 'one' ? one : other}`;
  };
}
