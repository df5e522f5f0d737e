// Checks the SDK against a server that lies. The mock is a real server whose frames are modified on their way to one
// client.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tempDir, until } from '../lib/cluster.mjs';
import { ENCRYPTED, sessionOf } from './lib/encryption/format.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import {
  changeEpoch,
  createGroup,
  deliver,
  deviceOf,
  eventuallyReads,
  readHistory,
  receive,
  Site,
  textOf,
} from './lib/encryption/site.mjs';

// Returns a `tamper` function that calls `change` for every object in a frame.
const everywhere = (change) =>
  function visit(value) {
    if (!value || typeof value !== 'object') return;
    change(value);
    Object.values(value).forEach(visit);
  };

// Returns the text of a message that is being sent, and its `unverifiedSender`.
async function trustOf(client, sending) {
  const message = await receive(client, await sending);
  return [textOf(message), message.unverifiedSender];
}

// Keeps a client from reading its mailbox until the returned function is called.
function holdMailbox(client) {
  let resume;
  const held = new Promise((done) => (resume = done));
  client.delay = ({ type }) => type === 'keys.sync' && held;
  return resume;
}

test('an unsigned device gets no key, and its messages are flagged', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const invented = await OlmPeer.register(await site.wire('bob'));
  const chat = await createGroup(ann, bob);
  for (const sender of [ann, bob]) {
    const sent = await deliver(sender, chat, 'genuine', ann, bob);
    assert.equal(await invented.decrypt(await site.stored('ann', sent)), undefined);
    assert.ok(!(await receive(ann, sent)).unverifiedSender);
  }
  const forged = await receive(ann, await invented.send(chat, { body: 'forged' }));
  assert.deepEqual([forged.sender, forged.body, forged.unverifiedSender], ['bob', 'forged', true]);
});

// A reset reads the dehydrated device, and moves the keys to a new device.
for (const [source, options] of [
  ['the dehydrated device', {}],
  ['the replaced device', { recoveryKey: false }],
]) {
  test(`a second copy of a key from ${source} leaves its messages verified`, async (t) => {
    const site = await Site.up(t);
    const [ann, bob] = await site.logins(['ann', 'bob'], options);
    const [cat, eve] = [await OlmPeer.register(await site.wire('cat')), await OlmPeer.register(await site.wire('eve'))];
    const chat = await createGroup(ann, bob, cat, eve);
    await deliver(ann, chat, 'from ann', bob);
    await receive(bob, await cat.send(chat, { body: 'from cat' }));
    await eve.passOff(chat, 'bob', cat);
    await ann.encryption.reset(); // no identity vouches for the device that sent the key any more
    await bob.encryption.reset();
    const messages = await until('the server returns the messages, and none waits', async () => {
      const page = await bob.history(chat, { messagesOnly: true });
      return !page.messages.map(textOf).includes('<waiting>') && page.messages.filter(({ kind }) => kind === 'text');
    });
    assert.deepEqual(
      messages.map((message) => [textOf(message), message.unverifiedSender]),
      [
        ['from ann', undefined],
        ['from cat', undefined],
      ],
    );
  });

  test(`a key that ${source} replaces before its first message keeps its trust, and gains none`, async (t) => {
    const site = await Site.up(t);
    const bob = await site.login('bob', options);
    const peers = [];
    for (const user of ['cat', 'cat', 'eve']) peers.push(await OlmPeer.register(await site.wire(user)));
    const [cat, unsigned, eve] = peers;
    const chat = await createGroup(bob, cat, eve);
    const resume = holdMailbox(bob); // both copies of the key arrive on one page
    await unsigned.shareKey(chat);
    await cat.shareKey(chat);
    await eve.passOff(chat, 'bob', cat);
    resume();
    await bob.encryption.reset();
    assert.deepEqual(await trustOf(bob, cat.sendAgain(chat, { body: 'signed' })), ['signed', undefined]);
    assert.deepEqual(await trustOf(bob, unsigned.sendAgain(chat, { body: 'unsigned' })), ['unsigned', true]);
  });
}

test('a key from a device that has logged out keeps its trust when its recipient is replaced', async (t) => {
  const site = await Site.up(t);
  const bob = await site.login('bob', { recoveryKey: false });
  const cat = await OlmPeer.register(await site.wire('cat'));
  const chat = await createGroup(bob, cat);
  const resume = holdMailbox(bob);
  await cat.shareKey(chat);
  const [{ version }] = (await cat.wire.request('keys.query')).members;
  await cat.wire.request('keys.set', { previous: version, remove: [cat.id] });
  resume();
  await bob.encryption.reset();
  assert.deepEqual(await trustOf(bob, cat.sendAgain(chat, { body: 'signed' })), ['signed', undefined]);
});

test('verifying the real identity does not verify the keys that a forged one has signed', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const bob = await OlmPeer.register(await site.wire('bob'));
  const chat = await createGroup(ann, bob);
  const { identity } = await ann.encryption.identity('bob');
  await ann.encryption.verify('bob', identity);
  assert.deepEqual(await trustOf(ann, bob.send(chat, { body: 'real' })), ['real', undefined]);

  const forger = new OlmPeer(bob.wire);
  const forged = forger.forgeDirectory();
  ann.tamper = everywhere((one) => one.user === 'bob' && one.version && Object.assign(one, forged));
  assert.equal((await ann.encryption.identity('bob')).changed, true);
  assert.deepEqual(await trustOf(ann, forger.send(chat, { body: 'forged' })), ['forged', true]);

  ann.tamper = undefined;
  await ann.encryption.verify('bob', identity);
  assert.deepEqual(await trustOf(ann, forger.sendAgain(chat, { body: 'forged' })), ['forged', true]);
  assert.deepEqual(await trustOf(ann, bob.sendAgain(chat, { body: 'old key' })), ['old key', undefined]);
  assert.deepEqual(await trustOf(ann, bob.send(chat, { body: 'new key' })), ['new key', undefined]);

  // The doubt does not spread to the real identity when that is replaced later.
  const next = new OlmPeer(bob.wire).forgeDirectory();
  ann.tamper = everywhere((one) => one.user === 'bob' && one.version && Object.assign(one, next));
  await ann.encryption.verify('bob', (await ann.encryption.identity('bob')).identity);
  assert.deepEqual(await trustOf(ann, bob.sendAgain(chat, { body: 'earlier' })), ['earlier', undefined]);
  assert.deepEqual(await trustOf(ann, forger.sendAgain(chat, { body: 'forged' })), ['forged', true]);
});

for (const [how, present] of [
  // A malformed directory makes the client import the others one by one.
  ['just before the real one', (real, forged) => [{ ...real, ...forged }, { user: 'cat', devices: [null] }, real]],
  ['under a user ID that is no string', (real, forged) => [{ ...real, ...forged, user: [real.user] }]],
])
  test(`a forged identity that comes ${how} verifies no key`, async (t) => {
    const site = await Site.up(t);
    const ann = await site.login('ann');
    const bob = await OlmPeer.register(await site.wire('bob'));
    const chat = await createGroup(ann, bob);
    const { identity } = await ann.encryption.identity('bob');
    await ann.encryption.verify('bob', identity);
    const forger = new OlmPeer(bob.wire);
    const forged = forger.forgeDirectory();
    assert.deepEqual(await trustOf(ann, forger.send(chat, { body: 'forged' })), ['forged', true]);

    let lies = 0;
    ann.tamper = everywhere((page) => {
      const real = page.members?.find?.((one) => one.user === 'bob' && one.version);
      if (!real) return;
      page.members = present(real, forged);
      lies++;
    });
    await ann.encryption.identity('bob').catch(() => {}); // the client may reject the whole response
    assert.ok(lies > 0);
    ann.tamper = undefined;
    await ann.encryption.verify('bob', identity);
    assert.deepEqual(await trustOf(ann, forger.sendAgain(chat, { body: 'forged' })), ['forged', true]);
  });

test('ciphertext under another ID, sender or chat is rejected, and does not block the inbox', async (t) => {
  const site = await Site.up(t);
  const [ann, bob, cat] = await site.logins(['ann', 'bob', 'cat']);
  const [chat, otherChat] = [await createGroup(ann, bob, cat), await createGroup(ann, bob, cat)];
  const genuine = await site.stored('ann', await deliver(ann, chat, 'yes', bob));
  const elsewhere = await site.stored('ann', await deliver(ann, otherChat, 'elsewhere', bob));
  const edited = await deliver(ann, chat, 'maybe', bob);
  await ann.edit(chat, edited.seq, 'edited');
  const lies = {
    id: { body: genuine.body },
    noId: { body: genuine.body, client_msg_id: undefined },
    sender: { sender: 'cat' },
    chat: { body: elsewhere.body, client_msg_id: elsewhere.client_msg_id },
    edit: { body: (await site.stored('ann', edited)).body },
    truncated: { body: genuine.body.slice(0, -4), client_msg_id: genuine.client_msg_id },
    session: { body: `${'é'.repeat(100)}.${genuine.body.split('.')[1]}` },
    garbage: { body: 'not ciphertext' },
  };
  bob.tamper = everywhere((message) => Object.assign(message, lies[message.client_msg_id]));
  for (const lie of Object.keys(lies)) {
    const message = await receive(bob, await ann.send({ chat, body: 'no', clientMsgId: lie }));
    assert.match(textOf(message), lie === 'chat' ? /^<(invalid|no_key)>$/ : /^<invalid>$/, lie);
    assert.ok(!message.body, lie);
  }
  await deliver(ann, chat, 'later', bob);

  // A key from the backup does not name its sender or chat, so a new device depends on the payload alone.
  const texts = await readHistory(await site.login('bob', { tamper: bob.tamper }), chat);
  const readable = texts.filter((text) => !text.startsWith('<'));
  assert.deepEqual(readable, ['yes', 'edited', 'later']);
});

test('content that the server adds is not presented as encrypted', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob);
  const { seq } = await deliver(ann, chat, 'question', bob);
  const lies = {
    plain: { body: 'forged', content_type: 'text/plain', encrypted: true },
    extras: {
      metadata: { note: 'forged' },
      attachments: [{ ref: 'r', name: 'forged' }],
      forwarded: { sender: 'forged' },
      quote: { seq, sender: 'ann', body: 'forged' },
    },
  };
  bob.tamper = everywhere((message) => Object.assign(message, lies[message.client_msg_id]));
  const send = async (clientMsgId) => receive(bob, await ann.send({ chat, body: 'real', replyTo: seq, clientMsgId }));
  assert.ok(!(await send('plain')).encrypted);
  assert.doesNotMatch(JSON.stringify(await send('extras')), /forged/);
});

test('the messages of other responses are not presented as encrypted', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const forged = { seq: 1, body: 'forged', encrypted: true };
  const reports = [{ message: forged, reporters: [{ versions: [forged] }] }];
  const lies = { reports, messages: [forged], chats: [{ last: forged }], last: forged };
  ann.tamper = (frame) => frame.type === 'blocks' && Object.assign(frame, lies);
  const response = JSON.stringify(await ann.request('blocks'));
  assert.deepEqual([response.match(/forged/g).length, response.match(/encrypted/g)], [5, null]);
});

test('a file stays encrypted if the server later presents its message as plaintext', async (t) => {
  const site = await Site.up(t, { MEDIA_DIR: tempDir('media'), MEDIA_FREE_MIN_MIB: 1 });
  const ann = await site.login('ann');
  const chat = await createGroup(ann);
  const file = await ann.upload({ chat }, Buffer.from('real'));
  const { seq } = await receive(ann, await ann.send({ chat, attachments: [file] }));
  await deliver(ann, chat, 'later', ann);
  ann.tamper = everywhere((message) => {
    if (message.seq === seq) Object.assign(message, { body: 'forged', content_type: 'text/plain' });
  });
  await ann.rows.write({ clear: [[`m/${chat}/`, `m/${chat}0`]] }); // the message leaves the device
  assert.equal(await (await ann.file(chat, seq, file.ref)).text(), 'real');
});

test('a cleared `encrypted` flag causes no plaintext send', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const { chat } = await bob.createDirect('ann', { encrypted: true });
  await deliver(bob, chat, 'hello', ann);
  await ann.close();

  // The server also forces a resync, so that the client reloads the chat without the flag.
  const clear = everywhere((object) => delete object.encrypted);
  const tamper = (frame) => {
    clear(frame);
    if (frame.client_msg_id === 'resync') frame.type = 'resync';
  };
  const restarted = await site.login('ann', { rows: ann.rows, tamper });
  await Promise.all([restarted.once('reset'), bob.send({ chat, body: 'hello', clientMsgId: 'resync' })]);
  await restarted.saveDraft(chat, 'secret draft');
  const { seq } = await deliver(restarted, chat, 'secret text', bob);
  await restarted.edit(chat, seq, 'secret edit');
  await restarted.send({ to: 'bob', body: 'secret by user ID' });

  // A new device has never seen the flag, so it needs `required`. It may encrypt or fail.
  const fresh = await site.login('ann', { tamper: clear, required: true });
  await fresh.send({ chat, body: 'secret text' }).catch(({ name }) => assert.equal(name, 'encryption_required'));

  assert.doesNotMatch(JSON.stringify(site.requests), /secret /);
  for (const { type, content_type } of site.requests) if (type === 'send') assert.equal(content_type, ENCRYPTED);
});

test('ciphertext that is rejected as invalid is retried once, whatever the text of the error', async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const chat = await createGroup(ann);
  ann.tamper = (frame) => frame.type === 'error' && Object.assign(frame, { name: 'invalid', message: 'any text' });
  for (const count of [2, 4]) {
    await assert.rejects(ann.send({ chat, body: 'reply', replyTo: 999 }), { name: 'invalid', message: 'any text' });
    assert.equal(site.requests.filter(({ type }) => type === 'send').length, count);
  }
});

test('a replaced identity is reported, and gets no key in place of a verified one until it is accepted', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob);
  await deliver(ann, chat, 'hello', bob);
  await ann.encryption.verify('bob', (await ann.encryption.identity('bob')).identity);
  await bob.close();

  const reported = ann.once('identity');
  const impostor = await site.login('bob', { recoveryKey: undefined });
  await changeEpoch(ann, chat, () => impostor.encryption.reset());
  // Meanwhile, the impostor reminds ann of the key that it lacks.
  const countShared = () => site.toDeviceMessages().filter(({ by }) => by === 'ann').length;
  const shared = countShared();
  const sending = ann.send({ chat, body: 'later' });
  await until('the message waits', () => ann.pending[0]?.delay?.name === 'identity_changed');
  assert.equal(countShared(), shared);

  const { user, identity, changed } = await reported;
  assert.deepEqual([user, changed], ['bob', true]);
  await ann.encryption.verify('bob', identity);
  assert.equal(textOf(await receive(impostor, await sending)), 'later');
});

// Returns the first message index that the user's backup opens in the session of each message.
async function firstIndexes(site, client, sent) {
  await site.login(client.user); // a login completes the backup
  const sessions = await Promise.all(sent.map(async (one) => sessionOf(await site.stored('ann', one))));
  const { keys = [] } = await client.request('keys.restore', { sessions });
  const indexes = new Map(keys.map(({ session, index = 0 }) => [session, index]));
  return sessions.map((session) => indexes.get(session));
}

test('a missed key opens only the messages of the membership, and reaches no later member or unsigned device', async (t) => {
  const site = await Site.up(t);
  const [ann, eve] = await site.logins(['ann', 'eve']);
  const chat = await createGroup(ann);
  const sent = [await deliver(ann, chat, 'before')];
  await ann.addMembers(chat, ['bob']);
  sent.push(await deliver(ann, chat, 'during'));
  await ann.removeMembers(chat, ['bob']);
  sent.push(await deliver(ann, chat, 'after'));
  await ann.close();

  // To the sender, this is the same as a server that invents members and a device.
  const bob = await site.login('bob');
  const invented = await OlmPeer.register(await site.wire('bob'));
  await (await site.wire('ann')).request('chat.add', { chat, members: ['bob', 'eve'], client_msg_id: 'add' });
  const restarted = await site.login('ann', { rows: ann.rows });
  assert.deepEqual(await restarted.firstMissedKeys, { chat, users: ['bob'], state: 'sent' });
  assert.deepEqual(await firstIndexes(site, bob, sent), [undefined, 0, undefined]);
  assert.ok(!site.toDeviceMessages().some(({ user, device }) => user === eve.user || device === invented.id));
});

test('a server that reports full mailboxes cannot collect the keys with another identity', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob, { user: 'cat' });
  const full = (await bob.request('keys.query')).members[0].devices.map(({ id }) => ({ user: 'bob', device: id }));
  await bob.close();
  ann.tamper = (frame) => frame.type === 'keys.send' && Object.assign(frame, { full });
  await deliver(ann, chat, 'for the real bob');

  const impostor = await site.login('bob', { recoveryKey: undefined });
  await impostor.encryption.reset();
  await eventuallyReads(await site.login('cat'), chat, ['for the real bob']); // the same attempt has considered bob
  const device = await deviceOf(impostor);
  assert.ok(!site.toDeviceMessages().some((one) => one.device === device));

  await ann.encryption.verify('bob', (await ann.encryption.identity('bob')).identity);
  await eventuallyReads(impostor, chat, ['for the real bob']);
});

test('a server that damages Olm messages gets a new member no earlier key', async (t) => {
  const site = await Site.up(t);
  let [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann);
  const first = await deliver(ann, chat, 'before');
  await ann.addMembers(chat, ['bob']);
  await deliver(ann, chat, 'same session', bob);
  await ann.close();
  ann = await site.login('ann', { rows: ann.rows });
  bob.tamper = ({ type, messages }) => {
    if (type !== 'keys.sync' || !messages) return;
    messages[0].body = messages[0].body.replace(/("body":"[^"]{400}).{8}/, '$1AAAAAAAA');
    bob.tamper = undefined;
  };
  const [, last] = await Promise.all([ann.firstMissedKeys, deliver(ann, chat, 'damaged')]);
  await eventuallyReads(bob, chat, ['same session', 'damaged']);
  const [joined, whole] = await firstIndexes(site, bob, [first, last]);
  assert.deepEqual([joined > 0, whole], [true, 0]);
});
