// Runs examples/flutter/app in Flutter's headless engine, against a server. Only the plugins are substitutes.
// Debian has the engine and the compiler, but not the `flutter` command, so this file does the work of `flutter test`.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { DART_ENCRYPTION, DART_SDK } from '../../sdk/lib/dart.mjs';
import { setUp } from '../../sdk/lib/sandbox.mjs';

const ROOT = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/flutter');
const SCREENS = resolve('build/screens');
const TIMEOUT_MS = 900_000;
/** The example does not call these plugins on Linux, or their stubs for the analyzer already work. */
const STUBS = ['flutter_local_notifications', 'flutter_secure_storage', 'path_provider', 'sqflite'];

assert.ok(existsSync(ROOT), `Flutter is missing; run scripts/flutter-root.sh ${ROOT}`);
const FILES = readdirSync(join(ROOT, 'usr'), { recursive: true, encoding: 'utf8' });
/** @param {RegExp} pattern */
const findAll = (pattern) => FILES.filter((path) => pattern.test(path)).map((path) => join(ROOT, 'usr', path));
/** @param {RegExp} pattern */
const find = (pattern) => findAll(pattern)[0] ?? assert.fail(`no file in ${ROOT} matches ${pattern}`);

/**
 * Runs a program with the C library that it was built for, which is newer than the host's.
 * @param {string[]} command @param {string} cwd @param {object} [env]
 */
function run(command, cwd, env) {
  const loader = find(/^lib\/[^/]+\/ld-linux[^/]*$/);
  const options = { cwd, env: { HOME: cwd, ...env }, timeout: TIMEOUT_MS, maxBuffer: 2 ** 26 };
  return promisify(execFile)(loader, ['--library-path', dirname(loader), ...command], options).catch((error) =>
    assert.fail(`${error.message}\n${error.stdout}`),
  );
}

/** Returns the entry of a package in a package configuration. @param {string} pubspec */
function packageOf(pubspec) {
  const text = readFileSync(pubspec, 'utf8');
  return {
    name: text.match(/^name: (\w+)/m)[1],
    rootUri: pathToFileURL(dirname(pubspec)),
    packageUri: 'lib/',
    languageVersion: text.match(/sdk: \D{0,3}(\d+\.\d+)/)?.[1],
  };
}

/** Copies the example, the test and the plugins to the folder. @param {string} folder @param {string} url */
function writeProject(folder, url) {
  cpSync('examples/flutter', folder, { recursive: true });
  cpSync('tests/flutter/account.dart', join(folder, 'app/account.dart'));
  cpSync('tests/flutter/app_test.dart', join(folder, 'app_test.dart'));
  const main = join(folder, 'app/main.dart');
  const settings = `url: '${url}', threads: true,`;
  writeFileSync(main, readFileSync(main, 'utf8').replace("url: 'https://chat.example.com',", settings));

  const sources = [
    ...readdirSync('tests/flutter/plugins').map((name) => `tests/flutter/plugins/${name}`),
    ...STUBS.map((name) => `tests/sdk/flutter/${name}.dart`),
  ];
  const plugins = sources.map((path) => {
    const name = basename(path, '.dart');
    mkdirSync(join(folder, name));
    // The compiler evaluates constants, and so needs their constructors.
    writeFileSync(join(folder, name, basename(path)), readFileSync(path, 'utf8').replaceAll('external const', 'const'));
    return { name, rootUri: `${name}/` };
  });
  const pubspecs = [
    ...findAll(/^share\/.*\/pubspec\.yaml$/),
    ...[DART_SDK, DART_ENCRYPTION].map((root) => join(root, 'pubspec.yaml')),
  ];
  const byName = new Map([...pubspecs.map(packageOf), ...plugins].map((one) => [one.name, one]));
  writeFileSync(join(folder, 'packages.json'), JSON.stringify({ configVersion: 2, packages: [...byName.values()] }));
}

/** Writes the program as test.dill, and Material's shaders as its assets. @param {string} folder */
async function compile(folder) {
  const compiler = [find(/bin\/dartaotruntime$/), find(/flutter-engine\/.*\/frontend_server_aot\.dart\.snapshot$/)];
  const target = ['--target=flutter', `--sdk-root=${find(/\/flutter_patched_sdk$/)}`, '--no-link-platform'];
  const files = ['--packages=packages.json', '--output-dill=test.dill', 'app_test.dart'];
  await run([...compiler, ...target, '--enable-asserts', '--no-print-incremental-dependencies', ...files], folder);

  mkdirSync(join(folder, 'assets/shaders'), { recursive: true });
  for (const shader of findAll(/\/flutter\/lib\/src\/\w+\/shaders\/\w+\.frag$/)) {
    const input = [`--input=${shader}`, '--input-type=frag', `--include=${find(/\/shader_lib$/)}`];
    const output = ['--sksl', '--iplr', `--sl=assets/shaders/${basename(shader)}`, '--spirv=unused.spirv'];
    await run([find(/flutter-engine\/.*\/impellerc$/), ...input, ...output], folder);
  }
}

test('the Flutter example works in Flutter', async (t) => {
  const { server, folder } = await setUp(t);
  writeProject(folder, server.url);
  await compile(folder);
  mkdirSync(SCREENS, { recursive: true });
  const engine = [find(/flutter-engine\/.*\/flutter_tester$/), '--disable-vm-service', '--enable-software-rendering'];
  const mode = ['--enable-checked-mode', '--non-interactive', '--run-forever'];
  const files = ['--flutter-assets-dir=assets', '--packages=packages.json', 'test.dill'];
  const { stdout } = await run([...engine, ...mode, ...files], folder, {
    FLUTTER_TEST: 'true',
    URL: server.url,
    ANN: server.token('ann'),
    BOB: server.token('bob'),
    PHOTO: resolve('sdk/conformance/vectors/rotated.jpg'),
    FONT: find(/\/Roboto-Regular\.ttf$/),
    SCREENS,
  });
  assert.match(stdout, /^the example works$/m);
});
