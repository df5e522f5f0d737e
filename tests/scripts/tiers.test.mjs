// Tests the lists of the tiers, which files CI and lint select, and how `make check-long` resumes.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const SCRIPTS = ['tiers.mjs', 'areas.sh', 'recent-files.sh', 'long.sh', 'lint.sh', 'toolchains.sh'];

class Repository {
  dir = tempDir('tiers');

  constructor(...files) {
    for (const file of [...SCRIPTS.map((name) => `scripts/${name}`), 'tests/long.mk']) cpSync(file, this.path(file));
    for (const list of ['readme', 'slow']) this.append(`scripts/${list}-node-tests.txt`, '');
    this.append('.gitignore', 'build\n');
    this.run('git', 'init');
    this.commit(...files);
  }

  path(file) {
    return join(this.dir, file);
  }

  append(file, text = 'changed\n') {
    mkdirSync(dirname(this.path(file)), { recursive: true });
    appendFileSync(this.path(file), text, { mode: 0o755 });
  }

  commit(...files) {
    for (const file of files) this.append(file);
    this.run('git', 'add', '.');
    this.addCommits(1);
  }

  addCommits(count) {
    const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change';
    assert.equal(this.run('sh', '-ec', `for _ in $(seq ${count}); do ${commit}; done`).status, 0);
  }

  run(program, ...args) {
    const env = { PATH: `${this.path('build/bin')}:${process.env.PATH}` };
    const { status, stdout, stderr } = spawnSync(program, args, { cwd: this.dir, env, encoding: 'utf8' });
    return { status, lines: (stdout + stderr).split('\n').filter(Boolean) };
  }
}

function select(name) {
  const options = { encoding: 'utf8', env: { PATH: process.env.PATH } };
  return execFileSync('scripts/tiers.mjs', [name], options).trim().split('\n');
}

const needsClone = { skip: !existsSync('.git') && 'this tree is not a Git clone' };

test('every test file of this tree belongs to a tier', needsClone, () => {
  const { status, stderr } = spawnSync('scripts/tiers.mjs', ['--check'], { encoding: 'utf8' });
  assert.deepEqual([status, stderr], [0, '']);
});

test("CI's tiers contain each regular file once, and the README's tier has a file of each part", needsClone, () => {
  assert.deepEqual(['readme', 'gate', 'optional'].flatMap(select).sort(), select('all').sort());
  const readme = select('readme');
  for (const folder of ['live', 'http', 'client']) assert.ok(readme.some((path) => path.includes(`/${folder}/`)));
  assert.ok(readme.includes('tests/web/login.test.mjs'));
});

test('only long checks build an earlier server', () => {
  for (const path of select('all').filter((path) => !path.startsWith('tests/scripts/')))
    assert.ok(!/\bversion\((?!'(later|apart|narrow)'|name\))\S+\)/.test(readFileSync(path, 'utf8')), path);
});

test('no file of the gate needs the encryption library', () => {
  const needsLibrary = (path) =>
    path.startsWith('tests/sdk/') && /\/crypto\/|lib\/(crypto|encrypted_members)\./.test(path + readFileSync(path));
  assert.deepEqual(select('gate').filter(needsLibrary), []);
});

test('the check names test files that nothing runs, and errors in the lists', () => {
  const repository = new Repository('tests/live/new.test.mjs', 'tests/live/long/new.test.mjs', 'tests/unit/a/test_a.c');
  assert.deepEqual(repository.run('scripts/tiers.mjs', '--check'), { status: 0, lines: [] });

  const orphans = [
    'sdk/python/test_a.py',
    'tests/http/long/a.test.mjs',
    'tests/live/a.test.js',
    'tests/other/a.test.mjs',
    'tests/simulation/folder/test_a.c',
    'web/client/a.test.mjs',
  ];
  for (const file of orphans) repository.append(file);
  repository.append('scripts/readme-node-tests.txt', 'live/new\nlive/gone\n');
  repository.append('scripts/slow-node-tests.txt', 'live/new\n');
  const { status, lines } = repository.run('scripts/tiers.mjs', '--check');
  assert.equal(status, 1);
  assert.deepEqual(lines, [
    ...orphans.map((path) => `tiers: ${path} belongs to no tier`),
    'tiers: live/gone is listed, but is no file of a regular test folder',
    'tiers: live/new is listed twice',
  ]);
});

test('recently changed files are linted', () => {
  const repository = new Repository('old.c', 'header.c', 'header.h', 'edited.c', 'gone.c');
  repository.addCommits(99);
  repository.commit('header.h', 'gone.c');
  repository.append('edited.c');
  rmSync(repository.path('gone.c'));

  repository.append('build/bin/clang-format', '#!/bin/sh\necho "$*"\n');
  const lint = repository.run('scripts/lint.sh', 'recent:clang-format');
  assert.equal(lint.lines[0], '--dry-run --Werror edited.c header.c header.h');
});

/** Returns the exit status, and the files that the step would check or the error messages. */
function lintFiles(repository, names) {
  rmSync(repository.path('build/bin'), { recursive: true, force: true });
  repository.append('build/bin/clang-format', '#!/bin/sh\nshift 2\nprintf "%s\\n" "$@"\n');
  const { status, lines } = repository.run('env', `LINT_FILES=${names}`, 'scripts/lint.sh', 'clang-format');
  return [status, lines.filter((line) => !/^( {2}clang-format|lint): /.test(line))];
}

test('LINT_FILES accepts folders, untracked files, and each form of a path', () => {
  const repository = new Repository('a.c', 'b.c', 'two words.c', 'é.c', 'mesh/c.c', 'mesh/gone.c');
  repository.append('mesh/new.c');
  rmSync(repository.path('mesh/gone.c'));
  const cases = [
    ['', []],
    ['a.c\n\nb.c\n', ['a.c', 'b.c']],
    ['a.c b.c README.md', ['a.c', 'b.c']],
    ['two words.c', ['two words.c']],
    ['é.c', ['é.c']],
    ['mesh/new.c', ['mesh/new.c']],
    ['mesh/', ['mesh/c.c', 'mesh/new.c']],
    [`./a.c mesh/../a.c ${repository.path('mesh/c.c')}`, ['a.c', 'mesh/c.c']],
  ];
  repository.append('README.md');
  for (const [names, files] of cases) assert.deepEqual(lintFiles(repository, names), [0, files], names);
});

test('LINT_FILES fails on a name that it cannot use, and checks nothing', () => {
  const repository = new Repository('a.c', 'gone.c');
  repository.append('build/ignored.c');
  mkdirSync(repository.path('empty'));
  rmSync(repository.path('gone.c'));
  for (const name of ['tpyo.c', 'gone.c', '*.c', 'a.c,a.c', 'build/ignored.c', 'empty', tempDir('outside')]) {
    const [status, lines] = lintFiles(repository, `a.c\n${name}`);
    assert.deepEqual([status, lines[0].includes(name), lines.includes('a.c')], [2, true, false], lines.join('\n'));
  }
});

test('a commit that changes only the includes of a file does not make it recent', () => {
  const repository = new Repository('moved.c', 'edited.c');
  for (const file of ['moved.c', 'edited.c']) repository.append(file, '#include "new/path.h"\n');
  repository.commit('edited.c');
  assert.deepEqual(repository.run('scripts/recent-files.sh', '1').lines, ['edited.c']);
});

test('the slow files of areas with changed source come first, in another order for each commit', () => {
  const names = ['sdk/dart', ...[...'abcdefghijkl'].flatMap((name) => [`live/${name}`, `web/${name}`])];
  const repository = new Repository(...names.map((name) => `tests/${name}.test.mjs`));
  repository.append('scripts/slow-node-tests.txt', names.join('\n'));
  repository.addCommits(80);
  repository.commit('sdk/dart/lib/client.dart');
  repository.addCommits(20);
  const orders = [1, 2].map(() => {
    repository.commit('web/app/main.js', 'tests/live/a.test.mjs', 'sdk/dart/test/checks.dart', 'README.md');
    const { lines } = repository.run('scripts/tiers.mjs', 'optional');
    const folders = lines.map((path) => path.split('/')[1]);
    assert.deepEqual(folders, [...Array(12).fill('web'), 'sdk', ...Array(12).fill('live')]);
    return lines.slice(0, 12);
  });
  assert.notDeepEqual(...orders);
});

test("the release's list has the features' checks, and with the other checks it has each part once", () => {
  const partsOf = (target) => {
    const options = { encoding: 'utf8', env: { PATH: process.env.PATH } };
    return execFileSync('make', ['-nf', 'tests/long.mk', target], options).match(/\blong-\S+/g);
  };
  const [feature, release, other] = ['feature', 'release', 'other'].map((list) => partsOf(`check-long-${list}`));
  for (const part of feature) assert.ok(release.includes(part), part);
  assert.deepEqual([...release, ...other], [...new Set(partsOf('check-long'))]);
});

test('a list of recent files that exceeds the size of an environment variable is linted', () => {
  const repository = new Repository('a.c', ...Array.from({ length: 700 }, (_, i) => String(i).padEnd(200, 'x')));
  repository.append('build/bin/clang-format', '#!/bin/sh\nexit 1\n');
  assert.equal(repository.run('scripts/lint.sh', 'recent:clang-format').status, 1);
});

test('make check-long repeats only the parts that have not passed on this source', () => {
  const repository = new Repository('source.c');
  repository.append('build/bin/make', '#!/bin/sh\necho "ran $1"\n! test -e "build/break-$1"\n');
  function check() {
    const { status, lines } = repository.run('scripts/long.sh', 'a', 'b', 'c');
    return [status, lines.flatMap((line) => line.match(/(?<=^ran )\w+/) ?? []).join(''), lines.at(-1)];
  }
  repository.append('build/break-b');
  assert.deepEqual(check(), [1, 'abc', '2 passed, 1 failed']);
  assert.match(readFileSync(repository.path('build/long/b'), 'utf8'), /^failed [0-9a-f]{12} \d+\n$/);
  rmSync(repository.path('build/break-b'));
  assert.deepEqual(check(), [0, 'b', '3 passed, 0 failed']);
  assert.deepEqual(check(), [0, '', '3 passed, 0 failed']);
  for (const file of ['source.c', 'source.c', 'untracked.c', 'untracked.c']) {
    repository.append(file);
    assert.deepEqual([check()[1], check()[1]], ['abc', ''], file);
  }
  repository.commit();
  assert.equal(check()[1], 'abc');
});
