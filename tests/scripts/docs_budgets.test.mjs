// Tests how the word budgets count. lint.test.mjs tests when an exceeded budget fails.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exceededBudgets, MANUAL_WORDS, README_WORDS } from '../../scripts/docs/budgets.mjs';

/** Returns the names of the exceeded budgets, given the number of words in each page. */
function exceeded(counts) {
  const pages = Object.entries(counts).map(([path, words]) => [path, 'word \n'.repeat(words).trim()]);
  return Object.entries(exceededBudgets(pages)).flatMap(([name, message]) => (message ? name : []));
}

test('the pages of all folders of the manual share one budget', () => {
  const full = { 'docs/a': 1, 'docs/guides/a': MANUAL_WORDS - 1 };
  assert.deepEqual(exceeded(full), []);
  assert.deepEqual(exceeded({ ...full, 'docs/tutorials/a': 1 }), ['manual']);
});

test('of the pages outside the manual, only the top-level README has a budget', () => {
  const long = MANUAL_WORDS + 1;
  assert.deepEqual(exceeded({ 'README.md': README_WORDS, 'CHANGELOG.md': long, 'sdk/README.md': long }), []);
  assert.deepEqual(exceeded({ 'README.md': README_WORDS + 1 }), ['readme']);
});
