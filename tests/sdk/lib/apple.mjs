// Checks on Linux what can be known about Swift code for iOS without Xcode.
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { REPOSITORY, SWIFT } from './swift.mjs';

const SDK = join(REPOSITORY, 'sdk/swift/Sources');
export const BINDING = join(REPOSITORY, 'sdk/swift_encryption/Sources/ParleyEncryption/NativeCrypto.swift');
/** The files of tests/sdk/apple. Each follows those that it imports. */
const STUBS = 'Platform Combine UIKit SwiftUI Network BackgroundTasks UserNotifications Security'.split(' ');
/** The modules of Swift for Linux. They declare which version of iOS has each of their symbols. */
const LIBRARIES = ['Swift', '_Concurrency', '_StringProcessing', 'Dispatch'].concat(
  ['', 'Essentials', 'Networking', 'Internationalization'].map((part) => `Foundation${part}`),
);

/** @param {string[]} args */
const swift = (...args) => promisify(execFile)(SWIFT[0], [...SWIFT.slice(1), ...args]).then(({ stdout }) => stdout);

/** @param {string} folder @returns {string[]} */
const filesIn = (folder) =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(folder, entry.name)) : [join(folder, entry.name)],
  );

export const sdkFiles = () => filesIn(join(SDK, 'Parley')).filter((file) => file.endsWith('.swift'));

/**
 * Compiles the SDK, its encryption package as if the library were linked, and an app, against stubs of Apple's
 * frameworks. Warnings are errors.
 * @param {string[]} appFiles
 * @param {string} folder For the output.
 * @returns {Promise<Map<string, string>>} For each file name, the index of the symbols that the file uses.
 */
export async function compileForIos(appFiles, folder) {
  const index = join(folder, 'index');
  /** @param {string} name @param {string[]} args */
  const compile = (name, ...args) =>
    swift(
      ...['-frontend', ...args, '-parse-as-library', '-swift-version', '6', '-warnings-as-errors'],
      ...['-I', folder, '-I', join(SDK, 'ParleyLinux'), '-module-name', name, '-package-name', name],
      ...['-I', join(REPOSITORY, 'sdk/crypto/include')],
    );
  /** @param {string} name @param {string[]} args */
  const emit = (name, ...args) => compile(name, '-emit-module', '-o', join(folder, `${name}.swiftmodule`), ...args);
  /** @param {string} name @param {string[]} files */
  const check = (name, files) => {
    const inputs = files.flatMap((file) => ['-primary-file', file, '-index-unit-output-path', `${file}.o`]);
    return compile(name, '-typecheck', '-index-store-path', index, ...inputs);
  };
  for (const name of STUBS) await emit(name, join(REPOSITORY, `tests/sdk/apple/${name}.swift`));
  await emit('Parley', '-experimental-skip-non-inlinable-function-bodies', ...sdkFiles());
  await emit('ParleyEncryption', BINDING);
  await check('ParleyEncryption', [BINDING]);
  await emit('Guide', ...appFiles); // a type check alone does not find data races
  await check('Guide', appFiles);
  await check('Parley', sdkFiles());
  const records = filesIn(index).flatMap((path) => {
    const name = path.match(/\/records\/.*\/(.+\.swift)-\w+$/)?.[1];
    return name ? [[name, readFileSync(path, 'latin1')]] : [];
  });
  return new Map(records);
}

/**
 * Lists the public symbols of Swift and Foundation.
 * @param {string} folder For the output.
 * @returns {Promise<{id: string, name: string, needsNewerIos: boolean}[]>}
 */
export async function librarySymbols(folder) {
  const output = join(folder, 'symbols');
  mkdirSync(output);
  const { triple } = JSON.parse(await swift('-print-target-info')).target;
  const options = ['-target', triple, '-output-dir', output, '-skip-synthesized-members'];
  for (const name of LIBRARIES) await swift('symbolgraph-extract', '-module-name', name, ...options);
  return filesIn(output)
    .flatMap((path) => JSON.parse(readFileSync(path, 'utf8')).symbols)
    .map(({ identifier, pathComponents, availability = [] }) => {
      const { major = 0, minor = 0 } = availability.find(({ domain }) => domain === 'iOS')?.introduced ?? {};
      return { id: identifier.precise, name: pathComponents.join('.'), needsNewerIos: major + minor / 100 > 15 };
    });
}
