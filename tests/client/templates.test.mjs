// Checks the HTML templates of the web app and the console. It is in this folder because it needs TypeScript's parser.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import ts from 'typescript';

const web = new URL('../../web/', import.meta.url);

// Returns the text of a file's template literals, without the `${…}` expressions.
function templateTexts(file) {
  const texts = [];
  const visit = (node) => {
    if (ts.isTemplateLiteralToken(node)) texts.push(node.text);
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, readFileSync(new URL(file, web), 'utf8'), ts.ScriptTarget.Latest));
  return texts;
}

// Inside a template, a comment is not a comment: its words become text or attributes on the page.
test('no template contains a JavaScript comment', () => {
  const files = readdirSync(web, { recursive: true }).filter((file) => /^(app|console)\/.*\.js$/.test(file));
  assert.ok(files.includes('app/form.js'));
  const hasComment = (file) => templateTexts(file).some((text) => /(^|\s)(\/\/|\/\*) /.test(text));
  assert.deepEqual(files.filter(hasComment), []);
});
