// Sets up and runs examples/shop.mjs as docs/guides/example-backend.md describes, against a dedicated server.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort, parley, run, until } from '../lib/cluster.mjs';
import { revoke } from '../lib/revocation.mjs';
import { startServer } from '../lib/server.mjs';

const page = readFileSync('docs/guides/example-backend.md', 'utf8');

test('the example backend prints the documented output', async (t) => {
  const hookPort = await freePort(1);
  const server = await startServer();
  t.after(() => server.stop());
  const { data } = server;
  await server.kill('SIGTERM');
  const [, rights] = /--rights (\S+)/.exec(page);
  writeFileSync(join(data, 'shop.key'), server.command('key', 'make', 'shop', '--rights', rights));
  writeFileSync(join(data, 'hook.key'), execFileSync('openssl', ['rand', '-base64', '32']), { mode: 0o600 });
  const [settings] = /^ {7}push\n.*?\n(?=\n)/ms.exec(page);
  appendFileSync(
    join(data, 'cluster.conf'),
    settings
      .replace(/^ {7}/gm, '')
      .replaceAll('127.0.0.1:8000', `127.0.0.1:${hookPort}`)
      .replace(/^( +)before_default.*/m, '$&\n$1before_ms = 5000'), // a timeout would allow the phone number
  );
  execFileSync(parley, ['config', 'check', join(data, 'cluster.conf')]);
  await server.start();
  await revoke(data, 'ann', { exact: true }); // the shop's token for ann must work nevertheless
  let printed = '';
  const shop = run(process.execPath, ['examples/shop.mjs', server.url, data, hookPort], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  for (const stream of [shop.stdout, shop.stderr]) stream.setEncoding('utf8').on('data', (text) => (printed += text));
  await until(
    'the example prints the email notice',
    () => printed.includes('mail to'),
    60000,
    () => printed + server.command('hooks'),
  );
  await shop.ended;
  const shown = /the output is:\n\n(.*?)\n\n/s
    .exec(page)[1]
    .split('\n')
    .map((line) => line.trim());
  assert.deepEqual(printed.trim().split('\n').sort(), shown.sort()); // responses and webhooks arrive in either order
});
