// "Delete chat for me" in the web app.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import {
  bodies,
  bubble,
  caller,
  chooseForChat,
  confirm,
  confirmed,
  login,
  openChat,
  pick,
  restart,
  say,
  stopServer,
  until,
} from './lib.mjs';
import { shoot } from './shots.mjs';

let page, other;
const bob = caller('bob', 'Bob');
const shows = (tab, text) => tab.getByText(text).count();
afterEach(() => assert.deepEqual([...page.problems, ...other.problems], []));

async function clear() {
  await chooseForChat(page, 'Delete chat for me…');
  await confirm(page);
}

test('the messages leave the list, pins, threads and search of both devices, and only later ones return', async () => {
  const options = { viewport: { width: 1440, height: 900 } };
  [{ page }, { page: other }] = [await login('ann', 'Ann', options), await login('ann', 'Ann', options)];
  const { chat, seq } = await bob('send', { to: 'ann', body: 'Secret plan' });
  await bob('message.pin', { chat, seq });
  await bob('send', { chat, body: 'Secret detail', reply_to: seq, thread_only: true });
  for (const tab of [page, other]) await openChat(tab, 'Bob');
  await other.click('.thread-link');
  await bubble(other, 'Secret detail').waitFor();
  await other.fill('#new-who', 'secret');
  await other.locator('#people .found').first().waitFor();

  await chooseForChat(page, 'Delete chat for me…');
  await page.getByText('Other members and the server keep them.').waitFor();
  await shoot(page, 'clear-chat');
  await confirm(page);
  await page.locator('#chats button').waitFor({ state: 'detached' });
  let left;
  const isClean = async () =>
    (left = await other.getByText(/Secret (plan|detail)/).evaluateAll((nodes) => nodes.map((node) => node.className)))
      .length === 0;
  await until('the other device shows no old text', isClean, undefined, () => left.join());

  await bob('send', { chat, body: 'Fresh start' });
  await openChat(page, 'Fresh start');
  for (const tab of [page, other]) {
    await bubble(tab, 'Fresh start').waitFor();
    assert.deepEqual(await bodies(tab), ['Fresh start']);
    assert.equal(await tab.locator('.pinned:visible').count(), 0);
  }
  assert.ok((await bob('history', { chat })).messages.some(({ body }) => body === 'Secret plan'));
  await other.context().close();
});

test('a group is deleted offline, and can still be found to write in it', async () => {
  const { chat } = await bob('chat.create', { name: 'Team', members: ['ann'] });
  await bob('send', { chat, body: 'Old news' });
  await openChat(page, 'Team');
  await bubble(page, 'Old news').waitFor();
  await stopServer();
  await page.locator('#why-offline').waitFor();
  await clear();
  await until('the group is hidden', async () => (await shows(page, 'Old news')) === 0);
  await restart();
  await confirmed(page);
  await page.reload();
  await page.locator('#chats button', { hasText: 'Fresh start' }).waitFor();
  assert.equal(await page.locator('#chats button').count(), 1);
  await page.fill('#new-who', 'team');
  await page.locator('#people [role=option]', { hasText: /Team/ }).click();
  await say(page, 'Back again');
  await bubble(page, 'Back again').locator('.mark:not(.sending)').waitFor();
  assert.deepEqual(await bodies(page), ['Back again']);
});

test('a new device deletes the latest thread replies of a chat that it has never opened', async () => {
  const { chat } = await bob('chat.create', { name: 'Unopened', members: ['cat'] });
  const root = await bob('send', { chat, body: 'Topic' });
  const reply = await bob('send', { chat, body: 'Detail', reply_to: root.seq, thread_only: true });
  ({ page } = await login('cat', 'Cat'));
  await page.locator('#chats button', { hasText: 'Unopened' }).click({ button: 'right' });
  await pick(page, 'Delete chat for me…');
  const isStored = async () => (await (await import('/app/model.js')).model.client.search('Topic')).length > 0;
  await until('the device has a page', () => page.evaluate(isStored));
  await confirm(page);
  await until('it is cleared', async () => (await caller('cat')('chat.get', { chat })).cleared_seq === reply.seq);
});
