// Tests the changelog's table of changed defaults against the previous version's binary.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settingsInTable } from '../../lib/changed_defaults.mjs';
import { parley } from '../../lib/cluster.mjs';
import { printedSettings } from '../../lib/settings.mjs';
import { version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');

test('the changelog names every setting that is retired or has another default', { skip }, () => {
  const [before, now] = [previous, parley].map((binary) => printedSettings(binary, 'defaults'));
  const changed = Object.keys(before).filter((name) => before[name] !== now[name]);
  assert.ok(changed.length > 0);
  const named = settingsInTable();
  assert.deepEqual(
    changed.filter((name) => !named.includes(name)),
    [],
  );
});
