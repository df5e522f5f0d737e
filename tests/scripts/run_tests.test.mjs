// Tests scripts/run-tests.sh in a temporary tree, with fake tests that fail on their first runs and then pass.
import assert from 'node:assert/strict';
import { execSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '../..');

class Tree {
  constructor(t) {
    this.dir = mkdtempSync(join(tmpdir(), 'parley-runner-'));
    t.after(() => rmSync(this.dir, { recursive: true, force: true }));
    for (const file of [
      'scripts/run-tests.sh',
      'scripts/tiers.mjs',
      'scripts/areas.sh',
      'scripts/toolchains.sh',
      'scripts/npm-install.sh',
      'tests/lib/progress.cjs',
      'tests/lib/traffic.cjs',
    ]) {
      copyFileSync(join(root, file), this.path(file));
    }
    this.list('readme');
    this.list('slow');
  }

  list(kind, ...names) {
    writeFileSync(this.path(`scripts/${kind}-node-tests.txt`), names.join('\n'));
  }

  commit() {
    const script = 'git init && git add . && git -c user.name=test -c user.email=test@example.com commit -m test';
    execSync(script, { cwd: this.dir, stdio: 'pipe' });
  }

  path(file) {
    mkdirSync(dirname(join(this.dir, file)), { recursive: true });
    return join(this.dir, file);
  }

  // A cmocka program that executes `failure` on its first run and passes afterwards.
  program(stage, name, failure = 'echo "[  FAILED  ] flaky"; exit 1') {
    writeFileSync(this.path(`tests/${stage}/${name}.c`), '');
    const script = `#!/bin/sh\nprintf x >>${name}.runs\nif [ "$(cat ${name}.runs)" = x ]; then ${failure}; fi\necho "[       OK ] flaky"\n`;
    writeFileSync(this.path(`build/tests/${stage}/${name}`), script, { mode: 0o755 });
  }

  // A Node test file with one test that always passes and one that fails on the first `failures` runs.
  nodeFile(folder, name, failures = 0) {
    writeFileSync(
      this.path(`tests/${folder}/${name}.test.mjs`),
      `
      import { appendFileSync, readFileSync } from 'node:fs';
      import { test } from 'node:test';
      appendFileSync('${name}.runs', 'x');
      test('stable', () => {});
      test('flaky', () => { if (readFileSync('${name}.runs').length <= ${failures}) throw new Error('planted\\n\\n  cause'); });`,
    );
  }

  runs(name) {
    return readFileSync(this.path(`${name}.runs`)).length;
  }

  run(...stages) {
    const { status, stdout } = spawnSync(this.path('scripts/run-tests.sh'), ['build', ...stages], {
      encoding: 'utf8',
      env: { PATH: process.env.PATH, ...this.env },
      timeout: 120_000,
    });
    return { status, stdout, summary: stdout.trimEnd().split('\n').at(-1) };
  }
}

for (const stage of ['unit', 'simulation']) {
  test(`a failed ${stage} test is not rerun`, (t) => {
    const tree = new Tree(t);
    tree.program(stage, 'test_flaky');
    tree.program(stage, 'test_stable', 'true');
    const { status, stdout, summary } = tree.run(stage);
    assert.deepEqual([status, summary, tree.runs('test_flaky')], [1, '1 passed, 1 failed', 1]);
    assert.match(stdout, /^failed: test_flaky: flaky$/m);
  });
}

test('a failed random run is not rerun', (t) => {
  const tree = new Tree(t);
  tree.program('random', 'random');
  writeFileSync(
    tree.path('build/tests/random/random'),
    '#!/bin/sh\nprintf x >>random.runs\ncase "$*" in *--keep*) exit 1 ;; esac\n',
  );
  const { status, summary } = tree.run('random');
  // two runs, because the `random` stage starts the program twice; a rerun would add a third
  assert.deepEqual([status, summary, tree.runs('random')], [1, '1 passed, 1 failed', 2]);
});

test('a program that is killed or runs no test counts as a failure', (t) => {
  const tree = new Tree(t);
  for (let i = 0; i < 8; i++) tree.program('unit', `test_killed${i}`, 'kill -KILL $$');
  tree.program('unit', 'test_empty', 'exit 0');
  tree.program('unit', 'test_stable', 'true');
  const { status, summary } = tree.run('unit');
  assert.deepEqual([status, summary], [1, '1 passed, 9 failed']);
});

test('a failed Node test is not rerun, and is named in the summary', (t) => {
  const tree = new Tree(t);
  tree.nodeFile('live/subfolder', 'once', 1);
  tree.nodeFile('live/long', 'other_stage', 1);
  const { status, stdout, summary } = tree.run('live');
  assert.deepEqual([status, summary, tree.runs('once')], [1, '1 passed, 1 failed', 1]);
  assert.match(stdout, /^failed: .*once\.test\.mjs: flaky: planted \| cause$/m);
});

test('a job has its own session, and a background stage has one session with the lowest priority', (t) => {
  const tree = new Tree(t);
  const describe = (name) => `{ cut -d ' ' -f 6 /proc/$$/stat; cat /proc/$$/autogroup; } >${name}`;
  const programs = { a: 'unit', b: 'unit', c: 'simulation', d: 'simulation' };
  for (const [name, stage] of Object.entries(programs)) tree.program(stage, `test_${name}`, describe(name));
  assert.equal(tree.run('background:simulation', 'unit').summary, '4 passed, 0 failed');
  const [a, b, c, d] = Object.keys(programs).map((name) => readFileSync(tree.path(name), 'utf8').split('\n'));
  assert.equal(new Set([a[0], b[0], c[0]]).size, 3);
  assert.equal(c[0], d[0]);
  if (c[1]) assert.match(c[1], / nice 19$/); // unless the kernel has no autogroups
});

test('BACKGROUND_NICE gives a background stage a share of a busy machine', (t) => {
  const tree = new Tree(t);
  tree.env = { BACKGROUND_NICE: '5' };
  const describe = (name) => `{ cut -d ' ' -f 41 /proc/$$/stat; cat /proc/$$/autogroup; } >${name}`;
  tree.program('unit', 'test_a', describe('a'));
  tree.program('simulation', 'test_b', describe('b'));
  assert.equal(tree.run('background:simulation', 'unit').summary, '2 passed, 0 failed');
  const [[normal], [policy, group]] = ['a', 'b'].map((name) => readFileSync(tree.path(name), 'utf8').split('\n'));
  assert.equal(policy, normal);
  if (group) assert.match(group, / nice 5$/);
});

const HANGS = [
  ["test('first', () => {}); test('waits', () => new Promise(() => setInterval(() => {}, 100)));", 'in "waits"'],
  ["test('outer', (t) => t.test('blocks', block));", 'in "outer", "blocks"'],
  ["test('leaks', () => void setInterval(() => {}, 100));", 'after "leaks"'],
  ['block();', 'before any test started'],
];

test('a file that times out names the test, also if its event loop is blocked', (t) => {
  const tree = new Tree(t);
  tree.env = { FILE_SECONDS: '6', KILL_SECONDS: '1' };
  const head = `import { test } from 'node:test';
    process.on('SIGTERM', () => process.exit(1));
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`;
  for (const [i, [code]] of HANGS.entries()) writeFileSync(tree.path(`tests/live/hang${i}.test.mjs`), head + code);
  const { stdout } = tree.run('live');
  for (const [i, [, position]] of HANGS.entries())
    assert.ok(stdout.includes(`failed: tests/live/hang${i}.test.mjs: timed out after 6 s, ${position}\n`), stdout);
});

test('a C program that times out names the test', (t) => {
  const tree = new Tree(t);
  tree.env = { TEST_SECONDS: '2' };
  tree.program('unit', 'test_hangs', 'echo "[ RUN      ] sleeps"; sleep 60');
  assert.match(tree.run('unit').stdout, /^failed: test_hangs: timed out after 2 s, in "sleeps"$/m);
});

test('lint runs alongside later stages, and its failure fails the run', (t) => {
  const tree = new Tree(t);
  const script = '#!/bin/sh\nuntil [ -e test_stable.runs ]; do sleep 0.05; done\nexit 1\n';
  writeFileSync(tree.path('scripts/lint.sh'), script, { mode: 0o755 });
  tree.program('unit', 'test_stable', 'true');
  const { status, stdout, summary } = tree.run('lint', 'unit');
  assert.deepEqual([status, summary], [1, '1 passed, 1 failed']);
  assert.match(stdout, /^failed: lint/m);
});

test('the summary waits for lint', (t) => {
  const tree = new Tree(t);
  writeFileSync(tree.path('scripts/lint.sh'), '#!/bin/sh\n', { mode: 0o755 });
  assert.equal(tree.run('lint').summary, '1 passed, 0 failed');
});

test('slow Node files start first, and each file runs once', (t) => {
  const tree = new Tree(t);
  tree.env = { NODE_JOBS: '1' };
  for (const name of ['avatars', 'fast', 'page']) tree.nodeFile('web', name);
  tree.list('slow', 'web/page', 'web/avatars');
  const { stdout } = tree.run('web');
  assert.deepEqual(stdout.match(/\w+(?=\.test\.mjs)/g), ['page', 'avatars', 'fast']);
});

test("the README's tier runs only its files, and the last lines say what it left out", (t) => {
  const tree = new Tree(t);
  tree.env = { LEFT_OUT: 'left out: the rest' };
  for (const name of ['fast', 'page']) tree.nodeFile('web', name);
  tree.list('readme', 'web/fast');
  const { stdout } = tree.run('readme');
  assert.deepEqual(stdout.match(/\w+(?=\.test\.mjs)/g), ['fast']);
  assert.ok(stdout.endsWith('left out: the rest\n2 passed, 0 failed\n'), stdout);
});

test('joined selections run as one stage, which starts with the slow files that CI has chosen', (t) => {
  const tree = new Tree(t);
  tree.env = { NODE_JOBS: '1' };
  for (const name of ['fast', 'unrelated']) tree.nodeFile('web', name);
  tree.list('slow', 'web/unrelated', 'web/page');
  tree.commit();
  tree.nodeFile('web', 'page', 1);
  tree.commit();
  const { status, summary, stdout } = tree.run('gate+chosen');
  assert.deepEqual([status, summary], [1, '3 passed, 1 failed']);
  assert.match(stdout, /page\.test\.mjs failed[^]*fast\.test\.mjs: 2 passed/);
});

test('RANDOM_SEEDS replaces the time limit of the random stage, also in the background', (t) => {
  const tree = new Tree(t);
  tree.env = { RANDOM_FIRST: '1', RANDOM_SEEDS: '60' };
  writeFileSync(tree.path('build/tests/random/random'), '#!/bin/sh\necho "$*" >>arguments\n', { mode: 0o755 });
  assert.equal(tree.run('background:random').summary, '2 passed, 0 failed');
  const calls = readFileSync(tree.path('arguments'), 'utf8').trim().split('\n').sort();
  assert.deepEqual(calls, ['--first 1 --seeds 30', '--first 500000001 --seeds 30 --keep']);
});

test('a stage that does not exist is an error', (t) => {
  assert.equal(new Tree(t).run('tpyo').status, 2);
});

test('LINT_STEPS selects the lint steps', (t) => {
  const tree = new Tree(t);
  writeFileSync(tree.path('scripts/lint.sh'), '#!/bin/sh\necho "steps: [$*]"\n', { mode: 0o755 });
  assert.match(tree.run('lint').stdout, /^steps: \[\]$/m);
  tree.env = { LINT_STEPS: 'docs recent:cppcheck' };
  assert.match(tree.run('lint').stdout, /^steps: \[docs recent:cppcheck\]$/m);
});

test('the summary names a process that failed after the last test', (t) => {
  const tree = new Tree(t);
  copyFileSync(join(root, 'tests/lib/sanitizers.mjs'), tree.path('tests/lib/sanitizers.mjs'));
  const code =
    "import { checkExit } from '../lib/sanitizers.mjs'; checkExit('store1', {}, 'a.c:1: runtime error: overflow');";
  writeFileSync(tree.path('tests/live/serve.test.mjs'), code);
  assert.match(tree.run('live').stdout, /^failed: .*serve.test.mjs: store1: a.c:1: runtime error: overflow$/m);
});

test('SDKS selects the test files of the native SDKs', (t) => {
  const tree = new Tree(t);
  for (const name of ['common', 'dart', 'kotlin', 'python']) tree.nodeFile('sdk', name);
  function ran(env) {
    tree.env = { NODE_JOBS: '1', ...env };
    return tree.run('sdk').stdout.match(/\w+(?=\.test\.mjs)/g);
  }
  assert.deepEqual(ran({}), ['common', 'dart', 'kotlin', 'python']);
  assert.deepEqual(ran({ SDKS: 'kotlin' }), ['common', 'kotlin']);
  assert.deepEqual(ran({ SDKS: 'python' }), ['python']);
  assert.deepEqual(ran({ SDKS: '' }), ['common']);
});

test('the results of a background stage are counted, and its failure is final', (t) => {
  const tree = new Tree(t);
  tree.program('simulation', 'test_flaky');
  tree.program('simulation', 'test_stable', 'true');
  tree.program('unit', 'test_other', 'true');
  const first = tree.run('background:simulation', 'unit');
  assert.deepEqual([first.status, first.summary, tree.runs('test_flaky')], [1, '2 passed, 1 failed', 1]);
  assert.match(first.stdout, /^failed: simulation: flaky$/m);
  const second = tree.run('background:simulation', 'unit');
  assert.deepEqual([second.status, second.summary], [0, '3 passed, 0 failed']);
});
