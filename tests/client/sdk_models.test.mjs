// The generated models and tables of the SDKs. These tests need no toolchain.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readTraits } from '../../scripts/generate/lib/request_traits.mjs';
import { generateSdkModels } from '../../scripts/generate/sdk-models.mjs';
import { generateSearchTables } from '../../scripts/generate/sdk-search.mjs';
import { generateRequestTraits } from '../../scripts/generate/sdk-traits.mjs';

test("the SDKs have the schema's models, and the server's search tables and request traits", () => {
  const files = { ...generateSdkModels(), ...generateSearchTables(), ...generateRequestTraits() };
  for (const [path, text] of Object.entries(files))
    assert.ok(
      readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8') === text,
      `${path} is out of date; run make generate`,
    );
});

test('the terminal client lists every request that has a client_msg_id', () => {
  const source = readFileSync(new URL('../../command/talk/chat/json_mode.c', import.meta.url), 'utf8');
  const listed = source.match(/(?<=return &r->)\w+(?=->client_msg_id)/g).map((member) => member.replace('_', '.'));
  assert.deepEqual(listed.sort(), readTraits('WITH_CLIENT_MSG_ID')[0].types);
});
