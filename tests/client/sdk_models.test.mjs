// The generated models of the native SDKs. These tests need no toolchain.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { generateSdkModels } from '../../scripts/generate/sdk-models.mjs';

test('the models of the native SDKs match the schema', () => {
  for (const [path, text] of Object.entries(generateSdkModels()))
    assert.ok(
      readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8') === text,
      `${path} is out of date; run make generate`,
    );
});
