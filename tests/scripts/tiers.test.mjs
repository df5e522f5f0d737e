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
  assert.deepEqual(['readme', 'gate', 'slow'].flatMap(select).sort(), select('all').sort());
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

const fileOf = (name) => `tests/${name}.test.mjs`;
const numbered = (prefix, count) => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const LIMIT = Number(readFileSync('scripts/tiers.mjs', 'utf8').match(/SLOW_FILES = (\d+)/)[1]);

/** A repository with these slow files, none of which has changed recently. */
class SlowRepository extends Repository {
  constructor(...names) {
    super(...names.map(fileOf));
    this.append('scripts/slow-node-tests.txt', names.join('\n'));
    this.append(fileOf(names[0]), "import '../lib/helper.mjs'; read('docs/guide.md'); run('tests/data/set');\n");
    this.run('git', 'add', '.');
    this.run('git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--amend', '--no-edit');
  }

  select(selection = 'chosen') {
    const { status, lines } = this.run('scripts/tiers.mjs', selection);
    assert.equal(status, 0, lines.join('\n'));
    return lines.map((path) => path.match(/^tests\/(.*)\.test\.mjs$/)[1]);
  }

  /** Returns the choice for one more commit that changes these files, and removes that commit. */
  choiceFor(...files) {
    this.commit(...files);
    const chosen = this.select();
    this.run('git', 'reset', '--hard', 'HEAD~1');
    return chosen;
  }
}

test('CI chooses only slow files that have changed, cite a changed path, or belong to its area', () => {
  const repository = new SlowRepository('live/citing', 'web/page', 'sdk/dart');
  const cases = [
    [fileOf('web/page'), ['web/page']],
    ['tests/lib/helper.mjs', ['live/citing']],
    ['docs/guide.md', ['live/citing']],
    ['tests/data/set/rows', ['live/citing']],
    ['store/core.c', ['live/citing']],
    ['sdk/dart/test/checks.dart', ['sdk/dart']],
    ['docs/page.md', []],
    ['tests/data/settings', []],
    [fileOf('web/fast'), []],
  ];
  for (const [path, chosen] of cases) assert.deepEqual(repository.choiceFor(path), chosen, path);
});

test('the changed and closely related files displace the others of the area, and no file is lost', () => {
  const others = numbered('live/other', LIMIT + 20);
  const names = ['live/citing', ...others, 'live/archive_outage', 'web/archive', 'live/edited'];
  const repository = new SlowRepository(...names);
  repository.commit('store/archives/upload.c', fileOf('live/edited'));
  const chosen = repository.select();
  assert.deepEqual(chosen, [...names.slice(0, LIMIT - 2), 'live/archive_outage', 'live/edited']);
  assert.deepEqual([...chosen, ...repository.select('not-chosen')].sort(), names.sort());
});

test('a submission that changes everything gets its newest changed files, and those of an SDK count as several', () => {
  const [live, sdk] = [numbered('live/a', 2 * LIMIT), numbered('sdk/dart', LIMIT)];
  const repository = new SlowRepository(...live, ...sdk);
  repository.commit(...[...live, ...sdk].map(fileOf));
  repository.commit('tests/lib/helper.mjs', 'sdk/dart/a.dart', ...live.slice(LIMIT).map(fileOf));
  assert.deepEqual(repository.select(), live.slice(LIMIT));
  const chosen = repository.choiceFor(...sdk.map(fileOf));
  assert.ok(chosen.some((name) => sdk.includes(name)) && chosen.length < LIMIT, chosen.join());
});

test('the last 20 commits come before the last 100, and earlier ones do not count', () => {
  const edited = numbered('live/a', LIMIT);
  const repository = new SlowRepository('live/citing', ...edited);
  repository.commit(...edited.map(fileOf));
  repository.addCommits(18);
  assert.deepEqual(repository.choiceFor('tests/lib/helper.mjs'), edited);
  repository.addCommits(1);
  assert.deepEqual(repository.choiceFor('tests/lib/helper.mjs').slice(0, 2), ['live/citing', edited[0]]);
  repository.addCommits(80);
  assert.deepEqual(repository.select(), edited);
  repository.addCommits(1);
  assert.deepEqual(repository.select(), []);
});

test("the choice depends on neither the commit's hash nor uncommitted changes", () => {
  const names = numbered('live/a', 4 * LIMIT);
  const repository = new SlowRepository(...names);
  repository.commit('store/core.c');
  repository.addCommits(1);
  repository.append(fileOf(names.at(-1)));
  assert.deepEqual(repository.select(), names.slice(0, LIMIT));
});

test('the costs of a run name its slow files, and the expensive files of the gate', () => {
  const repository = new SlowRepository('live/slow', 'live/unchosen');
  const rows = { 'live/slow': '9\t1\t1', 'live/cheap': '20\t10\t5', 'live/costly': '30\t10\t6' };
  for (const [name, times] of Object.entries(rows)) {
    repository.append(fileOf(name));
    repository.append('build/times.tsv', `${times}\t${fileOf(name)}\tgate\n`);
  }
  assert.deepEqual(repository.run('scripts/tiers.mjs', '--costs', 'build/times.tsv').lines.slice(2), [
    'gate, 2 files: 50 s elapsed, 31 s of CPU',
    '  live/costly: 30 s elapsed, 16 s of CPU',
    'slow, 1 files: 9 s elapsed, 2 s of CPU',
    '  live/slow: 9 s elapsed, 2 s of CPU',
  ]);
});

test("the release's list has the features' checks and the areas, and with the other checks it has each part once", () => {
  const partsOf = (target) => {
    const options = { encoding: 'utf8', env: { PATH: process.env.PATH } };
    return execFileSync('make', ['-nf', 'tests/long.mk', target], options).match(/\blong-\S+/g);
  };
  const [feature, release, other] = ['feature', 'release', 'other'].map((list) => partsOf(`check-long-${list}`));
  // workflows.test.mjs checks that these areas contain every slow file.
  const areas = readFileSync('tests/long.mk', 'utf8')
    .match(/long-area-,(.*)\)/)[1]
    .split(' ');
  for (const part of [...feature, ...areas.map((area) => `long-area-${area}`)]) assert.ok(release.includes(part), part);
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
