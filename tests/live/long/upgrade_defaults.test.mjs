// Compares the defaults with those of the previous version's binary.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parley } from '../../lib/cluster.mjs';
import { printedSettings } from '../../lib/settings.mjs';
import { version } from '../../lib/versions.mjs';

const { binary: previous, skip } = version('previous');

test("the changelog's newest release names every setting that is retired or has another default", { skip }, () => {
  const [before, now] = [previous, parley].map((binary) => printedSettings(binary, 'defaults'));
  assert.ok('edge.port' in before);
  const [, newest] = readFileSync('CHANGELOG.md', 'utf8').split(/^## /m);
  const unnamed = Object.keys(before).filter((name) => before[name] !== now[name] && !newest.includes(`\`${name}`));
  assert.deepEqual(unnamed, []);
});
