// Runs the tests of the Python SDK, and the previous release's SDK against this server. The importer's tests are in
// python_importer*.test.mjs, so that they run in parallel.
import { test } from 'node:test';
import { assertBackendCompatible, BACKENDS } from './lib/backends.mjs';
import { assertPytestPasses } from './lib/pytest.mjs';
import { needs, oldBackends, PREVIOUS } from './lib/releases.mjs';

test('the Python SDK passes pytest', (t) => assertPytestPasses(t, '--ignore=tests/importer'));

const { release, commit } = PREVIOUS;
test(`the Python SDK of ${release} works with this server`, needs(commit), (t) =>
  assertBackendCompatible(t, BACKENDS.python(oldBackends(commit))),
);
