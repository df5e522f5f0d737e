// The phone guides show excerpts of the example apps, which the tests of the native SDKs compile.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const PAGES = [
  { page: 'docs/clients/android.md', language: 'kotlin', app: 'examples/android' },
  { page: 'docs/clients/ios.md', language: 'swift', app: 'examples/ios' },
  { page: 'docs/clients/flutter.md', language: 'dart', app: 'examples/flutter/app' },
  { page: 'docs/clients/phone-encryption.md', language: 'dart', app: 'examples/flutter/app' },
];

/** @param {string} path */
const readUnindented = (path) => readFileSync(path, 'utf8').replace(/^ +/gm, '');

for (const { page, language, app } of PAGES) {
  test(`the code of ${page} is part of ${app}`, () => {
    const files = readdirSync(app).map((name) => readUnindented(join(app, name)));
    const [, ...blocks] = readUnindented(page).split(`\`\`\`${language}\n`);
    const excerpts = blocks.map((block) => block.split('\n```')[0]);
    const outdated = excerpts.filter((excerpt) => !files.some((file) => file.includes(excerpt)));
    assert.ok(excerpts.length > 0);
    assert.deepEqual(outdated, []);
  });
}
