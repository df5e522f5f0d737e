// A mention reaches its user although the member list is hidden, missing or still loading.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { bubble, call, login, openChat, say, token, until } from './lib.mjs';

const NAMES = { owner: 'Olga', u1: 'Bob', u2: 'Cleo' };
const as = (user, type, fields) => call(token(user, NAMES[user]), type, { client_msg_id: randomUUID(), ...fields });

async function mentionsOf(chat, text) {
  let sent;
  await until(`"${text}" is stored`, async () => {
    sent = (await as('owner', 'history', { chat })).messages.find(({ body }) => body === text);
    return sent;
  });
  return sent.mentions;
}

test('mentions without a complete member list', async (t) => {
  const { page, context } = await login('ann', 'Ann');
  const suggestion = (name) => page.locator('#names [role=option]', { hasText: name });

  await t.test('a subscriber completes the name of an author from full-width characters', async () => {
    const { chat } = await as('owner', 'chat.create', { name: 'Hall', channel: true, members: ['ann', 'u1'] });
    await as('owner', 'chat.rules', { chat, post: 'member' });
    await as('u1', 'send', { chat, body: 'Who has the key?' });
    await openChat(page, 'Hall');
    await bubble(page, 'Who has the key?').waitFor();
    await page.fill('#text', '＠ｂｏ');
    await suggestion('Bob').click();
    await page.keyboard.type('me');
    await page.press('#text', 'Enter');
    assert.deepEqual(await mentionsOf(chat, '@Bob me'), ['u1']);
  });

  await t.test('the first text with markup waits for the parser, which finds its mentions', async () => {
    const { chat } = await as('ann', 'chat.create', { name: 'Code', members: ['owner', 'u1', 'u2'] });
    await openChat(page, 'Code');
    const text = '> @all\n`a` @u1\n```\n@all @u2';
    await page.fill('#text', text);
    await page.press('#text', 'Control+Enter');
    assert.deepEqual(await mentionsOf(chat, text), ['u1']);
    assert.equal((await as('owner', 'history', { chat })).messages.at(-1).mention_all, undefined);
  });

  await t.test('a group that is opened offline mentions its authors, and loads its members later', async () => {
    const { chat } = await as('owner', 'chat.create', { name: 'Team', members: ['ann', 'u1', 'u2'] });
    await as('u2', 'send', { chat, body: 'Lunch?' });
    await page.locator('.chats button', { hasText: 'Lunch?' }).waitFor();
    await page.evaluate(async () => {
      const { client } = (await import('/app/model.js')).model;
      client.members = () => {
        delete client.members;
        return Promise.reject({ name: 'offline' }); // without the wait for the timeout
      };
    });
    await context.setOffline(true);
    await page.locator('#state.off').waitFor();
    await openChat(page, 'Team');
    await bubble(page, 'Lunch?').waitFor();
    await say(page, '@Cleo yes');
    await context.setOffline(false);
    assert.deepEqual(await mentionsOf(chat, '@Cleo yes'), ['u2']);
    await until('the members have loaded', () =>
      page.evaluate(async (id) => (await import('/app/model.js')).model.members.has(id), chat),
    );
  });

  await t.test('a message waits for the page of members that it mentions', async () => {
    const { chat } = await as('owner', 'chat.create', { name: 'Crowd', members: ['u2'] });
    await as('owner', 'chat.add', { chat, members: ['ann'] });
    await openChat(page, 'Crowd');
    await page.locator('#text').waitFor();
    await page.evaluate(async (id) => {
      const { model } = await import('/app/model.js');
      await model.loadMembers();
      const rest = await model.client.members(id, { after: 'owner' });
      model.timeline.lines = [];
      model.members.get(id).delete('u2');
      model.members.ends.set(id, 'owner');
      // This timer follows the composer's handler, and precedes the end of its wait even on a slow host.
      const arrival = new Promise((done) => addEventListener('keydown', () => setTimeout(done, 0, rest), true));
      model.client.members = () => arrival;
    }, chat);
    await say(page, '@u2 hello');
    assert.deepEqual(await mentionsOf(chat, '@u2 hello'), ['u2']);
  });
  assert.deepEqual(page.problems, []);
});
