#!/usr/bin/env node
// Builds the Kotlin SDK's jar with Maven, and puts it with its POM into a Maven repository. Prints the jar's path.
//
// usage: package-kotlin.mjs REPOSITORY
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, POM } from './lib/kotlin_build.mjs';

const [repository, ...rest] = process.argv.slice(2);
if (!repository || repository.startsWith('-') || rest.length > 0) {
  console.error('usage: package-kotlin.mjs REPOSITORY');
  process.exit(2);
}
const version = POM.match(/<version>(.*?)</)[1];
const stem = join(repository, 'parley/parley', version, `parley-${version}`);
try {
  cpSync(join(build(), 'target/parley.jar'), `${stem}.jar`);
  writeFileSync(`${stem}.pom`, POM);
  console.log(`${stem}.jar`);
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
