// Tests the documentation that the tarball and the Debian package contain.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

test('the packaged documentation has no dead link', (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'parley-docs-'));
  t.after(() => rmSync(dir, { recursive: true }));
  execFileSync('packaging/copy-docs.sh', [dir]);
  const pages = execFileSync('find', [dir, '-name', '*.md'], { encoding: 'utf8' }).trim().split('\n');
  assert.ok(pages.includes(join(dir, 'README.md')));
  const dead = pages.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(/(?:\]\(|<img src=")(?!\w+:)([^\s"#)]+)/g)]
      .filter(([, target]) => !existsSync(join(dirname(page), target)))
      .map(([, target]) => `${page}: ${target}`),
  );
  assert.deepEqual(dead, []);
});
