// Tests that the bench's web bundle runs in Chromium, with the settings that screenshots need.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Real } from '../../client/lib/real.mjs';
import { until } from '../../lib/cluster.mjs';
import { startBrowser } from '../lib/browser.mjs';

test('a scene chats through a server, in Arabic, at 320 px and with doubled text', async (t) => {
  const browser = await startBrowser(t);
  const server = await Real.up(() => ({ EDGE_ORIGINS: browser.origin }));
  const bob = await server.enter('bob');
  t.after(() => bob.close().then(() => server.stop()));
  await bob.send({ to: 'ann', body: 'Lunch?' });

  const scene = { scene: 'bench#Conversation', props: { to: 'bob' } };
  const page = await browser.open({ server, user: 'ann', ...scene, locale: 'ar', width: 320, fontScale: 2 });
  assert.equal((await page.getByText('Lunch?').boundingBox()).height, 40);
  const send = page.getByRole('button', { name: 'Send' });
  assert.equal((await send.boundingBox()).x, 0);
  await page.getByLabel('Message').fill('Yes');
  await send.tap();
  await until('bob has the reply', () => bob.told.includes('Yes'));
  await page.close();

  const dark = await browser.open({ scene: 'bench#Widgets', colorScheme: 'dark', fontScale: 2 });
  await dark.getByText('dark 2').waitFor();
});
