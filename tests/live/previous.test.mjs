// Checks the compatibility rules of proto/README.md ("Changing a field safely", "Versions") by comparing the source
// with that of the previous version.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingHistory } from '../lib/history.mjs';
import { numbers, previousCommit, schema } from '../lib/versions.mjs';

const previous = previousCommit();
const skip =
  !previous && missingHistory('this clone lacks the commit in tests/live/previous; run git fetch --unshallow --tags');

test('the schemas are compatible with the previous version', { skip }, () => {
  for (const file of ['client', 'mesh', 'store']) {
    const [then, now] = [schema(file, previous), schema(file)];
    assert.ok(then.size > 10, `${file}.proto: found only ${then.size} fields`);
    for (const [number, was] of then) {
      const is = now.get(number);
      assert.ok(is, `${file}.proto: ${number} (${was.name}) was removed but not reserved`);
      if (was.what === 'reserved' || is.what !== 'reserved')
        assert.equal(is.what, was.what, `${file}.proto: ${number} (${was.name})`);
      if (file === 'client' && is.what !== 'reserved')
        assert.equal(is.name, was.name, `${file}.proto: ${number} is the JSON key ${was.name}`);
    }
  }
});

test('the version numbers are compatible with the previous version', { skip }, () => {
  const [then, now] = [numbers(previous), numbers()];
  assert.ok(then.kinds.length > 10);
  const [gone, added] = [
    then.kinds.filter((kind) => !now.kinds.includes(kind)),
    now.kinds.filter((kind) => !then.kinds.includes(kind)),
  ];
  assert.deepEqual(gone, [], 'existing logs may still contain these entry types');
  assert.ok(
    added.length === 0 || now.level > then.level,
    `new log entry types (${added}) require a STORE_GROUP_LEVEL above ${now.level}`,
  );
  assert.ok(
    now.level >= then.level && now.format >= then.format && now.link >= then.link,
    'a version number decreased',
  );
  assert.ok(now.level <= then.level + 1, 'a release adds at most one level');
  assert.equal(now.level_min, then.level, 'STORE_GROUP_LEVEL_MIN must be the level of the previous version');
  assert.ok(
    now.link_min <= then.link,
    `LINK_VERSION_MIN is ${now.link_min}, but the previous version supports at most ${then.link}`,
  );
  assert.ok(
    now.format_min <= then.format,
    `STORE_FORMAT_MIN is ${now.format_min}, but the previous version writes ${then.format}`,
  );
});
