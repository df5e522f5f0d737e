// Two phones with the reference app and the web app in Chromium talk, through flight mode and a kill.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { LONG_MS } from '../lib/cluster.mjs';
import { field, say, startApp, tapSettled } from './lib/app.mjs';
import { button, MESSAGE, message, startServer } from './lib/conversations.mjs';

execFileSync('scripts/npm-install.sh', ['tests/web']);
const { launchChromium } = await import('../web/chromium.mjs');

const GROUP = { role: 'button', label: /^Trip/ };
const ALL = ['Where to?', 'Lisbon', 'Porto', 'From the plane', 'Faro'];

test('two phones and the web app see the same conversation', async (t) => {
  const [server, chromium] = await Promise.all([startServer(), launchChromium()]);
  t.after(() => chromium.close().then(() => server.stop()));
  const page = await chromium.newPage({ serviceWorkers: 'block' });
  page.setDefaultTimeout(LONG_MS);
  await page.goto(`${server.url}/#token=${server.token('cat', { name: 'cat' })}`);
  await page.locator('#state:not(.off)').waitFor({ state: 'attached' });
  const bodies = page.locator('.bubble .body');
  async function sayOnWeb(text) {
    await page.fill('#text', text);
    await page.press('#text', 'Enter');
  }

  let ann = await startApp(t, server, 'ann');
  const bob = await startApp(t, server, 'bob');
  await ann.tap(button('New chat'));
  await ann.tap('New group');
  await ann.see('Next');
  for (const user of ['bob', 'cat']) {
    await ann.fill(field('Name or user ID'), user);
    await tapSettled(ann, { testID: `member-${user}` });
  }
  await ann.tap('Next');
  await ann.fill(field('Group name'), 'Trip');
  await ann.tap('Create');
  await ann.see(/created “Trip”/);
  await say(ann, 'Where to?');
  await tapSettled(bob, GROUP);
  await bob.see(message('Where to?'));
  await say(bob, 'Lisbon');
  await ann.see(message('Lisbon'));
  await page.locator('.chats button', { hasText: 'Trip' }).click();
  await bodies.getByText('Lisbon').waitFor();

  await ann.setOnline(false);
  await say(ann, 'From the plane');
  await ann.until('it is stored', () => readFileSync(join(ann.folder, 'files/parley.db')).includes('From the plane'));
  await ann.settle();
  await sayOnWeb('Porto');
  await bob.see(message('Porto'));
  ann = await ann.restart();
  await tapSettled(ann, GROUP);
  await ann.see(message('From the plane'));
  assert.equal(ann.find(message('Porto')), undefined);

  await ann.setOnline(true);
  await bodies.getByText('From the plane').waitFor();
  await sayOnWeb('Faro');
  for (const phone of [ann, bob]) {
    await phone.see(message('Faro'));
    await phone.settle();
    const shown = phone.rows(MESSAGE).map(({ label }) => ALL.find((text) => label.includes(text)));
    assert.deepEqual(shown, ALL);
  }
  await bodies.getByText('Faro').waitFor();
  assert.deepEqual(
    (await bodies.allTextContents()).map((text) => text.trim()),
    ALL,
  );
});
