// Checks that the generated settings and command references, and the capacity plans, match the binary.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { generateBlocks, PAGE, pageWith } from '../../scripts/generate/capacity.mjs';
import { generateDocs } from '../../scripts/generate/docs.mjs';
import { parseProto } from '../../scripts/generate/lib/proto_reader.mjs';
import { parley } from '../lib/cluster.mjs';

const pages = generateDocs(parley);

test('the settings and command references are up to date', () => {
  for (const [path, text] of pages)
    assert.equal(readFileSync(path, 'utf8'), text, `${path} is out of date; run make generate`);
});

test('the capacity plans are up to date', () => {
  assert.equal(
    readFileSync(PAGE, 'utf8'),
    pageWith(generateBlocks(parley)),
    `${PAGE} is out of date; run make generate`,
  );
});

test('the settings reference has a described row for every setting', () => {
  const settings = execFileSync(parley, ['config', 'defaults'], { encoding: 'utf8' }).match(/^ +\w+ = /gm);
  const rows = [...pages.values()].join('').match(/^\| `\w+\.\w+` \| `.+` \| .+ \|$/gm);
  assert.equal(rows.length, settings.length);
});

test('the request reference has a row for every request of the protocol', () => {
  const { members } = parseProto(readFileSync('proto/client.proto', 'utf8')).find(({ name }) => name === 'Request');
  const types = members.filter(({ type }) => /^[A-Z]/.test(type)).map(({ name }) => name.replace('_', '.'));
  const rows = readFileSync('docs/reference/requests.md', 'utf8').match(/(?<=^\| `)[\w.]+(?=` \| [A-Z])/gm);
  assert.deepEqual(rows.sort(), types.sort());
});
