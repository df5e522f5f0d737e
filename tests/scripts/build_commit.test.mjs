// Tests that an incremental build reports the current commit.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

test('main.c is recompiled when the commit changes, and only then', (t) => {
  const build = mkdtempSync(join(tmpdir(), 'parley-commit-'));
  t.after(() => rmSync(build, { recursive: true }));
  const object = join(build, 'command/main.o');
  const make = (commit) => {
    const args = ['-s', '-C', root, 'MODE=release', 'LTO=', `B=${build}`, `GIT_COMMIT=${commit}`, object];
    execFileSync('make', args, { env: { ...process.env, MAKEFLAGS: '' } });
    assert.ok(readFileSync(object).includes(`(commit ${commit})`), `the object does not name ${commit}`);
    return statSync(object).mtimeMs;
  };
  make('aaaa1111');
  assert.equal(make('bbbb2222'), make('bbbb2222'));
});
