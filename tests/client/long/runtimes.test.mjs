// Runs program.mjs in Bun and Deno, from their npm packages.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { until } from '../../lib/cluster.mjs';
import { Real } from '../lib/real.mjs';

const path = (name) => fileURLToPath(new URL(name, import.meta.url));
const modules = (name) => path(`node_modules/${name}`);
const RUNTIMES = {
  bun: [modules(`@oven/bun-linux-${process.arch === 'arm64' ? 'aarch64' : 'x64'}/bin/bun`), '--no-install'],
  deno: [modules(`@deno/linux-${process.arch}-glibc/deno`), 'run', '--allow-all', '--no-lock'],
};

let real, key, project;
before(async () => {
  real = await Real.up();
  key = real.command('key', 'make', 'test', '--rights', 'read,send');
  await until('the key is loaded', async () => (await real.call(key, 'chats')).status === 200);
  project = `${real.data}/project`;
  cpSync(path('../../../web/client'), `${project}/node_modules/@parley/client`, { recursive: true });
  cpSync(path('program.mjs'), `${project}/program.mjs`);
  writeFileSync(`${project}/package.json`, '{"type":"module","dependencies":{"@parley/client":"*"}}');
});
after(() => real?.stop());

for (const [name, [command, ...args]] of Object.entries(RUNTIMES)) {
  test(`the client and the server library work in ${name}`, async () => {
    const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DENO_DIR: `${project}/cache`, DO_NOT_TRACK: '1' };
    const all = [...args, 'program.mjs', real.url, real.data, key, name];
    const { stdout } = await promisify(execFile)(command, all, { cwd: project, env, timeout: 60000 });
    assert.deepEqual(JSON.parse(stdout), { body: 'héllo', file: 'hi', from: 'device', usedWebSocket: true });
  });
}
