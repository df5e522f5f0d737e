// Resolving names to users: display names, ambiguous names, and mentions in a large group.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, choose, login, numbered, openChat, say, sayAll, startChat, until } from './lib.mjs';

process.env.PARLEY_EDGE_RATE = '1000'; // raises the rate limit, because creating a large group has a high cost

const done = async (...people) => {
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
};

test('an empty chat with "Bob" suggests the user bob', async () => {
  const people = await Promise.all([login('bob', 'Bob'), login('cyd', 'Cyd')]);
  const [{ page: bob }, { page: cyd }] = people;
  await startChat(cyd, 'Bob');
  await cyd.fill('#text', 'hello');
  await cyd.locator('.doubt').getByRole('button', { name: 'Bob (bob)' }).click();
  await until(
    'the draft has moved',
    async () => (await cyd.locator('.doubt').count()) === 0 && (await cyd.inputValue('#text')) === 'hello',
  );
  await cyd.press('#text', 'Enter');
  await openChat(bob, 'Cyd');
  await bubble(bob, 'hello').waitFor();
  await done(...people);
});

test('the draft moves to the suggested user even if it is saved while the new chat is being created', async () => {
  const people = await Promise.all([login('max', 'Max'), login('ned', 'Ned')]);
  const [, { page }] = people;
  await startChat(page, 'Max');
  await page.locator('.doubt').getByRole('button', { name: 'Max (max)' }).waitFor();
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    const { createDirect, saveDraft } = client;
    // Delays the creation of the new chat until the debounced save of the draft has finished.
    const saved = new Promise((done) => {
      client.saveDraft = (...args) => saveDraft.apply(client, args).finally(() => setTimeout(done));
    });
    client.createDirect = (user) => saved.then(() => createDirect.call(client, user));
    // Types and clicks in the same event loop task, so that the draft cannot be saved before the click.
    const box = deep.one('#text');
    box.value = 'hello';
    box.dispatchEvent(new Event('input'));
    deep.one('.doubt button').click();
  });
  await page.locator('.doubt').waitFor({ state: 'detached' });
  await until('the draft has moved', async () => (await page.inputValue('#text')) === 'hello');
  await done(...people);
});

test('users with the same name are disambiguated', async () => {
  const people = await Promise.all([
    login('ann', 'Ann Lee'),
    login('ben', 'Ben'),
    login('ben2', 'Ben'),
    login('dee', 'Dee'),
  ]);
  const [ann, ben, ben2, dee] = people.map(({ page }) => page);
  for (const page of [ann, ben]) {
    await startChat(page, 'dee');
    await say(page, 'hi');
  }
  await dee.locator('.chats .title', { hasText: /^Ben$/ }).waitFor();
  await startChat(ben2, 'dee');
  await say(ben2, 'hi');
  for (const id of ['ben', 'ben2']) await dee.locator('.chats .title', { hasText: `Ben (${id})` }).waitFor();
  await dee.fill('#new-who', 'Ben');
  assert.deepEqual(await dee.locator('#people small').allTextContents(), ['ben', 'ben2']);
  await done(...people);
});

test('members beyond the first page of 200 can be mentioned', async () => {
  const people = await Promise.all([login('eli', 'Eli'), login('zoe', 'Zoe')]);
  const [{ page: eli }, { page: zoe }] = people;
  await eli.evaluate(async () => {
    const { model } = await import('/app/model.js');
    const { chat } = await model.client.createGroup('Choir', [
      ...Array.from({ length: 240 }, (_, i) => `m${i}`),
      'zoe',
    ]);
    (await import('/app/open.js')).openChat((await import('/app/model.js')).model, chat);
  });
  await until('the first page of members has loaded', () =>
    eli.evaluate(async () => {
      const { model } = await import('/app/model.js');
      return model.members.has(model.openId);
    }),
  );
  await eli.locator('#text').pressSequentially('@zo');
  await eli.locator('#names [role=option]', { hasText: 'Zoe' }).click();
  await eli.press('#text', 'Enter');
  await zoe.getByRole('img', { name: 'mentions you' }).waitFor();
  await done(...people);
});

test('clicking a sender in a group opens their menu, even while its code is loading', async () => {
  const people = await Promise.all([login('fay', 'Fay'), login('gus', 'Gus')]);
  const [{ page: fay }, { page: gus }] = people;
  await startChat(fay, 'gus, hal');
  await say(fay, 'hello team');
  const held = [];
  await gus.route('**/app/group-*.js', (route) => held.push(route));
  await openChat(gus, 'Fay, gus, hal');
  await gus.locator('.bubble .sender', { hasText: 'Fay' }).click();
  await (await until('the code is requested', () => held[0])).continue();
  await gus.locator('#popup').getByRole('menuitem', { name: 'Send message' }).click();
  await gus.locator('#chat-title', { hasText: /^Fay$/ }).waitFor();
  await done(...people);
});

test('the pinned bar shows a message that is outside the loaded range', async () => {
  const ada = await login('ada', 'Ada');
  const { page } = ada;
  await startChat(page, 'ada');
  await say(page, 'the plan');
  await choose(page, 'the plan', 'Pin');
  await page.locator('#pinned', { hasText: 'the plan' }).waitFor();
  await sayAll(page, numbered('line', 80));
  await page.reload();
  await page.locator('.bubble', { hasText: 'line 80' }).waitFor();
  await page.locator('#pinned', { hasText: 'the plan' }).waitFor();
  assert.equal(await bubble(page, 'the plan').count(), 0, 'the message is not loaded');
  await done(ada);
});
