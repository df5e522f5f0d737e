// The generated models of the native SDKs. These tests need no toolchain.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { generateSdkModels } from '../../scripts/generate/sdk-models.mjs';
import { generateSearchTables } from '../../scripts/generate/sdk-search.mjs';

test("the native SDKs have the schema's models and the server's search tables", () => {
  for (const [path, text] of Object.entries({ ...generateSdkModels(), ...generateSearchTables() }))
    assert.ok(
      readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8') === text,
      `${path} is out of date; run make generate`,
    );
});
