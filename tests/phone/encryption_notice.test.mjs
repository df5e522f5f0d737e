// Tests the notices and dialogs of encrypted chats, with a fake library.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ENCRYPTED_TYPE } from '../../web/client/encrypted.js';
import { startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { server, enter, open } = await startWorld({ STORE_ENCRYPTED_MEMBERS: 500 });
const bob = await enter('bob', 'Bob Miller');

const button = (label) => ({ role: 'button', label });
const LOCKED = 'Encrypted chats are locked on this device.';
const REMINDER = /^Save your recovery key/;

/** The SDK would need a library for this. */
async function createEncrypted(user) {
  const fields = { client_msg_id: user, kind: 'direct', members: [user], encrypted: true };
  const { status, frame, text } = await server.call(server.token('bob'), 'chat.create', fields);
  assert.equal(status, 200, text);
  return frame.chat;
}

function openWithKeys(t, user, keys, props) {
  const login = { url: server.url, user, token: server.token(user) };
  return open(t, undefined, { screen: 'ChatList', login, keys, ...props }, { scene: 'screens#Encrypted' });
}

const emit = (phone, event, detail) =>
  phone.run(
    ({ client, library }, ...args) => {
      library.emit(...args);
      return client.encryption.loaded();
    },
    event,
    detail,
  );

const callsOf = (phone, name) =>
  phone.run(({ library }, call) => library.calls.filter((one) => one.call === call), name);

test('a locked device asks for the recovery key until it is right', async (t) => {
  const { phone } = await openWithKeys(t, 'ann', { state: 'locked' });
  await phone.see('No chats yet.');
  assert.equal(phone.find(LOCKED), undefined);
  await createEncrypted('ann');
  await phone.see(LOCKED);
  await checkTargets(phone);
  await phone.tap('Unlock');
  await phone.type('Recovery key', 'wrong');
  await phone.tap(button('Unlock'));
  await phone.see({ role: 'alert', text: 'This recovery key is incorrect.' });
  await checkTargets(phone);
  await phone.fill('Recovery key', 'right');
  await phone.tap(button('Unlock'));
  await phone.see({ testID: 'chat-bob', label: /End-to-end encrypted/ });
  await phone.gone(LOCKED);

  const lost = await phone.restart();
  await lost.tap('Unlock');
  await lost.tap('Reset encryption…');
  await lost.see(/You permanently lose/);
  await lost.tap(button('Reset'));
  await lost.see('newr ecov eryk ey');
});

test('the reminder to save a new key stays until the user has, even after a restart', async (t) => {
  await createEncrypted('cat');
  const [items, copied] = [new Map(), []];
  let reads = 0;
  const storage = {
    async getItem(key) {
      reads++;
      return items.get(key) ?? null;
    },
    setItem: async (key, value) => items.set(key, value),
  };
  const services = { storage, copy: (text) => copied.push(text) };
  const { phone } = await openWithKeys(t, 'cat', { state: 'ready' }, { services });
  await phone.tap('Show key');
  await phone.tap('Cancel');
  await phone.tap('Show key');
  await phone.tap('Copy');
  await phone.see('Copied');
  assert.equal(phone.find(/^Qm9v /).text.replaceAll(' ', ''), copied[0]);
  await phone.tap('I’ve saved it');
  await phone.see({ testID: 'chat-bob' });
  await phone.gone(REMINDER);
  await phone.until('it is stored', () => items.size > 0);
  assert.deepEqual([...items], [['parley.recovery.default.cat', 'identityofcat']]);

  // The same user ID in another tenant has another key.
  const keys = { state: 'ready', identities: { cat: { identity: 'other' } } };
  const other = await phone.restart({ props: { ...phone.options.props, keys } });
  await other.tap('Show key');
  await other.tap('I’ve saved it');
  await other.until('it is stored', () => [...items.values()].join().includes('other'));

  reads = 0;
  const again = await other.restart({ props: phone.options.props });
  await again.until('the storage is read', () => reads > 0);
  await again.settle();
  assert.equal(again.find(REMINDER), undefined);
});

test('a changed identity is offered for comparison until it is verified', async (t) => {
  const chat = await createEncrypted('dan');
  const keys = { state: 'ready', recovery: false, identities: { bob: { identity: 'newidentity', changed: true } } };
  const { phone } = await openWithKeys(t, 'dan', keys, { screen: 'ChatNotice', params: { chat } });
  await phone.see('Bob Miller has a new identity.');
  await phone.tap('Compare');
  await phone.see('newi dent ity');
  await phone.tap('Cancel');
  await phone.tap('Compare');
  await phone.tap('They match');
  await phone.until('the notice has gone', () => phone.text === '');
  assert.deepEqual(
    (await callsOf(phone, 'verify')).map(({ user, identity }) => [user, identity]),
    [['bob', 'newidentity']],
  );

  await emit(phone, 'identity', { user: 'bob', identity: 'third', verified: false, changed: false });
  await phone.see('Bob Miller has a new identity.');
});

test('a changed identity is reported for the last member of a group of 500', async (t) => {
  const members = ['zoe', ...Array.from({ length: 498 }, (_, i) => `member${i}`)];
  const fields = { client_msg_id: 'large', members, encrypted: true };
  const { chat } = (await server.call(server.token('lea'), 'chat.create', fields)).frame;
  const keys = { state: 'ready', recovery: false };
  const { phone } = await openWithKeys(t, 'lea', keys, { screen: 'ChatNotice', params: { chat } });
  await phone.until('the lookups have begun', async () => (await callsOf(phone, 'identity')).length > 0);
  await emit(phone, 'identity', { user: 'zoe', identity: 'newidentity', verified: false, changed: true });
  await phone.see('zoe has a new identity.');
});

test('a device without a recovery key is approved by comparing emoji', async (t) => {
  await createEncrypted('eve');
  const { phone } = await openWithKeys(t, 'eve', { state: 'locked', recovery: false });
  await phone.tap('Unlock');
  await phone.tap('Request approval');
  await phone.see('Continue on your other device.');
  await emit(phone, 'approval', { id: 'approval', state: 'compare', emoji: [{ symbol: '🐶' }, { symbol: '🔑' }] });
  await phone.tap('Open');
  await phone.see(/🐶 🔑/);
  await phone.tap('They match');
  await phone.until('it is answered', async () => (await callsOf(phone, 'answer_approval'))[0]?.accept);
  await emit(phone, 'approval', { id: 'approval', state: 'done' });
  await phone.see('The device was approved.');
});

test('NewChat encrypts an existing chat after asking, and creates encrypted chats and groups', async (t) => {
  await bob.send({ to: 'fay', body: 'Hi' });
  await enter('gus', 'Gus Hale');
  const props = { screen: 'NewChat', callbacks: ['onOpenChat'] };
  const { phone, events } = await openWithKeys(t, 'fay', { state: 'ready' }, props);
  async function assertOpensEncrypted() {
    const [, { chat }] = await phone.until('a chat opens', () => events.pop());
    await phone.until('it is encrypted', () => phone.run(({ client }, id) => client.chat(id)?.encrypted, chat));
  }
  async function start(kind, user) {
    await phone.tap(kind);
    await phone.see({ role: 'heading', text: kind });
    await phone.type('Name or user ID', user);
    await phone.tap({ testID: `member-${user}` });
  }
  await phone.see({ testID: 'member-bob' });
  await start('New encrypted chat', 'bob');
  await phone.tap('Turn on');
  await assertOpensEncrypted();
  await start('New encrypted chat', 'gus');
  await assertOpensEncrypted();
  await start('New encrypted group', 'bob');
  await phone.tap('Next');
  await phone.tap('Create');
  await assertOpensEncrypted();
});

test('NewChat warns before a conversion unless the other user has keys', async (t) => {
  await (await enter('lea', 'Lea Moss')).send({ to: 'max', body: 'Hi' });
  const { phone } = await openWithKeys(t, 'max', { state: 'ready' }, { screen: 'NewChat', callbacks: ['onOpenChat'] });
  await phone.see({ testID: 'member-lea', label: /Lea Moss/ });
  await phone.tap('New encrypted chat');
  await phone.see({ role: 'heading', text: 'New encrypted chat' });
  await phone.tap({ testID: 'member-lea' });
  await phone.see(/^Lea Moss has no encryption keys yet.*neither of you can write/);
  await phone.tap(button('Cancel'));
  await phone.gone('Turn on');

  const keys = { identity: 'identity', put: [{ id: 'phone', keys: 'keys', fallback_key: 'fallback' }] };
  assert.equal((await server.call(server.token('lea'), 'keys.set', keys)).status, 200);
  await phone.tap({ testID: 'member-lea' });
  await phone.see(/^Only the two of you/);
});

test('NewChat queues the conversion of a chat that the user has left, also offline', async (t) => {
  const { chat } = await bob.send({ to: 'kim', body: 'Hi' });
  const { phone } = await openWithKeys(t, 'kim', { state: 'ready' }, { screen: 'NewChat', callbacks: ['onOpenChat'] });
  const chatNow = () => phone.run(({ client }, id) => client.chat(id), chat);
  await phone.see({ testID: 'member-bob', label: /Bob Miller/ });
  await phone.run(({ client }, id) => client.leave(id), chat);
  await phone.until('she has left', async () => (await chatNow()).role === 'none');
  await phone.setOnline(false);
  await phone.tap('New encrypted chat');
  await phone.see({ role: 'heading', text: 'New encrypted chat' });
  await phone.tap({ testID: 'member-bob' });
  await phone.see(/^If the app that Bob Miller uses can’t encrypt/);
  await phone.tap('Turn on');
  const isQueued = ({ client }) => client.pending.some((one) => one.fields.encrypted);
  await phone.until('it is queued', () => phone.run(isQueued));
});

test('the composer leaves out a file that is too large to encrypt', async (t) => {
  const chat = await createEncrypted('ida');
  const file = { uri: '', name: 'big.pdf', contentType: 'application/pdf', size: 25 * 1024 * 1024 + 1 };
  const services = { pickFiles: async () => [{ ...file, read: async () => new Uint8Array(1) }] };
  const { phone } = await openWithKeys(t, 'ida', { state: 'ready' }, { screen: 'Chat', params: { chat }, services });
  await phone.tap('Attach files');
  await phone.see(/^“big.pdf” is too large/);
});

test('an app without encryption says that it cannot read or write in an encrypted chat', async (t) => {
  const UNSUPPORTED = 'This app doesn’t support encrypted chats.';
  const chat = await createEncrypted('hal');
  const { phone } = await open(t, 'hal', { screen: 'ChatList' });
  await phone.see(UNSUPPORTED);
  await phone.setProps({ screen: 'Chat', params: { chat } });
  await phone.gone({ testID: 'chat-bob' });
  await phone.see(UNSUPPORTED);
  assert.deepEqual([phone.findAll(UNSUPPORTED).length, Boolean(phone.find(button('Send')))], [1, false]);
});

test('an app without encryption does not ask the user to unlock a message', async (t) => {
  const chat = await createEncrypted('jan');
  const { phone } = await open(t, 'jan', { screen: 'ChatList' });
  await phone.until('the epoch has settled', async () => {
    const { epoch } = await bob.request('keys.query', { chat });
    const fields = { client_msg_id: 'secret', chat, epoch, body: 's.cipher', content_type: ENCRYPTED_TYPE };
    return (await server.call(server.token('bob'), 'send', fields)).status === 200;
  });
  await phone.see({ testID: 'chat-bob', label: /This app doesn’t support encrypted chats/ });
});
