#!/usr/bin/env node
// Builds the Kotlin SDK's jar with Maven, and puts it with its POM into a Maven repository. Prints the jar's path.
// With --encryption, it does the same for parley-encryption.
//
// usage: package-kotlin.mjs [--encryption] REPOSITORY
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build, buildEncryption, ENCRYPTION_POM, POM } from './lib/kotlin_build.mjs';

const withEncryption = process.argv[2] === '--encryption';
const [repository, ...rest] = process.argv.slice(withEncryption ? 3 : 2);
if (!repository || repository.startsWith('-') || rest.length > 0) {
  console.error('usage: package-kotlin.mjs [--encryption] REPOSITORY');
  process.exit(2);
}

/** @param {string} artifact @param {string} jar @param {string} pom */
function install(artifact, jar, pom) {
  const version = pom.match(/<version>(.*?)</)[1];
  const stem = join(repository, 'parley', artifact, version, `${artifact}-${version}`);
  cpSync(jar, `${stem}.jar`);
  writeFileSync(`${stem}.pom`, pom);
  console.log(`${stem}.jar`);
}

try {
  install('parley', join(build(), 'target/parley.jar'), POM);
  if (withEncryption) install('parley-encryption', buildEncryption(), ENCRYPTION_POM);
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
