// Checks mesh/msg/level_table.c against what mesh.proto has gained since the previous release.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { missingHistory } from '../lib/history.mjs';
import { previousCommit, schema } from '../lib/versions.mjs';

const previous = previousCommit();
const skip = !previous && missingHistory('this clone lacks the commit in tests/live/previous');
const ownerOf = (key) => key.split(' ')[0];
const ruleName = (message, field) => `${message.replace(/(?<=[a-z\d])[A-Z]/g, '_$&').toLowerCase()}.${field}`;

// Returns the rules that the new fields of existing messages need. A new enum value needs one in each such field.
function neededRules(before, now) {
  const existed = new Set([...before.keys()].map(ownerOf));
  const items = [...now].filter(([key, { what }]) => existed.has(ownerOf(key)) && what !== 'reserved');
  const grownEnums = items.filter(([key, { what }]) => what === '' && !before.has(key)).map(([key]) => ownerOf(key));
  return items
    .filter(([key, { what }]) => what !== '' && (!before.has(key) || grownEnums.includes(what.split(' ').at(-1))))
    .map(([key, { name }]) => ruleName(ownerOf(key), name));
}

function rulesOf(source) {
  const rows = source.replace(/\/\*.*?\*\//gs, '').matchAll(/&mesh__(\w+)__descriptor,\s*"(\w+)"/g);
  return [...rows].map(([, message, field]) => `${message}.${field}`);
}

test('the table has a rule for each new field, and for no other', { skip }, () => {
  const rules = rulesOf(readFileSync('mesh/msg/level_table.c', 'utf8'));
  assert.deepEqual(new Set(rules), new Set(neededRules(schema('mesh', previous), schema('mesh'))));
});

test('a new field, kind of message and enum value each need a rule', () => {
  const now = schema('mesh');
  const isNew = ([key, { name }]) =>
    ownerOf(key) === 'ChatClear' ||
    ['Msg chat_clear', 'CardSet large_avatar', 'ScanTarget SCAN_LISTED'].includes(`${ownerOf(key)} ${name}`);
  const before = new Map([...now].filter((item) => !isNew(item)));
  const table = `{ &mesh__msg__descriptor, "chat_clear", 16 }, /* { &mesh__send__descriptor, "poll", 16 }, */
    { &mesh__card_set__descriptor, "large_avatar", 16 }, { &mesh__directory_scan__descriptor, "target", 16 },`;
  assert.deepEqual(new Set(neededRules(before, now)), new Set(rulesOf(table)));
});
