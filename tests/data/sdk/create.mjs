// Writes the storage files of the last release with that release's SDKs. README.md has the command.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { serialize } from 'node:v8';
import { gzipSync } from 'node:zlib';
import { indexedClient } from '../../client/lib/encryption/indexed_client.mjs';
import { createGroup, deliver, deviceOf, SETTINGS } from '../../client/lib/encryption/site.mjs';
import { readDatabase } from '../../client/lib/indexeddb.mjs';
import { tempDir, until } from '../../lib/cluster.mjs';
import { DroppingLink } from '../../lib/dropping_link.mjs';
import { caller } from '../../lib/level10.mjs';
import { addFamily } from '../../lib/level13.mjs';
import { startServer } from '../../lib/server.mjs';
import { apns, environment, Gateway } from '../../push/lib.mjs';
import { python } from '../../sdk/lib/backends.mjs';
import { library } from '../../sdk/lib/crypto.mjs';
import { DRIVERS } from '../../sdk/lib/drivers.mjs';
import { PHONE_SDKS, Phone } from '../../sdk/lib/encrypted_members.mjs';
import { exchange, withDevice } from '../../sdk/lib/exchange.mjs';
import { LiveDriver } from '../../sdk/lib/live_driver.mjs';
import {
  inTenant,
  oldBackends,
  oldClient,
  oldDriver,
  oldEncryptionDriver,
  PREVIOUS,
  UPLOAD_TEXT,
} from '../../sdk/lib/releases.mjs';
import { BOT, botDevices, runBot } from '../../sdk/lib/saved_bot.mjs';
import { archive } from '../formats/archive.mjs';

const { release, commit } = PREVIOUS;
const folder = `tests/data/sdk/${release}`;
mkdirSync(folder); // fails if the set exists
const server = await startServer({ settings: { ...SETTINGS, MEDIA_FREE_MIN_MIB: 1 } });
const NOTE = { name: 'note.txt', content_type: 'text/plain', text: 'unsent file' };

/** @param {string} sdk */
async function createFile(sdk) {
  const app = new LiveDriver(await oldDriver(commit, sdk), server, sdk);
  app.start();
  const state = await exchange(server, app);
  await server.kill('SIGTERM');
  app.begin('send', { chat: state.group, body: 'unsent', client_msg_id: 'unsent-1' });
  await app.shows({ pending: [{ body: 'unsent' }] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  writeFileSync(`${folder}/${sdk}.gz`, gzipSync(readFileSync(app.file)));
  writeFileSync(`${folder}/${sdk}.json`, `${JSON.stringify(state)}\n`);
  await server.start();
  await withDevice(server, 'ann', (ann) => ann.send({ chat: state.group }, 'missed'));
}

/** Saves all files of a stopped app. @param {{file: string}} app @param {string} name @param {object} record */
function saveApp(app, name, record) {
  archive(dirname(app.file), `${folder}/${name}.tar.gz`);
  writeFileSync(`${folder}/${name}.json`, `${JSON.stringify(record)}\n`);
}

const unfinishedUploads = () =>
  readdirSync(join(server.data, 'media'), { recursive: true }).filter((name) => name.endsWith('.part-resumable'));

/**
 * Follows two threads, queues a reply, and loses the network in the middle of an upload.
 * @param {string} sdk
 */
async function createThreadsAndUpload(sdk) {
  const [user, command] = [`${sdk}-threads`, await oldDriver(commit, sdk)];
  const ann = async (type, fields) =>
    (await server.call(server.token('ann'), type, { client_msg_id: randomUUID(), ...fields })).frame;
  const link = await DroppingLink.open(server.port, UPLOAD_TEXT.length * 0.75); // also counts the WebSocket's bytes
  const app = new LiveDriver(command, { port: link.port, token: () => server.token(user) }, user);
  app.threads = true;
  app.start();
  await app.shows({ live: true });
  const { chat } = await ann('chat.create', { name: 'Team', members: [user] });
  await app.shows({ chats: [{ chat }] });
  const threads = {};
  for (const name of ['read', 'unread']) {
    threads[name] = (await app.call('send', { chat, body: name })).seq;
    await ann('send', { chat, body: `reply to ${name}`, reply_to: threads[name], thread_only: true, mentions: [user] });
  }
  await app.shows({ threads: [{ unread: 1 }, { unread: 1 }] });
  await app.call('read_thread', { chat, thread: threads.read });
  await app.call('open', { chat });
  await app.shows({ messages: [{ kind: 'created' }, { replies: 1 }, { replies: 1 }] });
  await app.call('open', { chat, thread: threads.unread });
  await app.shows({ messages: [{ body: 'reply to unread' }], threads: [{ unread: 1 }, { unread: 0 }] });

  const earlier = unfinishedUploads();
  const dropped = new Promise((done) => (link.onDrop = () => done(link.close())));
  app.begin('send', { chat, body: 'file', files: [{ name: 'n.txt', content_type: 'text/plain', text: UPLOAD_TEXT }] });
  await dropped;
  app.begin('reply_in_thread', { chat, thread: threads.read, body: 'unsent' });
  await app.shows({ pending: [{ body: 'file' }, { body: 'unsent' }] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  await ann('send', { chat, body: 'missed', reply_to: threads.unread, thread_only: true });
  await server.restart();
  const part = unfinishedUploads().find((name) => !earlier.includes(name));
  const upload = { id: basename(part, '.part-resumable'), offset: statSync(join(server.data, 'media', part)).size };
  assert.ok(upload.offset > 0 && upload.offset < UPLOAD_TEXT.length, `the upload stopped at ${upload.offset}`);
  saveApp(app, `${sdk}-threads`, { chat, threads, upload });
}

/**
 * Registers for push notifications in a tenant of a family, and queues two messages and a draft. A second tenant has
 * the same user and chat.
 * @param {string} sdk @param {string} key The family's API key. @param {object} push The server's push settings.
 */
async function createTenantFile(sdk, key, push) {
  const [tenant, other] = [`org-${sdk}`, `org-${sdk}-other`];
  const backend = caller(server, key);
  await server.restart(push);
  const general = { chat: 'general', name: 'General', members: ['ann'] };
  const { chat } = await backend('chat.create', { tenant, ...general });
  await backend('chat.create', { tenant: other, ...general });
  await backend('send', { tenant, chat, body: 'cached' });
  const app = new LiveDriver(await oldDriver(commit, sdk), inTenant(server, tenant), 'ann');
  app.start();
  await app.shows({ live: true, chats: [{ chat }] });
  await app.call('open', { chat });
  await app.shows({ messages: [{ kind: 'created' }, { body: 'cached' }] });
  await app.call('register_push', { token: '0123456789abcdef' });
  await server.kill('SIGTERM');
  app.begin('send', { chat, body: 'unsent' });
  app.begin('send', { chat, body: 'file', files: [NOTE] });
  await app.shows({ pending: [{ body: 'unsent' }, { body: 'file' }] });
  app.begin('draft', { chat, body: 'draft' });
  await app.shows({ chats: [{ draft: 'draft' }] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  saveApp(app, `${sdk}-tenant`, { chat, tenant, other });
  await server.start();
}

/**
 * Clears a chat, votes in a poll, and queues a change of that vote and a second poll. The app has no push registration,
 * so only the storage's own record names its tenant.
 * @param {string} sdk @param {string} key The family's API key.
 */
async function createPollFile(sdk, key) {
  const [tenant, other] = [`org-${sdk}-polls`, `org-${sdk}-other`];
  const backend = (type, fields) => caller(server, key)(type, { tenant, ...fields });
  const [cleared, chat] = ['cleared', 'general'];
  for (const id of [cleared, chat]) await backend('chat.create', { chat: id, name: id, members: ['ann'] });
  await backend('send', { chat: cleared, body: 'cleared' });
  const app = new LiveDriver(await oldDriver(commit, sdk), inTenant(server, tenant), 'ann');
  app.start();
  await app.shows({ live: true, chats: [{ chat: cleared }, { chat }] });
  await app.call('open', { chat: cleared });
  await app.shows({ messages: [{ kind: 'created' }, { body: 'cleared' }] });
  await app.call('clear_chat', { chat: cleared });
  await app.shows({ messages: [] });

  await app.call('open', { chat });
  const { seq } = await app.call('send', { chat, body: 'Lunch?\n1️⃣ Pizza\n2️⃣ Sushi', poll: { options: 2 } });
  await app.call('react', { chat, seq, reaction: '1️⃣' });
  await app.shows({ changes: [], messages: [{ kind: 'created' }, { reactions: [{ reaction: '1️⃣', mine: true }] }] });
  await server.kill('SIGTERM');
  app.begin('react', { chat, seq, reaction: '1️⃣', off: true });
  app.begin('react', { chat, seq, reaction: '2️⃣' });
  app.begin('send', { chat, body: 'Drinks?\n1️⃣ Tea\n2️⃣ Milk\n3️⃣ Water', poll: { options: 3, choices: 2 } });
  await app.shows({ pending: [{}], changes: [{}, {}] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  saveApp(app, `${sdk}-polls`, { chat, cleared, tenant, other });
  await server.start();
  await backend('send', { chat: cleared, body: 'missed' });
}

/**
 * Learns of a vote in a channel from the user's other device, and leaves a group. Then queues a forward from a second
 * group, and behind it the leave and the clear of that group.
 * @param {string} sdk
 */
async function createVoteFile(sdk) {
  const user = `${sdk}-votes`;
  const [ann, tablet] = ['ann', user].map((id) => caller(server, server.token(id)));
  const create = async (name, fields) => (await ann('chat.create', { name, members: [user], ...fields })).chat;
  const app = new LiveDriver(await oldDriver(commit, sdk), server, user);
  app.start();
  await app.shows({ live: true });
  const [left, source, target] = [await create('Left'), await create('Source'), await create('Target')];
  const { seq } = await ann('send', { chat: source, body: 'forwarded' });
  const channel = await create('News', { channel: true });
  await app.shows({ chats: [{}, {}, {}, {}] });
  await app.call('leave', { chat: left });
  await app.call('open', { chat: source });
  await app.shows({ messages: [{ kind: 'created' }, { body: 'forwarded' }] });
  await app.call('open', { chat: channel });
  await app.shows({ messages: [{ kind: 'created' }] });
  const polls = [];
  for (const question of ['Lunch?', 'Dinner?']) {
    const body = `${question}\n1️⃣ Pizza\n2️⃣ Sushi`;
    polls.push((await ann('send', { chat: channel, body, poll: { options: 2 } })).seq);
  }
  await app.shows({ messages: [{ kind: 'created' }, { reactions: [] }, { reactions: [] }] });
  await tablet('message.react', { chat: channel, seq: polls[0], reaction: '1️⃣' });
  await app.shows({ messages: [{}, { reactions: [{ reaction: '1️⃣', mine: true }] }, {}] });

  await server.kill('SIGTERM');
  app.begin('forward', { chat: target, from: source, seq });
  await app.shows({ pending: [{}] });
  app.begin('leave', { chat: source });
  await app.shows({ changes: [{}] });
  app.begin('clear_chat', { chat: source });
  await app.shows({ changes: [{ type: 'chat.leave' }, { type: 'chat.clear' }] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  saveApp(app, `${sdk}-votes`, { channel, left, source, target });
  await server.start();
  await tablet('message.react', { chat: channel, seq: polls[1], reaction: '2️⃣' });
}

/**
 * Stores contacts, an ended chat, an annotated message and an agent's message. Then queues an edit of the annotated
 * message, a change of one setting, and a deletion with `forget`.
 * @param {string} sdk @param {string} key An API key with `admin`.
 */
async function createAnnotationFile(sdk, key) {
  const user = `${sdk}-annotations`;
  const delegated = server.command('token', user, '--agent', 'Calendar', '--send');
  const credentials = [server.token('ann'), server.token(user), delegated, key];
  const [ann, tablet, agent, backend] = credentials.map((credential) => caller(server, credential));
  const app = new LiveDriver(await oldDriver(commit, sdk), server, user);
  app.start();
  await app.shows({ live: true });
  const { chat: ended } = await ann('chat.create', { name: 'Ended', members: [user] });
  await ann('send', { chat: ended, body: 'cleared' });
  await app.shows({ chats: [{ last: { body: 'cleared' } }] });
  await app.call('leave', { chat: ended });
  await app.call('clear_chat', { chat: ended });
  await app.shows({ chats: [], changes: [] });

  const { chat: forgotten } = await tablet('chat.create', { name: 'Forgotten', members: ['ann'] });
  await app.shows({ chats: [{ chat: forgotten }] });
  await tablet('contact.add', { user: 'ann', name: 'Annie' });
  await tablet('contact.add', { user: 'bob', name: 'Bobby' });
  const { chat, seq } = await tablet('send', { to: 'ann', body: 'Hallo' });
  await app.shows({ chats: [{ chat, title: 'Annie' }, {}] });
  await app.call('open', { chat });
  await app.shows({ messages: [{ body: 'Hallo' }] });
  const metadata = { 'parley.translations': { en: 'Hello' }, mood: 'friendly' };
  await backend('message.edit', { chat, seq, metadata_only: true, metadata_patch: metadata });
  const card = await ann('send', { chat, body: 'Lunch?' });
  const buttons = { 'parley.buttons': [{ id: 'yes', label: 'Yes' }] };
  await backend('message.edit', { chat, seq: card.seq, metadata_only: true, metadata_patch: buttons });
  await agent('send', { chat, body: 'away' });
  await app.shows({ chats: [{ unread: 2 }, {}], messages: [{ metadata }, { metadata: buttons }, { via: 'Calendar' }] });

  await server.kill('SIGTERM');
  app.begin('edit', { chat, seq, body: 'Servus' });
  app.begin('save_settings', { hide_read: true });
  app.begin('delete_chat', { chat: forgotten, forget: true });
  await app.shows({ changes: [{}, {}, {}] });
  await app.call('cancel', { client_msg_id: 'none' }); // its result waits for the earlier writes
  await app.kill();
  saveApp(app, `${sdk}-annotations`, { chat, ended, forgotten });
  await server.start();
  await tablet('settings', { requests: true, changed: ['requests'] });
}

async function createAnnotationFiles() {
  const key = server.command('key', 'make', 'annotator', '--rights', 'read,send,manage,admin');
  await server.restart();
  for (const sdk of Object.keys(DRIVERS)) await createAnnotationFile(sdk, key);
}

async function createTenantFiles() {
  const key = addFamily(server.data);
  const gateway = await Gateway.open(() => ({}));
  const push = Object.entries(environment(apns(gateway))).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
  for (const sdk of Object.keys(DRIVERS)) await createTenantFile(sdk, key, Object.fromEntries(push));
  gateway.close();
  for (const sdk of Object.keys(DRIVERS)) await createPollFile(sdk, key);
}

/** @param {string} sdk @param {Awaited<ReturnType<typeof indexedClient>>} peer */
async function createKeyFile(sdk, peer) {
  const user = `${sdk}-keys`;
  const phone = new Phone(await oldEncryptionDriver(commit, sdk), server, user, undefined, library());
  phone.start();
  await phone.encryption('loaded');
  const chat = await createGroup(peer, phone);
  await deliver(peer, chat, 'from the peer');
  await phone.shows({ chats: [{ last: { body: 'from the peer' } }] });
  await phone.send(chat, 'from the phone');
  await phone.shows({ chats: [{ last: { body: 'from the phone' } }] });
  assert.deepEqual(await phone.texts(chat), ['from the peer', 'from the phone']);
  const device = (await phone.encryption('devices')).devices.find(({ current }) => current).id;
  await server.kill('SIGTERM');
  phone.begin('send', { chat, body: 'unsent', files: [NOTE] });
  await phone.shows({ pending: [{ body: 'unsent' }] });
  await phone.call('draft', { chat, body: 'draft' });
  await phone.close(); // a kill would leave a write-ahead log of several times the file's size
  await server.start();
  peer.networkChanged();
  await deliver(peer, chat, 'missed'); // in the Megolm session that the phone has stored
  saveApp(phone, `${sdk}-keys`, { chat, device });
}

/** @param {Awaited<ReturnType<typeof indexedClient>>} peer */
async function createBotFolder(peer) {
  const [root, file] = [oldBackends(commit), join(tempDir('bot'), 'storage')];
  await runBot(root, server, file);
  const chat = await createGroup(peer, { user: BOT });
  for (const body of ['handled', 'unhandled']) await deliver(peer, chat, body);
  // A message counts as handled when the bot asks for the next one.
  await runBot(root, server, file, ['next', {}], ['next', {}], ['send', { chat, body: 'from the bot' }]);
  await deliver(peer, chat, 'missed');
  saveApp({ file }, BOT, { chat, devices: await botDevices(server) });
}

/** Queues the conversion of a group, and behind it a message and a draft. Returns the group. @param {string} sources */
async function queueConversion(sources) {
  const kim = await indexedClient(sources, server, 'kim');
  await kim.encryption.loaded();
  const fields = { name: 'Plain', members: ['ann'], history: 'from_join' };
  const { chat } = await caller(server, server.token('kim'))('chat.create', fields);
  await until('Kim has the group', () => kim.chat(chat));
  await server.kill('SIGTERM');
  // close() rejects these calls.
  Promise.allSettled([kim.encryptChat(chat), kim.send({ chat, body: 'behind' }), kim.saveDraft(chat, 'secret')]);
  await until('the draft is queued', () => kim.chat(chat).draft === 'secret');
  await kim.close();
  await server.start();
  return chat;
}

async function createIndexedDb() {
  const sources = oldClient(commit);
  const [eve, max] = [await indexedClient(sources, server, 'eve'), await indexedClient(sources, server, 'max')];
  for (const client of [eve, max]) await client.encryption.loaded();
  const devices = { eve: await deviceOf(eve), max: await deviceOf(max) };
  const chat = await createGroup(eve, max);
  for (const sender of [eve, max]) await deliver(sender, chat, `from ${sender.user}`, eve, max);
  await max.saveDraft(chat, 'draft');
  await server.kill('SIGTERM');
  eve.send({ chat, body: 'unsent' }).catch(() => {}); // close() rejects it
  await eve.once('pending');
  await eve.close();
  await server.start();
  await deliver(max, chat, 'missed', max); // in the Megolm session that Eve has stored
  await max.close();
  const converted = await queueConversion(sources);
  const databases = await Promise.all((await indexedDB.databases()).map(({ name }) => readDatabase(name)));
  writeFileSync(`${folder}/indexeddb.gz`, gzipSync(serialize({ chat, converted, devices, databases })));
}

async function createOfflineFile() {
  const { Client } = await import(pathToFileURL(`${oldClient(commit)}/offline/node.js`).href);
  const ann = async (type, fields) => (await server.call(server.token('ann'), type, fields)).frame;
  const { chat } = await ann('chat.create', { client_msg_id: 'offline', name: 'Trip', members: ['oli'] });
  const first = await ann('send', { chat, client_msg_id: 'first', body: 'cached' });
  const file = join(tempDir('offline'), 'storage');
  const client = new Client({ url: server.wsUrl, user: 'oli', token: () => server.token('oli'), file });
  await client.connect();
  await client.live();
  const own = await client.send({ chat, body: 'typo' });
  await assert.rejects(client.pin(chat, 99));
  await client.history(chat);
  await server.kill('SIGTERM');
  const photo = { bytes: Buffer.from('cat'), name: 'cat.png', contentType: 'image/png' };
  // close() rejects these calls.
  Promise.allSettled([
    client.edit(chat, own.seq, 'edited'),
    client.react(chat, first.seq, '👍'),
    client.send({ chat, body: 'unsent', files: [photo] }),
  ]);
  await until('the changes are queued', () => client.pending.length === 4);
  const { Drafts } = await import(pathToFileURL(`${oldClient(commit)}/react/drafts.js`).href);
  new Drafts(client).write({ chat, thread: first.seq }, { text: 'thread draft' });
  await until('the draft is stored', async () => (await client.localDrafts.load()).length === 1);
  await client.close();
  writeFileSync(`${folder}/offline.gz`, gzipSync(readFileSync(file)));
  await server.start();
  await ann('send', { chat, client_msg_id: 'missed', body: 'missed' });
}

// The importer keeps all of its state on the server.
async function createInterruptedImport() {
  const target = await startServer();
  const key = target.command('key', 'make', 'import', '--rights', 'read,send,manage,import,as,users,admin');
  await target.restart();
  const script = ['sdk/python/tests/importer/interrupt.py', `${folder}/export.zip`];
  const [program, ...args] = [...python(oldBackends(commit)), ...script];
  const env = { ...process.env, PARLEY_URL: target.url, PARLEY_KEY: key };
  assert.equal(spawnSync(program, args, { env, stdio: 'inherit' }).signal, 'SIGKILL');
  await target.kill('SIGTERM');
  archive(target.data, `${folder}/import.tar.gz`);
}

await createInterruptedImport();
await createOfflineFile();
for (const sdk of Object.keys(DRIVERS)) await createFile(sdk);
await createIndexedDb(); // before the peer below adds its databases
for (const sdk of Object.keys(DRIVERS)) await createThreadsAndUpload(sdk);
const peer = await indexedClient(oldClient(commit), server, 'peer');
await peer.encryption.loaded();
for (const sdk of PHONE_SDKS) await createKeyFile(sdk, peer);
await createBotFolder(peer);
await peer.close();
for (const sdk of Object.keys(DRIVERS)) await createVoteFile(sdk);
await createAnnotationFiles();
await createTenantFiles();
await server.kill('SIGTERM');
archive(server.data, `${folder}/server.tar.gz`);
process.exit();
