// The Dart package against a real server: its own checks, the README, the terminal chat and the Flutter guide.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { tempDir } from '../lib/cluster.mjs';
import { guideSamples } from '../lib/guide_samples.mjs';
import { library } from './lib/crypto.mjs';
import { compiled, DART_ENCRYPTION, DART_SDK, dart } from './lib/dart.mjs';
import { setUp } from './lib/sandbox.mjs';

const STUBS = resolve('tests/sdk/flutter');
const VECTORS = resolve('sdk/conformance/vectors');
const PHOTO = join(VECTORS, 'rotated');
const EXAMPLES = resolve('examples/flutter');

/** @param {string} text */
const blocksOf = (text) => [...text.matchAll(/^```(?:dart|yaml|text)\n([^]*?)^```/gm)].map(([, code]) => code);
/** @param {string} page */
const codeIn = (page) => blocksOf(readFileSync(page, 'utf8'));

/** Turns each line of a program's output into a subtest. */
async function report(t, { stdout }) {
  for (const line of stdout.trim().split('\n')) {
    const { name, error } = JSON.parse(line);
    await t.test(name, () => assert.ifError(error));
  }
}

test('the Dart SDK passes its own checks', async (t) => {
  const { server, folder, run } = await setUp(t);
  const tokens = [server.token('ann'), server.token('bob')];
  await report(t, await run([...compiled('test/checks.dart'), folder, server.url, ...tokens, VECTORS]));
});

test('the package parley_encryption passes its own checks', async (t) => {
  const { server, run } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' });
  const tokens = ['ann', 'bob', 'cat'].map((user) => server.token(user));
  await report(
    t,
    await run([...compiled(join(DART_ENCRYPTION, 'test/checks.dart')), library(), server.url, ...tokens]),
  );
});

test('the installed Dart package runs its README and its terminal chat', async (t) => {
  const { server, folder, run } = await setUp(t);
  const [dependency, main, ...more] = codeIn(join(DART_SDK, 'README.md'));
  const app = join(folder, 'app');
  cpSync(DART_SDK, join(folder, 'parley_dart'), { recursive: true });
  mkdirSync(join(app, 'bin'), { recursive: true });
  cpSync(join(DART_SDK, 'example/chat.dart'), join(app, 'bin/chat.dart'));
  writeFileSync(join(app, 'pubspec.yaml'), `name: app\nenvironment:\n  sdk: ^3.8.0\n${dependency}`);
  const calls = `await createGroup(client); print((await sendAndLoad(client, r'${PHOTO}.jpg')).join(','));`;
  writeFileSync(join(app, 'bin/main.dart'), main.replace('await client.close', `${calls} $&`) + more.join(''));
  await run([dart, '--suppress-analytics', 'pub', 'get', '--offline'], app);
  const { stdout } = await run([dart, 'bin/main.dart', server.url, server.token('ann')], app);
  assert.equal(stdout, `ann: Hello from Dart\nann bob cat\n${readFileSync(`${PHOTO}.clean.jpg`).join()}\n`);

  const chat = run([dart, 'bin/chat.dart', server.url, 'bob', server.token('bob'), 'ann'], app);
  chat.child.stdout.on('data', (text) => {
    if (text.includes('Hello')) chat.child.stdin.write('Hi Ann\n');
    if (text.includes('Hi Ann')) chat.child.stdin.end();
  });
  assert.match((await chat).stdout, /^\d ann: Hello from Dart\n\d ann: \n\d bob: Hi Ann\n$/);
});

test('the installed package parley_encryption runs its README', async (t) => {
  const { server, folder, run } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' });
  const [dependencies, main, output] = codeIn(join(DART_ENCRYPTION, 'README.md'));
  const app = join(folder, 'app');
  cpSync(DART_SDK, join(folder, 'parley_dart'), { recursive: true });
  cpSync(DART_ENCRYPTION, join(folder, 'parley_encryption'), { recursive: true });
  mkdirSync(join(app, 'bin'), { recursive: true });
  writeFileSync(join(app, 'pubspec.yaml'), `name: app\nenvironment:\n  sdk: ^3.8.0\n${dependencies}`);
  writeFileSync(join(app, 'bin/main.dart'), main);
  await run([dart, '--suppress-analytics', 'pub', 'get', '--offline'], app);
  const command = [dart, 'bin/main.dart', server.url, dirname(library()), server.token('ann'), server.token('bob')];
  assert.equal((await run(command, app)).stdout, output);
});

test("the Flutter guide's small app is installed as written, and sends an encrypted message", async (t) => {
  const { server, folder, run } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' });
  const app = join(folder, 'hello');
  mkdirSync(join(app, 'lib'), { recursive: true });
  writeFileSync(join(app, 'pubspec.yaml'), 'name: hello\nenvironment:\n  sdk: ^3.8.0\n');
  cpSync(join(STUBS, 'small_app.dart'), join(app, 'small_app.dart'));
  const guide = readFileSync('docs/clients/flutter.md', 'utf8');
  let commands = guide.match(/^ {4}(cp (-R )?\S+\/(sdk|examples)\/|flutter pub add ).*/gm).join(' &&\n');
  for (const name of ['flutter_secure_storage', 'path_provider']) {
    cpSync(join(STUBS, `${name}.dart`), join(folder, name, `lib/${name}.dart`));
    writeFileSync(join(folder, name, 'pubspec.yaml'), `name: ${name}\nenvironment:\n  sdk: ^3.8.0\n`);
    commands = commands.replace(name, `'${name}:{path: ../${name}}'`);
  }
  commands = commands.replaceAll('/path/to/parley', '"$1"');
  commands = commands.replaceAll('flutter pub add', '"$0" --suppress-analytics pub add --offline');
  await run(['sh', '-c', commands, dart, resolve('.')], app);
  const command = [dart, 'small_app.dart', server.url, server.token('ann'), server.token('bob')];
  const { stdout } = await run(['env', `LD_LIBRARY_PATH=${dirname(library())}`, ...command], app);
  assert.equal(stdout, 'waiting: no_keys\nann: Hello\nlocked Keychain: locked {}\nunlocked Keychain: ready\n');
});

test('the Dart code of the guides and examples passes the analyzer, with stubs for Flutter and its plugins', () => {
  const app = tempDir('flutter');
  cpSync(EXAMPLES, app, { recursive: true });
  let source = '';
  for (const folder of [join(app, 'app'), join(app, 'hello')]) {
    for (const name of readdirSync(folder)) {
      const code = readFileSync(join(folder, name), 'utf8');
      writeFileSync(join(folder, name), code.replace("'dart:ui'", "'package:flutter/ui.dart'"));
      source += code;
    }
  }
  writeFileSync(join(app, 'samples.dart'), `import 'package:parley/parley.dart';\n${guideSamples('Dart')}`);
  cpSync(join(STUBS, 'account.dart'), join(app, 'app/account.dart'));
  const packages = [
    { name: 'parley', rootUri: pathToFileURL(join(DART_SDK, 'lib')) },
    { name: 'parley_encryption', rootUri: pathToFileURL(join(DART_ENCRYPTION, 'lib')) },
  ];
  for (const name of new Set(source.match(/(?<=package:)(?!parley)\w+/g))) {
    cpSync(STUBS, join(app, '.dart_tool', name), { recursive: true }); // packages cannot share a folder
    packages.push({ name, rootUri: name });
  }
  writeFileSync(join(app, '.dart_tool/package_config.json'), JSON.stringify({ configVersion: 2, packages }));
  const options = { cwd: app, env: { ...process.env, HOME: app }, encoding: 'utf8' };
  const { status, stdout, stderr } = spawnSync(dart, ['--suppress-analytics', 'analyze', '--fatal-infos'], options);
  assert.equal(status, 0, stdout + stderr);
});
