// Checks what a device keeps across a restart: the members' public keys and, with `keepSessions`, its Megolm sessions.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../lib/cluster.mjs';
import { javascriptTest } from './lib/encryption/devices.mjs';
import { sessionOf } from './lib/encryption/format.mjs';
import { copyKeys, copyRows, restoreKeys } from './lib/encryption/key_store.mjs';
import { changeEpoch, createGroup, deliver, deviceOf, eventuallyReads, Site } from './lib/encryption/site.mjs';

const KEEP = { keepSessions: true };
const DAY_MS = 24 * 3600 * 1000;

// A group in which Ann has sent one message to Bob. The tests restart her device.
class Group {
  static async up(t, options, ...others) {
    const site = await Site.up(t);
    const [ann, bob] = [await site.login('ann', options), await site.login('bob')];
    const group = Object.assign(new Group(), { site, ann, bob, chat: await createGroup(ann, bob, ...others) });
    group.first = await group.send('first');
    return group;
  }

  async restart(options) {
    await this.ann.close();
    this.ann = await this.site.login('ann', { rows: this.ann.rows, ...options });
  }

  // Returns a function that puts back Ann's present keys, and returns her present rows.
  async snapshot() {
    const device = await deviceOf(this.ann);
    const [keys, rows] = [await copyKeys(device), await copyRows(this.ann)];
    return async () => {
      await this.ann.close();
      restoreKeys(device, keys);
      return rows;
    };
  }

  // Returns the message's session and index, Ann's requests for it, and the users whose keys she has downloaded.
  async send(text, ...readers) {
    const { site, ann, chat } = this;
    const [start, { tamper }, downloaded] = [site.requests.length, ann, []];
    ann.tamper = (frame) => {
      tamper?.(frame);
      if (frame.epoch) downloaded.push(...(frame.members ?? []).filter((one) => one.devices).map(({ user }) => user));
    };
    await deliver(ann, chat, text, this.bob, ...readers);
    ann.tamper = tamper;
    const requests = site.requests.slice(start).filter(({ by }) => by === 'ann');
    const message = requests.findLast(({ type }) => type === 'send');
    const index = Buffer.from(message.body.split('.')[1], 'base64')[2]; // after the version and a tag
    const sharesKey = requests.some(({ type, to }) => type === 'keys.send' && to.some(({ user }) => user === 'bob'));
    return { session: sessionOf(message), index, sharesKey, downloaded, requests };
  }
}

function hideCounters({ members }) {
  for (const member of members ?? []) for (const device of member.devices ?? []) delete device.counter;
}

function advanceClock(t, ms) {
  const { now } = Date;
  Date.now = () => now() + ms;
  t.after(() => Object.assign(Date, { now }));
}

test('after a restart, a device downloads only the directories that have changed', async (t) => {
  const group = await Group.up(t, {}, { user: 'cat' });
  const { site, chat } = group;
  const [, dan] = await site.logins(['cat', 'dan']);
  await deliver(group.ann, await createGroup(group.ann, dan), 'another chat', dan);
  await eventuallyReads(await site.login('cat'), chat, ['first']);
  await group.restart();
  await group.send('has all directories');

  await group.ann.close();
  const start = site.requests.length;
  await group.restart();
  const own = site.requests.slice(start).filter((one) => one.by === 'ann' && one.type === 'keys.query' && !one.chat);
  assert.equal(own.length, 1, "a start downloads the user's own directory once");
  const { downloaded, requests } = await group.send('unchanged');
  assert.deepEqual(downloaded, []);
  const { known } = requests.find((one) => one.type === 'keys.query' && one.chat === chat);
  assert.deepEqual(known.map(({ user }) => user).sort(), ['ann', 'bob', 'cat']);

  await group.ann.close();
  const second = await site.login('bob');
  await group.restart();
  assert.deepEqual((await group.send('changed', second)).downloaded, ['bob']);
  const device = await deviceOf(second);
  assert.ok(site.toDeviceMessages().some((one) => one.by === 'ann' && one.device === device));
});

test('an Olm message has only the fields that its receiver reads', async (t) => {
  const { site } = await Group.up(t);
  const { content } = JSON.parse(site.toDeviceMessages()[0].body);
  assert.deepEqual(Object.keys(content).sort(), ['algorithm', 'ciphertext', 'sender_key']);
});

test('a stored directory is downloaded again by identity(), and after 7 days', async (t) => {
  const group = await Group.up(t);
  await group.restart();
  const start = group.site.responses.length;
  await group.ann.encryption.identity('bob', group.chat);
  const members = group.site.responses.slice(start).flatMap((frame) => frame.members ?? []);
  assert.ok(members.some(({ user, identity }) => user === 'bob' && identity));

  await group.restart();
  assert.deepEqual((await group.send('stored')).downloaded, []);
  advanceClock(t, 7 * DAY_MS + 1000);
  await group.restart();
  assert.deepEqual((await group.send('expired')).downloaded, ['bob']);
});

test('by default, a restored copy uses no message index twice, even if the server hides the rollback', async (t) => {
  for (const options of [{}, KEEP]) {
    const group = await Group.up(t, options);
    const device = await deviceOf(group.ann);
    const restore = await group.snapshot();
    const lost = await group.send('after the copy');
    assert.equal(lost.session, group.first.session);

    await group.restart({ rows: await restore(), tamper: hideCounters });
    assert.equal(await deviceOf(group.ann), device);
    assert.notEqual((await group.send('restored')).session, lost.session);
  }
});

test('with keepSessions, a session continues after a restart, also for a member who lacks its key', async (t) => {
  const group = await Group.up(t, KEEP, { user: 'late' });
  let last = group.first;
  for (const text of ['second', 'third']) {
    await group.restart(KEEP);
    const next = await group.send(text);
    assert.deepEqual([next.session, next.sharesKey, next.downloaded], [last.session, false, []]);
    assert.ok(next.index > last.index);
    last = next;
  }
  await eventuallyReads(await group.site.login('late'), group.chat, ['first', 'second', 'third']);
});

test('a kept session ends when a member or a device changes', async (t) => {
  const group = await Group.up(t, KEEP);
  const { site, bob, chat } = group;
  const [otherDevice] = await site.logins(['ann', 'cat']);
  await group.restart(KEEP);
  const sessions = [(await group.send('before')).session];
  const changes = [
    () => site.login('bob'),
    () => otherDevice.addMembers(chat, ['cat']),
    () => otherDevice.removeMembers(chat, ['cat']),
  ];
  for (const change of changes) {
    await group.ann.close();
    await changeEpoch(bob, chat, change);
    await group.restart(KEEP);
    sessions.push((await group.send('changed')).session);
  }
  assert.equal(new Set(sessions).size, sessions.length);
});

test('a kept session ends after 100 messages, after 7 days, and with a run without the option', async (t) => {
  const group = await Group.up(t, KEEP);
  await Promise.all(Array.from({ length: 98 }, () => group.ann.send({ chat: group.chat, body: 'more' })));
  const sessions = [];
  for (const options of [KEEP, KEEP, {}, KEEP]) {
    await group.restart(options);
    sessions.push((await group.send('next')).session);
  }
  advanceClock(t, 7 * DAY_MS + 1000);
  await group.restart(KEEP);
  sessions.push((await group.send('a week later')).session);
  assert.equal(sessions[0], group.first.session);
  assert.equal(new Set(sessions).size, sessions.length);
});

test('a kept session ends when the server reveals that the storage is older than the last start', async (t) => {
  const group = await Group.up(t, KEEP);
  const restore = await group.snapshot();
  await group.restart(KEEP);
  await group.send('after the copy');
  await group.restart({ ...KEEP, rows: await restore() });
  assert.notEqual((await group.send('restored')).session, group.first.session);
});

test('a kept session ends when a peer repairs its Olm session', async (t) => {
  const site = await Site.up(t);
  const options = { recoveryKey: false, ...KEEP };
  const [ann, bob] = await site.logins(['ann', 'bob'], options);
  const group = Object.assign(new Group(), { site, ann, chat: await createGroup(ann, bob) });
  const device = await deviceOf(bob);
  const snapshot = await copyKeys(device);
  await deliver(bob, await createGroup(bob, ann), 'starts the Olm session', ann);
  await bob.close();
  restoreKeys(device, snapshot);
  advanceClock(t, 2000); // after a start, the library cannot tell which of two Olm sessions of one second is newer
  const lost = await site.stored('ann', await deliver(ann, group.chat, 'lost'));
  group.bob = await site.login('bob', { ...options, rows: bob.rows });
  await eventuallyReads(group.bob, group.chat, ['lost']);

  await group.restart(options);
  assert.notEqual((await group.send('later')).session, sessionOf(lost));
});

javascriptTest("a kept session ends when only the library's store is rolled back", async (t) => {
  const group = await Group.up(t, KEEP);
  const restore = await group.snapshot();
  await group.send('after the copy');
  await restore();
  await group.restart(KEEP);
  assert.notEqual((await group.send('restored')).session, group.first.session);
});

javascriptTest('a stored directory does not hide a new identity from a pin that is older', async (t) => {
  const group = await Group.up(t);
  const { ann, bob, chat } = group;
  await ann.encryption.verify('bob', (await ann.encryption.identity('bob', chat)).identity);
  const pin = ['e/identity/bob', ann.rows.values.get('e/identity/bob')];
  await changeEpoch(ann, chat, () => bob.encryption.reset());
  assert.ok((await ann.encryption.identity('bob', chat)).changed);
  await ann.close();
  await ann.rows.write({ put: [pin] }); // the pins are in another database, which has lost its last write

  await group.restart();
  const outcomes = [];
  group.ann.on('pending', () => outcomes.push(...group.ann.pending.flatMap(({ delay }) => delay?.name ?? [])));
  group.ann.send({ chat, body: 'only for the verified Bob' }).then(
    () => outcomes.push('sent'),
    () => {},
  );
  assert.equal(await until('the message is sent or waits', () => outcomes[0]), 'identity_changed');
});
