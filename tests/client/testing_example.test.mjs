// Runs the commands with which the manual tests an application (examples/testing).
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { freePort, parley, tempDir } from '../lib/cluster.mjs';

test('the sample tests pass twice on one server', async (t) => {
  const [dir, port] = [tempDir('testing'), await freePort(0)];
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  symlinkSync(resolve(parley), `${dir}/parley`);
  const [, commands] = /^## Test your application.*?```sh\n(.*?)```/ms.exec(
    readFileSync('docs/clients/server-sdk.md', 'utf8'),
  );
  const again = commands.trim().split('\n').at(-1);
  const script = `trap 'kill $!; wait' EXIT\n${commands.replaceAll('8090', port)}${again}`;
  const env = {
    ...process.env,
    PATH: `${dir}:${process.env.PATH}`,
    TMPDIR: dir,
    PARLEY_URL: `http://127.0.0.1:${port}`,
    no_proxy: '127.0.0.1',
    NODE_TEST_CONTEXT: undefined, // the sample reports as a program of its own
  };
  const { status, stdout, stderr } = spawnSync('bash', ['-ec', script], { env, encoding: 'utf8', timeout: 120_000 });
  assert.equal(status, 0, stdout + stderr);
  assert.equal(stdout.match(/ pass 2$/gm)?.length, 2, stdout);
});
