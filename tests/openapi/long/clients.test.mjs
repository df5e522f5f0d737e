// Generates a Go and a Java client with the commands of the backend guide, and lints and runs a program with each.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { tempDir } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';

const BODIES = ['one', 'Grüße 👋', '"quoted" <b> & \\', '四', 'five'];
const guide = readFileSync('docs/guides/backend-api.md', 'utf8');
const [setup, generateGo, generateJava] = /^## Go, Java.*?```sh\n(.*?)```/ms.exec(guide)[1].split('\n\n');
let server, key;

before(async () => {
  server = await startServer({ settings: { EDGE_STRICT_FIELDS: 'on' } });
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,as');
  await server.until('the key is valid', async () => (await get('chats')).ok);
});

after(() => server.stop());

const get = (path) => fetch(`${server.url}/v1/${path}`, { headers: { Authorization: `Bearer ${key}` } });

// Copies a program to an empty directory. Returns a function that runs shell commands there, with BODIES as "$@".
function project(program) {
  const cwd = tempDir('openapi');
  copyFileSync(new URL(program, import.meta.url), join(cwd, program));
  const env = { ...process.env, URL: server.url, KEY: key, LC_ALL: 'C.UTF-8' };
  return (...commands) =>
    new Promise((done, fail) => {
      execFile('sh', ['-ec', commands.join('\n'), 'sh', ...BODIES], { cwd, env, timeout: 900000 }, (error, stdout) =>
        error ? fail(new Error(error.message + stdout.slice(-4000))) : done(stdout),
      );
    });
}

async function checkOutput(output) {
  const [chat, ...printed] = output.trimEnd().split('\n');
  const { messages } = await (await get(`history?chat=${chat}&after=1`)).json();
  const [a, b, c, d, e] = BODIES.map((body, i) => `${messages[i].ts_ms} ann ${i} ${body}`);
  assert.deepEqual(printed, ['page', a, b, 'page', c, d, 'page', e, '404']);
}

test('a generated Go client creates a chat, sends and pages through history', async () => {
  const sh = project('main.go');
  assert.equal(await sh('gofmt -d main.go'), '');
  await sh('go mod init backend', setup, generateGo, 'go vet .');
  await checkOutput(await sh('go run . "$@"'));
});

test('a generated Java client creates a chat, sends and pages through history', async () => {
  const sh = project('Main.java');
  const classpath = "-cp '.:parley-java/target/classes:parley-java/target/lib/*'";
  await sh(setup, generateJava, `javac -Xlint -Werror ${classpath} Main.java`);
  await checkOutput(await sh(`java ${classpath} Main "$@"`));
});
