// Writes the data of one release's phone app, on that release's bench. README.md has the command.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { caller } from '../../lib/level10.mjs';
import { startServer } from '../../lib/server.mjs';
import { largeFile } from '../../phone/lib/releases.mjs';
import { archive } from '../formats/archive.mjs';

const [release, tree] = process.argv.slice(2);
assert.ok(tree, 'usage: node create.mjs RELEASE TREE');
const folder = `tests/data/phone/${release}`;
mkdirSync(folder); // fails if the set exists

const load = (path) => import(pathToFileURL(resolve(tree, 'tests', path)).href);
const { field, logIn, say, tapSettled } = await load('phone/lib/app.mjs');
const { button, INPUT, message } = await load('phone/lib/conversations.mjs');
const { sendFile } = await load('phone/lib/media.mjs');
const { startPhone } = await load('phone/lib/phone.mjs');
const { Client } = await load('../web/client/node.js');

// The library's process runs without libfaketime. It follows Date.now() if this module has seen the real clock.
const AGE_MS = 1000 * 24 * 3600 * 1000;
const { now } = Date;
Date.now = () => now() + AGE_MS;
const { LibraryProcess } = await import('../../sdk/crypto/lib/process.mjs');
Date.now = now;

const server = await startServer({ settings: { CLUSTER_TENANTS: 'default acme', MEDIA_FREE_MIN_MIB: 1 } });
const tokenOf = (user) => server.token(user, { tenant: 'acme', name: user });

async function startApp(user, crypto) {
  // Without a push registration, only the stored login names the tenant.
  const phone = await startPhone({ after() {} }, { app: true, height: 1400, allowsNotifications: false, crypto });
  await logIn(phone, server, tokenOf(user));
  return phone;
}

/** Leaves a message, a file and a draft in the open chat. */
async function writeOffline(phone) {
  await phone.setOnline(false);
  await say(phone, 'Unsent text');
  phone.willPick([{ name: 'notes.txt', bytes: Buffer.from('The notes') }]);
  await phone.tap('Attach files');
  await phone.tap({ role: /button|menuitem/, label: /^File/ });
  await phone.see({ label: /^Remove/ });
  await say(phone, 'Unsent file');
  await phone.type(INPUT, 'Half a thought');
  await phone.advance(1000);
  await phone.settle();
  const hasDraft = (path) => readFileSync(join(phone.folder, path)).includes('Half a thought');
  await phone.until('the draft is stored', () => phone.listFiles().some(hasDraft));
}

function save(phone, name, record) {
  phone.kill();
  archive(phone.folder, `${folder}/${name}.tar.gz`);
  const secrets = Object.fromEntries(phone.secrets);
  writeFileSync(`${folder}/${name}.json`, `${JSON.stringify({ secrets, ...record })}\n`);
}

/** Receives two chats and clears one. Then votes in the other's poll in flight mode. Returns the poll's chat. */
async function clearAndVote(phone) {
  const send = async (user, fields) =>
    (await server.call(tokenOf(user), 'send', { to: 'ann', client_msg_id: user, ...fields })).frame;
  const { chat, seq } = await send('cat', { body: 'Cleared' });
  await tapSettled(phone, { testID: 'chat-cat' });
  await phone.see(message('Cleared'));
  await phone.pressBack();
  await server.call(tokenOf('ann'), 'chat.clear', { chat, seq });
  await phone.gone({ testID: 'chat-cat' });

  const poll = await send('dan', { body: 'Lunch?\n1️⃣ Pizza\n2️⃣ Soup', poll: { options: 2 } });
  await tapSettled(phone, { testID: 'chat-dan' });
  await phone.see({ role: 'checkbox', label: /^Soup/ });
  await phone.setOnline(false);
  await tapSettled(phone, { role: 'checkbox', label: /^Soup/ });
  await phone.see({ role: 'checkbox', label: /^Soup, 1 vote/ });
  await phone.pressBack();
  return poll.chat;
}

async function createPlain() {
  const phone = await startApp('ann');
  const send = (body) => server.call(tokenOf('bob'), 'send', { to: 'ann', body, client_msg_id: body });
  const { chat } = (await send('Cached')).frame;
  await tapSettled(phone, { testID: 'chat-bob' });
  await phone.see(message('Cached'));
  await phone.pressBack();
  const pollChat = await clearAndVote(phone);
  await tapSettled(phone, { testID: 'chat-bob' });
  await writeOffline(phone);
  save(phone, 'plain', { chat, pollChat });
  await send('Missed');
}

/** Learns of a vote in a channel from the user's other device. The app is then killed during a large download. */
async function createChannel() {
  const phone = await startApp('fay');
  const gus = new Client({ url: server.url, user: 'gus', token: () => tokenOf('gus'), file: null });
  await gus.connect();
  const { chat } = await gus.createChannel('News', ['fay']);
  const { seq } = await gus.send({ chat, body: 'Lunch?\n1️⃣ Pizza\n2️⃣ Soup', poll: { options: 2 } });
  const react = async (fields) => {
    const { frame } = await server.call(tokenOf('fay'), 'message.react', {
      chat,
      seq,
      client_msg_id: randomUUID(),
      ...fields,
    });
    assert.notEqual(frame.type, 'error', frame.message);
  };
  await tapSettled(phone, { testID: `chat-${chat}` });
  await phone.see({ role: 'checkbox', label: /^Soup/ });
  await react({ reaction: '2️⃣' });
  await phone.see({ role: 'checkbox', label: /^Soup/, where: ({ state }) => state.checked });
  await phone.pressBack();

  await sendFile(gus, 'fay', largeFile(), { name: 'plan.pdf', contentType: 'application/pdf' });
  await gus.close();
  await tapSettled(phone, { testID: 'chat-gus' });
  const { request } = phone.network;
  let ranges = 0;
  phone.network.request = (...args) => (++ranges > 1 ? new Promise(() => {}) : request(...args));
  await tapSettled(phone, button(/^plan\.pdf/));
  await phone.until('the first range has arrived', () => ranges > 1);
  await phone.advance(1000);
  await phone.settle();
  save(phone, 'channel', { chat });
  await react({ reaction: '2️⃣', off: true });
  await react({ reaction: '1️⃣' });
}

/** Receives an ended chat, an agent's message, a translation and buttons. Then taps a button in flight mode. */
async function createAnnotated() {
  const inAcme = ['--tenant', 'acme'];
  const key = server.command('key', 'make', 'annotator', '--rights', 'read,send,manage,admin', ...inAcme);
  const delegated = server.command('token', 'hal', '--agent', 'Calendar', '--send', ...inAcme);
  await server.restart();
  const credentials = [tokenOf('hal'), tokenOf('ivy'), delegated, key];
  const [tablet, ivy, agent, backend] = credentials.map((credential) => caller(server, credential));
  const phone = await startApp('hal');
  const { chat: ended } = await ivy('chat.create', { name: 'Ended', members: ['hal'] });
  await ivy('send', { chat: ended, body: 'Cleared' });
  await phone.see({ testID: `chat-${ended}` });
  await tablet('chat.clear', { chat: ended, seq: (await tablet('chat.leave', { chat: ended })).seq });
  await phone.gone({ testID: `chat-${ended}` });

  async function sendAnnotated(body, metadata_patch) {
    const { chat, seq } = await ivy('send', { to: 'hal', body });
    await backend('message.edit', { chat, seq, metadata_only: true, metadata_patch });
    return { chat, seq };
  }
  await sendAnnotated('Bis morgen', { 'parley.translations': { en: 'See you tomorrow' } });
  const buttons = ['Approve', 'Decline'].map((label) => ({ id: label.toLowerCase(), label }));
  const { chat, seq: card } = await sendAnnotated('Expenses', { 'parley.buttons': buttons });
  await agent('send', { chat, body: 'Away on Friday' });
  await tapSettled(phone, { testID: 'chat-ivy' });
  for (const query of [message('See you tomorrow'), button('Approve'), 'via Calendar']) await phone.see(query);
  await phone.setOnline(false);
  await tapSettled(phone, button('Approve'));
  await phone.see(message('Approve'));
  await phone.advance(1000);
  await phone.settle();
  save(phone, 'annotations', { chat, card, ended });
}

async function createEncrypted() {
  const crypto = () => new LibraryProcess();
  const [phone, peer] = [await startApp('eve', crypto), await startApp('max', crypto)];
  await peer.tap(button('New chat'));
  await peer.tap('New encrypted chat');
  await peer.see({ role: 'heading', text: 'New encrypted chat' });
  await peer.type(field('Name or user ID'), 'eve');
  await tapSettled(peer, { testID: 'member-eve' });
  await peer.see('Attach files');
  await say(peer, 'Cached');
  await tapSettled(phone, { testID: 'chat-max' });
  await phone.see(message('Cached'));
  await tapSettled(phone, 'Show key');
  await phone.tap('Copy');
  const recoveryKey = await phone.until('it is copied', () => phone.readClipboard());
  await phone.tap('Cancel');
  await writeOffline(phone);
  save(phone, 'keys', { recoveryKey });

  const lastSeq = async () => (await server.call(tokenOf('max'), 'chats', {})).frame.chats[0].last.seq;
  const before = await lastSeq();
  await say(peer, 'Missed'); // in the Megolm session that the phone has stored
  await peer.until('it is sent', async () => (await lastSeq()) > before);
  peer.kill();
}

await createPlain();
await createChannel();
await createAnnotated();
await createEncrypted();
await server.kill('SIGTERM');
archive(server.data, `${folder}/server.tar.gz`);
process.exit();
