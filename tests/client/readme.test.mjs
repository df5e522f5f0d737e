// Runs the @parley/client example of the top-level README against the demo, and the Web Push example of the docs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { run, until } from '../lib/cluster.mjs';
import { startDemo } from '../lib/demo.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

test('the README example has ten lines at most and prints the output shown', async (t) => {
  const readme = readFileSync(`${root}/README.md`, 'utf8');
  const [, program] = /```js\n(.*?)```/s.exec(readme);
  const [, output] = /```text\n(.*?)```/s.exec(readme);
  assert.ok(program.trimEnd().split('\n').length <= 10);

  const real = await startDemo();
  t.after(() => real.stop());
  // In the repository root, Node resolves '@parley/client' through the top-level package.json.
  const args = ['--input-type=module', '--eval', program.replace(':8090', `:${real.port}`)];
  const child = run(process.execPath, args, { cwd: root, env: { ...process.env, TOKEN: real.token('ann') } });
  t.after(() => child.kill());
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (bytes) => (printed += bytes));
  await until('the example has printed its output', () => printed.length >= output.length);
  assert.equal(printed, output);
});

test('the Web Push example subscribes only once the service worker is active', async () => {
  const [, program] = /### Web Push.*?```js\nimport .*?\n(.*?)```/s.exec(
    readFileSync(`${root}/docs/guides/push.md`, 'utf8'),
  );
  let isActive = false;
  let registered;
  const subscribe = async ({ applicationServerKey }) => {
    assert.ok(isActive, 'no active service worker');
    return { endpoint: applicationServerKey };
  };
  const registration = { pushManager: { subscribe } };
  const ready = new Promise(setImmediate).then(() => (isActive = true) && registration);
  const scope = {
    url: '',
    token: '',
    user: '',
    button: {},
    Notification: { requestPermission: async () => 'granted' },
    navigator: { serviceWorker: { register: async () => registration, ready } },
    Client: class {
      connect = async () => (this.connection = {});
      live = async () => (this.connection.server = { pushKey: 'key' });
      registerPush = (...args) => (registered = args);
    },
  };
  await new Function(...Object.keys(scope), `return (async () => {${program}})()`)(...Object.values(scope));
  await scope.button.onclick();
  assert.deepEqual(registered, [{ endpoint: 'key' }]);
});
