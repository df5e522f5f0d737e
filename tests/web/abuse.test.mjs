// What a block hides, an admin's actions on a message, runs of deleted messages, and what a banned user reads.
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { findings } from './axe.mjs';
import {
  apiKey,
  bodies,
  bubble,
  call,
  caller,
  choose,
  confirm,
  login,
  numbered,
  openChat,
  pick,
  say,
  stopServer,
  until,
} from './lib.mjs';
import { shoot } from './shots.mjs';

let context, page;
const [bob, mal] = [caller('bob', 'Bob'), caller('mal', 'Mal')];
const see = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
const gone = (selector, hasText) => page.locator(selector, { hasText }).waitFor({ state: 'detached' });
const titles = () => page.locator('#chats .title').allTextContents();
const inModel = (read) => page.evaluate(`import('/app/model.js').then(({ model }) => (${read})(model))`);

// Runs in the page.
function countSounds() {
  window.sounds = 0;
  window.AudioContext = new Proxy(AudioContext, { construct: (Audio) => ++window.sounds && new Audio() });
}

/** Logs a user in, and returns a function that calls the API as that user. */
async function enter(user, name) {
  ({ context, page } = await login(user, name, { bypassCSP: true }, (fresh) => fresh.addInitScript(countSounds)));
  return caller(user, name);
}

async function menuOf(text) {
  await bubble(page, text).click({ button: 'right' });
  await see('[open] [role=menuitem]');
  const labels = await page.getByRole('menuitem').allTextContents();
  await shoot(page, `menu-${text.split(' ')[0].toLowerCase()}`);
  await page.keyboard.press('Escape');
  return labels.map((label) => label.trim()).filter((label) => /^(Block|Mute|Ban|Unmute|Unban|Remove)/.test(label));
}

afterEach(async () => {
  assert.deepEqual(page.problems, []);
  await context.close();
});

test("blocking from a message's menu hides its sender's texts in a group, until the user shows them", async () => {
  const ann = await enter('ann', 'Ann');
  const { chat } = await bob('chat.create', { name: 'Chess', members: ['ann', 'mal'] });
  const { seq } = await mal('send', { chat, body: 'Insult one' });
  await bob('message.pin', { chat, seq });
  await bob('send', { chat, body: 'Please stop', reply_to: seq });
  for (const body of ['Insult two', 'Insult three']) await mal('send', { chat, body });
  await openChat(page, 'Chess');
  assert.deepEqual(await menuOf('Insult three'), ['Block Mal…']);
  await choose(page, 'Insult three', 'Block Mal…');
  await see('[open]', 'their messages in groups are hidden');
  await confirm(page);
  await see('.run', '2 messages from blocked users');
  for (const place of ['.run', '.quote', '#pinned', '#chats .preview']) await see(place, 'Message from a blocked user');
  assert.equal(await page.getByText('Insult').count(), 0);
  assert.deepEqual(await findings(page), []);
  await shoot(page, 'blocked');

  await page.click('#find-here');
  await page.fill('#find', 'insult');
  await see('.found', 'Message from a blocked user');
  assert.equal(await page.getByText('Insult').count(), 0);
  await page.click('#panel-close');

  await page.getByRole('button', { name: 'Show', exact: true }).first().click();
  await bubble(page, 'Insult one').waitFor();
  assert.deepEqual(await bodies(page), ['Insult one', 'Please stop']);
  await ann('block', { user: 'mal', off: true });
  await bubble(page, 'Insult three').waitFor();
  await see('#chats .preview', 'Insult three');
});

test("a blocked user's message makes no sound, and reading the chat clears its badge", async () => {
  const cat = await enter('cat', 'Cat');
  const { chat } = await cat('chat.create', { name: 'Garden', members: ['bob', 'mal'] });
  await cat('block', { user: 'mal' });
  await until('the page knows of the block', () => inModel(({ client }) => client.me.blocked.length));
  await page.click('#filter-all'); // a browser plays sound only after a click
  await mal('send', { chat, body: 'Insult', mentions: ['cat'] });
  await see('#chats .badge', '1');
  await page.evaluate(() => new Promise((done) => setTimeout(done, 600))); // follows the app's timer of 500 ms
  assert.equal(await page.evaluate(() => window.sounds), 0);
  await bob('send', { chat, body: 'Hello' });
  await page.waitForFunction(() => window.sounds === 1);
  await mal('send', { chat, body: 'Insult' });
  await openChat(page, 'Garden');
  await until('the badges are gone', async () => (await page.locator('#chats .badge').count()) === 0);
});

test("in a closed channel, the new post's sender decides about the sound", async () => {
  const kay = await enter('kay', 'Kay');
  await kay('block', { user: 'mal' });
  await until('the page knows of the block', () => inModel(({ client }) => client.me.blocked.length));
  await page.click('#messages, .no-chats'); // a browser plays sound only after a click
  const { chat } = await bob('chat.create', { name: 'Board', channel: true });
  await bob('chat.add', { chat, members: ['kay', 'mal'] });
  await bob('chat.role', { chat, user: 'mal', role: 'admin' });
  await see('#chats button', 'Board');
  const refresh = () => inModel(({ client }) => client.heads(client.chats.map(({ id }) => id)));

  const { seq } = await mal('send', { chat, body: 'Insult' });
  await see('#chats .badge', '1');
  await page.evaluate(() => new Promise((done) => setTimeout(done, 600))); // follows the app's timer of 500 ms
  await refresh(); // follows the app's own request
  assert.equal(await page.evaluate(() => window.sounds), 0);
  await kay('read', { chat, seq, client_msg_id: undefined });
  await gone('#chats .badge');
  await see('#chats .preview', 'Message from a blocked user');
  await bob('send', { chat, body: 'Hello' });
  await page.waitForFunction(() => window.sounds === 1);
});

test("a blocked user's reactions are hidden, also from the list of who reacted", async () => {
  const ida = await enter('ida', 'Ida');
  await ida('block', { user: 'mal' });
  const { chat } = await bob('chat.create', { name: 'Chess', members: ['ida', 'mal'] });
  const { seq } = await ida('send', { chat, body: 'My move' });
  await openChat(page, 'Chess');
  for (const reaction of ['🤮', '👍']) await mal('message.react', { chat, seq, reaction });
  await bob('message.react', { chat, seq, reaction: '👍' });
  await see('.reaction', '👍 1');
  assert.deepEqual(await page.locator('.reaction').allTextContents(), ['👍 1']);
  await page.hover('.reaction');
  await see('.reaction[title="Bob"]');
});

test('the threads of a hidden request are neither listed nor counted until the user accepts it', async () => {
  const lee = await enter('lee', 'Lee');
  await lee('block', { user: 'mal' });
  const { chat } = await mal('chat.create', { name: 'Trap', members: ['lee', 'bob'] });
  const { seq } = await mal('send', { chat, body: 'Insult' });
  await bob('send', { chat, body: 'Look', reply_to: seq, thread_only: true, mentions: ['lee'] });
  await until('the thread is unread', () => inModel(({ client }) => client.threads[0]?.unread));
  await page.click('#hidden-requests');
  await see('#chats button', 'Group invitation');
  assert.deepEqual([await page.locator('.list .badge').count(), await page.title()], [0, 'parley']);
  await page.click('#filter-threads');
  await see('.no-chats', 'No threads yet');
  await inModel(({ client }) => client.answer(client.chats[0].id, true));
  await see('#threads .title', 'Bob');
  await see('#filter-threads .badge', '1');
});

test("a stranger's request stays in the list after the user turns requests off", async () => {
  const max = await enter('max', 'Max');
  await max('settings', { requests: true });
  await max('block', { user: 'mal' });
  await bob('chat.create', { name: 'Choir', members: ['max'] });
  await see('#chats button', /Choir.*Group invitation/s);
  await max('settings', { requests: false });
  await until('the page knows of the setting', () => inModel(({ client }) => !client.me.settings.requests));
  await mal('chat.create', { name: 'Trap', members: ['max'] });
  await until('both requests have arrived', () =>
    inModel(({ client }) => client.chats.filter((chat) => chat.request).length === 2),
  );
  await see('#hidden-requests', 'Hidden requests (1)');
  assert.deepEqual(await titles(), ['Choir']);
});

test('a group to which a blocked user adds the user is listed apart, has no badge and stays unanswered', async () => {
  const dan = await enter('dan', 'Dan');
  await dan('settings', { requests: true });
  await dan('block', { user: 'mal' });
  const { chat } = await mal('chat.create', { name: 'Trap', members: ['dan', 'bob'] });
  await mal('send', { chat, body: 'Insult' });
  await bob('send', { chat, body: 'Who is Dan?' });
  const other = await bob('chat.create', { name: 'Choir', members: ['dan', 'mal'] });
  await mal('send', { chat: other.chat, body: 'Insult' });
  // After the reload, neither chat's last entry says who has added the user.
  for (const reloads of [false, true]) {
    if (reloads) await page.reload();
    await see('#chats .badge', '1');
    await see('#hidden-requests', 'Hidden requests (1)');
    await until('only one chat counts', async () => (await page.title()) === '(1) parley');
    assert.deepEqual(await titles(), ['Choir']);
  }
  await shoot(page, 'requests-main');
  await page.click('#hidden-requests');
  await see('#chats button', /Group.*Group invitation/s);
  assert.equal(await page.locator('#chats .badge').count(), 0);
  await openChat(page, 'Group invitation');
  await see('.run', 'Message from a blocked user');
  await shoot(page, 'requests-hidden');
  assert.equal((await dan('chats', {})).chats.find((one) => one.chat === chat).request, true);
  await page.getByRole('button', { name: 'Accept' }).click();
  await see('#chats button', 'Choir');
  await see('#chats .title', 'Bob'); // the other member replaces the hidden name
  assert.deepEqual((await titles()).sort(), ['Bob', 'Choir']);
});

test("the policy of a new config hides a blocked user's group and channel without the setting for requests", async () => {
  const joy = await enter('joy', 'Joy');
  await joy('block', { user: 'mal' });
  await bob('chat.create', { name: 'Choir', members: ['joy'] });
  for (const channel of [false, true]) {
    const { chat } = await mal('chat.create', { name: 'Trap', channel });
    await mal('chat.add', { chat, members: ['joy'] });
    await mal('send', { chat, body: 'Insult', mentions: ['joy'] });
  }
  await see('#hidden-requests', 'Hidden requests (2)');
  assert.deepEqual([await titles(), await page.title()], [['Choir'], 'parley']);

  await joy('settings', { requests: true });
  const { chat } = await bob('chat.create', { name: 'News', channel: true, members: ['joy'] });
  await bob('send', { chat, body: 'Headline' });
  await see('#chats .title', 'News');
  await see('#chats .badge', '1');
});

test('an admin mutes and bans from a message, and the deleted messages take one row', async () => {
  const eve = await enter('eve', 'Eve');
  const { chat } = await bob('chat.create', { name: 'Lobby', members: ['eve', 'mal'] });
  await bob('chat.role', { chat, user: 'eve', role: 'admin' });
  await bob('send', { chat, body: 'Welcome' });
  for (const body of numbered('Spam', 12)) await mal('send', { chat, body });
  await openChat(page, 'Lobby');
  await until('the members have loaded', () => inModel(({ members, openId }) => members.has(openId)));
  assert.deepEqual(await menuOf('Welcome'), ['Block Bob…']);
  assert.deepEqual(await menuOf('Spam 12'), ['Mute in this chat…', 'Ban…', 'Block Mal…']);

  await choose(page, 'Spam 12', 'Mute in this chat…', '1 hour');
  await until('Mal is muted', async () => (await eve('chat.bans', { chat })).bans?.[0].mute);
  await choose(page, 'Spam 12', 'Ban…');
  await pick(page, 'Forever, and delete their messages');
  await see('.run', '12 deleted messages');
  assert.deepEqual(await bodies(page), ['Welcome']);
  await shoot(page, 'deleted-run');
});

test("the menus of a message and of a member lift the user's mute or ban", async () => {
  const oda = await enter('oda', 'Oda');
  const { chat } = await oda('chat.create', { name: 'Porch', members: ['mal'] });
  const banned = async () => (await oda('chat.bans', { chat })).bans.map(({ user }) => user);
  const untilLifted = () => until('it is lifted', async () => !(await banned()).includes('mal'));
  await mal('send', { chat, body: 'Noise' });
  await oda('chat.ban', { chat, user: 'mak' }); // sorts just before mal
  await oda('chat.ban', { chat, user: 'mal', mute: true });
  await openChat(page, 'Porch');
  await until('the client is live', () => inModel(({ client }) => client.connection.live));
  assert.deepEqual(await menuOf('Noise'), ['Unmute', 'Ban…', 'Block Mal…']);
  await page.click('#about-group');
  await page.click('#members [data-user=mal]');
  await pick(page, 'Unmute');
  await untilLifted();

  await oda('chat.ban', { chat, user: 'mal' });
  await page.reload();
  await openChat(page, 'Porch');
  await until('the client is live', () => inModel(({ client }) => client.connection.live));
  assert.deepEqual(await menuOf('Noise'), ['Unban', 'Ban…', 'Block Mal…']);
  await choose(page, 'Noise', 'Unban');
  await untilLifted();
  assert.deepEqual(await banned(), ['mak']);
});

test("an admin removes another user's reaction", async () => {
  const ivy = await enter('ivy', 'Ivy');
  const { chat } = await ivy('chat.create', { name: 'News', members: ['mal'] });
  const { seq } = await ivy('send', { chat, body: 'Welcome' });
  const reaction = { chat, seq, reaction: 'spam.example', as: 'mal', as_name: 'Mal', client_msg_id: 'text' };
  await call(apiKey('reactions', 'send,as'), 'message.react', reaction); // by default, a user cannot react with text
  await openChat(page, 'News');
  await see('.bubble', 'spam.example');
  await choose(page, 'Welcome', 'Remove a reaction…');
  await see('[role=menuitem]', 'Mal: spam.example');
  await shoot(page, 'remove-reaction');
  await pick(page, 'Mal: spam.example');
  await gone('.bubble', 'spam.example');
});

test('a run that is longer than the window of messages loads once, and leads to the earlier messages', async () => {
  const hal = await enter('hal', 'Hal');
  const { chat } = await hal('chat.create', { name: 'Raid', members: ['mal'] });
  await hal('send', { chat, body: 'Before' });
  await hal('block', { user: 'mal' });
  const key = apiKey('raid', 'send,as');
  for (const body of numbered('Spam', 360))
    await call(key, 'send', { chat, body, as: 'mal', client_msg_id: body.replace(' ', '') });
  await hal('send', { chat, body: 'After' });
  await page.reload();
  await openChat(page, 'Raid');
  await see('.run', '360 messages from blocked users');
  await bubble(page, 'Before').waitFor();
  assert.deepEqual(await bodies(page), ['Before', 'After']);
  await page.getByRole('button', { name: 'Show', exact: true }).click();
  await see('.run', '310 messages from blocked users');
});

test("a direct chat's topic is only in its info panel", async () => {
  await enter('fay', 'Fay');
  const { chat } = await mal('send', { to: 'fay', body: 'Hello' });
  await mal('chat.update', { chat, metadata: { topic: 'Verified by support' } });
  await openChat(page, 'Mal');
  await page.click('#about-group');
  await see('#panel', 'Verified by support');
  assert.equal(await page.locator('#topic').count(), 0);
  await shoot(page, 'direct-topic');
});

test('a banned user reads that she is banned, and no promise to send later', async () => {
  await enter('gil', 'Gil');
  await call(apiKey('bans', 'users'), 'user.ban', { user: 'gil' });
  await see('#why-offline', 'Your account is banned.');
  for (const reloads of [false, true]) {
    if (reloads) await page.reload();
    await until(
      'only the ban is named',
      async () => (await page.innerText('#why-offline')).trim() === 'Your account is banned.',
    );
  }
  await shoot(page, 'banned');
});

test('a banned user has no composer, and the end of the ban does not post what she wrote offline', async () => {
  await enter('liv', 'Liv');
  const key = apiKey('late', 'users');
  const { chat } = await bob('chat.create', { name: 'Attic', members: ['liv'] });
  await openChat(page, 'Attic');
  await context.setOffline(true);
  await see('#why-offline');
  await say(page, 'Written during the ban');
  await call(key, 'user.ban', { user: 'liv' });
  await context.setOffline(false);
  await see('#answer', 'Your account is banned.');
  assert.equal(await page.locator('textarea').count(), 0);

  await call(key, 'user.ban', { user: 'liv', off: true });
  await page.reload();
  await openChat(page, 'Attic');
  await say(page, 'Sorry');
  const texts = async () => (await bob('history', { chat })).messages.flatMap(({ body }) => body || []);
  await until('her new message arrives', async () => (await texts()).includes('Sorry'));
  assert.deepEqual(await texts(), ['Sorry']);
});

// This test stops the server, so it is the last.
test('a block still hides messages while offline', async () => {
  const ned = await enter('ned', 'Ned');
  const { chat } = await ned('chat.create', { name: 'Pond', members: ['bob', 'mal'] });
  await ned('block', { user: 'mal' });
  await mal('chat.create', { name: 'Trap', members: ['ned'] });
  await bob('send', { chat, body: 'Hello' });
  await mal('send', { chat, body: 'Insult' });
  await openChat(page, 'Pond');
  await see('.run', 'Message from a blocked user');
  await see('#hidden-requests', 'Hidden requests (1)');
  await stopServer();
  await see('#state.off');
  assert.equal(await page.getByText('Insult').count(), 0);
  assert.deepEqual(await titles(), ['Pond']);
});
