// Replies, edits, reactions, pins, forwarding and deletion, as both users see them live and after a reload.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bubble, choose, confirm, confirmed, login, numbered, openChat, say, startChat, until } from './lib.mjs';

const stored = (page, text) => bubble(page, text).locator('.mark:not(.sending)').waitFor();

async function pair(a, b) {
  const one = await login(a.toLowerCase(), a);
  const two = await login(b.toLowerCase(), b);
  await startChat(one.page, b.toLowerCase());
  await say(one.page, 'at eight?');
  await openChat(two.page, a);
  await bubble(two.page, 'at eight?').waitFor();
  const close = async () => {
    assert.deepEqual([...one.page.problems, ...two.page.problems], []);
    await one.context.close();
    await two.context.close();
  };
  return { one: one.page, two: two.page, close };
}

// Returns the visible text of a message bubble, without its timestamp.
const look = (page, text) =>
  bubble(page, text).evaluate((node) =>
    [...node.querySelectorAll('.quote, .body, .reaction, .forwarded')].map((part) => part.textContent).join(' | '),
  );

test('replies, edits and reactions reach the other user and survive a reload', async () => {
  const { one, two, close } = await pair('Abel', 'Beth');
  await choose(two, 'at eight?', 'Reply');
  assert.equal(await two.textContent('#about-what'), 'Reply to Abel');
  await say(two, 'fine');
  await bubble(one, 'fine').locator('.quote', { hasText: 'at eight?' }).waitFor();
  await choose(two, 'at eight?', 'heart');
  await bubble(one, 'at eight?').locator('.reaction', { hasText: '❤️ 1' }).click();
  await bubble(two, 'at eight?').locator('.reaction', { hasText: '❤️ 2' }).waitFor();
  await choose(one, 'at eight?', 'Edit');
  assert.equal(await one.inputValue('#text'), 'at eight?');
  await say(one, 'at nine?');
  await bubble(two, 'at nine?').locator('.meta', { hasText: 'edited' }).waitFor();
  for (const page of [one, two]) {
    await until('the quote shows the edit', async () => (await look(page, 'fine')).includes('at nine?'));
    const was = [await look(page, 'at nine?'), await look(page, 'fine')];
    assert.equal(was[0], 'at nine? | ❤️ 2');
    await page.reload();
    await openChat(page, page === one ? 'Beth' : 'Abel');
    await bubble(page, 'fine').waitFor();
    await until('the reactions are shown', async () => (await page.locator('.reaction').count()) === 1);
    assert.deepEqual([await look(page, 'at nine?'), await look(page, 'fine')], was);
  }
  await close();
});

test('an unfinished edit survives a reload, and a finished one does not return', async () => {
  const { one, two, close } = await pair('Edda', 'Finn');
  const reload = async () => {
    await one.reload();
    await bubble(one, 'at ').waitFor();
  };
  await choose(one, 'at eight?', 'Edit');
  await one.fill('#text', 'at ten?');
  await reload();
  assert.deepEqual([await one.inputValue('#text'), await one.textContent('#about-what')], ['at ten?', 'Edit message']);
  await one.press('#text', 'Enter');
  await bubble(two, 'at ten?').locator('.meta', { hasText: 'edited' }).waitFor();
  await reload();
  assert.deepEqual([await one.inputValue('#text'), await one.locator('#about').count()], ['', 0]);
  await close();
});

test('offline changes show immediately, and are rolled back with a toast if the server rejects them', async () => {
  const { one, two, close } = await pair('Jana', 'Karl');
  await say(two, 'fine');
  await bubble(one, 'fine').waitFor();
  await one.context().setOffline(true);
  await one.locator('#state.off').waitFor();
  const waits = (text) => bubble(one, text).getByRole('img', { name: 'sending' });
  await choose(one, 'fine', 'heart');
  await bubble(one, 'fine').locator('.reaction', { hasText: '❤️ 1' }).waitFor();
  await waits('fine').waitFor();
  await choose(one, 'at eight?', 'Edit');
  await say(one, 'at nine?');
  await waits('at nine?').waitFor();
  await choose(two, 'fine', 'Delete…', 'Delete for everyone');
  await two.locator('.bubble.deleted').waitFor();
  await confirmed(two);
  await one.context().setOffline(false);
  await one.locator('#notice', { hasText: 'Couldn’t update your reaction' }).waitFor();
  await one.locator('.bubble.deleted').waitFor();
  await bubble(two, 'at nine?').waitFor();
  await waits('at nine?').waitFor({ state: 'detached' });
  assert.equal(await one.locator('.reaction').count(), 0);
  await close();
});

test('a message can be deleted for one user or for everyone', async () => {
  const { one, two, close } = await pair('Cleo', 'Dirk');
  await say(one, 'a secret');
  await bubble(two, 'a secret').waitFor();
  await choose(two, 'at eight?', 'Delete…', 'Delete for me');
  await until('the message leaves no row', async () => (await two.locator('.bubble').count()) === 1);
  await say(two, 'a slip');
  await choose(two, 'a slip', 'Delete…', 'Delete for me');
  await two.locator('.chats .preview', { hasText: 'a secret' }).waitFor();
  await choose(one, 'a secret', 'Delete…', 'Delete for everyone');
  await two.locator('.chats .preview', { hasText: 'This message was deleted' }).waitFor();
  assert.equal(await one.locator('.bubble.deleted').count(), 1);
  for (const [page, texts] of [
    [one, ['at eight?', 'This message was deleted', 'a slip']],
    [two, ['This message was deleted']],
  ]) {
    await page.reload();
    await page.locator('.chats button').first().click();
    await page
      .locator('.bubble')
      .nth(texts.length - 1)
      .waitFor();
    await page.locator('.bubble.deleted').waitFor(); // the reload can precede the deletion's entry
    assert.deepEqual(await page.locator('.bubble .body').allTextContents(), texts);
  }
  await close();
});

test('a message can be pinned, forwarded with its author, and reported', async () => {
  const { one, two, close } = await pair('Edda', 'Finn');
  await choose(one, 'at eight?', 'Pin');
  await two.locator('#pinned', { hasText: 'at eight?' }).waitFor();
  await startChat(two, 'gina');
  await openChat(two, 'Edda');
  await choose(two, 'at eight?', 'Forward…', 'gina');
  await confirm(two);
  await two.locator('.forwarded', { hasText: 'Forwarded from Edda' }).waitFor();
  assert.equal(await two.textContent('#chat-title'), 'gina');
  await openChat(two, 'Edda');
  await choose(two, 'at eight?', 'Report…');
  await two.keyboard.type('too early');
  await two.keyboard.press('Enter');
  await two.locator('#notice', { hasText: 'Message reported.' }).waitFor();
  await close();
});

test('a reaction preserves the text selection, and the message menu works by keyboard', async () => {
  const { one, two, close } = await pair('Hugo', 'Ines');
  await two.evaluate(() => getSelection().selectAllChildren(deep.one('.bubble .body')));
  await stored(one, 'at eight?');
  await bubble(one, 'at eight?').locator('.more').focus();
  await one.keyboard.press('Enter');
  await one.keyboard.press('ArrowRight');
  await one.keyboard.press('Enter'); // picks the second reaction in the menu
  await bubble(two, 'at eight?').locator('.reaction', { hasText: '❤️ 1' }).waitFor();
  assert.equal(await two.evaluate(() => String(getSelection())), 'at eight?');
  assert.equal(await one.evaluate(() => deep.focused().className), 'more', 'the focus returns to the menu button');
  await one.keyboard.press('Enter');
  await one.keyboard.press('Escape');
  assert.equal(await one.locator('#popup').isVisible(), false);
  await close();
});

test('the forward menu can be searched when there are many chats', async () => {
  const { context, page } = await login('jil', 'Jil');
  await startChat(page, 'jil');
  await say(page, 'for one of them');
  await bubble(page, 'for one of them').getByRole('img', { name: 'sent', exact: true }).waitFor();
  await page.evaluate(
    async (names) => {
      const { model } = await import('/app/model.js');
      await Promise.all(names.map((name) => model.client.createGroup(name, ['kim'])));
    },
    numbered('Team', 20),
  );
  await until('all chats are listed', async () => (await page.locator('.chats button').count()) === 21);
  await choose(page, 'for one of them', 'Forward…');
  await page.keyboard.type('7 te');
  await until('one match is left', async () => (await page.locator('#popup [role=menuitem]').count()) === 1);
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Shift+Tab');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Enter'); // confirms
  await page.locator('#chat-title', { hasText: /^Team 7$/ }).waitFor();
  await page.locator('.forwarded').waitFor();
  assert.deepEqual(page.problems, []);
  await context.close();
});

test('"Edit and resend" leaves the draft alone, in the chat and in a thread', async () => {
  const { page, context } = await login('rex', 'Rex');
  await startChat(page, 'rex');
  await say(page, 'root');
  await confirmed(page);
  const hasText = (box, text) => until(`the composer has "${text}"`, async () => (await page.inputValue(box)) === text);
  const reject = (fields) =>
    page.evaluate(async (message) => {
      const { model } = await import('/app/model.js');
      const replyTo = message.threadOnly ? model.chat.last.seq : undefined;
      const metadata = { text: 'x'.repeat(20000) }; // too large
      model.send(model.newMessageId(), { chat: model.openId, replyTo, metadata, ...message });
    }, fields);
  const resend = (list, text) => page.locator(`${list} .failed`, { hasText: text }).locator('.again').click();

  await page.fill('#text', 'my draft');
  for (const body of ['frist', 'regret']) {
    await reject({ body });
    await resend('#messages', body);
    await hasText('#text', body);
  }
  await page.locator('.correction').getByRole('button', { name: 'Discard' }).click();
  await hasText('#text', 'frist');
  await page.reload();
  await hasText('#text', 'frist');
  await page.fill('#text', '');
  await say(page, 'first');
  await stored(page, 'first');
  await hasText('#text', 'my draft');

  await choose(page, 'first', 'Reply in thread');
  await page.fill('#thread-text', 'thread draft');
  await reject({ body: 'rpely', threadOnly: true });
  await resend('#thread-messages', 'rpely');
  await hasText('#thread-text', 'rpely');
  await page.press('#thread-text', 'Enter');
  await page.locator('#thread-messages .bubble[data-seq]', { hasText: 'rpely' }).waitFor();
  await hasText('#thread-text', 'thread draft');
  assert.deepEqual([await page.locator('.correction').count(), page.problems], [0, []]);
  await context.close();
});
