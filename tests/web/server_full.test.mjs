// When the server is at its connection limit, the app says so and shows a retry countdown.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findings } from './axe.mjs';
import { base, browser, token } from './lib.mjs';

test('a full server is reported on the first load, and the app connects once there is capacity', async () => {
  const context = await browser.newContext({ serviceWorkers: 'block', bypassCSP: true });
  const page = await context.newPage();
  let isFull = true; // simulates an edge that has reached `max_sockets`
  await page.routeWebSocket('**/v1/ws', (socket) => void (isFull ? socket.close() : socket.connectToServer()));
  for (const path of ['about', 'poll'])
    await page.route(`**/v1/${path}`, (route) =>
      isFull ? route.fulfill({ status: 503, body: '' }) : route.continue(),
    );
  await page.goto(`${base}/#token=${token('ann', 'Ann')}`);
  const why = page.locator('#why-offline');
  await why.getByText('The server is at capacity and can’t accept new connections right now.').waitFor();
  await why.getByText(/Retrying in \d+ s|Reconnecting…/).waitFor();
  assert.deepEqual(await findings(page), []);
  await page.screenshot({ path: 'build/screens/full.png' });
  isFull = false;
  await page.locator('#state:not(.off)').waitFor();
  assert.equal(await why.count(), 0);
  await context.close();
});
