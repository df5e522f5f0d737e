// Sends requests that Schemathesis derives from the OpenAPI document, and checks the responses against the document.
// The server has no push service, webhook or moderation, and its network has only a loopback interface, so no generated
// value can cause a connection to another host.
import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { run, tempDir } from '../../lib/cluster.mjs';
import { isolate } from '../../lib/isolate.mjs';
import { startServer } from '../../lib/server.mjs';

isolate();

const program = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'parley/schemathesis/bin/schemathesis');
const config = fileURLToPath(new URL('schemathesis.toml', import.meta.url));
const hooks = fileURLToPath(new URL('hooks.py', import.meta.url));
const RIGHTS = 'read,send,manage,import,users,export,erase,as,admin';
const settings = {
  CLUSTER_ACCOUNTS: 'on',
  CLUSTER_USERS: 'known',
  EDGE_USER_SEARCH: 1,
  EDGE_ADDRESS_PASSWORDS: 0,
  EDGE_RATE: 100000,
  EDGE_BURST: 100000,
  EDGE_ADDRESS_REFUSED: 0,
};

test('Schemathesis finds no difference between the server and its OpenAPI document', async (t) => {
  const server = await startServer({ settings });
  t.after(() => server.stop());
  const key = server.command('key', 'make', 'backend', '--rights', RIGHTS);
  await server.until('the key is valid', async () => (await server.call(key, 'chats')).status === 200);

  const schemathesis = run(program, ['--config-file', config, 'run', `${server.url}/v1/openapi.json`], {
    cwd: tempDir('schemathesis'),
    env: { PATH: process.env.PATH, URL: server.url, KEY: key, SCHEMATHESIS_HOOKS: hooks, PYTHONDONTWRITEBYTECODE: '1' },
    stdio: ['ignore', 'inherit', 'inherit'],
    timeout: 1800000,
  });
  assert.equal((await schemathesis.ended).code, 0);
  assert.deepEqual(await server.stop(), { code: 0, signal: null }, server.log);
});
