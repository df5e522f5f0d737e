// The word budgets that keep the README and the manual short.
import { dirname } from 'node:path';

/** The most words in a page, or in all pages directly in a folder. @type {Record<string, number>} */
export const BUDGETS = {
  'README.md': 600,
  'CHANGELOG.md': 4_700, // only its newest release
  docs: 4_400,
  'docs/guides': 36_250,
  'docs/clients': 19_550,
  'docs/operations': 44_220,
  'docs/reference': 41_800,
  'docs/internals': 34_200,
};

/**
 * Returns a message for each exceeded budget. Words are counted as by `wc -w`.
 * An unlisted folder of docs/ has a budget of 0.
 * @param {[path: string, text: string][]} pages
 */
export function budgetProblems(pages) {
  /** @type {Map<string, number>} */
  const totals = new Map();
  for (const [path, text] of pages) {
    const isManual = path.startsWith('docs/');
    if (!isManual && !(path in BUDGETS)) continue;
    const section = isManual ? dirname(path) : path;
    const counted = path === 'CHANGELOG.md' ? text.split(/^(?=## )/m)[1] : text;
    totals.set(section, (totals.get(section) ?? 0) + (counted.match(/\S+/g)?.length ?? 0));
  }
  return [...totals].flatMap(([section, words]) => {
    const budget = BUDGETS[section] ?? 0;
    if (words <= budget) return [];
    return `${section}: has ${words} words; shorten it to ${budget}, or raise its budget in scripts/docs/budgets.mjs`;
  });
}
