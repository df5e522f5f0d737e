// Tests the word budgets of the docs' linter.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BUDGETS, budgetProblems } from '../../scripts/docs/budgets.mjs';

/** Returns the sections that are over budget, given the number of words in each page. */
function exceeded(counts) {
  const pages = Object.entries(counts).map(([path, words]) => [path, 'word \n'.repeat(words)]);
  return budgetProblems(pages).map((problem) => problem.split(':')[0]);
}

test('the pages of a section share its budget', () => {
  const full = { 'docs/a': BUDGETS.docs, 'docs/guides/a': BUDGETS['docs/guides'] };
  assert.deepEqual(exceeded(full), []);
  assert.deepEqual(exceeded({ ...full, 'docs/guides/b': 1 }), ['docs/guides']);
});

test('only the top-level README has a budget outside the manual', () => {
  const words = BUDGETS['README.md'] + 1;
  assert.deepEqual(exceeded({ 'README.md': words, 'sdk/README': words }), ['README.md']);
});

test('a new folder of the manual needs a budget', () => {
  assert.deepEqual(exceeded({ 'docs/tutorials/a': 1 }), ['docs/tutorials']);
});
