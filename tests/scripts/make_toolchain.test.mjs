// Tests how the Makefile treats the caller's compiler, flags and libraries, and its targets for developers' tools.
import assert from 'node:assert/strict';
import { execFileSync, execSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const dir = tempDir('toolchain');

/** Runs make without the variables of the test run. @type {(args: string[], env?: object) => string} */
const make = (args, env) =>
  execFileSync('make', ['-j1', `B=${dir}`, ...args], {
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: 1 << 26,
    env: { PATH: process.env.PATH, ...env },
  });

/** Returns the compiler's command lines. @type {(args: string[], env?: object) => string[]} */
const commands = (args, env) =>
  make(['--dry-run', '--always-make', 'V=1', ...args], env)
    .replaceAll('\\\n', '')
    .split('\n')
    .filter((line) => line.includes(` -o ${dir}/`));

/** @type {(...args: string[]) => string} */
const compilation = (...args) => commands([...args, `${dir}/mesh/base/buf.o`])[0];

/** Returns the make argument for a mock compiler. @type {(version: string, machine: string) => string} */
function mockGcc(version, machine) {
  const script = `if [ "$1" = -dumpmachine ]; then echo ${machine}-linux-gnu; else echo ${version}; fi`;
  writeFileSync(join(dir, 'cc'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return `CC=${dir}/cc`;
}

test("the caller's flags reach every compilation and dynamic link, from the environment or the command line", () => {
  const flags = { CPPFLAGS: '-DMINE', CFLAGS: '-O3', LDFLAGS: '-L/mine' };
  const goals = ['libparley', `${dir}/parley`, `${dir}/archive/launcher`, `${dir}/archive/overrides.so`];
  const lines = commands(goals, flags);
  assert.deepEqual(commands([...goals, ...Object.entries(flags).map((pair) => pair.join('='))]), lines);
  assert.ok(lines.length > 100);
  for (const line of lines.filter((line) => !line.includes(' -r -nostdlib '))) {
    assert.equal(line.match(/ -O\d/g)?.at(-1), ' -O3', line);
    if (/\.c( |$)/.test(line)) assert.match(line, / -DMINE /);
    if (!/ -(c|static-pie) /.test(line)) assert.match(line, / -L\/mine /);
  }
});

test("a distribution's flags do not disable assertions, redefine a macro or expose the library's symbols", () => {
  assert.match(compilation('CFLAGS=-DNDEBUG'), /-DNDEBUG -UNDEBUG/);
  assert.deepEqual(compilation('CPPFLAGS=-D_FORTIFY_SOURCE=2').match(/FORTIFY_SOURCE=\d/g), ['FORTIFY_SOURCE=2']);
  assert.doesNotMatch(commands(['CFLAGS=-flto=auto', `${dir}/pic/mesh/base/buf.o`])[0], /-flto/);
});

test('the release build has the hardening flags that its compiler supports', () => {
  const flags = ['-D_FORTIFY_SOURCE=3', '-fstack-clash-protection', '-ftrivial-auto-var-init=zero'];
  for (const line of [compilation(), commands([`${dir}/pic/mesh/base/buf.o`])[0]]) {
    for (const flag of flags) assert.ok(line.includes(` ${flag} `), flag);
    assert.equal(line.includes(' -fcf-protection=full '), process.arch === 'x64');
    assert.equal(line.includes(' -mbranch-protection=standard '), process.arch === 'arm64');
  }
});

test("the tarball's launcher starts if LDFLAGS has a library path", () => {
  make([`${dir}/archive/launcher`, 'LDFLAGS=-Wl,-rpath,/mine']);
  assert.throws(() => execFileSync(`${dir}/archive/launcher`, { stdio: 'pipe' }), /needs the rest of its archive/);
});

test('warnings are errors only in test builds with the compiler of CI, or on request', () => {
  assert.doesNotMatch(compilation(mockGcc('16.2.0', 'aarch64'), 'MODE=plain'), /-Werror/);
  const known = mockGcc('16.2.0', 'x86_64');
  for (const mode of ['MODE=plain', 'MODE=asan']) assert.match(compilation(known, mode), /-Werror/);
  assert.doesNotMatch(compilation(known), /-Werror/);
  assert.doesNotMatch(compilation(known, 'MODE=plain', 'CFLAGS=-O3'), /-Werror/);
  const other = mockGcc('12.2.0', 'x86_64');
  assert.doesNotMatch(compilation(other, 'MODE=plain'), /-Werror/);
  assert.match(compilation(other, 'WERROR=1'), /-Werror/);
});

test('a libraft that copies its arguments stops the build until it is replaced', () => {
  const copying = `#include <raft.h>
    int __real_raft_step(struct raft *, struct raft_event *, struct raft_update *);
    int __wrap_raft_step(struct raft *raft, struct raft_event *event, struct raft_update *update) {
      struct raft_configuration *configuration = &event->start.metadata->configuration;
      struct raft_server server = configuration->servers[0];
      raft_configuration_init(configuration);
      raft_configuration_add(configuration, server.id, server.address, server.role);
      return __real_raft_step(raft, event, update);
    }`;
  writeFileSync(join(dir, 'copying.c'), copying);
  const build = () => make([`${dir}/libserver.a`, `LDFLAGS=${dir}/copying.c -Wl,--wrap=raft_step`]);
  assert.throws(build, /would leak memory.*tag v0\.22\.1/s);
  assert.ok(!existsSync(`${dir}/raft-checked`));
  make([`${dir}/raft-checked`]);
  assert.ok(existsSync(`${dir}/raft-checked`));
});

test('a missing compiler or a bad flag is not blamed on the branch of libraft', () => {
  for (const variable of ['CC=/missing', 'CFLAGS=-fmissing']) {
    assert.throws(
      () => make(['--always-make', `${dir}/raft-checked`, variable]),
      /Run scripts\/deps\.sh, and check CC/,
    );
  }
});

test('the build continues if this host cannot run the libraft probe', () => {
  const build = tempDir('cross');
  make([`B=${build}`, `${build}/raft-checked`, 'LDFLAGS=-Wl,--dynamic-linker=/missing']);
  assert.ok(!existsSync(`${build}/raft-checked`));
});

test('the build needs the static library of LevelDB 1.23', () => {
  const build = (/** @type {string} */ variable) => make([`${dir}/libserver.a`, variable]);
  assert.throws(() => build('LEVELDB_A='), /libleveldb\.a was not found/);
  writeFileSync(join(dir, 'newer.c'), 'int __wrap_leveldb_minor_version(void) { return 24; }');
  const newer = `LDFLAGS=${dir}/newer.c -Wl,--wrap=leveldb_minor_version`;
  assert.throws(() => build(newer), /has version 1\.24, but parley needs LevelDB 1\.23/);
  assert.ok(!existsSync(`${dir}/leveldb-checked`));
  make([`${dir}/leveldb-checked`]);
  assert.ok(existsSync(`${dir}/leveldb-checked`));
});

test('make help names only targets that exist', () => {
  const targets = make(['help']).match(/(?<=^ {2}make )\S+/gm) ?? [];
  assert.ok(targets.includes('test'));
  const rules = make(['--print-data-base', 'help']);
  for (const target of targets) assert.ok(rules.includes(`\n${target}:`), target);
});

test('compile_commands.json has working commands for the server, the library and the tests', () => {
  const checkout = tempDir('checkout');
  for (const name of readdirSync('.')) symlinkSync(resolve(name), join(checkout, name));
  make(['-C', checkout, 'MODE=plain', 'compile_commands.json']);
  /** @type {{ directory: string, file: string, command: string }[]} */
  const entries = JSON.parse(readFileSync(join(checkout, 'compile_commands.json'), 'utf8'));
  for (const start of ['command/main.c', 'store/', 'libparley/', 'tests/unit/']) {
    const { command, directory } = entries.find(({ file }) => file.startsWith(start)) ?? assert.fail(start);
    execSync(`${command} -fsyntax-only -MF ${dir}/unused.d`, { cwd: directory });
  }
});
