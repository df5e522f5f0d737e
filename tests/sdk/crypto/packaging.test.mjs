// The scripts that build and pack the encryption library. kotlin.test.mjs loads the real library from an AAR.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkout, releaseAar } from '../lib/packaging.mjs';

/** Returns the start of a library for an ELF machine number. */
function elf(machine) {
  const header = Buffer.alloc(64);
  header.write('\x7fELF');
  header.writeUInt16LE(machine, 18);
  return header;
}
const LIBRARIES = { 'arm64-v8a': elf(183), 'armeabi-v7a': elf(40), x86_64: elf(62) };

test('the release has an AAR with the library of each ABI, and the licenses', () => {
  const { folder, version } = releaseAar(LIBRARIES);
  const [aar, pom] = ['aar', 'pom'].map((type) => `parley-crypto-android-${version}.${type}`);
  assert.equal(execFileSync('sha256sum', ['-c', 'SHA256SUMS'], { cwd: folder }).toString(), `${aar}: OK\n${pom}: OK\n`);
  assert.ok(readFileSync(join(folder, pom), 'utf8').includes(`<version>${version}</version>`));
  const unzip = (option, ...names) => execFileSync('unzip', [option, aar, ...names], { cwd: folder });
  assert.deepEqual(unzip('-Z1').toString().trim().split('\n').sort(), [
    'AndroidManifest.xml',
    'R.txt',
    'assets/parley_crypto/LICENSE',
    'assets/parley_crypto/THIRD-PARTY-NOTICES.txt',
    'classes.jar',
    ...Object.keys(LIBRARIES).map((abi) => `jni/${abi}/libparley_crypto.so`),
  ]);
  for (const [abi, content] of Object.entries(LIBRARIES)) assert.deepEqual(unzip('-p', `jni/${abi}/*`), content);
});

test('no AAR is assembled from missing or misplaced files', () => {
  assert.throws(() => releaseAar({}), /has no library/);
  assert.throws(() => releaseAar({ 'arm64-v8a': LIBRARIES.x86_64 }), /is not an ELF library for arm64-v8a/);
  assert.throws(() => releaseAar({ x86_64: '' }), /is not an ELF library for x86_64/);
  assert.throws(() => releaseAar({ mips: elf(8) }), /mips is not a supported Android ABI/);
  assert.throws(() => releaseAar(LIBRARIES, ''), /THIRD-PARTY-NOTICES.txt is missing/);
});

test('plain Cargo includes SQLite on every system', () => {
  const rust = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/rust/bin');
  const options = { cwd: 'sdk/crypto', env: { ...process.env, PATH: `${rust}:${process.env.PATH}` }, encoding: 'utf8' };
  const features = (flags) =>
    execFileSync('cargo', `tree --locked -q -i libsqlite3-sys --depth 0 -f {f} ${flags}`.split(' '), options);
  for (const target of ['aarch64-apple-darwin', 'x86_64-pc-windows-msvc', 'x86_64-unknown-linux-gnu'])
    assert.match(features(`--target ${target}`), /\bbundled\b/, target);
  assert.doesNotMatch(features('--no-default-features'), /bundled/);
});

for (const [system, name, hasSqlite, linksSqlite] of [
  ['Linux', 'libparley_crypto.so', true, true],
  ['Linux', 'libparley_crypto.so', false, false],
  ['Darwin', 'libparley_crypto.dylib', true, false],
  ['MINGW64_NT-10.0', 'parley_crypto.dll', false, false],
]) {
  test(`crypto.sh builds ${name} on ${system} ${hasSqlite ? 'with' : 'without'} SQLite`, () => {
    const root = checkout({
      'parley/rust/bin/uname': `#!/bin/sh\necho ${system}`,
      'parley/rust/bin/pkg-config': `#!/bin/sh\n${hasSqlite}`,
      'parley/rust/bin/cargo': `#!/bin/sh\ncd "$CARGO_TARGET_DIR" && mkdir release && echo "$@" >release/${name}`,
    });
    const env = { PATH: process.env.PATH, XDG_CACHE_HOME: root };
    execFileSync(join(root, 'scripts/crypto.sh'), ['build'], { env });
    assert.deepEqual(readdirSync(join(root, 'build/crypto')), [name]);
    const command = readFileSync(join(root, 'build/crypto', name), 'utf8');
    assert.equal(command.includes('--no-default-features'), linksSqlite);
  });
}
