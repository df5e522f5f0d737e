// Tests the scripts behind `make test` and `make quick` in a temporary Git repository. make and the linters are stubs
// that print their arguments.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const COPIED = [
  ...['quick', 'areas', 'test', 'run-tests', 'lint', 'npm-install'].map((name) => `scripts/${name}.sh`),
  ...['progress', 'traffic'].map((name) => `tests/lib/${name}.cjs`),
];
const PROGRAMS = ['store/apply/test_edits', 'store/test_slow', 'disk/test_kv', 'edge/test_codec', 'mesh/test_ring'];
const SIMULATIONS = ['simulation/test_polls', 'simulation/test_routes', 'simulation/test_storm'];
const RELATED = '# a comment about router/\ntest_polls vote router/*poll\ntest_routes router/\ntest_storm router/\n';
const NODE_FILE = "import { test } from 'node:test'; test('first one', () => {}); test('second one', () => {});";

class Repository {
  dir = tempDir('quick');
  env = { PATH: `${this.dir}/build/bin:${process.env.PATH}` };

  constructor() {
    for (const file of COPIED) cpSync(file, join(this.dir, file));
    for (const tool of ['make', 'clang-format', 'clang-tidy', 'shellcheck'])
      this.append(`build/bin/${tool}`, `#!/bin/sh\necho "${tool} $*"\n`);
    this.append('build/bin/cppcheck', '#!/bin/sh\ncat >build/cppcheck.files\n');
    for (const program of [...PROGRAMS.map((name) => `unit/${name}`), ...SIMULATIONS]) {
      this.append(`tests/${program}.c`);
      this.append(`build/tests/${program}`, '#!/bin/sh\n[ -n "$TEST_NAME" ] || echo "[       OK ] stub"\n');
    }
    for (const file of ['live/edits', 'live/long/edits']) this.append(`tests/${file}.test.mjs`, NODE_FILE);
    for (const file of ['store/kv/kv.c', 'edge/codec.c', 'scripts/lint-docs.mjs', 'scripts/lint-layout.mjs'])
      this.append(file);
    this.append('scripts/slow-tests.txt', 'test_slow\ntest_storm\n');
    this.append('scripts/related-simulations.txt', RELATED);
    this.append('.gitignore', 'build\n');
    this.git('init', '-b', 'main');
    this.commit();
  }

  append(file, text = '// changed\n') {
    mkdirSync(dirname(join(this.dir, file)), { recursive: true });
    appendFileSync(join(this.dir, file), text, { mode: 0o755 });
  }

  git(...args) {
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
    execFileSync('git', [...identity, ...args], { cwd: this.dir, env: this.env, stdio: 'pipe' });
  }

  commit(...files) {
    for (const file of files) this.append(file);
    this.git('add', '.');
    this.git('commit', '-m', 'change');
  }

  run(script, args = [], env = {}) {
    const options = { cwd: this.dir, env: { ...this.env, ...env }, encoding: 'utf8' };
    const { status, stdout, stderr } = spawnSync(`scripts/${script}.sh`, ['asan', 'build', ...args], options);
    const ran = (stdout.match(/\S+(?=: \d+ passed)/g) ?? []).sort();
    return { status, output: stdout + stderr, ran, linted: /^clang-format .*--Werror (.*)$/m.exec(stdout)?.[1] };
  }
}

test('make test builds and runs only the matching C programs and Node files', () => {
  const repository = new Repository();
  const { status, output, ran } = repository.run('test', ['edits', 'store*edits']);
  assert.deepEqual([status, ran], [0, ['test_edits', 'tests/live/edits.test.mjs']]);
  assert.match(output, /^make .* B=build build-live build\/tests\/unit\/store\/apply\/test_edits$/m);
  assert.deepEqual(repository.run('test', ['long/edits']).ran, ['tests/live/long/edits.test.mjs']);
});

test('make test fails without a pattern, and if any pattern matches no file', () => {
  const repository = new Repository();
  assert.equal(repository.run('test').status, 2);
  const { status, output, ran } = repository.run('test', ['edits', 'tpyo']);
  assert.deepEqual([status, ran], [2, []]);
  assert.match(output, /"tpyo"/);
});

test('NAME must match a test in at least one of the files', () => {
  const repository = new Repository();
  const one = repository.run('test', ['edits'], { TEST_NAME: '^second o' });
  assert.match(one.output, /^1 passed, 0 failed$/m);
  assert.doesNotMatch(one.output, /skipped/);
  const none = repository.run('test', ['edits'], { TEST_NAME: 'third' });
  assert.match(none.output, /no test name matches "third"/);
  assert.deepEqual([one.status, none.status], [0, 1]);
});

test('NAME selects the tests of a C program', () => {
  const program = join(tempDir('name'), 'program');
  const input = `#include "tests/fixtures/test.h"
    int fixture_teardown(void **state) { return 0; }
    TEST(edit_works) {}
    TEST(delete_works) {}`;
  const sources = ['tests/fixtures/test.c', 'tests/fixtures/test_main.c', '-xc', '-'];
  execFileSync('gcc', ['-I.', '-o', program, ...sources, '-lcmocka'], { input });
  const run = (TEST_NAME) => spawnSync(program, { env: { TEST_NAME }, encoding: 'utf8' });
  const passed = ['', 'lete|other', '^works'].map((name) => run(name).stdout.match(/(?<=OK \] )\w+/g));
  assert.deepEqual(passed, [['edit_works', 'delete_works'], ['delete_works'], null]);
  assert.equal(run('(').status, 2);
});

test('make quick covers committed, uncommitted and untracked changes, but not later commits of main', () => {
  const repository = new Repository();
  repository.commit('mesh/ring.c');
  repository.git('switch', '-c', 'topic', 'HEAD~1');
  repository.commit('edge/codec.c');
  repository.append('store/kv/kv.c');
  repository.append('edge/new.c');
  const { status, output, ran, linted } = repository.run('quick');
  assert.deepEqual([status, ran], [0, ['test_codec', 'test_edits', 'test_kv']]);
  assert.equal(linted, 'edge/codec.c edge/new.c store/kv/kv.c');
  assert.ok(output.includes(`clang-tidy --quiet ${linted} --`), output);
  assert.equal(readFileSync(join(repository.dir, 'build/cppcheck.files'), 'utf8'), `${linted.replaceAll(' ', '\n')}\n`);
  assert.doesNotMatch(output, /^shellcheck/m);
  assert.match(output, /make test T='test_slow'/);
});

test('on main, make quick checks uncommitted changes, or else the last commit', () => {
  const repository = new Repository();
  assert.match(repository.run('quick').output, /no file differs/);
  repository.commit('edge/codec.c');
  assert.deepEqual(repository.run('quick').ran, ['test_codec']);
  repository.append('mesh/ring.c');
  assert.deepEqual(repository.run('quick').ran, ['test_ring']);
  assert.deepEqual(repository.run('quick', ['HEAD~1']).ran, ['test_codec', 'test_ring']);
  assert.equal(repository.run('quick', ['tpyo']).status, 2);
});

test('make quick runs a changed slow test, and the tests for a deleted source file', () => {
  const repository = new Repository();
  repository.append('tests/unit/store/test_slow.c');
  repository.git('rm', 'edge/codec.c', 'tests/unit/mesh/test_ring.c');
  const { status, ran, linted } = repository.run('quick');
  assert.deepEqual([status, ran, linted], [0, ['test_codec', 'test_slow'], 'tests/unit/store/test_slow.c']);
});

test('make quick does not lint a file that Git has begun to ignore', () => {
  const repository = new Repository();
  repository.git('rm', '--cached', 'edge/codec.c');
  repository.append('.gitignore', 'codec.c\n');
  const { status, linted } = repository.run('quick');
  assert.deepEqual([status, linted], [0, undefined]);
});

test('make quick runs the simulations that relate to a changed server source, and names the slow ones', () => {
  const repository = new Repository();
  for (const file of ['command/vote.c', 'router/README.md']) repository.append(file);
  assert.deepEqual(repository.run('quick').ran, []);
  repository.append('router/core/links.h');
  const { status, output, ran } = repository.run('quick');
  assert.deepEqual([status, ran], [0, ['test_routes']]);
  assert.match(output, /make test T='test_storm'/);
  repository.append('router/core/polls.c');
  repository.append('tests/simulation/test_storm.c');
  assert.deepEqual(repository.run('quick').ran, ['test_polls', 'test_routes', 'test_storm']);
  repository.append('build/tests/simulation/test_polls', 'exit 1\n');
  assert.equal(repository.run('quick').status, 1);
});

test('make quick names the areas of the changed files', () => {
  const repository = new Repository();
  for (const file of ['edge/codec.c', 'sdk/dart_encryption/notes.txt']) repository.append(file);
  const areas = repository.run('quick').output.match(/(?<=run scripts\/check\.sh )\w+/g);
  assert.deepEqual(areas, ['dart', 'encryption', 'server']);
});

test('make quick fails if lint, the build or a test fails', () => {
  for (const stub of ['bin/clang-format', 'bin/make', 'tests/unit/edge/test_codec']) {
    const repository = new Repository();
    repository.append('edge/codec.h');
    repository.append(`build/${stub}`, 'exit 1\n');
    assert.equal(repository.run('quick').status, 1, stub);
  }
});

test('every program in slow-tests.txt exists', () => {
  const files = execFileSync('find', ['tests/unit', 'tests/simulation'], { encoding: 'utf8' }).split('\n');
  const programs = files.map((file) => basename(file, '.c'));
  for (const name of readFileSync('scripts/slow-tests.txt', 'utf8').match(/^\w+/gm))
    assert.ok(programs.includes(name), name);
});

test('related-simulations.txt has a line for each simulation, and each of its words matches a source', () => {
  const text = readFileSync('scripts/related-simulations.txt', 'utf8');
  const lines = text.match(/^\w.*/gm).map((line) => line.split(/ +/));
  const programs = readdirSync('tests/simulation').filter((file) => /^test_.*\.c$/.test(file));
  assert.deepEqual(lines.map(([name]) => `${name}.c`).sort(), programs.sort());
  const folders = 'edge mesh presence proto push router store tests/simulator tests/simulation'.split(' ');
  const sources = execFileSync('find', [...folders, '-type', 'f', '!', '-name', 'test_*'], { encoding: 'utf8' });
  const unmatched = lines.flatMap(([, ...words]) => words).filter((word) => !sources.match(word.replaceAll('*', '.*')));
  assert.deepEqual(unmatched, []);
});
