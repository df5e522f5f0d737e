// Sets up and runs examples/shop.mjs as docs/guides/example-backend.md describes, against a dedicated server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { freePort, parley, run, until } from '../lib/cluster.mjs';

const data = mkdtempSync(join(tmpdir(), 'parley-shop-'));
const page = readFileSync('docs/guides/example-backend.md', 'utf8');
let server;

async function serve(port) {
  server = run(parley, ['serve', '--data', data, '--port', port], { stdio: 'ignore' });
  await until('parley serve is ready', () =>
    fetch(`http://127.0.0.1:${port}/healthz`).then(
      (r) => r.ok,
      () => false,
    ),
  );
}

async function end() {
  server.kill('SIGTERM');
  await server.ended;
}

after(async () => {
  await end();
  rmSync(data, { recursive: true, force: true });
});

test('the example backend prints the documented output', async () => {
  const [port, hookPort] = [await freePort(0), await freePort(1)];
  await serve(port);
  await end();
  const [, rights] = /--rights (\S+)/.exec(page);
  writeFileSync(
    join(data, 'shop.key'),
    execFileSync(parley, ['key', 'make', 'shop', '--rights', rights, '--data', data], {
      stdio: ['ignore', 'pipe', 'ignore'],
    }),
  );
  writeFileSync(join(data, 'hook.key'), execFileSync('openssl', ['rand', '-base64', '32']), { mode: 0o600 });
  const [settings] = /^ {7}push\n.*?\n(?=\n)/ms.exec(page);
  appendFileSync(
    join(data, 'cluster.conf'),
    settings.replace(/^ {7}/gm, '').replaceAll('127.0.0.1:8000', `127.0.0.1:${hookPort}`),
  );
  execFileSync(parley, ['config', 'check', join(data, 'cluster.conf')]);
  await serve(port);
  let printed = '';
  const shop = run(process.execPath, ['examples/shop.mjs', `http://127.0.0.1:${port}`, data, hookPort], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  for (const stream of [shop.stdout, shop.stderr]) stream.setEncoding('utf8').on('data', (text) => (printed += text));
  const hooks = () => execFileSync(parley, ['hooks', '--data', data], { encoding: 'utf8' });
  await until(
    'the example prints the email notice',
    () => printed.includes('mail to'),
    60000,
    () => printed + hooks(),
  );
  await shop.ended;
  const shown = /the output is:\n\n(.*?)\n\n/s
    .exec(page)[1]
    .split('\n')
    .map((line) => line.trim());
  assert.deepEqual(printed.trim().split('\n').sort(), shown.sort()); // responses and webhooks arrive in either order
});
