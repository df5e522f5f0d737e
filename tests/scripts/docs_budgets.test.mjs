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

test('only the newest release counts in the changelog', () => {
  const long = 'word '.repeat(BUDGETS['CHANGELOG.md']);
  const problems = (newest, older) => budgetProblems([['CHANGELOG.md', `# Log\n## 2\n${newest}\n## 1\n${older}`]]);
  assert.equal(problems('short', long).length, 0);
  assert.equal(problems(`### Part\n${long}`, 'short').length, 1);
});

test('of the READMEs outside the manual, only the top-level one has a budget', () => {
  const words = BUDGETS['README.md'] + 1;
  assert.deepEqual(exceeded({ 'README.md': words, 'sdk/README': words }), ['README.md']);
});

test('a new folder of the manual needs a budget', () => {
  assert.deepEqual(exceeded({ 'docs/tutorials/a': 1 }), ['docs/tutorials']);
});
