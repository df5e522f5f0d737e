// Who is meant: by a name that is no id, by one that several people have, by an @ in a large group.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, choose, login, openChat, say, startChat, until } from './lib.mjs';

process.env.PARLEY_EDGE_RATE = '1000'; // of the server that lib.mjs starts: a large group costs much

const done = async (...people) => {
  assert.deepEqual(
    people.flatMap(({ page }) => page.problems),
    [],
  );
  for (const { context } of people) await context.close();
};

test('"Bob" is written to, and bob is offered', async () => {
  const people = await Promise.all([login('bob', 'Bob'), login('cyd', 'Cyd')]);
  const [{ page: bob }, { page: cyd }] = people;
  await startChat(cyd, 'Bob');
  await cyd.fill('#text', 'hello');
  await cyd.locator('.doubt').getByRole('button', { name: 'Bob (bob)' }).click();
  await until(
    'the text went along',
    async () => (await cyd.locator('.doubt').count()) === 0 && (await cyd.inputValue('#text')) === 'hello',
  );
  await cyd.press('#text', 'Enter');
  await openChat(bob, 'Cyd');
  await bubble(bob, 'hello').waitFor();
  await done(...people);
});

test('people are told apart where two have one name, and a group is made of names', async () => {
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
  await dee.fill('#new-who', 'Ann Lee, Ben');
  await dee.press('#new-who', 'Enter');
  await dee.locator('#popup h2', { hasText: 'New group with Ann Lee, Ben' }).waitFor();
  assert.equal(await dee.locator('#popup .doubt').count(), 0);
  await dee.press('#popup input', 'Enter');
  await dee.locator('#chat-detail', { hasText: '3 members' }).waitFor();
  await startChat(ben2, 'dee');
  await say(ben2, 'hi');
  for (const id of ['ben', 'ben2']) await dee.locator('.chats .title', { hasText: `Ben (${id})` }).waitFor();
  await dee.fill('#new-who', 'ann, ben, Ben');
  await dee.press('#new-who', 'Enter');
  await dee.locator('#new-error', { hasText: 'More than one user is named Ben.' }).waitFor();
  await done(...people);
});

test('who is behind the first 200 members can be mentioned, too', async () => {
  const people = await Promise.all([login('eli', 'Eli'), login('zoe', 'Zoe')]);
  const [{ page: eli }, { page: zoe }] = people;
  await eli.evaluate(async () => {
    const { model } = await import('/app/model.js');
    const { chat } = await model.client.createGroup('Choir', [
      ...Array.from({ length: 240 }, (_, i) => `m${i}`),
      'zoe',
    ]);
    (await import('/app/open.js')).openChat(chat);
  });
  await eli.locator('#text').pressSequentially('@zo');
  await eli.locator('#names [role=option]', { hasText: 'Zoe' }).click();
  await eli.press('#text', 'Enter');
  await zoe.getByRole('img', { name: 'mentions you' }).waitFor();
  await done(...people);
});

test('a name beside a message in a group leads to the person', async () => {
  const people = await Promise.all([login('fay', 'Fay'), login('gus', 'Gus')]);
  const [{ page: fay }, { page: gus }] = people;
  await startChat(fay, 'gus, hal');
  await say(fay, 'hello team');
  await openChat(gus, 'Fay, gus, hal');
  await gus.locator('.bubble .sender', { hasText: 'Fay' }).click();
  await gus.locator('#popup').getByRole('menuitem', { name: 'Send message' }).click();
  await gus.locator('#chat-title', { hasText: /^Fay$/ }).waitFor();
  await done(...people);
});

test('a pinned message further up, and one without a text, are shown where they are named', async () => {
  const ada = await login('ada', 'Ada');
  const { page } = ada;
  await startChat(page, 'ada');
  await say(page, 'the plan');
  await choose(page, 'the plan', 'Pin');
  await page.locator('#pinned', { hasText: 'the plan' }).waitFor();
  await page.evaluate(async () => {
    const { model } = await import('/app/model.js');
    for (let i = 1; i <= 80; i++) await model.client.send({ chat: model.openId, body: `line ${i}` });
  });
  await page.reload();
  await page.locator('.bubble', { hasText: 'line 80' }).waitFor();
  await page.locator('#pinned', { hasText: 'the plan' }).waitFor();
  assert.equal(await bubble(page, 'the plan').count(), 0, 'it is further up');
  await done(ada);
});
