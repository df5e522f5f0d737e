// The Dart package against a real server: its own checks, the README and the terminal chat.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { compiled, DART_SDK, dart } from './lib/dart.mjs';
import { setUp } from './lib/sandbox.mjs';

test('the Dart SDK passes its own checks', async (t) => {
  const { server, folder, run } = await setUp(t);
  const tokens = [server.token('ann'), server.token('bob')];
  const { stdout } = await run([...compiled('test/checks.dart'), folder, server.url, ...tokens]);
  for (const line of stdout.trim().split('\n')) {
    const { name, error } = JSON.parse(line);
    await t.test(name, () => assert.ifError(error));
  }
});

test('the installed Dart package runs its README and its terminal chat', async (t) => {
  const { server, folder, run } = await setUp(t);
  const readme = readFileSync(join(DART_SDK, 'README.md'), 'utf8');
  const [dependency, main, more] = [...readme.matchAll(/^```\w+\n([^]*?)^```/gm)].map((match) => match[1]);
  const app = join(folder, 'app');
  cpSync(DART_SDK, join(folder, 'parley_dart'), { recursive: true });
  mkdirSync(join(app, 'bin'), { recursive: true });
  cpSync(join(DART_SDK, 'example/chat.dart'), join(app, 'bin/chat.dart'));
  writeFileSync(join(app, 'pubspec.yaml'), `name: app\nenvironment:\n  sdk: ^3.8.0\n${dependency}`);
  writeFileSync(join(app, 'bin/main.dart'), main.replace('await client.close', 'await createGroup(client); $&') + more);
  await run([dart, '--suppress-analytics', 'pub', 'get', '--offline'], app);
  const { stdout } = await run([dart, 'bin/main.dart', server.url, server.token('ann')], app);
  assert.equal(stdout, 'ann: Hello from Dart\nann bob cat\n');

  const chat = run([dart, 'bin/chat.dart', server.url, 'bob', server.token('bob'), 'ann'], app);
  chat.child.stdout.on('data', (text) => {
    if (text.includes('Hello')) chat.child.stdin.write('Hi Ann\n');
    if (text.includes('Hi Ann')) chat.child.stdin.end();
  });
  assert.match((await chat).stdout, /^\d ann: Hello from Dart\n\d bob: Hi Ann\n$/);
});
