// Tests the order in which the Makefile builds the binary and the web app, with dry runs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { tempDir } from '../lib/cluster.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

// Returns the commands that link the binary or build the web app, in order.
function steps(...goals) {
  const build = tempDir('make-graph');
  const args = ['--dry-run', '--always-make', '-j1', `B=${build}`, ...goals];
  const options = { cwd: root, encoding: 'utf8', maxBuffer: 1 << 26, env: { ...process.env, MAKEFLAGS: '' } };
  return execFileSync('make', args, options)
    .split('\n')
    .flatMap((line) =>
      line === 'scripts/web/page.sh' ? 'web app' : line.includes(`-o ${build}/parley `) ? 'binary' : [],
    );
}

test('goals that share the web app build it once, because concurrent builds break each other', () => {
  assert.deepEqual(steps('all', 'build-web', 'build-client'), ['binary', 'web app']);
});

test('make builds the binary before the web app, which fails without npm', () => {
  assert.deepEqual(steps(), ['binary', 'web app']);
  assert.deepEqual(steps('page', 'all'), ['binary', 'web app']);
});

test('make page needs no compiler', () => {
  assert.deepEqual(steps('page'), ['web app']);
});
