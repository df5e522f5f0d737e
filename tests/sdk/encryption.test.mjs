// The phone SDKs with the native library, against a real server and beside the JavaScript SDK.
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { until } from '../lib/cluster.mjs';
import { DRIVERS } from './lib/drivers.mjs';
import { encryptionDriver, hasBrowser, inBrowser, inNode, PHONE_SDKS, Phone } from './lib/encrypted_members.mjs';
import { LiveDriver } from './lib/live_driver.mjs';
import { setUp } from './lib/sandbox.mjs';
import { wiretap } from './lib/wiretap.mjs';

const CANARY = 'canary'; // is in every text, file and file name of an encrypted chat
const vector = (name) => readFileSync(`sdk/conformance/vectors/${name}`);

async function startSite(t) {
  const page = hasBrowser && { EDGE_WEB_DIR: resolve('build/web') };
  const { server } = await setUp(t, { EDGE_ENCRYPT_CHATS: 'anyone', ...page });
  return Object.assign(await wiretap(t, server), { server });
}

async function reads(member, chat, expected) {
  let texts;
  const hasAll = async () => isDeepStrictEqual((texts = await member.texts(chat)), expected);
  await until(`${member.user} reads ${expected}`, hasAll, undefined, () => `${texts}`);
}

/** Adds a member's message and file to the list of `texts`. */
async function say(member, chat, topic, texts) {
  const [body, file] = [`${CANARY} ${topic}`, `${CANARY} file ${topic}`];
  texts.push(body, file);
  return member.send(chat, body, file);
}

for (const sdk of PHONE_SDKS)
  test(`the ${sdk} SDK uses an encrypted chat, and sends no plaintext`, async (t) => {
    const [command, site] = await Promise.all([encryptionDriver(sdk), startSite(t)]);
    let [ann, bob] = await Promise.all([Phone.start(t, command, site, 'ann'), inNode(t, site, 'bob')]);
    const { chat } = await ann.call('send', { to: 'bob', body: 'before the conversion' });
    const texts = [];
    let theirs;

    await t.test('a reply to a notification follows a conversion that is still queued', async () => {
      const resume = site.stall();
      ann.begin('encrypt_chat', { chat });
      await ann.call('clear_file_cache'); // ends once the conversion is stored
      await ann.call('push_reply', { payload: { chat_id: chat }, body: `${CANARY} early reply` });
      resume();
      assert.ok(!site.hasSeen(CANARY));
      texts.push(`${CANARY} early reply`);
      await reads(bob, chat, texts);
    });

    await t.test('it exchanges texts and files', async () => {
      await say(ann, chat, 'from the phone 🙂', texts);
      await reads(bob, chat, texts);
      theirs = await say(bob, chat, 'from JavaScript', texts);
      await reads(ann, chat, texts);
    });

    await t.test('it edits, forwards, searches and keeps a draft', async () => {
      const { seq } = await ann.call('send', { chat, body: `${CANARY} typo`, reply_to: theirs.seq });
      await ann.call('edit', { chat, seq, body: `${CANARY} edited` });
      await ann.call('forward', { from: chat, seq: theirs.seq, chat });
      await ann.call('draft', { chat, body: `${CANARY} draft` });
      texts.push(`${CANARY} edited`, ...texts.slice(-2));
      for (const member of [ann, bob]) await reads(member, chat, texts);
      assert.equal((await ann.history(chat)).find((one) => one.seq === seq).quote.body, `${CANARY} from JavaScript`);
      await ann.call('search', { chat, query: `${CANARY} edit` });
      await ann.shows({ search_pages: [{ messages: [{ seq }] }], chats: [{ draft: `${CANARY} draft` }] });
    });

    await t.test('a placeholder from a start without encryption becomes readable', async () => {
      await ann.kill();
      const plain = new LiveDriver(await DRIVERS[sdk](), site, 'ann', ann.file);
      t.after(() => plain.kill());
      plain.start();
      const { seq } = await say(bob, chat, 'placeholder', texts);
      await plain.shows({ chats: [{ last: { seq, body: '' } }] });
      await plain.kill();
      ann = await Phone.start(t, command, site, 'ann', ann.file);
      await ann.shows({ chats: [{ last: { seq, body: texts.at(-2) } }] });
    });

    await t.test('a notification has a preview, and its reply is encrypted', async () => {
      await until('the app has stored the preview keys', () => existsSync(`${ann.file}.preview`));
      const payload = { chat_id: chat };
      const preview = async () => (await ann.call('push_fetch', { payload })).messages.at(-1)?.body;
      await until('the preview has the text', async () => (await preview()) === texts.at(-2));
      await ann.call('push_reply', { payload, body: `${CANARY} reply` });
      texts.push(`${CANARY} reply`);
      await reads(bob, chat, texts);
    });

    await t.test('a photo loses its location before it is encrypted', async () => {
      const photo = { content_type: 'image/jpeg', base64: vector('rotated.jpg').toString('base64') };
      const files = [{ ...photo, name: `${CANARY}.jpg`, strip_metadata: true, thumbnail: photo }];
      const { seq } = await ann.call('send', { chat, files });
      const find = async () => (await ann.history(chat)).find((one) => one.seq === seq);
      const { attachments } = await until('the photo is in the chat', find);
      assert.equal(attachments.length, 2);
      for (const { ref } of attachments)
        assert.deepEqual(await ann.download(chat, seq, ref), vector('rotated.clean.jpg'));
      assert.ok(!site.hasSeen(vector('rotated.clean.jpg')));
    });

    await t.test('a file of more than 10 MiB is readable', async () => {
      const text = CANARY.repeat(1800000);
      const { seq } = await bob.send(chat, 'large', text);
      const find = async () => (await ann.history(chat)).find((one) => one.seq === seq);
      const { attachments } = await until('the file is in the chat', find);
      assert.ok((await ann.download(chat, seq, attachments[0].ref)).equals(Buffer.from(text)));
    });

    await t.test('a reply to a notification is kept if its chat is encrypted just before it arrives', async () => {
      const group = await bob.run((client) => client.createGroup('Late', ['ann'], { history: 'from_join' }));
      site.before('POST /v1/send', () => bob.run((client) => client.encryptChat(group.chat)));
      await ann.call('push_reply', { chat: group.chat, body: 'just in time' });
      const hasReply = async (client) =>
        (await client.history(group.chat)).messages.some(({ body }) => body === 'just in time');
      await until('the reply has arrived', () => bob.run(hasReply));
    });

    await t.test('a logout erases the keys, and removes the device', async () => {
      const { devices } = await ann.encryption('devices');
      const { id } = devices.find(({ current }) => current);
      const isListed = async () =>
        (await site.server.call(site.token('bob'), 'keys.query', { chat })).text.includes(id);
      assert.deepEqual([existsSync(`${ann.file}.keys`), await isListed()], [true, true]);
      assert.deepEqual(await ann.call('has_key_file'), { exists: true });
      await ann.call('logout');
      assert.ok(!existsSync(`${ann.file}.keys`));
      assert.deepEqual(await ann.call('has_key_file'), { exists: false });
      await until('the directory lacks the device', async () => !(await isListed()));
    });

    assert.deepEqual([site.hasSeen('before the conversion'), site.hasSeen(CANARY)], [true, false]);
  });

test(`a browser shares a group with ${PHONE_SDKS.join(', ')}`, { skip: PHONE_SDKS.length === 0 }, async (t) => {
  const [site, ...commands] = await Promise.all([startSite(t), ...PHONE_SDKS.map(encryptionDriver)]);
  const phone = (i, user) => Phone.start(t, commands[i % commands.length], site, user);
  if (!hasBrowser) t.diagnostic('Node stands in for the browser, which scripts/check.sh installs');
  const [web, removed, ...phones] = await Promise.all([
    (hasBrowser ? inBrowser : inNode)(t, site, 'web'),
    phone(0, 'removed'),
    ...PHONE_SDKS.map((sdk, i) => phone(i, sdk)),
  ]);
  const members = [...PHONE_SDKS, 'removed', 'late'];
  const { chat } = await web.run((client, users) => client.createGroup('All', users, { encrypted: true }), members);
  const texts = [];
  for (const member of [web, ...phones]) await say(member, chat, `from ${member.user}`, texts);
  for (const member of [web, removed, ...phones]) await reads(member, chat, texts);

  const late = await phone(1, 'late');
  await reads(late, chat, texts);

  const before = [...texts];
  await web.run((client, id) => client.removeMembers(id, ['removed']), chat);
  for (const member of [web, late, ...phones])
    await say(member, chat, `without the removed user, ${member.user}`, texts);
  for (const member of [web, late, ...phones]) await reads(member, chat, texts);
  for (const member of phones) {
    const hasDropped = ({ event, removed = [] }) => event === 'recipients' && removed.includes('removed');
    await member.shows(({ encryption_events: events }) => (events.some(hasDropped) ? {} : { event: 'recipients' }));
  }
  await removed.shows({ chats: [{ role: 'none' }] });
  const { messages: kept = [] } = await removed.call('search_local', { query: CANARY });
  assert.deepEqual(kept.map(({ body }) => body).sort(), before.filter((text) => !text.includes('file')).sort());

  const [lost] = phones;
  const { key } = await lost.encryption('recovery_key');
  await lost.kill();
  await say(web, chat, 'while the phone is lost', texts);
  const replacement = await phone(2, lost.user);
  assert.deepEqual([replacement.state, await replacement.texts(chat)], ['locked', []]);
  await replacement.encryption('unlock', { key });
  await say(replacement, chat, 'from the new phone', texts);
  for (const member of [web, replacement, late, ...phones.slice(1)]) await reads(member, chat, texts);

  assert.deepEqual([site.hasSeen('"All"'), site.hasSeen(CANARY)], [true, false]);
});
