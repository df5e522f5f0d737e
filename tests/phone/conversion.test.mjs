// Tests what the screens do with content that was written while encryption was being turned on, if that then fails.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { say, tapSettled } from './lib/app.mjs';
import { button, INPUT, message } from './lib/conversations.mjs';
import { writePoll } from './lib/polls.mjs';
import { startWorld } from './lib/screens.mjs';
import { checkTargets } from './lib/targets.mjs';

const { server, enter, open } = await startWorld({ EDGE_ENCRYPT_CHATS: 'backend' });
const bob = await enter('bob');

const FAILED = 'Encryption wasn’t turned on.';
const QUESTION = 'Send without encryption?';

const serverHas = (text) => spawnSync('grep', ['-rqF', text, server.data]).status === 0;

async function assertWithheld(phone, text) {
  await phone.advance(1000); // a draft is saved after a pause
  await phone.settle();
  await phone.until('the outbox is idle', () => phone.run(({ client }) => client.pending.every(({ error }) => error)));
  assert.ok(!serverHas(text));
}

/** The app's own code starts the conversion during an outage. */
async function startConverting(t, user, screen = 'Chat', services = undefined) {
  const { chat, seq } = await (await enter(user)).send({ to: 'bob', body: 'Hello' });
  const params = screen === 'Thread' ? { chat, thread: seq } : { chat };
  const { phone } = await open(t, user, { screen, params, services }, { height: 1400 });
  await phone.see(message('Hello'));
  await phone.run(({ client }) => client.live());
  await phone.setOnline(false);
  await phone.run(({ client }, id) => void client.encryptChat(id).catch(() => {}), chat);
  await phone.see(/^Turning on encryption/);
  return { phone, chat };
}

async function restartOnline(phone) {
  await phone.settle();
  return phone.restart({ isOnline: true });
}

/** Taps a button, and answers the question that follows. */
async function answer(phone, label, choice) {
  await tapSettled(phone, button(label));
  await phone.see(QUESTION);
  await phone.tap(button(choice));
  await phone.gone(QUESTION);
}

for (const screen of ['Chat', 'Thread']) {
  test(`${screen} keeps a message and its file across a restart, until the user agrees`, async (t) => {
    const secret = `Secret of ${screen}`;
    const bytes = new TextEncoder().encode(`${secret} in a file`);
    const file = { uri: '', name: 'a.txt', contentType: 'text/plain', size: bytes.length, read: async () => bytes };
    let { phone } = await startConverting(t, `ann-${screen}`, screen, { pickFiles: async () => [file] });
    await phone.tap('Attach files');
    await phone.see({ label: /^Remove/ });
    await say(phone, secret);
    phone = await restartOnline(phone);
    await phone.see(`Not sent: ${FAILED}`);
    assert.equal(phone.find(button('Retry')), undefined);
    await answer(phone, 'Send unencrypted', 'Cancel');
    await assertWithheld(phone, secret);

    await answer(phone, 'Send unencrypted', 'Send unencrypted');
    await phone.until('bob has it', () => bob.told.includes(secret));
    assert.ok(serverHas(`${secret} in a file`));
  });
}

test('an edit is kept across a restart, until the user agrees', async (t) => {
  let { phone, chat } = await startConverting(t, 'cat');
  await phone.longPress(message('Hello'));
  await phone.tap('Edit');
  await phone.see({ ...INPUT, text: 'Hello' });
  await phone.fill(INPUT, 'Secret edit');
  await phone.tap(button('Save'));
  await phone.see(message('Secret edit'));
  await phone.setOnline(true);
  await phone.see(`Couldn’t edit the message: ${FAILED}`);
  phone = await restartOnline(phone);
  await phone.see('Secret edit');
  await checkTargets(phone);
  await assertWithheld(phone, 'Secret edit');
  await answer(phone, 'Send unencrypted', 'Send unencrypted');
  await phone.until('bob has it', () => bob.chat(chat).last.body === 'Secret edit');
});

test('a poll stays in its form, until the user agrees', async (t) => {
  const { phone } = await startConverting(t, 'pat');
  await phone.setProps({ features: ['polls'] });
  await phone.setOnline(true);
  await phone.see(FAILED);
  await writePoll(phone, 'Secret poll', ['Yes', 'No']);
  await answer(phone, 'Send', 'Cancel');
  await assertWithheld(phone, 'Secret poll');
  await answer(phone, 'Send', 'Send unencrypted');
  await phone.until('the server has it', () => serverHas('Secret poll'));
});

test('a draft stays on the phone, and the composer asks once', async (t) => {
  let { phone } = await startConverting(t, 'dan');
  await phone.type(INPUT, 'Secret draft');
  phone = await restartOnline(phone);
  await phone.see(FAILED);
  await phone.see({ ...INPUT, text: 'Secret draft' });
  await phone.fill(INPUT, 'Secret draft, continued');
  await answer(phone, 'Send', 'Cancel');
  await assertWithheld(phone, 'Secret draft');

  await answer(phone, 'Send', 'Send unencrypted');
  await phone.until('bob has it', () => bob.told.includes('Secret draft, continued'));
  await phone.gone(FAILED);
  await say(phone, 'No question');
});

test('a conversion that the app cancels releases nothing', async (t) => {
  const { phone } = await startConverting(t, 'eve');
  await say(phone, 'Cancelled secret');
  await phone.type(INPUT, 'Cancelled secret too');
  await phone.run(({ client }) => client.cancel(client.pending.find(({ fields }) => fields.encrypted).id));
  await phone.setOnline(true);
  await answer(phone, 'Send', 'Cancel');
  await answer(phone, 'Send unencrypted', 'Cancel');
  await phone.tap(button('Discard'));
  await phone.gone(message('Cancelled secret'));
  await assertWithheld(phone, 'Cancelled secret');
});

test('the first message of a chat is kept if the encrypted chat is not created', async (t) => {
  const { phone } = await open(t, 'fay', { screen: 'Chat', params: { chat: { to: 'bob' } } }, { isOnline: false });
  await phone.run(({ client }) => void client.createDirect('bob', { encrypted: true }).catch(() => {}));
  await phone.see(/^Turning on encryption/);
  await say(phone, 'First secret');
  await phone.type(INPUT, 'First secret, as a draft');
  await phone.setOnline(true);
  await phone.see(`Not sent: ${FAILED}`);
  await bob.send({ to: 'fay', body: 'Plain' });
  await phone.see(message('Plain'));
  await assertWithheld(phone, 'First secret');
});
