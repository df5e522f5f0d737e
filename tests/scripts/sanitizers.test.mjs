// A test file fails if a process has a sanitizer report at its exit, although all tests of the file have passed.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { tempDir } from '../lib/cluster.mjs';

const dir = tempDir('sanitizers');
const REPORT = '==1==ERROR: LeakSanitizer: detected memory leaks';

// Runs a file with one test, whose cleanup must reach its last hook.
function runFile(body) {
  const file = join(dir, 'example.test.mjs');
  writeFileSync(
    file,
    `import { spawnSync } from 'node:child_process';
    import { after, test } from 'node:test';
    import { Cluster, until } from '${resolve('tests/lib/cluster.mjs')}';
    import { startServer } from '${resolve('tests/lib/server.mjs')}';
    test('example', async (t) => { ${body}; t.after(() => console.log('cleaned up')); });`,
  );
  const options = { encoding: 'utf8', env: { PATH: process.env.PATH }, timeout: 120000 };
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--test-reporter=tap', file], options);
  assert.match(stdout, /cleaned up[^]*^# pass 1$/m, stdout + stderr);
  return [status, stderr.match(/(?<=^process failed: ).*/m)?.[0]];
}

// Returns a stub of the server that responds to SIGTERM with this log line and shell command.
function stub(line, end) {
  const script = `#!/bin/sh
    case $1 in init) exit ;; config) echo store1 store - 0; exit ;; esac
    trap 'echo "${line}" >&2; ${end}' TERM
    echo ready >&2
    while :; do sleep 0.05; done`;
  writeFileSync(join(dir, 'server'), script, { mode: 0o755 });
  return `'${join(dir, 'server')}'`;
}

const serve = (binary) => `
  const server = await startServer({ binary: ${binary}, ready: ({ log }) => log.includes('ready') });
  t.after(() => server.stop())`;

test('a server that stops cleanly passes', () => {
  assert.deepEqual(runFile(serve(stub('stopped', 'exit 0'))), [0, undefined]);
});

test("a report in the server's log fails the file, whatever the exit status is", () => {
  for (const status of [0, 23])
    assert.deepEqual(runFile(serve(stub(REPORT, `exit ${status}`))), [1, `parley serve: ${REPORT}`]);
});

test('a nonzero exit status or a crash after SIGTERM fails the file', () => {
  assert.deepEqual(runFile(serve(stub('stopped', 'exit 23'))), [1, 'parley serve exited with 23']);
  assert.deepEqual(runFile(serve(stub('stopped', 'kill -SEGV $$'))), [1, 'parley serve exited with SIGSEGV']);
});

const startStore = (binary) => `
  const cluster = await Cluster.make({ binary: ${binary} });
  cluster.start('store1');
  await until('the start', () => cluster.log('store1').includes('ready'));
  t.after(() => cluster.stop({ quiet: true }))`;

test('a quiet stop of a cluster lets the nodes report leaks', () => {
  assert.deepEqual(runFile(startStore(stub(REPORT, 'exit 23'))), [1, `store1: ${REPORT}`]);
});

test('a node that fails to stop in the middle of a test fails the file', () => {
  const body = `${startStore(stub('stopped', 'exit 23'))}; await cluster.term('store1')`;
  assert.deepEqual(runFile(body), [1, 'store1 exited with 23']);
});

test('a node that hangs after SIGTERM fails the file', () => {
  const body = `${startStore(stub('stopping', ':'))};
    const { setTimeout } = globalThis;
    globalThis.setTimeout = (callback) => setTimeout(callback, 100);
    await cluster.term('store1');
    globalThis.setTimeout = setTimeout`;
  assert.deepEqual(runFile(body), [1, 'store1 did not stop after SIGTERM']);
});

test('a paused node stops cleanly', () => {
  const body = `${startStore(stub('stopped', 'exit 0'))};
    cluster.signal('store1', 'SIGSTOP');
    if ((await cluster.term('store1')).code !== 0) throw new Error('the node was killed')`;
  assert.deepEqual(runFile(body), [0, undefined]);
});

// The test process stalls after each signal, as on a busy machine.
test('a stopping node receives no SIGCONT, which can hang its leak check', () => {
  const body = `${startStore(stub('stopping', 'trap "exit 23" CONT; sleep 1; exit 0'))};
    const kill = process.kill;
    process.kill = (...args) => kill(...args) && spawnSync('sleep', ['0.3']);
    await cluster.term('store1')`;
  assert.deepEqual(runFile(body), [0, undefined]);
});

const BUGS = {
  LeakSanitizer: 'for (int i = 0; i < 9; i++) malloc(9); return 1;',
  UndefinedBehaviorSanitizer: 'volatile int n = 2147483647; return n + 1;',
};

for (const [sanitizer, code] of Object.entries(BUGS)) {
  test(`a report of ${sanitizer} fails the file even if the test ignores the process's output and status`, () => {
    const program = join(dir, 'buggy');
    const input = `#include <stdlib.h>\nint main(void) { ${code} }`;
    execFileSync('gcc', ['-w', '-no-pie', '-fsanitize=address,undefined', '-o', program, '-xc', '-'], { input });
    const [status, problem] = runFile(`spawnSync('${program}', { stdio: 'ignore' })`);
    assert.equal(status, 1);
    assert.match(problem, new RegExp(`^report.buggy.\\d+: .*(${sanitizer}|runtime error)`));
  });
}
