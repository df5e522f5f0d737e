// A test file that leaves a handle open fails soon after its last test, instead of running until its time limit.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { LONG_MS, run, tempDir } from '../lib/cluster.mjs';

// Runs a test file that has this code and listens on a port. Resolves with its exit status and output.
async function runFile(code, env = {}) {
  const file = join(tempDir('ending'), 'example.test.mjs');
  writeFileSync(
    file,
    `import { createServer } from 'node:net';
    import { after, test } from 'node:test';
    import { sleep } from '${resolve('tests/lib/cluster.mjs')}';
    const server = createServer().listen(0, '127.0.0.1');
    ${code}`,
  );
  const options = { env: { PATH: process.env.PATH, ...env }, timeout: LONG_MS };
  const child = run(process.execPath, ['--test-reporter=tap', file], options);
  const output = await Promise.all([child.stdout.toArray(), child.stderr.toArray()]);
  return { status: (await child.ended).code, output: output.flat().join('') };
}

describe('the end of a test file', { concurrency: true }, () => {
  test('an open handle fails the file, and is named', async () => {
    const { status, output } = await runFile(`test('example', () => {});`);
    assert.equal(status, 1, output);
    assert.match(output, /still open .*TCP/);
  });

  test('a failed `after` hook that skips the cleanup is reported, and the file ends', async () => {
    const code = `
      after(() => Promise.reject(new Error('a node did not stop')));
      after(() => server.close());
      test('example', () => {});`;
    const { status, output } = await runFile(code, { CLEANUP_MS: 3000 });
    assert.equal(status, 1, output);
    assert.match(output, /still open .*TCP/);
    assert.match(output, /error: .*a node did not stop/);
  });

  test('a test that follows a top-level await does not count as cleanup', async () => {
    const code = `
      server.unref();
      test('first', () => {});
      await sleep(200);
      test('second', () => sleep(1000));`;
    const { status, output } = await runFile(code, { CLEANUP_MS: 500 });
    assert.equal(status, 0, output);
  });
});
