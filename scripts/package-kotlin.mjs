#!/usr/bin/env node
// Builds the Kotlin SDK's jar, and puts it with its POM into a Maven repository.
//
// usage: package-kotlin.mjs REPOSITORY
//
// JARS  the folder with okhttp.jar (3.x), okio.jar, gson.jar and sqlite-jdbc.jar (default: /usr/share/java)
import { hasKotlin, install } from './lib/kotlin_build.mjs';

const [repository, ...rest] = process.argv.slice(2);
if (!repository || repository.startsWith('-') || rest.length > 0) {
  console.error('usage: package-kotlin.mjs REPOSITORY');
  process.exit(2);
}
if (!hasKotlin) {
  console.error('kotlinc or a library is not installed; see sdk/kotlin/README.md');
  process.exit(1);
}
console.log(install(repository));
