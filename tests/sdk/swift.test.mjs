// The Swift package against a real server: its own checks, the README, the guide and the terminal chat.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';
import { guideSamples } from '../lib/guide_samples.mjs';
import { BINDING, compileForIos, librarySymbols, sdkFiles } from './lib/apple.mjs';
import { library } from './lib/crypto.mjs';
import { setUp } from './lib/sandbox.mjs';
import { driver, program, REPOSITORY, SWIFT } from './lib/swift.mjs';

// The types of SwiftUI whose names a message of the protocol could have. UIKit's names have a prefix.
const SWIFTUI_TYPES = `Alert Alignment Anchor Angle Animation App Axis Binding Button Canvas Capsule Circle Color
  Commands Divider Edge Ellipse Environment Font Form Gauge Gesture Gradient Grid Group Image Label Layout Link List
  Material Menu Namespace Path Picker Prominence Rectangle Scene Section Settings Shape Slider Spacer Spring State
  Stepper Subview Tab Table Text Toggle Transaction Transition View Visibility Widget Window`.split(/\s+/);

/** @param {string} page */
const examplesOf = (page) =>
  [...readFileSync(join(REPOSITORY, page), 'utf8').matchAll(/^```swift\n([^]*?)^```/gm)].map((match) => match[1]);

test('the Swift SDK passes its own checks', async (t) => {
  const command = driver();
  const { server, run } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' });
  const tokens = ['ann', 'bob'].map((user) => server.token(user));
  const { stdout } = await run([...command, 'checks', server.url, ...tokens, library()]);
  for (const { name, error } of stdout.trim().split('\n').map(JSON.parse))
    await t.test(name, () => assert.ifError(error));
});

test('the Swift packages, installed from a folder, run their READMEs', async (t) => {
  const { server, folder, run } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone' });
  const [clone, app] = [join(folder, 'parley-1.1'), join(folder, 'app')];
  const install = (path) => cpSync(join(REPOSITORY, path), join(clone, path), { recursive: true });
  // Both examples use one folder, so that the SDK is compiled once.
  const build = (manifest, main) => {
    mkdirSync(join(app, 'Sources/hello'), { recursive: true });
    writeFileSync(join(app, 'Package.swift'), manifest.replaceAll('/path/to/parley', clone));
    writeFileSync(join(app, 'Sources/hello/main.swift'), main);
    return program('hello', app);
  };

  await t.test('Parley, without the other package', async () => {
    ['Package.swift', 'sdk/swift'].forEach(install);
    const [manifest, main, ...more] = examplesOf('sdk/swift/README.md');
    const command = build(
      manifest,
      main.replace('await client.close', (close) => more.join('') + close),
    );
    const { stdout } = await run([...command, server.url, server.token('ann')]);
    assert.equal(stdout, 'ann: Hello from Swift\n["ann", "bob", "cat"]\ncat.gif 6\n');
  });

  await t.test('ParleyEncryption', async () => {
    install('sdk/swift_encryption');
    const command = build(...examplesOf('sdk/swift_encryption/README.md'));
    const tokens = [server.token('ann'), server.token('bob')];
    const { stdout } = await run([...command, server.url, dirname(library()), ...tokens]);
    assert.equal(stdout, 'ann: The door code is 4711.\ndirections.txt: Second floor, room 12\n');
  });
});

test('on a Mac, ParleyEncryption needs the framework only if it is there', () => {
  const manifest = readFileSync(join(REPOSITORY, 'sdk/swift_encryption/Package.swift'), 'utf8');
  const targets = (hasFramework) => {
    const folder = tempDir('manifest');
    writeFileSync(join(folder, 'Package.swift'), manifest.replace('#if os(macOS)', '#if true'));
    if (hasFramework) mkdirSync(join(folder, 'ParleyCrypto.xcframework'));
    const [command, ...args] = [...SWIFT, 'package', '--manifest-cache', 'none', 'dump-package'];
    return JSON.parse(execFileSync(command, args, { cwd: folder, encoding: 'utf8' })).targets.map(({ name }) => name);
  };
  assert.deepEqual(targets(false), ['ParleyEncryption']);
  assert.deepEqual(targets(true), ['ParleyEncryption', 'CParleyCrypto']);
});

test("the SDK, the iOS example and the guides compile against stubs of Apple's frameworks", async (t) => {
  const folder = tempDir('ios');
  const control = 'import Parley\nimport SwiftUI\nlet circle: PresenceCircle = .known\nlet clock = ContinuousClock()\n';
  const app = readdirSync('examples/ios').map((name) => readFileSync(join('examples/ios', name), 'utf8'));
  const samples = `import Foundation\nimport Parley\n${guideSamples('Swift')}`;
  const files = [control, samples, ...app].map((code, i) => {
    writeFileSync(join(folder, `Example${i}.swift`), code);
    return join(folder, `Example${i}.swift`);
  });
  const [used, symbols] = await Promise.all([compileForIos(files, folder), librarySymbols(folder)]);

  await t.test('they use no API that is newer than iOS 15', () => {
    // Each conformance to AsyncIteratorProtocol refers to this requirement, without needing it.
    const implicit = 'AsyncIteratorProtocol.next(isolation:)';
    const newer = symbols.filter(({ name, needsNewerIos }) => needsNewerIos && name !== implicit);
    const found = [...files, ...sdkFiles(), BINDING]
      .map((file) => basename(file))
      .flatMap((file) => newer.filter(({ id }) => used.get(file)?.includes(id)).map(({ name }) => `${file}: ${name}`));
    assert.ok(used.has('Shell.swift') && used.has('NativeCrypto.swift'));
    assert.deepEqual(found.sort(), ['Example0.swift: ContinuousClock', 'Example0.swift: ContinuousClock.init()']);
  });

  await t.test("no public type but Circle has the name of one of Apple's", () => {
    const taken = new Set([...SWIFTUI_TYPES, ...symbols.map(({ name }) => name)]);
    const source = sdkFiles().map((file) => readFileSync(file, 'utf8'));
    const types = source.join('').matchAll(/^public (?:final )?(?:actor|class|enum|protocol|struct|typealias) (\w+)/gm);
    assert.deepEqual(
      [...types].map((match) => match[1]).filter((name) => taken.has(name)),
      ['Circle'],
    );
  });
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
