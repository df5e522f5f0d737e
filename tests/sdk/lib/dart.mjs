// Compiles the programs of the Dart SDK.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

export const DART_SDK = fileURLToPath(new URL('../../../sdk/dart', import.meta.url));
export const DART_ENCRYPTION = `${DART_SDK}_encryption`;
const OUTPUT = fileURLToPath(new URL('../../../build/sdk/dart', import.meta.url));
const CACHE = process.env.XDG_CACHE_HOME || join(homedir(), '.cache'); // where scripts/deps.sh installs Dart

/** The path of the `dart` command, if it is installed. */
export const dart = [...(process.env.PATH ?? '').split(delimiter), join(CACHE, 'parley/dart-sdk/bin')]
  .map((folder) => join(folder, 'dart'))
  .find((path) => existsSync(path));

/** @param {string} folder @returns {string[]} */
const sourcesIn = (folder) =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    return entry.isDirectory() ? sourcesIn(path) : path.endsWith('.dart') ? [readFileSync(path, 'utf8')] : [];
  });

/**
 * Returns the command that runs a program of the package, and compiles it unless its sources are unchanged.
 * @param {string} program A path in the package.
 * @param {string} [root] The package, or a copy of it.
 * @param {string} [encryption] The package `parley_encryption`, or a copy of it.
 */
export function compiled(program, root = DART_SDK, encryption = DART_ENCRYPTION) {
  if (!dart) throw new Error('Dart is not installed; run scripts/deps.sh dart, or set SDKS to test other SDKs');
  const inputs = [program, execFileSync(dart, ['--version']), ...sourcesIn(root), ...sourcesIn(encryption)];
  const kernel = join(OUTPUT, `${createHash('sha256').update(inputs.join('\0')).digest('hex').slice(0, 16)}.dill`);
  if (!existsSync(kernel)) {
    const [partial, config] = [`${kernel}.${process.pid}`, `${kernel}.${process.pid}.json`];
    const languageVersion = readFileSync(join(root, 'pubspec.yaml'), 'utf8').match(/sdk: \^(\d+\.\d+)/)[1];
    const packages = Object.entries({ parley: root, parley_encryption: encryption }).map(([name, folder]) => ({
      name,
      rootUri: pathToFileURL(folder),
      packageUri: 'lib/',
      languageVersion,
    }));
    mkdirSync(OUTPUT, { recursive: true });
    writeFileSync(config, JSON.stringify({ configVersion: 2, packages }));
    const options = ['--no-link-platform', `--packages=${config}`, '-o', partial];
    execFileSync(dart, ['--suppress-analytics', 'compile', 'kernel', ...options, resolve(root, program)], {
      encoding: 'utf8',
    });
    renameSync(partial, kernel);
    rmSync(config);
  }
  return [dart, kernel];
}

/** Returns the command of the conformance driver. */
export const driver = (root = DART_SDK) => compiled('test/driver.dart', root);

/** Returns the command of the live driver with the native library. */
export const encryptionDriver = (root = DART_SDK) =>
  compiled(`${root}_encryption/test/driver.dart`, root, `${root}_encryption`);
