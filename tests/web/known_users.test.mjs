// With the server setting `users = known`, only registered users can receive messages. The app rejects a message to any
// other user ID and says why.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bodies, enterPerson, login, pick, startChat } from './lib.mjs';

process.env.PARLEY_CLUSTER_USERS = 'known'; // configures the server that lib.mjs starts

test('a message to a nonexistent user is rejected, and its text moves to the suggested user', async () => {
  const people = await Promise.all([login('ann', 'Ann'), login('zoe', 'Zoe')]);
  const [{ page }] = people;
  const notice = (words) => page.locator('#notice', { hasText: words }).waitFor();
  await startChat(page, 'zoe');
  await page.locator('#chat-title', { hasText: 'Zoe' }).waitFor();
  await enterPerson(page, 'zeo');
  await page.locator('#chat-title', { hasText: 'zeo' }).waitFor();
  await page.locator('.doubt', { hasText: 'User zeo doesn’t exist. Did you mean:' }).waitFor();
  await page.fill('#text', 'hello');
  await page.press('#text', 'Enter');
  await notice('User zeo doesn’t exist.');
  assert.equal(await page.inputValue('#text'), 'hello', 'the text is kept');
  await page.reload();
  await page.locator('#chat-title', { hasText: 'zeo' }).waitFor();
  await page.fill('#text', 'hello again');
  await page.locator('.doubt').getByRole('button', { name: 'Zoe (zoe)' }).click();
  await page.locator('#chat-title', { hasText: 'Zoe' }).waitFor();
  await page.press('#text', 'Enter');
  await page.locator('.bubble .body', { hasText: 'hello again' }).waitFor();
  assert.deepEqual(await bodies(page), ['hello again']);

  // Only a client that has caught up after the reload looks up an ID.
  await page.evaluate(async () => (await import('/app/model.js')).model.client.live());
  await page.click('#new-menu');
  await pick(page, 'New group');
  await enterPerson(page, 'gus', '#pick-who');
  await page.locator('#popup .problem', { hasText: 'User gus doesn’t exist.' }).waitFor();
  assert.equal(await page.locator('#popup .chips li').count(), 0);
  assert.deepEqual(
    people.flatMap((one) => one.page.problems),
    [],
  );
  for (const { context } of people) await context.close();
});
