// End-to-end encryption in the web app. The steps share their browsers, because each new device takes seconds to start.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { encryption } from '../../web/client/encryption/node.js';
import { Client } from '../../web/client/node.js';
import { countTransactions, freeze } from '../lib/freeze.mjs';
import { findings } from './axe.mjs';
import {
  base,
  bubble,
  call,
  choose,
  chooseForChat,
  closeSettings,
  confirm,
  enterPerson,
  login,
  openChat,
  openSettings,
  pick,
  say,
  startChat,
  token,
  until,
} from './lib.mjs';

process.env.PARLEY_EDGE_USER_SEARCH = '1';
process.env.PARLEY_EDGE_RATE = '10000';
process.env.PARLEY_STORE_ENCRYPTED_MEMBERS = '500';

const PHOTO = readFileSync(new URL('../../web/app/settings/icon-192.png', import.meta.url));
const SVG = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"/>');
const LOCKED = 'Unlock this browser to read this message.';

const press = (inside, name) => inside.getByRole('button', { name, exact: true }).click();
const popup = (page) => page.locator('#popup');
const notice = (page, text) => page.locator('.doubt, .offer').filter({ hasText: text });
const sees = (page, text) => bubble(page, text).and(page.locator('[data-seq]')).waitFor();

async function submit(page, name) {
  await press(popup(page), name);
  await popup(page).waitFor({ state: 'hidden' });
}
async function exchange(from, text, ...readers) {
  await say(from, text);
  for (const page of readers) await sees(page, text);
}
async function downloaded(page, click) {
  const [download] = await Promise.all([page.waitForEvent('download'), click()]);
  return readFileSync(await download.path());
}
async function saveKey(page) {
  const key = await popup(page).locator('.key').textContent();
  await submit(page, 'I’ve saved it');
  await notice(page, 'recovery key').waitFor({ state: 'detached' });
  return key;
}
async function unlock(page, key, wrongKey) {
  await press(notice(page, 'locked'), 'Unlock');
  if (wrongKey) {
    await popup(page).getByLabel('Recovery key').fill(wrongKey);
    await press(popup(page), 'Unlock');
    await popup(page).getByText('This recovery key is incorrect.').waitFor();
  }
  await popup(page).getByLabel('Recovery key').fill(key);
  await submit(page, 'Unlock');
}
async function identities(page) {
  await chooseForChat(page, 'Compare identities…');
  await popup(page).getByText('They match').waitFor();
  return popup(page).locator('.key').allTextContents();
}

test('encrypted chats', async (t) => {
  const [requests, frames, problems] = [[], [], []];
  function watch(page) {
    page.on('pageerror', (error) => problems.push(String(error)));
    page.on('request', (request) => requests.push(request.url()));
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => frames.push(String(payload))));
    return page.addInitScript(countTransactions);
  }
  const newBrowser = async (name) => (await login(name.toLowerCase(), name, {}, watch)).page;
  async function newTab(beside) {
    const page = await beside.context().newPage();
    await watch(page);
    await page.goto(beside.url());
    await page.locator('#text').waitFor();
    return page;
  }
  // Each step builds on the previous ones, so the first failure ends the test.
  async function step(name, run) {
    let result;
    await t.test(name, () => (result = run()));
    await result;
  }
  let [ann, bob] = await Promise.all(['Ann', 'Bob'].map(newBrowser));
  let laptop, key; // Bob's second browser, and his recovery key

  await step('without an encrypted chat, the app loads no library and asks for no key', async () => {
    await startChat(ann, 'bob');
    await say(ann, 'in the clear');
    await openChat(bob, 'Ann');
    await exchange(bob, 'so it is', ann);
    assert.doesNotMatch(requests.join(), /\.wasm|encryption\/(libraries|worker)\.js|app\/ui-/);
    assert.equal(await bob.getByText(/recovery key|locked|Not encrypted/).count(), 0);
  });

  await step('a chat is converted, and only its earlier messages are marked', async () => {
    await chooseForChat(ann, 'Turn on encryption…');
    await confirm(ann);
    await bob.locator('.event', { hasText: 'end-to-end encrypted' }).waitFor();
    await exchange(ann, 'secret one', bob);
    assert.match(requests.join(), /encryption\/worker\.js/);
    assert.match(await bubble(bob, 'in the clear').textContent(), /Not encrypted/);
    assert.equal(await bubble(bob, 'secret one').locator('.trust').count(), 0);
  });

  await step('the app asks until the recovery key is saved, also after a reload and before a logout', async () => {
    await bob.reload();
    await notice(bob, 'Save your recovery key').waitFor();
    await bob.click('#my-menu');
    await pick(bob, 'Log out', 'Show key');
    const file = await downloaded(bob, () => press(popup(bob), 'Download'));
    assert.deepEqual(await findings(bob), []);
    key = await saveKey(bob);
    assert.equal(String(file).trim(), key.replaceAll(' ', ''));
  });

  await step('a photo is displayed, and an SVG file is only downloaded', async () => {
    await ann.setInputFiles('#file', [
      { name: 'secret.png', mimeType: 'image/png', buffer: PHOTO },
      { name: 'secret.svg', mimeType: 'image/svg+xml', buffer: SVG },
    ]);
    await ann.locator('#chosen li').nth(1).waitFor();
    await exchange(ann, 'secret files', bob);
    const isDecoded = (selector) => () => bob.locator(selector).evaluate((image) => image.naturalWidth === 192);
    await until('the photo is displayed', isDecoded('.bubble .picture'));
    assert.deepEqual(await downloaded(bob, () => bob.getByTitle('Save secret.svg').click()), SVG);
    await bob.click('.bubble .picture');
    await until('the viewer displays the photo', isDecoded('#viewer img'));
    await bob.keyboard.press('Escape');
    await bob.click('#about-group');
    await until('the info panel displays the photo', isDecoded('.gallery img'));
    await bob.click('#panel-close');
  });

  await step('a reply stays in its thread, and is encrypted', async () => {
    await choose(ann, 'secret one', 'Reply in thread');
    await ann.fill('#thread-text', 'secret reply');
    await ann.press('#thread-text', 'Enter');
    await bob.click('.thread-link:has(.badge)');
    await sees(bob, 'secret reply');
    await bob.locator('.thread-link .badge').waitFor({ state: 'detached' });
    for (const page of [ann, bob]) await page.click('#panel-close');
    await bubble(bob, 'secret reply').waitFor({ state: 'detached' });
    assert.doesNotMatch(frames.join(), /secret reply/);
  });

  await step('a caption is removed, and a voice message plays', async () => {
    await choose(ann, 'secret files', 'Edit');
    await say(ann, '');
    await bubble(bob, 'secret files').waitFor({ state: 'detached' });
    await press(ann, 'Record voice');
    await ann.locator('.recording', { hasNotText: '0:00' }).locator('.send').click();
    await bob.evaluate(async () => {
      const { model } = await import('/app/model.js');
      model.state((await import('/app/media/playback.js')).Playback).audio.loop = true;
    });
    await press(bob, 'Play Voice message from Ann');
    await bob.locator('.waveform .played').first().waitFor();
    await press(bob, 'Pause Voice message from Ann');
  });

  await step('a video has its poster, and one that the browser cannot decode has a notice', async () => {
    const names = ['portrait.mp4', 'hevc.mp4', 'sound_only.mp4'];
    await ann.setInputFiles(
      '#file',
      names.map((name) => `tests/web/videos/${name}`),
    );
    await ann.locator('#chosen li').nth(2).waitFor();
    await exchange(ann, 'secret videos', bob);
    const player = (name) => bob.locator('.player', { hasText: name });
    await player('portrait.mp4').scrollIntoViewIfNeeded();
    await player('portrait.mp4').locator('video[poster^="blob:"]').waitFor();
    await player('hevc.mp4').getByText('HEVC. Try saving').waitFor();
    const sound = player('sound_only.mp4').locator('video[src]');
    await sound.evaluate((element) => element.play());
    await until('the sound has played', () => sound.evaluate(({ ended }) => ended));
  });

  await step('replies, edits and search work', async () => {
    await choose(bob, 'secret one', 'Reply');
    await exchange(bob, 'secret reply', ann);
    await ann.locator('.quote', { hasText: 'secret one' }).waitFor();
    await ann.click('#find-here');
    await ann.fill('#find', 'secret one');
    await choose(bob, 'secret reply', 'Edit');
    await exchange(bob, 'secret answer', ann);
    await ann.locator('#panel .found', { hasText: 'secret one' }).waitFor();
    await ann.click('#panel-close');
  });

  await step('a new browser is unlocked, and reads the history', async () => {
    laptop = await newBrowser('Bob');
    await notice(laptop, 'locked').waitFor();
    await openChat(laptop, 'Ann');
    await sees(laptop, LOCKED);
    await unlock(laptop, key, 'not a key');
    await sees(laptop, 'secret one');
    await exchange(laptop, 'secret from the laptop', ann, bob);
  });

  await step('a removed device reads no new message', async () => {
    const settings = await openSettings(bob, 'encryption');
    await press(settings, 'Remove');
    await submit(bob, 'Remove');
    await settings.getByText('Other device', { exact: true }).waitFor({ state: 'detached' });
    assert.deepEqual(await findings(bob), []);
    await closeSettings(bob);
    await notice(laptop, 'locked').waitFor();
    await exchange(ann, 'secret after the removal', bob);
    await sees(laptop, LOCKED);
    await laptop.context().close();
  });

  await step('both users see the same identities', async () => {
    const [hers, his] = await Promise.all([ann, bob].map(identities));
    assert.notEqual(hers[0], hers[1]);
    assert.deepEqual(hers, [...his].reverse());
    for (const page of [ann, bob]) await submit(page, 'They match');
  });

  const oldKey = key;
  await step('after a reset, messages wait until the new identity is compared', async () => {
    await press(await openSettings(bob, 'encryption'), 'Reset encryption…');
    await press(popup(bob), 'Reset');
    key = await saveKey(bob);
    await closeSettings(bob);
    await say(ann, 'secret after the reset');
    await bubble(ann, 'after the reset').getByText('Compare identities').waitFor();
    await press(notice(ann, 'Bob has a new identity'), 'Compare');
    await submit(ann, 'They match');
    await sees(bob, 'secret after the reset');
    await notice(ann, 'new identity').waitFor({ state: 'detached' });
  });

  await step('a second tab continues when the leader tab is closed', async () => {
    const tab = await newTab(ann);
    await exchange(tab, 'secret from a follower', ann, bob);
    await ann.close();
    ann = tab;
    await exchange(bob, 'secret to the new leader', ann);
    await exchange(ann, 'secret from the new leader', bob);
  });

  await step('a second tab takes over from a frozen leader tab', async () => {
    const tab = await newTab(ann);
    const resume = await freeze(ann);
    await exchange(tab, 'secret during the freeze', bob);
    await exchange(bob, 'secret for both tabs', tab);
    await resume();
    await sees(ann, 'secret for both tabs');
    await exchange(ann, 'secret after the freeze', tab, bob);
    await tab.close();
  });

  await step('after storage is cleared, only the new recovery key restores all messages', async () => {
    await bob.goto('about:blank');
    const session = await bob.context().newCDPSession(bob);
    await session.send('Storage.clearDataForOrigin', { origin: base, storageTypes: 'all' });
    await exchange(ann, 'secret without a device', ann);
    await bob.goto(`${base}/#token=${token('bob', 'Bob')}`);
    await unlock(bob, key, oldKey);
    await openChat(bob, 'Ann');
    for (const text of ['secret one', 'secret without a device']) await sees(bob, text);
    await bubble(bob, 'secret one').getByText('Unverified sender').waitFor(); // its key is from the backup
    await bob.locator('.bubble.deleted').first().waitFor({ state: 'detached' });
  });

  await step('a new encrypted chat holds its messages until the recipient has keys', async () => {
    await (await newBrowser('Cat')).context().close();
    await ann.click('#new-menu');
    await pick(ann, 'New encrypted chat');
    await ann.fill('#pick-who', 'cat');
    await ann.click('#pick-list [data-user=cat]');
    await ann.locator('#chat-title', { hasText: 'Cat' }).waitFor();
    await say(ann, 'secret for later');
    await bubble(ann, 'secret for later').getByText('Waiting for the recipient').waitFor();
  });

  await step('a new encrypted group names the members who have no keys', async () => {
    await ann.click('#new-menu');
    await pick(ann, 'New group');
    await ann.fill('#pick-name', 'Team');
    for (const user of ['bob', 'cat']) await enterPerson(ann, user, '#pick-who');
    await popup(ann).getByLabel('End-to-end encrypted').check();
    await ann.click('#pick-create');
    await notice(ann, /open the app: Cat$/).waitFor();
    await openChat(bob, 'Team');
    await exchange(ann, 'secret for the team', bob);
  });

  await step('a logout leaves no key in the browser, and removes its device', async () => {
    const countDevices = async () => (await call(token('bob', 'Bob'), 'keys.query', {})).members[0].devices.length;
    const before = await countDevices();
    await bob.click('#my-menu');
    await pick(bob, 'Log out');
    await bob.locator('#login-form').waitFor();
    assert.equal(await popup(bob).textContent(), '');
    await until('the device is removed', async () => (await countDevices()) === before - 1);
    await until(
      'all databases are deleted',
      async () => (await bob.evaluate(() => indexedDB.databases())).length === 0,
    );
  });

  await step('without a recovery key, another device approves the browser', async () => {
    const url = `${base.replace('http', 'ws')}/v1/ws`;
    const phone = new Client({
      url,
      user: 'dan',
      token: () => token('dan', 'Dan'),
      encryption: encryption({ recoveryKey: false }),
    });
    t.after(() => phone.close());
    let symbols;
    phone.on('approval', ({ id, state, emoji }) => {
      symbols ??= emoji?.map(({ symbol }) => symbol).join(' ');
      if (state === 'requested' || state === 'compare') return phone.encryption.answerApproval(id, true);
    });
    await phone.connect();
    await phone.encryption.loaded();
    const dan = await newBrowser('Dan');
    assert.equal(await notice(dan, 'locked').count(), 0, 'he has keys, but no encrypted chat');
    await phone.createGroup('Notes', [], { encrypted: true });
    await press(notice(dan, 'locked'), 'Unlock');
    await press(popup(dan), 'Request approval');
    assert.equal(
      await popup(dan).locator('.symbols').textContent(),
      await until('the phone shows emoji', () => symbols),
    );
    await submit(dan, 'They match');
    await notice(dan, 'locked').waitFor({ state: 'detached' });

    // The request of a further device must not interrupt the user.
    const tablet = new Client({
      url,
      user: 'dan',
      token: () => token('dan', 'Dan'),
      encryption: encryption({ recoveryKey: false }),
    });
    t.after(() => tablet.close());
    await phone.close();
    await tablet.connect();
    await tablet.encryption.loaded();
    await dan.focus('#new-who');
    await tablet.encryption.requestApproval();
    const offer = dan.locator('.offer, .doubt', { hasText: 'Approve a new device' });
    await offer.waitFor();
    await dan.locator('#new-who:focus').waitFor();
    await press(offer, 'Open');
    await popup(dan).getByText('Accept only if').waitFor();
  });

  assert.match(frames.join(), /in the clear/);
  assert.deepEqual(
    frames.filter((frame) => /secret[ .](?!request|send)/.test(frame)),
    [],
  );
  assert.deepEqual(problems, []);
});

test('a changed identity is reported beyond the first page of members', async () => {
  const { page } = await login('lea', 'Lea');
  await page.evaluate(async () => {
    const { client } = (await import('/app/model.js')).model;
    client.encryption.identity = async (user) => ({ user, identity: user, changed: user === 'zoe' });
  });
  const members = ['zoe', ...Array.from({ length: 200 }, (_, i) => `member${i}`)];
  await call(token('lea'), 'chat.create', { client_msg_id: 'large', name: 'Large', members, encrypted: true });
  await openChat(page, 'Large');
  await notice(page, 'zoe has a new identity.').waitFor();
});
