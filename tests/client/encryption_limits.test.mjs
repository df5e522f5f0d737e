// Checks that one member's bad or exhausted keys, a full mailbox and a wrong clock stop no send.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Directory } from '../../web/client/encryption/device/directory.js';
import { setImmediate } from 'node:timers/promises';
import { recoveryKeySource } from '../../web/client/encryption/deadline.js';
import { until } from '../lib/cluster.mjs';
import { sessionOf } from './lib/encryption/format.mjs';
import { OlmPeer } from './lib/encryption/olm_peer.mjs';
import { createGroup, deliver, deviceOf, readHistory, recoveryKeyOf, Site } from './lib/encryption/site.mjs';

const MALFORMED = ['not JSON', 'null', '[]', '{"master_key":1,"keys":1}', '{"signed_curve25519:A":{"key":"short"}}'];
const MAILBOX_MESSAGES = 5000;
const DAY_MS = 86400000;

async function flood(wire, chat, user, device) {
  const messages = Array(1000).fill({ device, body: '{}' });
  for (let n = 0; n < MAILBOX_MESSAGES; n += messages.length)
    await wire.request('keys.send', { chat, to: [{ user, messages }] });
}

test('malformed identities, device keys, one-time keys and to-device messages stop no send', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const broken = [];
  for (const [i, text] of MALFORMED.entries()) {
    const wire = await site.wire(`identity${i}`);
    await wire.request('keys.set', { identity: text, put: [{ id: 'device', keys: text }] });
    broken.push(wire, await OlmPeer.register(await site.wire(`key${i}`), { one_time_keys: [text] }));
    await OlmPeer.register(await site.wire('bob'), { keys: text }); // must not affect bob's real device
  }
  const chat = await createGroup(ann, bob, ...broken);
  const device = await deviceOf(bob);
  const messages = [...MALFORMED, '{"type":"m.room.encrypted","content":{}}'].map((body) => ({ device, body }));
  await broken[0].request('keys.send', { chat, to: [{ user: 'bob', messages }] });
  await deliver(ann, chat, 'hello', bob);
  await deliver(bob, chat, 'hello', ann);
});

test('senders use the fallback key when one-time keys are exhausted, and skip a device without one', async (t) => {
  const site = await Site.up(t);
  const [ann, bob, cat] = await site.logins(['ann', 'bob', 'cat']);
  const keyless = await OlmPeer.register(await site.wire('dan'), { one_time_keys: [] });
  const chat = await createGroup(ann, bob, cat, keyless);
  await bob.close();
  const wire = await site.wire('bob');
  const devices = (await wire.request('keys.query')).members[0].devices.map(({ id }) => ({ user: 'bob', device: id }));
  await until('only fallback keys are left', async () => {
    const { keys } = await wire.request('keys.claim', { devices });
    return keys.filter(({ key }) => key.includes('"fallback":true')).length === devices.length;
  });
  await deliver(ann, chat, 'from ann', cat);
  await deliver(cat, chat, 'from cat', ann);
  assert.deepEqual(await readHistory(await site.login('bob'), chat), ['from ann', 'from cat']);
});

test('a full mailbox stops no send, and the other devices read the message', async (t) => {
  const site = await Site.up(t);
  const [ann, bob, offline] = await site.logins(['ann', 'bob', 'bob']);
  const chat = await createGroup(ann, bob);
  const device = await deviceOf(offline);
  await offline.close();
  await flood(await site.wire('ann'), chat, 'bob', device);

  await deliver(ann, chat, 'hello', bob);
  assert.deepEqual(site.responses.find(({ type }) => type === 'keys.send').full, [{ user: 'bob', device }]);
  assert.deepEqual(await readHistory(await site.login('bob', { rows: offline.rows }), chat), ['hello']);
});

test("a peer's flood neither displaces nor blocks the keys of other senders", async (t) => {
  const site = await Site.up(t);
  const [ann, bob, cat] = await site.logins(['ann', 'bob', 'cat']);
  const eve = await site.wire('eve');
  const chat = await createGroup(ann, bob, cat, eve);
  const { devices } = (await bob.request('keys.query')).members[0];
  await bob.close();
  await deliver(ann, chat, 'before');
  for (const { id } of devices) await flood(eve, chat, 'bob', id);
  await deliver(cat, chat, 'after');
  assert.deepEqual(await readHistory(await site.login('bob'), chat), ['before', 'after']);
});

test('a session that began during a block is readable after it, and groups are unaffected', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const { chat } = await ann.createDirect('bob', { encrypted: true });
  // A block reaches the chat after its response.
  const block = async (on) => {
    await bob.block('ann', on);
    await until('the chat has the change', async () => ((await bob.getChat(chat)).role === 'member') !== on);
  };
  await block(true);
  await deliver(ann, chat, 'hidden');
  await deliver(ann, await createGroup(ann, bob), 'in a group', bob);
  await block(false);
  await deliver(ann, chat, 'visible', bob);
});

test("errors give the text's own size, the SDK's method and the reason for a wait", async (t) => {
  const site = await Site.up(t);
  const ann = await site.login('ann');
  const { chat, seq } = await deliver(ann, await createGroup(ann), 'a'.repeat(74000), ann);
  const tooLong = { name: 'text_too_long', message: /40000 characters, and the message 80\d{3} bytes; .* 74000 bytes/ };
  await assert.rejects(ann.send({ chat, body: 'é'.repeat(40000) }), tooLong);
  await assert.rejects(ann.edit(chat, seq, 'é'.repeat(40000)), tooLong);
  await ann.createDirect('bob');
  await assert.rejects(ann.createDirect('bob', { encrypted: true }), { message: /with encryptChat\(\) first/ });

  const warn = t.mock.method(console, 'warn', () => {});
  const locked = await site.login('ann', { recoveryKey: undefined });
  for (const body of ['first', 'second']) locked.send({ chat, body });
  await until(
    'both give the reason',
    () => locked.pending.filter(({ delay }) => delay?.name === 'locked').length === 2,
  );
  assert.match(warn.mock.calls[0].arguments[0], /a message is waiting: this device is locked/);
});

test('a clock that is set back or forward starts a new session and stops no send', async (t) => {
  const site = await Site.up(t);
  const [ann, bob] = await site.logins(['ann', 'bob']);
  const chat = await createGroup(ann, bob);
  const { now } = Date;
  const sent = [];
  try {
    for (const offset of [0, -60000, -400 * DAY_MS, 0]) {
      Date.now = () => now() + offset;
      sent.push(await deliver(ann, chat, `offset ${offset}`, bob));
    }
  } finally {
    Date.now = now;
  }
  const stored = await Promise.all(sent.map((message) => site.stored('ann', message)));
  assert.equal(new Set(stored.map(sessionOf)).size, sent.length);
});

test('a recoveryKey callback that hangs is called again after 30 s, and a late answer counts', async (t) => {
  const site = await Site.up(t);
  const { mock } = t.mock.method(globalThis, 'setTimeout');
  const calls = [];
  const recoveryKey = () => new Promise((answer) => calls.push({ answer, timer: mock.calls.at(-1).arguments }));
  const ann = site.client('ann', { recoveryKey });
  await ann.connect();
  const [expire, ms] = (await until('the first call', () => calls[0])).timer;
  assert.equal(ms, 30000);
  expire();
  await until('the second call', () => calls[1]);
  assert.deepEqual([ann.encryption.state, ann.encryption.error.name], ['loading', 'timeout']);
  calls[0].answer(recoveryKeyOf('ann'));
  assert.equal(await ann.encryption.loaded(), 'ready');
});

test('a recovery key that arrives between two attempts is not asked for again', async () => {
  const [timers, answers] = [[], []];
  const clock = { set: (expire) => timers.push(expire), clear() {} };
  const recoveryKey = () => new Promise((answer) => answers.push(answer));
  const fetchKey = recoveryKeySource({ clock, options: { recoveryKey } });
  const first = fetchKey();
  timers[0]();
  await assert.rejects(first, { name: 'timeout' });
  answers[0]('late');
  await setImmediate();
  assert.deepEqual([await fetchKey(), answers.length], ['late', 1]);

  const next = fetchKey();
  answers[1]('new');
  assert.equal(await next, 'new');
});

test('the keys of more than 200 senders are loaded in several requests', async () => {
  const senders = Array.from({ length: 256 }, (_, i) => `member${i}`);
  const asked = [];
  async function ask(_type, { users }) {
    asked.push(users);
    return {};
  }
  const directory = new Directory(undefined, { host: { ask }, state: {} });
  await directory.querySenders(senders.map((sender) => ({ chat: 'g:large', sender })));
  assert.deepEqual(asked, [senders.slice(0, 200), senders.slice(200)]);
});
