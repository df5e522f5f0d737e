// Runs pytest in sdk/python, and reports each of its tests. Also runs each released Python SDK against this server.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { parley } from '../lib/cluster.mjs';
import { assertBackendCompatible, BACKENDS } from './lib/backends.mjs';
import { needs, oldBackends, releasesWith } from './lib/releases.mjs';

test('the Python SDK passes pytest', async (t) => {
  const command = '. scripts/toolchains.sh && cd sdk/python && exec "$SDK_PYTHON" -m pytest -q -rpfEs --color=no';
  const env = { ...process.env, PARLEY: resolve(parley) };
  const { status, stdout, stderr } = spawnSync('bash', ['-c', command], { env, encoding: 'utf8', maxBuffer: 2 ** 28 });
  assert.notEqual(status, 127, 'pytest is not installed; run scripts/deps.sh python');
  for (const [line, result, name] of stdout.matchAll(/^(PASSED|FAILED|ERROR|SKIPPED) (\S.*)/gm))
    await t.test(name, { skip: result === 'SKIPPED' && line }, () => assert.equal(result, 'PASSED', line));
  assert.equal(status, 0, stdout.replace(/^PASSED .*\n/gm, '') + stderr);
});

for (const [release, commit] of releasesWith('backend'))
  test(`the Python SDK of ${release} works with this server`, needs(commit), (t) =>
    assertBackendCompatible(t, BACKENDS.python(oldBackends(commit))),
  );
