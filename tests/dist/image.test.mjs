// Starts the image that `make long-image` has built, with its own entry point and command, and opens its login links.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { run, until } from '../lib/cluster.mjs';
import { isolate } from '../lib/isolate.mjs';
import { launchChromium } from '../web/chromium.mjs';

isolate(); // the image listens on port 8080

const LINK = /http:\/\/127\.0\.0\.1:8080\/#code=\S+(?=\s)/g;
const TIMEOUT_MS = 300_000;

test('the image serves the web app, and its links log in two users', async (t) => {
  const container = run('scripts/image.sh', ['run', 'parley'], { stdio: ['ignore', 'pipe', 'pipe'] });
  t.after(() => container.kill());
  let output = '';
  for (const stream of [container.stdout, container.stderr]) stream.on('data', (bytes) => (output += bytes));
  const links = () => output.match(LINK) ?? [];
  await until(
    'two login links',
    () => links().length === 2 || container.exitCode !== null,
    TIMEOUT_MS,
    () => output,
  );
  assert.equal(container.exitCode, null, output);

  const browser = await launchChromium();
  t.after(() => browser.close());
  const names = [];
  for (const link of links()) {
    const page = await browser.newPage();
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.goto(link);
    await page.locator('#state', { hasText: 'online' }).waitFor();
    names.push(await page.locator('#me').textContent());
  }
  assert.match(names.join(), /ann.*,.*bob/is);

  // Buildah would pass the signal on as SIGKILL. This PID namespace has no other server.
  process.kill(Number(execFileSync('pgrep', ['-x', 'parley'])), 'SIGTERM');
  assert.equal((await container.ended).code, 0, output);
});
