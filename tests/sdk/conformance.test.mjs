// Plays every scenario of sdk/conformance against each SDK.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { Driver } from '../../sdk/conformance/runner/driver.mjs';
import { mismatches } from '../../sdk/conformance/runner/match.mjs';
import { loadScenarios, play } from '../../sdk/conformance/runner/scenarios.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { nativeScenarios } from './lib/native_scenarios.mjs';
import { phoneScenarios } from './lib/phone_scenarios.mjs';

const COMPLETE = ['javascript', 'dart', 'kotlin', 'swift']; // these drivers must have every capability

for (const [sdk, build] of Object.entries(DRIVERS)) {
  test(`the ${sdk} SDK passes every scenario`, async (t) => {
    const command = await build();
    const scenarios = [...loadScenarios(), ...phoneScenarios(sdk), ...nativeScenarios(sdk)];
    const driver = new Driver(command);
    try {
      for (const scenario of scenarios)
        await t.test(scenario.name, async (t) => {
          const missing = await play(driver, scenario);
          if (COMPLETE.includes(sdk)) assert.deepEqual(missing, []);
          if (missing.length > 0) t.skip(`needs ${missing}`);
        });
    } finally {
      driver.close();
    }
  });
}

test('the offline JavaScript client also passes the scenarios that need no capability', async (t) => {
  const driver = new Driver(DRIVERS.javascript());
  t.after(() => driver.close());
  for (const { name, steps } of loadScenarios()) {
    if (steps.some(({ needs, call }) => needs || call === 'send_before_sync')) continue;
    await t.test(name, () => play(driver, { name, steps: [{ needs: ['changes'] }, ...steps] }));
  }
});

test('a pattern ignores extra fields, but not extra elements or other values', () => {
  assert.deepEqual(mismatches({ a: 0, b: [], c: ['$x', '$x'] }, { c: [1, 1], d: 2 }), []);
  const different = [
    [{ a: 1 }, {}],
    [{ a: '' }, { a: 'text' }],
    [{ a: [] }, { a: [{}] }],
    [{ a: '$x' }, {}],
    [{ a: ['$x', '$x'] }, { a: [1, 2] }],
    [{ a: '$token2' }, { a: 'never issued' }],
  ];
  for (const [pattern, actual] of different) assert.equal(mismatches(pattern, actual).length, 1);
});

test('the exit status of the runner reports a pass, a failure or a usage error', () => {
  const status = (only, command) =>
    spawnSync(process.execPath, ['sdk/conformance/run.mjs', '--only', only, ...command]).status;
  assert.equal(status('4200', DRIVERS.javascript()), 0);
  assert.equal(status('4200', ['sh', '-c', 'while read -r line; do echo []; done']), 1);
  assert.equal(status('4200', ['./no-such-driver']), 1);
  assert.equal(status('no such scenario', DRIVERS.javascript()), 2);
});
