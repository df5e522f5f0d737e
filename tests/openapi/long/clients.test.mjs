// Generates a Go and a Java client with the commands of the backend guide, and lints and runs a program with each.
// A third program uses oapi-codegen. All of them decode real webhook requests.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { tempDir } from '../../lib/cluster.mjs';
import { startServer } from '../../lib/server.mjs';

const BODIES = ['one', 'Grüße 👋', '"quoted" <b> & \\', '四', 'five'];
// The guide stays on openapi-generator 7.27.0, because Maven cannot resolve the parent POM of 7.29.0.
const guide = readFileSync('docs/guides/backend-api.md', 'utf8');
const [setup, generateGo, generateJava] = /^## Go, Java.*?```sh\n(.*?)```/ms.exec(guide)[1].split('\n\n');
const OAPI_CODEGEN = 'github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0';
const GO_MODULE = 'go mod init backend; go mod edit -go=1.27';
// scripts/deps.sh installs Go there if the system's is too old.
const PATH = `${process.env.XDG_CACHE_HOME || join(homedir(), '.cache')}/parley/go/bin:${process.env.PATH}`;
let server, key;

const webhooks = []; // the bodies of the requests for the group `Hooked`
const receiver = createServer(async (request, response) => {
  const body = await text(request);
  if (JSON.parse(body).name === 'Hooked') webhooks.push(body.trim());
  response.writeHead(204).end();
});
const events = () => webhooks.flatMap((body) => JSON.parse(body).events);
const eventLines = () => events().map(({ type, seq, user = '', body = '' }) => `${type} ${user} ${body} ${seq}`);

async function causeEvents() {
  const call = async (user, type, fields) => (await server.call(server.token(user), type, fields)).frame;
  const received = (type) => server.until(`the event ${type}`, () => events().some((event) => event.type === type));
  const { chat } = await call('ann', 'chat.create', { client_msg_id: 'c', name: 'Hooked', members: ['bob'] });
  const { seq } = await call('ann', 'send', { chat, client_msg_id: 'm', body: BODIES[1], metadata: { a: 1 } });
  await received('message');
  await call('bob', 'read', { chat, seq });
  await received('read');
}

before(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const secretFile = join(tempDir('hook'), 'hook.key');
  writeFileSync(secretFile, randomBytes(32).toString('base64'), { mode: 0o600 });
  server = await startServer({
    settings: {
      PUSH_ALLOW: '127.0.0.1',
      HOOK_TEST_URL: `http://127.0.0.1:${receiver.address().port}/`,
      HOOK_TEST_SECRET_FILE: secretFile,
      HOOK_TEST_EVENTS: 'message read',
    },
  });
  key = server.command('key', 'make', 'backend', '--rights', 'read,send,manage,as');
  await server.until('the key is valid', async () => (await get('chats')).ok);
  await causeEvents();
});

after(() => server.stop().finally(() => receiver.close()));

const get = (path) => fetch(`${server.url}/v1/${path}`, { headers: { Authorization: `Bearer ${key}` } });

// Copies a program to an empty directory. Returns a function that runs shell commands there, with BODIES as "$@".
function project(program) {
  const cwd = tempDir('openapi');
  copyFileSync(new URL(program, import.meta.url), join(cwd, program));
  const env = { ...process.env, PATH, URL: server.url, KEY: key, WEBHOOKS: webhooks.join('\n'), LC_ALL: 'C.UTF-8' };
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
  assert.deepEqual(printed, ['page', a, b, 'page', c, d, 'page', e, '404', ...eventLines()]);
}

test('a generated Go client creates a chat, sends, pages through history and decodes webhooks', async () => {
  const sh = project('main.go');
  assert.equal(await sh('gofmt -d main.go'), '');
  await sh(GO_MODULE, setup, generateGo, 'go vet .');
  await checkOutput(await sh('go run . "$@"'));
});

test('a generated Java client creates a chat, sends, pages through history and decodes webhooks', async () => {
  const sh = project('Main.java');
  const classpath = "-cp '.:parley-java/target/classes:parley-java/target/lib/*'";
  await sh(setup, generateJava, `javac -Xlint -Werror ${classpath} Main.java`);
  await checkOutput(await sh(`java ${classpath} Main "$@"`));
});

test("oapi-codegen's client sends and decodes webhooks, with either document", async () => {
  const sh = project('oapi.go');
  assert.equal(await sh('gofmt -d oapi.go'), '');
  await sh(GO_MODULE, 'mkdir parley');
  for (const name of ['openapi', 'openapi-flat']) {
    const options = `-generate types,client -package parley -o parley/client.go "$URL/v1/${name}.json"`;
    await sh(`go run ${OAPI_CODEGEN} ${options}`, 'go mod tidy', 'go vet .');
    assert.deepEqual((await sh('go run .')).trimEnd().split('\n'), ['ack', ...eventLines()]);
  }
});
