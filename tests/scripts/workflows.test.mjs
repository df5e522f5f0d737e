// Checks that a pull request on GitHub runs every regular test file, and cannot skip the compatibility tests.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

const workflow = readFileSync('.github/workflows/check.yml', 'utf8');
const { PATH } = process.env;

/** @param {string[]} selections @param {string} [SDKS] */
const select = (selections, SDKS) =>
  execFileSync('scripts/tiers.mjs', selections, { encoding: 'utf8', env: { PATH, SDKS } }).trim().split('\n');

/** Returns the Node files that the Makefile runs for an area. @param {string} area */
function filesOf(area) {
  if (area === 'phone') return select(['phone']);
  if (area === 'web') return select(['area-web'], '');
  return area === 'server' || area === 'encryption' ? select([`area-${area}`]) : select(['sdk'], area);
}

test("the workflow's areas contain every regular test file", () => {
  const areas = workflow.match(/^ +area: \[(.*)\]$/m)?.[1].split(', ') ?? [];
  assert.deepEqual(
    areas,
    readFileSync('tests/long.mk', 'utf8')
      .match(/long-area-,(.*)\)/)?.[1]
      .split(' '),
  );
  const covered = areas.flatMap(filesOf);
  const missing = select(['all', 'phone']).filter((path) => !covered.includes(path));
  assert.deepEqual(missing, []);
});

test('a missing release skips its tests, but fails them in the workflow', () => {
  const REQUIRE_HISTORY = workflow.match(/^ +REQUIRE_HISTORY: (\S+)/m)?.[1];
  const PREVIOUS = '1'.repeat(40);
  for (const script of [
    "await import('./tests/live/previous.test.mjs')",
    `console.log((await import('./tests/lib/versions.mjs')).version('${PREVIOUS}').skip)`,
    `console.log((await import('./tests/sdk/lib/releases.mjs')).needs('${PREVIOUS}').skip)`,
  ]) {
    const run = (/** @type {NodeJS.ProcessEnv} */ env) =>
      spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8', env });
    const [skipped, failed] = [run({ PATH, PREVIOUS }), run({ PATH, PREVIOUS, REQUIRE_HISTORY })];
    assert.deepEqual([skipped.status === 0, failed.status === 0], [true, false], script);
    assert.match(skipped.stdout, /git fetch --unshallow/);
    assert.match(failed.stdout + failed.stderr, /Error: .*git fetch --unshallow/);
  }
});
