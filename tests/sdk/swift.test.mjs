// The Swift package against a real server: its own checks, the README, the guide and the terminal chat.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setUp } from './lib/sandbox.mjs';
import { driver, program, REPOSITORY } from './lib/swift.mjs';

/** @param {string} page */
const examplesOf = (page) =>
  [...readFileSync(join(REPOSITORY, page), 'utf8').matchAll(/^```swift\n([^]*?)^```/gm)].map((match) => match[1]);

test('the Swift SDK passes its own checks', async (t) => {
  const command = driver();
  const { server, run } = await setUp(t);
  const { stdout } = await run([...command, 'checks', server.url, server.token('ann'), server.token('bob')]);
  for (const { name, error } of stdout.trim().split('\n').map(JSON.parse))
    await t.test(name, () => assert.ifError(error));
});

test('the Swift package, installed from a folder, runs its README and compiles its guide', async (t) => {
  const { server, folder, run } = await setUp(t);
  const [clone, app] = [join(folder, 'parley-1.1'), join(folder, 'app')];
  for (const path of ['Package.swift', 'sdk/swift'])
    cpSync(join(REPOSITORY, path), join(clone, path), { recursive: true });

  const [manifest, main, more] = examplesOf('sdk/swift/README.md');
  // The compiler checks the syntax of an inactive block.
  const guide = examplesOf('docs/clients/ios.md').map((code) =>
    /^import (SwiftUI|UserNotifications)$/m.test(code) ? `#if os(iOS)\n${code}#endif\n` : code,
  );
  mkdirSync(join(app, 'Sources/hello'), { recursive: true });
  writeFileSync(join(app, 'Package.swift'), manifest.replace('/path/to/parley', clone));
  writeFileSync(
    join(app, 'Sources/hello/main.swift'),
    main.replace('await client.close', (close) => more + close),
  );
  writeFileSync(join(app, 'Sources/hello/Guide.swift'), guide.join(''));
  const { stdout } = await run([...program('hello', app), server.url, server.token('ann')]);
  assert.equal(stdout, 'ann: Hello from Swift\n["ann", "bob", "cat"]\n');
});

test('two users talk in the Swift terminal chat', async (t) => {
  const command = program('parley-chat');
  const { server, run } = await setUp(t);
  const start = (user, peer) => run([...command, server.url, user, server.token(user), peer]);
  const [ann, bob] = [start('ann', 'bob'), start('bob', 'ann')];
  ann.child.stdin.end('Hello\x1b[2J\n');
  bob.child.stdout.once('data', () => {
    bob.child.stdout.once('data', () => bob.child.stdin.end());
    bob.child.stdin.write('Hi Ann\n');
  });
  await ann;
  assert.match((await bob).stdout, /^\d ann: Hello \[2J\n\d bob: Hi Ann\n$/);
});
