// Runs the SQLite example of ../storage.test.mjs, which is skipped on a Node version without SQLite.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const installed = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/nodejs/bin/node');
const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
const run = (node, ...args) => spawnSync(node, args, { env, encoding: 'utf8', timeout: 120_000 });
const node = [process.execPath, installed].find((path) => run(path, '-e', 'require("node:sqlite")').status === 0);
const skip = !node && 'no Node with SQLite; `scripts/deps.sh long` installs one with micromamba';

test('the SQLite example runs on a Node version that has SQLite', { skip }, () => {
  const file = fileURLToPath(new URL('../storage.test.mjs', import.meta.url));
  const { status, stdout, stderr } = run(node, '--test-reporter=tap', '--test-name-pattern=SQLite', file);
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^ok \d+ - the SQLite storage in the README works$/m);
});
