#!/usr/bin/env node
// Generates the models of the native SDKs from proto/client.proto and the edge's table of request types.
//
// usage: node scripts/generate/sdk-models.mjs
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { dartModels } from './lib/dart_models.mjs';
import { kotlinModels } from './lib/kotlin_models.mjs';
import { readModels } from './lib/sdk_models.mjs';
import { swiftModels } from './lib/swift_models.mjs';

/** Returns the content of each generated file, by its path in the repository. */
export function generateSdkModels() {
  const models = readModels();
  return {
    'sdk/dart/lib/src/models.g.dart': dartModels(models),
    'sdk/kotlin/src/Models.g.kt': kotlinModels(models),
    'sdk/swift/Sources/Parley/Models/Models.g.swift': swiftModels(models),
  };
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [path, text] of Object.entries(generateSdkModels()))
    writeFileSync(new URL(`../../${path}`, import.meta.url), text);
