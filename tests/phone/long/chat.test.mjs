// Tests the message list in Chromium, where it is the DOM version of the list library.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../lib/cluster.mjs';
import { startBrowser } from '../lib/browser.mjs';
import { startServer } from '../lib/conversations.mjs';

test('a short chat sits above the composer, and a long one follows new messages', async (t) => {
  const browser = await startBrowser(t);
  const server = await startServer({ EDGE_ORIGINS: browser.origin });
  const bob = await server.enter('bob');
  t.after(() => bob.close().then(() => server.stop()));
  const { chat } = await bob.send({ to: 'ann', body: 'Note 0' });
  const page = await browser.open({ server, user: 'ann', scene: 'chat', props: { chat } });

  async function isAboveComposer(text) {
    const [row, field] = [await page.getByText(text).boundingBox(), await page.getByRole('textbox').boundingBox()];
    return row && row.y < field.y && field.y - row.y < 100;
  }
  await until('the first message is at the bottom', () => isAboveComposer('Note 0'));
  await Promise.all(Array.from({ length: 40 }, (_, i) => bob.send({ chat, body: `Note ${i + 1}` })));
  await until('the last message is at the bottom', () => isAboveComposer('Note 40'));
  assert.equal(await page.getByRole('button', { name: /^Latest/ }).count(), 0);
});
