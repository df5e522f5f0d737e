// Tests the tenant settings for notification content, from a two-shard cluster to mock APNs, FCM and Web Push services.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import * as ece from 'http_ece';
import { Client } from '../lib/client.mjs';
import { Cluster, until } from '../lib/cluster.mjs';
import { Gateway, Node, apns, chat, dir, environment, fcm, receiverKeys, run, subscription, web } from './lib.mjs';

const STYLE = {
  sound: 's'.repeat(64),
  category: 'c'.repeat(64),
  android_channel: 'a'.repeat(64),
  mutable_content: false,
  templates: {
    de: { title: 'Von {sender}', body: '{{{count}} {metadata.order}{metadata.none}: {text}', group_title: 'In {chat}' },
    fr: { title: '{text}', body: 'x{text}{text}' },
  },
};
const held = new Map(); // path -> promise that the gateway awaits before it responds
let gateway, cluster, ann, settings;

/** @param {object} styles */
function stylesFile(styles) {
  const file = join(dir, `${randomUUID()}.json`);
  writeFileSync(file, JSON.stringify(styles));
  return file;
}

/** Registers a new user's phone. `received(n)` waits for n notifications. @param {object} [push] */
async function newPhone(push, platform = 'apns') {
  const user = randomBytes(8).toString('hex');
  const client = new Client(cluster, user, { device: 'phone' });
  await client.start();
  if (push) await client.request('settings', { push });
  await client.request('device.push', { platform, token: user });
  client.stop();
  const all = () =>
    gateway.requests.filter(({ path, body }) => path.endsWith(user) || body.includes(`"token":"${user}"`));
  const received = async (n = 1) => {
    await until(
      `${n} notifications`,
      () => all().length >= n,
      40000,
      () => cluster.tails(),
    );
    return all().map(({ headers, body }) => ({ headers, ...JSON.parse(body) }));
  };
  return { user, received };
}

/** @param {object} fields */
const create = async (fields) => (await ann.request('chat.create', { client_msg_id: randomUUID(), ...fields })).chat;

describe('notification content', { concurrency: true }, () => {
  before(async () => {
    gateway = await Gateway.open(async ({ path, body }) => {
      await held.get(path);
      return body.length > 4096 ? { status: 413 } : { body: path === '/token' ? { access_token: 'a' } : {} };
    });
    settings = {
      ...apns(gateway),
      ...fcm(gateway),
      ...web(),
      styles_file: stylesFile({ default: STYLE, '*': { sound: '' } }),
    };
    const env = environment({ ...settings, default_previews: 'on', per_chat: 'on', chat_ids: 'on' });
    const own = Object.entries(env).filter(([name]) => name.startsWith('PARLEY_PUSH_'));
    const all = Object.fromEntries(own.map(([name, value]) => [name.slice('PARLEY_'.length), value]));
    cluster = await Cluster.up({ edges: 1, routers: 1, shards: 2, push: 1, env: { all } });
    ann = new Client(cluster, 'ann');
    await ann.start();
  });

  after(async () => {
    ann?.stop();
    await cluster?.stop();
    gateway?.close();
  });

  for (const [push, body] of [
    [undefined, 'hello'],
    [{ previews: true }, 'hello'],
    [{ preview_choice: 'default' }, 'hello'],
    [{ preview_choice: 'off' }, 'New message'],
    [{ locale: 'en' }, 'New message'],
    [{}, 'New message'],
  ]) {
    test(`the push settings ${JSON.stringify(push)} show "${body}"`, async () => {
      const { user, received } = await newPhone(push);
      await ann.send({ to: user }, 'hello');
      assert.equal((await received())[0].aps.alert.body, body);
    });
  }

  test('APNs gets the style, and user text is not expanded', async () => {
    const { user, received } = await newPhone({ previews: true, locale: 'DE_at' });
    const sent = await ann.send({ to: user, metadata: { order: 7 } }, '{sender} %s "');
    const [note] = await received();
    assert.deepEqual(note.aps, {
      alert: { title: 'Von ann', body: '{1} 7: {sender} %s "' },
      badge: 1,
      sound: STYLE.sound,
      category: STYLE.category,
      'thread-id': note.chat,
    });
    assert.deepEqual([note.chat_id, note.seq, note.headers['apns-collapse-id']], [sent.chat, sent.seq, note.chat]);
  });

  test('FCM gets the style, and only strings as data', async () => {
    const { user, received } = await newPhone({ previews: true, locale: 'de' }, 'fcm');
    const sent = await ann.send({ chat: await create({ name: 'Team', members: [user] }) }, 'hi');
    const { data, android, notification } = (await received())[0].message;
    assert.equal(notification.title, 'In Team');
    assert.deepEqual([data.chat_id, data.seq], [sent.chat, String(sent.seq)]);
    assert.deepEqual(android.notification, {
      tag: data.chat,
      notification_count: 1,
      sound: STYLE.sound,
      channel_id: STYLE.android_channel,
    });
  });

  test("an Android notification counts its own chat's messages, and the badge all of them", async () => {
    const { user, received } = await newPhone(undefined, 'fcm');
    await ann.send({ chat: await create({ name: 'Team', members: [user] }) }, 'first');
    await received();
    await ann.send({ to: user }, 'second');
    const { android, apns, data } = (await received(2))[1].message;
    assert.deepEqual([android.notification.notification_count, apns.payload.aps.badge, data.badge], [1, 2, '2']);
  });

  test('a browser gets 20 notifications with a topic, and further ones without', async () => {
    const client = new Client(cluster, 'busy');
    await client.start();
    await client.request('device.push', subscription(gateway, '/busy'));
    client.stop();
    const requests = () => gateway.requests.filter(({ path }) => path === '/busy');
    for (const total of [12, 24]) {
      for (let i = 0; i < 12; i++) await ann.send({ chat: await create({ name: 'Busy', members: ['busy'] }) }, 'hi');
      await until(`${total} notifications`, () => requests().length >= total, 40000);
    }
    assert.equal(requests().filter(({ headers }) => headers.topic).length, 20);
  });

  for (const channel of [false, true]) {
    test(`each ${channel ? 'channel' : 'group'} gets one preview, on either shard`, async () => {
      const { user, received } = await newPhone();
      const names = [...'abcdefgh'];
      for (const name of names) await ann.send({ chat: await create({ name, channel, members: [user] }) }, name);
      const notes = await received(names.length);
      assert.deepEqual(
        notes.map(({ aps }) => `${aps.alert.title}/${aps.alert.body}`).sort(),
        names.map((name) => `${name}/ann: ${name}`),
      );
      assert.equal(new Set(notes.map(({ headers }) => headers['apns-collapse-id'])).size, names.length);
      await ann.send({ to: user }, 'later');
      assert.equal((await received(names.length + 1))[names.length].aps.alert.body, 'later');
    });
  }

  test('a channel preview shows an edit, and never a deleted post', async () => {
    const { user, received } = await newPhone();
    // A user has one job at a time. While the gateway holds this one, no post is sent before its change.
    let release;
    held.set(`/3/device/${user}`, new Promise((done) => (release = done)));
    await ann.send({ to: user }, 'first');
    await received();
    for (const [type, change] of [
      ['edit', { body: 'corrected' }],
      ['delete', {}],
    ]) {
      const post = await ann.send({ chat: await create({ name: type, channel: true, members: [user] }) }, 'canary');
      await ann.request(`message.${type}`, { chat: post.chat, seq: post.seq, client_msg_id: randomUUID(), ...change });
    }
    await ann.send({ to: user }, 'last');
    release();
    const text = async () => JSON.stringify(await received());
    for (const body of ['"last"', 'ann: corrected']) await until(body, async () => (await text()).includes(body));
    assert.doesNotMatch(await text(), /canary/);
  });

  test('the longest texts fit each service, and end at a character boundary', async (t) => {
    const node = new Node({ ...settings, previews: 1, fcm_data_only: 1 });
    t.after(() => node.stop());
    for (const [letter, fitting] of [
      ['"', 599],
      ['😀', 149],
    ]) {
      const job = { wishes: { previews: true, locale: 'fr' }, chats: [chat({ text: letter.repeat(900) })] };
      for (const device of [
        { platform: 'apns', token: 'ab' },
        { platform: 'fcm', token: 'a:b' },
        subscription(gateway),
      ])
        assert.equal((await node.notify(device, job)).verdict, 'sent');
      const { body } = gateway.requests.findLast(({ path }) => path === '/push/1');
      const plain = ece.decrypt(body, {
        version: 'aes128gcm',
        privateKey: receiverKeys.ecdh,
        authSecret: receiverKeys.auth,
      });
      assert.equal(JSON.parse(plain).body, `x${letter.repeat(fitting)}`);
    }
  });

  test('a tenant without a style uses "*"', async (t) => {
    const node = new Node(settings);
    t.after(() => node.stop());
    await node.notify({ platform: 'apns', token: 'cd' }, { user: 'other/ann' });
    const { aps } = JSON.parse(gateway.requests.find(({ path }) => path.endsWith('/cd')).body);
    assert.deepEqual(aps, { alert: { body: 'New message' }, badge: 1, 'mutable-content': 1 });
  });

  test('a payload names its tenant only in a family, whose style an exact name overrides', async (t) => {
    const styles = { 'org-*': { sound: 'family' }, 'org-big': { sound: 'own' }, '*': { sound: 'any' } };
    const node = new Node({ ...settings, styles_file: stylesFile(styles) }, { PARLEY_CLUSTER_TENANTS: 'other org-*' });
    t.after(() => node.stop());
    const found = [];
    for (const [i, tenant] of ['org-1', 'org-big', 'other'].entries()) {
      await node.notify({ platform: 'apns', token: `fa0${i}` }, { user: `${tenant}/ann` });
      const payload = JSON.parse(gateway.requests.find(({ path }) => path.endsWith(`/fa0${i}`)).body);
      found.push([payload.tenant, payload.aps.sound]);
    }
    assert.deepEqual(found, [
      ['org-1', 'family'],
      ['org-big', 'own'],
      [undefined, 'any'],
    ]);
  });

  test('config check reports an invalid style', async () => {
    for (const [style, error] of [
      [{ templates: { en: { body: '{txet}' } } }, /body: invalid placeholder/],
      [{ templates: { en: { body: 'x'.repeat(601) } } }, /at most 600/],
      [{ sound: 's'.repeat(65) }, /at most 64/],
      [{ sond: '' }, /sond: unknown key/],
    ]) {
      const env = environment({ styles_file: stylesFile({ default: style }) });
      assert.match((await run(['config', 'check', join(cluster.data, 'cluster.conf')], env)).stderr, error);
    }
  });
});
